"""The outside services in the chapter on the transactional outbox."""

import json
import sqlite3

from lessons.reference.orders import Order, event_id
from lessons.simulation.recorder import Recorder
from lessons.simulation.services import customer_name


class ConcurrentOutbox:
    """An outbox table with overlapping transactions, as in PostgreSQL: a row gets its ID long before it's visible.

    SQLite allows only one writer at a time, so each row is held here until its commit.
    """

    def __init__(self, recorder: Recorder, db: sqlite3.Connection) -> None:
        self._recorder = recorder
        self._db = db
        self._rows: list[tuple[str, str, str]] = []

    def insert(self, type: str, order: Order) -> int:
        """Add an uncommitted row, and return its row ID."""
        self._rows.append((event_id(type, order), type, json.dumps(order)))
        id = len(self._rows)
        order_id = order["order_id"]
        description = f"inserts outbox row {id} for order {order_id}, without committing yet"
        self._recorder.note("insert", description, (id, order_id, customer_name(order)))
        return id

    def commit(self, id: int) -> None:
        insert = "INSERT INTO outbox (id, event_id, type, payload) VALUES (?, ?, ?, ?)"
        self._db.execute(insert, (id, *self._rows[id - 1]))
