"""Fan-out: deliver one event to several subscribers.

With a queue each, subscribers fail and retry independently. A slow one still delays the
others if their workers take turns in one thread, as they do in shop.py.
"""

from . import checks
from .job_queue import Payload
from .outbox import Broker


class FanOut:
    """Copies each event into every subscriber's queue. The relay publishes to it."""

    def __init__(self) -> None:
        self.queues: dict[str, Broker] = {}  # by subscriber

    def subscribe(self, name: str, queue: Broker) -> None:
        """Give `queue` a copy of every event from now on.

        Raises ValueError if the name is taken.
        """
        if self.queues.get(name, queue) is not queue:
            raise ValueError(f"there is already a subscriber named {name!r}")
        self.queues[name] = queue

    @checks.deliverable
    def enqueue(self, type: str, payload: Payload, id: str) -> None:
        """Enqueue one copy per subscriber, with an ID such as "order-1001-paid:email".

        If a queue raises an error partway through, publish the event again. The copies
        get the same IDs as before, so the subscribers recognize the duplicates.
        """
        for name, queue in self.queues.items():
            queue.enqueue(type, payload, f"{id}:{name}")
