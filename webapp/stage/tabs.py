"""The data behind the stage's tabs."""

import shlex
from bisect import bisect_left
from itertools import takewhile
from typing import NamedTuple

from markupsafe import Markup

from lessons.authoring.scenario import step_after
from lessons.catalog import excerpts
from lessons.catalog.excerpts import Excerpt
from lessons.simulation import facts, narration
from lessons.simulation.recording import SourceLine, Step, find_source_line
from webapp.stage import highlight, your_turn
from webapp.stage.view_state import ViewState

MAX_LOG_ROWS = 120
# The code that uses a queue or a database, as opposed to the queue itself and the functions that only hold SQL.
PROGRAM_FILES = ("/programs.py", "reference/worker.py")
TONES = {
    "waiting": (facts.Enqueued, facts.Replayed),
    "leased": (facts.Claimed, facts.LeaseExpired, facts.LeaseRenewed),
    "delayed": (
        facts.RetryScheduled,
        facts.Released,
        facts.ServiceChanged,
        facts.RolledBack,
        facts.RolledBackToSavepoint,
        facts.LockAwaited,
    ),
    "good": (facts.Acked, facts.SideEffect, facts.Committed),
    "bad": (
        facts.Crashed,
        facts.CallFailed,
        facts.DeadLettered,
        facts.StaleReportRejected,
        facts.StatementFailed,
    ),
}


class LogRow(NamedTuple):
    step: Step
    caption: str
    tone: str
    omitted: tuple[Step, ...] = ()
    """The steps just before this one that the log reports as not shown."""


class Listing(NamedTuple):
    """Source code on the Code tab. `current` holds the number of the running line, if it is in this listing."""

    excerpt: Excerpt
    lines: tuple[highlight.Line, ...]
    current: tuple[int, ...]


class RunningLine(NamedTuple):
    place: SourceLine
    html: Markup
    details: str


def log_row(view: ViewState, number: int) -> LogRow:
    step = view.run.recording.steps[number - 1]
    tone = next((tone for tone, kinds in TONES.items() if isinstance(step.fact, kinds)), "plain")
    if isinstance(step.fact, facts.SideEffect) and step.fact.count > 1:
        tone = "bad"
    elif isinstance(step.fact, facts.Observed):
        tone = step.fact.tone
    elif isinstance(step.fact, facts.RunFinished):
        tone = view.run.outcome().status
    return LogRow(step, view.run.caption(number), tone)


def _row_after_previous_stop(view: ViewState, number: int) -> LogRow:
    previous = step_after(view.stops, number, -1)
    row = log_row(view, number)
    between = view.run.recording.steps[previous : number - 1]
    # A row of a long run stands for everything that happened at its time, and an empty poll changes nothing.
    omitted = [step for step in between if step.at_ms < row.step.at_ms and not isinstance(step.fact, facts.PolledEmpty)]
    return row._replace(omitted=tuple(omitted))


def log_rows(view: ViewState) -> list[LogRow]:
    """Return the rows of the Log tab. If they don't all fit, the first row reports the earlier steps as omitted."""
    first, *others = recent_log_rows(view, MAX_LOG_ROWS)
    earlier = view.run.recording.steps[: first.step.number - 1]
    return [first._replace(omitted=tuple(earlier)), *others]


def recent_log_rows(view: ViewState, limit: int) -> list[LogRow]:
    """Return the most recent rows of the log, ending with the current step."""
    numbers = [*view.stops[: bisect_left(view.stops, view.step)], view.step]
    return [_row_after_previous_stop(view, number) for number in numbers[-limit:]]


def new_log_rows(view: ViewState, start: int) -> list[LogRow]:
    """Return the rows that Play adds on reaching the current step: the steps that it skipped, and the step itself.

    Playback began at step `start`, so the log already has the rows up to that one.
    """
    earlier = [number for number in view.stops if start < number < view.step]
    skipped = list(takewhile(view.is_skipped, reversed(earlier)))
    return [_row_after_previous_stop(view, number) for number in (*reversed(skipped), view.step)]


