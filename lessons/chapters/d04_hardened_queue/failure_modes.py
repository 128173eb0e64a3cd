"""The failure modes of the basic queue. Each has a setup, and an outcome that checks the guarantee it breaks."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome, expect_count, expect_one_receipt, mention_queued_jobs
from lessons.authoring.queue_factory import make_queue, queue_setting
from lessons.authoring.scenario import Control, Scenario, first, nth
from lessons.chapters.d04_hardened_queue import diagram, programs
from lessons.chapters.d04_hardened_queue.services import MAX_ATTEMPTS, WorkerLog, plan_crashes
from lessons.reference.hardened_queue import HardenedQueue, Policy
from lessons.reference.job_queue import JobQueue
from lessons.simulation import facts
from lessons.simulation.narration import capitalize, plural, times
from lessons.simulation.recorder import Recorder
from lessons.simulation.recording import Step
from lessons.simulation.services import Mailer

Queue = JobQueue | HardenedQueue


def run_late_ack(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    recorder.clock.call_at(45_000, mailer.go_down)
    recorder.play(programs.overlap, queue, mailer, second_work_ms=20_000)


def judge_late_ack(moment: Moment) -> Outcome:
    for ack in moment.steps(facts.Acked):
        if isinstance(ack.fact, facts.Acked) and ack.fact.holder:
            holder = ack.fact.holder  # Another worker held the lease when this ack arrived.
            failures = moment.steps(facts.FailedUnknownJob, actor=holder)
            summary = f"{capitalize(ack.actor)}'s late ack deleted {holder}'s job"
            summary += f", so {holder}'s failure was never retried." if failures else "."
            return Outcome("bad", "Late ack accepted", summary, (*moment.steps(facts.Claimed), ack, *failures))
    summary = "The queue rejected the late ack"
    summary += ", and scheduled a retry when the job failed." if moment.steps(facts.RetryScheduled) else "."
    summary = mention_queued_jobs(moment, summary)
    return _good_if(moment, moment.steps(facts.StaleReportRejected, report="ack"), "Late ack rejected", summary)


def run_late_failure(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    mailer.down_until(41_000)
    recorder.play(programs.late_failure, queue, mailer)


def run_last_attempt(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    mailer.down_until(45_000)
    recorder.play(programs.late_failure_on_last_attempt, queue, mailer)


def judge_late_failure(moment: Moment) -> Outcome:
    receipts = moment.steps(facts.SideEffect, kind="receipt")
    sent = f"Ada got {plural(len(receipts), 'receipt')}"
    for report in (*moment.steps(facts.RetryScheduled), *moment.steps(facts.DeadLettered)):
        if isinstance(report.fact, facts.RetryScheduled | facts.DeadLettered) and report.fact.holder:
            effect = "dead-lettered" if isinstance(report.fact, facts.DeadLettered) else "requeued"
            summary = f"{capitalize(report.actor)}'s late failure {effect} {report.fact.holder}'s job. {sent}."
            return Outcome("bad", f"Running job {effect}", summary, (report, *receipts))
    rejected = moment.steps(facts.StaleReportRejected, report="fail")
    return _good_if(moment, rejected, "Late failure rejected", f"The queue rejected the late failure. {sent}.")


def run_false_dead_letter(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    recorder.clock.call_at(38_000, mailer.go_down)
    recorder.play(programs.overlap, queue, mailer, second_work_ms=5_000)


def judge_false_dead_letter(moment: Moment) -> Outcome:
    if report := moment.latest(facts.FailedUnknownJob):
        summary = f"The queue told {report.actor} that the job is dead, but it was acked and there is no dead letter."
        return Outcome("bad", "“dead”, but no dead letter", summary, (*moment.steps(facts.Acked), report))
    return judge_late_failure(moment)


def run_crash_loop(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    plan_crashes(recorder, "before-send-receipt", calls=(1, 2, 3, 4))
    recorder.play(programs.keep_restarting, queue, recorder.clock, recorder.faults.wrap(mailer))


def run_failure_then_crashes(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    mailer.down_until(30_000)
    plan_crashes(recorder, "before-send-receipt", calls=(2, 3, 4))
    recorder.play(programs.keep_restarting, queue, recorder.clock, recorder.faults.wrap(mailer))


def judge_attempts(moment: Moment) -> Outcome:
    claims = moment.steps(facts.Claimed)
    dead = moment.latest(facts.DeadLettered)
    if dead and isinstance(dead.fact, facts.DeadLettered):
        summary = f"The queue dead-lettered the job after {plural(len(claims), 'attempt')}: “{dead.fact.error}”."
    else:
        fate = "it's still queued" if moment.state.by_name["jobs"].by_id else "it was never dead-lettered"
        summary = f"The job was delivered {times(len(claims))} with a limit of {MAX_ATTEMPTS}, and {fate}."
    return expect_count(moment, "attempt", len(claims), MAX_ATTEMPTS, summary, [moment.latest(facts.Claimed), dead])


def run_forgotten_id(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    recorder.play(programs.enqueue_again, queue, recorder.clock, mailer, waits_ms=[1_000])


def run_dead_id(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    recorder.play(programs.dead_and_queued, queue)


def judge_dead_id(moment: Moment) -> Outcome:
    queue = moment.state.by_name["jobs"]
    deaths = moment.steps(facts.DeadLettered)
    if any(letter.id in queue.by_id for letter in queue.dead):
        summary = "The same ID is now both a queued job and a dead letter, so a replay could send a second receipt."
        return Outcome("bad", "Both queued and dead", summary, (*deaths, *moment.steps(facts.Enqueued)))
    summary = "The queue recognized the dead letter's ID and added nothing."
    return _good_if(moment, moment.steps(facts.DuplicateIgnored, known="dead"), "Duplicate ignored", summary)


def run_conflict(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    recorder.play(programs.conflicting_payload, queue)


def judge_conflict(moment: Moment) -> Outcome:
    if ignored := moment.steps(facts.DuplicateIgnored):
        summary = "The queue dropped the new job because its ID was taken, and checkout got no error."
        return Outcome("bad", "Job silently dropped", mention_queued_jobs(moment, summary), tuple(ignored))
    summary = mention_queued_jobs(moment, "The queue raised an error instead of silently dropping the new job.")
    return _good_if(moment, moment.steps(facts.EnqueueRejected), "Conflict reported", summary)


def caption_conflict(moment: Moment) -> str | None:
    fact = moment.fact
    if isinstance(fact, facts.DuplicateIgnored):
        return f"{capitalize(fact.actor)} reuses the ID {fact.job.id}. The queue ignores the job, whatever its payload."
    return None


def run_shared_record(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    recorder.play(programs.shared_record, queue, mailer, WorkerLog(recorder))


def judge_shared_record(moment: Moment) -> Outcome:
    logged = moment.steps(facts.Noted, topic="attempt")
    for step in logged:
        claims = moment.at(step).facts(facts.Claimed, actor=step.actor)
        logged_attempt = getattr(step.fact, "value", None)
        if claims and claims[-1].attempt != logged_attempt:
            summary = f"{capitalize(step.actor)} ran attempt {claims[-1].attempt}, but logged attempt {logged_attempt}."
            return Outcome("bad", "Wrong attempt logged", summary, (*moment.steps(facts.Claimed), step))
    return _good_if(moment, logged, "Right attempt logged", "The worker logged the attempt that it had claimed.")


def run_overtaking(recorder: Recorder, queue: Queue, mailer: Mailer) -> None:
    mailer.down_until(1_000)
    recorder.play(programs.overtaking_retry, queue, recorder.clock, mailer)


def judge_overtaking(moment: Moment) -> Outcome:
    for claim in moment.steps(facts.Claimed, attempt=2):
        jobs = moment.at(claim).state.by_name["jobs"].by_id.values()
        if waiting := [job.id for job in jobs if not job.attempts and job.run_at_ms < claim.at_ms]:
            summary = f"The retry of {claim.job} went first, although {waiting[0]} had been ready for longer."
            return Outcome("bad", "The retry went first", summary, (*moment.steps(facts.Enqueued), claim))
    return _not_triggered(moment)


def _good_if(moment: Moment, evidence: Sequence[Step], label: str, summary: str) -> Outcome:
    """Return a good outcome as soon as there is evidence for it."""
    if evidence:
        return Outcome("good", label, summary, tuple(evidence))
    return _not_triggered(moment)


def _not_triggered(moment: Moment) -> Outcome:
    """Return the outcome of a run in which the failure mode hasn't come up."""
    if moment.finished:
        return Outcome("good", "Not triggered", "This run didn't trigger the failure mode.")
    return Outcome("pending", "No problem so far", "")


