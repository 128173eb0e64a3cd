"""The transactional outbox: save an order and its event atomically.

Saving to a database and publishing to a queue is a dual write: either half can fail
on its own. Instead, checkout saves the event in the same transaction as the order,
and a relay publishes it later.

This relay assumes that it is the only one running, and an event that always fails
blocks the events behind it. hardened_outbox.py removes both limitations.
"""

import json
from typing import Protocol

from . import checks
from .database import DB
from .job_queue import Payload
from .orders import Order, event_id, to_json

SCHEMA = """
CREATE TABLE outbox (
    id       INTEGER PRIMARY KEY,
    event_id TEXT NOT NULL UNIQUE,
    type     TEXT NOT NULL,
    payload  TEXT NOT NULL,  -- JSON
    sent_at  TEXT            -- NULL until published
);
CREATE INDEX unsent ON outbox (id) WHERE sent_at IS NULL;
"""


class Broker(Protocol):
    """The part of a queue that the relay needs."""

    def enqueue(self, type: str, payload: Payload, id: str) -> object:
        """Return once the job has been accepted, or raise. This can't be async."""


class QueueUnreachable(ConnectionError):
    """Raised by `enqueue` when the queue is down."""


def add_to_outbox(db: DB, type: str, order: Order) -> None:
    """Save an event. Call this in the transaction that changes the order.

    Raises sqlite3.IntegrityError if the order already has an event of this type,
    and InvalidOrder if JSON would change the order.
    """
    db.execute(
        "INSERT INTO outbox (event_id, type, payload) VALUES (?, ?, ?)",
        (event_id(type, order), type, to_json(order)),
    )


@checks.sync_queue
def relay(db: DB, queue: Broker) -> None:
    """Publish unsent events, oldest first."""
    for id, type, payload in unsent_messages(db):
        queue.enqueue(type, payload, id)
        mark_sent(db, id)


def unsent_messages(db: DB) -> list[tuple[str, str, Payload]]:
    """Return the ID, type and payload of the oldest 100 unsent events."""
    rows = db.execute(
        """
        SELECT event_id, type, payload FROM outbox
        WHERE sent_at IS NULL ORDER BY id LIMIT 100
        """
    )
    return [(id, type, json.loads(payload)) for id, type, payload in rows]


def mark_sent(db: DB, id: str) -> None:
    """Record that the event with this ID has been published."""
    update = "UPDATE outbox SET sent_at = CURRENT_TIMESTAMP WHERE event_id = ?"
    db.execute(update, (id,))
