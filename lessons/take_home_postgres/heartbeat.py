"""Renew a job's lease while its handler runs, so that no other worker takes the job."""

import logging
import time
from collections.abc import Iterator
from contextlib import contextmanager
from threading import Event, Lock, Thread
from typing import NamedTuple

import psycopg

from .database import DB, connect_again
from .job_queue import JobQueue, JobRow

logger = logging.getLogger(__name__)


class _Run(NamedTuple):
    job: JobRow
    started_s: float
    finished: Event


class Heartbeat:
    """Renews the leases of one worker's jobs, each for no longer than `max_ms`."""

    def __init__(self, queue: JobQueue, max_ms: int) -> None:
        self.queue = queue
        self.max_ms = max_ms
        self._lock = Lock()  # guards the next two
        self._latest: _Run | None = None
        self._is_watching = False

    @contextmanager
    def renewing(self, job: JobRow) -> Iterator[None]:
        """Renew the job's lease until the block ends.

        The block carries on if the lease is lost, because Python can't interrupt it.
        """
        run = _Run(job, time.monotonic(), Event())
        with self._lock:
            self._latest = run
            if not self._is_watching:
                Thread(target=self._watch, daemon=True).start()
                self._is_watching = True
        try:
            yield
        finally:
            run.finished.set()

    def _renew_until_finished(self, run: _Run) -> None:
        # The handler may be using the worker's connection, so this opens its own.
        db: DB | None = None
        job = run.job
        try:
            while time.monotonic() - run.started_s < self.max_ms / 1_000:
                try:
                    if db is None or db.closed:
                        db = connect_again(self.queue.db)
                    if not self._renew(db, job) and not run.finished.is_set():
                        logger.warning("%s lost its lease, and may run twice", job.id)
                        return
                except psycopg.Error as error:
                    logger.warning("%s: the lease wasn't renewed (%s)", job.id, error)
                if run.finished.wait(self._interval_s):
                    return
            logger.warning("%s has run too long, so its lease will expire", job.id)
        finally:
            if db is not None:
                db.close()

    def _renew(self, db: DB, job: JobRow) -> bool:
        queue = JobQueue(db, lease_ms=self.queue.lease_ms, clock=self.queue.clock)
        return queue.renew(job.token)

    def _watch(self) -> None:
        # A thread for each job would cost CPU time, and most jobs end in milliseconds.
        # This one sleeps through them, and ends when the worker has gone quiet.
        while run := self._take_latest():
            time.sleep(max(0, run.started_s + self._interval_s - time.monotonic()))
            if not run.finished.is_set():
                try:
                    self._renew_until_finished(run)
                except Exception:  # later jobs still need this thread
                    logger.exception("%s: the lease wasn't renewed", run.job.id)

    def _take_latest(self) -> _Run | None:
        with self._lock:
            run, self._latest = self._latest, None
            self._is_watching = run is not None
            return run

    @property
    def _interval_s(self) -> float:
        return self.queue.lease_ms / 3 / 1_000  # so that one renewal can fail
