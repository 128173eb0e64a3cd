"""A colleague's `add_points`, which replaces the one in shop.py in round 5.

It loses updates on purpose, so that the round opens with a race.
"""

import sqlite3

from lessons.build_it.shop import Order, points_for


def add_points(db: sqlite3.Connection, order: Order) -> None:
    """Add the order's points, up to a balance of 250."""
    customer_id = order["customer_id"]
    cursor = db.cursor()
    cursor.row_factory = None  # Always return tuples.
    sql = "SELECT points FROM loyalty WHERE customer_id = ?"
    cursor.execute(sql, [customer_id])
    balance = cursor.fetchone()[0]
    balance = min(balance + points_for(order), 250)
    sql = "UPDATE loyalty SET points = ? WHERE customer_id = ?"
    db.execute(sql, [balance, customer_id])
