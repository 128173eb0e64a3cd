import pytest

from lessons.authoring.subscribers import SUBSCRIBERS
from lessons.catalog import contents
from lessons.chapters.c08_fan_out.diagram import result_box
from lessons.simulation import facts
from webapp.stage.svg import render_picture


def play(name, **settings):
    return contents.chapter("fan-out").scenario(name).play(**settings)


def effect_times(run):
    """Return the times, in seconds, of the receipts, the parcels and the credits."""
    receipts = run.end.steps(facts.SideEffect, kind="receipt")
    parcels = run.end.steps(facts.SideEffect, kind="parcel")
    credits = run.end.steps(facts.RowsWritten, table="loyalty")
    return [[step.at_ms / 1_000 for step in steps] for steps in (receipts, parcels, credits)]


def test_a_shared_queue_reaches_only_one_subscriber():
    run = play("published-twice", queues="shared")
    assert (effect_times(run), run.outcome().status) == ([[0], [], []], "bad")


@pytest.mark.parametrize(("again", "jobs"), [("never", 3), ("now", 3), ("later", 6)])
def test_publishing_again_is_harmless_even_once_the_queues_have_forgotten_the_ids(again, jobs):
    run = play("published-twice", again=again)
    assert len(run.end.steps(facts.Acked)) == jobs
    assert (effect_times(run), run.outcome().status) == ([[0], [0], [0]], "good")


@pytest.mark.parametrize(("subscriber", "expected"), [("email", [[3], [0], [0]]), ("warehouse", [[0], [3], [0]])])
def test_separate_queues_confine_trouble_to_one_subscriber(subscriber, expected):
    run = play("queue-each", subscriber=subscriber)
    assert (effect_times(run), run.outcome().status) == (expected, "good")


def test_retrying_one_big_job_repeats_the_parts_that_are_not_idempotent():
    run = play("one-job", subscriber="warehouse", idempotent=False)
    assert (effect_times(run), run.outcome().status) == ([[0, 1, 3], [3], [3]], "bad")


@pytest.mark.parametrize(("subscriber", "expected"), [("email", [[3], [3], [3]]), ("warehouse", [[0], [3], [3]])])
def test_an_outage_holds_up_the_rest_of_one_big_job(subscriber, expected):
    run = play("one-job", subscriber=subscriber)
    assert (effect_times(run), run.outcome().status) == (expected, "bad")


def test_a_long_outage_dead_letters_only_that_subscribers_job():
    run = play("queue-each", duration_ms=60_000)
    assert effect_times(run) == [[], [0], [0]]
    assert [step.job for step in run.end.steps(facts.DeadLettered)] == ["order-1001-paid:email"]


@pytest.mark.parametrize(
    ("check", "shown", "status"), [(False, ["shipped", "paid"], "bad"), (True, ["shipped"], "good")]
)
def test_a_retried_update_overwrites_a_newer_one_unless_versions_are_checked(check, shown, status):
    run = play("old-update", version_check=check)
    assert [fact.key for fact in run.end.facts(facts.SideEffect)] == shown
    assert run.outcome().status == status


def test_the_diagram_highlights_only_the_service_being_called():
    run = play("one-job")
    wires = run.scenario.diagram(run.at("parcel")).wires
    assert [wire.target for wire in wires if wire.tone == "active"] == ["the warehouse"]


def last_boxes(run):
    return {box.title: box for box in run.scenario.diagram(run.end).boxes}


def test_the_version_check_shows_the_two_versions_that_it_compared():
    boxes = last_boxes(play("old-update", version_check=True))

    assert [(card.note, card.detail) for card in boxes["Worker"].cards] == [("skipped", "version 1")]
    assert boxes["Ada's order page"].footer == "version 2"


def test_the_single_job_leaves_the_queue_when_it_is_dead_lettered():
    boxes = last_boxes(play("one-job", duration_ms=60_000))

    assert not boxes["Queue"].cards
    assert [card.label for card in boxes["Dead-letter queue"].cards] == ["order-1001-paid"]


@pytest.mark.parametrize(
    ("name", "settings", "notes"),
    [
        ("one-job", {}, ["at 3 s", "at 3 s", "at 3 s"]),
        ("queue-each", {}, ["at 3 s", "at 0 s", "at 0 s"]),
        ("one-job", {"subscriber": "warehouse", "idempotent": False}, ["×3", "at 3 s", "at 3 s"]),
    ],
)
def test_each_result_says_when_it_arrived_or_how_many_times(name, settings, notes):
    end = play(name, **settings).end
    cards = [card for subscriber in SUBSCRIBERS for card in result_box(end, subscriber).cards]

    assert [(card.label, card.note) for card in cards] == [
        *zip(["receipt", "parcel", "204 points"], notes, strict=True)
    ]


@pytest.mark.parametrize("layout", ["wide", "tall"])
@pytest.mark.parametrize(("subscriber", "missing"), [("email", "no receipt"), ("warehouse", "no parcel")])
def test_a_service_that_is_down_has_room_to_say_what_is_missing(layout, subscriber, missing):
    run = play("queue-each", subscriber=subscriber, duration_ms=60_000)

    assert missing in render_picture(run.scenario.diagram(run.end), layout, action_url=lambda action: "")
