"""Which of the lesson's fixes a run of the whole shop has needed so far, judged from its facts."""

from typing import NamedTuple

from lessons.authoring import subscribers
from lessons.authoring.moment import Moment
from lessons.authoring.subscribers import RELAY, SUBSCRIBERS
from lessons.chapters.c98_recap.settings import CHECKOUT
from lessons.simulation import facts
from lessons.simulation.durations import format_duration
from lessons.simulation.narration import join_names, times
from lessons.simulation.recorded_fulfillment import worker_name
from lessons.simulation.recording import Step


class Fix(NamedTuple):
    """A fix at work. `name` completes "Saved by ...", `clause` says what it did, and `steps` show that."""

    name: str
    clause: str
    steps: list[Step]


def find_fixes(moment: Moment) -> list[Fix]:
    """Return the fixes that have been needed. The first is the one that best tells this run from similar ones."""
    finders = (_transaction, _outbox, _idempotency_key, _recorded_id, _another_click, _paid_check, _lease, _retry)
    return [fix for find in finders if (fix := find(moment))]


def repeated_keys(moment: Moment) -> list[Step]:
    """Return the steps at which a provider recognized an idempotency key."""
    return moment.steps(facts.Noted, topic="known key")


def repeated_ids(moment: Moment) -> list[Step]:
    """Return the steps at which the loyalty worker found the message ID already recorded."""
    return moment.steps(facts.RowsWritten, table="processed_messages", count=0)


def find_already_paid(moment: Moment) -> Step | None:
    """Return the step at which checkout found the order already paid, if it has."""
    check = moment.latest(facts.RowsRead, table="orders")
    commit = moment.latest(facts.Committed, actor=CHECKOUT)
    if check and commit and check.number > commit.number:
        return check
    return None


def _transaction(moment: Moment) -> Fix | None:
    rollback = moment.latest(facts.RolledBack)
    if rollback and moment.at(rollback.number - 1).state.uncommitted.get("database"):
        return Fix("a rollback", "a rollback undid the partial work", [rollback])
    return None


def _outbox(moment: Moment) -> Fix | None:
    fault = moment.latest(facts.CallFailed, actor=RELAY) or moment.latest(facts.Crashed, actor=RELAY)
    if not fault:
        return None
    published = {step.job for step in moment.at(fault).steps(facts.Enqueued)}
    rescued = [step for step in moment.steps(facts.Enqueued) if step.job not in published]
    if not rescued:
        return None
    saved = moment.steps(facts.Committed, actor=CHECKOUT)[0]
    wait = format_duration(rescued[-1].at_ms - saved.at_ms)
    return Fix("the outbox", f"the outbox kept her event for {wait}", [rescued[-1]])


def _idempotency_key(moment: Moment) -> Fix | None:
    repeats = repeated_keys(moment)
    if not repeats:
        return None
    actors = {step.actor for step in repeats}
    effects = [effect.kind for effect in moment.facts(facts.SideEffect) if effect.actor in actors]
    keys = "an idempotency key" if len(effects) == 1 else "keys"
    return Fix("a key", f"{keys} stopped a second {join_names(effects)}", repeats)


def _recorded_id(moment: Moment) -> Fix | None:
    if repeats := repeated_ids(moment):
        return Fix("the ID", "the recorded ID stopped a second credit", repeats)
    return None


def _paid_check(moment: Moment) -> Fix | None:
    if check := find_already_paid(moment):
        return Fix("a check", "her extra click found the order already paid", [check])
    return None


def _lease(moment: Moment) -> Fix | None:
    for name, subscriber in SUBSCRIBERS.items():
        expiry = moment.latest(facts.LeaseExpired, holder=worker_name(name))
        effects = subscribers.effects(moment, name)
        if expiry and effects and effects[0].number > expiry.number:
            return Fix("the lease", f"the expired lease brought the {subscriber.effect} job back", effects)
    return None


def _retry(moment: Moment) -> Fix | None:
    for name, subscriber in SUBSCRIBERS.items():
        retries = moment.steps(facts.RetryScheduled, actor=worker_name(name))
        effects = subscribers.effects(moment, name)
        if retries and effects:
            return Fix("a retry", f"a retry sent her {subscriber.effect} after the outage", effects)
    return None


def _another_click(moment: Moment) -> Fix | None:
    charge = moment.latest(facts.SideEffect, kind="charge")
    if not charge:
        return None
    if len(moment.at(charge).steps(facts.Noted, topic="click")) > 1:
        clicks = len(moment.steps(facts.Noted, topic="click"))
        return Fix("a new click", f"she safely clicked Pay {times(clicks)}", [charge])
    return None
