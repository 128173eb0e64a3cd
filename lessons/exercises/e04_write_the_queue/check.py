"""Check `MyQueue` in three stages, against what the lesson guarantees rather than against one implementation.

The model doesn't predict a claim. It knows the earliest and the latest time at which each job may come back, and
accepts anything in between. These choices are open, because real queues differ on them:

- which ready job goes first, and whether a job is ready at the exact millisecond when its lease or delay ends
- whether an expired lease is followed by the backoff, and a second one by a cooldown, as in the hardened queue
- whether a crash makes the next retry delay longer
- whether a job whose last attempt crashed is dead-lettered when its lease ends, or when it would be delivered again
- whether a late `ack` or `fail` is accepted, ignored or refused with an exception
"""

import random
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from string import ascii_uppercase
from typing import Any, Literal, NamedTuple

from lessons.authoring.exercise_checker import (
    OnProgress,
    Operation,
    Schedule,
    Submission,
    Trace,
    Verdict,
    check_submission,
)
from lessons.reference.backoff import exponential_backoff
from lessons.reference.clock import ManualClock, seconds
from lessons.reference.job_queue import QueueOptions

RANDOM_SCHEDULES_PER_STAGE = 100
CAP_MS = 60_000
LONG_WAIT_MS = 300_000
NO_LIMIT = 1_000


class Settings(NamedTuple):
    lease_ms: int
    first_delay_ms: int
    max_attempts: int


# The tests use several settings, so that code with a number copied from a failing test doesn't pass.
SETTINGS = [Settings(30_000, 1_000, 2), Settings(5_000, 7_000, 3), Settings(20_000, 3_000, 1)]

ENQUEUE = ("enqueue",)
CLAIM = ("claim",)
# In these three, the number picks one of the workers that hold a job: 0 claimed last, 1 claimed before that, and so on.
ACK = ("ack", 0)
FAIL = ("fail", 0)
FAIL_FOR_GOOD = ("fail for good", 0)
WAIT = ("wait", "long")
WAIT_UNTIL_DUE = ("wait", "due")
WAIT_UNTIL_ALMOST_DUE = ("wait", "almost due")
# If a schedule contains this anywhere, the backoff varies between calls. Use it only in a schedule with one job.
JITTER = ("jitter",)


class Stage(NamedTuple):
    """A stage's tests. `operations` are drawn at random, and each edge case runs with each of the settings."""

    title: str
    operations: list[Operation]
    edge_cases: list[Schedule]
    has_limit: bool = False  # whether a job can run out of attempts


