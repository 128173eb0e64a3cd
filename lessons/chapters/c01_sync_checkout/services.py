"""Ada's browser, and the three services that a checkout calls. Each call takes time on the run's clock."""

import re
from collections.abc import Mapping
from typing import Any

from lessons.simulation import facts
from lessons.simulation.durations import format_duration
from lessons.simulation.program_helpers import process
from lessons.simulation.recorder import Recorder
from lessons.simulation.services import InvoiceRenderer, Mailer, Service

CHARGE_MS = 10
EMAIL_MS = 30

PAYMENTS = "the payment provider"

CHARGING = "calls the payment provider"
RENDERING = "calls the PDF renderer"
EMAILING = "calls the mail provider"


class Browser:
    """Ada's browser. It keeps the latest response, and how long she waited for it."""

    def __init__(self, recorder: Recorder) -> None:
        self.recorder = recorder
        self.status = 0
        self.body = ""
        self.waited_ms = 0
        self._clicked_at_ms = 0

    def click_pay(self, order: Mapping[str, Any]) -> None:
        self._clicked_at_ms = self.recorder.now()
        with process("Ada"):
            which = "again" if self.status else f"for order {order['order_id']}"
            self.recorder.note("request", f"clicks Pay {which}")

    def show(self, status: int, body: str) -> None:
        self.status = status
        self.body = body
        self.waited_ms = self.recorder.now() - self._clicked_at_ms
        page = "a confirmation" if status == 201 else "an error"
        description = f"responds after {format_duration(self.waited_ms)}, and Ada sees {page}"
        self.recorder.note("response", description, status)


class CardProcessor(Service):
    """The payment provider. `charges` lists the order ID and the amount in naira of every charge."""

    def __init__(self, recorder: Recorder) -> None:
        super().__init__(recorder, PAYMENTS)
        self.charges: list[tuple[object, int]] = []

    def charge(self, order: Mapping[str, Any]) -> None:
        """Charge Ada's card. `order` has an "order_id" and a "total_naira"."""
        self.recorder.clock.advance(CHARGE_MS, CHARGING)
        self.check_up("charge Ada's card")
        description = f"charges ₦{order['total_naira']:,} to Ada's card"
        self.recorder.side_effect("charge", "Ada's bank", order["order_id"], description)
        self.charges.append((order["order_id"], order["total_naira"]))


def amount_naira(charge: facts.SideEffect) -> int:
    """Return the amount that `CardProcessor.charge` recorded."""
    return int(re.sub(r"\D", "", charge.description.partition(".")[0]))


class TimedRenderer(InvoiceRenderer):
    def __init__(self, recorder: Recorder, takes_ms: int) -> None:
        super().__init__(recorder)
        self.takes_ms = takes_ms

    def render(self, order: Mapping[str, Any]) -> None:
        self.recorder.clock.advance(self.takes_ms, RENDERING)
        super().render(order)


class TimedMailer(Mailer):
    def __init__(self, recorder: Recorder) -> None:
        super().__init__(recorder, ConnectionError("mail provider: 503 Service Unavailable"))

    def send_receipt(self, order: Mapping[str, Any], idempotency_key: str | None = None) -> None:
        self.recorder.clock.advance(EMAIL_MS, EMAILING)
        super().send_receipt(order, idempotency_key)
