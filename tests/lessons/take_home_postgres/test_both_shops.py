"""The lesson's shop and the PostgreSQL shop accept the same orders, and refuse the same mistakes."""

import json
import re
import sqlite3
import subprocess
import sys
from contextlib import closing, suppress
from datetime import date
from decimal import Decimal
from types import MappingProxyType

import pytest

from lessons.catalog.excerpts import LESSONS, find_body
from lessons.reference import shop as lesson_shop
from lessons.reference.clock import ManualClock
from lessons.take_home_postgres import database
from lessons.take_home_postgres import shop as postgres_shop
from tests.tiers import require_package

ORDER = {"order_id": 1001, "customer_id": 7, "email": "ada@example.com", "total_kobo": 2_042_500, "items": ["rice"]}


class Provider:
    """Records each call's order by its key, and then raises or returns `result`."""

    def __init__(self):
        self.orders = {}
        self.result = None

    def call(self, order, idempotency_key):
        self.orders.setdefault(idempotency_key, order)
        if isinstance(self.result, Exception):
            raise self.result
        return self.result

    charge = send_receipt = pick_items = call


class Shop:
    def __init__(self, module, db, *fulfillment_args):
        self.module = module
        self.db = db
        self.card = Provider()
        self.mailer = Provider()
        self.warehouse = Provider()
        self.fulfillment = module.Fulfillment(db, self.mailer, self.warehouse, *fulfillment_args)

    def pay(self, order):
        self.module.pay(self.db, self.card, order)

    def ship(self):
        """Do the background work, and return the orders that the warehouse has received."""
        if self.module is lesson_shop:
            self.fulfillment.run_once()
        else:
            self.fulfillment.relay()
            for worker in self.fulfillment.workers.values():
                while worker.run_once():
                    pass
        return list(self.warehouse.orders.values())


@pytest.fixture(params=["lesson", pytest.param("postgres", marks=pytest.mark.integration)])
def shop(request):
    if request.param == "lesson":
        with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
            db.executescript(lesson_shop.SCHEMA)
            yield Shop(lesson_shop, db, ManualClock(), lambda: 1)
    else:
        with database.connect(request.getfixturevalue("postgres").create_database()) as db:
            db.execute(postgres_shop.SCHEMA)
            shop = Shop(postgres_shop, db)
            shop.fulfillment.save_subscribers()
            yield shop


@pytest.mark.parametrize(
    ("file", "name"),
    [
        ("shop.py", "charge"),
        ("shop.py", "send_receipt"),
        ("shop.py", "pick_items"),
        ("idempotent_consumer.py", "credit_points"),
        ("idempotent_consumer.py", "points_for"),
        ("orders.py", "event_id"),
        ("orders.py", "check_order"),
        ("orders.py", "_require_unchanged"),
    ],
)
def test_both_downloads_have_the_same_code(file, name):
    assert find_body(f"take_home_postgres/{file}", name).text == find_body(f"reference/{file}", name).text


@pytest.mark.parametrize("mapping", [dict, MappingProxyType])
def test_new_customers_whole_order_reaches_every_subscriber(shop, mapping):
    order = ORDER | {"status": "gift", "details": {"note": "Ẹ kú ọdún", "kg": 2.0, "wrap": None}}

    shop.pay(mapping(order))
    shop.pay(json.loads(json.dumps(order, sort_keys=True).replace("2.0", "2")))  # It is only spelled differently.
    shop.ship()

    assert shop.card.orders == {"order-1001-charge": order}
    assert shop.mailer.orders == {"order-1001-paid:email": order}
    assert shop.warehouse.orders == {"order-1001-paid:warehouse": order}
    assert shop.db.execute("SELECT message_id FROM processed_messages").fetchall() == [("order-1001-paid:loyalty",)]
    assert shop.db.execute("SELECT * FROM loyalty").fetchall() == [(7, 204)]


