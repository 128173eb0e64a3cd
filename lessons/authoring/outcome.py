"""Outcomes: verdicts that compare what has happened in a run so far with what the shop expected."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Literal

from lessons.authoring.moment import Moment
from lessons.simulation import facts
from lessons.simulation.narration import join_names, plural, times
from lessons.simulation.recording import Recording, Step
from lessons.simulation.services import customer_name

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
    """Compare a count with its expected value.

    A count that is too high is bad as soon as it happens. A count that is too low is pending until the run finishes.
    """
    status: Status = "pending"
    if actual > expected or (moment.finished and actual < expected):
        status = "bad"
    elif moment.finished:
        status = "good"
    return Outcome(status, count_label(status, noun, actual, expected), summary, tuple(filter(None, evidence)))


def count_label(status: Status, noun: str, actual: int, expected: int) -> str:
    """Return a label such as "1 of 2 receipts so far", "2 receipts" or "2 receipts, expected 1"."""
    if status == "pending":
        if expected == 1:
            return f"{plural(actual, noun)} so far"
        return f"{actual:,} of {plural(expected, noun)} so far"
    if actual == expected:
        return plural(actual, noun)
    return f"{plural(actual, noun)}, expected {expected:,}"


def mention_queued_jobs(moment: Moment, summary: str) -> str:
    """Add a sentence to a summary if the run has ended with jobs in a queue, so that they don't look lost."""
    ids = [id for queue in moment.state.queues for id in queue.by_id]
    if moment.finished and ids:
        return f"{summary} The run stops with {join_names(ids)} still in the queue."
    return summary


def describe_receipts(customer: str, order: object, count: int) -> str:
    """Say how many receipts a customer got, without putting two numbers side by side as in "order 1001 3 times"."""
    if count > 2:
        return f"{customer} got {plural(count, 'receipt')} for order {order}."
    return f"{customer} got the receipt for order {order} {times(count)}."


def expect_one_receipt(moment: Moment) -> Outcome:
    """Expect one receipt for each order that a job was enqueued for."""
    sent = moment.steps(facts.SideEffect, kind="receipt")
    receipts = moment.facts(facts.SideEffect, kind="receipt")
    counts = Counter(receipt.key for receipt in receipts)
    customers = {}  # by order ID
    for enqueued in moment.facts(facts.Enqueued):
        if "order_id" in enqueued.payload:
            customers[str(enqueued.payload["order_id"])] = customer_name(enqueued.payload)
    for receipt in receipts:
        customers[receipt.key] = receipt.target

    sentences = []
    missing = []
    unsent = "was never sent" if moment.finished else "hasn't been sent"
    for order, customer in customers.items():
        if counts[order]:
            sentences.append(describe_receipts(customer, order, counts[order]))
        else:
            sentences.append(f"{customer} paid for order {order}, but the receipt {unsent}.")
            missing.append(order)
    summary = " ".join(sentences) or "No receipt was enqueued or sent."

    evidence: list[Step | None] = list(sent)
    if missing:  # Add the steps that can explain why a receipt wasn't sent.
        evidence += [moment.latest(kind) for kind in (facts.Acked, facts.Crashed, facts.CallFailed, facts.DeadLettered)]
    expected = max(len(customers), 1)  # A run that never enqueued its job still owed a receipt.
    outcome = expect_count(moment, "receipt", len(sent), expected, summary, evidence)
    if outcome.status == "good" and missing:  # A duplicate doesn't make up for a missing receipt.
        return replace(outcome, status="bad", label=f"{plural(len(missing), 'receipt')} missing")
    return outcome
