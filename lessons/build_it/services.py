"""The `queue` and the `mailer` that a learner's functions get."""

import json
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from lessons.reference.job_queue import JobQueue
from lessons.simulation.faults import Call, method_call

QUEUE, MAILER = "the queue", "the mailer"
ENQUEUE, SEND_RECEIPT = method_call("enqueue", QUEUE), method_call("send_receipt", MAILER)
DELIVERY_SUFFIX = re.compile(r"/delivery-\d+$")


class Host(Protocol):
    """What the services need from the run that they are part of."""

    def call(self, call: Call, function: Callable[[], Any]) -> Any: ...
    def note_activity(self) -> None: ...
    def send_receipt(self, order_id: object, email: str, key: str | None) -> None: ...


@dataclass(frozen=True)
class Job:
    """A worker's copy of a job. `attempts` counts its deliveries, including this one.

    `token` changes with each delivery, as in the hardened queue, so code that uses it to recognize a duplicate fails.
    As in the basic queue, an old token still works.
    """

    id: str
    type: str
    payload: Any
    attempts: int
    token: str


class Queue:
    """A client of the basic queue. As over a network, payloads travel as JSON and jobs are copies."""

    def __init__(self, host: Host, queue: JobQueue) -> None:
        self._host, self._queue = host, queue

    def enqueue(self, type: str, payload: Any, id: object = None) -> str:
        """Add a job and return its ID. Does nothing if a job with that ID is still in the queue."""
        if not isinstance(type, str):
            raise TypeError(f'enqueue takes a job type, such as "order-paid", and then the payload, but got {type!r}')
        payload = json.loads(json.dumps(payload))
        return self._call("enqueue", type, payload, None if id is None else str(id))

    def claim(self) -> Job | None:
        """Lease the oldest job that is ready. Returns None if there isn't one."""
        if not (job := self._call("claim")):
            return None
        token = f"{job.id}/delivery-{job.attempts}"
        return Job(job.id, job.type, json.loads(json.dumps(job.payload)), job.attempts, token)

    def ack(self, token: str) -> str:
        """Remove a finished job."""
        return self._call("ack", _read_job_id(token))

    def fail(self, token: str, error: object = "failed", permanent: bool = False) -> str:
        """Schedule a retry, or move the job to the dead-letter queue."""
        return self._call("fail", _read_job_id(token), str(error), permanent)

    @property
    def pending(self) -> int:
        """The number of jobs that are waiting, delayed or leased."""
        return self._host.call(method_call("count_jobs", QUEUE), lambda: self._queue.pending)

    def _call(self, method: str, *args: Any) -> Any:
        def call_queue() -> Any:
            pending = self._queue.pending
            result = getattr(self._queue, method)(*args)
            if self._queue.pending != pending or (method in ("claim", "fail") and result):
                self._host.note_activity()
            return result

        return self._host.call(method_call(method, QUEUE), call_queue)


class Mailer:
    def __init__(self, host: Host) -> None:
        self._host = host

    def send_receipt(self, order: Mapping[str, Any], idempotency_key: object = None) -> None:
        """Email the order's receipt, unless an earlier call had the same key."""
        try:
            order_id, email = order["order_id"], str(order["email"])
        except (TypeError, LookupError):
            raise TypeError(f'send_receipt needs an order with an "order_id" and an "email", not {order!r}') from None
        key = None if idempotency_key is None else str(idempotency_key)
        self._host.call(SEND_RECEIPT, lambda: self._host.send_receipt(order_id, email, key))


def _read_job_id(token: object) -> str:
    if not isinstance(token, str):
        raise TypeError(f"expected job.token, which is a string, but got {type(token).__name__}")
    return DELIVERY_SUFFIX.sub("", token)
