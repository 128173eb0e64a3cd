"""The ways in which the learner can break the whole shop."""

from dataclasses import dataclass

from lessons.authoring import params
from lessons.authoring.subscribers import RELAY, SUBSCRIBERS
from lessons.simulation.recorded_fulfillment import worker_name

CHECKOUT = "checkout"
CARD = "the payment provider"
PROCESSES = {"checkout": CHECKOUT, "relay": RELAY, **{name: worker_name(name) for name in SUBSCRIBERS}}
SERVICES = {
    "card": CARD,
    "queue": "the queue",
    "email": SUBSCRIBERS["email"].target,
    "warehouse": SUBSCRIBERS["warehouse"].target,
}


@dataclass(frozen=True)
class ShopSettings:
    double_click: bool = params.flag(False, label="Two clicks")
    address: str = params.choice("good", {"good": "Good", "bad": "Bad"}, label="Email address")
    outage: str = params.choice(
        "none", {"none": "None", **{name: name.capitalize() for name in SERVICES}}, label="Outage"
    )
    duration_ms: int = params.duration("3s", low="1s", high="1m", label="Lasts", help="How long the outage lasts.")
    # The Settings form lists one process's crash points, so it would offer the wrong ones if it could change this.
    process: str = params.choice(
        "checkout", {name: name.capitalize() for name in PROCESSES}, label="Process", in_form=False
    )
    crash: str = params.crash_point(params.NO_CRASH, process="the process")

    @property
    def crashing_process(self) -> str:
        return PROCESSES[self.process]
