"""The parts of seven ways to credit the loyalty points for an order."""

import json
from typing import Any

from lessons.reference.database import transaction
from lessons.reference.idempotent_consumer import add_points, mark_processed
from lessons.reference.outbox import relay_outbox
from lessons.simulation.program_helpers import now, run, run_until_idle

ORDER: dict[str, Any] = {
    "order_id": 1001,
    "customer_id": 7,
    "email": "ada@example.com",
    "total_kobo": 2_042_500,
}


def checkout_inline(db, queue, order):
    with transaction(db):
        save_order(db, order)
    add_points(db, order)


def checkout_then_enqueue(db, queue, order):
    with transaction(db):
        save_order(db, order)
    queue.enqueue("credit-points", order, f"points-{order['order_id']}")


def checkout_with_outbox(db, queue, order):
    with transaction(db):
        save_order(db, order)
        db.execute(
            "INSERT INTO outbox (type, payload) VALUES (?, ?)",
            ("credit-points", json.dumps(order)),
        )


def save_order(db, order):
    db.execute("INSERT INTO orders VALUES (:order_id, :email, :total_kobo)", order)


def relay(db, queue):
    relay_outbox(db, queue.enqueue, now())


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
        with transaction(db):
            if mark_processed(db, job.id):
                add_points(db, job.payload)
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
