"""An outbox relay that keeps going when one row can't be published."""

import json
import sqlite3
from collections.abc import Callable

from lessons.reference.hardened_outbox import SCHEMA
from lessons.reference.outbox import QueueUnreachable

RETRY_DELAY_MS = 60_000


def relay(
    db: sqlite3.Connection,
    publish: Callable[[str, dict, str], object],
    now_ms: int,
) -> int:
    """Publish the unsent rows and return how many were published."""
    published = 0
    rows = db.execute(
        "SELECT id, type, payload FROM outbox"
        " WHERE sent_at_ms IS NULL AND try_at_ms <= ? ORDER BY id",
        (now_ms,),
    ).fetchall()
    for id, type, payload in rows:
        try:
            publish(type, json.loads(payload), f"outbox-{id}")
        except QueueUnreachable:
            raise  # Not this row's fault, and the rest would fail too.
        except Exception as error:
            db.execute(
                "UPDATE outbox SET attempts = attempts + 1,"
                " last_error = ?, try_at_ms = ? WHERE id = ?",
                (str(error), now_ms + RETRY_DELAY_MS, id),
            )
        else:
            db.execute(
                "UPDATE outbox SET sent_at_ms = ? WHERE id = ?", (now_ms, id)
            )
            published += 1
    return published


if __name__ == "__main__":
    db = sqlite3.connect(":memory:", isolation_level=None)
    db.executescript(SCHEMA)
    for text in ['{"order_id": 1001}', "not JSON", '{"order_id": 1003}']:
        db.execute(
            "INSERT INTO outbox (type, payload) VALUES ('send-receipt', ?)",
            (text,),
        )

    def publish(type: str, payload: dict, id: str) -> None:
        if payload["order_id"] == 0:
            raise QueueUnreachable("queue unreachable")
        print(f"published {id}: {payload}")

    try:
        print("published in this run:", relay(db, publish, now_ms=1_000))
    except ValueError as error:
        print("the relay stopped:", error)
    columns = "id, sent_at_ms, attempts, try_at_ms, last_error"
    for row in db.execute(f"SELECT {columns} FROM outbox"):
        print(row)
