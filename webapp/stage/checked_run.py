"""The stage on the "Build it" page. This module only runs in the learner's browser, under Pyodide."""

from collections.abc import Mapping
from dataclasses import dataclass

from lessons.authoring.address import Address
from lessons.authoring.scenario import Run, step_after
from webapp.stage import highlight
from webapp.stage.templating import render
from webapp.stage.view_state import DEFAULT_PACE_MS, ViewState


@dataclass(frozen=True, kw_only=True)
class BuildView(ViewState):
    """A view of the learner's run. `own_lines` maps a step's number to the line of their code that caused it."""

    own_lines: Mapping[int, highlight.Line]


class CheckedRun:
    """The run that the checker chose to show after checking a round, such as the one that broke a promise."""

    def __init__(self, run: Run, source: str, step_lines: Mapping[int, int | None]) -> None:
        """`step_lines` maps steps to lines of `source`."""
        self.run = run
        lines = {line.number: line for line in highlight.of_text(source)}
        self._own_lines = {step: lines[line] for step, line in step_lines.items() if line in lines}

    def render(self, query: str) -> str:
        """Return the stage's HTML for a query string such as "step=fault&play=1".

        A step that doesn't exist means the last one. The paths in the links don't matter, because sanitize.js replaces
        them with the page's own.
        """
        fields = {name: value for name, value in Address.parse(f"?{query}").fields if value}
        try:
            step = self.run.step_number(fields.get("step", "1"))
        except LookupError:
            step = self.run.last
        if "move" in fields:
            step = step_after(self.run.stops, step, int(fields["move"]))
        view = BuildView(
            run=self.run,
            step=step,
            tab=fields.get("tab", "log"),
            playing=fields.get("play") == "1" and step < self.run.last,
            pace_ms=int(fields.get("pace", DEFAULT_PACE_MS)),
            own_lines=self._own_lines,
        )
        return render("stage.html", view=view, in_browser=True)
