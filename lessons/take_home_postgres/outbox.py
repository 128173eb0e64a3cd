"""A transactional outbox on PostgreSQL, with a relay that you can run in parallel."""

import json
import logging
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Mapping
from concurrent.futures import Future
from typing import Any, NamedTuple

from psycopg import Connection, OperationalError
from psycopg.pq import TransactionStatus
from psycopg.rows import class_row, tuple_row
from psycopg.types.json import Jsonb

SENT_INDEX = "CREATE INDEX outbox_sent ON outbox (sent_at) WHERE sent_at IS NOT NULL;"
SCHEMA = f"""
CREATE TABLE outbox (
    id         bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id   text NOT NULL UNIQUE,
    type       text NOT NULL,
    payload    jsonb NOT NULL,
    try_at     timestamptz NOT NULL DEFAULT now(),
    failures   integer NOT NULL DEFAULT 0,
    last_error text,
    parked     boolean NOT NULL DEFAULT false,  -- out of attempts: alert on these
    sent_at    timestamptz                      -- `delete_sent` removes old rows
);
CREATE INDEX outbox_unsent ON outbox (id) WHERE sent_at IS NULL AND NOT parked;
{SENT_INDEX}
"""

Publish = Callable[[str, dict[str, Any], str], object]
"""Takes an event's type, payload and ID, like a queue's `enqueue`. It must return only
once the queue has accepted the event, and raise otherwise."""

logger = logging.getLogger(__name__)


class QueueUnreachable(ConnectionError):
    """Raise this from `publish` if the queue is down. No event loses an attempt."""


class _Row(NamedTuple):
    id: int
    event_id: str
    type: str
    payload: str  # JSON


def add_to_outbox(
    db: Connection[Any], type: str, payload: Mapping[str, Any], event_id: str
) -> int:
    """Save an event and return its row ID. Call this inside your own transaction.

    Build `event_id` from what happened, as in "order-1001-paid". It becomes the job's
    ID. If several outboxes feed one queue or consumer, their IDs must differ too, or
    their events will be dropped as duplicates.

    Raises psycopg.IntegrityError for a repeated ID, but only until `delete_sent` has
    deleted the first event. Let your own data decide whether an event is new. Raises
    ValueError or TypeError unless JSON can hold the payload unchanged.
    """
    [(id,)] = db.cursor(row_factory=tuple_row).execute(
        "INSERT INTO outbox (event_id, type, payload) VALUES (%s, %s, %s) RETURNING id",
        (event_id, type, _to_jsonb(payload)),
    )
    return int(id)


def relay_batch(
    db: Connection[Any], publish: Publish, batch_size: int = 100, max_attempts: int = 25
) -> int:
    """Publish up to `batch_size` unsent events and return how many succeeded.

    Each event has its own transaction. If the relay is interrupted, only the event
    that it was publishing is repeated, under the same ID, so consumers must still be
    idempotent.

    An event that `publish` rejects is retried with backoff, by default for 13 hours,
    and then parked. The others carry on, so events can be published out of order.

    A connection error from `publish` ends the batch and is raised again. It counts
    against the event, which may have caused it, unless it is QueueUnreachable.
    Raises ValueError without autocommit, or for a limit below 1.

    A failure is only counted if the relay and its connection survive it. An event that
    kills the relay, or whose publish outlasts `idle_in_transaction_session_timeout`, is
    never parked, and blocks the rows behind it. Give `publish` a timeout shorter than
    the idle timeout, and alert when the oldest unsent row is long past its `try_at`. To
    park it by hand, run `UPDATE outbox SET parked = true WHERE id = ...`. Once you
    have fixed the cause, `requeue` gives a parked event back to the relay.
    """
    _require_autocommit(db)
    if batch_size < 1 or max_attempts < 1:
        raise ValueError("batch_size and max_attempts must be at least 1")
    sent = 0
    for _ in range(batch_size):
        with db.transaction():
            # New events go first, or a pile of retries could hold them up for minutes.
            row = _lock_next_row(db, retry=False) or _lock_next_row(db, retry=True)
            if row is None:
                break
            error = _try_publish(db, publish, row)
            if error is None:
                db.execute("UPDATE outbox SET sent_at = now() WHERE id = %s", (row.id,))
                sent += 1
            else:
                _record_failure(db, row.id, error, max_attempts)
        if isinstance(error, ConnectionError | OperationalError):
            raise error  # the next event would probably fail in the same way
    return sent


