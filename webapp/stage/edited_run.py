"""The stage on the "Edit and run" page.

The server uses this module only to show the original run. `EditedRun` runs in the learner's browser, under Pyodide.
"""

import io
import sys
from collections.abc import Callable, Sequence
from contextlib import redirect_stderr, redirect_stdout, suppress
from dataclasses import dataclass, replace
from typing import Any, NamedTuple, TextIO, TypeVar
from urllib.parse import parse_qsl

from markupsafe import Markup

from lessons.authoring.diagram import Diagram
from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome
from lessons.authoring.scenario import Run, Scenario, step_after
from lessons.catalog import excerpts
from lessons.simulation import narration
from lessons.simulation.durations import format_duration
from lessons.simulation.recorder import Recorder, StepLimitReached, record
from lessons.simulation.recording import find_source_line
from lessons.simulation.scheduler import Crash
from webapp.stage.svg import render_diagram
from webapp.stage.templating import render
from webapp.stage.view_state import DEFAULT_PACE_MS, ViewState

MAX_COMPARED_STEPS = 500
NO_DIAGRAM = Markup(
    '<p class="no-diagram">This diagram was drawn for the original program and can\'t show this step of yours. '
    "The log and the other tabs still show what happened.</p>"
)
EDITED_INTRO = "Your program is about to start."
NO_OUTCOME = Outcome("pending", "No verdict", "The program finished, but this scenario can't judge the edited run.")

T = TypeVar("T")
View = TypeVar("View", bound=ViewState)


@dataclass(frozen=True, kw_only=True)
class EditorView(ViewState):
    """A view whose links stay on the "Edit and run" page."""

    @property
    def path(self) -> str:
        return f"/{self.scenario.slug}/edit"

    def scenario_url(self, scenario: Scenario) -> str:
        return f"{self.root}/{scenario.slug}/edit"

    @property
    def program_name(self) -> str:
        """The name of the first process's function, or else the driver's. Empty if it can't be found."""
        recording = self.run.recording
        places = [*(find_source_line(point.file, point.line) for point in recording.points), recording.program]
        program = next((place for place in places if place and place.file.endswith("/programs.py")), None)
        try:
            return excerpts.find_function_at(program.file, program.line).name if program else ""
        except LookupError:
            return ""


class StepSummary(NamedTuple):
    """The parts of a step that are compared between the original run and the edited one."""

    at_ms: int
    caption: str
    details: str
    output: str


class Difference(NamedTuple):
    """The first step at which two runs differ, and a sentence about what the original did there."""

    step: int
    description: str


def summarize(run: Run) -> list[StepSummary]:
    """Summarize the first MAX_COMPARED_STEPS steps of a run."""
    return [
        StepSummary(step.at_ms, run.caption(step.number), narration.details(step.fact), "\n".join(step.output))
        for step in run.recording.steps[:MAX_COMPARED_STEPS]
    ]


def find_difference(original: Sequence[StepSummary], edited: Sequence[StepSummary]) -> Difference | None:
    """Return the first difference between two summarized runs, or None if they match."""
    for number, (old, new) in enumerate(zip(original, edited, strict=False), start=1):
        if (old.at_ms, old.caption) != (new.at_ms, new.caption):
            return Difference(number, f"In the original, at {format_duration(old.at_ms)}: {old.caption}")
        if old.details != new.details:
            return Difference(number, f"The original has “{old.details}”, and yours has “{new.details}”.")
        if old.output != new.output:
            return Difference(number, f"The original prints {_quote(old.output)}, and yours {_quote(new.output)}.")
    if len(edited) < len(original):
        return Difference(len(edited), f"The original continues: {original[len(edited)].caption}")
    if len(edited) > len(original):
        return Difference(len(original) + 1, "The original has ended by then.")
    return None


