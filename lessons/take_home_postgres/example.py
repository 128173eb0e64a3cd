"""A small shop to run from a terminal. README.md has the commands."""

import argparse
import logging
import os
import signal
import time
from typing import Any

import psycopg

from . import checkout, idempotent_consumer, job_queue, outbox

IDLE_SLEEP_S = 1


class PrintingProvider:
    """Stands in for the card and the mail provider. Real ones must honor the key."""

    def charge(self, order: checkout.Order, idempotency_key: str) -> None:
        print(f"Charged {order['total_kobo']} kobo ({idempotency_key})", flush=True)

    def send_receipt(self, order: checkout.Order, idempotency_key: str) -> None:
        print(f"Sent a receipt to {order['email']} ({idempotency_key})", flush=True)


def connect(url: str) -> psycopg.Connection[Any]:
    """Open a connection with the settings that this package depends on."""
    # Prepared statements are off. They can fail behind a pooler, and a plan that was
    # made while the queue was nearly empty scans the whole table once it fills up.
    db = psycopg.connect(url, autocommit=True, prepare_threshold=None)
    # At a stricter level, processes that want the same row get serialization errors.
    # The first line covers `db.transaction()`, even behind a pooler, and the second
    # covers the statements outside those blocks.
    db.isolation_level = psycopg.IsolationLevel.READ_COMMITTED
    db.execute("SET default_transaction_isolation = 'read committed'")
    # Without this, a process that freezes inside a transaction keeps its row locks.
    db.execute("SET idle_in_transaction_session_timeout = '1min'")
    return db


def create_tables(db: psycopg.Connection[Any]) -> None:
    with db.transaction():
        for module in (checkout, outbox, job_queue, idempotent_consumer):
            db.execute(module.SCHEMA)
    print("Created the tables")


def click_pay(db: psycopg.Connection[Any], order_id: int) -> None:
    """Do what your request handler does when a customer clicks Pay."""
    order = {
        "order_id": order_id,
        "customer_id": 7,
        "email": "ada@example.com",
        "total_kobo": 2_042_500,
    }
    checkout.pay(db, PrintingProvider(), order)
    print(f"Confirmed order {order_id}")


def work(db: psycopg.Connection[Any]) -> None:
    """Run the relay and the worker until Ctrl-C or SIGTERM. Any number can run at once.

    An error ends the process, so run it under a supervisor that restarts it.
    """
    is_stopping = False

    def stop(*_: object) -> None:
        nonlocal is_stopping
        is_stopping = True  # finish the current job first

    signal.signal(signal.SIGINT, stop)
    signal.signal(signal.SIGTERM, stop)
    queue = job_queue.JobQueue(db)
    mailer = PrintingProvider()
    while not is_stopping:
        published = checkout.relay(db, queue)
        handled = checkout.worker(db, queue, mailer)
        if not published and not handled:
            time.sleep(IDLE_SLEEP_S)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m shop.example")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("setup", help="create the tables")
    commands.add_parser("pay", help="click Pay").add_argument("order_id", type=int)
    commands.add_parser("work", help="run the relay and the worker")
    args = parser.parse_args()
    if not (url := os.environ.get("DATABASE_URL")):
        parser.error("set DATABASE_URL, for example to postgresql:///shop")

    logging.basicConfig(level=logging.INFO)
    with connect(url) as db:
        if args.command == "setup":
            create_tables(db)
        elif args.command == "pay":
            click_pay(db, args.order_id)
        else:
            work(db)


if __name__ == "__main__":
    main()
