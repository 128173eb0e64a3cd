"""Stream a recorded run to the browser, as one server-sent event of HTML for each step that Play stops at.

The program has already finished on its manual clock. This module decides what each event shows, and `webapp.http.sse`
spaces the events out in real time.
"""

from collections.abc import Callable

from flask import Response, copy_current_request_context

from webapp.http import sse
from webapp.http.validation import validate_choice
from webapp.stage.svg import LAYOUTS
from webapp.stage.templating import render, render_path
from webapp.stage.view_state import Playback

MAX_HELD_STEPS = 1_000


def stream_run(load_view: Callable[[], Playback], step_template: str, stage_template: str) -> Response:
    """Stream a run from the view's step. Each event renders `step_template`, and the last redraws the whole stage.

    `load_view` parses the request, and must accept the `layout` field. Both templates are paths in templates/.
    """
    layout = validate_choice("layout", LAYOUTS)
    layouts = (layout,) if layout else LAYOUTS
    view = load_view()
    end = view.end_of_playback
    # The cache can't free a run while a view refers to it, and a stream can stay open for minutes. So the stream
    # holds on to the view only if the run is small. It looks a large run up again for every event.
    small_view = view if view.recorded_steps <= MAX_HELD_STEPS else None
    reload_view = copy_current_request_context(load_view)

    def render_event(number: int) -> str:
        view = small_view or reload_view()
        if number < end:
            return render_path(step_template, view=view.at(number), start=view.step, layouts=layouts)
        paused = view.at(number, playing=False, stop_at=None)
        return render("_final_event.html", view=paused, stage=render_path(stage_template, view=paused))

    return sse.send_paced(view.step, view.play_stops, view.first_duration_ms, render_event, view.durations_ms)
