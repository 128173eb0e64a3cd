"""The take-home checkout, relay and worker, on a real PostgreSQL server."""

from collections import Counter
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta

import psycopg
import pytest

from lessons.take_home_postgres import job_queue, outbox, shop
from lessons.take_home_postgres.orders import InvalidOrder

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

    send_receipt = pick_items = charge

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
    db.execute(shop.SCHEMA)
    shop.Fulfillment(db, Provider(), Provider()).save_subscribers()
    return db


@pytest.fixture
def queue(db):
    return job_queue.JobQueue(db, name="email")


def relay(db):
    return shop.Fulfillment(db, Provider(), Provider()).relay()


def run_worker(db, subscriber, provider=None):
    return shop.Fulfillment(db, provider, provider).workers[subscriber].run_once()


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

    payment = {name: ORDER[name] for name in ("order_id", "customer_id", "total_kobo")}
    assert shop.record_payment(db, payment)
    assert not shop.record_payment(db, payment)

    assert (column(db, "SELECT status FROM orders"), column(db, "SELECT payload FROM outbox")) == (["paid"], [ORDER])


def test_order_that_is_corrected_during_its_charge_ships_as_corrected(db):
    correction = """UPDATE orders SET email = 'ada@example.org', details = '{"gift": true}'"""
    card = Provider(after=[lambda: db.execute(correction)])

    shop.pay(db, card, ORDER | {"gift": False})

    assert column(db, "SELECT payload FROM outbox") == [ORDER | {"email": "ada@example.org", "gift": True}]


@pytest.mark.parametrize("status", ["unpaid", "paid"])
@pytest.mark.parametrize("field", ["customer_id", "total_kobo"])
def test_payment_does_not_count_for_another_order_that_took_its_id_during_the_charge(db, field, status):
    card = Provider(after=[lambda: db.execute(f"UPDATE orders SET {field} = 8, status = %s", [status])])

    with pytest.raises(InvalidOrder, match=f"its {field} is {ORDER[field]} and the saved order's is 8") as error:
        shop.pay(db, card, ORDER)

    assert "refund" not in str(error.value)
    assert (column(db, "SELECT status FROM orders"), column(db, "SELECT id FROM outbox")) == ([status], [])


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
        with pytest.raises(InvalidOrder, match="total_kobo can't change"):
            shop.pay(connect(), other_card, ORDER | {"total_kobo": 100})

    shop.pay(db, Provider(before=[place_the_other_order] if at_the_same_time else []), ORDER)
    place_the_other_order()

    assert (list(other_card.done), column(db, "SELECT payload FROM outbox")) == ([], [ORDER])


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
        lambda: relay(unsafe),
        lambda: run_worker(unsafe, "email", Provider()),
    ]:
        with pytest.raises(ValueError, match="autocommit=True"):
            action()

    assert not card.done
    assert column(db, "SELECT attempts FROM jobs") == [0]


def test_order_that_postgresql_cannot_store_is_not_charged(db):
    card = Provider()

    with pytest.raises(InvalidOrder, match="note"):
        shop.pay(db, card, ORDER | {"note": "a\0"})

    assert not card.done


# The relay


@pytest.mark.parametrize("breakage", ["ALTER TABLE jobs DROP run_at", "DROP TABLE jobs"])
def test_relay_raises_and_blames_no_event_when_the_queue_is_broken(db, breakage):
    outbox.add_to_outbox(db, "order-paid", ORDER, "order-1001-paid")
    db.execute(breakage)

    with pytest.raises(outbox.QueueUnreachable):
        relay(db)

    assert column(db, "SELECT failures FROM outbox") == [0]


def test_relay_passes_an_event_that_the_queue_refuses(db):
    db.execute("ALTER TABLE jobs ADD CHECK (id <> 'refused:loyalty')")
    for id in ("refused", "accepted"):
        outbox.add_to_outbox(db, "order-paid", ORDER, id)

    assert relay(db) == 1
    assert column(db, "SELECT DISTINCT split_part(id, ':', 1) FROM jobs") == ["accepted"]


