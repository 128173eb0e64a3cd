"""The state of a run after a step, computed by applying the facts so far in order. Only `State.apply` changes it."""

from dataclasses import dataclass, field, replace
from typing import NamedTuple

from lessons.simulation import facts
from lessons.simulation.facts import Fact, JobRef

LANES = ("waiting", "delayed", "leased", "dead", "done")
"""The states that a job can be in. They are called lanes, to tell them from the state of the whole run."""
GONE = "gone"
"""The lane reported for a job that a step removes altogether."""

SETTLEMENTS = (
    facts.Acked,
    facts.AckedUnknownJob,
    facts.RetryScheduled,
    facts.DeadLettered,
    facts.FailedUnknownJob,
    facts.Released,
    facts.StaleReportRejected,
)
"""The facts after which a worker is no longer working on a job."""


class JobState(NamedTuple):
    """The queue's record of a job. `lane` is one of LANES, and `since_ms` is when its lease or delay began."""

    id: str
    type: str
    lane: str
    attempts: int = 0
    run_at_ms: int = 0
    leased_until_ms: int = 0
    holder: str | None = None
    last_error: str | None = None
    since_ms: int = 0
    is_exhausted: bool = False
    """Whether it is only waiting to be dead-lettered, because its last lease has expired."""


@dataclass(slots=True)
class QueueState:
    """Every job that a queue has accepted. `by_id` holds the unfinished ones, and `positions` their order."""

    name: str
    enqueued: int = 0
    replayed: int = 0
    discarded: int = 0
    by_id: dict[str, JobState] = field(default_factory=dict)
    dead: list[JobState] = field(default_factory=list)
    done: list[JobState] = field(default_factory=list)
    counts: dict[str, int] = field(default_factory=lambda: dict.fromkeys(LANES, 0))
    positions: dict[str, int] = field(default_factory=dict)

    @property
    def jobs(self) -> tuple[JobState, ...]:
        """The unfinished jobs in order, then the dead letters, then the finished jobs."""
        return (*self.by_id.values(), *self.dead, *self.done)

    def copy(self) -> "QueueState":
        return replace(
            self,
            by_id=self.by_id.copy(),
            dead=self.dead.copy(),
            done=self.done.copy(),
            counts=self.counts.copy(),
            positions=self.positions.copy(),
        )

    def add(self, job: JobState) -> JobState:
        """Add a job at the end of the queue."""
        # The caller has just added this job to `enqueued` or `replayed`, so their sum is higher than every earlier
        # position.
        self.positions[job.id] = self.enqueued + self.replayed
        self.by_id[job.id] = job
        self.counts[job.lane] += 1
        return job

    def update(self, id: str, **changes: object) -> JobState:
        """Change an unfinished job's record."""
        before = self.by_id[id]
        job = before._replace(**{"is_exhausted": False, **changes})  # type: ignore[arg-type]
        self.by_id[id] = job
        self.counts[before.lane] -= 1
        self.counts[job.lane] += 1
        return job

    def remove(self, id: str) -> JobState:
        """Take an unfinished job out of the queue."""
        job = self.by_id.pop(id)
        del self.positions[id]
        self.counts[job.lane] -= 1
        return job

    def finish(self, id: str, lane: str, **changes: object) -> JobState:
        """Move a job to the "done" or the "dead" lane."""
        job = self.remove(id)._replace(lane=lane, leased_until_ms=0, holder=None, is_exhausted=False)
        job = job._replace(**changes)  # type: ignore[arg-type]
        if lane == "done":
            self.done.append(job)
        else:
            self.dead.append(job)
        self.counts[lane] += 1
        return job

    def remove_dead_letter(self, id: str) -> JobState:
        """Take the oldest dead letter with this ID out of the dead-letter queue."""
        letter = next(letter for letter in self.dead if letter.id == id)
        self.dead.remove(letter)
        self.counts["dead"] -= 1
        return letter


@dataclass(slots=True)
class Table:
    """A database table, including its uncommitted rows."""

    database: str
    name: str
    columns: tuple[str, ...]
    by_rowid: dict[int, tuple[object, ...]] = field(default_factory=dict)

    @property
    def rows(self) -> tuple[tuple[object, ...], ...]:
        return tuple(row for _, row in sorted(self.by_rowid.items()))


