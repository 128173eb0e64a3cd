"""Outcomes of the scenarios in the chapter on fan-out."""

from dataclasses import replace
from typing import cast

from lessons.authoring import subscribers
from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome
from lessons.authoring.subscribers import SUBSCRIBERS
from lessons.simulation import facts
from lessons.simulation.durations import format_duration
from lessons.simulation.narration import capitalize, join_names, plural


def expect_each_once(moment: Moment) -> Outcome:
    """Expect Ada to get one receipt, one parcel and her points once."""
    effects = {subscriber.effect: subscribers.effects(moment, name) for name, subscriber in SUBSCRIBERS.items()}
    for effect, steps in effects.items():
        if len(steps) > 1:
            count = plural(len(steps), effect)
            evidence = (*steps, *moment.steps(facts.CallFailed))
            return Outcome("bad", f"{count}, expected 1", f"Ada placed one order, and got {count}.", evidence)

    done = tuple(step for steps in effects.values() for step in steps)
    label = f"{len(done)} of {len(effects)} done"
    if not moment.finished:
        return Outcome("pending", label, "The order is still being processed.", done)
    if missing := join_names([effect for effect, steps in effects.items() if not steps]):
        if dead := moment.latest(facts.DeadLettered):
            return Outcome("bad", label, f"A job was dead-lettered, so Ada is left without her {missing}.", (dead,))
        summary = f"One worker took the only copy of the event, so Ada is left without her {missing}."
        return Outcome("bad", label, summary, (*moment.steps(facts.Acked), *moment.steps(facts.PolledEmpty)))
    summary = "Ada got one receipt, one parcel and her points."
    if moment.steps(facts.Crashed):
        summary = f"The event was published twice, but {summary}"
    return Outcome("good", label, summary, (*moment.steps(facts.DuplicateIgnored), *done))


def expect_independence(moment: Moment) -> Outcome:
    """Expect each part to happen once, and the healthy subscribers not to wait for the one in trouble."""
    outcome = expect_each_once(moment)
    failures = moment.facts(facts.CallFailed)
    if not moment.finished or not failures:
        return outcome
    down = failures[0].service
    healthy = {
        subscriber.effect: steps[0]
        for name, subscriber in SUBSCRIBERS.items()
        if subscriber.target != down and (steps := subscribers.effects(moment, name))
    }
    if outcome.status == "bad":
        on_time = [effect for effect, step in healthy.items() if step.at_ms == 0]
        if len(on_time) == len(SUBSCRIBERS) - 1:
            return replace(outcome, summary=f"{outcome.summary} Her {join_names(on_time)} didn't have to wait.")
        return outcome
    evidence = (moment.steps(facts.CallFailed)[0], *healthy.values())
    if delayed := [effect for effect, step in healthy.items() if step.at_ms]:
        waited = format_duration(max(step.at_ms for step in healthy.values()))
        summary = f"Ada's {join_names(delayed)} had to wait {waited}, although only {down} was down."
        return Outcome("bad", f"{len(delayed)} of {len(SUBSCRIBERS)} held up", summary, evidence)
    summary = f"{capitalize(down)} was down, but Ada's {join_names(list(healthy))} didn't have to wait."
    return Outcome("good", outcome.label, summary, evidence)


def latest_status(moment: Moment) -> str | None:
    """Return the status in the update with the highest version so far."""
    changes = [fact.payload for fact in moment.facts(facts.Enqueued)]
    newest = max(reversed(changes), key=lambda change: cast(int, change.get("version", 0)), default=None)
    return str(newest.get("status")) if newest else None


def versions(moment: Moment) -> dict[str, object]:
    """Return the version of each update so far, by job ID."""
    return {fact.job.id: fact.payload["version"] for fact in moment.facts(facts.Enqueued)}


def page_version(moment: Moment) -> object:
    """Return the version of the update that is on the page, or 0 before the first update."""
    update = moment.latest(facts.SideEffect)
    return versions(moment)[update.job] if update and update.job else 0


def skipped_updates(moment: Moment) -> list[str]:
    """Return the IDs of the acked jobs whose status has never been on the page."""
    return [
        fact.job.id
        for fact in moment.facts(facts.Enqueued)
        if moment.steps(facts.Acked, job=fact.job.id)
        and not moment.steps(facts.SideEffect, key=str(fact.payload.get("status")))
    ]


def expect_latest_status(moment: Moment) -> Outcome:
    """Expect the order page to end up showing the newest status."""
    shown = [fact.key for fact in moment.facts(facts.SideEffect)]
    latest = latest_status(moment)
    evidence = (*moment.steps(facts.CallFailed), *moment.steps(facts.SideEffect))
    if shown and shown[-1] != latest and (moment.finished or latest in shown):
        summary = f"The latest status of Ada's order is “{latest}”, but her page says “{shown[-1]}”."
        return Outcome("bad", f"“{shown[-1]}”, expected “{latest}”", summary, evidence)
    if not moment.finished:
        return Outcome("pending", "Updates in progress", "The updates are still being applied.", evidence)
    summary = f"Ada's page shows the latest status, “{latest}”."
    if skipped_updates(moment):
        summary = f"The worker skipped the older version. {summary}"
    return Outcome("good", f"Shows “{latest}”", summary, evidence)
