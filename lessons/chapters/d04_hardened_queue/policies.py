"""The scenarios that show what each setting of the hardened queue's Policy decides."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, Literal

from lessons.authoring import params
from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome, expect_one_receipt, mention_queued_jobs
from lessons.authoring.queue_factory import make_queue
from lessons.authoring.scenario import Control, Scenario, first
from lessons.chapters.d04_hardened_queue import diagram, programs
from lessons.chapters.d04_hardened_queue.services import MAX_ATTEMPTS, plan_crashes
from lessons.reference.hardened_queue import HardenedQueue, Policy
from lessons.reference.job_queue import JobQueue
from lessons.simulation import facts
from lessons.simulation.durations import format_duration
from lessons.simulation.narration import plural, times
from lessons.simulation.recorder import Recorder
from lessons.simulation.recording import Step
from lessons.simulation.services import InvoiceRenderer, Mailer


def _explain(moment: Moment, reason: str, evidence: list[Step]) -> Outcome:
    """Expect one receipt, and give the reason for the result if there is evidence for it."""
    outcome = expect_one_receipt(moment)
    if not evidence:
        return outcome
    return replace(outcome, summary=f"{reason} {outcome.summary}", evidence=(*evidence, *outcome.evidence))


def _judge_dead_id(moment: Moment) -> Outcome:
    if rejected := moment.steps(facts.EnqueueRejected):
        return _explain(moment, "The queue told checkout about the dead letter.", rejected)
    if replaced := moment.steps(facts.Discarded):
        return _explain(moment, "The new job replaced the dead letter.", replaced)
    return _explain(moment, "The queue ignored the new job.", moment.steps(facts.DuplicateIgnored))


def _judge_window(moment: Moment) -> Outcome:
    ignored = moment.steps(facts.DuplicateIgnored)
    enqueues = [*ignored, *moment.steps(facts.Enqueued)[1:]]
    return _explain(moment, f"The queue caught {len(ignored)} of {plural(len(enqueues), 'duplicate')}.", enqueues)


def _judge_releases(moment: Moment) -> Outcome:
    releases = moment.steps(facts.Released)
    counted = moment.steps(facts.Released, counted=True)
    used = plural(len(counted), "attempt") if counted else "no attempts"
    return _explain(moment, f"The job was released {times(len(releases))}, which used up {used}.", releases)


def _judge_cooldown(moment: Moment) -> Outcome:
    """Expect the receipt to go out before the poison job has used up its attempts."""
    receipts = moment.steps(facts.SideEffect, kind="receipt")
    if len(receipts) != 1:
        return expect_one_receipt(moment)
    sent_at = format_duration(receipts[0].at_ms)
    evidence = (*moment.steps(facts.LeaseExpired), *receipts)
    if moment.at(receipts[0]).steps(facts.DeadLettered):
        summary = f"Ada's receipt waited {sent_at}, until the poison job had used up all its attempts."
        return Outcome("bad", f"Blocked for {sent_at}", summary, evidence)
    summary = f"Ada's receipt went out after {sent_at}, without waiting for the poison job to run out of attempts."
    return Outcome("good", f"Sent after {sent_at}", mention_queued_jobs(moment, summary), evidence)


def _judge_attempt_limit(moment: Moment) -> Outcome:
    expired = moment.steps(facts.LeaseExpired)
    if dead := moment.steps(facts.DeadLettered):
        return _explain(moment, f"After {plural(len(expired), 'expired lease')}, the job had no retries left.", dead)
    reason = f"After {plural(len(expired), 'expired lease')}, the error was still retried."
    return _explain(moment, reason, moment.steps(facts.RetryScheduled))


def _make_queue(recorder: Recorder, policy: Policy) -> JobQueue | HardenedQueue:
    return make_queue(recorder, "hardened", max_attempts=MAX_ATTEMPTS, policy=policy)


@dataclass(frozen=True)
class ReleaseSettings:
    free_releases: int = params.integer(
        20, low=0, high=20, label="Free releases", help="How many releases don't use up an attempt."
    )


def run_releases(settings: ReleaseSettings, recorder: Recorder) -> None:
    queue = _make_queue(recorder, Policy(free_releases=settings.free_releases))
    recorder.play(programs.three_deploys, queue, Mailer(recorder))


@dataclass(frozen=True)
class CooldownSettings:
    cooldown: bool = params.flag(True, label="Cooldown", help="Delays a job once two of its leases have expired.")


def run_cooldown(settings: CooldownSettings, recorder: Recorder) -> None:
    cooldown_after = 2 if settings.cooldown else None
    queue = _make_queue(recorder, Policy(cooldown_after=cooldown_after))
    plan_crashes(recorder, "before-render", calls=(1, 2, 3))
    invoices = recorder.faults.wrap(InvoiceRenderer(recorder))
    recorder.play(programs.poison_job_first, queue, recorder.clock, Mailer(recorder), invoices)


@dataclass(frozen=True)
class LimitSettings:
    shared_limit: bool = params.flag(False, label="Shared limit", help="Counts errors and expired leases together.")


def run_attempt_limit(settings: LimitSettings, recorder: Recorder) -> None:
    queue = _make_queue(recorder, Policy(shared_attempt_limit=settings.shared_limit))
    mailer = Mailer(recorder)
    mailer.down_until(121_000)
    plan_crashes(recorder, "before-send-receipt", calls=(1, 2))
    recorder.play(programs.crashes_then_failure, queue, recorder.clock, recorder.faults.wrap(mailer))


@dataclass(frozen=True)
class ResubmitSettings:
    on_dead_id: Literal["ignore", "reject", "replace"] = params.choice(
        "ignore", {"ignore": "Ignore", "reject": "Reject", "replace": "Replace"}, label="Dead letter's ID"
    )


def run_resubmit(settings: ResubmitSettings, recorder: Recorder) -> None:
    queue = _make_queue(recorder, Policy(on_dead_id=settings.on_dead_id))
    recorder.play(programs.resubmit_dead_letter, queue, Mailer(recorder))


@dataclass(frozen=True)
class WindowSettings:
    window_ms: int = params.duration(
        "5m", low="1s", label="Deduplication window", help="How long an acked ID is remembered."
    )


def run_window(settings: WindowSettings, recorder: Recorder) -> None:
    queue = _make_queue(recorder, Policy(dedup_window_ms=settings.window_ms))
    recorder.play(programs.enqueue_again, queue, recorder.clock, Mailer(recorder), waits_ms=[60_000, 540_000])


def _caption(moment: Moment) -> str | None:
    """Describe a dead letter that the queue replaced by itself. The standard caption says that the caller did it."""
    if isinstance(moment.fact, facts.Discarded) and not moment.steps(facts.EnqueueRejected):
        return f"The dead letter {moment.fact.job.id} is discarded to make way for a new job with that ID."
    return None


def _scenario(
    name: str,
    title: str,
    settings: type,
    run: Callable[[Any, Recorder], None],
    outcome: Callable[[Moment], Outcome],
    control: Control,
) -> Scenario:
    return Scenario(
        name=name,
        title=title,
        intro=f"Ada should get a receipt. A lease lasts 30 s, and the attempt limit is {MAX_ATTEMPTS}.",
        Params=settings,
        run=run,
        diagram=diagram.draw,
        outcome=outcome,
        caption=_caption,
        key_steps={"dead-letter": first(facts.DeadLettered), "receipt": first(facts.SideEffect)},
        controls=[control],
    )


SCENARIOS = [
    _scenario(
        "releases", "Releases", ReleaseSettings, run_releases, _judge_releases, Control("free_releases", ["20", "0"])
    ),
    _scenario("cooldown", "Cooldown", CooldownSettings, run_cooldown, _judge_cooldown, Control("cooldown")),
    _scenario(
        "attempt-limit",
        "Attempt limit",
        LimitSettings,
        run_attempt_limit,
        _judge_attempt_limit,
        Control("shared_limit"),
    ),
    _scenario(
        "resubmit", "Resubmission", ResubmitSettings, run_resubmit, _judge_dead_id, Control("on_dead_id", replays=True)
    ),
    _scenario(
        "window", "Deduplication window", WindowSettings, run_window, _judge_window, Control("window", ["5m", "1h"])
    ),
]
