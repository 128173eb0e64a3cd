"""The outcomes of the scenarios in the chapter on idempotent consumers."""

from dataclasses import replace

from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome, expect_count
from lessons.chapters.c06_idempotent_consumer.points import balance, credits, earned, processed_ids
from lessons.chapters.c06_idempotent_consumer.programs import ADA, ADA_COPY
from lessons.simulation import facts
from lessons.simulation.narration import times


def compare_consumers(moment: Moment) -> Outcome:
    deliveries = moment.steps(facts.Noted, topic="delivery")
    naive, idempotent = balance(moment, ADA), balance(moment, ADA_COPY)
    expected = earned(moment)
    summary = (
        f"After {len(deliveries)} {'delivery' if len(deliveries) == 1 else 'deliveries'}, "
        f"the naive consumer has credited {naive:,} points and the idempotent consumer {idempotent:,}."
    )
    if naive == expected != idempotent and moment.finished:
        return expect_count(moment, "point", idempotent, expected, summary, [*deliveries, *credits(moment, ADA_COPY)])
    outcome = expect_count(moment, "point", naive, expected, summary, [*deliveries, *credits(moment, ADA)])
    return replace(outcome, label=f"Naive: {outcome.label}") if naive != idempotent else outcome


def expect_one_credit(moment: Moment) -> Outcome:
    points, expected = balance(moment, ADA), earned(moment)
    if not moment.steps(facts.Enqueued):
        return Outcome("bad" if moment.finished else "pending", "Nothing enqueued", "No payment was enqueued.")
    if points > expected:
        summary = f"Ada has {points:,} points instead of {expected:,}."
        if points == 2 * expected:
            summary = f"Ada has {points:,} points instead of {expected:,}: the payment was credited twice."
    elif points == expected:
        summary = f"Ada has her {points:,} points. The message was delivered {times(len(moment.steps(facts.Claimed)))}"
        if any(rollback.rows for rollback in moment.facts(facts.RolledBack)):
            summary += ", and the unfinished attempt was rolled back"
        summary += "."
    elif points:
        summary = f"Ada has only {points:,} of her {expected:,} points."
    elif processed_ids(moment):
        summary = f"Ada never gets her {expected:,} points: the ID was recorded, but the points were never added."
    else:
        summary = f"Ada never gets her {expected:,} points: the consumer saved neither the points nor the ID."
    latest = map(moment.latest, (facts.Crashed, facts.RolledBack, facts.Claimed))
    return expect_count(moment, "point", points, expected, summary, [*moment.steps(facts.RowsWritten), *latest])


def expect_one_charge(moment: Moment) -> Outcome:
    charges = moment.steps(facts.SideEffect, kind="charge")
    deliveries = len(moment.steps(facts.Claimed))
    charged = f"charged {times(len(charges))}" if charges else "never charged"
    delivered = f"delivered {times(deliveries)}" if deliveries else "never delivered"
    summary = f"The message was {delivered}, and Ada was {charged}."
    return expect_count(moment, "charge", len(charges), 1, summary, [*charges, *moment.steps(facts.Noted)])
