"""Checks that stop the relay from marking an event as sent when no queue has it.

They are decorators, so that `relay` and `FanOut.enqueue` show only their ideas.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from concurrent.futures import Future
from copy import copy
from functools import wraps
from typing import TYPE_CHECKING, Any, TypeVar, cast

from .database import DB
from .job_queue import Payload

if TYPE_CHECKING:
    from .fan_out import FanOut
    from .outbox import Broker

F = TypeVar("F", bound=Callable[..., Any])


class SyncQueue:
    """Wraps a queue, and refuses an `enqueue` that returns before it is done."""

    def __init__(self, queue: Broker) -> None:
        self.queue = queue

    def enqueue(self, type: str, payload: Payload, id: str) -> object:
        """Enqueue the job. Raises TypeError if the queue is async."""
        result = self.queue.enqueue(type, payload, id)
        if isinstance(result, Awaitable | Generator | AsyncGenerator | Future):
            raise TypeError(
                "enqueue must not be async: it must return once the queue has the job"
            )
        return result


def sync_queue(relay: F) -> F:
    """Make a relay raise TypeError if its queue is async."""

    @wraps(relay)
    def checked(db: DB, queue: Broker) -> None:
        relay(db, SyncQueue(queue))

    return cast(F, checked)


def deliverable(enqueue: F) -> F:
    """Make `FanOut.enqueue` raise unless every event gets a job in some queue."""

    @wraps(enqueue)
    def checked(fan_out: FanOut, type: str, payload: Payload, id: str) -> None:
        if not fan_out.queues:
            raise LookupError(f"the {type} event has no subscriber")
        if id is None or id == "":  # all such events would share their jobs' IDs
            raise ValueError(f"id must identify the event, got {id!r}")
        guarded = copy(fan_out)
        guarded.queues = {name: SyncQueue(q) for name, q in fan_out.queues.items()}
        enqueue(guarded, type, payload, id)

    return cast(F, checked)
