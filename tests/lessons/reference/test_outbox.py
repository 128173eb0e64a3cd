"""Behavior that both relays share, and how they work with the other reference parts."""

import sqlite3

import pytest

from lessons.reference import fan_out, hardened_outbox, idempotent_consumer, outbox
from lessons.reference.outbox import QueueUnreachable, place_order_naive, place_order_with_outbox
from lessons.reference.worker import PermanentJobError, Worker


class Crash(BaseException):
    """Stands in for a killed process, so `except Exception` doesn't catch it."""


@pytest.fixture(params=[outbox, hardened_outbox], ids=["basic relay", "hardened relay"])
def relay(request, db, clock):
    db.executescript(request.param.SCHEMA)
    return lambda publish: request.param.relay_outbox(db, publish, clock.now())


def unreachable(type, payload, id):
    raise QueueUnreachable("queue unreachable")


def place_orders(db, count):
    for order_id in range(1001, 1001 + count):
        place_order_with_outbox(db, order_id, "ada@example.com", 2_042_500)


def crash_after(publish):
    def publish_and_crash(*message):
        publish(*message)
        raise Crash

    return publish_and_crash


def test_outage_loses_the_naive_message_but_not_the_outbox_message(db, relay, make_queue):
    queue = make_queue()
    with pytest.raises(QueueUnreachable):
        place_order_naive(db, unreachable, 1001, "ada@example.com", 2_042_500)
    place_order_with_outbox(db, 1002, "bola@example.com", 2_042_500)
    with pytest.raises(QueueUnreachable):
        relay(unreachable)

    assert [relay(queue.enqueue), relay(queue.enqueue)] == [1, 0]
    assert db.execute("SELECT id FROM orders").fetchall() == [(1001,), (1002,)]
    assert [(job.id, job.type, job.payload) for job in queue.jobs.values()] == [
        ("outbox-1", "send-receipt", {"order_id": 1002, "email": "bola@example.com"})
    ]


def test_order_is_rolled_back_if_its_message_cannot_be_saved(db, relay):
    db.execute("DROP TABLE outbox")
    with pytest.raises(sqlite3.OperationalError):
        place_orders(db, 1)
    assert db.execute("SELECT id FROM orders").fetchall() == []


def test_messages_are_published_oldest_first_in_batches_of_100(db, relay):
    place_orders(db, 101)
    ids = []
    assert [relay(lambda type, payload, id: ids.append(id)) for _ in range(3)] == [100, 1, 0]
    assert ids == [f"outbox-{number}" for number in range(1, 102)]


def test_no_transaction_is_open_during_a_publish(db, relay):
    place_orders(db, 2)
    in_transaction = []
    relay(lambda *message: in_transaction.append(db.in_transaction))
    assert in_transaction == [False, False]


def test_crash_repeats_only_the_message_in_flight(db, relay, clock):
    place_orders(db, 3)
    ids = []

    def publish(type, payload, id):
        ids.append(id)
        if len(ids) == 2:
            raise Crash

    with pytest.raises(Crash):
        relay(publish)
    clock.advance(60_000)
    relay(publish)
    assert ids == ["outbox-1", "outbox-2", "outbox-2", "outbox-3"]


def test_ids_are_not_reused_after_old_rows_are_deleted(db, relay, make_queue):
    queue = make_queue()
    place_orders(db, 1)
    relay(queue.enqueue)
    db.execute("DELETE FROM outbox")
    place_order_with_outbox(db, 1002, "bola@example.com", 2_042_500)
    relay(queue.enqueue)
    assert list(queue.jobs) == ["outbox-1", "outbox-2"]


def test_republishing_a_dead_letter_does_not_block_the_relay(db, relay, make_queue, clock):
    queue = make_queue()
    place_orders(db, 2)
    with pytest.raises(Crash):
        relay(crash_after(queue.enqueue))
    queue.fail(queue.claim().token, "invalid address", permanent=True)
    clock.advance(60_000)
    assert relay(queue.enqueue) == 2


def test_outbox_fan_out_worker_and_consumer_credit_once_despite_a_crash(db, relay, make_queue, clock):
    db.executescript(idempotent_consumer.SCHEMA + "INSERT INTO loyalty VALUES (7, 0);")
    subscribers = [fan_out.Subscriber(name, name, make_queue()) for name in ("email", "loyalty")]

    def publish(type, payload, id):
        fan_out.publish(id, {**payload, "customer_id": 7, "total_kobo": 2_042_500}, subscribers)

    def send_email(job):
        raise PermanentJobError("invalid address")

    def credit(job):
        idempotent_consumer.idempotent_credit(db, job)

    def drain_all():
        for subscriber in subscribers:
            Worker(subscriber.queue, {"email": send_email, "loyalty": credit}, clock, lambda line: None).drain()

    place_orders(db, 1)
    with pytest.raises(Crash):
        relay(crash_after(publish))
    drain_all()
    clock.advance(60_000)
    assert relay(publish) == 1
    drain_all()

    assert db.execute("SELECT points FROM loyalty").fetchall() == [(204,)]


def test_bad_message_blocks_the_basic_relay(db):
    db.executescript(outbox.SCHEMA + "INSERT INTO outbox (type, payload) VALUES ('send-receipt', 'not JSON');")
    place_orders(db, 1)
    published = []
    with pytest.raises(ValueError):
        outbox.relay_outbox(db, lambda *message: published.append(message), now_ms=0)
    assert published == []
