"""The README's alerts are silent while the shop keeps up, and name the queue or the order when it doesn't."""

import re
from datetime import timedelta
from unittest.mock import Mock

import pytest

from lessons.catalog.excerpts import read_source
from lessons.take_home_postgres import admin, database, orders, outbox, shop, subscribers
from lessons.take_home_postgres.charge_attempts import Declined

README = read_source("take_home_postgres/README.md")
_, ALERT, CHARGES_ALERT = re.findall(r"```sql\n(.+?)```", README, re.DOTALL)
ORDER = {"order_id": 1001, "customer_id": 7, "email": "ada@example.com", "total_kobo": 2_042_500}
NEW_ORDER = ORDER | {"order_id": 1002}


@pytest.fixture
def db(postgres):
    """Return a shop's database with one paid order, whose event is still in the outbox."""
    with database.connect(postgres.create_database()) as db:
        db.execute(shop.SCHEMA)
        shop.pay(db, Mock(**{"charge.return_value": None}), ORDER)
        yield db


@pytest.fixture
def warehouse():
    return Mock()


@pytest.fixture
def fulfillment(db, warehouse):
    fulfillment = shop.Fulfillment(db, Mock(), warehouse)
    fulfillment.save_subscribers()
    return fulfillment


def work(fulfillment):
    fulfillment.relay()
    for worker in fulfillment.workers.values():
        worker.run_once()


def let_time_pass(db, minutes):
    """Move every timestamp in the database into the past."""
    columns = db.execute("""
        SELECT table_name, column_name FROM information_schema.columns
        WHERE table_schema = current_schema() AND udt_name = 'timestamptz'
    """)
    for table, column in columns:
        db.execute(f"UPDATE {table} SET {column} = {column} - %s", (timedelta(minutes=minutes),))


def alerts(db):
    return sorted(db.execute(ALERT))


def test_healthy_shop_raises_no_alert_even_with_a_retry(db, fulfillment, warehouse):
    warehouse.pick_items.side_effect = [ConnectionError("503"), None]
    for minutes in (1, 1, 60):
        let_time_pass(db, minutes)
        assert alerts(db) == []
        work(fulfillment)


def test_stopped_relay_raises_an_alert(db):
    let_time_pass(db, minutes=6)

    assert alerts(db) == [("outbox", "stuck", 1)]


@pytest.mark.parametrize("max_attempts", [1, 25])
def test_rejected_event_raises_an_alert(db, max_attempts):
    outbox.relay_batch(db, Mock(side_effect=ValueError), max_attempts=max_attempts)

    assert alerts(db) == [("outbox", "stuck", 1)]


def test_stopped_workers_raise_an_alert_until_they_catch_up(db, fulfillment):
    fulfillment.relay()
    let_time_pass(db, minutes=6)
    assert alerts(db) == [("email", "late", 1), ("loyalty", "late", 1), ("warehouse", "late", 1)]

    work(fulfillment)
    assert alerts(db) == []


def test_jobs_of_a_removed_subscriber_raise_an_alert(db, fulfillment):
    fulfillment.relay()
    subscribers.remove(db, "warehouse")
    del fulfillment.workers["warehouse"]
    let_time_pass(db, minutes=6)
    work(fulfillment)

    assert alerts(db) == [("warehouse", "late", 1)]


def test_event_with_no_subscriber_raises_an_alert_at_once(db, fulfillment):
    outbox.add_to_outbox(db, "order-refunded", ORDER, "order-1001-refunded")
    work(fulfillment)

    assert alerts(db) == [("outbox", "stuck", 1)]


def test_long_outage_raises_an_alert_although_every_retry_is_on_time(db, fulfillment, warehouse):
    warehouse.pick_items.side_effect = ConnectionError("503")
    for _ in range(7):
        let_time_pass(db, minutes=1)
        work(fulfillment)

    assert alerts(db) == [("warehouse", "late", 1)]


def test_dead_letter_raises_an_alert_at_once(db, fulfillment, warehouse):
    warehouse.pick_items.side_effect = shop.PermanentJobError("no such item")
    work(fulfillment)

    assert alerts(db) == [("warehouse", "dead", 1)]


def fail_to_pay(db, error):
    with pytest.raises(error):
        shop.pay(db, Mock(**{"charge.side_effect": error}), NEW_ORDER)


def unfinished_charges_later(db):
    let_time_pass(db, minutes=6)
    return [order_id for order_id, _began_at in db.execute(CHARGES_ALERT)]


@pytest.mark.parametrize("error", [TimeoutError, SystemExit])
def test_unfinished_charge_is_listed_once_it_is_old_until_another_click_finishes_it(db, error):
    fail_to_pay(db, error)
    fail_to_pay(db, error)
    assert db.execute(CHARGES_ALERT).fetchall() == []
    assert unfinished_charges_later(db) == [1002]

    shop.pay(db, Mock(**{"charge.return_value": None}), NEW_ORDER)

    assert db.execute("SELECT * FROM charge_attempts").fetchall() == []


def test_charge_that_could_not_be_recorded_is_listed_even_if_its_order_is_gone(db):
    def delete_order(order, idempotency_key):
        db.execute("DELETE FROM orders WHERE order_id = 1002")

    with pytest.raises(orders.InvalidOrder):
        shop.pay(db, Mock(charge=delete_order), NEW_ORDER)

    assert unfinished_charges_later(db) == [1002]
    with pytest.raises(orders.InvalidOrder, match="has no row"):
        admin.resolve(db, 1002, was_charged=True)


def test_declined_card_and_abandoned_hosted_checkout_are_not_listed(db):
    fail_to_pay(db, Declined)
    orders.save_if_new(db, ORDER | {"order_id": 1003})

    assert unfinished_charges_later(db) == []


def test_decline_does_not_hide_an_earlier_call_that_may_have_charged(db):
    fail_to_pay(db, TimeoutError)
    fail_to_pay(db, Declined)

    assert unfinished_charges_later(db) == [1002]


def test_resolving_an_order_as_not_charged_keeps_a_call_that_has_just_begun(db):
    fail_to_pay(db, TimeoutError)
    let_time_pass(db, minutes=6)
    fail_to_pay(db, TimeoutError)

    admin.resolve(db, 1002, was_charged=False)

    assert db.execute(CHARGES_ALERT).fetchall() == []
    assert unfinished_charges_later(db) == [1002]


def test_order_that_is_not_listed_cannot_be_resolved_as_charged(db):
    fail_to_pay(db, Declined)

    with pytest.raises(SystemExit, match="no unfinished charge"):
        admin.resolve(db, 1002, was_charged=True)

    assert not orders.is_paid(db, NEW_ORDER)
