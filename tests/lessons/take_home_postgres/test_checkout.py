"""The take-home checkout, relay and worker, on a real PostgreSQL server."""

from collections import Counter
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta

import psycopg
import pytest

from lessons.take_home_postgres import checkout as shop
from lessons.take_home_postgres import idempotent_consumer, job_queue, outbox

ORDER = {"order_id": 1001, "customer_id": 7, "email": "ada@example.com", "total_kobo": 2_042_500}
NEVER_AWAITED = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


class Provider:
    """A card or mail provider. `before` and `after` list what to call or raise around the next calls' work."""

    def __init__(self, before=(), after=()):
        self.done = Counter()
        self._before = list(before)
        self._after = list(after)

    def charge(self, order, idempotency_key):
        self._misbehave(self._before)
        self.done[idempotency_key] += 1
        self._misbehave(self._after)

    send_receipt = charge

    def _misbehave(self, faults):
        fault = faults.pop(0) if faults else None
        if isinstance(fault, Exception):
            raise fault
        if fault:
            fault()


class AsyncProvider:
    async def charge(self, order, idempotency_key): ...

    send_receipt = charge


@pytest.fixture
def connect(postgres):
    url = postgres.create_database()
    with ExitStack() as stack:
        yield lambda autocommit=True: stack.enter_context(psycopg.connect(url, autocommit=autocommit))


# The default row factory, tuple_row, is also covered by test_kill_9.py.
@pytest.fixture(params=["dict_row", pytest.param("tuple_row", marks=pytest.mark.slow)])
def db(request, connect):
    db = connect()
    db.row_factory = getattr(psycopg.rows, request.param)
    db.execute(shop.SCHEMA + job_queue.SCHEMA + outbox.SCHEMA + idempotent_consumer.SCHEMA)
    return db


@pytest.fixture
def queue(db, connect):
    """Return a queue with the default settings, whose clock stands still."""
    now = datetime.now(UTC)
    return job_queue.JobQueue(connect(), clock=lambda: now)


def wait(queue, **duration):
    later = queue.clock() + timedelta(**duration)
    queue.clock = lambda: later


def column(db, query):
    return db.cursor(row_factory=psycopg.rows.scalar_row).execute(query).fetchall()


def terminate(victim, db):
    db.execute("SELECT pg_terminate_backend(%s, 30000)", (victim.info.backend_pid,))


# Checkout


@pytest.mark.parametrize("fault", ["before", "after"])
def test_paying_again_after_a_timeout_charges_once_and_saves_one_order(db, fault):
    card = Provider(**{fault: [TimeoutError()]})

    with pytest.raises(TimeoutError):
        shop.pay(db, card, ORDER)
    assert (column(db, "SELECT status FROM orders"), column(db, "SELECT id FROM outbox")) == (["unpaid"], [])
    shop.pay(db, card, ORDER)

    assert list(card.done) == ["order-1001-charge"]
    assert column(db, "SELECT payload FROM outbox") == [ORDER]


def test_order_that_was_charged_and_abandoned_can_be_finished_once(db):
    with pytest.raises(TimeoutError):
        shop.pay(db, Provider(after=[TimeoutError()]), ORDER)

    for _ in range(2):
        shop.record_payment(db, ORDER)

    assert (column(db, "SELECT status FROM orders"), column(db, "SELECT payload FROM outbox")) == (["paid"], [ORDER])


def test_paying_for_one_order_leaves_another_unpaid(db):
    with pytest.raises(TimeoutError):
        shop.pay(db, Provider(before=[TimeoutError()]), ORDER)

    shop.pay(db, Provider(), ORDER | {"order_id": 1002})

    assert column(db, "SELECT status FROM orders ORDER BY order_id") == ["unpaid", "paid"]


def test_order_stays_unpaid_if_its_event_cannot_be_saved(db):
    db.execute("ALTER TABLE outbox ADD CHECK (false)")

    with pytest.raises(psycopg.IntegrityError):
        shop.pay(db, Provider(), ORDER)

    assert column(db, "SELECT status FROM orders") == ["unpaid"]


def test_paying_for_a_paid_order_does_not_rely_on_the_provider_to_remember_the_key(db):
    card = Provider()

    for _ in range(2):
        shop.pay(db, card, ORDER)

    assert card.done.total() == 1


def test_click_that_is_overtaken_by_another_adds_no_second_event(db, connect):
    card = Provider(after=[lambda: shop.pay(connect(), card, ORDER)])

    shop.pay(db, card, ORDER)

    assert (len(card.done), column(db, "SELECT payload FROM outbox")) == (1, [ORDER])