class Changes(NamedTuple):
    """The changes that one fact made: jobs as (queue, job), and rows as (database, table, rowid, row or None)."""

    jobs: tuple[tuple[str, JobState], ...] = ()
    rows: tuple[tuple[str, str, int, tuple[object, ...] | None], ...] = ()


@dataclass(slots=True)
class State:
    """Everything that a view can show about one moment."""

    by_name: dict[str, QueueState] = field(default_factory=dict)
    """The queues, by name."""
    by_table: dict[tuple[str, str], Table] = field(default_factory=dict)
    """The tables, by (database, table name)."""
    effects: list[tuple[int, facts.SideEffect]] = field(default_factory=list)
    """Every side effect so far, with its time in ms."""
    statuses: dict[str, str] = field(default_factory=dict)
    """The status of each outside service, such as "down". Empty or missing means healthy."""
    crashed: set[str] = field(default_factory=set)
    held: dict[tuple[str, JobRef], int] = field(default_factory=dict)
    """The attempt number for each (worker, job) that a worker is working on, even if its lease has expired."""
    transactions: dict[tuple[str, str], frozenset[tuple[str, int]]] = field(default_factory=dict)
    """For each (database, connection) with an open transaction, the (table, rowid) pairs written in it."""

    @property
    def uncommitted(self) -> dict[str, frozenset[tuple[str, int]]]:
        """For each database with an open transaction, the (table, rowid) pairs that aren't committed yet."""
        rows: dict[str, frozenset[tuple[str, int]]] = {}
        for (database, _), written in self.transactions.items():
            rows[database] = rows.get(database, frozenset()) | written
        return rows

    @property
    def queues(self) -> tuple[QueueState, ...]:
        return tuple(self.by_name.values())

    @property
    def tables(self) -> tuple[Table, ...]:
        return tuple(self.by_table.values())

    @property
    def size(self) -> int:
        """The number of items that `copy` has to copy."""
        jobs = sum(sum(queue.counts.values()) for queue in self.queues)
        return jobs + sum(len(table.by_rowid) for table in self.tables) + len(self.effects)

    def copy(self) -> "State":
        queues = {name: queue.copy() for name, queue in self.by_name.items()}
        tables = {key: replace(table, by_rowid=dict(table.by_rowid)) for key, table in self.by_table.items()}
        return State(
            queues,
            tables,
            self.effects.copy(),
            self.statuses.copy(),
            self.crashed.copy(),
            self.held.copy(),
            self.transactions.copy(),
        )

    def job(self, job: JobRef) -> JobState | None:
        """Return the queue's record of an unfinished job, if it has one."""
        return self.by_name[job.queue].by_id.get(job.id)

    def apply(self, fact: Fact, at_ms: int) -> Changes:
        """Update the state with a fact, and return the jobs and rows that changed."""
        if isinstance(fact, facts.Statement):
            return self._apply_statement(fact)
        if isinstance(fact, facts.Summarized):
            changes = [self.apply(part, at_ms) for part in fact.parts]
            jobs_changed = tuple(job for change in changes for job in change.jobs)
            return Changes(jobs=jobs_changed, rows=tuple(row for change in changes for row in change.rows))
        if isinstance(fact, facts.ClockAdvanced):
            jobs = [
                (job.queue, self._make_visible(job, at_ms, job in fact.exhausted)) for job in (*fact.due, *fact.expired)
            ]
            return Changes(jobs=tuple(jobs))
        self._apply_to_processes(fact, at_ms)
        job = facts.job_of(fact)
        # A recording of a real queue has facts about jobs, but no QueueState to apply them to.
        if job is None or job.queue not in self.by_name:
            return Changes()
        changed = _apply_to_queue(self.by_name[job.queue], fact, at_ms)
        if changed is None:
            return Changes()
        return Changes(jobs=((job.queue, changed),))

    def _make_visible(self, job: JobRef, now_ms: int, is_exhausted: bool) -> JobState:
        queue = self.by_name[job.queue]
        lane = _lane(queue.by_id[job.id].run_at_ms, now_ms)
        return queue.update(job.id, lane=lane, holder=None, since_ms=now_ms, is_exhausted=is_exhausted)

    def _apply_to_processes(self, fact: Fact, at_ms: int) -> None:
        match fact:
            case facts.Claimed():
                self.held[fact.actor, fact.job] = fact.attempt
            case _ if isinstance(fact, SETTLEMENTS):
                self.held.pop((fact.actor, fact.job), None)
            case facts.SideEffect():
                self.effects.append((at_ms, fact))
            case facts.ServiceChanged():
                self.statuses[fact.service] = fact.status
            case facts.Crashed():
                self.crashed.add(fact.actor)
            case facts.Restarted():
                self.crashed.discard(fact.actor)
                self.held = {
                    (worker, job): attempt for (worker, job), attempt in self.held.items() if worker != fact.actor
                }

    def _apply_statement(self, fact: facts.Statement) -> Changes:
        database = fact.database
        key = (database, fact.connection)
        match fact:
            case facts.TablesCreated():
                for name, columns in fact.tables:
                    known = self.by_table.setdefault((database, name), Table(database, name, columns))
                    known.columns = columns
            case facts.TransactionBegun():
                self.transactions[key] = frozenset()
            case facts.Committed() | facts.RolledBack():
                self.transactions.pop(key, None)
            # A write that names its connection is uncommitted, even if no BEGIN was recorded for that connection.
            case facts.RowsWritten() if fact.connection or key in self.transactions:
                written = {(table, rowid) for table, rowid, _ in fact.rows}
                self.transactions[key] = self.transactions.get(key, frozenset()) | written

        changed: tuple[facts.RowChange, ...] = getattr(fact, "rows", ())
        for table, rowid, row in changed:
            rows = self.by_table[database, table].by_rowid
            if row is None:
                rows.pop(rowid, None)
            else:
                rows[rowid] = row
        return Changes(rows=tuple((database, *change) for change in changed))


