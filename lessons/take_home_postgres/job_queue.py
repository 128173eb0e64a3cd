"""Named job queues in one PostgreSQL table, safe for any number of workers.

`enqueue` works on any connection and joins its transaction, so a job can be saved
atomically with your own data. Give each worker its own connection, opened with
`autocommit=True`: the other methods that change a job raise ValueError without it.
That connection also needs READ COMMITTED and `prepare_threshold=None`.
"""

import json
import logging
import random
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import cached_property
from typing import Any, Literal
from uuid import UUID, uuid4

from psycopg import Connection
from psycopg.rows import class_row, tuple_row
from psycopg.types.json import Jsonb

SCHEMA = """
CREATE TABLE jobs (
    queue      text NOT NULL DEFAULT 'default',
    id         text NOT NULL,
    type       text NOT NULL,
    payload    jsonb NOT NULL,
    run_at     timestamptz NOT NULL,  -- hidden until then, by a lease or a retry delay
    attempts   integer NOT NULL DEFAULT 0,
    token      uuid UNIQUE,           -- identifies the current delivery
    last_error text,
    dead       boolean NOT NULL DEFAULT false,
    created_at timestamptz NOT NULL DEFAULT now(),  -- alert when a job gets old
    PRIMARY KEY (queue, id)
);
CREATE INDEX jobs_ready ON jobs (queue, run_at) WHERE NOT dead;
"""
# The columns are listed because, with SELECT *, adding a column to the table would
# break every running worker.
COLUMNS = """
    queue, id, type, payload::text AS payload_json,
    run_at, attempts, token, last_error, dead
"""

logger = logging.getLogger(__name__)


@dataclass(frozen=True)
class JobRow:
    queue: str
    id: str
    type: str
    payload_json: str
    run_at: datetime
    attempts: int
    token: UUID | None
    last_error: str | None
    dead: bool

    @cached_property
    def payload(self) -> Any:
        """Decode the payload. This can only fail for a dead letter.

        PostgreSQL accepts JSON that Python refuses, such as a number with 5,000 digits.
        If fetching a row decoded it, one such job would block the whole queue.
        """
        return json.loads(self.payload_json)


