"""A mail provider that is slow enough for a second worker to poll while the first one waits."""

from collections.abc import Mapping
from typing import Any

from lessons.simulation.recorder import Recorder
from lessons.simulation.services import Mailer

EMAIL_MS = 10_000


class SlowMailer(Mailer):
    """Takes 10 s for each email. With `fails_once`, the first call then raises ConnectionError."""

    def __init__(self, recorder: Recorder, fails_once: bool) -> None:
        super().__init__(recorder)
        self.fails_next = fails_once

    def send_receipt(self, order: Mapping[str, Any], idempotency_key: str | None = None) -> None:
        self.recorder.clock.advance(EMAIL_MS, f"calls {self.name}")
        if self.fails_next:
            self.fails_next = False
            self.recorder.call_failed(self.name, "email the receipt", str(self.error))
            raise self.error
        super().send_receipt(order, idempotency_key)
