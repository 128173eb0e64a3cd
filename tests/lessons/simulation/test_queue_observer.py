import random
from contextlib import suppress

import pytest

from lessons.authoring.queue_factory import make_queue
from lessons.reference.hardened_queue import IdConflict, Policy
from lessons.simulation import facts, narration
from lessons.simulation.program_helpers import process
from tests.lessons.leases import check_leases_expire_on_time

LEASE_MS = 30
BASIC_FACTS = {
    *(facts.Enqueued, facts.DuplicateIgnored, facts.Claimed, facts.PolledEmpty, facts.Acked, facts.LeaseExpired),
    *(facts.RetryScheduled, facts.DeadLettered, facts.Replayed),
}
EXPECTED_FACTS = {
    "basic": {*BASIC_FACTS, facts.AckedUnknownJob, facts.FailedUnknownJob},
    "hardened": {
        *BASIC_FACTS,
        *(facts.StaleReportRejected, facts.LeaseRenewed, facts.Released, facts.Discarded, facts.EnqueueRejected),
    },
}


def random_operation(rng, queue, clock, tokens):
    """Perform one operation, possibly with a stale token or a known ID. Return the job if it claimed one."""
    is_hardened = hasattr(queue, "renew")
    id = rng.choice("abcd")
    token = rng.choice(tokens[-2:] or ["unknown"])
    choices = ["enqueue", "claim", "claim", "wait", "wait", "ack", "fail", "replay"]
    match rng.choice(choices + (["renew", "release", "discard", "sweep"] if is_hardened else [])):
        case "enqueue":
            with suppress(IdConflict):
                queue.enqueue("task", {}, id, **({"delay_ms": rng.choice([0, 10])} if is_hardened else {}))
        case "claim":
            return queue.claim()
        case "wait":
            clock.advance(rng.choice([1, 10, LEASE_MS - 1, LEASE_MS, 2 * LEASE_MS]))
        case "ack":
            queue.ack(token)
        case "fail":
            queue.fail(token, "error", permanent=rng.random() < 0.4)
        case "replay" if is_hardened:
            queue.replay(id)
        case "replay" if queue.dead and queue.dead[0].id not in queue.jobs:
            queue.enqueue("task", {}, queue.dead.pop(0).id)
        case "renew":
            queue.renew(token)
        case "release":
            queue.release(token, rng.choice([0, 10]))
        case "discard":
            queue.discard(id)
        case "sweep":
            queue.sweep()
    return None


def describe_real(queue, now_ms):
    def lane(job):
        if job.leased_until_ms > now_ms:
            return "leased"
        return "delayed" if job.run_at_ms > now_ms else "waiting"

    jobs = [(job.id, lane(job), job.attempts, job.run_at_ms, job.leased_until_ms) for job in queue.jobs.values()]
    return jobs, [(letter.id, letter.attempts) for letter in queue.dead]


def describe_folded(state):
    jobs = [(job.id, job.lane, job.attempts, job.run_at_ms, job.leased_until_ms) for job in state.by_id.values()]
    return jobs, [(letter.id, letter.attempts) for letter in state.dead]


def random_program(kind, seed):
    def program(recorder):
        rng = random.Random(seed)
        tokens = []
        policy = Policy(
            dedup_window_ms=50,
            on_dead_id=rng.choice(["ignore", "reject", "replace"]),
            free_releases=1,
            cooldown_after=rng.choice([1, None]),
            shared_attempt_limit=rng.random() < 0.5,
        )
        queue = make_queue(recorder, kind, lease_ms=LEASE_MS, max_attempts=2, backoff=lambda _: 10, policy=policy)
        state = recorder.state.by_name["jobs"]
        for _ in range(150):
            with process(rng.choice(["worker A", "worker B"])):
                if job := random_operation(rng, queue, recorder.clock, tokens):
                    tokens.append(job.token)
                    assert state.by_id[job.id].holder == recorder.actor
            assert describe_folded(state) == describe_real(queue, recorder.now()), f"seed {seed}"
            assert [job for job in state.jobs if (job.lane == "leased") != bool(job.holder)] == [], f"seed {seed}"
            assert state.enqueued - state.discarded == sum(state.counts.values()) == len(state.jobs)
        program.final_state = describe_folded(state)

    return program


