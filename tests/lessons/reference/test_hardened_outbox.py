import sqlite3
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from types import SimpleNamespace

import pytest

from lessons.reference.hardened_outbox import (
    SCHEMA,
    ParkedStats,
    claim_rows,
    delete_sent,
    discard,
    parked_stats,
    relay,
    requeue,
)
from lessons.reference.outbox import QueueUnreachable, add_to_outbox

EPOCH = "1970-01-01 00:00:00"


@pytest.fixture(autouse=True)
def three_orders(db):
    db.executescript(SCHEMA)
    for order_id in (1, 2, 3):
        add_to_outbox(db, "order-paid", {"order_id": order_id})


def relay_outbox(db, enqueue, now_ms, **options):
    return relay(db, SimpleNamespace(enqueue=enqueue), now_ms, **options)


def accept(type, payload, id):
    pass


def reject(message_id, error=ValueError):
    def publish(type, payload, id):
        if id == message_id:
            raise error("rejected")

    return publish


def column(db, name):
    return [value for (value,) in db.execute(f"SELECT {name} FROM outbox ORDER BY id")]


def test_rejected_message_is_retried_with_backoff_while_the_others_are_sent(db):
    assert relay_outbox(db, reject("order-1-paid"), now_ms=0) == 2
    assert relay_outbox(db, accept, now_ms=999) == 0
    assert relay_outbox(db, reject("order-1-paid"), now_ms=1_000) == 0
    assert relay_outbox(db, accept, now_ms=2_999) == 0
    assert relay_outbox(db, accept, now_ms=3_000) == 1
    assert column(db, "attempts") == [3, 1, 1]
    assert column(db, "last_error") == ["rejected", None, None]


def test_unreadable_payload_affects_only_its_own_row(db):
    db.execute("UPDATE outbox SET payload = 'not JSON' WHERE id = 1")
    assert relay_outbox(db, accept, now_ms=0) == 2


def test_outage_releases_the_unsent_rows_without_using_an_attempt(db):
    with pytest.raises(QueueUnreachable):
        relay_outbox(db, reject("order-2-paid", QueueUnreachable), now_ms=0)
    assert column(db, "attempts") == [1, 0, 0]
    assert relay_outbox(db, accept, now_ms=0) == 2


def test_connection_error_ends_the_run_and_its_message_does_not_block_the_others(db):
    with pytest.raises(ConnectionResetError):
        relay_outbox(db, reject("order-2-paid", ConnectionResetError), now_ms=0)
    assert column(db, "attempts") == [1, 1, 0]
    assert relay_outbox(db, reject("order-2-paid", ConnectionResetError), now_ms=0) == 1


@pytest.mark.parametrize("interruption", [KeyboardInterrupt, SystemExit])
def test_interrupted_relay_remembers_what_it_has_sent(db, interruption):
    with pytest.raises(interruption):
        relay_outbox(db, reject("order-3-paid", interruption), now_ms=0)
    assert column(db, "sent_at") == [EPOCH, EPOCH, None]


def test_rejected_message_is_retried_for_hours_by_default(db):
    while not parked_stats(db).count:
        relay_outbox(db, reject("order-1-paid", TimeoutError), now_ms=column(db, "try_at_ms")[0])
    assert parked_stats(db).since_ms // 3_600_000 == 13


def test_message_is_parked_after_its_last_attempt_until_it_is_requeued(db):
    relay_outbox(db, reject("order-1-paid"), now_ms=0, max_attempts=2)
    assert parked_stats(db) == ParkedStats(count=0, since_ms=None)
    relay_outbox(db, reject("order-1-paid"), now_ms=1_000, max_attempts=2)
    assert parked_stats(db) == ParkedStats(count=1, since_ms=1_000)
    assert relay_outbox(db, accept, now_ms=999_999) == 0

    assert [requeue(db, 1), requeue(db, 2)] == [True, False]
    assert relay_outbox(db, accept, now_ms=999_999) == 1
    assert column(db, "attempts") == [1, 1, 1]


