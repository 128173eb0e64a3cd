"""The playground: a simulation of a queue system that the visitor describes."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from flask import Blueprint, Response, jsonify, make_response, redirect, render_template, request
from flask.typing import ResponseReturnValue

from lessons.authoring import params
from webapp.http import sse
from webapp.http.errors import handle_bad_request
from webapp.http.exceptions import BadRequestError
from webapp.http.urls import link
from webapp.http.validation import validate_choice, validate_query
from webapp.playground import export
from webapp.playground.fields import BASICS, GROUPS
from webapp.playground.presets import EXAMPLES, PRESETS, switch_preset
from webapp.playground.rendering import PlaygroundView, render, view_of
from webapp.playground.settings_parser import Setup, default_texts, parse_setup
from webapp.runs.query import PLAYBACK_FIELDS, parse_playback_options, parse_position
from webapp.runs.responses import choose_template
from webapp.stage import templating
from webapp.stage.svg import LAYOUTS
from webapp.stage.view_state import build_url

bp = Blueprint("playground", __name__, url_prefix="/playground")


@bp.get("")
def page() -> Response:
    """Show the settings and the run, by default at its last step. Other views and htmx get only the stage."""
    view = _parse_view()
    html = render_template(
        choose_template("playground/page.html", view),
        view=view,
        stage=render("stage.html", view=view),
        title="Playground",
        stylesheet="css/playground.css",
        **_form_context(view.run_query),
    )
    response = make_response(html)
    response.vary.add("HX-Request")
    return response


@bp.get("/apply")
def apply() -> ResponseReturnValue:
    """Redirect the settings form, which sends every field, to the shortest URL for its run."""
    return redirect(build_url(link("/playground"), _parse_setup("use_preset").query) + "#stage", 303)


@bp.get("/run.txt")
def text() -> Response:
    with_steps = validate_choice("steps", ("0", "1")) == "1"
    view = _parse_view("steps")
    return Response("".join(export.text_lines(view.result, view.setup.preset, with_steps)), mimetype="text/plain")


@bp.get("/run.json")
def data() -> Response:
    view = _parse_view()
    return jsonify(export.as_data(view.setup, view.result))


@bp.get("/stream")
def stream() -> Response:
    """Play a run from `step`. Each event updates the diagram, the charts and the log, and the last redraws it all."""
    view = _parse_view("layout")
    layout = validate_choice("layout", LAYOUTS)
    end = view.end_of_playback

    def render_step(number: int) -> str:
        if number < end:
            return render("_step_event.html", view=view.at(number), layouts=(layout,) if layout else LAYOUTS)
        stage = render("stage.html", view=view.at(number, playing=False, stop_at=None))
        return templating.render("_final_event.html", stage=stage)

    pace_ms = view.pace_ms if view.result.detailed else view.pace_ms // 5  # Samples need less reading than events.
    return sse.play(view.step, range(1, end + 1), pace_ms, render_step)


@bp.errorhandler(params.ValidationError)
def invalid_settings(error: params.ValidationError) -> ResponseReturnValue:
    """Show the problems in the settings form, with everything that was typed."""
    context = _form_context(request.args)
    return handle_bad_request(BadRequestError(error.problems, "Invalid settings", "playground/page.html", context))


def _parse_setup(*extra: str) -> Setup:
    """Return the run that the query describes, or the first example if it has no settings."""
    validate_query(dict.fromkeys(request.args, ()))
    given = {name: text for name, text in request.args.items() if name not in (*PLAYBACK_FIELDS, *extra)}
    if "use_preset" in extra and "use_preset" in request.args:
        given = switch_preset(given, request.args["use_preset"])
    return parse_setup(given or EXAMPLES[0].settings)


def _parse_view(*extra: str) -> PlaygroundView:
    setup = _parse_setup(*extra)
    problems: list[params.FieldError] = []
    options = parse_playback_options(request.args, problems)
    if problems:
        raise BadRequestError(problems)
    view = view_of(setup, **options)
    if view.playing and "step" not in request.args:
        view = view.at(1)
    return replace(view, **parse_position(view, request.args, {}))


def _form_context(given: Mapping[str, str]) -> dict[str, Any]:
    preset = given.get("preset", "") if given.get("preset") in PRESETS else ""
    defaults = default_texts(preset)
    texts = {name: given.get(name, default) for name, default in defaults.items()}
    changed = {name for name, text in texts.items() if text and text != defaults[name]}
    return {
        "basics": BASICS,
        "groups": GROUPS,
        "presets": PRESETS,
        "preset": preset,
        "texts": texts,
        "changed": changed,
    }