@pytest.mark.parametrize(("first_result", "state"), [(None, "already paid"), (TimeoutError(), "may have been charged")])
@pytest.mark.parametrize(
    "change", [{"total_kobo": 9_000_000}, {"customer_id": 8}, {"email": "b@example.com"}, {"items": ["TV"]}, {"a": 1}]
)
def test_order_that_changed_between_two_clicks_is_refused(shop, first_result, state, change):
    [field] = change
    shop.card.result = first_result
    with suppress(TimeoutError):
        shop.pay(ORDER)
    shop.card.result = None

    with pytest.raises(shop.module.orders.InvalidOrder, match=f"{state}, so its {field} can't change"):
        shop.pay(ORDER | change)

    shop.pay(ORDER)
    assert shop.ship() == [ORDER]


@pytest.mark.parametrize("first_result", [None, TimeoutError()])
def test_order_that_lost_a_field_between_two_clicks_is_refused(shop, first_result):
    with_note = ORDER | {"note": "Leave it at the gate"}
    shop.card.result = first_result
    with suppress(TimeoutError):
        shop.pay(with_note)
    shop.card.result = None

    with pytest.raises(shop.module.orders.InvalidOrder, match="its note can't change"):
        shop.pay(ORDER)

    shop.pay(with_note)
    assert shop.ship() == [with_note]


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("order_id", None),
        ("order_id", "1001"),
        ("customer_id", 2**63),
        ("total_kobo", -1),
        ("total_kobo", 1.5),
        ("email", "a\0"),
        ("email", None),
        ("deliver_on", date(2027, 1, 4)),
        ("items", [{"price": Decimal(5)}]),
        ("items", {17: "a key that JSON would turn into a string"}),
        ("kg", float("inf")),
    ],
)
def test_order_that_could_not_be_shipped_is_not_charged(shop, field, value):
    with pytest.raises(shop.module.orders.InvalidOrder, match=field):
        shop.pay(ORDER | {field: value})

    assert not shop.card.orders


def test_open_transaction_is_refused_before_the_charge(shop):
    shop.db.execute("BEGIN")

    with pytest.raises(ValueError, match="transaction"):
        shop.pay(ORDER)

    assert not shop.card.orders


def test_open_transaction_is_refused_before_a_job_is_acked(shop):
    shop.pay(ORDER)
    shop.db.execute("BEGIN")

    with pytest.raises(ValueError, match="transaction"):
        shop.ship()

    assert not shop.warehouse.orders


def list_numbers(db):
    return [n for (n,) in db.execute("SELECT n FROM numbers ORDER BY n")]


@pytest.mark.parametrize(("ending", "saved"), [("COMMIT", [1, 3]), ("ROLLBACK", [])])
def test_transaction_after_begin_is_a_savepoint(shop, ending, saved):
    db = shop.db
    db.execute("CREATE TABLE numbers (n INTEGER)")

    db.execute("BEGIN")
    with shop.module.transaction(db):
        db.execute("INSERT INTO numbers VALUES (1)")
        with suppress(KeyError), shop.module.transaction(db):
            db.execute("INSERT INTO numbers VALUES (2)")
            raise KeyError
        db.execute("INSERT INTO numbers VALUES (3)")
    db.execute(ending)

    assert list_numbers(db) == saved


def test_error_in_the_outer_transaction_undoes_a_nested_one(shop):
    db = shop.db
    db.execute("CREATE TABLE numbers (n INTEGER)")

    with suppress(KeyError), shop.module.transaction(db):
        with shop.module.transaction(db):
            db.execute("INSERT INTO numbers VALUES (1)")
        raise KeyError

    assert list_numbers(db) == []


def test_connection_as_a_context_manager_starts_no_transaction(shop):
    shop.db.execute("CREATE TABLE numbers (n INTEGER)")

    with shop.db as db:
        db.execute("INSERT INTO numbers VALUES (1)")
        db.rollback()

        assert list_numbers(db) == [1]


def test_async_card_ships_nothing(shop, unstarted):
    shop.card.result = unstarted

    with pytest.raises(TypeError, match="async"):
        shop.pay(ORDER)

    assert shop.ship() == []


