import pytest

from lessons.reference.fan_out import FanOut

EVENT = ("order-paid", {"order_id": 1001}, "order-1001-paid")


@pytest.fixture
def fan_out(make_queue):
    fan_out = FanOut()
    for name in ("email", "loyalty", "warehouse"):
        fan_out.subscribe(name, make_queue())
    return fan_out


def test_each_subscriber_gets_its_own_job_once(fan_out):
    for _ in range(2):
        fan_out.enqueue(*EVENT)

    for name, queue in fan_out.queues.items():
        jobs = [(job.type, job.payload, job.id) for job in queue.jobs.values()]
        assert jobs == [("order-paid", {"order_id": 1001}, f"order-1001-paid:{name}")]


@pytest.mark.parametrize("outcome", ["leased", "done", "dead"])
def test_retried_publish_reaches_the_remaining_subscribers(fan_out, outcome):
    email, *others = fan_out.queues.values()
    email.enqueue("order-paid", {"order_id": 1001}, "order-1001-paid:email")  # The relay crashed after this copy.
    token = email.claim().token
    if outcome == "done":
        email.ack(token)
    elif outcome == "dead":
        email.fail(token, "invalid address", permanent=True)

    fan_out.enqueue(*EVENT)

    assert [queue.pending for queue in others] == [1, 1]
