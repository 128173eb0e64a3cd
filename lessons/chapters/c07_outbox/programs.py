"""The programs that the chapter on the transactional outbox runs and shows."""

import json
from typing import Any

from lessons.reference import hardened_outbox
from lessons.reference.database import transaction
from lessons.reference.outbox import (
    QueueUnreachable,
    place_order_naive,
    place_order_with_outbox,
    relay_outbox,
)
from lessons.simulation.program_helpers import (
    now,
    print,
    process,
    run,
    run_processes,
    run_until_idle,
    sleep,
    start,
    wait,
)

Order = dict[str, Any]

ADA: Order = {"order_id": 1001, "email": "ada@example.com", "total_kobo": 2_042_500}
BOLA: Order = {"order_id": 1002, "email": "bola@example.com", "total_kobo": 2_042_500}


def checkout(db, queue, order):
    save_order(db, order)
    enqueue_receipt(queue, order)


def checkout_with_outbox(db, order):
    with transaction(db):
        save_order(db, order)
        add_to_outbox(db, "send-receipt", order)


# The lines that the learner arranges in "Fix it". They never run in this order.
def place_order(db, queue, order):
    save_order(db, order)
    enqueue_receipt(queue, order)
    add_to_outbox(db, "send-receipt", order)
    with transaction(db):
        pass


def pay(db, card, order):
    save_as_unpaid(db, order)
    if is_paid(db, order):
        return
    key = f"order-{order['order_id']}"
    card.charge(order, idempotency_key=key)
    with transaction(db):
        if mark_paid(db, order):
            add_to_outbox(db, "send-receipt", order)


def save_order(db, order):
    db.execute("INSERT INTO orders VALUES (:order_id, :email, :total_kobo)", order)


def save_as_unpaid(db, order):
    db.execute(
        "INSERT INTO orders (id, email, total_kobo)"
        " VALUES (:order_id, :email, :total_kobo) ON CONFLICT DO NOTHING",
        order,
    )


def is_paid(db, order):
    query = "SELECT 1 FROM orders WHERE id = :order_id AND paid"
    return db.execute(query, order).fetchone() is not None


def mark_paid(db, order):
    """Return False if the order was already paid."""
    query = "UPDATE orders SET paid = TRUE WHERE id = :order_id AND NOT paid"
    return db.execute(query, order).rowcount == 1


def enqueue_receipt(queue, order):
    queue.enqueue("send-receipt", order)


def add_to_outbox(db, type, payload):
    query = "INSERT INTO outbox (type, payload) VALUES (?, ?)"
    db.execute(query, [type, json.dumps(payload)])


def relay(db, queue):
    for id, type, payload in unsent_messages(db):
        job_id = f"outbox-{id}"
        queue.enqueue(type, payload, job_id)
        mark_sent(db, id)


def unsent_messages(db):
    query = "SELECT id, type, payload FROM outbox WHERE sent_at_ms IS NULL ORDER BY id"
    return [(id, type, json.loads(payload)) for id, type, payload in db.execute(query)]


def mark_sent(db, id):
    db.execute("UPDATE outbox SET sent_at_ms = ? WHERE id = ?", [now(), id])


def send_receipts(queue, mailer):
    while queue.pending and (job := queue.claim()):
        mailer.send_receipt(job.payload)
        queue.ack(job.token)


def dual_write_and_outbox(db, queue, publish, clock, mailer):
    with process("checkout"):
        try:
            place_order_naive(db, publish, **ADA)
        except QueueUnreachable as error:
            print("naive: order saved, then", error)

        place_order_with_outbox(db, **BOLA)
        print("outbox: order and message saved together")

    run_relay_three_times(db, publish, clock)

    print("orders:", [id for (id,) in db.execute("SELECT id FROM orders ORDER BY id")])
    waiting = ", ".join(str(job.payload["order_id"]) for job in queue.jobs.values())
    print("jobs in the queue:", queue.pending, "- for order", waiting or "none")
    run("the worker", send_receipts, queue, mailer)


def dual_write_only(db, queue, publish, clock, mailer):
    with process("checkout"):
        try:
            place_order_naive(db, publish, **ADA)
        except QueueUnreachable as error:
            print("naive: order saved, then", error)
    clock.advance(2_000)
    run("the worker", send_receipts, queue, mailer)


def outbox_for_both(db, queue, publish, clock, mailer):
    run("checkout", checkout_with_outbox, db, ADA)
    run("checkout", checkout_with_outbox, db, BOLA)
    run_relay_three_times(db, publish, clock)
    run("the worker", send_receipts, queue, mailer)


