"""The reviews about SQL end the same way on a real PostgreSQL, when the interleaving is forced."""

import sqlite3
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, suppress

import psycopg
import pytest

from lessons.build_it.promises import promises_of
from lessons.build_it.report import check
from lessons.build_it.reviews import REVIEWS
from tests.shop_on_postgres import ShopProcess, broken_promises, create_shop

pytestmark = pytest.mark.slow

TIMEOUT_S = 60
BY_NAME = {review.name: review for review in REVIEWS}
FIRST = {"order_id": 1001, "customer_id": 1, "email": "ada@example.com", "total_kobo": 2_042_500}
SECOND = FIRST | {"order_id": 1002, "total_kobo": 750_000}


@contextmanager
def paused(url: str, source: str, action: Callable[[ShopProcess], None], before: str) -> Iterator[Callable[[], None]]:
    """Run an action in a thread, up to its first statement that starts with `before`. Yield a way to finish it."""
    is_paused, may_resume = threading.Event(), threading.Event()

    def hook(when: str, call: str) -> None:
        if when == "before" and call.startswith(before):
            is_paused.set()
            assert may_resume.wait(TIMEOUT_S)

    def finish() -> None:
        may_resume.set()
        running.result(TIMEOUT_S)

    with ShopProcess(url, source, hook) as process, ThreadPoolExecutor() as pool:
        running = pool.submit(action, process)
        try:
            assert is_paused.wait(TIMEOUT_S)
            yield finish
        finally:
            finish()


def wait_until_done_or_blocked(url: str, running: Future[None]) -> None:
    waiting = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
    with psycopg.connect(url, autocommit=True) as db:
        while not running.done() and not db.execute(waiting).fetchone():
            time.sleep(0.01)


def finish_run(url: str, source: str, orders: list[dict], max_points: int | None = 250) -> set[str]:
    """Let the relay and a worker finish what is left, and return the broken promises."""
    with ShopProcess(url, source) as process:
        process.relay()
        for _ in range(4):
            process.worker()
    return set(broken_promises(url, orders, max_points))


def overlap_workers(url: str, source: str, orders: list[dict], pause_before: str = "COMMIT") -> set[str]:
    """Pause one worker until a second has finished or is waiting for a lock. A single order is published twice."""
    create_shop(url, source, orders)
    with ShopProcess(url, source) as second, ThreadPoolExecutor() as pool:
        for order in orders:
            second.checkout(order)
        second.relay()
        if len(orders) == 1:
            second.outside.execute("UPDATE outbox SET sent = 0")
            second.relay()
        with paused(url, source, ShopProcess.worker, pause_before):
            running = pool.submit(second.worker)
            wait_until_done_or_blocked(url, running)
        running.result(TIMEOUT_S)
    return finish_run(url, source, orders)


def same_order_twice(url: str, source: str) -> set[str]:
    return overlap_workers(url, source, [FIRST])


def two_orders_at_once(url: str, source: str) -> set[str]:
    return overlap_workers(url, source, [FIRST, SECOND])


def late_commit(url: str, source: str) -> set[str]:
    """Commit the first order after the relay has read the second, but before it has marked anything."""
    create_shop(url, source, [FIRST, SECOND])
    with (
        paused(url, source, lambda process: process.checkout(FIRST), "COMMIT") as commit_first,
        ShopProcess(url, source, lambda when, call: call == "enqueue" and commit_first()) as process,
    ):
        process.checkout(SECOND)
        process.relay()
    return finish_run(url, source, [FIRST, SECOND])


def lost_confirmation(url: str, source: str) -> set[str]:
    """Crash checkout just after its commit, and click Pay a few more times."""

    def crash(when: str, call: str) -> None:
        if (when, call) == ("after", "COMMIT"):
            raise SystemExit

    create_shop(url, source, [FIRST])
    with ShopProcess(url, source, crash) as process, pytest.raises(SystemExit):
        process.checkout(FIRST)
    with ShopProcess(url, source) as process:
        for _ in range(3):
            with suppress(sqlite3.OperationalError):
                process.checkout(FIRST)
        is_confirmed = process.outside.execute("SELECT 1 FROM confirmations").fetchone()
    return finish_run(url, source, [FIRST], None) if is_confirmed else {"confirmed"}


@pytest.mark.parametrize(
    ("name", "interleave"),
    [
        ("batch_update", late_commit),
        ("points_history", same_order_twice),
        ("primary_key", lost_confirmation),
        ("ledger", two_orders_at_once),
    ],
)
def test_change_breaks_the_same_promise_as_in_the_checker(postgres, name, interleave):
    review = BY_NAME[name]

    assert interleave(postgres.create_database(), review.before) == set()
    broken = interleave(postgres.create_database(), review.after)

    assert check(review.after, review.round).promise in [promises_of(review.round)[promise] for promise in broken]


@pytest.mark.parametrize("orders", [[FIRST], [FIRST, SECOND]], ids=["same order", "two orders"])
@pytest.mark.parametrize("before", ["INSERT", "UPDATE", "SELECT points", "UPDATE loyalty SET points = %(cap", "COMMIT"])
def test_correct_change_holds_wherever_a_worker_pauses(postgres, orders, before):
    assert overlap_workers(postgres.create_database(), BY_NAME["cap_in_python"].after, orders, before) == set()


def test_correct_change_depends_on_the_lock_from_its_first_update(postgres):
    review = BY_NAME["cap_in_python"]
    unlocked = review.after.replace(
        "UPDATE loyalty\n            SET points = points + :earned", "SELECT 1 FROM loyalty"
    )
    unlocked = unlocked.replace("min(balance, 250)", 'min(balance + row["earned"], 250)')

    assert overlap_workers(postgres.create_database(), unlocked, [FIRST, SECOND], "UPDATE") == {"points"}
    assert check(unlocked, review.round).status == "failed"
