import pytest

from lessons.reference.idempotent_consumer import (
    SCHEMA,
    UnknownCustomer,
    idempotent_credit,
    naive_credit,
    points_for,
)
from lessons.reference.job_queue import Job


def payment(id, customer_id):
    return Job(id, "credit-points", {"customer_id": customer_id, "total_kobo": 2_042_500}, run_at_ms=0)


MESSAGE = payment("order-1001-paid", customer_id=7)


@pytest.fixture(autouse=True)
def accounts(db):
    db.executescript(SCHEMA + "INSERT INTO loyalty VALUES (7, 0), (8, 0);")


def balances(db):
    return dict(db.execute("SELECT customer_id, points FROM loyalty"))


def test_points_are_rounded_down():
    assert [points_for(kobo) for kobo in (9_999, 10_000, 19_999)] == [0, 1, 1]


def test_naive_consumer_credits_a_duplicate(db):
    assert [naive_credit(db, MESSAGE) for _ in range(2)] == ["credited", "credited"]
    assert balances(db) == {7: 408, 8: 0}


def test_idempotent_consumer_skips_a_duplicate(db):
    assert [idempotent_credit(db, MESSAGE) for _ in range(2)] == ["credited", "duplicate, skipped"]
    assert balances(db) == {7: 204, 8: 0}
    assert db.execute("SELECT message_id FROM processed_messages").fetchall() == [("order-1001-paid",)]


def test_identical_order_with_a_new_id_is_credited(db):
    idempotent_credit(db, MESSAGE)
    idempotent_credit(db, payment("order-1002-paid", customer_id=7))
    assert balances(db)[7] == 408


def test_failed_credit_is_not_recorded_as_processed(db):
    message = payment("order-1003-paid", customer_id=9)
    with pytest.raises(UnknownCustomer):
        idempotent_credit(db, message)
    db.execute("INSERT INTO loyalty VALUES (9, 0)")
    assert idempotent_credit(db, message) == "credited"
