from itertools import product

import pytest

from lessons.catalog import contents
from lessons.chapters.c05_redelivery.outcomes import lost_jobs
from lessons.simulation import facts
from tests.lessons.leases import check_leases_expire_on_time

WARNING = "But the lease expired first, which risks a duplicate."


def play(name, **settings):
    return contents.chapter("redelivery").scenario(name).play(**settings)


def senders(run):
    return [step.actor for step in run.end.steps(facts.SideEffect)]


@pytest.mark.parametrize("queue", ["basic", "hardened"])
@pytest.mark.parametrize(
    ("crash", "expected"),
    [("before-send-receipt", ["worker B"]), ("before-ack", ["worker A", "worker B"]), ("after-ack", ["worker A"])],
)
def test_only_a_crash_between_the_email_and_the_ack_causes_a_duplicate(crash, expected, queue):
    assert senders(play("crash-before-ack", crash=crash, queue=queue)) == expected


def test_a_worker_that_has_acked_first_is_busy_until_its_email_is_out():
    run = contents.scenario("redelivery/ack-early").play(crash="none")

    def notes(step):
        return [
            card.note for box in run.scenario.diagram(run.at(step)).boxes if box.id == "worker A" for card in box.cards
        ]

    assert [notes(step) for step in ("first-ack", "first-receipt", "last")] == [["not sent yet"], ["sending"], []]


def test_acking_before_the_work_loses_the_job_without_a_dead_letter():
    run = play("ack-early")
    assert senders(run) == []
    assert run.end.steps(facts.DeadLettered) == []
    assert run.outcome().status == "bad"


@pytest.mark.parametrize(
    ("settings", "expected"),
    [({}, ["worker A", "worker B"]), ({"lease_ms": 60_000}, ["worker A"]), ({"heartbeat_ms": 10_000}, ["worker A"])],
)
def test_a_slow_job_runs_twice_unless_its_lease_lasts(settings, expected):
    assert senders(play("short-lease", **settings)) == expected


@pytest.mark.parametrize(
    ("settings", "expected"),
    [({}, ["worker B", "worker A"]), ({"renewal": "token"}, ["worker B"]), ({"blocked_ms": 15_000}, ["worker A"])],
)
def test_a_late_renewal_causes_a_duplicate_unless_the_queue_checks_tokens(settings, expected):
    assert senders(play("blocked-renewal", **settings)) == expected


@pytest.mark.parametrize(
    ("on_sigterm", "done_at_s", "status"),
    [
        ("exit", {"job-1": 50, "job-2": 25}, "bad"),
        ("ignore", {"job-1": 20, "job-2": 70}, "bad"),
        ("drain", {"job-1": 20, "job-2": 40}, "good"),
        ("release", {"job-1": 25, "job-2": 45}, "good"),
    ],
)
def test_a_graceful_shutdown_avoids_waiting_for_a_lease(on_sigterm, done_at_s, status):
    run = play("deploy", on_sigterm=on_sigterm)
    assert {step.job: step.at_ms / 1_000 for step in run.end.steps(facts.SideEffect)} == done_at_s
    assert run.outcome().status == status


def test_draining_fails_when_the_job_outlasts_the_grace_period():
    run = play("deploy", on_sigterm="drain", work_ms=60_000)
    assert [(step.job, step.at_ms) for step in run.end.steps(facts.Crashed)] == [("job-1", 35_000)]


@pytest.mark.parametrize(
    ("ack", "lost", "rendered"),
    [
        ("fetch", ["job-1", "job-2", "job-3"], ["job-4"]),
        ("start", ["job-1"], ["job-2", "job-3", "job-4"]),
        ("after", [], ["job-1", "job-2", "job-3", "job-4"]),
    ],
)
def test_a_crash_loses_exactly_the_prefetched_jobs_that_were_acked(ack, lost, rendered):
    run = play("prefetch", ack=ack)
    assert lost_jobs(run.end) == lost
    assert [step.job for step in run.end.steps(facts.SideEffect)] == rendered


def test_the_diagram_tells_a_crashed_workers_finished_jobs_from_the_rest():
    run = play("prefetch", ack="start", crash="before-render-2")
    worker = next(box for box in run.scenario.diagram(run.end).boxes if box.id == "worker A")
    assert [card.note for card in worker.cards] == ["done", "lost", "not acked"]


