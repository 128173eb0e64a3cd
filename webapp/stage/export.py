"""A run, or the check of a learner's checkout, as plain text and as JSON-ready data."""

import dataclasses
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from lessons.authoring import params
from lessons.authoring.scenario import Run
from lessons.simulation.durations import format_duration
from lessons.simulation.recording import Step
from lessons.simulation.state import Changes, State

if TYPE_CHECKING:
    from lessons.build_it.report import Report

MIN_TIME_WIDTH = 7  # This fits most times, so the steps of most runs start in the same column.


def text_lines(run: Run, with_steps: bool = False) -> Iterator[str]:
    """Yield the program's output, one line at a time. `with_steps` adds every step's caption."""
    times = [format_duration(step.at_ms) for step in run.recording.steps]
    time_width = max([MIN_TIME_WIDTH, *map(len, times)])
    for step, time in zip(run.recording.steps, times, strict=True):
        columns = f"{step.number:>4}  {time:>{time_width}}  "
        if with_steps:
            yield f"{columns}{run.caption(step.number)}\n"
        indent = " " * len(columns)
        for line in step.output:
            yield f"{indent}> {line}\n" if with_steps else f"{line}\n"
    if run.recording.truncated and not with_steps:
        yield run.caption("last") + "\n"


def summary(run: Run) -> dict[str, Any]:
    """Return everything about a run except its steps."""
    outcome = run.outcome()
    return {
        "scenario": run.scenario.slug,
        "title": run.scenario.title,
        "settings": {field.name: field.format_from(run.params) for field in params.fields(run.scenario.Params)},
        "version": run.recording.version,
        "truncated": run.recording.truncated,
        "outcome": {
            "status": outcome.status,
            "label": outcome.label,
            "summary": outcome.summary,
            "causes": [step.number for step in outcome.causes(run.recording)],
        },
        "key_steps": run.key_steps,
        "output": run.recording.output,
    }


def step_data(run: Run, step: Step, changes: Changes) -> dict[str, Any]:
    """Return one step with its fact and the jobs and rows that it changed."""
    names = [field.name for field in dataclasses.fields(step.fact) if field.name not in ("actor", "cause", "rows")]
    return {
        "step": step.number,
        "at_ms": step.at_ms,
        "actor": step.actor,
        "kind": step.fact.label,
        "job": step.job,
        "cause": step.fact.cause,
        "caption": run.caption(step.number),
        "output": step.output,
        "fact": {"name": type(step.fact).__name__, **{name: getattr(step.fact, name) for name in names}},
        "calls": [f"{place.file}:{place.line}" for place in step.calls],
        "changes": {
            "jobs": [{"queue": queue, **job._asdict()} for queue, job in changes.jobs],
            "rows": [dict(zip(("database", "table", "rowid", "row"), row, strict=True)) for row in changes.rows],
        },
    }


def state_data(state: State) -> dict[str, Any]:
    """Return the queues, tables and side effects at one moment."""
    return {
        "queues": [
            {
                "name": queue.name,
                "enqueued": queue.enqueued,
                "counts": queue.counts,
                "jobs": [job._asdict() for job in queue.jobs],
            }
            for queue in state.queues
        ],
        "tables": [{"name": table.name, "columns": table.columns, "rows": table.rows} for table in state.tables],
        "effects": [
            {"at_ms": at_ms, "kind": effect.kind, "target": effect.target, "key": effect.key}
            for at_ms, effect in state.effects
        ],
    }


def report_lines(report: "Report", is_last: bool) -> Iterator[str]:
    """Yield the result of checking one round. Only the last round that was checked gets more than a line."""
    result = "couldn't be checked" if report.status == "error" else report.status
    yield f"Round {report.round} {result}. {report.headline}\n"
    if not is_last:
        return
    yield f"\n{report.story}\n"
    if report.promise:
        yield f"Broken promise: {report.promise}\n"
    yield from (f"Note: {note}\n" for note in report.notes)
    if report.run and report.status != "passed":
        yield "\n"
        yield from text_lines(report.run, with_steps=True)
    if report.hint:
        yield f"\nHint: {report.hint.text}\n"


def report_data(report: "Report") -> dict[str, Any]:
    """Return the result of checking one round, with the steps of the failing run."""
    run = report.run
    steps = []
    if run and report.status != "passed":
        steps = [
            {"step": step.number, "at_ms": step.at_ms, "caption": run.caption(step.number), "output": step.output}
            for step in run.recording.steps
        ]
    return report.to_json() | {"steps": steps}