LEASES = Stage(
    "Stage 1: leases",
    [ENQUEUE, *[CLAIM] * 5, ACK, ("ack", 1), WAIT, WAIT_UNTIL_DUE, WAIT_UNTIL_ALMOST_DUE, ("wait", "a second")],
    [
        (ENQUEUE, CLAIM, CLAIM),
        (ENQUEUE, CLAIM, WAIT, CLAIM, CLAIM),
        (ENQUEUE, CLAIM, ACK, WAIT, CLAIM),
        (ENQUEUE, ENQUEUE, CLAIM, CLAIM, ("ack", 1), WAIT, CLAIM, CLAIM),
        (ENQUEUE, CLAIM, WAIT_UNTIL_ALMOST_DUE, CLAIM, WAIT_UNTIL_DUE, CLAIM),
        (ENQUEUE, *[CLAIM, WAIT_UNTIL_DUE] * 6, CLAIM),
    ],
)
RETRIES = Stage(
    "Stage 2: retries",
    [*LEASES.operations, FAIL, FAIL, FAIL, ("fail", 1), WAIT_UNTIL_DUE],
    [
        (ENQUEUE, CLAIM, FAIL, CLAIM, WAIT_UNTIL_DUE, CLAIM),
        (ENQUEUE, ENQUEUE, CLAIM, FAIL, CLAIM),
        (ENQUEUE, CLAIM, WAIT, FAIL, WAIT, CLAIM),
        (ENQUEUE, CLAIM, ("wait", "a second"), FAIL, WAIT_UNTIL_ALMOST_DUE, CLAIM),
        (ENQUEUE, *[CLAIM, FAIL, WAIT_UNTIL_ALMOST_DUE, CLAIM, WAIT_UNTIL_DUE] * 8, CLAIM),
        (JITTER, ENQUEUE, CLAIM, FAIL, CLAIM, WAIT_UNTIL_ALMOST_DUE, CLAIM, WAIT_UNTIL_DUE, CLAIM),
    ],
)
DEAD_LETTERS = Stage(
    "Stage 3: dead letters",
    [*RETRIES.operations, FAIL_FOR_GOOD, WAIT],
    [
        (ENQUEUE, CLAIM, FAIL_FOR_GOOD, WAIT, CLAIM),
        (ENQUEUE, *[CLAIM, WAIT] * 2, ENQUEUE, CLAIM, CLAIM),
        (ENQUEUE, CLAIM, WAIT, CLAIM, CLAIM, ACK, WAIT, CLAIM),
        (ENQUEUE, *[CLAIM, FAIL, WAIT] * 3, CLAIM),
        (ENQUEUE, *[CLAIM, WAIT] * 3, CLAIM),
        (ENQUEUE, ENQUEUE, *[CLAIM, FAIL_FOR_GOOD] * 2),
        (ENQUEUE, CLAIM, WAIT, *[CLAIM, FAIL, WAIT] * 2, CLAIM),
        (ENQUEUE, CLAIM, FAIL, WAIT, *[CLAIM, WAIT] * 2, CLAIM),
        (ENQUEUE, *[CLAIM, WAIT, FAIL, WAIT] * 3, CLAIM),
        (ENQUEUE, CLAIM, WAIT, CLAIM, ("fail", 1), *[WAIT, CLAIM] * 3),
    ],
    has_limit=True,
)
STAGES = (LEASES, RETRIES, DEAD_LETTERS)


def check(source: str, on_progress: OnProgress = None) -> Verdict:
    """Check the stages in order, and stop at the first one that fails."""
    passed: tuple[str, ...] = ()
    test_count = 0
    for stage in STAGES:
        driver = partial(drive, stage)
        generator = partial(random_schedule, stage)
        edge_cases: list[Schedule] = []
        for index in range(len(SETTINGS)):
            edge_cases += [(("settings", index), *case) for case in stage.edge_cases]
        verdict = check_submission(
            source, "MyQueue", driver, edge_cases, generator, RANDOM_SCHEDULES_PER_STAGE, on_progress
        )
        test_count += verdict.test_count
        if not verdict.solved:
            return replace(verdict, test_count=test_count, passed_stages=passed, failed_stage=stage.title)
        passed += (stage.title,)
    return Verdict(solved=True, test_count=test_count, passed_stages=passed)


def random_schedule(stage: Stage, rng: random.Random) -> Schedule:
    operations = rng.choices(stage.operations, k=rng.randint(4, 20))
    return (("settings", rng.randrange(len(SETTINGS))), ENQUEUE, *operations, WAIT, CLAIM, CLAIM)


def drive(stage: Stage, submission: Submission, schedule: Schedule, trace: Trace) -> Iterator[None]:
    lease_ms, delay_ms, max_attempts = _find_settings(schedule)
    has_jitter = JITTER in schedule
    attempt_limit = max_attempts if stage.has_limit else NO_LIMIT
    options = QueueOptions(attempt_limit, lease_ms, exponential_backoff(delay_ms, CAP_MS))
    settings = [f"a lease lasts {seconds(lease_ms)} s"]
    if stage is not LEASES:
        settings.append(f"the backoff doubles from {seconds(delay_ms)} s")
        if has_jitter:
            settings.append("with jitter")
    if stage.has_limit:
        settings.append(f"max_attempts is {max_attempts}")
    trace.log(f"settings: {', '.join(settings)}")

    referee = Referee(submission, options, trace, has_jitter)
    for operation in schedule:
        yield
        match operation:
            case ("enqueue",):
                referee.enqueue()
            case ("claim",):
                referee.claim()
            case ("ack", index) if index < len(referee.deliveries):
                referee.ack(referee.deliveries.pop(index))
            case ("fail", index) if index < len(referee.deliveries):
                referee.fail(referee.deliveries.pop(index), permanent=False)
            case ("fail for good", index) if index < len(referee.deliveries):
                referee.fail(referee.deliveries.pop(index), permanent=True)
            case ("wait", length):
                referee.wait(length)
        referee.check_dead_letters()


