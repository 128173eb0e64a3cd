"""The shop's checkout, relay and worker on PostgreSQL.

It needs job_queue.py, outbox.py and idempotent_consumer.py
in the same package. Run every module's SCHEMA once, and
open each connection as example.py does.

Call `relay` and `worker` in loops, in as many processes as
you like, and sleep briefly whenever they have no work. If
one raises, let the process exit and be restarted.
"""

import inspect
import logging
from collections.abc import Mapping
from typing import Any, Protocol

import psycopg
from psycopg import Connection, errors
from psycopg.pq import TransactionStatus
from psycopg.rows import dict_row

from .idempotent_consumer import process_once
from .job_queue import JobQueue
from .outbox import QueueUnreachable, add_to_outbox, relay_batch

Order = Mapping[str, Any]

SCHEMA = """
CREATE TABLE orders (
    order_id    bigint PRIMARY KEY,
    customer_id bigint NOT NULL,
    email       text NOT NULL,
    total_kobo  bigint NOT NULL,
    status      text NOT NULL DEFAULT 'unpaid'
                CHECK (status IN ('unpaid', 'paid')),
    created_at  timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX orders_unpaid ON orders (created_at)
WHERE status = 'unpaid';
CREATE TABLE loyalty (
    customer_id bigint PRIMARY KEY,
    points      bigint NOT NULL
);
"""
FIND_ORDER = """
SELECT order_id, customer_id, email, total_kobo, status
FROM orders WHERE order_id = %(order_id)s
"""
SAVE_IF_NEW = """
INSERT INTO orders (order_id, customer_id, email, total_kobo)
VALUES (%(order_id)s, %(customer_id)s, %(email)s, %(total_kobo)s)
ON CONFLICT (order_id) DO NOTHING
"""
MARK_PAID = """
UPDATE orders SET status = 'paid'
WHERE order_id = %(order_id)s AND status <> 'paid'
RETURNING order_id, customer_id, email, total_kobo
"""
# One statement, so that two workers can't lose an update.
ADD_POINTS = """
INSERT INTO loyalty (customer_id, points)
VALUES (%(customer_id)s, %(total_kobo)s / 10000)
ON CONFLICT (customer_id)
DO UPDATE SET points = loyalty.points + excluded.points
"""
BAD_DATA = (errors.DataError, errors.IntegrityError)
# Errors from a database that is busy, rather than broken.
CONTENTION = (
    errors.DeadlockDetected,
    errors.LockNotAvailable,
    errors.QueryCanceled,
    errors.SerializationFailure,
)

logger = logging.getLogger(__name__)


class Card(Protocol):
    def charge(self, order: Order, idempotency_key: str) -> object:
        """Charge the card, unless the provider has seen the key.

        Return only once the order is paid, and raise otherwise.
        """


class Mailer(Protocol):
    def send_receipt(self, order: Order, idempotency_key: str) -> object:
        """Send the email, unless the provider has seen the key.

        Raise InvalidAddress if no retry can ever succeed.
        """


class InvalidAddress(Exception):
    """The mail provider will never accept this address."""


class InvalidOrder(ValueError):
    """A field is missing or wrong, or the order's ID is taken."""


class AsyncProvider(TypeError):
    """The card or the mailer is async, so its call never ran."""


def pay(db: Connection[Any], card: Card, order: Order) -> None:
    """Save the order as unpaid, charge, and mark it as paid.

    Returning confirms the order. After an error, call this
    again with the same order, and the card is charged once.
    A customer who gives up instead leaves an unpaid order that
    may have been charged. README.md says how to finish those.

    Raises InvalidOrder, and any error from `card` or `db`.
    """
    _require_idle(db)
    save_if_new(db, order)  # so that every charge has a record
    if is_paid(db, order):
        return  # providers forget a key, often after a day
    key = f"order-{order['order_id']}-charge"
    _require_done(card.charge(order, idempotency_key=key))
    record_payment(db, order)


def record_payment(db: Connection[Any], order: Order) -> None:
    """Mark an unpaid order as paid, and save its event.

    Call this only after a charge. It is safe to repeat.
    """
    _require_idle(db)
    with db.transaction():
        if saved := mark_paid(db, order):
            id = event_id("order-paid", saved)
            add_to_outbox(db, "order-paid", saved, id)


def relay(db: Connection[Any], queue: JobQueue) -> int:
    """Publish a batch of events, and return how many.

    Raises QueueUnreachable if the queue is down or broken,
    and psycopg.Error if `db` is.
    """
    _require_idle(db, queue.db)

    def publish(type: str, payload: Order, id: str) -> None:
        try:
            queue.enqueue(type, payload, id)
        except BAD_DATA:
            raise  # only these are the event's fault
        except psycopg.Error as error:
            raise QueueUnreachable(str(error)) from error

    return relay_batch(db, publish)