def has_new_events(db: Connection[Any]) -> bool:
    """Return whether an event is waiting for its first attempt, and no relay has it."""
    _require_autocommit(db)
    return _lock_next_row(db, retry=False) is not None


def delete_sent(db: Connection[Any], keep_days: int = 7) -> int:
    """Delete up to 1,000 rows that were sent over `keep_days` ago. Return how many."""
    _require_autocommit(db)
    deleted = db.execute(
        """
        DELETE FROM outbox WHERE id = ANY(ARRAY(
            SELECT id FROM outbox WHERE sent_at < now() - %s * interval '1 day'
            ORDER BY sent_at LIMIT 1000
            FOR UPDATE SKIP LOCKED
        ))
        """,
        (keep_days,),
    )
    return deleted.rowcount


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


def _lock_next_row(db: Connection[Any], retry: bool) -> _Row | None:
    # Other relays skip this row until the transaction ends.
    query = """
        SELECT id, event_id, type, payload::text FROM outbox
        WHERE sent_at IS NULL AND NOT parked AND try_at <= now()
            AND (failures > 0) = %s
        ORDER BY id LIMIT 1
        FOR UPDATE SKIP LOCKED
    """
    return db.cursor(row_factory=class_row(_Row)).execute(query, (retry,)).fetchone()


def _try_publish(db: Connection[Any], publish: Publish, row: _Row) -> Exception | None:
    """Publish an event. Return None, or the error to count against the event."""
    try:
        payload = json.loads(row.payload)  # here, so that it can fail only this row
        with db.transaction():  # a savepoint, in case `publish` uses `db` too
            result = publish(row.type, payload, row.event_id)
            if isinstance(result, Awaitable | Generator | AsyncGenerator | Future):
                raise TypeError("publish must not be async or a generator")
            if db.info.transaction_status == TransactionStatus.INERROR:
                raise RuntimeError("publish caught a database error")
            return None
    except QueueUnreachable:
        raise
    except Exception as error:
        return error
    return RuntimeError("publish rolled back")  # the block swallows psycopg.Rollback


def _record_failure(
    db: Connection[Any], id: int, error: Exception, max_attempts: int
) -> None:
    text = _storable(error_text(error), db.info.encoding)
    # The delay doubles from 1 s to one hour.
    [(event_id, parked)] = db.cursor(row_factory=tuple_row).execute(
        """
        UPDATE outbox
        SET failures = failures + 1, parked = failures + 1 >= %s, last_error = %s,
            try_at = clock_timestamp()
                + least(2 ^ least(failures, 12), 3600) * interval '1 second'
        WHERE id = %s RETURNING event_id, parked
        """,
        (max_attempts, text, id),
    )
    outcome = "parked" if parked else "will be retried"
    logger.warning("%s: not published (%s), %s", event_id, text, outcome)


def error_text(error: Exception) -> str:
    """Return an error's class and message, or only its class if `__str__` fails."""
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:
        return type(error).__name__


def _to_jsonb(payload: Mapping[str, Any]) -> Jsonb:
    """Refuse a payload that would arrive changed, as {5: (1, 2)} would."""
    fields = dict(payload)
    if json.loads(json.dumps(fields, allow_nan=False)) != fields:
        raise ValueError("JSON would change the payload: use lists and string keys")
    return Jsonb(fields)


def _storable(text: str, encoding: str) -> str:
    """Escape what a text column can't hold: NULs, and anything outside `encoding`."""
    encoded = text.encode(encoding, errors="backslashreplace")
    return encoded.decode(encoding).replace("\0", r"\x00")
