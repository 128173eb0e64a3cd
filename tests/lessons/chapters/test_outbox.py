"""The scenarios of the chapter on the transactional outbox."""

import pytest

from lessons.catalog import contents
from lessons.simulation import facts


def recipients(path, **settings):
    return [receipt.target for receipt in contents.scenario(path).play(**settings).end.facts(facts.SideEffect)]


def test_an_outage_loses_a_dual_write_but_only_delays_the_outbox():
    assert recipients("outbox") == ["Bola"]
    assert recipients("outbox", ada="outbox") == ["Ada", "Bola"]
    assert recipients("outbox", outage="none") == ["Ada", "Bola"]


def test_the_first_scene_does_not_give_away_the_outbox():
    scene = contents.chapter("outbox").scenes[0]
    run = scene.scenario.play(**vars(scene.params))
    assert run.outcome().status == "bad"
    assert [step for step in run.stops if "outbox" in run.caption(step)] == []


@pytest.mark.parametrize(("ada", "status"), [("dual-write", "bad"), ("outbox", "pending")])
def test_a_message_that_waits_in_the_outbox_is_not_reported_as_lost(ada, status):
    assert contents.scenario("outbox").play(outage="endless", ada=ada).outcome().status == status


def test_the_order_and_its_message_are_pending_until_the_commit():
    run = contents.scenario("outbox").play()

    def pending(step):
        boxes = run.scenario.diagram(run.at(step)).boxes
        return [card.label for box in boxes for card in box.cards if card.tone == "pending"]

    assert (pending("rows-pending"), pending("commit")) == (["1002", "order-1002-paid"], [])


@pytest.mark.parametrize(
    ("crash", "title", "sent"),
    [("before-commit", "One transaction, rolled back", []), ("after-commit", "One transaction, committed", ["Ada"])],
)
def test_the_last_frame_shows_what_became_of_the_transaction(crash, title, sent):
    run = contents.scenario("outbox/one-transaction").play(crash=crash)
    assert [zone.title for zone in run.scenario.diagram(run.end).zones] == [title]
    assert recipients("outbox/one-transaction", crash=crash) == sent


@pytest.mark.parametrize("outage", ["none", "brief", "endless"])
@pytest.mark.parametrize(("ada", "afterward"), [("dual-write", "Database"), ("outbox", "One transaction per order")])
def test_a_frame_that_also_holds_an_earlier_order_says_whose_transaction_it_is(ada, afterward, outage):
    run = contents.scenario("outbox").play(ada=ada, outage=outage)
    begin = run.end.latest(facts.TransactionBegun).number
    commit = run.end.latest(facts.Committed).number

    def title(step):
        (zone,) = run.scenario.diagram(run.at(step)).zones
        return zone.title

    assert {title(step) for step in range(begin, commit)} == {"Bola's transaction, open"}
    assert title(commit) == "Bola's transaction, committed"
    assert title("last") == afterward


@pytest.mark.parametrize("outage", ["none", "brief", "endless"])
def test_the_direct_publish_is_named_as_adas_once_both_checkouts_share_the_box(outage):
    run = contents.scenario("outbox").play(outage=outage)
    begin = run.end.latest(facts.TransactionBegun).number

    def label(step):
        wires = run.scenario.diagram(run.at(step)).wires
        (publish,) = [wire for wire in wires if (wire.source, wire.target) == ("checkout", "jobs")]
        return publish.label

    assert {label(step) for step in range(1, begin)} == {"publish"}
    assert {label(step) for step in range(begin, run.last + 1)} == {"Ada's publish"}


@pytest.mark.parametrize(("path", "settings"), [("outbox", {"ada": "outbox"}), ("outbox/one-transaction", {})])
def test_the_frame_around_the_first_order_names_no_customer(path, settings):
    run = contents.scenario(path).play(**settings)

    titles = [zone.title for step in ("rows-pending", "commit") for zone in run.scenario.diagram(run.at(step)).zones]

    assert titles == ["One transaction, open", "One transaction, committed"]


def test_a_job_enqueued_before_its_order_needs_a_retry():
    assert recipients("outbox/enqueue-first") == []
    assert recipients("outbox/enqueue-first", not_found="retry") == ["Ada"]


def test_a_relay_crash_duplicates_a_receipt_once_the_queue_has_forgotten_the_id():
    assert recipients("outbox/relay-crash") == ["Ada", "Ada"]
    assert recipients("outbox/relay-crash", key=True) == ["Ada"]
    assert recipients("outbox/relay-crash", worker="slow") == ["Ada"]
    assert recipients("outbox/relay-crash", queue="hardened") == ["Ada"]


@pytest.mark.parametrize(
    ("operator", "expected"), [("wait", ["Bola"]), ("discard", ["Bola"]), ("replay", ["Bola", "Ada"])]
)
def test_a_rejected_row_is_overtaken_and_only_sent_after_a_replay(operator, expected):
    assert recipients("outbox/rejected-row", operator=operator) == expected


def test_the_diagram_does_not_call_the_message_lost_while_the_question_is_open():
    run = contents.scenario("outbox").play()
    moments = (run.at(run.key_steps["queue-recovers"]), run.end)

    assert ["lost" in str(run.scenario.diagram(moment).wires) for moment in moments] == [False, True]


def test_ada_gets_one_charge_and_one_receipt_wherever_checkout_crashes():
    scenario = contents.scenario("outbox/pay-again")
    points = [point.name for point in scenario.crash_points(scenario.Params())]
    assert {"before-charge", "before-begin", "before-commit", "after-commit"} <= set(points)
    for point in points:
        end = scenario.play(crash=point).end
        assert len(end.steps(facts.Noted, topic="click")) == 2
        assert [effect.kind for effect in end.facts(facts.SideEffect)] == ["charge", "receipt"], point


def test_a_cursor_skips_a_row_that_commits_late():
    assert recipients("outbox/late-commit") == ["Bola"]
    assert recipients("outbox/late-commit", relay="unsent") == ["Bola", "Ada"]


def test_a_claim_left_by_a_crashed_relay_lets_a_later_row_overtake():
    assert recipients("outbox/held-row") == ["Bola", "Ada"]
    assert recipients("outbox/held-row", relay="in-order") == ["Ada", "Bola"]


@pytest.mark.parametrize(("not_found", "warns"), [("retry", True), ("give-up", False)])
def test_a_retry_that_rescues_an_early_job_is_not_presented_as_a_fix(not_found, warns):
    outcome = contents.scenario("outbox/enqueue-first").play(not_found=not_found).outcome()
    assert outcome.summary.endswith("The retry worked only because checkout didn't crash.") == warns


def test_a_provider_that_supports_keys_starts_with_none_received():
    runs = [scenario.play() for scenario in contents.chapter("outbox").scenarios]
    runs.append(contents.scenario("outbox/relay-crash").play(key=True))
    boxes = [box for run in runs for box in run.scenario.diagram(run.at(1)).boxes]

    providers = {box.title for box in boxes if box.empty == "no keys received"}

    assert providers == {"Mail provider", "Payment provider"}