def _find_settings(schedule: Schedule) -> Settings:
    """Return the settings that a schedule chooses, or the first ones if shrinking has removed its choice."""
    for operation in schedule:
        match operation:
            case ("settings", index):
                return SETTINGS[index]
    return SETTINGS[0]


@dataclass
class JobModel:
    """What the checker knows about a job.

    The queue must not deliver the job before `earliest_ms`, and must treat it as ready after `latest_ms`. The state
    becomes "unknown" after a late ack, which a queue may accept or ignore. From then on, the job isn't checked.
    """

    id: str
    payload: dict[str, int]
    state: Literal["queued", "acked", "dead", "unknown"] = "queued"
    earliest_ms: int = 0
    latest_ms: int = -1
    waits_for: str = ""  # "lease" or "retry delay"
    attempts: int = 0
    errors: int = 0
    last_error: str = ""  # the error that the latest attempt reported, if any
    is_permanent: bool = False
    # A queue may accept or ignore a late `fail`, so after one the checker has to allow for both.
    had_late_fail: bool = False
    had_late_permanent_fail: bool = False
    holder: str = ""  # the worker that claimed the job last, or "" if a late `fail` may have ended its lease


class HeldJob(NamedTuple):
    """A delivery that its worker hasn't acked or failed."""

    worker: str
    job: JobModel
    token: Any
    expires_ms: int


