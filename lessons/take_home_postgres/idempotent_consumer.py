"""An idempotent consumer on PostgreSQL, safe against concurrent duplicates."""

from .database import DB, in_transaction, transaction
from .job_queue import JobRow
from .orders import Order

SCHEMA = """
CREATE TABLE loyalty (
    customer_id bigint PRIMARY KEY,
    points      bigint NOT NULL
);
CREATE TABLE processed_messages (
    message_id   text PRIMARY KEY,
    processed_at timestamptz NOT NULL DEFAULT now()
);
"""

KOBO_PER_POINT = 10_000


def credit_points(db: DB, job: JobRow) -> None:
    """Add an order's points on the first delivery, and skip duplicates."""
    with transaction(db):
        if mark_processed(db, job.id):
            add_points(db, job.payload)


def mark_processed(db: DB, message_id: str) -> bool:
    """Record a message ID. Return False if it was already recorded.

    Call this first in the transaction that has the effect. A concurrent duplicate waits
    here until that transaction ends. It then skips the message after a commit, or takes
    over after a rollback. Raises ValueError outside a transaction.
    """
    if db.autocommit and not in_transaction(db):  # a failed effect would be skipped
        raise ValueError("call mark_processed inside `with transaction(db):`")
    inserted = db.execute(
        """
        INSERT INTO processed_messages (message_id) VALUES (%s)
        ON CONFLICT DO NOTHING RETURNING message_id
        """,
        (message_id,),
    )
    return inserted.fetchone() is not None


def add_points(db: DB, order: Order) -> None:
    """Add an order's points, and open the customer's account if there is none."""
    # This is one statement, so that two workers can't lose an update.
    db.execute(
        """
        INSERT INTO loyalty (customer_id, points) VALUES (%s, %s)
        ON CONFLICT (customer_id)
        DO UPDATE SET points = loyalty.points + excluded.points
        """,
        (order["customer_id"], points_for(order)),
    )


def points_for(order: Order) -> int:
    """Return one point for every full 100 naira. A naira is 100 kobo."""
    return order["total_kobo"] // KOBO_PER_POINT