@pytest.mark.parametrize("at_the_same_time", [False, True])
def test_different_order_with_the_same_id_is_not_charged_or_confirmed(db, connect, at_the_same_time):
    other_card = Provider()

    def place_the_other_order():
        with pytest.raises(shop.InvalidOrder, match="another order"):
            shop.pay(connect(), other_card, ORDER | {"total_kobo": 100})

    shop.pay(db, Provider(before=[place_the_other_order] if at_the_same_time else []), ORDER)
    place_the_other_order()

    assert (list(other_card.done), column(db, "SELECT payload FROM outbox")) == ([], [ORDER])


@pytest.mark.parametrize(
    "change",
    [
        {"order_id": None},
        {"customer_id": 2**63},
        {"total_kobo": -1},
        {"total_kobo": 1.5},
        {"email": "a\0"},
        {"email": None},
    ],
)
def test_order_that_cannot_be_saved_is_not_charged(db, change):
    card = Provider()

    with pytest.raises(shop.InvalidOrder, match=next(iter(change))):
        shop.pay(db, card, ORDER | change)

    assert not card.done


def test_extra_fields_reach_the_card_provider_but_are_not_stored(db):
    class Card:
        def charge(self, order, idempotency_key):
            assert order["payment_method"]

    shop.pay(db, Card(), ORDER | {"payment_method": object()})

    assert column(db, "SELECT payload FROM outbox") == [ORDER]


@NEVER_AWAITED
def test_order_that_an_async_card_never_charged_is_not_confirmed(db):
    with pytest.raises(TypeError, match="async"):
        shop.pay(db, AsyncProvider(), ORDER)

    assert column(db, "SELECT status FROM orders") == ["unpaid"]


@pytest.mark.parametrize("autocommit", [False, True], ids=["no autocommit", "open transaction"])
def test_connection_that_may_never_commit_is_refused_before_any_work(db, queue, connect, autocommit):
    card = Provider()
    unsafe = connect(autocommit)
    if autocommit:
        unsafe.execute("BEGIN")
    queue.enqueue("order-paid", ORDER)
    outbox.add_to_outbox(db, "order-paid", ORDER, "order-1001-paid")

    for action in [
        lambda: shop.pay(unsafe, card, ORDER),
        lambda: shop.record_payment(unsafe, ORDER),
        lambda: shop.relay(unsafe, queue),
        lambda: shop.relay(db, job_queue.JobQueue(unsafe)),
        lambda: shop.worker(unsafe, queue, Provider()),
        lambda: shop.worker(db, job_queue.JobQueue(unsafe), Provider()),
    ]:
        with pytest.raises(ValueError, match="autocommit=True"):
            action()

    assert not card.done
    assert column(db, "SELECT attempts FROM jobs") == [0]


# The relay


@pytest.mark.parametrize("breakage", ["closed", "SET default_transaction_read_only = on", "DROP TABLE jobs"])
def test_relay_raises_and_blames_no_event_when_the_queue_is_broken(db, queue, breakage):
    outbox.add_to_outbox(db, "order-paid", ORDER, "order-1001-paid")
    if breakage == "closed":
        queue.db.close()
    else:
        queue.db.execute(breakage)

    with pytest.raises(outbox.QueueUnreachable):
        shop.relay(db, queue)

    assert column(db, "SELECT failures FROM outbox") == [0]


def test_relay_passes_an_event_that_the_queue_refuses(db, queue):
    db.execute("ALTER TABLE jobs ADD CHECK (type <> 'refused')")
    for type in ("refused", "order-paid"):
        outbox.add_to_outbox(db, type, ORDER, shop.event_id(type, ORDER))

    assert shop.relay(db, queue) == 1


# The worker


def test_points_and_receipt_happen_once_despite_a_timeout_and_a_second_publication(db, queue):
    mailer = Provider(after=[TimeoutError()])
    shop.pay(db, Provider(), ORDER)

    for _ in range(2):
        assert shop.relay(db, queue) == 1
        while shop.worker(db, queue, mailer):
            wait(queue, seconds=1)
        db.execute("UPDATE outbox SET sent_at = NULL")  # as if the relay had crashed before it committed

    assert column(db, "SELECT points FROM loyalty") == [204]
    assert mailer.done == {"order-1001-paid:email": 3}
    assert queue.pending == 0


def test_every_id_is_built_from_the_order(db, queue):
    mailer = Provider()
    shop.pay(db, Provider(), ORDER)
    shop.relay(db, queue)
    assert column(db, "SELECT event_id FROM outbox") == ["order-1001-paid"]
    assert column(db, "SELECT id FROM jobs") == ["order-1001-paid"]
    queue.enqueue("order-paid", ORDER, "a copy that was enqueued by hand")

    while shop.worker(db, queue, mailer):
        pass

    assert mailer.done == {"order-1001-paid:email": 2}
    assert column(db, "SELECT message_id FROM processed_messages") == ["order-1001-paid:loyalty"]


