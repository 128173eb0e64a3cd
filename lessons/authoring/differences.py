"""What a change of settings did to a run. A control plays these steps, so that its effect is seen at once."""

from lessons.authoring.scenario import MAX_PACED_STEPS, Run
from lessons.simulation import facts

MAX_STEPS = 3
"""How many steps are played before the last one."""


def steps_that_differ(run: Run, previous: Run) -> list[int]:
    """Return a few steps that set a run apart from the previous one, in order and followed by its last step.

    If the change only took steps away, these are some of the run's highlights instead.
    """
    first_by_wording: dict[str, int] = {}
    for number in _find_changes(run, previous) or run.highlights[:-1]:
        first_by_wording.setdefault(run.wording(number), number)
    numbers = list(first_by_wording.values())
    if len(numbers) > MAX_STEPS:  # Keep how the difference begins, and what it leads to.
        numbers = [*numbers[: MAX_STEPS - 1], numbers[-1]]
    return [*numbers, run.last]


def _find_changes(run: Run, previous: Run) -> list[int]:
    """Return the first step with a new caption, and the key steps and evidence after it that are new or retimed."""
    if max(run.last, previous.last) > MAX_PACED_STEPS:  # Writing the captions would hold up the server.
        return []
    old_steps = {(previous.at(number).now_ms, previous.caption(number)) for number in previous.stops}
    old_captions = {caption for _, caption in old_steps}
    evidence = {step.number for step in run.outcome().evidence}
    decided_at = max(evidence, default=run.last)
    important = evidence | {number for number in run.key_steps.values() if number < decided_at}

    played = [number for number in run.stops[1:-1] if not run.is_bookkeeping(number)]
    changed = [number for number in played if (run.at(number).now_ms, run.caption(number)) not in old_steps]
    first_new = next((number for number in changed if run.caption(number) not in old_captions), 0)
    first_new = _find_new_outage(run, previous) or first_new
    if first_new:  # A crash or dead letter may be the same in both runs, but the ending makes no sense without it.
        causes = {step.number for step in (*run.end.steps(facts.Crashed), *run.end.steps(facts.DeadLettered))}
        changed = sorted({*changed, *(causes & evidence)})
    shown = [number for number in changed if number == first_new or (number > first_new and number in important)]
    if shown and isinstance(run.at(shown[0]).fact, facts.ServiceChanged):
        # An outage that only got longer has no new captions. Show that calls were still failing before it ended.
        failure = run.at(shown[0]).latest(facts.CallFailed)
        if failure and failure.number in changed:
            shown.insert(0, failure.number)
    return shown


def _find_new_outage(run: Run, previous: Run) -> int | None:
    """Return the first failed call to a service that worked in the previous run.

    When an outage moves to another service, this matters more than the earlier steps that now succeed.
    """
    failed_before = {failure.service for failure in previous.end.facts(facts.CallFailed)}
    for step in run.end.steps(facts.CallFailed):
        if isinstance(step.fact, facts.CallFailed) and step.fact.service not in failed_before:
            return step.number
    return None
