"""The README's checkout lets a declined customer pay, and never gives a new ID to an order that may be charged."""

import re
from unittest.mock import Mock

import pytest

from lessons.catalog.excerpts import read_source
from lessons.take_home_postgres import admin, orders, shop
from lessons.take_home_postgres.charge_attempts import Declined, is_safe_to_replace

README = read_source("take_home_postgres/README.md")
CODE = re.search(r"## Handle a declined card.+?```python\n(.+?)```", README, re.DOTALL)[1]
ORDER = {"order_id": 1001, "customer_id": 7, "email": "ada@example.com", "total_kobo": 2_042_500}


class Card:
    """A client of a provider that, like Stripe, repeats a key's first result, and refuses a key with another card."""

    def __init__(self):
        self.number = "good"
        self.first_numbers = {}  # by key
        self.loses_next_response = False

    @property
    def charges(self):
        return list(self.first_numbers.values()).count("good")

    def charge(self, order, idempotency_key):
        first_number = self.first_numbers.setdefault(idempotency_key, self.number)
        if self.loses_next_response:
            self.loses_next_response = False
            raise TimeoutError
        if first_number != self.number:
            raise Declined("idempotency_error")
        if first_number != "good":
            raise Declined("card_declined")


@pytest.fixture
def db(open_db):
    db = open_db()
    db.execute(shop.SCHEMA)
    return db


@pytest.fixture
def card():
    return Card()


@pytest.fixture
def cart():
    return dict(ORDER)


@pytest.fixture
def readme(cart):
    """Return the README's functions by name. They record the IDs of the carts that they empty in `emptied`."""

    def replace_order_id(db, old_id, new_id):
        if cart["order_id"] == old_id:
            cart["order_id"] = new_id

    readme = {}
    exec(CODE.replace("from shop.", "from lessons.take_home_postgres."), readme)
    emptied = []
    readme.update(replace_order_id=replace_order_id, empty_cart=lambda db, id: emptied.append(id), emptied=emptied)
    return readme


@pytest.fixture
def click_pay(db, card, cart, readme):
    """Return a function that runs the README's `check_out` for the cart, with a card's number."""

    def click_pay(number):
        card.number = number
        return readme["check_out"](db, card, dict(cart))

    return click_pay


def time_out(card, click_pay, number):
    card.loses_next_response = True
    with pytest.raises(TimeoutError):
        click_pay(number)


def let_hours_pass(db, hours):
    db.execute("UPDATE charge_attempts SET began_at = began_at - %s * interval '1 hour'", (hours,))


def test_declined_order_cannot_be_paid_but_its_cart_can(db, card, cart, click_pay):
    assert click_pay("empty") == "declined"
    assert click_pay("good") == "paid"

    with pytest.raises(Declined):
        shop.pay(db, card, ORDER)
    assert orders.is_paid(db, cart)
    assert card.charges == 1


def test_decline_after_a_timeout_that_charged_keeps_the_id_and_charges_once(db, card, cart, click_pay):
    time_out(card, click_pay, "good")

    assert click_pay("another") == "checking"
    assert cart == ORDER

    let_hours_pass(db, 1)
    admin.resolve(db, 1001, was_charged=True)
    assert click_pay("good") == "paid"
    assert card.charges == 1


def test_decline_after_a_timeout_that_did_not_charge_gets_a_new_id_once_it_is_resolved(db, card, cart, click_pay):
    time_out(card, click_pay, "empty")

    assert click_pay("empty") == "checking"
    assert cart == ORDER

    let_hours_pass(db, 1)
    admin.resolve(db, 1001, was_charged=False)
    assert click_pay("good") == "declined"
    assert click_pay("good") == "paid"
    assert card.charges == 1


def test_cart_can_change_after_a_timeout_that_did_not_charge(db, card, cart, click_pay, readme):
    assert readme["refresh_cart"](db, 1001) == "open"
    time_out(card, click_pay, "empty")
    assert readme["refresh_cart"](db, 1001) == "checking"
    assert cart == ORDER

    let_hours_pass(db, 1)
    admin.resolve(db, 1001, was_charged=False)
    assert readme["refresh_cart"](db, 1001) == "open"
    cart["total_kobo"] -= 500

    assert click_pay("good") == "paid"
    assert readme["emptied"] == [cart["order_id"]]
    assert card.charges == 1


def test_cart_is_emptied_after_a_timeout_that_charged(db, card, click_pay, readme):
    time_out(card, click_pay, "good")
    let_hours_pass(db, 1)
    admin.resolve(db, 1001, was_charged=True)

    assert readme["refresh_cart"](db, 1001) == "paid"
    assert readme["emptied"] == [1001]


def test_cart_keeps_its_id_when_the_key_may_be_forgotten(db, card, cart, click_pay):
    time_out(card, click_pay, "good")
    let_hours_pass(db, 25)

    assert click_pay("good") == "checking"
    assert cart == ORDER


def test_cart_keeps_its_id_if_another_click_pays_during_the_decline(open_db, card, cart, click_pay):
    def pay_elsewhere_and_decline(order, idempotency_key):
        shop.pay(open_db(), Card(), order)
        raise Declined

    card.charge = pay_elsewhere_and_decline

    assert click_pay("empty") == "checking"
    assert cart == ORDER
    assert click_pay("empty") == "paid"


def test_unfinished_charge_holds_up_only_its_own_order(db, click_pay):
    with pytest.raises(TimeoutError):
        shop.pay(db, Mock(**{"charge.side_effect": TimeoutError}), ORDER | {"order_id": 1002})

    assert click_pay("empty") == "declined"


def test_order_whose_row_is_gone_is_not_safe_to_replace(db):
    assert not is_safe_to_replace(db, 1001)
