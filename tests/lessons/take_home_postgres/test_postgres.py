"""The take-home job queue, outbox and idempotent consumer, on a real PostgreSQL server."""

import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, nullcontext, suppress
from datetime import UTC, datetime, timedelta

import psycopg
import pytest

from lessons.chapters.d02_testing import queue_tests
from lessons.reference.clock import ManualClock
from lessons.take_home_postgres import idempotent_consumer as consumer
from lessons.take_home_postgres import job_queue, outbox
from lessons.take_home_postgres.database import transaction

PROMISES = [name for name in vars(queue_tests) if name.startswith("test_")]
LEASE_MS = 30_000
UNSTORABLE = "bad \0 byte in caf\udce9"
ESCAPED = r"bad \x00 byte in caf\udce9"


@pytest.fixture
def connect(postgres):
    """Return a function that opens a connection on which a blocked statement fails instead of hanging."""
    url = postgres.create_database() + "%20-clock_timeout%3D30s"
    with ExitStack() as stack:
        yield lambda autocommit=True, **options: stack.enter_context(
            psycopg.connect(url, autocommit=autocommit, **options)
        )


@pytest.fixture(params=["tuple_row", "dict_row"])
def db(request, connect):
    db = connect(row_factory=getattr(psycopg.rows, request.param))
    db.execute(job_queue.SCHEMA + outbox.SCHEMA + consumer.SCHEMA)
    return db


def column(db, query):
    return db.cursor(row_factory=psycopg.rows.scalar_row).execute(query).fetchall()


def process_once(db, handle):
    """Handle one delivery as the shop's consumers do, and return whether it was the first."""
    with transaction(db):
        if is_new := consumer.mark_processed(db, "order-1-paid:loyalty"):
            handle()
    return is_new


def as_datetime(clock):
    return lambda: datetime(2000, 1, 1, tzinfo=UTC) + timedelta(milliseconds=clock.now())


@pytest.fixture
def clock():
    return ManualClock()


@pytest.fixture
def queue(db, clock):
    return job_queue.JobQueue(db, max_attempts=2, lease_ms=LEASE_MS, clock=as_datetime(clock))


@pytest.mark.parametrize("promise", PROMISES)
def test_queue_keeps_the_lessons_promise(promise, db, monkeypatch):
    def postgres_queue(clock, options):
        return job_queue.JobQueue(db, options.max_attempts, options.visibility_ms, options.backoff, as_datetime(clock))

    monkeypatch.setattr(queue_tests, "JobQueue", postgres_queue)

    getattr(queue_tests, promise)()


def test_queues_with_different_names_share_nothing_even_for_the_same_id(db):
    email = job_queue.JobQueue(db, name="email", backoff=lambda attempt: 0)
    warehouse = job_queue.JobQueue(db, name="warehouse")
    warehouse.enqueue("pick-items", {}, "a")
    assert (email.claim(), email.pending) == (None, 0)

    assert email.enqueue("send-receipt", {}, "a") == "a"
    email.fail(email.claim().token, "503")
    email.fail(email.claim().token, "invalid address", permanent=True)

    assert (warehouse.dead, warehouse.replay("a")) == ([], False)
    job = warehouse.claim()
    assert (job.type, job.attempts, job.last_error) == ("pick-items", 1, None)
    warehouse.ack(job.token)
    assert email.replay("a")


def test_all_five_promises_are_checked():
    assert len(PROMISES) == 5


def test_default_backoff_doubles_with_jitter_up_to_an_hour(monkeypatch):
    monkeypatch.setattr(job_queue.random, "randint", lambda low, high: (low, high))

    ranges_ms = [job_queue.default_backoff(attempt) for attempt in (1, 2, 3, 50)]

    assert ranges_ms == [(500, 1_000), (1_000, 2_000), (2_000, 4_000), (1_800_000, 3_600_000)]


