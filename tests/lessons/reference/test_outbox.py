"""Behavior that both relays share."""

import sqlite3
from types import SimpleNamespace

import pytest

from lessons.reference import hardened_outbox, outbox
from lessons.reference.outbox import QueueUnreachable, add_to_outbox


class Crash(BaseException):
    """Stands in for a killed process, so `except Exception` doesn't catch it."""


@pytest.fixture(params=["basic relay", "hardened relay"])
def relay(request, db, clock):
    """Return a function that runs the relay once, given the queue's `enqueue`."""
    if request.param == "basic relay":
        db.executescript(outbox.SCHEMA)
        return lambda enqueue: outbox.relay(db, SimpleNamespace(enqueue=enqueue))
    db.executescript(hardened_outbox.SCHEMA)
    return lambda enqueue: hardened_outbox.relay(db, SimpleNamespace(enqueue=enqueue), clock.now())


def add_events(db, count):
    for order_id in range(1001, 1001 + count):
        add_to_outbox(db, "order-paid", {"order_id": order_id})


def test_an_event_waits_out_an_outage_and_is_published_once(db, relay):
    def unreachable(type, payload, id):
        raise QueueUnreachable("queue unreachable")

    add_events(db, 1)
    with pytest.raises(QueueUnreachable):
        relay(unreachable)

    published = []
    for _ in range(2):
        relay(lambda *message: published.append(message))
    assert published == [("order-paid", {"order_id": 1001}, "order-1001-paid")]


def test_an_order_has_one_event_of_each_type(db, relay):
    add_events(db, 1)
    add_to_outbox(db, "order-shipped", {"order_id": 1001})
    with pytest.raises(sqlite3.IntegrityError):
        add_events(db, 1)

    assert [id for id, _, _ in outbox.unsent_messages(db)] == ["order-1001-paid", "order-1001-shipped"]


def test_events_are_published_oldest_first_in_batches_of_100(db, relay):
    add_to_outbox(db, "order-paid", {"order_id": 9999})
    add_events(db, 100)
    order_ids = []

    relay(lambda type, payload, id: order_ids.append(payload["order_id"]))
    assert order_ids == [9999, *range(1001, 1100)]
    relay(lambda type, payload, id: order_ids.append(payload["order_id"]))
    assert order_ids[100:] == [1100]


def test_no_transaction_is_open_during_a_publish(db, relay):
    add_events(db, 2)
    in_transaction = []
    relay(lambda *message: in_transaction.append(db.in_transaction))
    assert in_transaction == [False, False]


def test_crash_repeats_only_the_event_in_flight(db, relay, clock):
    add_events(db, 3)
    ids = []

    def enqueue(type, payload, id):
        ids.append(id)
        if len(ids) == 2:
            raise Crash

    with pytest.raises(Crash):
        relay(enqueue)
    clock.advance(60_000)
    relay(enqueue)
    assert ids == ["order-1001-paid", "order-1002-paid", "order-1002-paid", "order-1003-paid"]


def test_republishing_a_dead_letter_does_not_block_the_relay(db, relay, make_queue, clock):
    queue = make_queue()

    def enqueue_and_crash(*message):
        queue.enqueue(*message)
        raise Crash

    add_events(db, 2)
    with pytest.raises(Crash):
        relay(enqueue_and_crash)
    queue.fail(queue.claim().token, "invalid address", permanent=True)
    clock.advance(60_000)
    relay(queue.enqueue)
    assert outbox.unsent_messages(db) == []


def test_bad_event_blocks_the_basic_relay(db, make_basic):
    db.executescript(outbox.SCHEMA)
    add_events(db, 2)
    db.execute("UPDATE outbox SET payload = 'not JSON' WHERE id = 1")
    queue = make_basic()
    with pytest.raises(ValueError):
        outbox.relay(db, queue)
    assert queue.pending == 0
