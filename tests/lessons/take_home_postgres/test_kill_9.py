"""The final round's solution and the take-home version keep every promise on a real PostgreSQL server.

Two customers, two relays and three workers run at once. They are killed, stalled and disconnected at random.
"""

from collections import Counter

import pytest

from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source
from lessons.take_home_postgres import shop
from tests.chaos import FAULTS, make_orders, run_chaos
from tests.shop_on_postgres import TAKE_HOME, broken_promises

SOLUTION = read_source(f"build_it/versions/{ROUNDS[-1].solution}.py")
MAX_POINTS = ROUNDS[-1].max_points

# The solution's worker in three parts, so that a wrong design can replace just one.
WORKER_IN_PARTS = """
def add_capped_points(db, order):
    sql = "UPDATE loyalty SET points = LEAST(points + ?, 250) WHERE customer_id = ?"
    db.execute(sql, (points_for(order), order["customer_id"]))

def credit(db, order):
    with transaction(db):
        if mark_processed(db, order["order_id"]):
            add_capped_points(db, order)

def send(mailer, order):
    mailer.send_receipt(order, idempotency_key=order["order_id"])

def worker(db, queue, mailer):
    if job := queue.claim():
        credit(db, job.payload)
        try:
            send(mailer, job.payload)
        except Exception as error:
            queue.fail(job.token, error, permanent=isinstance(error, InvalidAddress))
        else:
            queue.ack(job.token)
"""

# name -> (the promise that it breaks, the functions that it redefines)
WRONG = {
    "marked and credited in two transactions": ("points", """
def credit(db, order):
    if mark_processed(db, order["order_id"]):
        add_capped_points(db, order)
"""),
    "balance read and written back": ("points", """
def add_capped_points(db, order):
    id = order["customer_id"]
    [(points,)] = db.execute("SELECT points FROM loyalty WHERE customer_id = ?", [id])
    db.execute("UPDATE loyalty SET points = ? WHERE customer_id = ?", [min(points + points_for(order), 250), id])
"""),
    "receipt without a key": ("receipt", """
def send(mailer, order):
    mailer.send_receipt(order)
"""),
    "timeout ignored": ("receipt", """
def send(mailer, order):
    try:
        mailer.send_receipt(order, idempotency_key=order["order_id"])
    except TimeoutError:
        pass
"""),
    "every error is permanent": ("dead", """
def send(mailer, order):
    try:
        mailer.send_receipt(order, idempotency_key=order["order_id"])
    except OSError as error:
        raise InvalidAddress from error
"""),
    "row marked before it is published": ("receipt", """
def relay(db, queue):
    for id, type, payload in unsent_messages(db):
        mark_sent(db, id)
        queue.enqueue(type, payload)
"""),
    "charged only if the order is new": ("card", """
def checkout(db, queue, card, order):
    with transaction(db):
        if is_new := mark_processed(db, f"checkout-{order['order_id']}"):
            save_order(db, order)
            add_to_outbox(db, "order-paid", order)
    if is_new:
        card.charge(order, idempotency_key=order["order_id"])
"""),
    "click recorded before the order is saved": ("saved", """
def checkout(db, queue, card, order):
    card.charge(order, idempotency_key=order["order_id"])
    if mark_processed(db, f"checkout-{order['order_id']}"):
        with transaction(db):
            save_order(db, order)
            add_to_outbox(db, "order-paid", order)
"""),
}  # fmt: skip


def run(postgres, source, order_count):
    """Return the faults that hit and the promises that were broken."""
    url = postgres.create_database()
    faults = run_chaos(url, source, order_count)
    return faults, broken_promises(url, make_orders(order_count), None if source == TAKE_HOME else MAX_POINTS)


@pytest.mark.parametrize("order_count", [40, pytest.param(1_000, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    "source",
    [
        pytest.param(SOLUTION, id="final round"),
        pytest.param(TAKE_HOME, id="take-home version"),
        pytest.param(SOLUTION + WORKER_IN_PARTS, id="base of the wrong designs", marks=pytest.mark.slow),
    ],
)
def test_right_design_keeps_every_promise(postgres, until_reached, source, order_count):
    seen = Counter()

    def draw():
        faults, broken = run(postgres, source, order_count)
        assert broken == {}
        seen.update(faults)

    until_reached(draw, seen, FAULTS)


@pytest.mark.slow
def test_an_event_with_a_long_retry_delay_is_not_mistaken_for_a_stuck_one(postgres, monkeypatch):
    # The delay after an eighth failure is 128 seconds.
    monkeypatch.setattr(shop, "SCHEMA", shop.SCHEMA + "ALTER TABLE outbox ALTER failures SET DEFAULT 7;")
    _, broken = run(postgres, TAKE_HOME, 40)
    assert broken == {}


@pytest.mark.slow
@pytest.mark.parametrize("name", WRONG)
def test_wrong_design_is_caught(postgres, until_reached, name):
    promise, functions = WRONG[name]
    seen = Counter()

    def draw():
        _, broken = run(postgres, SOLUTION + WORKER_IN_PARTS + functions, 40)
        seen.update(list(broken))

    until_reached(draw, seen, [promise])
