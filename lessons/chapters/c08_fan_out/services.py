"""The page that shows an order's status."""

from collections.abc import Mapping
from typing import Any

from lessons.simulation.recorder import Recorder


class OrderPage:
    """The status page of Ada's order. Its first update fails."""

    def __init__(self, recorder: Recorder) -> None:
        self.recorder = recorder
        self.status = "new"
        self.version = 0
        self._has_failed = False

    def update(self, change: Mapping[str, Any]) -> None:
        """Show a new "status" and remember its "version". Raises ConnectionError on the first call."""
        if not self._has_failed:
            self._has_failed = True
            self.recorder.call_failed("the order page", f"set the status to “{change['status']}”", "connection reset")
            raise ConnectionError("connection reset")
        self.status = change["status"]
        self.version = change["version"]
        self.recorder.side_effect("status", "the order page", self.status, f"sets the status to “{self.status}”")
