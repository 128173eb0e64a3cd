"""An outbox relay that can run in parallel and survive bad messages.

Checkout doesn't change: use `add_to_outbox` from outbox.py with the schema below.
The relay adds three things:

- It claims a batch of rows for a limited time, so that other relays skip them. If it
  crashes, the claim expires and the unsent rows are published under the same IDs.
- It retries a rejected message with backoff, while the other messages carry on. As a
  result, messages can be published out of order, even with a single relay.
- It parks a message that keeps failing. Parked rows are the outbox's dead letters.

No transaction is open during a publish, so a slow queue never blocks checkout.
"""

import json
from dataclasses import dataclass

from .backoff import Backoff, exponential_backoff
from .checks import SyncQueue
from .database import DB, require_autocommit, require_idle, transaction
from .outbox import Broker, QueueUnreachable

SCHEMA = """
CREATE TABLE outbox (
    id               INTEGER PRIMARY KEY AUTOINCREMENT,
    event_id         TEXT NOT NULL UNIQUE,
    type             TEXT NOT NULL,
    payload          TEXT NOT NULL,               -- JSON
    claimed_until_ms INTEGER NOT NULL DEFAULT 0,  -- when a relay's claim expires
    try_at_ms        INTEGER NOT NULL DEFAULT 0,  -- earliest time for a retry
    attempts         INTEGER NOT NULL DEFAULT 0,
    last_error       TEXT,
    parked_at_ms     INTEGER,                     -- set after the last attempt
    sent_at          TEXT                         -- NULL until published
);
CREATE INDEX unsent ON outbox (id) WHERE sent_at IS NULL;
CREATE INDEX parked ON outbox (parked_at_ms) WHERE parked_at_ms IS NOT NULL;
"""

DEFAULT_BACKOFF = exponential_backoff(base_ms=1_000, cap_ms=3_600_000)


@dataclass(frozen=True)
class OutboxRow:
    """A claimed row.

    Each claim on a row expires later than the previous one, so `claimed_until_ms`
    identifies the claim. Updates check it to avoid undoing another relay's work.
    """

    id: int
    event_id: str
    type: str
    payload: str  # JSON
    attempts: int
    claimed_until_ms: int


@dataclass(frozen=True)
class ParkedStats:
    """The number of parked rows, and how long they have been parked."""

    count: int
    since_ms: int | None  # when the oldest one was parked


def relay(
    db: DB,
    queue: Broker,
    now_ms: int,
    *,
    batch_size: int = 100,
    claim_ms: int = 60_000,
    backoff: Backoff = DEFAULT_BACKOFF,
    max_attempts: int = 25,
) -> int:
    """Publish a batch of unsent messages and return how many succeeded.

    `claim_ms` must be longer than a batch takes, or another relay will repeat it.
    A rejected message is retried with backoff, by default for 13 hours. It is parked
    after `max_attempts`.

    A ConnectionError ends the run and is raised again. It counts against the message,
    which may have caused it, unless it is QueueUnreachable.

    A failure is only counted if the relay survives it and still holds the claim. A
    message that kills the relay, or whose publish hangs, is never parked, and blocks
    the rows behind it in its batch. Give `enqueue` a timeout, and alert when the oldest
    row that is neither sent nor parked stays the same for minutes. To park it by hand,
    run `UPDATE outbox SET parked_at_ms = unixepoch() * 1000 WHERE id = ...`.
    """
    queue = SyncQueue(queue)
    published = 0
    rows = claim_rows(db, now_ms, batch_size, claim_ms)
    for index, row in enumerate(rows):
        try:
            queue.enqueue(row.type, json.loads(row.payload), row.event_id)
        except QueueUnreachable:
            release_rows(db, rows[index:])
            raise
        except Exception as error:
            attempt = row.attempts + 1
            if attempt >= max_attempts:
                park(db, row, str(error), now_ms)
            else:
                schedule_retry(db, row, str(error), now_ms + backoff(attempt))
            if isinstance(error, ConnectionError):  # the rest would probably fail too
                release_rows(db, rows[index + 1 :])
                raise
        else:
            mark_row_sent(db, row, now_ms)
            published += 1
    return published


