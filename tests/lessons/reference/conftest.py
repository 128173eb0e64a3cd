import sqlite3
from contextlib import closing
from itertools import count

import pytest

from lessons.reference.clock import ManualClock
from lessons.reference.hardened_queue import HardenedQueue, Policy
from lessons.reference.job_queue import JobQueue, QueueOptions


def options(max_attempts=5, visibility_ms=30_000, backoff=lambda attempt: 1_000):
    return QueueOptions(max_attempts, visibility_ms, backoff)


def numbered_queue(clock, options, policy=None):
    """Return a hardened queue whose IDs are the basic queue's, so that tests can compare the two."""
    numbers = count(1)
    return HardenedQueue(clock, options, policy or Policy(), new_id=lambda: f"job-{next(numbers)}")


@pytest.fixture
def clock():
    return ManualClock()


@pytest.fixture(params=[JobQueue, numbered_queue], ids=["basic", "hardened"])
def make_queue(request, clock):
    """Build a queue from QueueOptions fields. A test that uses this runs once for each queue class."""
    return lambda **fields: request.param(clock, options(**fields))


@pytest.fixture
def make_basic(clock):
    return lambda **fields: JobQueue(clock, options(**fields))


@pytest.fixture
def make_hardened(clock):
    return lambda max_attempts=5, **policy: numbered_queue(clock, options(max_attempts), Policy(**policy))


@pytest.fixture
def db():
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as connection:
        yield connection
