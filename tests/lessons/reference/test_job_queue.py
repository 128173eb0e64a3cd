"""Behavior that both queues share, starting with the source lesson's own tests."""

import pytest

from lessons.reference.backoff import exponential_backoff

JOB = ("send-receipt", {"order_id": 1})


def test_failed_job_is_hidden_until_its_retry_time(make_queue, clock):
    queue = make_queue()
    job_id = queue.enqueue(*JOB)
    clock.advance(5)
    assert queue.fail(queue.claim().token, "503") == "retry"
    clock.advance(999)
    assert queue.claim() is None
    clock.advance(1)
    job = queue.claim()
    assert (job.id, job.attempts, job.last_error) == (job_id, 2, "503")


@pytest.mark.parametrize("max_attempts", [1, 2, 5])
def test_job_is_dead_lettered_after_its_last_attempt(make_queue, clock, max_attempts):
    queue = make_queue(max_attempts=max_attempts)
    queue.enqueue(*JOB)
    outcomes = []
    for _ in range(max_attempts):
        outcomes.append(queue.fail(queue.claim().token, "503"))
        clock.advance(1_000)
    assert outcomes == ["retry"] * (max_attempts - 1) + ["dead"]
    assert queue.pending == 0
    assert [(job.attempts, job.last_error) for job in queue.dead] == [(max_attempts, "503")]


def test_job_is_redelivered_when_its_lease_expires(make_queue, clock):
    queue = make_queue()
    queue.enqueue(*JOB)
    queue.claim()
    clock.advance(29_999)
    assert queue.claim() is None
    clock.advance(1)
    assert queue.claim().attempts == 2


@pytest.mark.parametrize("job_id", ["order-1-receipt", "", "job-1#1"])
def test_duplicate_enqueue_is_ignored(make_queue, job_id):
    queue = make_queue()
    queue.enqueue(*JOB, id=job_id)
    token = queue.claim().token
    assert queue.enqueue(*JOB, id=job_id) == job_id
    assert (queue.pending, queue.claim()) == (1, None)
    assert (queue.ack(token), queue.pending) == ("done", 0)


def test_permanent_error_skips_the_retries(make_queue):
    queue = make_queue()
    queue.enqueue(*JOB)
    assert queue.fail(queue.claim().token, "invalid address", permanent=True) == "dead"
    assert [job.attempts for job in queue.dead] == [1]


def test_generated_ids_count_up_from_one(make_queue):
    queue = make_queue()
    assert [queue.enqueue(*JOB, id=job_id) for job_id in (None, "mine", None)] == ["job-1", "mine", "job-2"]


def test_jobs_are_claimed_oldest_first_and_a_retry_keeps_its_position(make_queue, clock):
    queue = make_queue()
    for job_id in "cab":
        queue.enqueue(*JOB, id=job_id)
    queue.fail(queue.claim().token, "503")
    clock.advance(1_000)
    assert [queue.claim().id for _ in range(3)] == ["c", "a", "b"]


def test_backoff_is_called_with_the_attempt_number_and_only_for_retries(make_queue):
    calls = []
    queue = make_queue(max_attempts=3, backoff=lambda attempt: calls.append(attempt) or 0)
    queue.enqueue(*JOB)
    for _ in range(3):
        queue.fail(queue.claim().token, "503")
    assert calls == [1, 2]


def test_payload_is_copied_on_enqueue(make_queue):
    queue = make_queue()
    payload = {"items": [1]}
    queue.enqueue("send-receipt", payload)
    payload["items"].append(2)
    assert queue.claim().payload == {"items": [1]}


def test_basic_queue_accepts_reports_about_unknown_jobs(make_basic):
    queue = make_basic()
    assert (queue.ack("unknown"), queue.fail("unknown", "503"), queue.dead) == ("done", "dead", [])


def test_basic_queue_retries_an_unclaimed_job_after_half_the_base_delay(make_basic):
    queue = make_basic(backoff=exponential_backoff(1_001, 4_000))
    job_id = queue.enqueue(*JOB)
    queue.fail(job_id, "a late report about an earlier job with this ID")
    assert queue.jobs[job_id].run_at_ms == 501
