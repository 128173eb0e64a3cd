"""The values that Troubleshoot's forms recommend for Celery, on a real worker with early and with late acks."""

import json
import sys
import time
from collections import Counter
from contextlib import contextmanager
from pathlib import Path

import pytest

from lessons.extras.playground.calculators import CALCULATORS
from lessons.extras.playground.cause_runs import compare
from lessons.extras.playground.model.simulation import simulate
from lessons.extras.troubleshoot import causes

pytestmark = pytest.mark.slow
both_acks = pytest.mark.parametrize("acks_late", [False, True], ids=["early-ack", "late-ack"])


def recommend(slug, **numbers):
    """Return the number in the first line of configuration that a form recommends."""
    comparison = compare(causes.cause(slug), causes.stacks()["celery"], numbers, simulate)
    line, _ = comparison.recommendation.config[0]
    return int(line.rpartition(" = ")[2])


@contextmanager
def worker(acks_late, visibility_timeout=3600, concurrency=1, settings=None, **task_options):
    """Start Redis and a worker. Yield a function that enqueues a job, and one that counts starts at the end."""
    from celery import Celery

    from lessons.extras.real_queues.harness.processes import Sandbox, wait_until
    from lessons.extras.real_queues.harness.servers import start_redis

    with Sandbox() as sandbox:
        url = start_redis(sandbox).url
        # By default, a worker looks for expired leases only every 100 s.
        transport = {"visibility_timeout": visibility_timeout, "unacked_restore_interval": 0.2}
        transport["unacked_restore_throttle"] = 1
        options = {"broker": url, "broker_transport_options": transport, "task_acks_late": acks_late}
        config = {"app": options | (settings or {}), "task": task_options}
        command = [sys.executable, "-m", "celery", "-A", "form_tasks", "worker", "-l", "info", "--without-mingle"]
        env = {"CONFIG": json.dumps(config), "PYTHONPATH": str(Path(__file__).parent)}
        process = sandbox.start("worker", [*command, f"--concurrency={concurrency}"], env)
        wait_until(lambda: process.has_exited() or " ready." in process.output, "the worker")
        starts = sandbox.folder / "starts"
        starts.touch()

        def is_idle():
            time.sleep(0.5)  # A copy that has been requeued needs a moment to arrive.
            log = process.output
            ended = sum(log.count(f"] {ending}") for ending in ("succeeded in", "retry:", "raised unexpected"))
            return 0 < log.count("] received") == ended and log == process.output

        def count_starts():
            wait_until(lambda: is_idle() and is_idle(), "the jobs to end")
            return Counter(map(int, starts.read_text().split()))

        with Celery(broker=url, set_as_current=False) as app, app.connection_for_write(url) as connection:

            def enqueue(number, duration_s=0, down_until=0, **options):
                app.send_task("job", (number, duration_s, down_until), connection=connection, **options)

            yield enqueue, count_starts


@pytest.fixture(autouse=True)
def _celery(require):
    require("celery")


def test_the_forms_that_celery_has():
    """A new one needs a test below. The last two only multiply the arrival rate by the time that a job takes."""
    assert [slug for slug, calculator in CALCULATORS.items() if "celery" in calculator.products] == [
        "delayed-job-outlasts-lease",
        "retries-end-before-outage",
        "too-few-workers",
        "retries-use-capacity",
    ]


@both_acks
def test_visibility_timeout_stops_delayed_jobs_from_repeating(acks_late):
    def run(visibility_timeout):
        with worker(acks_late, visibility_timeout) as (enqueue, count_starts):
            for number in range(3):
                enqueue(number, duration_s=1, countdown=6)
            return count_starts()

    assert run(5).total() > 3
    value = recommend("delayed-job-outlasts-lease", delay="6s", lease="5s", jobs="3", duration="1s")
    assert run(value) == Counter(range(3))


@both_acks
@pytest.mark.parametrize("cap_s", [1, 4], ids=["equal-delays", "doubling-delays"])
def test_max_retries_outlast_the_outage(acks_late, cap_s):
    def run(max_retries):
        with worker(acks_late, max_retries=max_retries, retry_backoff=1, retry_backoff_max=cap_s) as (enqueue, count):
            down_until = time.time() + 8
            for number in range(10):
                enqueue(number, down_until=down_until)
            return count()

    assert run(2).total() < 10
    value = recommend("retries-end-before-outage", outage_for="8s", attempts="3", backoff="1", backoff_cap=str(cap_s))
    assert run(value) == Counter(range(10))
