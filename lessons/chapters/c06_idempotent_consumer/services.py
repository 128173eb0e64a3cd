"""The outside services in the chapter on idempotent consumers."""

from collections.abc import Mapping
from typing import Any

from lessons.reference.idempotent_consumer import OrderPaid
from lessons.simulation.recorder import Recorder
from lessons.simulation.services import Service, customer_name


class RepeatingQueue:
    """A queue reduced to one behavior: it delivers the same message as many times as it's asked to."""

    def __init__(self, recorder: Recorder) -> None:
        self.recorder = recorder
        self.deliveries = 0

    def deliver(self, message: OrderPaid) -> OrderPaid:
        self.deliveries += 1
        again = f" again (delivery {self.deliveries})" if self.deliveries > 1 else ""
        description = f"delivers {message.message_id} to both consumers{again}"
        self.recorder.note("delivery", description, (message.message_id, message.amount_kobo))
        return message


class PaymentProvider(Service):
    """Charges cards, at most once for each idempotency key."""

    def __init__(self, recorder: Recorder) -> None:
        super().__init__(recorder, "the payment provider")
        self.charges = 0
        self._keys: set[str] = set()

    def charge(self, order: Mapping[str, Any], idempotency_key: str | None = None) -> None:
        """Charge an order's "amount_kobo", unless the key has been used before."""
        if idempotency_key in self._keys:
            description = f"sends the key {idempotency_key} again, so the provider returns the first charge"
            self.recorder.note("known key", description, idempotency_key)
            return
        if idempotency_key:
            self._keys.add(idempotency_key)
            self.recorder.note(
                "new key", f"sends the key {idempotency_key}, which is new to the provider", idempotency_key
            )
        name, amount = customer_name(order), f"₦{order['amount_kobo'] // 100:,}"
        self.recorder.side_effect("charge", name, amount, f"charges {name} {amount}")
        self.charges += 1
