"""The programs that the chapter on idempotent consumers runs and shows."""

from dataclasses import replace

from lessons.reference.database import transaction
from lessons.reference.idempotent_consumer import (
    OrderPaid,
    add_points,
    idempotent_credit,
    mark_processed,
    naive_credit,
)
from lessons.simulation.program_helpers import crash, print, process

ADA, ADA_COPY = 7, 8
PAID = OrderPaid("order-1001-paid", customer_id=ADA, amount_kobo=2_042_500)
ORDER = {"order_id": 1001, "email": "ada@example.com"}


def deliver_to_both(db, queue, clock, deliveries):
    for delivery in range(1, deliveries + 1):
        with process("the queue"):
            message = queue.deliver(PAID)

        with process("the naive consumer"):
            naive = naive_credit(db, message)

        with process("the idempotent consumer"):
            message = replace(message, customer_id=ADA_COPY)  # its own balance
            idempotent = idempotent_credit(db, message, clock.now())

        print(f"delivery {delivery}: naive {naive}, idempotent {idempotent}")

    rows = db.execute("SELECT customer_id, points FROM loyalty ORDER BY customer_id")
    print([{"customer_id": id, "points": points} for id, points in rows])


def credit_then_record(db, queue, clock):
    with process("the consumer"):
        message = OrderPaid(**queue.claim().payload)
        if not is_processed(db, message):
            add_points(db, message)  # commits on its own
            crash("before it can record the message ID")

    clock.advance(30_000)  # the lease expires
    with process("the consumer"):
        job = queue.claim()
        message = OrderPaid(**job.payload)
        if not is_processed(db, message):
            add_points(db, message)
            mark_processed(db, message.message_id, clock.now())
        queue.ack(job.token)


def is_processed(db, message):
    query = "SELECT 1 FROM processed_messages WHERE message_id = ?"
    return db.execute(query, (message.message_id,)).fetchone() is not None


def record_then_credit(db, queue, clock):
    with process("the consumer"):
        message = OrderPaid(**queue.claim().payload)
        if mark_processed(db, message.message_id, clock.now()):  # commits on its own
            crash("before it can credit the points")

    clock.advance(30_000)  # the lease expires
    with process("the consumer"):
        job = queue.claim()
        message = OrderPaid(**job.payload)
        if mark_processed(db, message.message_id, clock.now()):
            add_points(db, message)
        queue.ack(job.token)


def one_transaction(db, queue, clock):
    with process("the consumer"):
        message = OrderPaid(**queue.claim().payload)
        with transaction(db):
            if mark_processed(db, message.message_id, clock.now()):
                crash("before it can credit the points")

    clock.advance(30_000)  # the lease expires
    with process("the consumer"):
        job = queue.claim()
        message = OrderPaid(**job.payload)
        with transaction(db):
            if mark_processed(db, message.message_id, clock.now()):
                add_points(db, message)
        queue.ack(job.token)


def charge_card(queue, clock, payments, key_for):
    with process("the consumer"):
        job = queue.claim()
        payments.charge(job.payload, idempotency_key=key_for(job))
        crash()

    clock.advance(30_000)  # the lease expires
    with process("the consumer"):
        job = queue.claim()
        payments.charge(job.payload, idempotency_key=key_for(job))
        queue.ack(job.token)

    print("charges:", payments.charges)
