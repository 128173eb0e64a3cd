"""Run a shop on PostgreSQL with concurrent processes, `kill -9`, stalls, timeouts and lost connections.

`run_chaos` starts this module as a supervisor, which forks the customers, relays and workers and replaces those that
die. Forking is what makes hundreds of kills affordable, and it isn't safe in pytest's own process.
"""

import logging
import os
import random
import signal
import subprocess
import sys
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

import psycopg

from tests.shop_on_postgres import BAD_ADDRESS, TAKE_HOME, Order, ShopProcess, count_unfinished, create_shop

ROLES = ("checkout",) * 2 + ("relay",) * 2 + ("worker",) * 3
FAULTS = ("kill at a call", "kill at any time", "stall", "timeout", "lost call", "lost connection")
REMOTE_CALLS = ("charge", "send_receipt", "enqueue")
LEASE_MS = 200
GIVE_UP_S = 120  # without any progress


def make_orders(count: int) -> list[Order]:
    """Return four consecutive orders per customer, so that workers compete for a balance.

    Every third customer earns more than 250 points. The others stay far enough below that a double credit shows.
    """
    return [
        {
            "order_id": 1001 + index,
            "customer_id": index // 4,
            "email": BAD_ADDRESS if index % 7 == 3 else f"customer-{index // 4}@example.com",
            "total_kobo": (90 if index // 4 % 3 == 2 else 2 ** (index % 4)) * 10_000 + 2_500,
        }
        for index in range(count)
    ]


def run_chaos(url: str, source: str, order_count: int) -> Counter[str]:
    """Run `make_orders(order_count)` through a program until no work is left. Return how many faults of each kind hit.

    `url` is an empty database. Raises AssertionError if the work stops making progress.
    """
    create_shop(url, source, make_orders(order_count))
    command = [sys.executable, "-m", "tests.chaos", url, source, str(order_count)]
    result = subprocess.run(command, cwd=Path(__file__).parent.parent, capture_output=True, text=True)
    assert result.returncode == 0, result.stderr[-3_000:]
    return Counter(line for line in result.stdout.splitlines() if line in FAULTS)


def supervise(url: str, source: str, orders: list[Order]) -> None:
    os.environ["PGAPPNAME"] = f"chaos-{os.getpid()}"
    children: dict[int, str] = {}
    with psycopg.connect(url, autocommit=True) as db:
        try:
            fewest = None
            deadline = 0.0
            while any(left := (len(_unconfirmed(db, orders)), count_unfinished(db, source))):
                if fewest is None or left < fewest:
                    fewest = left
                    deadline = time.monotonic() + GIVE_UP_S
                assert time.monotonic() < deadline, _describe_unfinished(db, source, orders)
                children = {pid: role for pid, role in children.items() if os.waitpid(pid, os.WNOHANG)[0] == 0}
                for role in (Counter(ROLES) - Counter(children.values())).elements():
                    children[os.fork() or _run_child(url, source, orders, role)] = role
                time.sleep(0.02)
                _attack_from_outside(db, list(children))
                if source == TAKE_HOME:
                    _shorten_outbox_delays(db)
        finally:
            for pid in children:
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)


def _shorten_outbox_delays(db: psycopg.Connection) -> None:
    # Nearly a quarter of publishes fail here, so an unlucky event's backoff would grow past GIVE_UP_S.
    db.execute("UPDATE outbox SET try_at = now() WHERE try_at > now() + interval '1 second'")


def _describe_unfinished(db: psycopg.Connection, source: str, orders: list[Order]) -> str:
    unsent = "sent_at IS NULL" if source == TAKE_HOME else "sent = 0"
    event = db.execute(f"SELECT to_json(outbox) FROM outbox WHERE {unsent}").fetchone()
    job = db.execute("SELECT to_json(jobs) FROM jobs WHERE NOT dead").fetchone()
    return f"stuck with {len(_unconfirmed(db, orders))} unconfirmed orders. An unsent event: {event}. A live job: {job}"


def _attack_from_outside(db: psycopg.Connection, pids: list[int]) -> None:
    if random.random() < 0.05:
        _report("kill at any time")
        os.kill(random.choice(pids), signal.SIGKILL)
    if (
        random.random() < 0.05
        and db.execute(
            """
        SELECT pg_terminate_backend(pid) FROM (
            SELECT pid FROM pg_stat_activity
            WHERE application_name = current_setting('application_name') AND pid <> pg_backend_pid()
            ORDER BY random() LIMIT 1
        ) AS victim
        """
        ).fetchone()
    ):
        _report("lost connection")


def _run_child(url: str, source: str, orders: list[Order], role: str) -> NoReturn:
    logging.disable()
    supervisor = os.getppid()
    # Short delays keep the run short, and the generous limit means that only a wrong design runs out of attempts.
    options = {"lease_ms": LEASE_MS, "max_attempts": 1_000, "backoff": lambda attempt: 20 * attempt}
    try:
        process = ShopProcess(url, source, _inject_fault, **options)
        while process.is_connected and os.getppid() == supervisor:
            try:
                if role != "checkout":
                    getattr(process, role)()
                elif waiting := _unconfirmed(process.outside, orders):
                    process.checkout(random.choice(waiting[:3]))  # The customers often pick the same order at once.
            except Exception as error:
                with suppress(OSError):
                    print(f"{role}: {error!r}", file=sys.stderr, flush=True)
            time.sleep(0.02 if role == "relay" else 0.005)
    finally:
        os._exit(1)  # Never return into the supervisor's code.


def _inject_fault(when: str, call: str) -> None:
    is_polling = call == "claim" or call.startswith("SELECT")  # Faults there are mostly wasted on idle processes.
    chance = 0.001 if is_polling else 0.015
    if random.random() < chance:
        _report("kill at a call")
        os.kill(os.getpid(), signal.SIGKILL)
    if random.random() < chance / 2:
        _report("stall")
        time.sleep(1.5 * LEASE_MS / 1_000)
    if call in REMOTE_CALLS and random.random() < 0.04:
        _report("timeout" if when == "after" else "lost call")
        raise TimeoutError if when == "after" else random.choice([TimeoutError, ConnectionError])


def _unconfirmed(db: psycopg.Connection, orders: list[Order]) -> list[Order]:
    confirmed = {id for (id,) in db.execute("SELECT DISTINCT order_id FROM confirmations")}
    return [order for order in orders if order["order_id"] not in confirmed]


def _report(fault: str) -> None:
    os.write(sys.stdout.fileno(), f"{fault}\n".encode())


if __name__ == "__main__":
    supervise(sys.argv[1], sys.argv[2], make_orders(int(sys.argv[3])))
