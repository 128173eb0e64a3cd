"""Facts: the typed events that a run is made of.

A fact records who did what and which earlier step caused it. `state.py` applies the facts in order to compute the
state, and `narration.py` turns them into sentences. To add a kind of fact, declare it here and give it a sentence in
`narration.py`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar, Literal, NamedTuple, TypeVar, dataclass_transform

from lessons.simulation.scheduler import current_actor

T = TypeVar("T")


@dataclass_transform(frozen_default=True, kw_only_default=True, field_specifiers=(field,))
def event(cls: type[T]) -> type[T]:
    """Declare a fact. Only the type checker enforces immutability: frozen dataclasses are much slower to create."""
    return dataclass(slots=True, kw_only=True, unsafe_hash=True)(cls)


class JobRef(NamedTuple):
    """Identifies a job by its queue's name and its ID in that queue."""

    queue: str
    id: str


@event
class Fact:
    """Base class. `cause` is the number of the step that led to this fact, and `label` is its name in the log."""

    label: ClassVar[str]

    actor: str = field(default_factory=current_actor)
    cause: int | None = None


# The run itself


@event
class RunStarted(Fact):
    """The first step of every run. It shows the system before the program does anything."""

    label = "start"


@event
class RunFinished(Fact):
    """The last step of a complete run. Its caption is the run's outcome."""

    label = "result"


@event
class RunTruncated(Fact):
    """The run was stopped because it reached its step limit."""

    label = "limit"
    limit: int


# Processes and outside services


@event
class SideEffect(Fact):
    """Something happened in the outside world that can't be undone.

    `kind` says what was sent ("receipt"), `target` who received it ("Ada") and `key` what it was for (an order ID).
    `count` is how many times that exact effect has now happened, so anything above 1 is a duplicate. `description`
    follows the actor's name in the caption, as in "emails Ada the receipt".
    """

    label = "side effect"
    kind: str
    target: str
    key: str
    description: str
    count: int
    job: JobRef | None


@event
class CallFailed(Fact):
    """A call to an outside service raised an error. `action` completes the phrase "tries to ..."."""

    label = "error"
    service: str
    action: str
    error: str
    job: JobRef | None


@event
class ServiceChanged(Fact):
    """An outside service changed its status to, for example, "down" or "slow". An empty status means healthy."""

    label = "status"
    service: str
    status: str


@event
class Noted(Fact):
    """An event that no other fact covers, such as a response or a signal. `description` is a verb phrase."""

    label = "event"
    topic: str
    description: str
    value: object = None
    job: JobRef | None = None


@event
class Summarized(Noted):
    """Several facts that are shown as one step, because the run has already shown others like them."""

    parts: tuple[Fact, ...]


@event
class Crashed(Fact):
    """The actor's process died while holding `job`. `how` completes the phrase "crashes ..." and may be empty.

    `point` names the fault point, if the crash was injected at one.
    """

    label = "crash"
    how: str
    job: JobRef | None
    point: str | None = None


@event
class Restarted(Fact):
    """A process that had crashed was started again."""

    label = "restart"


# Time


@event
class ClockAdvanced(Fact):
    """Time passed.

    `activity` is what the actor did meanwhile, if anything. `polled` is true if this step stands for several waits and
    the empty polls between them. `due` holds the delayed jobs that became ready, and `expired` the jobs whose leases
    ran out. Of those, `exhausted` have no attempts left.
    """

    label = "clock"
    from_ms: int
    to_ms: int
    activity: str | None = None
    polled: bool = False
    due: tuple[JobRef, ...] = ()
    expired: tuple[JobRef, ...] = ()
    exhausted: tuple[JobRef, ...] = ()


@event
class LeaseExpired(Fact):
    """The lease of `holder` expired at `expired_at_ms`. The job can be claimed again from `run_at_ms`.

    If `was_last`, it can't, because it has no attempts left. The queue's next sweep will dead-letter it.
    """

    label = "lease expired"
    job: JobRef
    holder: str
    expired_at_ms: int
    run_at_ms: int
    was_last: bool = False


# Queues. Where a fact has a `holder`, it names another worker that holds the job's lease at that moment.


@event
class Enqueued(Fact):
    label = "enqueue"
    job: JobRef
    type: str
    run_at_ms: int
    delayed: bool = False
    payload: Mapping[str, object] = field(default_factory=dict, hash=False)


@event
class DuplicateIgnored(Fact):
    """An enqueue added nothing, because the queue already knows the job's ID."""

    label = "duplicate"
    job: JobRef
    known: Literal["in the queue", "dead", "remembered"]


@event
class EnqueueRejected(Fact):
    label = "rejected"
    job: JobRef | None
    error: str


@event
class Claimed(Fact):
    """A worker leased a job. If the lease expires, the job isn't delivered again before `run_at_ms`."""

    label = "claim"
    job: JobRef
    type: str
    attempt: int
    leased_until_ms: int
    run_at_ms: int


@event
class PolledEmpty(Fact):
    """A claim found no job ready. `next_job` is the next to become ready, at `next_ms`."""

    label = "poll"
    queue: str
    next_ms: int | None
    next_job: JobRef | None
    holder: str | None


@event
class Acked(Fact):
    label = "ack"
    job: JobRef
    holder: str | None