def _apply_to_queue(queue: QueueState, fact: Fact, at_ms: int) -> JobState | None:
    """Apply a fact about a job to its queue, and return the job's new record if it changed."""

    def lease(job: JobRef, until_ms: int, run_at_ms: int, **more: object) -> JobState:
        return queue.update(
            job.id, lane="leased", leased_until_ms=until_ms, run_at_ms=run_at_ms, since_ms=at_ms, **more
        )

    def requeue(job: JobRef, run_at_ms: int, **more: object) -> JobState:
        lane = _lane(run_at_ms, at_ms)
        return queue.update(
            job.id, lane=lane, run_at_ms=run_at_ms, leased_until_ms=0, holder=None, since_ms=at_ms, **more
        )

    match fact:
        case facts.Claimed():
            return lease(fact.job, fact.leased_until_ms, fact.run_at_ms, attempts=fact.attempt, holder=fact.actor)
        case facts.RetryScheduled():
            return requeue(fact.job, fact.run_at_ms, attempts=fact.attempt, last_error=fact.error)
        case facts.Enqueued():
            queue.enqueued += 1
            lane = _lane(fact.run_at_ms, at_ms)
            return queue.add(JobState(fact.job.id, fact.type, lane, run_at_ms=fact.run_at_ms, since_ms=at_ms))
        case facts.Acked():
            return queue.finish(fact.job.id, "done")
        case facts.DeadLettered():
            return queue.finish(fact.job.id, "dead", attempts=fact.attempt, last_error=fact.error)
        case facts.LeaseRenewed():
            return lease(fact.job, fact.leased_until_ms, fact.run_at_ms, holder=fact.holder or fact.actor)
        case facts.Released():
            return requeue(fact.job, fact.run_at_ms, attempts=fact.attempts)
        case facts.Replayed():
            letter = queue.remove_dead_letter(fact.job.id)
            queue.replayed += 1
            error = None if fact.manual else letter.last_error
            job = JobState(letter.id, fact.type, _lane(fact.run_at_ms, at_ms), run_at_ms=fact.run_at_ms, since_ms=at_ms)
            return queue.add(job._replace(last_error=error))
        case facts.Discarded():
            queue.discarded += 1
            return queue.remove_dead_letter(fact.job.id)._replace(lane=GONE)
        case facts.Vanished(lane="dead"):
            return queue.remove_dead_letter(fact.job.id)._replace(lane=GONE)
        case facts.Vanished():
            return queue.remove(fact.job.id)._replace(lane=GONE)
    return None


def _lane(run_at_ms: int, now_ms: int) -> str:
    return "delayed" if run_at_ms > now_ms else "waiting"
