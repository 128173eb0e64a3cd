"""A transactional outbox on PostgreSQL, with a relay that you can run in parallel."""

import json
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Mapping
from typing import Any

from psycopg import Connection
from psycopg.pq import TransactionStatus
from psycopg.rows import tuple_row
from psycopg.types.json import Jsonb

SCHEMA = """
CREATE TABLE outbox (
    id         bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    type       text NOT NULL,
    payload    jsonb NOT NULL,
    try_at     timestamptz NOT NULL DEFAULT now(),
    failures   integer NOT NULL DEFAULT 0,
    last_error text,
    parked     boolean NOT NULL DEFAULT false,  -- out of attempts: alert on these
    sent_at    timestamptz                      -- delete sent rows after a few days
);
CREATE INDEX outbox_unsent ON outbox (id) WHERE sent_at IS NULL AND NOT parked;
"""

Publish = Callable[[str, dict[str, Any], str], object]
"""Takes a message's type, payload and ID, like a queue's `enqueue`. It must return only
once the queue has accepted the message, and raise otherwise.

An ID is unique only within this table. If several outboxes feed one queue or consumer,
add a prefix for each, or their messages will be dropped as duplicates."""


class QueueUnreachable(ConnectionError):
    """Raise this from `publish` if the queue is down. No message loses an attempt."""


def add_message(db: Connection[Any], type: str, payload: Mapping[str, Any]) -> int:
    """Save a message and return its row ID. Call this inside your own transaction."""
    [(id,)] = db.cursor(row_factory=tuple_row).execute(
        "INSERT INTO outbox (type, payload) VALUES (%s, %s) RETURNING id",
        (type, Jsonb(dict(payload))),
    )
    return int(id)


def relay_batch(
    db: Connection[Any], publish: Publish, batch_size: int = 100, max_attempts: int = 10
) -> int:
    """Publish a batch of unsent messages and return how many succeeded.

    A message that `publish` rejects is retried with backoff, then parked. The others
    carry on, so messages can be published out of order.

    If the relay dies or `publish` raises QueueUnreachable, the whole batch is published
    again under the same IDs, so consumers must be idempotent. Raises ValueError
    without autocommit.
    """
    _require_autocommit(db)
    sent = []
    with db.transaction():
        # Other relays skip these rows until this transaction ends.
        rows = db.cursor(row_factory=tuple_row).execute(
            """
            SELECT id, type, payload::text FROM outbox
            WHERE sent_at IS NULL AND NOT parked AND try_at <= now()
            ORDER BY id LIMIT %s
            FOR UPDATE SKIP LOCKED
            """,
            (batch_size,),
        )
        for id, type, text in rows:
            try:
                payload = json.loads(text)  # here, so that it can fail only this row
                with db.transaction():  # a savepoint, in case `publish` uses `db` too
                    _require_done(db, publish(type, payload, f"outbox-{id}"))
                    sent.append(id)
                if id not in sent:  # the block swallows psycopg.Rollback
                    raise RuntimeError("publish rolled back")
            except QueueUnreachable:
                raise
            except Exception as error:
                _record_failure(db, id, error, max_attempts)
        db.execute("UPDATE outbox SET sent_at = now() WHERE id = ANY(%s)", (sent,))
    return len(sent)


def requeue(db: Connection[Any], id: int) -> bool:
    """Give a parked row a new set of attempts. Return False if it isn't parked."""
    _require_autocommit(db)
    updated = db.execute(
        """
        UPDATE outbox SET parked = false, failures = 0, try_at = now()
        WHERE id = %s AND parked RETURNING id
        """,
        (id,),
    )
    return updated.fetchone() is not None


def _require_autocommit(db: Connection[Any]) -> None:
    if not db.autocommit:  # our changes could join a transaction that never commits
        raise ValueError("a relay's connection needs autocommit=True")


def _require_done(db: Connection[Any], result: object) -> None:
    """Raise if `publish` returned normally, but can't have done its work."""
    if isinstance(result, Awaitable | Generator | AsyncGenerator):
        raise TypeError("publish must not be async or a generator")
    if db.info.transaction_status == TransactionStatus.INERROR:
        raise RuntimeError("publish caught a database error")


def _record_failure(
    db: Connection[Any], id: int, error: Exception, max_attempts: int
) -> None:
    # The delay doubles from 1 s to 64 s.
    db.execute(
        """
        UPDATE outbox
        SET failures = failures + 1, parked = failures + 1 >= %s, last_error = %s,
            try_at = clock_timestamp() + 2 ^ least(failures, 6) * interval '1 second'
        WHERE id = %s
        """,
        (max_attempts, _storable(f"{type(error).__name__}: {error}"), id),
    )


def _storable(text: str) -> str:
    """Escape NULs and lone surrogates, which a text column can't hold."""
    return text.encode(errors="backslashreplace").decode().replace("\0", r"\x00")
