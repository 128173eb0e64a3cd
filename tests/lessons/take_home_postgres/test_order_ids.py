"""A checkout that follows the README's rules for an order's ID charges and ships each order once."""

import secrets
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import pytest

from lessons.catalog.excerpts import read_source
from lessons.take_home_postgres import admin, shop
from lessons.take_home_postgres.charge_attempts import Declined
from tests.lessons.take_home_postgres import carts


class Card:
    """A client of a provider that, like Stripe, repeats the first response to a key."""

    def __init__(self):
        self.has_funds = True
        self.responses = {}  # whether the card was charged, by key
        self.before_response = lambda: None

    @property
    def charges(self):
        return sum(self.responses.values())

    def charge(self, order, idempotency_key):
        was_charged = self.responses.setdefault(idempotency_key, self.has_funds)
        self.before_response()
        if not was_charged:
            raise Declined


@pytest.fixture
def db(open_db):
    db = open_db()
    db.execute(shop.SCHEMA + carts.SCHEMA)
    db.execute("INSERT INTO carts VALUES (7, 0)")
    return db


@pytest.fixture
def card():
    return Card()


def show_checkout(db):
    """Put the same items in the cart every time, and return its order."""
    update = "UPDATE carts SET total_kobo = 500, order_id = coalesce(order_id, %s) RETURNING order_id"
    [(order_id,)] = db.execute(update, (secrets.randbits(49),))
    return {"order_id": order_id, "customer_id": 7, "email": "ada@example.com", "total_kobo": 500}


def click_pay(db, card, order):
    shop.pay(db, card, order)
    db.execute(carts.EMPTY_CART, (order["order_id"],))


def count_shipped(db):
    return db.execute("SELECT count(*) FROM outbox").fetchone()[0]


def time_out():
    raise TimeoutError


def test_readme_leaves_no_blank_that_the_tests_cannot_fill_with_sql():
    readme = read_source("take_home_postgres/README.md")

    assert carts.ONLY_A_DOCSTRING.findall(readme) == list(carts.BLANKS)


def test_two_tabs_that_pay_at_once_charge_once_without_a_lock(db, open_db, card):
    card.before_response = Barrier(2, timeout=30).wait

    with ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda db: click_pay(db, card, show_checkout(db)), [db, open_db()]))

    assert (card.charges, count_shipped(db)) == (1, 1)


@pytest.mark.parametrize(("check_out", "orders"), [(click_pay, 2), (shop.pay, 1)])
def test_identical_second_order_ships_only_if_the_first_orders_id_was_dropped(db, card, check_out, orders):
    check_out(db, card, show_checkout(db))
    check_out(db, card, show_checkout(db))

    assert (card.charges, count_shipped(db)) == (orders, orders)


@pytest.mark.parametrize("is_resolved", [False, True])
def test_click_after_a_timeout_does_not_charge_again(db, card, is_resolved):
    order = show_checkout(db)
    card.before_response = time_out
    with pytest.raises(TimeoutError):
        click_pay(db, card, order)
    if is_resolved:
        db.execute("UPDATE charge_attempts SET began_at = began_at - interval '1 hour'")
        admin.resolve(db, order["order_id"], was_charged=True)

    card.before_response = lambda: None
    click_pay(db, card, show_checkout(db))

    assert (card.charges, count_shipped(db)) == (1, 1)


def test_declined_order_can_be_paid_only_once_the_provider_forgets_its_key(db, card):
    for card.has_funds in (False, True):
        with pytest.raises(Declined):
            click_pay(db, card, show_checkout(db))
    assert (card.charges, count_shipped(db)) == (0, 0)

    card.responses.clear()
    click_pay(db, card, show_checkout(db))

    assert (card.charges, count_shipped(db)) == (1, 1)