class EditedRun:
    """A run of edited code. If the program raises an exception, `error` holds it and the steps so far are kept."""

    def __init__(self, scenario: Scenario, settings: Any, original: Sequence[StepSummary], root: str = "") -> None:
        """Run the scenario. An exception raised before the first step propagates, since there is nothing to show."""
        self.error: BaseException | None = None
        self.missed_crash: str | None = None
        """The planned crash point, if the edited program finished without reaching it."""
        self._scenario, self._root = scenario, root
        self.run = Run(_tolerate_errors(scenario), settings, record(self._play, settings, scenario.step_limit))
        self.difference = find_difference(original, summarize(self.run))
        if self.difference:  # The intro describes the original program, as in "Four invoices are due."
            self.run = replace(self.run, scenario=replace(self.run.scenario, intro=EDITED_INTRO))

    def render(self, query: str) -> str:
        """Return the stage's HTML for a query string such as "step=3&tab=code"."""
        view = parse_view(EditorView, self.run, query, root=self._root)
        context = {"edited": self, "max_compared": MAX_COMPARED_STEPS, "render_diagram": _render_diagram}
        try:
            return render("editor.html", view=view, **context)
        except Exception:
            return render("editor.html", view=replace(view, tab="none"), tab_failed=True, **context)

    def _play(self, settings: Any, recorder: Recorder) -> None:
        output = _RecordedOutput(recorder, sys.stdout)
        try:
            with redirect_stdout(output), redirect_stderr(output):
                self._scenario.perform(settings, recorder)
            self.missed_crash = next((fault.point for fault in recorder.faults.planned), None)
        except StepLimitReached:
            raise
        except BaseException as error:
            if not recorder.steps:
                raise
            self.error = error
        finally:
            with suppress(Crash):
                output.end_line()


def parse_view(view_class: type[View], run: Run, query: str, **more: Any) -> View:
    """Read a view from a query string. An edit can shorten the run, so a step that doesn't exist means the last."""
    fields = dict(parse_qsl(query))
    try:
        step = run.step_number(fields.get("step", "last" if run.scenario.interactive else "1"))
    except LookupError:
        step = run.last
    if "move" in fields:
        step = step_after(run.recording.stops, step, int(fields["move"]))
    return view_class(
        run=run,
        step=step,
        tab=fields.get("tab", "log"),
        playing=fields.get("play") == "1" and step < run.last,
        pace_ms=int(fields.get("pace", DEFAULT_PACE_MS)),
        **more,
    )


class _RecordedOutput(io.TextIOBase):
    """Attaches each printed line to the current step, and echoes it so that it survives if the run is stopped."""

    def __init__(self, recorder: Recorder, echo: TextIO) -> None:
        self._recorder, self._echo, self._pending = recorder, echo, ""

    def write(self, text: str) -> int:
        self._echo.write(text)
        self._pending += text
        if self._recorder.steps:  # Output from the setup waits for the first step.
            *lines, self._pending = self._pending.split("\n")
            for line in lines:
                self._recorder.print(line)
        return len(text)

    def end_line(self) -> None:
        if self._pending:
            self.write("" if self._pending.endswith("\n") else "\n")


def _tolerate_errors(scenario: Scenario) -> Scenario:
    """Return a scenario that can show any run. The chapter's functions may assume steps that an edit has removed."""
    return replace(
        scenario,
        diagram=_with_fallback(scenario.diagram, None),  # type: ignore[arg-type]
        outcome=_with_fallback(scenario.outcome, NO_OUTCOME),
        caption=_with_fallback(scenario.caption, None),
        actions=_with_fallback(scenario.actions, ()),
        key_steps={name: _with_fallback(find, None) for name, find in scenario.key_steps.items()},
    )


def _with_fallback(function: Callable[[Moment], T], fallback: T) -> Callable[[Moment], T]:
    def call(moment: Moment) -> T:
        try:
            return function(moment)
        except Exception:
            return fallback

    return call


def _render_diagram(diagram: Diagram | None, *args: Any, **kwargs: Any) -> Markup:
    try:
        return render_diagram(diagram, *args, **kwargs) if diagram else NO_DIAGRAM
    except Exception:
        return NO_DIAGRAM


def _quote(output: str) -> str:
    return f"“{output[:120]}{'…' if len(output) > 120 else ''}”" if output else "nothing"
