import pytest

from lessons.catalog import contents
from lessons.simulation import facts


def play(name, **settings):
    return contents.chapter("fan-out").scenario(name).play(**settings)


def effect_times(run):
    """Return the times, in seconds, of the receipts, the picks and the credits."""
    kinds = ("receipt", "pick", "credit")
    return [[step.at_ms / 1_000 for step in run.end.steps(facts.SideEffect, kind=kind)] for kind in kinds]


@pytest.mark.parametrize(
    ("again", "queue", "count", "status"),
    [("now", "basic", 1, "good"), ("later", "basic", 2, "bad"), ("later", "hardened", 1, "good")],
)
def test_publishing_again_is_harmless_while_the_queue_remembers_the_id(again, queue, count, status):
    run = play("published-twice", again=again, queue=queue)
    assert [len(times) for times in effect_times(run)] == [count] * 3
    assert run.outcome().status == status


@pytest.mark.parametrize(
    ("subscriber", "expected"),
    [("email", [[3], [0], [0]]), ("warehouse", [[0], [3], [0]]), ("loyalty", [[0], [0], [3]])],
)
def test_separate_queues_confine_trouble_to_one_subscriber(subscriber, expected):
    run = play("queue-each", subscriber=subscriber)
    assert effect_times(run) == expected
    assert run.outcome().status == "good"


def test_retrying_one_big_job_repeats_the_parts_that_succeeded():
    run = play("one-job")
    assert effect_times(run) == [[0, 1, 3], [0, 1, 3], [3]]
    assert run.outcome().status == "bad"


def test_an_outage_holds_up_the_rest_of_one_big_job():
    run = play("one-job", subscriber="email")
    assert effect_times(run) == [[3], [3], [3]]
    assert run.outcome().status == "bad"


def test_a_long_outage_dead_letters_only_that_subscribers_job():
    run = play("queue-each", duration_ms=60_000)
    assert effect_times(run) == [[0], [0], []]
    assert [step.job for step in run.end.steps(facts.DeadLettered)] == ["order-1001-paid:loyalty"]


@pytest.mark.parametrize(
    ("check", "shown", "status"), [(False, ["shipped", "paid"], "bad"), (True, ["shipped"], "good")]
)
def test_a_retried_update_overwrites_a_newer_one_unless_versions_are_checked(check, shown, status):
    run = play("old-update", version_check=check)
    assert [fact.key for fact in run.end.facts(facts.SideEffect)] == shown
    assert run.outcome().status == status


def test_the_diagram_highlights_only_the_service_being_called():
    run = play("one-job")
    wires = run.scenario.diagram(run.at("second-pick")).wires
    assert [wire.target for wire in wires if wire.tone == "active"] == ["the warehouse"]
