"""A worker renews the lease of a job that runs long, on a real PostgreSQL server.

The queue's clock moves only when a test advances it, so a slow machine can't make a lease expire.
"""

import time
from datetime import UTC, datetime, timedelta

import psycopg
import pytest

from lessons.take_home_postgres import database, heartbeat, job_queue
from lessons.take_home_postgres.worker import Worker

LEASE = timedelta(milliseconds=60)


class Scene:
    """One job, its worker's queue, and a rival worker's queue."""

    def __init__(self, open_db):
        self.now = datetime(2000, 1, 1, tzinfo=UTC)
        options = {"lease_ms": 60, "backoff": lambda attempt: 0, "clock": lambda: self.now}
        self.queue = job_queue.JobQueue(open_db(), **options)
        self.rival = job_queue.JobQueue(open_db(), **options)
        self.queue.db.execute(job_queue.SCHEMA)
        self.queue.enqueue("report", {}, "a")

    def run(self, handler, **options):
        """Run the job, and return the `last_error` of each job that is left."""
        assert Worker(self.queue, {"report": handler}, **options).run_once()
        return [error for (error,) in self.rival.db.execute("SELECT last_error FROM jobs")]

    def outlast_the_lease(self):
        self.now += LEASE
        wait_until(lambda: self.rival.db.execute("SELECT 1 FROM jobs WHERE run_at > %s", [self.now]).fetchone())


def wait_until(condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


@pytest.fixture
def scene(open_db):
    return Scene(open_db)


@pytest.fixture
def opened(monkeypatch):
    """Return a list of the connections that heartbeats open."""
    connections = []

    def connect_again(db):
        connections.append(database.connect_again(db))
        return connections[-1]

    monkeypatch.setattr(heartbeat, "connect_again", connect_again)
    return connections


def test_slow_job_keeps_its_lease_on_one_extra_connection_even_inside_a_transaction(scene, opened):
    def slow_handler(job):
        with database.transaction(scene.queue.db):
            for _ in range(3):
                scene.outlast_the_lease()
                assert scene.rival.claim() is None

    assert scene.run(slow_handler) == []

    [connection] = opened
    wait_until(lambda: connection.closed)


@pytest.mark.parametrize("pause_s", [0, 0.1], ids=["busy", "after a quiet spell"])
def test_every_slow_job_is_renewed_whatever_ran_before_it(scene, pause_s):
    worker = Worker(scene.queue, {"report": lambda job: None, "slow": lambda job: scene.outlast_the_lease()})
    assert worker.run_once()

    for type in ("slow", "report", "report", "slow", "slow"):
        time.sleep(pause_s)
        scene.queue.enqueue(type, {})
        assert worker.run_once()
        assert scene.queue.pending == 0


def test_quick_job_opens_no_connection(scene, opened):
    scene.queue.lease_ms = 3_600_000

    assert (scene.run(lambda job: time.sleep(0.05)), opened) == ([], [])


def test_hung_job_goes_to_another_worker_once_renewal_stops(scene, caplog):
    def hang(job):
        wait_until(lambda: "a has run too long" in caplog.text)
        scene.now += LEASE
        time.sleep(0.1)
        assert scene.rival.claim().attempts == 2

    assert scene.run(hang, max_renewal_ms=100) == [None]
    assert scene.rival.db.execute("SELECT attempts FROM jobs").fetchall() == [(2,)]


def test_renewal_reconnects_after_losing_its_connection(scene, opened):
    def slow_handler(job):
        scene.outlast_the_lease()
        scene.rival.db.execute("SELECT pg_terminate_backend(%s, 30000)", [opened[0].info.backend_pid])
        scene.outlast_the_lease()

    assert scene.run(slow_handler) == []
    assert len(opened) == 2


def test_worker_whose_renewals_fail_reports_the_lost_lease_and_leaves_the_job_alone(scene, monkeypatch, caplog):
    def refuse(db):
        raise psycopg.OperationalError("too many clients")

    def slow_handler(job):
        wait_until(lambda: "a: the lease wasn't renewed (too many clients)" in caplog.text)
        scene.now += LEASE
        taken.append(scene.rival.claim())
        monkeypatch.undo()
        wait_until(lambda: "a lost its lease" in caplog.text)

    taken = []
    monkeypatch.setattr(heartbeat, "connect_again", refuse)
    caplog.set_level("INFO")

    scene.run(slow_handler)

    assert "a attempt 1: too late: the lease was lost" in caplog.messages
    assert scene.rival.ack(taken[0].token) == "done"


def test_extra_connection_has_the_workers_password(postgres):
    with database.connect(postgres.create_database() + "&password=a%20%27b") as db, database.connect_again(db) as again:
        assert again.info.password == "a 'b"


def test_renewal_limit_must_be_positive(scene):
    with pytest.raises(ValueError, match="max_renewal_ms"):
        Worker(scene.queue, {}, max_renewal_ms=0)
