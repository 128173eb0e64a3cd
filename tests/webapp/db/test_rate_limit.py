from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from types import SimpleNamespace

import pytest

from webapp.db import rate_limit
from webapp.db.connect import open_database
from webapp.db.rate_limit import SharedRateLimit

LIMIT = SharedRateLimit("test", period_s=60, per_client=3, total=4)


@pytest.fixture(autouse=True)
def clock(monkeypatch):
    clock = SimpleNamespace(now=1_800_000_000.0, time=lambda: clock.now)
    monkeypatch.setattr(rate_limit, "time", clock)
    return clock


def test_an_allowance_refills_over_time(database, clock):
    assert [LIMIT.try_spend(database, "a", cost) for cost in (2, 2, 1, 1)] == [0, 20, 0, 20]
    clock.now += 20
    assert [LIMIT.try_spend(database, "a") for _ in range(2)] == [0, 20]


def test_an_idle_client_does_not_save_up_more_than_one_burst(database, clock):
    LIMIT.try_spend(database, "a")
    clock.now += 3_600

    assert [[LIMIT.try_spend(database, client) for _ in range(6)].count(0) for client in "ab"] == [3, 1]


def test_a_client_that_waits_as_long_as_it_is_told_is_admitted(database, clock):
    LIMIT.try_spend(database, "a", 3)
    clock.now += 0.75

    wait_s = LIMIT.try_spend(database, "a")
    clock.now += wait_s

    assert (wait_s, LIMIT.try_spend(database, "a")) == (20, 0)


def test_spending_and_refilling_one_limit_leaves_another_alone(database):
    hourly = SharedRateLimit("hourly", period_s=3_600, per_client=1)
    hourly.try_spend(database, "a")

    assert [LIMIT.try_spend(database, "a", 3) for _ in range(2)] == [0, 60]
    LIMIT.refill(database)

    assert (LIMIT.try_spend(database, "a", 3), hourly.try_spend(database, "a")) == (0, 3_600)


def test_refused_requests_do_not_use_up_the_total(database):
    for _ in range(6):
        LIMIT.try_spend(database, "a")

    assert [LIMIT.try_spend(database, "b") for _ in range(2)] == [0, 15]


def test_the_limit_holds_across_concurrent_instances(database, database_url):
    with closing(open_database(database_url)) as other, ThreadPoolExecutor(8) as pool:
        waits = list(pool.map(lambda instance: LIMIT.try_spend(instance, "a"), [database, other] * 10))

    assert waits.count(0) == 3


@pytest.mark.parametrize("jump_s", [61, -86_400])
def test_old_counts_are_dropped_even_if_the_clock_goes_back(database, clock, jump_s):
    LIMIT.try_spend(database, "a", 3)
    clock.now += jump_s

    assert LIMIT.try_spend(database, "b", 3) == 0
    with database.transaction() as connection:
        assert connection.execute("SELECT count(*) FROM rate_limits").fetchone() == (2,)


def test_a_client_is_not_stored_in_plain_text(database):
    LIMIT.try_spend(database, "secret token")

    with database.transaction() as connection:
        stored = [bytes(client) for (client,) in connection.execute("SELECT client FROM rate_limits")]
    assert [b"secret token" in client for client in stored] == [False, False]
