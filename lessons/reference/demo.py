"""A bad day at the shop. Run it with `python3 -m reference.demo`.

The providers are fakes and the clock is manual, so nothing is sent and nothing waits.
"""

import sqlite3
from contextlib import closing
from random import Random

from .clock import ManualClock
from .database import DB
from .orders import Order
from .shop import SCHEMA, Fulfillment, pay

# To add a customer, add their order here.
ORDERS: dict[str, Order] = {
    "Ada": {
        "order_id": 1001,
        "customer_id": 7,
        "email": "ada@example.com",
        "total_kobo": 2_042_500,
    },
    "Bola": {
        "order_id": 1002,
        "customer_id": 8,
        "email": "bola.example.com",  # a typo
        "total_kobo": 755_000,
    },
}
ADA = ORDERS["Ada"]


class Crash(BaseException):
    """Stands in for a power failure. It isn't an Exception, so no worker catches it."""


class FakeProvider:
    """An outside service that acts once for each idempotency key."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.orders: dict[str, Order] = {}  # the orders that it acted on, by key
        self.is_down = False
        self.crashes_next_caller = False

    def call(self, order: Order, idempotency_key: str) -> None:
        """Act on an order. Raises ConnectionError during an outage."""
        if self.is_down:
            raise ConnectionError(f"{self.name} is down")
        if idempotency_key in self.orders:
            print(f"  {self.name} ignores the repeated key {idempotency_key}")
            return
        self.orders[idempotency_key] = order
        print(f"  {self.name} accepts {idempotency_key}")
        if self.crashes_next_caller:
            self.crashes_next_caller = False
            raise Crash

    # One fake plays the card provider, the mail provider and the warehouse.
    charge = send_receipt = pick_items = call


def tell_story(db: DB) -> None:
    """Take the orders through crashes, a second click, outages and a bad address."""
    card = FakeProvider("the card provider")
    mailer = FakeProvider("the mail provider")
    warehouse = FakeProvider("the warehouse")
    clock = ManualClock()
    fulfillment = Fulfillment(db, mailer, warehouse, clock, Random(1).random, log)

    def work_for(seconds: int) -> None:
        for _ in range(seconds):
            try:
                fulfillment.run_once()
            except Crash:
                print("  the email worker crashes before its ack, and restarts")
            clock.advance(1_000)

    print("Ada clicks Pay.")
    card.crashes_next_caller = True
    try:
        pay(db, card, ADA)
    except Crash:
        print("  checkout crashes before it can mark her order as paid")

    print("\nAda sees an error, and clicks Pay again.")
    pay(db, card, ADA)

    print("\nThe workers start on her order, but the warehouse is down.")
    warehouse.is_down = True
    mailer.crashes_next_caller = True
    work_for(seconds=3)

    print("\nThe warehouse recovers.")
    warehouse.is_down = False
    work_for(seconds=20)

    print("\nThe lease of the worker that crashed expires.")
    work_for(seconds=20)

    warehouse.is_down = True
    for name, order in ORDERS.items():
        if name != "Ada":
            print(f"\n{name} pays during a longer outage at the warehouse.")
            pay(db, card, order)
            work_for(seconds=20)

    print("\nThe warehouse recovers, and an operator replays its dead letters.")
    warehouse.is_down = False
    queue = fulfillment.queues["warehouse"]
    for job in queue.dead:
        queue.replay(job.id)
    work_for(seconds=1)

    print("\nTotals")
    for name, order in ORDERS.items():
        print(
            f"  {name}: charges {count(card, order)}, receipts {count(mailer, order)},"
            f" parcels {count(warehouse, order)}, points {points(db, order)}"
        )
    for name, queue in fulfillment.queues.items():
        print(f"  {name} queue: unfinished {queue.pending}, dead {len(queue.dead)}")


def log(line: str) -> None:
    """Print a line of a worker's log."""
    print(f"  {line}")


def count(provider: FakeProvider, order: Order) -> int:
    """Return how many times a provider acted on an order."""
    return list(provider.orders.values()).count(order)


def points(db: DB, order: Order) -> int:
    """Return the balance of an order's customer."""
    query = "SELECT points FROM loyalty WHERE customer_id = :customer_id"
    [(balance,)] = db.execute(query, order)
    return balance


def main() -> None:
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.executescript(SCHEMA)
        tell_story(db)


if __name__ == "__main__":
    main()
