"""The reference implementation's finished shop, set up so that a run is recorded and its processes can crash."""

from collections.abc import Callable

from lessons.reference import shop
from lessons.reference.backoff import Random
from lessons.reference.database import DB
from lessons.reference.hardened_queue import HardenedQueue
from lessons.reference.orders import Order
from lessons.reference.worker import Handler, Worker
from lessons.simulation.recorder import Recorder
from lessons.simulation.services import Broker, Mailer, Warehouse


def open_database(recorder: Recorder, order: Order) -> DB:
    """Return the shop's database, with an empty loyalty account for the order's customer."""
    db = recorder.connect()
    db.executescript(shop.SCHEMA)
    db.execute("INSERT INTO loyalty VALUES (:customer_id, 0)", order)
    return recorder.faults.wrap(db)


def worker_name(subscriber: str) -> str:
    """Return the name of the process that runs a subscriber's worker."""
    return f"the {subscriber} worker"


class RecordedFulfillment(shop.Fulfillment):
    """The shop's relay, queues and workers, with a fault point before each call on a queue or a provider."""

    def __init__(self, recorder: Recorder, db: DB, random: Random, log: Callable[[str], None]) -> None:
        self.recorder = recorder
        mailer = recorder.faults.wrap(Mailer(recorder))
        warehouse = recorder.faults.wrap(Warehouse(recorder))
        super().__init__(db, mailer, warehouse, recorder.clock, random, log)

    def make_queue(self, name: str) -> HardenedQueue:
        queue = self.recorder.watch(super().make_queue(name), name)
        return self.recorder.faults.wrap(queue)

    def subscribe(self, name: str, handler: Handler) -> None:
        super().subscribe(name, handler)
        # The relay reaches the queue through a Broker, so that the queue can have an outage.
        broker = Broker(self.recorder, self.queues[name])
        self.fan_out.queues[name] = self.recorder.faults.wrap(broker, f"the {name} queue")

    @property
    def processes(self) -> dict[str, Worker]:
        """The workers, by the names of their processes."""
        return {worker_name(name): worker for name, worker in self.workers.items()}
