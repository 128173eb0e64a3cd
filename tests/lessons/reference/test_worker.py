from types import SimpleNamespace

import pytest

from lessons.reference.worker import PermanentJobError, RetryLater, Worker

PREFIX = "t=0s send-receipt job-1 attempt 1: "


def raises(error):
    def handler(job):
        raise error

    return handler


def drain(queue, handler, job_type="send-receipt"):
    """Enqueue one job, drain the queue and return the worker's log."""
    log = []
    queue.enqueue(job_type, {"order_id": 1})
    Worker(queue, {"send-receipt": handler}, queue.clock, log.append).drain()
    return log


@pytest.mark.parametrize(
    ("handler", "outcome", "pending", "dead"),
    [
        (lambda job: None, "done", 0, 0),
        (raises(OSError("503")), "failed (503), retry at t=1s", 1, 0),
        (raises(PermanentJobError("invalid")), "failed (invalid), moved to the dead-letter queue", 0, 1),
    ],
    ids=["success", "transient error", "permanent error"],
)
def test_outcome_is_reported_and_logged(make_queue, handler, outcome, pending, dead):
    queue = make_queue()
    assert drain(queue, handler) == [PREFIX + outcome]
    assert (queue.pending, len(queue.dead)) == (pending, dead)


def test_drain_processes_every_ready_job_in_order(make_queue):
    queue = make_queue()
    orders = []
    queue.enqueue("send-receipt", {"order_id": 0})
    drain(queue, lambda job: orders.append(job.payload["order_id"]))
    assert orders == [0, 1]


def test_unknown_job_type_is_retried(make_queue):
    log = drain(make_queue(), lambda job: None, job_type="send-sms")
    assert log == ["t=0s send-sms job-1 attempt 1: failed (no handler for send-sms), retry at t=1s"]


def test_crash_leaves_the_job_leased(make_queue):
    queue = make_queue()
    with pytest.raises(SystemExit):
        drain(queue, raises(SystemExit()))
    assert queue.jobs["job-1"].leased_until_ms == 30_000


def test_logging_error_does_not_fail_a_finished_job(make_queue, clock):
    queue = make_queue()
    queue.enqueue("send-receipt", {})
    with pytest.raises(BrokenPipeError):
        Worker(queue, {"send-receipt": lambda job: None}, clock, raises(BrokenPipeError())).run_once()
    assert (queue.pending, queue.dead) == (0, [])


def test_retry_later_releases_the_job_on_the_hardened_queue(make_hardened):
    queue = make_hardened()
    assert drain(queue, raises(RetryLater("429", delay_ms=5_000))) == [PREFIX + "not now (429), retry at t=5s"]
    assert queue.jobs["job-1"].attempts == 0


def test_retry_later_counts_as_a_failure_on_the_basic_queue(make_basic):
    assert drain(make_basic(), raises(RetryLater("429", delay_ms=5_000))) == [PREFIX + "not now (429), retry at t=1s"]


@pytest.mark.parametrize(
    ("error", "detail"), [(None, ""), (OSError("503"), "failed (503), "), (RetryLater("429", 1), "not now (429), ")]
)
def test_slow_worker_logs_that_it_lost_the_lease(make_hardened, clock, error, detail):
    queue = make_hardened()

    def slow_handler(job):
        clock.advance(30_000)
        queue.claim()
        if error:
            raise error

    assert drain(queue, slow_handler) == [f"{PREFIX}{detail}too late: the lease was lost"]


def test_async_or_generator_handler_fails_the_job_because_it_never_ran(make_queue, unstarted):
    queue = make_queue()
    [line] = drain(queue, lambda job: unstarted)

    assert "must not be async" in line
    assert queue.pending == 1


@pytest.mark.parametrize("retry_after", [None, "120"])
def test_retry_later_without_a_usable_delay_is_an_ordinary_failure(make_hardened, retry_after):
    def handler(job):
        raise RetryLater("429", delay_ms=retry_after)

    [line] = drain(make_hardened(), handler)

    assert line.startswith(PREFIX + "failed") and line.endswith("retry at t=1s")


def test_slow_worker_logs_its_own_attempt(make_queue, clock):
    queue = make_queue()

    def outlast_the_lease(job):
        clock.advance(30_000)
        queue.claim()

    [line] = drain(queue, outlast_the_lease)

    assert line.startswith(PREFIX)


@pytest.mark.parametrize("error", [OSError("503"), RetryLater("429", 1)])
def test_worker_needs_only_claim_ack_and_fail(make_basic, clock, error):
    queue = make_basic()
    queue.enqueue("send-receipt", {})
    minimal_queue = SimpleNamespace(claim=queue.claim, ack=queue.ack, fail=queue.fail)
    log = []

    Worker(minimal_queue, {"send-receipt": raises(error)}, clock, log.append).drain()

    assert log[0].endswith("will be retried")
