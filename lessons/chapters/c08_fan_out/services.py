"""The three services that react to a paid order, and the page that shows the order's status."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from lessons.reference.idempotent_consumer import points_for
from lessons.simulation.recorder import Recorder
from lessons.simulation.services import Service


class Role(NamedTuple):
    """One subscriber's task. `effect` is the kind of its side effect. `action` and `done` can use {points}."""

    job_type: str
    service: str
    effect: str
    action: str
    done: str


ROLES = {
    "email": Role("send-receipt", "the mail provider", "receipt", "email Ada her receipt", "sends Ada her receipt"),
    "warehouse": Role(
        "pick-items",
        "the warehouse",
        "pick",
        "send a pick request for Ada's items",
        "sends a pick request for Ada's items",
    ),
    "loyalty": Role(
        "credit-points", "the loyalty service", "credit", "credit {points} points", "credits Ada with {points} points"
    ),
}


class OrderService(Service):
    """The service behind one subscriber. `handled` counts its successful calls."""

    def __init__(self, recorder: Recorder, role: Role) -> None:
        super().__init__(recorder, role.service)
        self.role = role
        self.handled = 0

    def handle(self, order: Mapping[str, Any]) -> None:
        """Do this service's part of an order, which has an "order_id" and a "total_kobo"."""
        points = points_for(order["total_kobo"])
        self.check_up(self.role.action.format(points=points))
        self.recorder.side_effect(self.role.effect, self.name, order["order_id"], self.role.done.format(points=points))
        self.handled += 1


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
