"""Build the queue that a scenario runs on."""

from itertools import count
from typing import Any

from lessons.authoring import params
from lessons.authoring.mistakes import check_name
from lessons.reference.backoff import Backoff
from lessons.reference.hardened_queue import HardenedQueue, Policy
from lessons.reference.job_queue import JobQueue, QueueOptions
from lessons.simulation.recorder import Recorder

QUEUE_KINDS = {"basic": "Basic", "hardened": "Hardened"}


def queue_setting(help: str, default: str = "basic") -> Any:
    """Declare the setting that chooses between the basic and the hardened queue."""
    return params.choice(default, QUEUE_KINDS, label="Queue", help=help)


def make_queue(
    recorder: Recorder,
    kind: str = "basic",
    *,
    name: str = "jobs",
    lease_ms: int = 30_000,
    max_attempts: int = 5,
    backoff: Backoff = lambda attempt: 1_000,
    policy: Policy | None = None,
) -> JobQueue | HardenedQueue:
    """Create a recorded queue on the recorder's clock. Raises ContentError for an unknown `kind`.

    `policy` only applies to the hardened queue.
    """
    check_name(kind, QUEUE_KINDS, "kind of queue")
    options = QueueOptions(max_attempts=max_attempts, visibility_ms=lease_ms, backoff=backoff)
    if kind == "hardened":
        numbers = count(1)  # The queue's own IDs are random, and a run must repeat exactly.
        queue = HardenedQueue(recorder.clock, options, policy or Policy(), new_id=lambda: f"job-{next(numbers)}")
        return recorder.watch(queue, name)
    return recorder.watch(JobQueue(recorder.clock, options), name)
