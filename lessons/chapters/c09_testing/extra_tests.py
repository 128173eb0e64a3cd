"""Candidates for a sixth test. Some catch a surviving mutant, and some only seem to."""

# mypy: allow-untyped-defs, allow-untyped-calls

from lessons.reference.backoff import equal_jitter
from lessons.reference.clock import ManualClock
from lessons.reference.job_queue import JobQueue, QueueOptions


def make_queue(max_attempts=3):
    clock = ManualClock()
    backoff = equal_jitter(base_ms=1_000, cap_ms=4_000, random=lambda: 1)
    options = QueueOptions(max_attempts, visibility_ms=30_000, backoff=backoff)
    return JobQueue(clock, options), clock


def test_acked_job_cannot_be_claimed_immediately():
    queue, _ = make_queue()
    queue.enqueue("send-receipt", {"order_id": 1})

    queue.ack(queue.claim().token)

    assert queue.claim() is None


def test_ack_empties_the_queue():
    queue, _ = make_queue()
    queue.enqueue("send-receipt", {"order_id": 1})

    queue.ack(queue.claim().token)

    assert queue.pending == 0


def test_permanent_error_on_the_only_attempt_is_not_retried():
    queue, _ = make_queue(max_attempts=1)
    queue.enqueue("send-receipt", {"order_id": 1})

    assert queue.fail(queue.claim().token, "bad address", permanent=True) == "dead"


def test_permanent_error_with_attempts_left_is_not_retried():
    queue, _ = make_queue(max_attempts=3)
    queue.enqueue("send-receipt", {"order_id": 1})

    assert queue.fail(queue.claim().token, "bad address", permanent=True) == "dead"


def test_duplicate_enqueue_keeps_the_lease():
    queue, _ = make_queue()
    queue.enqueue("send-receipt", {"order_id": 1}, id="order-1-receipt")
    queue.claim()

    queue.enqueue("send-receipt", {"order_id": 1}, id="order-1-receipt")

    assert queue.claim() is None


def test_duplicate_is_ignored_after_the_ack():
    queue, _ = make_queue()
    queue.enqueue("send-receipt", {"order_id": 1}, id="order-1-receipt")
    queue.ack(queue.claim().token)

    queue.enqueue("send-receipt", {"order_id": 1}, id="order-1-receipt")

    assert queue.pending == 0


def test_jitter_can_halve_the_retry_delay():
    backoff = equal_jitter(base_ms=1_000, cap_ms=4_000, random=lambda: 0)

    assert [backoff(attempt) for attempt in (1, 2, 3)] == [500, 1_000, 2_000]


def test_retry_delay_starts_at_the_time_of_the_failure():
    queue, clock = make_queue()
    queue.enqueue("send-receipt", {"order_id": 1})
    queue.fail(queue.claim().token, "503")
    clock.advance(1_000)
    queue.fail(queue.claim().token, "503")

    clock.advance(1_999)
    assert queue.claim() is None

    clock.advance(1)
    assert queue.claim().attempts == 3