def claim_rows(db: DB, now_ms: int, batch_size: int, claim_ms: int) -> list[OutboxRow]:
    """Reserve the oldest rows that are ready for `claim_ms`, and return them."""
    if batch_size < 1 or claim_ms < 1:
        raise ValueError("batch_size and claim_ms must be 1 or more")
    require_idle(db)  # or it could publish a row that is later rolled back
    with transaction(db):
        rows = db.execute(
            """
            UPDATE outbox SET claimed_until_ms = :now_ms + :claim_ms
            WHERE id IN (
                SELECT id FROM outbox
                WHERE sent_at IS NULL AND parked_at_ms IS NULL
                    AND claimed_until_ms <= :now_ms AND try_at_ms <= :now_ms
                ORDER BY id
                LIMIT :batch_size
            )
            RETURNING id, event_id, type, payload, attempts, claimed_until_ms
            """,
            {"now_ms": now_ms, "claim_ms": claim_ms, "batch_size": batch_size},
        ).fetchall()
    # RETURNING doesn't guarantee any order.
    return sorted((OutboxRow(*row) for row in rows), key=lambda row: row.id)


def mark_row_sent(db: DB, row: OutboxRow, now_ms: int) -> None:
    """Record that a row was published, unless another relay already has."""
    db.execute(
        """
        UPDATE outbox
        SET sent_at = datetime(? / 1000, 'unixepoch'), attempts = attempts + 1
        WHERE id = ? AND sent_at IS NULL
        """,
        (now_ms, row.id),
    )


def schedule_retry(db: DB, row: OutboxRow, error: str, try_at_ms: int) -> None:
    """Record a failed attempt and release the row for a retry at `try_at_ms`."""
    db.execute(
        """
        UPDATE outbox
        SET attempts = attempts + 1, last_error = ?, try_at_ms = ?,
            claimed_until_ms = 0
        WHERE id = ? AND claimed_until_ms = ?
        """,
        (error, try_at_ms, row.id, row.claimed_until_ms),
    )


def park(db: DB, row: OutboxRow, error: str, now_ms: int) -> None:
    """Stop retrying a row until an operator requeues or discards it."""
    db.execute(
        """
        UPDATE outbox
        SET parked_at_ms = ?, attempts = attempts + 1, last_error = ?,
            claimed_until_ms = 0
        WHERE id = ? AND claimed_until_ms = ?
        """,
        (now_ms, error, row.id, row.claimed_until_ms),
    )


def release_rows(db: DB, rows: list[OutboxRow]) -> None:
    """Give up the claim on unpublished rows, so that the next run can take them."""
    with transaction(db):
        for row in rows:
            db.execute(
                """
                UPDATE outbox SET claimed_until_ms = 0
                WHERE id = ? AND claimed_until_ms = ?
                """,
                (row.id, row.claimed_until_ms),
            )


def parked_stats(db: DB) -> ParkedStats:
    """Count the parked messages. Alert when there are any."""
    [(count, since_ms)] = db.execute(
        "SELECT count(*), min(parked_at_ms) FROM outbox WHERE parked_at_ms IS NOT NULL"
    )
    return ParkedStats(count, since_ms)


def requeue(db: DB, id: int) -> bool:
    """Retry a parked message from attempt 1. Returns False if it isn't parked."""
    require_autocommit(db)
    updated = db.execute(
        """
        UPDATE outbox SET parked_at_ms = NULL, attempts = 0, try_at_ms = 0
        WHERE id = ? AND parked_at_ms IS NOT NULL
        """,
        (id,),
    )
    return updated.rowcount == 1


def discard(db: DB, id: int) -> bool:
    """Delete a parked message. Returns False if it isn't parked."""
    require_autocommit(db)
    deleted = db.execute(
        "DELETE FROM outbox WHERE id = ? AND parked_at_ms IS NOT NULL", (id,)
    )
    return deleted.rowcount == 1


def delete_sent(db: DB, sent_before_ms: int) -> int:
    """Delete rows that were published before the given time, and return how many."""
    require_autocommit(db)
    deleted = db.execute(
        "DELETE FROM outbox WHERE sent_at < datetime(? / 1000, 'unixepoch')",
        (sent_before_ms,),
    )
    return deleted.rowcount
