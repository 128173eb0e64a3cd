"""Outside services, such as the mail provider. To a program they're ordinary objects, but every call is recorded."""

import re
from collections.abc import Mapping
from typing import Any

from lessons.reference import outbox
from lessons.reference.job_queue import Payload
from lessons.simulation import facts
from lessons.simulation.program_helpers import process
from lessons.simulation.recorder import Recorder


class Service:
    """A service that can have outages. Subclasses add methods that call `check_up` and record a side effect."""

    def __init__(self, recorder: Recorder, name: str, error: Exception | None = None) -> None:
        """`name` is used in captions ("the mail provider"), and `error` is what calls raise during an outage."""
        self.recorder = recorder
        self.name = name
        self.error = error or ConnectionError(f"{name.removeprefix('the ')}: 503")
        self._keys: set[str] = set()

    @property
    def is_down(self) -> bool:
        return self.recorder.state.statuses.get(self.name) == "down"

    def set_status(self, status: str) -> None:
        self.recorder.record(facts.ServiceChanged(actor=self.name, service=self.name, status=status))

    def go_down(self) -> None:
        self.set_status("down")

    def recover(self) -> None:
        self.set_status("")

    def down_until(self, until_ms: int | None) -> None:
        """Start an outage now that ends at the given time, or never. Does nothing if that time has passed."""
        if until_ms is None or until_ms > self.recorder.now():
            self.go_down()
            if until_ms is not None:
                self.recorder.clock.call_at(until_ms, self.recover)

    def check_up(self, action: str) -> None:
        """Raise the service's error if it is down. `action` completes the caption "Worker A tries to ..."."""
        if self.is_down:
            self.recorder.call_failed(self.name, action, str(self.error))
            raise self.error.with_traceback(None)

    def is_repeat(self, key: str | None) -> bool:
        """Record a call's idempotency key, if it has one, and return whether an earlier call had the same key."""
        if key is None:
            return False
        if key in self._keys:
            self.recorder.note("known key", f"sends the key {key} again, so {self.name} ignores the repeat", key)
            return True
        self._keys.add(key)
        self.recorder.note("new key", f"sends the key {key}, which is new to {self.name}", key)
        return False


class Mailer(Service):
    """The mail provider. `sent` lists every email it has accepted."""

    def __init__(self, recorder: Recorder, error: Exception | None = None) -> None:
        super().__init__(recorder, "the mail provider", error)
        self.sent: list[str] = []

    def send_receipt(self, order: Mapping[str, Any], idempotency_key: str | None = None) -> None:
        """Email a receipt, unless the key has been used before. `order` has an "order_id" and an "email"."""
        order_id = order["order_id"]
        name = customer_name(order)
        self.check_up(f"email {name} the receipt")
        if self.is_repeat(idempotency_key):
            return
        self.recorder.side_effect("receipt", name, order_id, f"emails {name} the receipt for order {order_id}")
        self.sent.append(f"receipt for {order_id}")


class Warehouse(Service):
    """The warehouse, which picks the items for an order's parcel."""

    def __init__(self, recorder: Recorder) -> None:
        super().__init__(recorder, "the warehouse")

    def pick_items(self, order: Mapping[str, Any], idempotency_key: str | None = None) -> None:
        """Pick an order's items, unless the key has been used before."""
        parcel = f"{customer_name(order)}'s parcel"
        self.check_up(f"request {parcel}")
        if not self.is_repeat(idempotency_key):
            self.recorder.side_effect("parcel", self.name, order["order_id"], f"requests {parcel}")


class InvoiceRenderer(Service):
    """The PDF renderer, which writes invoices to the file store."""

    def __init__(self, recorder: Recorder, error: Exception | None = None) -> None:
        super().__init__(recorder, "the PDF renderer", error)

    def render(self, order: Mapping[str, Any]) -> None:
        """Render an invoice. `order` has an "order_id"."""
        order_id = order["order_id"]
        self.check_up(f"render the invoice for order {order_id}")
        self.recorder.side_effect("invoice", "file store", order_id, f"renders the invoice for order {order_id}")


class PaymentProvider(Service):
    """Charges cards, at most once for each idempotency key."""

    def __init__(self, recorder: Recorder) -> None:
        super().__init__(recorder, "the payment provider")
        self.charges = 0

    def charge(self, order: Mapping[str, Any], idempotency_key: str | None = None) -> None:
        """Charge an order's "total_kobo", unless the key has been used before."""
        name = customer_name(order)
        self.check_up(f"charge {name}")
        if self.is_repeat(idempotency_key):
            return
        amount = f"₦{order['total_kobo'] // 100:,}"
        self.recorder.side_effect("charge", f"{name}'s bank", amount, f"charges {name} {amount}")
        self.charges += 1


class Broker(Service):
    """A queue as a producer reaches it over the network. It can be down, and it rejects the IDs in `too_large`."""

    def __init__(self, recorder: Recorder, queue: outbox.Broker, too_large: tuple[str, ...] = ()) -> None:
        super().__init__(recorder, "the queue", outbox.QueueUnreachable("queue unreachable"))
        self._queue = queue
        self._too_large = too_large

    def enqueue(self, type: str, payload: Payload, id: str) -> None:
        """Enqueue a job. Raises QueueUnreachable during an outage, and ValueError if the message is too large."""
        self.check_up(f"publish {id}")
        if id in self._too_large:
            self.recorder.call_failed(self.name, f"publish {id}", "message too large")
            raise ValueError("message too large")
        self._queue.enqueue(type, payload, id)

    def raise_size_limit(self) -> None:
        self._too_large = ()
        self.recorder.note("repair", "raises the queue's message size limit")


class Browser:
    """Ada's browser. The checkout page holds her order's ID, so every click sends the same order."""

    def __init__(self, recorder: Recorder) -> None:
        self._recorder = recorder
        self._clicks = 0

    def click_pay(self, after_error: bool = False) -> None:
        self._clicks += 1
        description = "clicks Pay" if self._clicks == 1 else "clicks Pay again"
        with process("Ada"):
            self._recorder.note("click", f"sees an error, and {description}" if after_error else description)


def customer_name(order: Mapping[str, Any]) -> str:
    """Return "Ada" for an order whose email is ada@example.com."""
    email = str(order.get("email", "ada"))
    first_name = re.split(r"[.@]", email)[0]
    return first_name.capitalize()