@dataclass(frozen=True)
class QueueSettings:
    queue: str = queue_setting("The hardened queue fixes every failure mode except overtaking.")


def _scenario(
    name: str, title: str, setup: Callable[[Recorder, Queue, Mailer], None], outcome: Callable[[Moment], Outcome]
) -> Scenario:
    def run(settings: QueueSettings, recorder: Recorder) -> None:
        # With this policy, both queues deliver a job at the same times and count its attempts in the same way.
        policy = Policy(cooldown_after=None, shared_attempt_limit=True)
        queue = make_queue(recorder, settings.queue, max_attempts=MAX_ATTEMPTS, policy=policy)
        setup(recorder, queue, Mailer(recorder))

    return Scenario(
        name=name,
        title=title,
        intro=f"Ada should get a receipt. A lease lasts 30 s, and the attempt limit is {MAX_ATTEMPTS}.",
        Params=QueueSettings,
        run=run,
        diagram=diagram.draw,
        outcome=outcome,
        key_steps={
            "second-claim": nth(2, facts.Claimed),
            "first-ack": first(facts.Acked),
            "rejected": first(facts.StaleReportRejected),
            "attempt-logged": first(facts.Noted, topic="attempt"),
        },
        controls=[Control("queue")],
    )


SCENARIOS = [
    _scenario("late-ack", "Late ack", run_late_ack, judge_late_ack),
    _scenario("late-fail", "Late failure", run_late_failure, judge_late_failure),
    _scenario("last-attempt", "Late failure, last attempt", run_last_attempt, judge_late_failure),
    _scenario("false-dead", "False “dead”", run_false_dead_letter, judge_false_dead_letter),
    _scenario("crash-loop", "Crash loop", run_crash_loop, judge_attempts),
    _scenario("failure-then-crashes", "Failure, then crashes", run_failure_then_crashes, judge_attempts),
    _scenario("forgotten-id", "Forgotten ID", run_forgotten_id, expect_one_receipt),
    _scenario("dead-id", "Dead letter's ID", run_dead_id, judge_dead_id),
    replace(
        _scenario("conflicting-payload", "Conflicting payload", run_conflict, judge_conflict), caption=caption_conflict
    ),
    _scenario("shared-record", "Shared record", run_shared_record, judge_shared_record),
    _scenario("overtaking", "Overtaking", run_overtaking, judge_overtaking),
]