def test_relay_deletes_events_a_week_after_sending_them_and_a_repeated_payment_adds_none(db):
    for order_id in (1, 2):
        shop.pay(db, Provider(), ORDER | {"order_id": order_id})
    relay(db)
    outbox.add_to_outbox(db, "unsent", {}, "unsent")
    db.execute("UPDATE outbox SET try_at = now() - interval '1 year', parked = true WHERE sent_at IS NULL")
    db.execute("UPDATE outbox SET sent_at = sent_at - interval '6 days 23 hours' - (2 - id) * interval '2 hours'")

    relay(db)
    shop.pay(db, Provider(), ORDER | {"order_id": 1})
    assert not shop.record_payment(db, ORDER | {"order_id": 1})

    assert column(db, "SELECT event_id FROM outbox ORDER BY id") == ["order-2-paid", "unsent"]


# The worker


def test_every_repeat_has_the_same_id_despite_a_timeout_and_a_second_publication(db):
    provider = Provider(after=[TimeoutError()])
    shop.pay(db, Provider(), ORDER)

    for _ in range(2):
        assert relay(db) == 1
        for subscriber in ("email", "warehouse", "loyalty"):
            while run_worker(db, subscriber, provider):
                db.execute("UPDATE jobs SET run_at = now()")  # Skip the retry delay.
        db.execute("UPDATE outbox SET sent_at = NULL")

    assert column(db, "SELECT points FROM loyalty") == [204]
    assert provider.done == {"order-1001-paid:email": 3, "order-1001-paid:warehouse": 2}
    assert column(db, "SELECT id FROM jobs") == []


def test_each_order_adds_a_point_for_every_full_hundred_naira(db):
    for order_id, total_kobo in enumerate([2_042_500, 10_000, 19_999, 0]):
        shop.pay(db, Provider(), ORDER | {"order_id": order_id, "total_kobo": total_kobo})

    assert relay(db) == 4
    while run_worker(db, "loyalty"):
        pass

    assert column(db, "SELECT points FROM loyalty") == [204 + 1 + 1]
    assert column(db, "SELECT id FROM jobs WHERE queue = 'loyalty'") == []


def test_receipt_outlasts_a_mail_outage_of_six_hours(db):
    now = datetime.now(UTC)
    recovery = now + timedelta(hours=6)

    def fail_until_recovery():
        if now < recovery:
            raise ConnectionError

    mailer = Provider(before=[fail_until_recovery] * 1_000)
    worker = shop.Fulfillment(db, mailer, Provider()).workers["email"]
    queue = worker.queue
    queue.clock = lambda: now
    queue.enqueue("order-paid", ORDER, "order-1001-paid:email")

    while queue.pending:
        [now] = column(db, "SELECT run_at FROM jobs")
        assert worker.run_once()

    assert (list(mailer.done), queue.dead) == (["order-1001-paid:email"], [])


@pytest.mark.parametrize("payload", ["{}", "[]", '{"order_id": 1, "customer_id": 7, "email": "a", "total_kobo": "x"}'])
def test_invalid_payload_is_dead_lettered_at_once(db, queue, payload):
    queue.enqueue("order-paid", {})
    db.execute("UPDATE jobs SET payload = %s", (payload,))

    assert run_worker(db, "email", Provider())

    assert [job.attempts for job in queue.dead] == [1]


def test_worker_records_an_error_that_cannot_be_printed(db, queue, unprintable_error):
    queue.enqueue("order-paid", ORDER)

    assert run_worker(db, "email", Provider(before=[unprintable_error]))

    assert column(db, "SELECT last_error FROM jobs WHERE NOT dead") == ["ApiError"]


def test_job_of_another_type_waits_for_a_worker_that_knows_it(db, queue, caplog):
    mailer = Provider()
    queue.enqueue("order-cancelled", ORDER)

    run_worker(db, "email", mailer)

    assert not mailer.done
    assert queue.pending == 1
    assert "no handler for order-cancelled" in caplog.text


