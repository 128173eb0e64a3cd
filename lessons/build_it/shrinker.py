"""Find a shorter run that fails in the same way, so that there is less to watch. The verdict never depends on it."""

from dataclasses import replace

from lessons.build_it.promises import find_breach
from lessons.build_it.replay import Replay, replay
from lessons.build_it.schedules import LONGEST, Length
from lessons.simulation.recording import Recording

REPEATS_TO_TRY = (1, 2, 3)


def shrink(shown: Replay, recording: Recording) -> tuple[Replay, Recording]:
    """Return the replay of a run that breaks a promise, without needless orders, waits or repeats."""
    shown, recording = _drop_orders(shown, recording)
    shown, recording = _shorten_fault(shown, recording)
    return _drop_repeats(shown, recording)


def _drop_orders(shown: Replay, recording: Recording) -> tuple[Replay, Recording]:
    """Remove each order without which the run still fails in the same way."""
    # A fault names its point by counting calls, as in "before-claim-2". Removing an order would move the fault.
    if shown.trial.injected:
        return shown, recording
    for order in reversed(shown.trial.schedule.workload.orders):
        trial = shown.trial
        others = tuple(other for other in trial.workload.orders if other != order)
        if not others:
            continue
        schedule = trial.schedule._replace(workload=replace(trial.workload, orders=others))
        shorter, shorter_recording = replay(trial.program, trial.round, schedule)
        if _find_failure(shorter) == _find_failure(shown):
            shown = shorter
            recording = shorter_recording
    return shown, recording


def _shorten_fault(shown: Replay, recording: Recording) -> tuple[Replay, Recording]:
    """End a long outage or stall as soon as the run still fails in the same way, if possible without the days."""
    trial = shown.trial
    if not trial.schedule.length:
        return shown, recording
    lengths = [Length(waits, has_days=False) for waits in range(1, LONGEST.waits + 1)]
    lengths += [Length(waits, has_days=True) for waits in range(2, LONGEST.waits)]
    for length in lengths:
        shorter, shorter_recording = replay(trial.program, trial.round, trial.schedule._replace(length=length))
        if _find_failure(shorter) == _find_failure(shown):
            return shorter, shorter_recording
    return shown, recording


def _drop_repeats(shown: Replay, recording: Recording) -> tuple[Replay, Recording]:
    """Cut short a run that keeps retrying, if the shorter run has the same kinds of event and the same failure."""
    trial = shown.trial
    for count in REPEATS_TO_TRY:
        shorter, shorter_recording = replay(trial.program, trial.round, trial.schedule._replace(max_repeats=count))
        is_complete = _list_event_kinds(shorter) == _list_event_kinds(shown)
        if is_complete and _find_failure(shorter) == _find_failure(shown):
            return shorter, shorter_recording
    return shown, recording


def _find_failure(shown: Replay) -> object:
    return shown.trial.findings.error or find_breach(shown.trial)


def _list_event_kinds(shown: Replay) -> set[object]:
    return {(process, line, type(event)) for process, line, event in shown.history}
