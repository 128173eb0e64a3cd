"""The stage on the "Build it" page. This module only runs in the learner's browser, under Pyodide."""

from collections.abc import Mapping
from dataclasses import dataclass

from lessons.authoring.scenario import Run
from webapp.stage.edited_run import parse_view
from webapp.stage.templating import render
from webapp.stage.view_state import ViewState


@dataclass(frozen=True, kw_only=True)
class BuildView(ViewState):
    """A view whose links stay on the same round."""

    round: int

    @property
    def run_query(self) -> Mapping[str, str]:
        return {"round": str(self.round)}


@dataclass(frozen=True)
class CheckedRun:
    """The run that a check of a round ended with. `root` is the path prefix that the app is served under."""

    run: Run
    round: int
    root: str

    def render(self, query: str) -> str:
        """Return the stage's HTML for a query string such as "step=fault&play=1"."""
        view = parse_view(BuildView, self.run, query, root=self.root, round=self.round)
        return render("stage.html", view=view, editing=True)
