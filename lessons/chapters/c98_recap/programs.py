"""The driver for the whole shop, and the parts of seven ways to credit an order."""

from lessons.reference.database import transaction
from lessons.reference.idempotent_consumer import add_points, credit_points
from lessons.reference.orders import Order, event_id, save_order
from lessons.reference.outbox import add_to_outbox, relay
from lessons.reference.shop import pay
from lessons.simulation.program_helpers import (
    run,
    run_ready_workers,
    run_until_idle,
    run_workers,
)

ORDER: Order = {
    "order_id": 1001,
    "customer_id": 7,
    "email": "ada@example.com",
    "total_kobo": 2_042_500,
}


def run_shop(db, card, fulfillment, browser, order, clicks):
    clock = fulfillment.clock
    for _ in range(clicks):
        click_until_confirmed(db, card, browser, clock, order)

    wait_ms = 1_000
    while not finishes("the relay", relay, db, fulfillment.fan_out):
        run_ready_workers(fulfillment.processes)
        clock.advance(wait_ms)
        wait_ms *= 2
    run_workers(fulfillment.processes)


def click_until_confirmed(db, card, browser, clock, order):
    wait_ms = 1_000
    browser.click_pay()
    while not finishes("checkout", pay, db, card, order):
        clock.advance(wait_ms)
        wait_ms *= 2
        browser.click_pay(after_error=True)


def finishes(name, function, *args):
    """Run a process. Return False if it crashes, or can't reach a service."""
    try:
        return not run(name, function, *args).crashed_at
    except ConnectionError:
        return False


# The designs in the crash table.


def checkout_inline(db, queue, order):
    with transaction(db):
        save_order(db, order)
    add_points(db, order)


def checkout_then_enqueue(db, queue, order):
    with transaction(db):
        save_order(db, order)
    queue.enqueue("order-paid", order, event_id("order-paid", order))


def checkout_with_outbox(db, queue, order):
    with transaction(db):
        save_order(db, order)
        add_to_outbox(db, "order-paid", order)


def work_without_ack(db, queue):
    if job := queue.claim():  # this queue deletes the job at once, like a list pop
        credit(db, job)


def ack_then_work(db, queue):
    if job := queue.claim():
        queue.ack(job.token)
        credit(db, job)


def work_then_ack(db, queue):
    if job := queue.claim():
        credit(db, job)
        queue.ack(job.token)


def work_once_then_ack(db, queue):
    if job := queue.claim():
        credit_points(db, job)
        queue.ack(job.token)


def credit(db, job):
    with transaction(db):
        add_points(db, job.payload)


def place_one_order(db, queue, design):
    run("checkout", design.checkout, db, queue, ORDER)
    worker = ("the worker", design.worker, db, queue)
    if design.has_outbox:
        run_until_idle(("the relay", relay, db, queue), worker)
    elif design.has_queue:
        run_until_idle(worker)
