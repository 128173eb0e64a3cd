"""The outcomes of the scenarios in the chapter on idempotent consumers."""

from dataclasses import replace

from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome, expect_count
from lessons.chapters.c06_idempotent_consumer.points import EARNED, balance, credits
from lessons.chapters.c06_idempotent_consumer.programs import ADA, ADA_COPY
from lessons.simulation import facts
from lessons.simulation.narration import times


def compare_consumers(moment: Moment) -> Outcome:
    deliveries = moment.steps(facts.Noted, topic="delivery")
    naive, idempotent = balance(moment, ADA), balance(moment, ADA_COPY)
    summary = (
        f"After {len(deliveries)} {'delivery' if len(deliveries) == 1 else 'deliveries'}, "
        f"the naive consumer has credited {naive:,} points and the idempotent consumer {idempotent:,}."
    )
    if naive == EARNED != idempotent and moment.finished:
        return expect_count(moment, "point", idempotent, EARNED, summary, [*deliveries, *credits(moment, ADA_COPY)])
    outcome = expect_count(moment, "point", naive, EARNED, summary, [*deliveries, *credits(moment, ADA)])
    return replace(outcome, label=f"Naive: {outcome.label}") if naive != idempotent else outcome


def expect_one_credit(moment: Moment) -> Outcome:
    points, writes = balance(moment, ADA), moment.steps(facts.RowsWritten)
    if points > EARNED:
        summary = f"Ada has {points:,} points instead of {EARNED}: the message was credited {times(points // EARNED)}."
    elif points == EARNED:
        summary = (
            f"Ada has exactly {points} points after the job was delivered {times(len(moment.steps(facts.Claimed)))}."
        )
        if moment.steps(facts.RolledBack):
            summary = (
                f"Ada has exactly {points} points: the first attempt was rolled back, and the redelivery credited them."
            )
    elif moment.state.by_table["database", "processed_messages"].rows:
        summary = f"Ada never gets her {EARNED} points: the message was recorded as processed, but never credited."
    else:
        summary = f"Ada never gets her {EARNED} points: the message was neither credited nor recorded."
    evidence = [*writes, moment.latest(facts.RolledBack), moment.latest(facts.Claimed)]
    return expect_count(moment, "point", points, EARNED, summary, evidence)


def expect_one_charge(moment: Moment) -> Outcome:
    charges = moment.steps(facts.SideEffect, kind="charge")
    deliveries = len(moment.steps(facts.Claimed))
    charged = f"charged {times(len(charges))}" if charges else "never charged"
    summary = f"The job was delivered {times(deliveries)}, and Ada was {charged}."
    return expect_count(moment, "charge", len(charges), 1, summary, [*charges, *moment.steps(facts.Noted)])
