"""Outcomes: what the shop expected from a run, against what has happened so far."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal

from lessons.authoring.moment import Moment
from lessons.simulation import facts
from lessons.simulation.narration import plural, times
from lessons.simulation.recording import Recording, Step

MAX_CAUSES = 10

Status = Literal["pending", "good", "bad"]


@dataclass(frozen=True)
class Outcome:
    """The verdict on a run at one moment.

    `label` is a few words ("2 receipts, expected 1"). `summary` is the sentence that the run ends on. `evidence` holds
    the steps that explain the verdict; "Why?" shows them along with their causes.
    """

    status: Status
    label: str
    summary: str
    evidence: tuple[Step, ...] = ()

    def causes(self, recording: Recording) -> list[Step]:
        """Return the evidence and the steps that led to it, in order. A long chain keeps its most recent steps."""
        chain: dict[int, Step] = {}
        for step in self.evidence[-MAX_CAUSES:]:
            for _ in range(MAX_CAUSES):
                chain[step.number] = step
                if step.fact.cause is None:
                    break
                step = recording.steps[step.fact.cause - 1]
        return [chain[number] for number in sorted(chain)][-MAX_CAUSES:]


def expect_count(
    moment: Moment, noun: str, actual: int, expected: int, summary: str, evidence: Iterable[Step | None] = ()
) -> Outcome:
    """Compare a count with its expected value. Too many is bad at once, and too few only when the run has finished."""
    status: Status = "pending"
    if actual > expected or (moment.finished and actual < expected):
        status = "bad"
    elif moment.finished:
        status = "good"
    return Outcome(status, count_label(status, noun, actual, expected), summary, tuple(filter(None, evidence)))


def count_label(status: Status, noun: str, actual: int, expected: int) -> str:
    """Word a count as progress ("1 of 2 receipts so far") until there is a verdict ("1 receipt, expected 2")."""
    if status == "pending":
        return f"{actual:,} of {plural(expected, noun)} so far"
    return f"{plural(actual, noun)}, expected {expected:,}"


def expect_one_receipt(moment: Moment, customer: str = "Ada", order_id: int = 1001) -> Outcome:
    """Expect a customer to get exactly one receipt for an order."""
    sent = moment.steps(facts.SideEffect, kind="receipt", key=str(order_id))
    if not sent:
        summary = f"{customer} paid for order {order_id}, but the receipt was never sent."
        kinds = (facts.Acked, facts.Crashed, facts.CallFailed, facts.DeadLettered)
        return expect_count(moment, "receipt", 0, 1, summary, map(moment.latest, kinds))
    summary = f"{customer} got the receipt for order {order_id} {times(len(sent))}."
    return expect_count(moment, "receipt", len(sent), 1, summary, sent)
