"""An idempotent consumer on PostgreSQL, safe against concurrent duplicates."""

from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from typing import Any

from psycopg import Connection
from psycopg.pq import TransactionStatus

SCHEMA = """
CREATE TABLE processed_messages (
    message_id   text PRIMARY KEY,
    processed_at timestamptz NOT NULL DEFAULT now()
);
"""


def process_once(
    db: Connection[Any], consumer: str, event_id: str, handle: Callable[[], object]
) -> bool:
    """Call `handle` unless `consumer` has already processed the event.

    Return whether it was called. Ack the message either way, but not if this raises.
    `consumer` names the handler, such as "loyalty", and is the same in every process.
    The recorded ID joins the two, as in "order-1001-paid:loyalty", so consumers of the
    same event can share the table.

    `handle` must write through `db`, so that its changes and the processed-message
    record commit together. A call to another service needs an idempotency key instead.
    To recover from a database error, `handle` needs its own `with db.transaction():`.

    Raises ValueError without autocommit, TypeError if `handle` is async or a generator,
    and RuntimeError if `handle` aborted the transaction without raising an error.
    """
    if not db.autocommit:  # the block below could be a savepoint that never commits
        raise ValueError("a consumer's connection needs autocommit=True")
    message_id = f"{event_id}:{consumer}"
    with db.transaction():
        if not mark_processed(db, message_id):
            return False
        if isinstance(handle(), Awaitable | Generator | AsyncGenerator):
            raise TypeError("handle must be a plain function, not async or a generator")
        # After an error, even a caught one, PostgreSQL turns COMMIT into ROLLBACK.
        if db.info.transaction_status == TransactionStatus.INTRANS:
            return True
    # This line is also reached if `handle` raised psycopg.Rollback.
    raise RuntimeError(f"the handler aborted the transaction for {message_id}")


def mark_processed(db: Connection[Any], message_id: str) -> bool:
    """Record a message ID. Return False if it was already recorded.

    Call this first in the transaction that has the effect. A concurrent duplicate waits
    here until that transaction ends. It then skips the message after a commit, or takes
    over after a rollback.
    """
    inserted = db.execute(
        """
        INSERT INTO processed_messages (message_id) VALUES (%s)
        ON CONFLICT DO NOTHING RETURNING message_id
        """,
        (message_id,),
    )
    return inserted.fetchone() is not None