@pytest.mark.parametrize("decline", [PermissionError("declined"), False, {"status": "declined"}])
def test_declined_card_ships_nothing_until_a_new_order_is_paid(shop, decline):
    shop.card.result = decline
    with pytest.raises((PermissionError, TypeError)):
        shop.pay(ORDER)

    shop.card.result = None
    shop.pay(ORDER | {"order_id": 1002})

    assert [order["order_id"] for order in shop.ship()] == [1002]


def test_card_client_cannot_change_the_order(shop):
    shop.card.charge = lambda order, idempotency_key: order["items"].append(date(2027, 1, 4))

    shop.pay(ORDER | {"items": ["rice"]})

    assert shop.ship() == [ORDER]


@pytest.mark.parametrize(("provider", "subscriber"), [("mailer", "email"), ("warehouse", "warehouse")])
def test_job_for_an_async_provider_is_not_acked(shop, provider, subscriber, unstarted):
    getattr(shop, provider).result = unstarted
    shop.pay(ORDER)

    with suppress(TypeError):
        shop.ship()

    assert shop.fulfillment.queues[subscriber].pending == 1


def test_bad_address_is_dead_lettered_at_once_and_only_for_email(shop):
    shop.pay(ORDER | {"email": "ada.example.com"})

    assert len(shop.ship()) == 1
    dead = {name: [job.attempts for job in queue.dead] for name, queue in shop.fulfillment.queues.items()}
    assert dead == {"email": [1], "warehouse": [], "loyalty": []}


def test_subscriber_cannot_replace_another(shop):
    with pytest.raises(ValueError, match="already a subscriber named 'email'"):
        shop.fulfillment.subscribe("email", print)


CLIENT = """
from {shop} import Card, Fulfillment, Mailer, Order, Warehouse

class Client:
    {keyword} call(self, order: Order, idempotency_key: str) -> {result}:
        raise NotImplementedError

    charge = send_receipt = pick_items = call

def use(client: Client, fulfillment: Fulfillment) -> None:
    card: Card = client
    mailer: Mailer = client
    warehouse: Warehouse = client
    fulfillment.subscribe("sms", lambda job: client.call(job.payload, job.id))
"""
SIGNATURES = {"correct": ("def", "None"), "returning": ("def", "dict[str, str]"), "async": ("async def", "None")}


@pytest.mark.integration
def test_mypy_rejects_every_use_of_a_client_that_returns_its_response_or_is_async(tmp_path):
    require_package("mypy")
    uses = [number for number, line in enumerate(CLIENT.splitlines(), 1) if re.search(r"[=:] client", line)]
    expected = set()
    for shop_name, module in {"lesson": lesson_shop, "postgres": postgres_shop}.items():
        for kind, (keyword, result) in SIGNATURES.items():
            path = tmp_path / f"{shop_name}_{kind}.py"
            path.write_text(CLIENT.format(shop=module.__name__, keyword=keyword, result=result), encoding="utf-8")
            if kind != "correct":
                expected |= {f"{path.name}:{number}" for number in uses}

    # The empty --config-file turns off this project's settings, which a reader's project won't have.
    command = [sys.executable, "-m", "mypy", "--config-file=", f"--cache-dir={tmp_path / 'cache'}"]
    mypy = subprocess.run([*command, *tmp_path.glob("*.py")], cwd=LESSONS.parent, capture_output=True, text=True)

    assert set(re.findall(r"(\w+\.py:\d+): error", mypy.stdout)) == expected, mypy.stdout + mypy.stderr


@pytest.mark.parametrize("folder", ["reference", "take_home_postgres"])
def test_readme_states_the_rules_that_no_check_can_enforce(folder):
    readme = " ".join((LESSONS / folder / "README.md").read_text(encoding="utf-8").split())

    assert "returns the call's result" in readme
    assert "raise an error unless the call succeeded" in readme