def test_parked_messages_keep_their_history_and_are_requeued_or_discarded_one_at_a_time(db):
    for id in (1, 2, 3):
        relay_outbox(db, reject(f"order-{id}-paid"), now_ms=id, max_attempts=1, batch_size=1)
    assert parked_stats(db) == ParkedStats(count=3, since_ms=1)
    assert (column(db, "attempts"), column(db, "last_error")) == ([1] * 3, ["rejected"] * 3)

    assert (requeue(db, 1), discard(db, 2)) == (True, True)
    assert relay_outbox(db, accept, now_ms=4) == 1  # without waiting for the old claim to expire
    assert (column(db, "id"), column(db, "sent_at")) == ([1, 3], [EPOCH, None])


def test_only_parked_messages_can_be_discarded(db):
    relay_outbox(db, reject("order-1-paid"), now_ms=0, max_attempts=1, batch_size=2)
    assert [discard(db, id) for id in (1, 2, 3)] == [True, False, False]
    assert column(db, "id") == [2, 3]


def test_claimed_rows_are_skipped_until_the_claim_expires(db):
    claim_rows(db, now_ms=0, batch_size=2, claim_ms=60_000)
    assert relay_outbox(db, accept, now_ms=59_999) == 1
    assert relay_outbox(db, accept, now_ms=60_000) == 2


@pytest.mark.parametrize(("error", "max_attempts"), [(ValueError, 10), (ValueError, 1), (QueueUnreachable, 10)])
def test_slow_relay_does_not_undo_a_newer_claim(db, error, max_attempts):
    def slow_publish(type, payload, id):
        claim_rows(db, now_ms=60_000, batch_size=3, claim_ms=60_000)
        raise error

    with suppress(QueueUnreachable):
        relay_outbox(db, slow_publish, now_ms=0, max_attempts=max_attempts)
    assert column(db, "claimed_until_ms") == [120_000] * 3
    assert parked_stats(db).count == 0


def test_slow_relay_does_not_overwrite_the_sent_time(db):
    relay_outbox(db, lambda *message: relay_outbox(db, accept, now_ms=60_000), now_ms=0)
    assert column(db, "sent_at") == ["1970-01-01 00:01:00"] * 3


def test_cleanup_deletes_only_rows_that_were_sent_before_the_cutoff(db):
    relay_outbox(db, accept, now_ms=1_000, batch_size=1)
    relay_outbox(db, accept, now_ms=2_000, batch_size=1)
    assert delete_sent(db, sent_before_ms=2_000) == 1
    assert column(db, "id") == [2, 3]


def test_parallel_relays_publish_each_row_once(db, tmp_path):
    for order_id in range(4, 61):
        add_to_outbox(db, "order-paid", {"order_id": order_id})
    path = tmp_path / "shop.db"
    db.execute("VACUUM INTO ?", (str(path),))

    def run_relay(_):
        ids = []
        with closing(sqlite3.connect(path, isolation_level=None, timeout=30)) as connection:
            connection.execute("PRAGMA synchronous = OFF")
            while relay_outbox(connection, lambda type, payload, id: ids.append(id), now_ms=0, batch_size=5):
                pass
        return ids

    with ThreadPoolExecutor(3) as pool:
        published = [id for ids in pool.map(run_relay, range(3)) for id in ids]
    assert sorted(published) == sorted(f"order-{number}-paid" for number in range(1, 61))


@pytest.mark.parametrize("unstarted", ["coroutine"], indirect=True)
def test_async_enqueue_sends_nothing_because_it_never_ran(db, unstarted):
    assert relay_outbox(db, lambda *message: unstarted, now_ms=0) == 0
    assert column(db, "sent_at") == [None] * 3


def test_connection_that_would_never_commit_is_refused(db):
    db.isolation_level = "DEFERRED"

    for action in (requeue, discard, delete_sent, lambda db, now_ms: relay_outbox(db, accept, now_ms)):
        with pytest.raises(ValueError, match="isolation_level=None"):
            action(db, 1)


def test_relay_refuses_an_open_transaction(db):
    db.execute("BEGIN")

    with pytest.raises(ValueError, match="transaction"):
        relay_outbox(db, accept, 0)
