"""The outcome of every run in the chapter on the synchronous checkout."""

from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome, count_label
from lessons.chapters.c01_sync_checkout.services import CHARGING
from lessons.simulation import facts
from lessons.simulation.durations import format_duration
from lessons.simulation.narration import join_names, plural, times


def expect_a_confirmed_order(moment: Moment) -> Outcome:
    """Expect Ada to be charged once, see a confirmation, and get one invoice and one receipt."""
    responses = moment.steps(facts.Noted, topic="response")
    confirmations = moment.steps(facts.Noted, topic="response", value=201)
    charges = moment.steps(facts.SideEffect, kind="charge")
    invoices = moment.steps(facts.SideEffect, kind="invoice")
    receipts = moment.steps(facts.SideEffect, kind="receipt")
    errors = len(responses) - len(confirmations)
    evidence = (*charges, *moment.steps(facts.CallFailed), *responses, *receipts)
    summary = _describe(len(charges), errors, len(confirmations), len(receipts))

    if len(charges) > 1:
        return Outcome("bad", count_label("bad", "charge", len(charges), 1), summary, evidence)
    if errors:
        return Outcome("bad", "Charged, but saw an error" if charges else "Saw an error", summary, evidence)
    if not moment.finished:
        label = "Order in progress"
        if confirmations:
            label = "Confirmed" if receipts else "Receipt pending"
        return Outcome("pending", label, "The order is still being processed.", evidence)
    expected_once = {"charge": charges, "confirmation": confirmations, "invoice": invoices, "receipt": receipts}
    for noun, steps in expected_once.items():
        if len(steps) != 1:
            return Outcome("bad", count_label("bad", noun, len(steps), 1), summary, evidence)

    waited = format_duration(confirmations[0].at_ms)
    summary = (
        f"Ada's order was confirmed in {waited}, and her receipt followed at {format_duration(receipts[0].at_ms)}."
    )
    if receipts[0].number < confirmations[0].number:
        calls = moment.facts(facts.ClockAdvanced, activity=CHARGING)
        charge_took = format_duration(sum(call.to_ms - call.from_ms for call in calls))
        summary = f"The order went through, but Ada waited {waited} for a charge that took {charge_took}."
    return Outcome("good", f"Confirmed in {waited}", summary, evidence)


def _describe(charges: int, errors: int, confirmations: int, receipts: int) -> str:
    pages = []
    if errors:
        pages.append("an error" if errors == 1 else plural(errors, "error"))
    if confirmations:
        pages.append("a confirmation" if confirmations == 1 else plural(confirmations, "confirmation"))
    charged = f"was charged {times(charges)}" if charges else "wasn't charged"
    got = plural(receipts, "receipt") if receipts else "no receipt"
    return f"Ada {charged}, saw {join_names(pages) or 'no response'} and got {got}."
