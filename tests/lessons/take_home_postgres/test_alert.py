"""The README's alert is silent while the shop keeps up, and names the queue when it doesn't."""

import re
from datetime import timedelta
from unittest.mock import Mock

import pytest

from lessons.catalog.excerpts import read_source
from lessons.take_home_postgres import database, outbox, shop, subscribers

README = read_source("take_home_postgres/README.md")
ALERT = re.search(r"\*\*Alerts.+?```sql\n(.+?)```", README, re.DOTALL)[1]
ORDER = {"order_id": 1001, "customer_id": 7, "email": "ada@example.com", "total_kobo": 2_042_500}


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