def cause_rows(view: ViewState) -> list[LogRow]:
    """Return the chain of causes behind the run's outcome."""
    return [log_row(view, step.number) for step in view.run.outcome().causes(view.run.recording)]


def running_line(view: ViewState) -> RunningLine | None:
    """Return the program's line that made the current step happen, if any did, and never the queue's own code.

    If the scene's text marks a line as running, this is the same line.
    """
    calls = view.running_lines
    if not calls:
        return None
    in_program = [call for call in calls if _is_program(view, call)]
    names = _functions_in_text(view)
    in_text = [call for call in calls if excerpts.find_function_at(call.file, call.line).name in names]
    candidates = in_text or in_program or calls
    place = candidates[-1]  # The innermost call comes last.
    html = Markup(highlight.highlight_file(place.file)[place.line - 1].strip())
    if html.endswith("("):  # The call's arguments are on the lines below.
        html += "…)"
    return RunningLine(place, html, narration.details(view.moment.fact))


def _is_program(view: ViewState, place: SourceLine) -> bool:
    if place.file.endswith(PROGRAM_FILES):
        return True
    declared = (*view.scenario.handlers, *view.scenario.steps_into)
    return any(place.is_in(function) for function in declared)


def _functions_in_text(view: ViewState) -> frozenset[str]:
    if view.scenario.puzzle:
        return frozenset({view.scenario.puzzle.function.__name__})
    if view.scene and view.scene.offers_crashes:
        return view.scene.quoted | {your_turn.crashing_function(view).name}
    return view.scene.quoted if view.scene else frozenset()


def listings(view: ViewState) -> list[Listing]:
    """Return the function with the running line and the reference function that it called, then the run's other code.

    Only the running line is marked. Its function comes first, so that a link to the line needs no scrolling.
    """
    recording = view.run.recording
    running = running_line(view)
    shown = []
    if running:
        shown.append(excerpts.find_function_at(running.place.file, running.place.line))
        innermost = view.running_lines[-1]
        if innermost.file.startswith("reference/"):
            shown.append(excerpts.find_function_at(innermost.file, innermost.line))
    processes = [find_source_line(point.file, point.line) for point in recording.points]
    for place in filter(None, (*processes, recording.program)):
        shown += excerpts.find_with_dependencies(place.file, place.line)
    result = []
    for excerpt in dict.fromkeys(shown):
        current = (running.place.line,) if running and excerpt == shown[0] else ()
        result.append(Listing(excerpt, _lines(view, excerpt), current))
    return result


def file_url(view: ViewState, excerpt: Excerpt) -> str | None:
    """Return the URL of an excerpt in its whole file. A puzzle's file gets none, because it may have the solution."""
    if excerpt.file.endswith("/programs.py") and not view.scenario.puzzle:
        return f"{view.root}/{view.scenario.chapter_slug}/programs.py#L{excerpt.first_line}"
    return view.root + excerpt.url if excerpt.url else None


def run_command(view: ViewState) -> str:
    """Return the command that prints this run's output, or its steps if it has no output."""
    settings = [f"{name}={text}" for name, text in view.run_query.items()]
    options = [] if view.run.recording.output else ["--steps"]
    return shlex.join(["queue-lab", "run", view.scenario.slug, *settings, *options])


def _lines(view: ViewState, excerpt: Excerpt) -> tuple[highlight.Line, ...]:
    """Highlight an excerpt. A puzzle's function is shown as the learner has arranged it."""
    puzzle = view.scenario.puzzle
    if not puzzle or excerpt.name != puzzle.function.__name__:
        return highlight.lines(excerpt)
    code = view.run.params.code
    highlighted = highlight.of_text(puzzle.source(code))
    return tuple(
        line._replace(number=number) for line, (number, _) in zip(highlighted, puzzle.lines(code), strict=True)
    )


def output_lines(view: ViewState) -> list[str]:
    """Return what the program has printed so far."""
    return [line for step in view.run.recording.steps[: view.step] for line in step.output]