@pytest.mark.sample("basic-25")
@pytest.mark.parametrize("seeds", [25, pytest.param(2_000, marks=pytest.mark.slow)])
@pytest.mark.parametrize("kind", ["basic", "hardened"])
def test_folded_state_agrees_with_the_real_queue_after_every_random_operation(play, kind, seeds):
    seen = set()
    for seed in range(seeds):
        program = random_program(kind, seed)
        recording = play(program)

        assert describe_folded(recording.state_at(len(recording.steps)).by_name["jobs"]) == program.final_state
        for step in recording.steps[1:-1]:
            assert narration.describe(step)
            assert (step.fact.cause or 0) < step.number
        for step in recording.by_kind[facts.ClockAdvanced]:
            assert len(set(step.fact.due)) == len(step.fact.due), f"seed {seed}"
        check_leases_expire_on_time(recording)
        seen |= set(recording.by_kind)

    assert EXPECTED_FACTS[kind] - seen == set()


def test_one_advance_stops_at_the_end_of_every_lease_in_every_queue(play):
    def program(recorder):
        long = make_queue(recorder, name="long", lease_ms=70)
        short = make_queue(recorder, name="short", lease_ms=20)
        for queue in (long, short):
            queue.enqueue("task", {})
            queue.claim()
        recorder.clock.call_at(30, short.claim)  # This lease begins during the advance.
        recorder.clock.advance(100)

    expiries = play(program).by_kind[facts.LeaseExpired]

    assert [(step.fact.job.queue, step.at_ms) for step in expiries] == [("short", 20), ("short", 50), ("long", 70)]


def test_duplicate_says_where_the_original_is(play):
    def program(recorder):
        queue = make_queue(recorder, "hardened")
        for id in ("done", "dead", "queued"):
            queue.enqueue("task", {}, id)
        queue.ack(queue.claim().token)
        queue.fail(queue.claim().token, "error", permanent=True)
        assert [queue.enqueue("task", {}, id).is_dead for id in ("done", "dead", "queued")] == [False, True, False]

    duplicates = play(program).by_kind[facts.DuplicateIgnored]

    assert [step.fact.known for step in duplicates] == ["remembered", "dead", "in the queue"]


def test_redelivery_is_traced_back_through_the_expiry_and_the_crash(play):
    def program(recorder):
        queue = make_queue(recorder, lease_ms=LEASE_MS)
        queue.enqueue("task", {})
        with process("worker A"):
            queue.claim()
            recorder.crash()
        recorder.clock.advance(LEASE_MS)
        queue.claim()

    steps = play(program).steps
    chain = [steps[-2]]
    while chain[-1].fact.cause:
        chain.append(steps[chain[-1].fact.cause - 1])

    assert [step.fact.label for step in chain] == ["claim", "lease expired", "crash", "claim", "enqueue"]
    assert chain[0].calls[-1].file == "reference/job_queue.py"


def test_late_ack_names_the_worker_that_now_holds_the_job(play):
    def program(recorder):
        queue = make_queue(recorder, lease_ms=LEASE_MS)
        queue.enqueue("task", {})
        for worker in ("worker A", "worker B"):
            with process(worker):
                recorder.clock.advance(LEASE_MS)
                job = queue.claim()
        with process("worker A"):
            queue.ack(job.token)

    assert [step.fact.holder for step in play(program).by_kind[facts.Acked]] == ["worker B"]


def test_job_removed_behind_the_queues_back_is_reported(play):
    def program(recorder):
        queue = make_queue(recorder)
        del queue.jobs[queue.enqueue("task", {}, "lost")]

    assert [step.job for step in play(program).by_kind[facts.Vanished]] == ["lost"]