def test_each_order_adds_a_point_for_every_full_hundred_naira(db, queue):
    for order_id, total_kobo in enumerate([2_042_500, 10_000, 19_999, 0]):
        shop.pay(db, Provider(), ORDER | {"order_id": order_id, "total_kobo": total_kobo})

    assert shop.relay(db, queue) == 4
    while shop.worker(db, queue, Provider()):
        pass

    assert (column(db, "SELECT points FROM loyalty"), queue.pending, queue.dead) == ([204 + 1 + 1], 0, [])


def test_receipt_outlasts_a_mail_outage_of_six_hours(db, queue):
    recovery = queue.clock() + timedelta(hours=6)
    mailer = Provider(before=[ConnectionError()] * 1_000)
    queue.enqueue("order-paid", ORDER)

    while queue.pending:
        if queue.clock() >= recovery:
            mailer = Provider()
        assert shop.worker(db, queue, mailer)
        for run_at in column(db, "SELECT run_at FROM jobs"):
            wait(queue, seconds=(run_at - queue.clock()).total_seconds())

    assert (list(mailer.done), queue.dead) == (["order-1001-paid:email"], [])


def test_invalid_address_is_dead_lettered_at_once_and_still_earns_its_points(db, queue):
    queue.enqueue("order-paid", ORDER)

    shop.worker(db, queue, Provider(before=[shop.InvalidAddress()]))

    assert [job.attempts for job in queue.dead] == [1]
    assert column(db, "SELECT points FROM loyalty") == [204]


@pytest.mark.parametrize("payload", ["{}", "[]", '{"order_id": 1, "customer_id": 7, "email": "a", "total_kobo": "x"}'])
def test_invalid_payload_is_dead_lettered_at_once(db, queue, payload):
    db.execute("INSERT INTO jobs (id, type, payload, run_at) VALUES ('a', 'order-paid', %s, '2000-01-01')", (payload,))

    assert shop.worker(db, queue, Provider())

    assert [job.attempts for job in queue.dead] == [1]


def test_worker_records_an_error_that_cannot_be_printed(db, queue, unprintable_error):
    queue.enqueue("order-paid", ORDER)

    assert shop.worker(db, queue, Provider(before=[unprintable_error]))

    assert column(db, "SELECT last_error FROM jobs WHERE NOT dead") == ["ApiError"]


def test_job_of_another_type_earns_nothing_and_waits_for_a_worker_that_knows_it(db, queue, caplog):
    mailer = Provider()
    outbox.add_to_outbox(db, "order-cancelled", ORDER, "order-1001-cancelled")
    shop.relay(db, queue)

    shop.worker(db, queue, mailer)

    assert (column(db, "SELECT points FROM loyalty"), list(mailer.done)) == ([], [])
    assert "no handler for order-cancelled" in column(db, "SELECT last_error FROM jobs WHERE NOT dead")[0]
    assert "no handler for order-cancelled" in caplog.text


def test_worker_that_lost_its_data_connection_raises_and_uses_no_attempts(db, queue, connect):
    for order_id in range(3):
        queue.enqueue("order-paid", ORDER | {"order_id": order_id})
    data = connect()
    terminate(data, db)

    for _ in range(3):
        with pytest.raises(psycopg.OperationalError):
            shop.worker(data, queue, Provider())

    assert column(db, "SELECT attempts FROM jobs") == [0, 0, 0]


@pytest.mark.parametrize(
    "breakage",
    [
        "SET default_transaction_read_only = on",
        "DROP TABLE loyalty",
        "ALTER TABLE loyalty ADD CHECK (pg_terminate_backend(pg_backend_pid()) AND pg_sleep(30) IS NULL)",
    ],
    ids=["read-only", "missing table", "connection lost during the job"],
)
def test_worker_with_a_broken_database_raises_and_leaves_the_job_for_a_retry(db, queue, connect, breakage):
    queue.enqueue("order-paid", ORDER)
    data = connect()
    data.execute(breakage)

    with pytest.raises(psycopg.Error):
        shop.worker(data, queue, Provider())

    assert column(db, "SELECT attempts FROM jobs WHERE NOT dead") == [1]


def test_worker_carries_on_after_a_lock_timeout(db, queue, connect):
    queue.enqueue("order-paid", ORDER)
    data = connect()
    data.execute("SET lock_timeout = '1ms'")

    with db.transaction():
        db.execute("LOCK loyalty")
        assert shop.worker(data, queue, Provider())

    assert "LockNotAvailable" in column(db, "SELECT last_error FROM jobs WHERE NOT dead")[0]


@NEVER_AWAITED
def test_worker_with_an_async_mailer_raises_and_does_not_ack(db, queue):
    queue.enqueue("order-paid", ORDER)

    with pytest.raises(TypeError, match="async"):
        shop.worker(db, queue, AsyncProvider())

    assert queue.pending == 1
