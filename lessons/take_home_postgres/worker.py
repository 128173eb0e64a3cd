"""A worker claims a job, runs its handler and reports the result to the queue."""

import logging
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Mapping

from psycopg import errors

from .database import in_transaction, require_idle
from .heartbeat import Heartbeat
from .job_queue import JobQueue, JobRow
from .outbox import error_text

Handler = Callable[[JobRow], None]
"""Does a job's work. It returns nothing on success and raises on failure."""

MAX_RENEWAL_MS = 15 * 60_000

BROKEN_DATABASE = (
    errors.InsufficientPrivilege,
    errors.OperationalError,
    errors.ReadOnlySqlTransaction,
    errors.UndefinedColumn,
    errors.UndefinedTable,
)
# These are operational errors too, but the database is only busy.
CONTENTION = (
    errors.DeadlockDetected,
    errors.LockNotAvailable,
    errors.QueryCanceled,
    errors.SerializationFailure,
)
OUTCOMES = {
    "done": "done",
    "retry": "will be retried",
    "dead": "moved to the dead-letter queue",
    "lost": "too late: the lease was lost",
}

logger = logging.getLogger(__name__)


class PermanentJobError(Exception):
    """Raised by a handler when a retry can't help, such as for an invalid address."""


class AsyncHandler(TypeError):
    """A handler, or the client that it calls, is async, so its work never ran."""


class Worker:
    """Processes the jobs of one queue. `handlers` maps job types to functions.

    While a handler runs, the worker renews its job's lease. It stops after
    `max_renewal_ms`, so that a job that hangs goes to another worker.
    """

    def __init__(
        self,
        queue: JobQueue,
        handlers: Mapping[str, Handler],
        max_renewal_ms: int = MAX_RENEWAL_MS,
    ) -> None:
        if max_renewal_ms < 1:
            raise ValueError("max_renewal_ms must be at least 1")
        self.queue = queue
        self.handlers = handlers
        self.heartbeat = Heartbeat(queue, max_renewal_ms)

    def run_once(self) -> bool:
        """Run one job. Return False if none is ready.

        A job that fails is retried or dead-lettered. If the fault is the worker's own,
        every job would fail, so this raises as well: psycopg.Error, AsyncHandler, or
        ValueError for a connection that wouldn't commit.
        """
        require_idle(self.queue.db)
        job = self.queue.claim()
        if job is None:
            return False
        try:
            with self.heartbeat.renewing(job):
                self._handle(job)
        except Exception as error:
            self._fail(job, error)
            if _would_fail_every_job(error):
                raise
        else:
            outcome = self.queue.ack(job.token)
            logger.info("%s attempt %d: %s", job.id, job.attempts, OUTCOMES[outcome])
        return True

    def _handle(self, job: JobRow) -> None:
        if job.type not in self.handlers:  # retry, because a newer worker may know it
            raise LookupError(f"no handler for {job.type}")
        result = self.handlers[job.type](job)
        if isinstance(result, Awaitable | Generator | AsyncGenerator):
            raise AsyncHandler(
                "a handler and its calls must not be async or generators"
            )
        if in_transaction(self.queue.db):  # neither its work nor the ack would commit
            raise RuntimeError("the handler left a transaction open")

    def _fail(self, job: JobRow, error: Exception) -> None:
        if in_transaction(self.queue.db):
            self.queue.db.rollback()
        permanent = isinstance(error, PermanentJobError)
        text = error_text(error)
        outcome = self.queue.fail(job.token, text, permanent)
        logger.warning(
            "%s attempt %d: failed (%s), %s",
            job.id,
            job.attempts,
            text,
            OUTCOMES[outcome],
            # A traceback helps to find a bug, but not a bad address or an outage.
            exc_info=not isinstance(error, PermanentJobError | OSError),
        )


def _would_fail_every_job(error: Exception) -> bool:
    if isinstance(error, CONTENTION):
        return False
    return isinstance(error, (*BROKEN_DATABASE, AsyncHandler))
