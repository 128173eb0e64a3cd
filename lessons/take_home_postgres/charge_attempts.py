"""The calls to the card provider whose outcome the shop doesn't know yet.

No transaction covers both the provider and this database, so a crash can leave an order
charged but unpaid. A row that is saved before each call makes that order easy to find.
Each call has its own row, because a decline says nothing about an earlier call: the
provider may have forgotten the key since.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta

from psycopg.rows import tuple_row

from .database import DB

SCHEMA = """
CREATE TABLE charge_attempts (
    order_id bigint NOT NULL,
    id       bigint GENERATED ALWAYS AS IDENTITY,
    began_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (order_id, id)
);
"""
IS_OLD = "began_at < now() - interval '5 minutes'"  # as in the README's alert
KEY_LIFETIME = timedelta(hours=23)  # a little less than your provider remembers a key


class Declined(Exception):
    """A card client raises this if it is certain that its call charged nothing.

    Stripe repeats a decline under the same key for at least 24 hours. Don't work around
    that with a new order ID, because another click may have charged the old one.
    """


class UnresolvedCharge(Exception):
    """An earlier call may have charged the card, and its key may be forgotten."""


@contextmanager
def charge_attempt(db: DB, order_id: int) -> Iterator[None]:
    """Record that a charge begins. Delete that record if the block raises Declined."""
    insert = "INSERT INTO charge_attempts (order_id) VALUES (%s) RETURNING id"
    [(id,)] = db.cursor(row_factory=tuple_row).execute(insert, (order_id,))
    try:
        yield
    except Declined:
        delete = "DELETE FROM charge_attempts WHERE order_id = %s AND id = %s"
        db.execute(delete, (order_id, id))
        raise


def has_old(db: DB, order_id: int) -> bool:
    """Return whether an order has an attempt that should have finished by now."""
    query = f"SELECT 1 FROM charge_attempts WHERE order_id = %s AND {IS_OLD}"
    return db.execute(query, (order_id,)).fetchone() is not None


def has_expired_key(db: DB, order_id: int) -> bool:
    """Return whether an order has an attempt that is older than KEY_LIFETIME."""
    query = """
        SELECT 1 FROM charge_attempts WHERE order_id = %s AND began_at < now() - %s
    """
    return db.execute(query, (order_id, KEY_LIFETIME)).fetchone() is not None


def delete_old(db: DB, order_id: int) -> None:
    """Delete an order's old attempts. A newer one may still charge the card."""
    query = f"DELETE FROM charge_attempts WHERE order_id = %s AND {IS_OLD}"
    db.execute(query, (order_id,))


def delete_all(db: DB, order_id: int) -> None:
    """Delete an order's attempts, in the transaction that marks it as paid."""
    db.execute("DELETE FROM charge_attempts WHERE order_id = %s", (order_id,))