def default_backoff(attempt: int, cap_ms: int = 3_600_000) -> int:
    """Return a retry delay in ms that doubles from 1 s to `cap_ms`, with jitter."""
    delay_ms = min(1_000 * 2 ** (attempt - 1), cap_ms)
    return random.randint(delay_ms // 2, delay_ms)


@dataclass(frozen=True)
class RetryPolicy:
    """The attempt limit and backoff for one job type.

    `backoff` takes the number of the attempt that failed, and returns a delay in ms. It
    isn't called for the last attempt, so three attempts need two delays. If it runs out
    of delays sooner, an error is logged, and the next failure dead-letters the job.
    """

    max_attempts: int
    backoff: Callable[[int], int] = default_backoff

    def __post_init__(self) -> None:
        if self.max_attempts < 1:
            raise ValueError("max_attempts must be at least 1")


@dataclass
class JobQueue:
    """A client of one queue. By default, it retries a job for 6.5 to 13 hours.

    That suits a receipt, but not a login code. `policies` overrides `max_attempts` and
    `backoff` by job type, as in `{"send-login-code": RetryPolicy(max_attempts=5)}`.

    Clients with the same `name` share their jobs, so give them the same settings.
    They never see the jobs or the dead letters of another queue.
    """

    db: Connection[Any]
    max_attempts: int = 25
    lease_ms: int = 30_000
    backoff: Callable[[int], int] = default_backoff
    clock: Callable[[], datetime] | None = None  # for tests
    policies: Mapping[str, RetryPolicy] = field(default_factory=dict)
    name: str = "default"

    def __post_init__(self) -> None:
        if self.max_attempts < 1 or self.lease_ms < 1:
            raise ValueError("max_attempts and lease_ms must be at least 1")

    def enqueue(
        self, type: str, payload: Mapping[str, Any], id: str | None = None
    ) -> str | None:
        """Add a job and return its ID, or None if that ID is already in this queue.

        Raises ValueError or TypeError unless JSON can hold the payload unchanged.
        """
        job = self._fetch(
            f"""
            INSERT INTO jobs (queue, id, type, payload, run_at)
            VALUES (%s, %s, %s, %s, coalesce(%s, clock_timestamp()))
            ON CONFLICT (queue, id) DO NOTHING RETURNING {COLUMNS}
            """,
            self.name,
            id or str(uuid4()),
            type,
            _to_jsonb(payload),
            self.clock() if self.clock else None,
        )
        return job.id if job else None

    def claim(self) -> JobRow | None:
        """Lease the job that has been ready longest. Return None if none is ready."""
        with self._transaction():
            while job := self._lock_next_job(now := self._now()):
                if error := _find_decoding_error(job):
                    self._give_up(job, f"the payload can't be decoded: {error}")
                elif job.attempts >= self._policy(job).max_attempts:
                    # The last attempt never reported back: it may be killing workers.
                    self._give_up(job, "lease expired on the last attempt")
                else:
                    return self._lease(job, now)
        return None

    def ack(self, token: UUID | None) -> Literal["done", "lost"]:
        """Delete a finished job. Return "lost" if the token is no longer current."""
        with self._transaction():
            query = f"DELETE FROM jobs WHERE token = %s RETURNING {COLUMNS}"
            job = self._fetch(query, token)
        return "done" if job else "lost"

    def renew(self, token: UUID | None) -> bool:
        """Restart a job's lease. If this returns False, stop: the job isn't yours.

        A heartbeat thread needs a JobQueue with its own connection.
        """
        with self._transaction():
            query = f"""
                UPDATE jobs SET run_at = greatest(run_at, %s)
                WHERE token = %s RETURNING {COLUMNS}
            """
            hidden_until = _after(self._now(), self.lease_ms)
            return self._fetch(query, hidden_until, token) is not None

    def fail(
        self, token: UUID | None, error: str, permanent: bool = False
    ) -> Literal["retry", "dead", "lost"]:
        """Schedule a retry, or dead-letter the job if retrying is pointless."""
        error = _storable(error, self.db.info.encoding)
        with self._transaction():
            query = f"SELECT {COLUMNS} FROM jobs WHERE token = %s FOR UPDATE"
            job = self._fetch(query, token)
            if job is None:
                return "lost"
            now = self._now()
            retry_at = None if permanent else self._retry_at(job, job.attempts, now)
            if retry_at is None:
                self._dead_letter(job, error)
                return "dead"
            self.db.execute(
                """
                UPDATE jobs SET run_at = %s, token = NULL, last_error = %s
                WHERE queue = %s AND id = %s
                """,
                (retry_at, error, job.queue, job.id),
            )
            return "retry"

    def replay(self, id: str) -> bool:
        """Give a dead job a new set of attempts. Return False if it isn't dead."""
        with self._transaction():
            query = f"""
                UPDATE jobs SET dead = false, attempts = 0, run_at = %s
                WHERE queue = %s AND id = %s AND dead RETURNING {COLUMNS}
            """
            return self._fetch(query, self._now(), self.name, id) is not None

    def replay_all(self) -> int:
        """Give every dead job in this queue a new set of attempts. Return how many."""
        with self._transaction():
            query = """
                UPDATE jobs SET dead = false, attempts = 0, run_at = %s
                WHERE queue = %s AND dead
            """
            return self.db.execute(query, (self._now(), self.name)).rowcount

    @property
    def pending(self) -> int:
        """Count the jobs that are ready, leased or waiting for a retry."""
        query = "SELECT count(*) FROM jobs WHERE queue = %s AND NOT dead"
        return int(self._fetch_value(query, self.name))

    @property
    def dead(self) -> list[JobRow]:
        """List the dead-letter queue. Monitor it: nothing else reads these jobs."""
        query = f"SELECT {COLUMNS} FROM jobs WHERE queue = %s AND dead ORDER BY run_at"
        jobs = self.db.cursor(row_factory=class_row(JobRow))
        return jobs.execute(query, (self.name,)).fetchall()

    def _policy(self, job: JobRow) -> RetryPolicy:
        return self.policies.get(job.type, RetryPolicy(self.max_attempts, self.backoff))

    def _retry_at(self, job: JobRow, attempt: int, now: datetime) -> datetime | None:
        """Return when to retry if `attempt` fails now, or None if no retry follows."""
        policy = self._policy(job)
        if attempt >= policy.max_attempts:
            return None
        try:
            return _after(now, policy.backoff(attempt))
        except (LookupError, OverflowError, TypeError):
            # The delay is missing, too large or not a number. Raising would roll back
            # the claim, and leave this job at the front of the queue for every worker.
            logger.exception("%s has no delay after attempt %d", job.type, attempt)
            return None

    def _lock_next_job(self, now: datetime) -> JobRow | None:
        # SKIP LOCKED passes over a row that another worker is claiming right now.
        return self._fetch(
            f"""
            SELECT {COLUMNS} FROM jobs WHERE queue = %s AND NOT dead AND run_at <= %s
            ORDER BY run_at LIMIT 1
            FOR UPDATE SKIP LOCKED
            """,
            self.name,
            now,
        )

    def _lease(self, job: JobRow, now: datetime) -> JobRow | None:
        # The attempt is counted before the work starts, so a crash counts too. The job
        # also stays hidden for at least its retry delay. Otherwise, a provider that
        # hangs instead of failing would use up hours' worth of attempts in minutes.
        hidden_until = _after(now, self.lease_ms)
        if retry_at := self._retry_at(job, job.attempts + 1, now):
            hidden_until = max(hidden_until, retry_at)
        return self._fetch(
            f"""
            UPDATE jobs SET attempts = attempts + 1, token = %s, run_at = %s
            WHERE queue = %s AND id = %s RETURNING {COLUMNS}
            """,
            uuid4(),
            hidden_until,
            job.queue,
            job.id,
        )

    def _give_up(self, job: JobRow, error: str) -> None:
        """Dead-letter a job during a claim, and log it, since no worker receives it."""
        self._dead_letter(job, error)
        logger.warning(
            "%s attempt %d: failed (%s), moved to the dead-letter queue",
            job.id,
            job.attempts,
            error,
        )

    def _dead_letter(self, job: JobRow, error: str) -> None:
        self.db.execute(
            """
            UPDATE jobs SET dead = true, token = NULL, last_error = %s
            WHERE queue = %s AND id = %s
            """,
            (error, job.queue, job.id),
        )

    def _fetch(self, query: str, *params: object) -> JobRow | None:
        jobs = self.db.cursor(row_factory=class_row(JobRow))
        return jobs.execute(query, params).fetchone()

    def _fetch_value(self, query: str, *params: object) -> Any:
        [(value,)] = self.db.cursor(row_factory=tuple_row).execute(query, params)
        return value

    def _transaction(self) -> AbstractContextManager[object]:
        if not self.db.autocommit:  # this could be a savepoint that never commits
            raise ValueError("a worker's connection needs autocommit=True")
        return self.db.transaction()

    def _now(self) -> datetime:
        if self.clock:
            return self.clock()
        # Workers' clocks can disagree, so they all use the database's.
        return self._fetch_value("SELECT clock_timestamp()")


def list_queues(db: Connection[Any]) -> list[str]:
    """Return the name of every queue that has a job, dead or alive."""
    query = "SELECT DISTINCT queue FROM jobs ORDER BY queue"
    return [name for (name,) in db.cursor(row_factory=tuple_row).execute(query)]


def _after(now: datetime, ms: int) -> datetime:
    # Add in UTC. In local time, the sum is an hour off when the clocks change.
    return now.astimezone(UTC) + timedelta(milliseconds=ms)


def _find_decoding_error(job: JobRow) -> Exception | None:
    try:
        json.loads(job.payload_json)
    except (ValueError, RecursionError) as error:
        return error
    return None


def _to_jsonb(payload: Mapping[str, Any]) -> Jsonb:
    """Refuse a payload that would arrive changed, as {5: (1, 2)} would."""
    fields = dict(payload)
    if json.loads(json.dumps(fields, allow_nan=False)) != fields:
        raise ValueError("JSON would change the payload: use lists and string keys")
    return Jsonb(fields)


def _storable(text: str, encoding: str) -> str:
    """Escape what a text column can't hold: NULs, and anything outside `encoding`."""
    encoded = text.encode(encoding, errors="backslashreplace")
    return encoded.decode(encoding).replace("\0", r"\x00")