@pytest.mark.parametrize("ack", ["fetch", "start", "after"])
def test_without_a_crash_every_prefetched_job_has_its_invoice(ack):
    run = play("prefetch", ack=ack, crash="none")
    assert run.outcome().summary == "The workers rendered 4 invoices for 4 jobs."
    assert [card.label for card in run.scenario.diagram(run.end).boxes[-1].cards] == [f"job-{n}" for n in range(1, 5)]


def test_a_worker_whose_renewal_is_rejected_sends_nothing():
    run = play("short-lease", heartbeat_ms=35_000)
    assert run.end.steps(facts.StaleReportRejected, report="renew", actor="worker A")
    assert senders(run) == ["worker B"]


def test_a_worker_whose_renewal_is_rejected_keeps_polling():
    run = play("blocked-renewal", renewal="token")
    assert run.end.latest(facts.PolledEmpty, actor="worker A").number > run.step_number("renewal-rejected")


@pytest.fixture(scope="module")
def slow_jobs():
    """Return runs whose leases end before, at and after a poll, a heartbeat and the end of the job."""
    settings = product(range(5_000, 55_000, 5_000), [None, 10_000, 35_000], ["basic", "hardened"])
    return [
        play("short-lease", lease_ms=lease_ms, heartbeat_ms=heartbeat_ms, queue=queue)
        for lease_ms, heartbeat_ms, queue in settings
    ]


def test_a_slow_jobs_lease_expires_when_its_claim_said_it_would(slow_jobs):
    assert any(run.end.steps(facts.LeaseExpired) for run in slow_jobs)
    for run in slow_jobs:
        check_leases_expire_on_time(run.recording)


def test_a_cooldown_is_described_at_its_full_length():
    run = play("short-lease", queue="hardened")
    captions = [run.caption(step.number) for step in run.end.steps(facts.LeaseExpired)]
    assert {caption.partition("delays the job by ")[2] for caption in captions if "delays" in caption} == {"30 s."}


def test_a_slow_job_gets_a_warning_only_for_one_receipt_after_an_expiry(slow_jobs):
    seen = set()
    for run in slow_jobs:
        has_one_receipt = len(senders(run)) == 1
        has_expired = bool(run.end.steps(facts.LeaseExpired))
        outcome = run.outcome()
        assert (outcome.status == "good") == has_one_receipt, run.params
        assert (WARNING in outcome.summary) == (has_one_receipt and has_expired), run.params
        seen.add((has_one_receipt, has_expired))
    assert seen == {(True, True), (True, False), (False, True)}


@pytest.mark.parametrize("renewal", ["id", "token"])
@pytest.mark.parametrize("blocked_ms", [1_000, 19_999, 20_000, 40_001, 60_000, 300_000])
def test_surviving_an_expiry_is_luck_only_when_renewing_by_id(blocked_ms, renewal):
    """A block of more than 20 s and up to 40 s can cause a duplicate, so these values avoid that range."""
    outcome = play("blocked-renewal", blocked_ms=blocked_ms, renewal=renewal).outcome()
    assert outcome.status == "good"
    assert (WARNING in outcome.summary) == (renewal == "id" and blocked_ms >= 20_000)


@pytest.mark.parametrize(
    ("renewal", "reason"),
    [("id", "worker B has already finished job-1"), ("token", "worker A no longer holds the lease on job-1")],
)
def test_a_rejected_renewal_is_explained_by_what_its_queue_checks(renewal, reason):
    run = play("blocked-renewal", blocked_ms=60_000, renewal=renewal)
    assert run.caption("renewal-rejected") == f"The queue rejects worker A's renewal, because {reason}."


@pytest.mark.parametrize("on_sigterm", ["ignore", "drain", "release"])
@pytest.mark.parametrize("work_ms", [10_000, 17_500])
def test_a_clean_shutdown_is_luck_only_if_sigterm_was_ignored(work_ms, on_sigterm):
    outcome = play("deploy", on_sigterm=on_sigterm, work_ms=work_ms).outcome()
    assert outcome.status == "good"
    assert ("was lucky" in outcome.summary) == (on_sigterm == "ignore")


def test_a_duplicate_invoice_is_marked():
    run = play("prefetch", ack="after", crash="before-ack")

    (invoices,) = (box for box in run.scenario.diagram(run.end).boxes if box.title == "Invoices")

    assert [card.note for card in invoices.cards if card.tone == "bad"] == ["duplicate"]
