"""The programs that the chapter on the transactional outbox runs and shows."""

import json

from lessons.reference import hardened_outbox
from lessons.reference.database import transaction
from lessons.reference.orders import Order, event_id, save_order
from lessons.reference.outbox import QueueUnreachable, add_to_outbox, relay
from lessons.reference.shop import pay, send_receipt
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

ADA: Order = {
    "order_id": 1001,
    "customer_id": 7,
    "email": "ada@example.com",
    "total_kobo": 2_042_500,
}
BOLA: Order = {
    "order_id": 1002,
    "customer_id": 8,
    "email": "bola@example.com",
    "total_kobo": 2_042_500,
}


def checkout(db, queue, order):
    save_order(db, order)
    publish(queue, "order-paid", order)


def checkout_with_outbox(db, order):
    with transaction(db):
        save_order(db, order)
        add_to_outbox(db, "order-paid", order)


def publish(queue, type, order):
    queue.enqueue(type, order, event_id(type, order))


def send_receipts(queue, mailer):
    while queue.pending and (job := queue.claim()):
        mailer.send_receipt(job.payload)
        queue.ack(job.token)


def send_receipts_with_key(queue, mailer):
    while queue.pending and (job := queue.claim()):
        send_receipt(mailer, job)
        queue.ack(job.token)


def dual_write_and_outbox(db, queue, broker, clock, mailer):
    try_dual_write(db, broker, ADA)
    run("checkout", checkout_with_outbox, db, BOLA)
    print("outbox: order and message saved together")

    run_relay_three_times(db, queue, broker, clock)

    rows = db.execute("SELECT order_id FROM orders ORDER BY order_id")
    print("orders:", [id for (id,) in rows])
    waiting = ", ".join(str(job.payload["order_id"]) for job in queue.jobs.values())
    print("jobs in the queue:", queue.pending, "- for order", waiting or "none")
    run("the worker", send_receipts, queue, mailer)


def dual_write_only(db, queue, broker, clock, mailer):
    try_dual_write(db, broker, ADA)
    clock.advance(2_000)
    run("the worker", send_receipts, queue, mailer)


def outbox_for_both(db, queue, broker, clock, mailer):
    run("checkout", checkout_with_outbox, db, ADA)
    run("checkout", checkout_with_outbox, db, BOLA)
    run_relay_three_times(db, queue, broker, clock)
    run("the worker", send_receipts, queue, mailer)


def try_dual_write(db, broker, order):
    try:
        run("checkout", checkout, db, broker, order)
    except QueueUnreachable as error:
        print("naive: order saved, then", error)


def run_relay_three_times(db, queue, broker, clock):
    for number in (1, 2, 3):
        clock.advance(1_000)
        jobs_before = queue.pending
        try:
            run("the relay", relay, db, broker)
            print(f"relay run {number}: published {queue.pending - jobs_before}")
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
    run("the worker", send_receipts, queue, mailer)  # it may be quicker than the relay
    deliver_receipts(db, queue, mailer)


def click_until_confirmed(db, queue, card, mailer, browser):
    browser.click_pay()
    while run("checkout", pay, db, card, ADA).crashed_at:
        browser.click_pay(after_error=True)
    print("charges:", card.charges)
    deliver_receipts(db, queue, mailer)


def deliver_receipts(db, queue, mailer):
    run_until_idle(
        ("the relay", relay, db, queue),
        ("the worker", send_receipts, queue, mailer),
    )
    print("receipts sent:", mailer.sent)


def restart_relay(db, queue, clock, mailer, worker, worker_is_quick):
    run("checkout", checkout_with_outbox, db, ADA)

    if run("the relay", relay, db, queue).crashed_at:
        if worker_is_quick:
            run("the worker", worker, queue, mailer)
        clock.advance(1_000)
        run("the relay", relay, db, queue)

    run("the worker", worker, queue, mailer)
    print("receipts sent:", mailer.sent)


def enqueue_first(db, queue, mailer, give_up):
    def checkout():
        publish(queue, "order-paid", ADA)
        yield wait(100)  # the database is busy
        save_order(db, ADA)

    def worker():
        while queue.pending:
            if not (job := queue.claim()):
                yield sleep(1_000)
                continue
            id = job.payload["order_id"]
            if db.execute("SELECT 1 FROM orders WHERE order_id = ?", [id]).fetchone():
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
            hardened_outbox.relay(db, broker, now(), max_attempts=2)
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


def order_between_relay_runs(db, queue, clock, mailer, any_relay):
    run("the relay", any_relay, db, queue)
    run("checkout", checkout_with_outbox, db, BOLA)
    clock.advance(1_000)
    run_until_idle(
        ("the relay", any_relay, db, queue),
        ("the worker", send_receipts, queue, mailer),
        wait_ms=60_000,  # how long a claim lasts
    )


def relay_with_claims(db, queue):
    hardened_outbox.relay(db, queue, now())


def relay_with_cursor(db, queue, last_row):
    query = "SELECT id, event_id, type, payload FROM outbox WHERE id > ? ORDER BY id"
    for row, id, type, payload in db.execute(query, (last_row,)):
        queue.enqueue(type, json.loads(payload), id)
        last_row = row
    return last_row


def late_commit(db, outbox, queue, mailer, has_cursor):
    def run_relay(last_row):
        if has_cursor:
            return run("the relay", relay_with_cursor, db, queue, last_row).value
        run("the relay", relay, db, queue)
        return last_row

    with process("checkout"):
        slow = outbox.insert("order-paid", ADA)
        quick = outbox.insert("order-paid", BOLA)
        outbox.commit(quick)
    last_row = run_relay(0)

    with process("checkout"):
        outbox.commit(slow)
    run_relay(last_row)

    run("the worker", send_receipts, queue, mailer)
    print("receipts sent:", mailer.sent)
