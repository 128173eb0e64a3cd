"""Test a handler by delivering the same message several times."""

# mypy: allow-untyped-defs, allow-untyped-calls

import sqlite3

from lessons.reference.idempotent_consumer import SCHEMA, credit_points
from lessons.reference.job_queue import Job


def test_three_deliveries_credit_the_points_once():
    db = sqlite3.connect(":memory:", isolation_level=None)
    db.executescript(SCHEMA)
    db.execute("INSERT INTO loyalty VALUES (7, 0)")
    order = {"customer_id": 7, "total_kobo": 2_042_500}
    job = Job("order-1001-paid", "order-paid", order, run_at_ms=0)

    for _ in range(3):
        credit_points(db, job)

    assert db.execute("SELECT points FROM loyalty").fetchone() == (204,)
    db.close()