def run_relay_three_times(db, publish, clock):
    for number in (1, 2, 3):
        clock.advance(1_000)
        try:
            published = run("the relay", relay_outbox, db, publish, clock.now()).value
            print(f"relay run {number}: published {published}")
        except QueueUnreachable as error:
            print(f"relay run {number}: {error} (nothing marked as sent)")


def order_with_dual_write(db, queue, mailer):
    run("checkout", checkout, db, queue, ADA)
    run("the worker", send_receipts, queue, mailer)
    print("receipts sent:", mailer.sent)


def order_with_outbox(db, queue, mailer):
    run("checkout", checkout_with_outbox, db, ADA)
    deliver_receipts(db, queue, mailer)


def order_with_your_checkout(db, queue, mailer, your_checkout):
    run("checkout", your_checkout, db, queue, ADA)
    deliver_receipts(db, queue, mailer)


def click_until_confirmed(db, queue, card, mailer, browser):
    browser.click_pay()
    while run("checkout", pay, db, card, ADA).crashed_at:
        browser.click_pay()
    print("charges:", card.charges)
    deliver_receipts(db, queue, mailer)


def deliver_receipts(db, queue, mailer):
    run_until_idle(
        ("the relay", relay, db, queue),
        ("the worker", send_receipts, queue, mailer),
    )
    print("receipts sent:", mailer.sent)


def restart_relay(db, queue, clock, mailer, worker_is_quick):
    run("checkout", checkout_with_outbox, db, ADA)

    if run("the relay", relay, db, queue).crashed_at:
        if worker_is_quick:
            run("the worker", send_receipts, queue, mailer)
        clock.advance(1_000)
        run("the relay", relay, db, queue)

    run("the worker", send_receipts, queue, mailer)
    print("receipts sent:", mailer.sent)


def enqueue_first(db, queue, mailer, give_up):
    def checkout():
        queue.enqueue("send-receipt", ADA)
        yield wait(100)  # the database is busy
        save_order(db, ADA)

    def worker():
        while queue.pending:
            if not (job := queue.claim()):
                yield sleep(1_000)
                continue
            id = job.payload["order_id"]
            if db.execute("SELECT id FROM orders WHERE id = ?", [id]).fetchone():
                mailer.send_receipt(job.payload)
                queue.ack(job.token)
            else:
                queue.fail(job.token, f"order {id} not found", permanent=give_up)

    start("checkout", checkout())
    start("the worker", worker())
    run_processes()
    print("receipts sent:", mailer.sent)


def rejected_row(db, queue, broker, clock, mailer, operator):
    def run_relay():
        with process("the relay"):
            now = clock.now()
            hardened_outbox.relay_outbox(db, broker.publish, now, max_attempts=2)
        run("the worker", send_receipts, queue, mailer)

    run_relay()
    clock.advance(1_000)  # the retry delay
    run_relay()

    with process("the operator"):
        print("parked:", hardened_outbox.parked_stats(db).count)
        if operator == "discard":
            hardened_outbox.discard(db, id=1)
        elif operator == "replay":
            broker.raise_size_limit()
            hardened_outbox.requeue(db, id=1)
            run_relay()
    print("receipts sent:", mailer.sent)


def order_between_relay_runs(db, queue, clock, mailer, relay_outbox):
    def relay():
        print("published:", relay_outbox(db, queue.enqueue, clock.now()))

    run("the relay", relay)
    run("checkout", checkout_with_outbox, db, BOLA)
    clock.advance(1_000)
    run_until_idle(
        ("the relay", relay),
        ("the worker", send_receipts, queue, mailer),
        wait_ms=60_000,  # how long a claim lasts
    )


def relay_with_cursor(db, queue, last_id):
    query = "SELECT id, type, payload FROM outbox WHERE id > ? ORDER BY id"
    for id, type, payload in db.execute(query, (last_id,)):
        queue.enqueue(type, json.loads(payload), f"outbox-{id}")
        last_id = id
    return last_id


def late_commit(db, outbox, queue, mailer, has_cursor):
    def run_relay(last_id):
        if has_cursor:
            return run("the relay", relay_with_cursor, db, queue, last_id).value
        run("the relay", relay, db, queue)
        return last_id

    with process("checkout"):
        slow = outbox.insert("send-receipt", ADA)
        quick = outbox.insert("send-receipt", BOLA)
        outbox.commit(quick)
    last_id = run_relay(0)

    with process("checkout"):
        outbox.commit(slow)
    run_relay(last_id)

    run("the worker", send_receipts, queue, mailer)
    print("receipts sent:", mailer.sent)