@pytest.mark.parametrize("worker", ["reports an error", "hangs", "renews the lease and hangs"])
@pytest.mark.parametrize(("jitter", "hours"), [(min, 6.5), (max, 13)])
def test_job_is_retried_for_hours_by_default(db, clock, monkeypatch, worker, jitter, hours):
    monkeypatch.setattr(job_queue.random, "randint", jitter)
    queue = job_queue.JobQueue(db, clock=as_datetime(clock))
    queue.enqueue("send-receipt", {})

    while job := queue.claim():
        last_attempt_ms = clock.now()
        if worker == "reports an error":
            queue.fail(job.token, "503")
        elif worker == "renews the lease and hangs":
            queue.renew(job.token)
        [run_at] = column(db, "SELECT run_at FROM jobs")
        clock.advance((run_at - queue.clock()) // timedelta(milliseconds=1))

    assert len(queue.dead) == 1
    assert hours <= last_attempt_ms / 3_600_000 < hours + 0.5


@pytest.mark.parametrize("reports_back", [True, False])
def test_job_type_can_have_its_own_attempt_limit_and_backoff(db, clock, reports_back):
    policies = {"send-login-code": job_queue.RetryPolicy(max_attempts=2, backoff=lambda attempt: 0)}
    queue = job_queue.JobQueue(db, lease_ms=1, backoff=lambda attempt: 9, clock=as_datetime(clock), policies=policies)
    queue.enqueue("send-login-code", {})
    queue.enqueue("send-receipt", {})

    for _ in range(3):
        while job := queue.claim():
            if reports_back:
                queue.fail(job.token, "503")
        clock.advance(1)

    assert [(job.type, job.attempts) for job in queue.dead] == [("send-login-code", 2)]
    assert column(db, "SELECT attempts FROM jobs WHERE NOT dead") == [1]


@pytest.mark.parametrize(
    ("max_attempts", "backoff"),
    [
        pytest.param(3, lambda attempt: [10, 20][attempt - 1], id="list with one delay per retry"),
        pytest.param(3, {1: 10, 2: 20}.get, id="None after the last attempt"),
        pytest.param(25, lambda attempt: [10, 20][attempt - 1], id="list that runs out"),
        pytest.param(25, {1: 10, 2: 20}.get, id="table that runs out"),
        pytest.param(25, lambda attempt: [10, 20, 10**18][attempt - 1], id="delay that overflows"),
    ],
)
def test_job_with_two_delays_gets_three_attempts_and_blocks_no_other(queue, clock, caplog, max_attempts, backoff):
    queue.policies = {"send-login-code": job_queue.RetryPolicy(max_attempts, backoff)}
    queue.enqueue("send-login-code", {})

    for _ in range(3):
        queue.fail(queue.claim().token, "503")
        clock.advance(20)
    queue.enqueue("send-receipt", {})

    assert [(job.attempts, job.last_error) for job in queue.dead] == [(3, "503")]
    assert queue.claim().type == "send-receipt"
    assert ("no delay after attempt 3" in caplog.text) == (max_attempts > 3)


def test_stale_token_cannot_ack_or_fail_a_redelivered_job(queue, clock):
    queue.enqueue("send-receipt", {"order_id": 1})
    first = queue.claim()
    clock.advance(LEASE_MS)
    second = queue.claim()

    assert (queue.ack(first.token), queue.fail(first.token, "503"), queue.pending) == ("lost", "lost", 1)
    assert (queue.ack(second.token), queue.pending) == ("done", 0)


@pytest.mark.parametrize(("permanent", "outcome"), [(False, "retry"), (True, "dead")])
def test_token_of_a_failed_job_can_no_longer_be_used(queue, db, permanent, outcome):
    queue.enqueue("send-receipt", {})
    token = queue.claim().token

    assert queue.fail(token, "503", permanent) == outcome

    assert (queue.renew(token), queue.fail(token, "504"), queue.ack(token)) == (False, "lost", "lost")
    assert column(db, "SELECT last_error FROM jobs") == ["503"]


def test_job_cannot_be_claimed_while_its_failure_is_being_recorded(queue, connect, clock):
    other_worker = job_queue.JobQueue(connect(), clock=queue.clock)
    claimed = []

    def backoff(attempt):  # `fail` calls this between reading the job and updating it.
        claimed.append(other_worker.claim())
        return 1_000

    queue.enqueue("send-receipt", {})
    token = queue.claim().token
    clock.advance(LEASE_MS)
    queue.backoff = backoff

    assert (queue.fail(token, "503"), claimed) == ("retry", [None])


def test_job_that_has_been_ready_longest_is_claimed_first(queue, db):
    db.execute("DROP INDEX jobs_ready")  # It would supply the order even if the query didn't ask for one.
    for year in ("1999", "1997", "1998"):
        db.execute("INSERT INTO jobs (id, type, payload, run_at) VALUES (%s, 'a', '{}', %s)", (year, f"{year}-01-01"))

    assert [queue.claim().id for _ in range(3)] == ["1997", "1998", "1999"]


def test_dead_letters_are_listed_oldest_first(queue, clock):
    tokens = {}
    for id in "abc":
        queue.enqueue("send-receipt", {}, id=id)
        tokens[id] = queue.claim().token
        clock.advance(1)
    for id in "bca":
        queue.fail(tokens[id], "no such address", permanent=True)

    assert [job.id for job in queue.dead] == ["a", "b", "c"]


def test_job_that_never_reports_back_is_dead_lettered_without_blocking_the_next(queue, clock):
    queue.enqueue("send-receipt", {}, id="poison")
    for _ in range(2):
        queue.claim()
        clock.advance(LEASE_MS)
    clock.advance(1)
    queue.enqueue("send-receipt", {}, id="healthy")

    assert queue.claim().id == "healthy"
    assert [(job.id, job.attempts) for job in queue.dead] == [("poison", 2)]


@pytest.mark.parametrize(
    "payload",
    [
        pytest.param("1e5000", id="long number"),
        pytest.param(
            "[" * 2_000 + "]" * 2_000,
            id="deep nesting",
            marks=pytest.mark.skipif(sys.version_info >= (3, 12), reason="newer versions decode deeper nesting"),
        ),
    ],
)
def test_payload_that_python_cannot_decode_is_dead_lettered_without_blocking_the_next(queue, db, payload, caplog):
    db.execute("INSERT INTO jobs (id, type, payload, run_at) VALUES ('poison', 'a', %s, '1999-01-01')", (payload,))
    queue.enqueue("send-receipt", {}, id="healthy")

    assert queue.claim().id == "healthy"
    [letter] = queue.dead
    assert "can't be decoded" in letter.last_error
    assert caplog.messages == [f"poison attempt 0: failed ({letter.last_error}), moved to the dead-letter queue"]
    assert queue.replay(letter.id)


def test_permanent_error_skips_the_retries(queue):
    queue.enqueue("send-receipt", {})

    assert queue.fail(queue.claim().token, "no such address", permanent=True) == "dead"
    assert [job.last_error for job in queue.dead] == ["no such address"]


@pytest.mark.parametrize(
    "now",
    ["2026-10-25 00:59:50Z", "2026-10-25 01:30:00Z", "2026-03-29 00:59:50Z"],
    ids=["before the clocks go back", "in the repeated hour", "before the clocks go forward"],
)
def test_leases_and_retry_delays_keep_their_length_when_the_clocks_change(db, now):
    # With pg_catalog last on the search path, this function replaces the database's own clock.
    db.execute(f"CREATE FUNCTION clock_timestamp() RETURNS timestamptz RETURN timestamptz '{now}'")
    [schema] = column(db, "SELECT current_schema()")
    db.execute(f"SET search_path = {schema}, pg_catalog; SET timezone = 'Europe/Berlin'")
    queue = job_queue.JobQueue(db, lease_ms=LEASE_MS, backoff=lambda attempt: 20_000)

    def hidden_for_s():
        [run_at] = column(db, "SELECT run_at FROM jobs")
        return (run_at.astimezone(UTC) - datetime.fromisoformat(now)).total_seconds()

    queue.enqueue("send-receipt", {})
    assert hidden_for_s() == 0
    token = queue.claim().token
    assert (hidden_for_s(), queue.claim()) == (30, None)
    queue.renew(token)
    assert hidden_for_s() == 30
    queue.fail(token, "503")
    assert hidden_for_s() == 20


def test_renewal_restarts_the_lease_until_another_worker_takes_the_job(queue, clock):
    queue.enqueue("send-receipt", {})
    token = queue.claim().token
    clock.advance(LEASE_MS - 1)

    assert queue.renew(token)
    clock.advance(LEASE_MS - 1)
    assert queue.claim() is None
    clock.advance(1)
    assert queue.claim().attempts == 2
    assert not queue.renew(token)


def test_only_a_dead_job_can_be_replayed_and_it_starts_from_its_first_attempt(queue):
    queue.enqueue("send-receipt", {}, id="receipt")
    token = queue.claim().token
    assert not queue.replay("receipt")
    queue.fail(token, "no such address", permanent=True)

    assert (queue.replay("unknown"), queue.replay("receipt"), queue.replay("receipt")) == (False, True, False)
    assert (queue.dead, queue.claim().attempts, queue.ack(token)) == ([], 1, "lost")


@pytest.mark.parametrize("permanent", [False, True])
def test_any_error_text_can_be_saved(queue, db, permanent):
    queue.enqueue("send-receipt", {})

    queue.fail(queue.claim().token, UNSTORABLE, permanent)

    assert column(db, "SELECT last_error FROM jobs") == [ESCAPED]


def test_error_text_can_be_saved_in_a_database_that_does_not_use_utf8(queue, db):
    db.execute("SET client_encoding = 'LATIN1'")  # A connection to a LATIN1 database starts with this.
    queue.enqueue("send-receipt", {})
    outbox.add_to_outbox(db, "order-paid", {}, "order-1-paid")

    def publish(*message):
        raise ValueError("café: ₦5")

    queue.fail(queue.claim().token, "café: ₦5")
    outbox.relay_batch(db, publish)

    assert column(db, "SELECT last_error FROM jobs") == [r"café: \u20a65"]
    assert column(db, "SELECT last_error FROM outbox") == [r"ValueError: café: \u20a65"]


@pytest.mark.parametrize("setting", ["max_attempts", "lease_ms"])
def test_settings_must_be_positive(db, setting):
    with pytest.raises(ValueError, match=setting):
        job_queue.JobQueue(db, **{setting: 0})
    job_queue.JobQueue(db, **{setting: 1})


@pytest.mark.parametrize("setting", ["batch_size", "max_attempts"])
def test_relays_limits_must_be_positive(db, setting):
    with pytest.raises(ValueError, match=setting):
        outbox.relay_batch(db, print, **{setting: 0})


@pytest.mark.parametrize("payload", [{5: "a"}, {"items": (1, 2)}, {"items": [{None: 1}]}, {"kg": float("nan")}])
def test_payload_that_json_would_change_is_refused(db, queue, payload):
    with pytest.raises(ValueError, match="JSON"):
        queue.enqueue("send-receipt", payload)
    with pytest.raises(ValueError, match="JSON"):
        outbox.add_to_outbox(db, "order-paid", payload, "order-1-paid")


def test_cleanup_deletes_a_batch_at_a_time_without_scanning_the_table(db):
    db.execute("""
        INSERT INTO outbox (event_id, type, payload, sent_at)
        SELECT n, 'a', '{}', now() - (n <= 1500)::int * interval '8 days' FROM generate_series(1, 30000) n
    """)
    db.execute("ANALYZE outbox")
    rows_scanned = "SELECT seq_tup_read FROM pg_stat_xact_user_tables WHERE relid = 'outbox'::regclass"
    assert [outbox.delete_sent(db) for _ in range(2)] == [1_000, 500]

    with db.transaction():
        before = column(db, rows_scanned)
        assert outbox.delete_sent(db) == 0
        assert column(db, rows_scanned) == before


def test_message_cannot_be_marked_outside_a_transaction(db):
    with pytest.raises(ValueError, match="transaction"):
        consumer.mark_processed(db, "order-1-paid:loyalty")


def test_policy_must_allow_at_least_one_attempt():
    with pytest.raises(ValueError, match="max_attempts"):
        job_queue.RetryPolicy(max_attempts=0)
    job_queue.RetryPolicy(max_attempts=1)


def test_without_autocommit_a_producer_works_and_everything_else_refuses(db, connect):
    manual = connect(autocommit=False)
    queue = job_queue.JobQueue(manual)
    queue.enqueue("send-receipt", {})
    outbox.add_to_outbox(manual, "order-paid", {}, "order-1-paid")
    assert job_queue.JobQueue(db).pending == 0
    manual.commit()
    job = job_queue.JobQueue(db).claim()

    for action in [
        queue.claim,
        lambda: queue.ack(job.token),
        lambda: queue.fail(job.token, "503"),
        lambda: queue.renew(job.token),
        lambda: queue.replay(job.id),
        lambda: outbox.relay_batch(manual, print),
        lambda: outbox.requeue(manual, 1),
        lambda: process_once(manual, print),
    ]:
        with pytest.raises(ValueError, match="autocommit=True"):
            action()
    assert outbox.relay_batch(db, print) == 1


def test_queue_keeps_working_after_a_migration_adds_a_column(queue, db):
    db.execute("ALTER TABLE jobs ADD COLUMN updated_at timestamptz DEFAULT now()")

    id = queue.enqueue("send-receipt", {})
    token = queue.claim().token
    assert queue.renew(token)
    assert queue.fail(token, "no such address", permanent=True) == "dead"
    assert [job.id for job in queue.dead] == [id]
    assert queue.replay(id)
    assert queue.ack(queue.claim().token) == "done"


def test_enqueue_rolls_back_with_the_callers_transaction(queue, db):
    with db.transaction(force_rollback=True):
        queue.enqueue("send-receipt", {})

    assert queue.pending == 0


def test_claim_skips_a_job_that_another_worker_is_claiming(db, connect):
    worker_a = job_queue.JobQueue(db)
    worker_b = job_queue.JobQueue(connect())
    for job_id in ("first", "second"):
        worker_a.enqueue("send-receipt", {}, id=job_id)

    with db.transaction():
        assert [worker_a.claim().id, worker_b.claim().id, worker_b.claim()] == ["first", "second", None]


def test_outbox_event_rolls_back_with_the_callers_transaction(db, queue):
    with db.transaction(force_rollback=True):
        outbox.add_to_outbox(db, "order-paid", {"order_id": 1}, "order-1-paid")

    assert outbox.relay_batch(db, queue.enqueue) == 0


def test_relay_publishes_the_type_the_payload_and_the_events_id(db):
    published = []
    outbox.add_to_outbox(db, "order-paid", {"order_id": 1001}, "order-1001-paid")

    assert outbox.relay_batch(db, lambda *message: published.append(message)) == 1
    assert published == [("order-paid", {"order_id": 1001}, "order-1001-paid")]


def test_second_event_with_the_same_id_is_refused_rather_than_dropped_as_a_duplicate(db):
    outbox.add_to_outbox(db, "order-shipped", {"parcel": 1}, "order-1001-shipped")

    with pytest.raises(psycopg.IntegrityError, match="order-1001-shipped"):
        outbox.add_to_outbox(db, "order-shipped", {"parcel": 2}, "order-1001-shipped")


def test_rejected_row_backs_off_and_is_parked_while_the_rows_behind_it_are_sent(db):
    bad_id = outbox.add_to_outbox(db, "bad", {}, "event-1")
    outbox.add_to_outbox(db, "good", {}, "event-2")
    tried = []
    delays = []

    def publish(type, payload, id):
        tried.append(type)
        if type == "bad":
            raise ValueError(UNSTORABLE)

    for _ in range(4):
        # now() stands still inside a transaction, so the result doesn't depend on how fast the test runs.
        with db.transaction():
            db.execute("UPDATE outbox SET try_at = now()")
            outbox.relay_batch(db, publish, batch_size=1, max_attempts=3)
            outbox.relay_batch(db, publish, batch_size=1, max_attempts=3)
            delays += column(db, "SELECT try_at - now() FROM outbox WHERE type = 'bad'")
            assert outbox.requeue(db, bad_id + 1) is False

    assert tried == ["bad", "good", "bad", "bad"]
    assert delays[0] >= timedelta(seconds=1) and delays[1] >= timedelta(seconds=2)
    assert column(db, "SELECT last_error FROM outbox WHERE parked") == [f"ValueError: {ESCAPED}"]
    assert outbox.requeue(db, bad_id)
    assert column(db, "SELECT failures FROM outbox") == [0, 0]
    assert outbox.relay_batch(db, print) == 1


def test_error_that_cannot_be_printed_fails_only_its_own_row(db, unprintable_error):
    outbox.add_to_outbox(db, "bad", {}, "event-1")
    outbox.add_to_outbox(db, "good", {}, "event-2")

    def publish(type, payload, id):
        if type == "bad":
            raise unprintable_error

    assert outbox.relay_batch(db, publish) == 1
    assert column(db, "SELECT last_error FROM outbox ORDER BY id") == ["ApiError", None]


def test_retry_delay_counts_from_the_failure_and_not_from_the_start_of_a_slow_publish(db):
    outbox.add_to_outbox(db, "order-paid", {}, "order-1-paid")
    failed_at = []

    def publish(type, payload, id):
        failed_at.extend(column(db, "SELECT clock_timestamp()"))
        raise TimeoutError

    outbox.relay_batch(db, publish, batch_size=1)

    assert column(db, "SELECT try_at - interval '1 second' FROM outbox") >= failed_at


def test_requeued_row_is_published_at_once_and_ahead_of_newer_rows(db):
    db.execute("DROP INDEX outbox_unsent")  # It would supply the order even if the query didn't ask for one.
    published = []
    for type in ("requeued", "still parked", "newer"):
        outbox.add_to_outbox(db, type, {}, event_id=type)
    db.execute("UPDATE outbox SET parked = true, try_at = now() + interval '1 hour' WHERE id < 3")

    assert outbox.requeue(db, 1)
    outbox.relay_batch(db, lambda type, payload, id: published.append(type))

    assert published == ["requeued", "newer"]


@pytest.mark.parametrize("swallowed", [False, True])
def test_database_error_in_publish_fails_only_that_row(db, swallowed):
    for divisor in (0, 1):
        outbox.add_to_outbox(db, "divide", {"by": divisor}, f"divide-by-{divisor}")

    def publish(type, payload, id):
        with suppress(Exception) if swallowed else nullcontext():
            db.execute("SELECT 1 / %s", (payload["by"],))

    assert outbox.relay_batch(db, publish) == 1
    assert column(db, "SELECT failures FROM outbox WHERE sent_at IS NULL") == [1]


@pytest.mark.parametrize("payload", ['{"roll_back": true}', '{"too_long_for_python": 1e5000}'])
def test_row_that_is_rolled_back_or_unreadable_counts_as_a_failure(db, payload):
    db.execute("INSERT INTO outbox (event_id, type, payload) VALUES ('a', 'bad', %s), ('b', 'good', '{}')", (payload,))

    def publish(type, payload, id):
        if payload.get("roll_back"):
            raise psycopg.Rollback

    assert outbox.relay_batch(db, publish) == 1
    assert column(db, "SELECT failures FROM outbox WHERE sent_at IS NULL") == [1]


def test_function_that_would_never_run_is_refused(db, unstarted):
    outbox.add_to_outbox(db, "order-paid", {}, "order-1-paid")

    assert outbox.relay_batch(db, lambda *message: unstarted) == 0

    assert "async" in column(db, "SELECT last_error FROM outbox WHERE sent_at IS NULL")[0]


def test_event_is_not_sent_if_publish_returns_a_future(db):
    outbox.add_to_outbox(db, "order-paid", {}, "order-1-paid")

    assert outbox.relay_batch(db, lambda *message: Future()) == 0


def test_rejected_row_is_retried_for_hours_by_default(db):
    outbox.add_to_outbox(db, "order-paid", {}, "order-1-paid")
    delays = []

    while column(db, "SELECT NOT parked FROM outbox") == [True]:
        delays += column(db, "SELECT try_at - now() FROM outbox")
        db.execute("UPDATE outbox SET try_at = now()")
        outbox.relay_batch(db, lambda *message: 1 / 0, batch_size=1)

    assert round(sum(delays, timedelta()) / timedelta(hours=1)) == 13


def test_second_relay_skips_the_row_that_the_first_is_publishing(db, connect):
    for number in (1, 2, 3):
        outbox.add_to_outbox(db, "order-paid", {}, f"event-{number}")
    by_second = []

    def publish_slowly(*message):
        outbox.relay_batch(connect(), lambda *message: by_second.append(message[2]))

    assert outbox.relay_batch(db, publish_slowly) == 1
    assert by_second == ["event-2", "event-3"]


@pytest.mark.parametrize("interruption", ["outage", "Ctrl-C", "SIGTERM handler", "lost database connection"])
def test_interrupted_relay_remembers_what_it_has_sent_and_what_was_rejected(db, connect, interruption):
    for number, type in enumerate(["good", "bad", "good", "interrupted", "good"], start=1):
        outbox.add_to_outbox(db, type, {}, f"event-{number}")
    relay_db = connect()
    published = []
    errors = {"outage": outbox.QueueUnreachable, "Ctrl-C": KeyboardInterrupt, "SIGTERM handler": SystemExit}

    def publish(type, payload, id):
        if type == "bad":
            raise ValueError("too large")
        published.append(id)
        if type == "interrupted" and published.count(id) == 1:
            if interruption in errors:
                raise errors[interruption]
            db.execute("SELECT pg_terminate_backend(%s, 30000)", (relay_db.info.backend_pid,))

    with pytest.raises(errors.get(interruption, psycopg.OperationalError)):
        outbox.relay_batch(relay_db, publish)
    assert column(db, "SELECT failures FROM outbox ORDER BY id") == [0, 1, 0, 0, 0]
    outbox.relay_batch(db, publish)

    assert published == ["event-1", "event-3", "event-4", "event-4", "event-5"]


@pytest.mark.parametrize("publisher", ["socket", "psycopg"])
def test_connection_error_ends_the_batch_and_its_event_does_not_block_the_others(db, connect, publisher):
    for number in (1, 2, 3):
        outbox.add_to_outbox(db, "order-paid", {}, f"event-{number}")
    queue = job_queue.JobQueue(connect())
    queue.db.close()

    def reset(*message):
        raise ConnectionResetError

    with db.transaction():  # Stop the clock, so that the first row's retry delay can't run out.
        with pytest.raises((ConnectionError, psycopg.OperationalError)):
            outbox.relay_batch(db, reset if publisher == "socket" else queue.enqueue)

        assert column(db, "SELECT failures FROM outbox ORDER BY id") == [1, 0, 0]
        assert outbox.relay_batch(db, print) == 2


@pytest.mark.parametrize("first_rolls_back", [False, True])
def test_concurrent_duplicate_waits_and_runs_only_if_the_first_delivery_rolls_back(first_rolls_back, db, connect):
    with ThreadPoolExecutor() as pool:
        with db.transaction(force_rollback=first_rolls_back):
            assert process_once(db, lambda: None)
            duplicate = pool.submit(process_once, connect(), lambda: None)
            while not duplicate.done() and not db.execute("SELECT 1 FROM pg_locks WHERE NOT granted").fetchone():
                time.sleep(0.01)
            assert not duplicate.done(), "the duplicate should wait for the first transaction"

        assert duplicate.result() == first_rolls_back


def test_message_can_be_processed_again_after_its_handler_fails(db):
    with pytest.raises(ZeroDivisionError):
        process_once(db, lambda: 1 / 0)

    assert process_once(db, lambda: None)


@pytest.mark.parametrize("how", ["catches an error", "raises Rollback", "runs ROLLBACK"])
def test_handler_that_quietly_aborts_the_transaction_is_not_reported_as_done(db, how):
    def handle():
        if how == "raises Rollback":
            raise psycopg.Rollback
        with suppress(psycopg.Error):
            db.execute("SELECT 1 / 0" if how == "catches an error" else "ROLLBACK")

    with pytest.raises(RuntimeError, match="aborted"):
        process_once(db, handle)

    assert process_once(db, print)


def test_handler_can_recover_from_an_error_in_its_own_savepoint(db):
    def handle():
        with suppress(Exception), db.transaction():
            db.execute("SELECT 1 / 0")

    assert [process_once(db, handle) for _ in range(2)] == [True, False]


def test_relay_logs_each_rejection_and_says_when_it_parks_the_event(db, caplog):
    def reject(type, payload, id):
        raise ValueError("too large")

    outbox.add_to_outbox(db, "order-paid", {}, "order-1-paid")
    for _ in range(3):
        outbox.relay_batch(db, reject, max_attempts=2)
        db.execute("UPDATE outbox SET try_at = now()")

    assert caplog.messages == [
        "order-1-paid: not published (ValueError: too large), will be retried",
        "order-1-paid: not published (ValueError: too large), parked",
    ]