@pytest.mark.parametrize("breakage", ["lost", "read-only"])
def test_worker_with_a_broken_connection_raises_and_uses_no_attempts(db, queue, connect, breakage):
    for order_id in range(3):
        queue.enqueue("order-paid", ORDER | {"order_id": order_id})
    data = connect()
    if breakage == "lost":
        terminate(data, db)
    else:
        data.execute("SET default_transaction_read_only = on")

    for _ in range(3):
        with pytest.raises(psycopg.Error):
            run_worker(data, "email", Provider())

    assert column(db, "SELECT attempts FROM jobs") == [0, 0, 0]


@pytest.mark.parametrize(
    "breakage",
    [
        "DROP TABLE loyalty",
        "ALTER TABLE loyalty ADD CHECK (pg_terminate_backend(pg_backend_pid()) AND pg_sleep(30) IS NULL)",
    ],
    ids=["missing table", "connection lost during the job"],
)
def test_worker_with_a_broken_database_raises_and_leaves_the_job_for_a_retry(db, connect, breakage):
    job_queue.JobQueue(db, name="loyalty").enqueue("order-paid", ORDER)
    data = connect()
    data.execute(breakage)

    with pytest.raises(psycopg.Error):
        run_worker(data, "loyalty")

    assert column(db, "SELECT attempts FROM jobs WHERE NOT dead") == [1]


def test_worker_carries_on_after_an_order_that_lacks_a_field_of_its_query(db):
    fulfillment = shop.Fulfillment(db, Provider(), Provider())
    fulfillment.subscribe("coupons", lambda job: db.execute("SELECT %(coupon)s", job.payload))
    fulfillment.save_subscribers()
    fulfillment.queues["coupons"].enqueue("order-paid", ORDER)

    assert fulfillment.workers["coupons"].run_once()

    assert "coupon" in column(db, "SELECT last_error FROM jobs WHERE NOT dead")[0]


def test_worker_carries_on_after_a_lock_timeout(db, connect):
    job_queue.JobQueue(db, name="loyalty").enqueue("order-paid", ORDER)
    data = connect()
    data.execute("SET lock_timeout = '1ms'")

    with db.transaction():
        db.execute("LOCK loyalty")
        assert run_worker(data, "loyalty")

    assert "LockNotAvailable" in column(db, "SELECT last_error FROM jobs WHERE NOT dead")[0]


@pytest.mark.parametrize("condition", ["deadlock_detected", "query_canceled", "serialization_failure"])
def test_worker_retries_a_job_after_contention_in_the_database(db, condition):
    def fail_once(job):
        if job.attempts == 1:
            db.execute(f"DO $$ BEGIN RAISE {condition}; END $$")

    fulfillment = shop.Fulfillment(db, Provider(), Provider())
    fulfillment.subscribe("stock", fail_once)
    fulfillment.save_subscribers()
    fulfillment.queues["stock"].enqueue("order-paid", ORDER)

    assert fulfillment.workers["stock"].run_once()
    assert condition in column(db, "SELECT last_error FROM jobs WHERE NOT dead")[0]

    db.execute("UPDATE jobs SET run_at = now()")
    assert fulfillment.workers["stock"].run_once()
    assert column(db, "SELECT id FROM jobs") == []


@pytest.mark.parametrize("last_statement", ["SELECT 1", "SELECT 1 / 0"])
def test_handler_that_leaves_a_transaction_open_has_failed(db, queue, last_statement):
    def forget_to_commit(job):
        db.execute("BEGIN")
        db.execute("INSERT INTO loyalty VALUES (7, 204)")
        db.execute(last_statement)

    queue.enqueue("order-paid", ORDER)

    assert shop.Worker(queue, {"order-paid": forget_to_commit}).run_once()

    assert column(db, "SELECT points FROM loyalty") == []
    assert column(db, "SELECT last_error IS NOT NULL FROM jobs") == [True]


@NEVER_AWAITED
def test_worker_with_an_async_mailer_raises_and_does_not_ack(db, queue):
    queue.enqueue("order-paid", ORDER)

    with pytest.raises(TypeError, match="async"):
        run_worker(db, "email", AsyncProvider())

    assert queue.pending == 1