class Referee:
    """Plays the producer, the workers and the clock, and fails the trace when the queue breaks a guarantee."""

    def __init__(self, submission: Submission, options: QueueOptions, trace: Trace, has_jitter: bool) -> None:
        self.clock = ManualClock()
        self.options = options
        self.trace = trace
        # Start after time 0. A queue that gives a new job a time of 0 then finds it ready, with either `>` or `>=`.
        self.clock.advance(1_000)
        self.first_backoff_ms: dict[int, int] = {}  # when the queue first asked for each attempt's delay
        queue_options = replace(options, backoff=self._jittered_backoff) if has_jitter else options
        self.queue = submission(self.clock, queue_options)
        self.jobs: dict[str, JobModel] = {}
        self.deliveries: list[HeldJob] = []  # newest first

    def enqueue(self) -> None:
        number = len(self.jobs) + 1
        job = JobModel(f"job-{number}", {"order_id": 1000 + number})
        self.jobs[job.id] = job
        self._log(f"checkout enqueues {job.id}")
        self.queue.enqueue(job.id, dict(job.payload))

    def claim(self) -> None:
        busy = {delivery.worker for delivery in self.deliveries}
        worker = next(f"worker {letter}" for letter in ascii_uppercase if f"worker {letter}" not in busy)
        self._log(f"{worker} calls claim")
        step = len(self.trace.steps) - 1
        claimed = self.queue.claim()
        job = None
        if claimed is None:
            self.trace.steps[step] += " and gets nothing"
        else:
            job = self._identify(claimed, "one of this queue's jobs, or None")
            self.trace.steps[step] += f" and gets {job.id}"
        self.check_dead_letters()
        if job is None:
            self._check_nothing_is_ready()
            return
        if job.state != "unknown" and (objection := self._why_not_ready(job)):
            self.trace.fail(f"{job.id} isn't delivered, because {objection}", f"claim returned {job.id}")

        job.attempts += 1
        job.waits_for = "lease"
        job.last_error = ""
        job.holder = worker
        job.earliest_ms = self.clock.now() + self.options.visibility_ms
        cooldown_ms = self.options.visibility_ms if job.attempts > 1 else 0
        job.latest_ms = job.earliest_ms + self._longest_delay_ms(job) + cooldown_ms
        self.deliveries.insert(0, HeldJob(worker, job, claimed.token, job.earliest_ms))

    def ack(self, delivery: HeldJob) -> None:
        job = delivery.job
        if self._is_late(delivery):
            self._log(f"{delivery.worker} acks {job.id} late")
            with suppress(Exception):
                self.queue.ack(delivery.token)
            if job.state != "acked":
                job.state = "unknown"
            return
        self._log(f"{delivery.worker} acks {job.id}")
        self.queue.ack(delivery.token)
        job.state = "acked"
        jobs = getattr(self.queue, "jobs", None)
        if isinstance(jobs, Mapping) and job.id in jobs:
            self.trace.fail(f"{job.id} is deleted", f"{job.id} is still in self.jobs")

    def fail(self, delivery: HeldJob, permanent: bool) -> None:
        job = delivery.job
        now = self.clock.now()
        if permanent:
            error = "invalid address"
            details = f'with the permanent error "{error}"'
            call = partial(self.queue.fail, delivery.token, error, permanent=True)
        else:
            error = f"503 on attempt {job.attempts}"
            details = f'with the error "{error}"'
            # Leave `permanent` out, because the learner's `fail` doesn't need that parameter until stage 3.
            call = partial(self.queue.fail, delivery.token, error)
        if self._is_late(delivery):
            self._log(f"{delivery.worker} fails {job.id} late, {details}")
            with suppress(Exception):
                call()
            job.had_late_fail = True
            job.holder = ""
            if permanent:
                job.had_late_permanent_fail = True
            # If the queue accepted the failure, the job may come back after any delay up to the cap.
            job.earliest_ms = min(job.earliest_ms, now)
            job.latest_ms = max(job.latest_ms, now + CAP_MS)
            return
        self._log(f"{delivery.worker} fails {job.id} {details}")
        call()
        job.errors += 1
        job.waits_for = "retry delay"
        job.last_error = error
        job.is_permanent = permanent
        job.earliest_ms = now + self.options.backoff(job.errors)
        job.latest_ms = now + self._longest_delay_ms(job)

    def wait(self, length: str) -> None:
        now = self.clock.now()
        queued = [job for job in self.jobs.values() if job.state == "queued"]
        candidates = {
            "long": [now + LONG_WAIT_MS],
            "due": [job.latest_ms + 1 for job in queued],
            "almost due": [job.earliest_ms - 1 for job in queued],
            "a second": [now + 1_000],
        }[length]
        until_ms = min((time_ms for time_ms in candidates if time_ms > now), default=now)
        if until_ms == now:
            return
        self.clock.advance(until_ms - now)
        silent = sorted(delivery.worker for delivery in self.deliveries if now < delivery.expires_ms <= until_ms)
        detail = f", with no ack from {' or '.join(silent)}" if silent else ""
        self.trace.log(f"the clock advances {seconds(until_ms - now)} s{detail}")

    def check_dead_letters(self) -> None:
        letters = [
            (self._identify(letter, "only this queue's jobs in self.dead"), letter) for letter in self.queue.dead
        ]
        for job in self.jobs.values():
            copies = [letter for owner, letter in letters if owner is job]
            if job.state == "unknown":
                continue
            if len(copies) > 1:
                self.trace.fail(f"one dead letter for {job.id}", f"{job.id} is in self.dead {len(copies)} times")
            if copies and job.state != "dead":
                self._accept_dead_letter(job, copies[0])
            if not copies and (reason := self._why_dead_by_now(job)):
                self.trace.fail(f"{job.id} is in self.dead, because {reason}", f"{job.id} isn't in self.dead")

    def _accept_dead_letter(self, job: JobModel, letter: Any) -> None:
        if objection := self._why_not_dead(job):
            self.trace.fail(f"{job.id} isn't dead-lettered, because {objection}", f"{job.id} is in self.dead")
        if job.last_error and not job.had_late_fail and job.last_error not in str(letter.last_error):
            self.trace.fail(f"{job.id} has the last_error {job.last_error!r}", f"last_error is {letter.last_error!r}")
        job.state = "dead"

    def _check_nothing_is_ready(self) -> None:
        for job in self.jobs.values():
            if job.state != "queued" or self.clock.now() <= job.latest_ms:
                continue
            if self._is_exhausted(job):
                expected = f"{job.id} is in self.dead, because it has no attempts left"
                self.trace.fail(expected, f"{job.id} isn't in self.dead")
            reason = "no worker has claimed it yet"
            if job.had_late_fail:
                reason = "no worker has acked it"
            elif job.waits_for:
                ended_ms = job.earliest_ms if job.waits_for == "lease" else job.latest_ms
                reason = f"its {job.waits_for} ended at t={seconds(ended_ms)} s"
            self.trace.fail(f"{job.id} is ready, because {reason}", "claim returned None")

    def _why_not_ready(self, job: JobModel) -> str | None:
        if job.state != "queued":
            return "it was acked" if job.state == "acked" else "it is a dead letter"
        if self.clock.now() < job.earliest_ms:
            return f"its {job.waits_for} lasts until t={seconds(job.earliest_ms)} s"
        if self._is_exhausted(job):
            return "it has no attempts left"
        return None

    def _why_dead_by_now(self, job: JobModel) -> str | None:
        if job.state == "dead":
            return "a dead letter waits for an operator"
        if job.is_permanent:
            return "its error is permanent"
        if job.last_error and self._is_exhausted(job):
            return "fail reported an error on its last attempt"
        return None

    def _why_not_dead(self, job: JobModel) -> str | None:
        if job.state == "acked":
            return "it was acked"
        if job.is_permanent or job.had_late_permanent_fail:
            return None
        if job.attempts < self.options.max_attempts:
            return f"it has used only {job.attempts} of its {self.options.max_attempts:,} attempts"
        if job.waits_for == "lease" and self.clock.now() < job.earliest_ms:
            return f"{job.holder} still has a lease and may finish it"
        return None

    def _is_exhausted(self, job: JobModel) -> bool:
        return job.attempts >= self.options.max_attempts

    def _is_late(self, delivery: HeldJob) -> bool:
        is_current = delivery.job.state == "queued" and delivery.job.holder == delivery.worker
        return not is_current or self.clock.now() >= delivery.expires_ms

    def _longest_delay_ms(self, job: JobModel) -> int:
        return CAP_MS if job.had_late_fail else self.options.backoff(job.attempts)

    def _jittered_backoff(self, attempt: int) -> int:
        """Return an attempt's whole delay when it is first asked for, and half of it at any later time.

        A queue should compute the delay once, when the job fails. One that computes it again in `claim` gets the
        shorter delay, retries too early and fails the test.
        """
        now = self.clock.now()
        delay_ms = self.options.backoff(attempt)
        if now > self.first_backoff_ms.setdefault(attempt, now):
            delay_ms //= 2
        self._log(f"the queue calls backoff({attempt}) and gets {seconds(delay_ms)} s")
        return delay_ms

    def _identify(self, value: Any, expected: str) -> JobModel:
        job = self.jobs.get(str(getattr(value, "id", None)))
        if job is None:
            self.trace.fail(expected, repr(value))
        if value.payload != job.payload:
            self.trace.fail(f"{job.id} has the payload {job.payload}", f"the payload is {value.payload!r}")
        return job

    def _log(self, text: str) -> None:
        self.trace.log(f"t={seconds(self.clock.now())} s: {text}")
