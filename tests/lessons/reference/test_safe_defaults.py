"""A reader who skips every warning gets the right result or an error."""

import sqlite3
from concurrent.futures import Future
from contextlib import closing
from itertools import count
from types import SimpleNamespace

import pytest

from lessons.reference import hardened_outbox, idempotent_consumer, outbox
from lessons.reference.fan_out import FanOut
from lessons.reference.hardened_queue import HardenedQueue
from lessons.reference.job_queue import QueueOptions
from lessons.reference.orders import InvalidOrder

ORDER = {"order_id": 1001, "customer_id": 7, "total_kobo": 2_042_500}
OPTIONS = QueueOptions(max_attempts=5, visibility_ms=30_000, backoff=lambda attempt: 0)


@pytest.fixture
def one_event(db):
    db.executescript(outbox.SCHEMA)
    outbox.add_to_outbox(db, "order-paid", ORDER)


def fan_out_to(*queues):
    fan_out = FanOut()
    for number, queue in enumerate(queues):
        fan_out.subscribe(f"subscriber-{number}", queue)
    return fan_out


async def coroutine():
    pass


def generator():
    yield


@pytest.mark.usefixtures("one_event")
@pytest.mark.parametrize("start", [coroutine, generator, Future])
@pytest.mark.parametrize("connect", [lambda queue: queue, fan_out_to], ids=["relay", "fan-out"])
def test_an_event_stays_unsent_if_its_queue_is_async(db, start, connect):
    unfinished = start()

    with pytest.raises(TypeError, match="must not be async"):
        outbox.relay(db, connect(SimpleNamespace(enqueue=lambda *job: unfinished)))

    assert len(outbox.unsent_messages(db)) == 1
    if start is coroutine:
        unfinished.close()


@pytest.mark.usefixtures("one_event")
def test_an_event_waits_until_it_has_a_subscriber(db, make_queue):
    fan_out = FanOut()
    with pytest.raises(LookupError, match="no subscriber"):
        outbox.relay(db, fan_out)

    queue = make_queue()
    fan_out.subscribe("email", queue)
    outbox.relay(db, fan_out)

    assert list(queue.jobs) == ["order-1001-paid:email"]
    assert fan_out.queues == {"email": queue}


@pytest.mark.parametrize("id", [None, ""])
def test_fan_out_refuses_an_event_without_an_id(make_queue, id):
    with pytest.raises(ValueError, match="id must"):
        fan_out_to(make_queue()).enqueue("order-paid", ORDER, id)


@pytest.mark.parametrize("value", [0, -1, float("nan")])
@pytest.mark.parametrize("name", ["max_attempts", "visibility_ms"])
def test_options_that_would_skip_or_repeat_a_job_are_refused(make_basic, name, value):
    with pytest.raises(ValueError, match=name):
        make_basic(**{name: value})


@pytest.mark.parametrize("name", ["batch_size", "claim_ms"])
def test_the_hardened_relay_refuses_an_empty_batch_or_claim(db, name):
    db.executescript(hardened_outbox.SCHEMA)

    with pytest.raises(ValueError, match=name):
        hardened_outbox.relay(db, FanOut(), now_ms=0, **{name: 0})


@pytest.mark.parametrize("items", [{5: 1}, (1, 2), float("nan"), {1}])
def test_the_outbox_refuses_a_payload_that_json_would_change(db, items):
    db.executescript(outbox.SCHEMA)

    with pytest.raises(InvalidOrder, match="items"):
        outbox.add_to_outbox(db, "order-paid", ORDER | {"items": items})


def test_the_outbox_takes_an_order_that_is_a_database_row(db):
    db.executescript(outbox.SCHEMA)
    cursor = db.cursor()
    cursor.row_factory = sqlite3.Row

    outbox.add_to_outbox(db, "order-paid", cursor.execute("SELECT 1001 AS order_id").fetchone())

    assert db.execute("SELECT payload FROM outbox").fetchall() == [('{"order_id": 1001}',)]


def test_the_hardened_queues_ids_do_not_repeat_after_a_restart(db, clock):
    db.executescript(idempotent_consumer.SCHEMA)
    for order_id in (1001, 1002):
        queue = HardenedQueue(clock, OPTIONS)
        queue.enqueue("order-paid", ORDER | {"order_id": order_id})
        idempotent_consumer.credit_points(db, queue.claim())

    assert db.execute("SELECT points FROM loyalty").fetchall() == [(408,)]


def test_the_basic_relay_does_not_read_the_rows_that_it_has_sent():
    def count_instructions(sent_rows):
        with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
            db.executescript(outbox.SCHEMA)
            db.executemany("INSERT INTO outbox VALUES (NULL, ?, '', '{}', 'sent')", zip(range(sent_rows)))
            instructions = count()
            db.set_progress_handler(lambda: next(instructions) < 0, 1)
            outbox.unsent_messages(db)
            return next(instructions)

    assert count_instructions(1_000) == count_instructions(10)


def test_a_second_subscriber_with_one_name_does_not_cut_off_the_first(make_queue):
    fan_out = fan_out_to(make_queue())

    with pytest.raises(ValueError, match="already a subscriber"):
        fan_out.subscribe("subscriber-0", make_queue())
