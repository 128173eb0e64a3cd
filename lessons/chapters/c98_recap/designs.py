"""The columns and rows of the crash table: the designs, and the points at which a process can crash."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

from lessons.authoring import params
from lessons.chapters.c98_recap import programs
from lessons.simulation.faults import END
from lessons.simulation.narration import capitalize


class Design(NamedTuple):
    title: str
    description: str
    checkout: Callable[..., None]
    worker: Callable[..., None] | None

    @property
    def has_queue(self) -> bool:
        return self.worker is not None

    @property
    def deletes_on_claim(self) -> bool:
        return self.worker is programs.work_without_ack

    @property
    def has_outbox(self) -> bool:
        return self.checkout is programs.checkout_with_outbox

    @property
    def is_idempotent(self) -> bool:
        return self.worker is programs.work_once_then_ack


class SharedCrashPoint(NamedTuple):
    """A fault point that means the same in every design. `when` completes the sentence "Checkout crashes ..."."""

    process: str
    point: str
    when: str

    @property
    def description(self) -> str:
        return f"{capitalize(self.process)} crashes {self.when}"


DESIGNS = {
    "inline": Design("No queue", "Checkout commits, then credits the points itself.", programs.checkout_inline, None),
    "enqueue-after-commit": Design(
        "No lease",
        "The queue deletes a job as it hands it out.",
        programs.checkout_then_enqueue,
        programs.work_without_ack,
    ),
    "early-ack": Design(
        "Early ack", "The worker acks before it does the work.", programs.checkout_then_enqueue, programs.ack_then_work
    ),
    "lease": Design(
        "Lease", "The worker acks after it does the work.", programs.checkout_then_enqueue, programs.work_then_ack
    ),
    "idempotent-consumer": Design(
        "Idempotent consumer",
        "A lease, and duplicates are skipped.",
        programs.checkout_then_enqueue,
        programs.work_once_then_ack,
    ),
    "outbox": Design(
        "Outbox", "A lease, and the job is saved with the order.", programs.checkout_with_outbox, programs.work_then_ack
    ),
    "both": Design(
        "Both", "An outbox and an idempotent consumer.", programs.checkout_with_outbox, programs.work_once_then_ack
    ),
}

CRASH_POINTS = {
    "before-commit": SharedCrashPoint("checkout", "before-commit", "before it commits the order"),
    "after-commit": SharedCrashPoint("checkout", "after-commit", "just after it commits the order"),
    "before-response": SharedCrashPoint("checkout", END, "just before it responds"),
    "before-publish": SharedCrashPoint("the relay", "before-enqueue", "before it publishes"),
    "after-publish": SharedCrashPoint("the relay", "after-enqueue", "before it marks the row as sent"),
    "after-claim": SharedCrashPoint("the worker", "after-claim", "just after it claims the job"),
    "during-credit": SharedCrashPoint("the worker", "before-commit", "before it commits the points"),
    "after-credit": SharedCrashPoint("the worker", "after-commit", "just after it commits the points"),
    "after-job": SharedCrashPoint("the worker", END, "after the work and the ack"),
}


@dataclass(frozen=True)
class DesignSettings:
    design: str = params.choice("both", {name: design.title for name, design in DESIGNS.items()}, label="Design")
    crash: str = params.choice(
        "after-credit",
        {params.NO_CRASH: "Nothing crashes", **{name: point.description for name, point in CRASH_POINTS.items()}},
        label="Crash point",
    )
