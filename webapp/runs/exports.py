"""Responses that send a run as text or as JSON."""

import json
from collections.abc import Iterator
from itertools import islice

from flask import Response, jsonify, request
from werkzeug.exceptions import BadRequest

from lessons.authoring.scenario import Run
from webapp.http.limits import take_turn
from webapp.http.rate_limit import client_network
from webapp.http.validation import validate_choice
from webapp.stage import export
from webapp.stage.view_state import MAX_EXPORT_STEPS, ViewState

EXPORT_STEPS_PER_TURN = 50


def send_text(view: ViewState) -> Response:
    """Return the program's output. If the request has `steps=1`, include every step's caption."""
    with_steps = validate_choice("steps", ("0", "1")) == "1"
    if with_steps:
        _check_export_size(view)
    return _send_in_turns(export.text_lines(view.run, with_steps), "text/plain")


def send_json(view: ViewState) -> Response:
    """Return the whole run, or if the request has a `step`, that step with the state and the outcome so far."""
    if "step" not in request.args:
        _check_export_size(view)
        return _send_in_turns(_json_chunks(view.run), "application/json")
    step, changes = next(view.run.recording.changes(view.step - 1))
    data = export.step_data(view.run, step, changes)
    outcome = {"status": view.outcome.status, "label": view.outcome.label}
    return jsonify({**data, "outcome": outcome, "state": export.state_data(view.moment.state)})


def _json_chunks(run: Run) -> Iterator[str]:
    """Yield the run's JSON one step at a time, so that a long run is never held in memory as text."""
    yield "{"
    for key, value in export.summary(run).items():
        yield f'"{key}": {json.dumps(value, ensure_ascii=False)}, '
    yield '"steps": [\n'
    for step, changes in run.recording.changes():
        ending = ",\n" if step.number < run.last else "\n]}\n"
        yield json.dumps(export.step_data(run, step, changes), ensure_ascii=False, default=str) + ending


def _check_export_size(view: ViewState) -> None:
    if view.is_too_long_to_export:
        raise BadRequest(
            f"This run has {view.last:,} steps, and at most {MAX_EXPORT_STEPS:,} can be exported. "
            "Use fewer jobs, or print the steps on your own machine with `queue-lab run --steps`."
        )


def _send_in_turns(chunks: Iterator[str], mimetype: str) -> Response:
    """Stream an export, and let other requests run while it's being written."""
    line = (client_network(request), "exports")  # The line that this export waits in. See webapp.http.limits.

    def generate() -> Iterator[str]:
        while batch := list(islice(chunks, EXPORT_STEPS_PER_TURN)):
            yield "".join(batch)
            take_turn(line)

    return Response(generate(), mimetype=mimetype)