@event
class AckedUnknownJob(Fact):
    """A worker acked a job that is no longer in the queue. `result` is what the queue's `ack` returned."""

    label = "ack"
    job: JobRef
    result: str


@event
class StaleReportRejected(Fact):
    """The queue rejected a call from a worker that no longer holds the job's lease."""

    label = "rejected"
    job: JobRef
    report: Literal["ack", "fail", "renew", "release"]
    holder: str | None


@event
class RetryScheduled(Fact):
    """A job failed and will be retried at `run_at_ms`. `failures` is how many attempts count toward the limit.

    `attempt` is the queue's count. If `late`, it isn't the attempt that failed: the job has been claimed again or
    replayed since the actor claimed it.
    """

    label = "retry"
    job: JobRef
    error: str
    attempt: int
    failures: int
    max_attempts: int
    run_at_ms: int
    holder: str | None
    late: bool = False


@event
class DeadLettered(Fact):
    """A job moved to the dead-letter queue. `at` is the queue method that moved it. For `late`, see RetryScheduled."""

    label = "dead letter"
    job: JobRef
    at: Literal["fail", "claim", "sweep"]
    reason: Literal["permanent", "last attempt", "lease expired", "released"]
    error: str
    attempt: int
    failures: int
    max_attempts: int
    holder: str | None
    late: bool = False


@event
class FailedUnknownJob(Fact):
    """A worker reported a failure for a job that is no longer in the queue."""

    label = "fail"
    job: JobRef
    error: str


@event
class LeaseRenewed(Fact):
    label = "renew"
    job: JobRef
    leased_until_ms: int
    run_at_ms: int
    holder: str | None


@event
class Released(Fact):
    """A worker returned a job unfinished. `counted` says whether that used up one of the job's `attempts`."""

    label = "release"
    job: JobRef
    attempts: int
    counted: bool
    delay_ms: int
    run_at_ms: int


@event
class Replayed(Fact):
    """A dead letter went back into the queue, through `replay()` or, if `manual`, by being enqueued again."""

    label = "replay"
    job: JobRef
    type: str
    run_at_ms: int
    manual: bool


@event
class Discarded(Fact):
    """A dead letter was deleted."""

    label = "discard"
    job: JobRef


@event
class AgesMeasured(Fact):
    """A monitor measured the longest wait of a ready job (`waiting_ms`) and the oldest unfinished job's age."""

    label = "measure"
    queue: str
    waiting_ms: int
    oldest_ms: int


@event
class DeadLetterNotFound(Fact):
    label = "not found"
    job: JobRef
    action: Literal["replay", "discard"]


@event
class Vanished(Fact):
    """A job disappeared without being acked or discarded. Only a buggy queue does this."""

    label = "lost"
    job: JobRef
    lane: str


# Runs that were recorded outside the simulation


@event
class Observed(Fact):
    """Base class for what a real process reported about a job. These facts don't change any queue's state.

    The simulation records none of them, so each subclass supplies its own caption and the `tone` of its log row.
    """

    tone: ClassVar[str] = "plain"
    job: JobRef

    def describe(self, actor: str, job: str) -> str:
        """Return the caption, given the names to use for the actor and the job."""
        raise NotImplementedError


# Databases

Verb = Literal["insert", "update", "delete"]
RowChange = tuple[str, int, tuple[object, ...] | None]
"""(table, rowid, the row's new values or None if it was deleted)."""


class NextStatement(NamedTuple):
    """The statement that a paused process will run next: its verb, and the line of the process that runs it."""

    verb: str
    line: int


@event
class Statement(Fact):
    """Base class for SQL statements. `values` are the statement's parameters.

    In a run with several open transactions, `connection` names the connection that ran the statement. In the race,
    where the learner runs two consumers one statement at a time, `up_next` is the same consumer's next statement.
    """

    label = "sql"
    database: str
    sql: str
    values: tuple[object, ...] = ()
    connection: str = ""
    up_next: NextStatement | None = None


@event
class TablesCreated(Statement):
    """The schema changed. `tables` holds the name and column names of every table."""

    tables: tuple[tuple[str, tuple[str, ...]], ...]
    rows: tuple[RowChange, ...]


@event
class TransactionBegun(Statement):
    label = "begin"


@event
class Committed(Statement):
    label = "commit"
    wrote: bool


@event
class RolledBack(Statement):
    label = "rollback"
    rows: tuple[RowChange, ...]


@event
class RolledBackToSavepoint(Statement):
    """The changes since a savepoint were undone. The transaction stays open, and keeps its earlier changes."""

    label = "rollback"
    rows: tuple[RowChange, ...]


@event
class RowsWritten(Statement):
    label = "write"
    verb: Verb
    table: str
    columns: tuple[str, ...]
    count: int
    rows: tuple[RowChange, ...]


@event
class RowsRead(Statement):
    """A query ran. `table` is None if the SQL doesn't name one. `found` has the result, but only in the race."""

    label = "read"
    table: str | None
    found: tuple[tuple[object, ...], ...] | None = None


@event
class LockAwaited(Statement):
    """The statement can't finish until the transaction of `holder` ends."""

    label = "wait"
    holder: str


@event
class StatementFailed(Statement):
    label = "error"
    error: str


def job_of(fact: Fact) -> JobRef | None:
    """Return the job that a fact is about, if any."""
    return getattr(fact, "job", None)
