"""The outcomes of the scenarios in the chapter on the transactional outbox."""

from collections.abc import Iterable
from dataclasses import replace

from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome, expect_count, expect_one_receipt
from lessons.chapters.c07_outbox.tables import CUSTOMERS, cursor, message_for, order_of, rows
from lessons.simulation import facts
from lessons.simulation.narration import join_names, plural, times
from lessons.simulation.recording import Step


def after_outage(moment: Moment) -> Outcome:
    unsent = [row for row in rows(moment, "outbox").values() if row["sent_at_ms"] is None]
    if moment.state.statuses.get("the queue") and unsent and set(rows(moment, "orders")) <= set(map(order_of, unsent)):
        summary = f"The queue is still down, but nothing is lost: the outbox holds {plural(len(unsent), 'message')}."
        return Outcome("pending", "Waiting for the queue", summary, tuple(moment.steps(facts.Committed)))
    failure = moment.latest(facts.CallFailed, actor="checkout")
    if failure:
        evidence = [
            *moment.steps(facts.RowsWritten, table="orders")[:1],
            failure,
            moment.latest(facts.RowsRead, table="outbox"),
        ]
    else:
        evidence = [*moment.steps(facts.Committed), *moment.steps(facts.Enqueued)]
    return _expect_both_receipts(moment, "", evidence)


def after_early_enqueue(moment: Moment) -> Outcome:
    outcome = expect_one_receipt(moment)
    if (dead := moment.latest(facts.DeadLettered)) and not moment.steps(facts.SideEffect):
        summary = "Order 1001 was saved, but its receipt job had already been dead-lettered."
        if not rows(moment, "orders"):
            summary = "The receipt job was dead-lettered, and order 1001 hasn't been saved."
        evidence = (*moment.steps(facts.RowsRead), dead, *moment.steps(facts.RowsWritten))
        return replace(outcome, summary=summary, evidence=evidence)
    return outcome


def after_relay_crash(moment: Moment) -> Outcome:
    outcome = expect_one_receipt(moment)
    causes = (*moment.steps(facts.Crashed), *moment.steps(facts.Enqueued), *moment.steps(facts.DuplicateIgnored))
    return replace(outcome, evidence=(*causes, *outcome.evidence))


def after_rejection(moment: Moment) -> Outcome:
    message, reason = message_for(moment, 1001), ""
    if message is None:
        reason = " The message was discarded."
    elif message["parked_at_ms"] is not None:
        reason = " The message is parked until someone replays it."
    evidence = [*moment.steps(facts.CallFailed), *moment.steps(facts.RowsWritten, actor="the operator")]
    return _expect_both_receipts(moment, reason, [*evidence, find_parking(moment)])


def after_held_row(moment: Moment) -> Outcome:
    published = moment.steps(facts.Enqueued)
    evidence = (*moment.steps(facts.Crashed), *published)
    order = join_names([str(step.job) for step in published])
    if published and published[0].job != "outbox-1":
        summary = f"The relay published {published[0].job} while outbox-1 was still unsent."
        return Outcome("bad", "Out of order", summary, evidence)
    label = f"{len(published)} of {len(rows(moment, 'outbox'))} published"
    if not moment.finished:
        return Outcome("pending", label, "The relay should publish outbox-1 first.", evidence)
    if len(published) != len(rows(moment, "outbox")):
        return Outcome("bad", label, f"The relay published {order or 'nothing'}.", evidence)
    return Outcome("good", "In order", f"The relay published {order} in order.", evidence)


def after_late_commit(moment: Moment) -> Outcome:
    evidence = [
        *moment.steps(facts.Noted),
        *moment.steps(facts.RowsWritten, verb="insert"),
        *moment.steps(facts.RowsRead),
    ]
    is_skipped = any(
        not moment.steps(facts.Enqueued, job=f"outbox-{id}") for id in rows(moment, "outbox") if id < cursor(moment)
    )
    return _expect_both_receipts(moment, " The row is behind the relay's cursor." if is_skipped else "", evidence)


def find_parking(moment: Moment) -> Step | None:
    """Return the step at which the relay parked a row, if it has."""
    for step in moment.steps(facts.RowsWritten, actor="the relay"):
        if isinstance(step.fact, facts.RowsWritten) and "parked_at_ms" in step.fact.columns:
            return step
    return None


def _expect_both_receipts(moment: Moment, reason: str, evidence: Iterable[Step | None]) -> Outcome:
    """Expect one receipt for each order. `reason` is appended to the summary if a receipt is missing."""
    sent = [int(receipt.key) for receipt in moment.facts(facts.SideEffect, kind="receipt")]
    if repeated := [id for id in CUSTOMERS if sent.count(id) > 1]:
        count = sent.count(repeated[0])
        summary = f"{CUSTOMERS[repeated[0]]} got the receipt for order {repeated[0]} {times(count)}."
        return Outcome("bad", "Duplicate receipt", summary, tuple(moment.steps(facts.SideEffect)))
    got = [name for id, name in CUSTOMERS.items() if id in sent]
    missing = [name for name in CUSTOMERS.values() if name not in got]
    if not got:
        summary = f"Neither {' nor '.join(missing)} got a receipt."
    elif missing:
        summary = f"{got[0]} got a receipt. {missing[0]}'s was never sent.{reason}"
    else:
        summary = f"Both receipts were sent, {CUSTOMERS[sent[0]]}'s first."
    return expect_count(moment, "receipt", len(sent), len(CUSTOMERS), summary, evidence)
