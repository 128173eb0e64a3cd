"""The README's webhook handler ships an order once, and raises if a payment needs a person."""

import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from lessons.catalog.excerpts import read_source
from lessons.take_home_postgres import orders, outbox, shop
from tests.lessons.take_home_postgres import carts

README = read_source("take_home_postgres/README.md")
CODE = re.search(r"## Take real payments.+?```python\n(.+?)```", README, re.DOTALL)[1]
STORE_SESSION = re.search(r"## Take real payments.+?```sql\n(.+?)```", README, re.DOTALL)[1]
ORDER = {"order_id": 1001, "customer_id": 7, "email": "ada@example.com", "total_kobo": 2_042_500}
SESSION = {
    "id": "cs_1",
    "payment_status": "paid",
    "currency": "ngn",
    "amount_total": 2_042_500,
    "metadata": {"order_id": "1001", "customer_id": "7"},
}
FULL_CART = (2_042_500, 1001, "cs_1")
EMPTY_CART = (0, None, None)


@pytest.fixture
def db(open_db):
    db = open_db()
    db.execute(shop.SCHEMA + carts.SCHEMA)
    db.execute("INSERT INTO carts VALUES (7, %s, %s, %s)", FULL_CART)
    orders.save_if_new(db, ORDER)
    return db


def deliver(db, type="checkout.session.completed", **changes):
    names = {}
    exec(carts.fill_in(CODE).replace("from shop.", "from lessons.take_home_postgres."), names)
    names["handle_verified_event"](db, {"type": type, "data": {"object": SESSION | changes}})


def cart(db):
    return db.execute("SELECT total_kobo, order_id, session_id FROM carts").fetchone()


def failed_payments(db):
    return [order_id for (order_id,) in db.execute("SELECT order_id FROM failed_payments")]


def events(db):
    return [payload for (payload,) in db.execute("SELECT payload FROM outbox")]


def test_event_that_comes_twice_ships_once(db):
    deliver(db)
    deliver(db)

    assert events(db) == [ORDER]


def test_events_that_come_at_once_ship_once(db, open_db):
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(deliver, [open_db() for _ in range(8)]))

    assert (events(db), cart(db)) == ([ORDER], EMPTY_CART)


def test_event_that_comes_again_after_the_outbox_is_cleaned_ships_nothing(db):
    deliver(db)
    db.execute("UPDATE outbox SET sent_at = now() - interval '30 days'")
    assert outbox.delete_sent(db) == 1

    deliver(db)

    assert events(db) == []


def test_delayed_payment_ships_when_it_succeeds_even_if_its_first_event_comes_late(db):
    deliver(db, payment_status="unpaid")
    deliver(db, "checkout.session.expired")
    assert events(db) == []

    deliver(db, "checkout.session.async_payment_succeeded")
    deliver(db, payment_status="unpaid")

    assert events(db) == [ORDER]
    assert orders.is_paid(db, ORDER)


@pytest.mark.parametrize("payment_status", ["paid", "unpaid"])
def test_cart_is_emptied_when_its_session_completes_so_that_it_cannot_be_paid_for_again(db, payment_status):
    deliver(db, payment_status=payment_status)

    assert (cart(db), failed_payments(db)) == (EMPTY_CART, [])


def test_late_event_leaves_the_customers_next_cart_alone(db):
    deliver(db, payment_status="unpaid")
    db.execute("UPDATE carts SET total_kobo = 500, order_id = 1002, session_id = 'cs_2'")

    deliver(db, "checkout.session.async_payment_succeeded")

    assert (events(db), cart(db)) == ([ORDER], (500, 1002, "cs_2"))


def test_cart_is_kept_when_its_session_expires(db):
    deliver(db, "checkout.session.expired", payment_status="unpaid")

    assert (cart(db), failed_payments(db)) == (FULL_CART, [])


def test_delayed_payment_that_fails_is_reported_and_ships_nothing(db):
    for _ in range(2):
        deliver(db, "checkout.session.async_payment_failed", payment_status="unpaid")

    assert (cart(db), failed_payments(db)) == (EMPTY_CART, [1001])
    assert (events(db), orders.is_paid(db, ORDER)) == ([], False)


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"metadata": {"order_id": "1002", "customer_id": "7"}}, "order 1002 .* has no row"),
        ({"metadata": {"order_id": "1001", "customer_id": "8"}}, "customer_id is 8"),
        ({"amount_total": 100}, "total_kobo is 100"),
        ({"currency": "idr"}, "currency of cs_1 is idr"),
        ({"metadata": {}}, "metadata of cs_1"),
        ({"metadata": None}, "metadata of cs_1"),
        ({"metadata": {"order_id": "1001"}}, "metadata of cs_1"),
        ({"metadata": {"order_id": "A-17", "customer_id": "7"}}, "metadata of cs_1"),
    ],
)
def test_payment_that_does_not_match_its_order_is_an_error_and_ships_nothing(db, changes, message):
    with pytest.raises(orders.InvalidOrder, match=message):
        deliver(db, **changes)

    assert (events(db), orders.is_paid(db, ORDER)) == ([], False)


def test_second_payment_for_an_order_is_an_error(db):
    deliver(db)

    with pytest.raises(orders.InvalidOrder, match="already paid, but not by cs_2"):
        deliver(db, id="cs_2")

    assert events(db) == [ORDER]


def store_session(db, old, new):
    return db.execute(STORE_SESSION, {"order_id": 1001, "old_session_id": old, "new_session_id": new}).rowcount


@pytest.mark.parametrize("old", [None, "cs_expired"])
def test_only_one_of_several_tabs_stores_its_session(db, open_db, old):
    db.execute("UPDATE carts SET session_id = %s", (old,))
    tabs = {f"cs_tab_{number}": open_db() for number in range(4)}
    with ThreadPoolExecutor(4) as pool:
        stored = list(pool.map(lambda new: store_session(tabs[new], old, new), tabs))

    assert sorted(stored) == [0, 0, 0, 1]
    assert cart(db)[2] == f"cs_tab_{stored.index(1)}"


def test_session_is_not_stored_in_a_cart_that_was_paid_for_meanwhile(db):
    deliver(db)

    assert (store_session(db, None, "cs_2"), cart(db)) == (0, EMPTY_CART)
