"""The "Build it" solution on PostgreSQL.

It uses the three modules next to it. Run every module's
SCHEMA once, and open each connection with autocommit=True.
Call `relay` and `worker` in loops, in as many processes as
you like, and sleep briefly whenever they have no work.
"""

import inspect
import logging
from collections.abc import Mapping
from typing import Any, Protocol

from psycopg import Connection, OperationalError

from .idempotent_consumer import process_once
from .job_queue import JobQueue
from .outbox import QueueUnreachable, add_message, relay_batch

Order = Mapping[str, Any]

SCHEMA = """
CREATE TABLE orders (
    order_id    bigint PRIMARY KEY,
    customer_id bigint NOT NULL,
    email       text NOT NULL,
    total_kobo  bigint NOT NULL
);
CREATE TABLE loyalty (
    customer_id bigint PRIMARY KEY,
    points      bigint NOT NULL
);
"""
SAVE_ORDER = """
INSERT INTO orders (order_id, customer_id, email, total_kobo)
VALUES (%(order_id)s, %(customer_id)s, %(email)s, %(total_kobo)s)
"""
ADD_POINTS = """
INSERT INTO loyalty (customer_id, points)
VALUES (%(customer_id)s, %(total_kobo)s / 10000)
ON CONFLICT (customer_id)
DO UPDATE SET points = loyalty.points + excluded.points
"""

logger = logging.getLogger(__name__)


class Mailer(Protocol):
    def send_receipt(self, order: Order, idempotency_key: str) -> object:
        """Send the email, unless the provider has seen the key."""


def checkout(db: Connection[Any], order: Order) -> None:
    """Save the order and its message, or neither."""
    with db.transaction():
        db.execute(SAVE_ORDER, order)
        add_message(db, "order-paid", order)


def relay(db: Connection[Any], queue: JobQueue) -> int:
    """Publish a batch of messages, and return how many.

    Raises QueueUnreachable if the queue is down. Reconnect
    and try again.
    """
    if not queue.db.autocommit:  # its jobs would never commit
        raise ValueError("the queue's connection needs autocommit=True")

    def publish(type: str, payload: Order, id: str) -> None:
        try:
            queue.enqueue(type, payload, id)
        except OperationalError as error:  # not the message's fault
            raise QueueUnreachable(str(error)) from error

    return relay_batch(db, publish)


def worker(db: Connection[Any], queue: JobQueue, mailer: Mailer) -> bool:
    """Handle one job. Return False if none was ready."""
    job = queue.claim()
    if job is None:
        return False
    order = job.payload
    try:
        key = f"order-{order['order_id']}"
        process_once(db, "loyalty", key, lambda: db.execute(ADD_POINTS, order))
        sent = mailer.send_receipt(order, idempotency_key=f"{key}-receipt")
        if inspect.isawaitable(sent):  # nothing has been sent yet
            raise TypeError("the mailer must not be async")
    except Exception as error:
        logger.exception("job %s failed", job.id)
        queue.fail(job.token, repr(error))
    else:
        queue.ack(job.token)
    return True