def worker(db: Connection[Any], queue: JobQueue, mailer: Mailer) -> bool:
    """Handle one job. Return False if none was ready.

    A job that fails is retried or dead-lettered. If the fault
    is the worker's own, every job would fail, so this raises
    as well: psycopg.Error, AsyncProvider or ValueError.
    """
    _require_idle(db, queue.db)
    db.execute("SELECT 1")  # a lost connection shouldn't cost an attempt
    job = queue.claim()
    if job is None:
        return False
    try:
        if job.type != "order-paid":  # retry: a newer worker may know it
            raise LookupError(f"no handler for {job.type}")
        order = _parse_order(job.payload)
        credit_points(db, order)
        send_receipt(mailer, order)
    except Exception as error:
        permanent = isinstance(error, InvalidAddress | InvalidOrder)
        queue.fail(job.token, _error_text(error), permanent)
        if _would_fail_every_job(error):
            raise
        logger.exception("job %s failed", job.id)
    else:
        queue.ack(job.token)
    return True


def credit_points(db: Connection[Any], order: Order) -> None:
    """Add a paid order's points. This is safe to repeat."""
    id = event_id("order-paid", order)
    process_once(db, "loyalty", id, lambda: add_points(db, order))


def send_receipt(mailer: Mailer, order: Order) -> None:
    """Email a paid order's receipt. This is safe to repeat."""
    key = event_id("order-paid", order) + ":email"
    _require_done(mailer.send_receipt(order, idempotency_key=key))


def event_id(type: str, order: Order) -> str:
    """Return an event's ID, such as "order-1001-paid"."""
    what_happened = type.removeprefix("order-")
    return f"order-{order['order_id']}-{what_happened}"


def save_if_new(db: Connection[Any], order: Order) -> None:
    """Save an order, unless it is already saved.

    Raises InvalidOrder if a field is missing or wrong.
    """
    db.execute(SAVE_IF_NEW, _parse_order(order))


def is_paid(db: Connection[Any], order: Order) -> bool:
    """Return whether a saved order is marked as paid.

    Raises InvalidOrder if a different order has this ID.
    """
    fields = _parse_order(order)
    [saved] = db.cursor(row_factory=dict_row).execute(FIND_ORDER, fields)
    if any(saved[name] != value for name, value in fields.items()):
        raise InvalidOrder(f"order_id {order['order_id']} belongs to another order")
    return bool(saved["status"] == "paid")


def mark_paid(db: Connection[Any], order: Order) -> Order | None:
    """Mark an unpaid order as paid, and return it as saved.

    Return None if there is no such unpaid order.
    """
    rows = db.cursor(row_factory=dict_row)
    return rows.execute(MARK_PAID, order).fetchone()


def add_points(db: Connection[Any], order: Order) -> None:
    """Add one point for every full 100 naira of an order."""
    db.execute(ADD_POINTS, order)


def _error_text(error: Exception) -> str:
    """Return an error's repr, or its class name if that fails."""
    try:
        return repr(error)
    except Exception:
        return type(error).__name__


def _would_fail_every_job(error: Exception) -> bool:
    if isinstance(error, BAD_DATA + CONTENTION):
        return False
    return isinstance(error, psycopg.Error | AsyncProvider)


def _parse_order(data: object) -> Order:
    """Return an order's four fields, or raise InvalidOrder."""
    if not isinstance(data, Mapping):
        raise InvalidOrder("an order must be a mapping")
    numbers = ("order_id", "customer_id", "total_kobo")
    for name in numbers:
        if type(data.get(name)) is not int or not 0 <= data[name] < 2**63:
            raise InvalidOrder(f"{name} must be an integer from 0 to 2**63 - 1")
    if not isinstance(data.get("email"), str) or not data["email"].isprintable():
        raise InvalidOrder("email must be a string of printable characters")
    return {name: data[name] for name in (*numbers, "email")}


def _require_idle(*connections: Connection[Any]) -> None:
    """Refuse a connection whose changes might never be committed."""
    for db in connections:
        status = db.info.transaction_status
        if not db.autocommit or status == TransactionStatus.INTRANS:
            raise ValueError("use autocommit=True, and no open transaction")


def _require_done(result: object) -> None:
    if inspect.isawaitable(result):
        raise AsyncProvider("the card and the mailer must not be async")
