"""The playground: a simulation of a queue system that the visitor describes."""

from collections.abc import Mapping
from dataclasses import replace

from flask import Blueprint, Response, jsonify, make_response, redirect, render_template, request
from flask.typing import ResponseReturnValue

from lessons.authoring import params
from lessons.authoring.address import PLAYBACK_FIELDS, build_url
from lessons.extras.playground import export
from lessons.extras.playground.examples import CHAPTER_SETTINGS, OPENING_QUERY
from lessons.extras.playground.fields import FIELDS
from lessons.extras.playground.form import build_form
from lessons.extras.playground.settings_parser import Setup, parse_setup, switch_preset
from webapp.extras.playground.rendering import PlaygroundView, render, view_of
from webapp.http import sse
from webapp.http.errors import handle_bad_request
from webapp.http.exceptions import BadRequestError
from webapp.http.urls import link
from webapp.http.validation import ignore_unrelated_fields, validate_choice, validate_query
from webapp.runs.query import parse_playback_options, parse_position
from webapp.runs.responses import choose_template
from webapp.stage import templating
from webapp.stage.svg import LAYOUTS

bp = Blueprint("playground", __name__, url_prefix="/playground")


@bp.get("")
def page() -> Response:
    """Show the settings and the run, by default at its last step. Other views and htmx get only the stage."""
    view = _parse_view()
    html = render_template(
        choose_template("extras/playground/page.html", view),
        view=view,
        stage=render("stage.html", view=view),
        form=build_form(view.run_query, view.setup.texts),
        title="Playground",
        stylesheet="css/extras/playground.css",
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
    lines = export.text_lines(view.setup, view.result, with_steps)
    return Response("".join(lines), mimetype="text/plain")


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

    # A run that isn't recorded in detail has less to read at each step, so it plays faster.
    pace_ms = view.pace_ms if view.result.detailed else view.pace_ms // 5
    return sse.send_paced(view.step, range(1, end + 1), pace_ms, render_step)


@bp.app_template_global()
def find_playground_settings(chapter_slug: str) -> Mapping[str, str] | None:
    """Return the settings for a chapter's link to the playground, if it has one."""
    return CHAPTER_SETTINGS.get(chapter_slug)


@bp.errorhandler(params.ValidationError)
def invalid_settings(error: params.ValidationError) -> ResponseReturnValue:
    """Show the problems in the settings form, with everything that was typed."""
    context = {"form": build_form(_given_settings("use_preset"))}
    return handle_bad_request(
        BadRequestError(error.problems, "Invalid settings", "extras/playground/page.html", context)
    )


def _given_settings(*extra: str) -> dict[str, str]:
    """Return the settings in the query, moved to the preset that the form's buttons ask for, if any."""
    given = {name: text for name, text in request.args.items() if name not in (*PLAYBACK_FIELDS, *extra)}
    if "use_preset" in extra and "use_preset" in request.args:
        return switch_preset(given, request.args["use_preset"])
    if "use_preset" in extra:
        given.pop("dropped", None)  # After Run, the settings are the reader's own.
    return given


def _parse_setup(*extra: str) -> Setup:
    """Return the run that the query describes, or the opening example if it has no settings."""
    ignore_unrelated_fields({*FIELDS, "preset", "example", "keep", "dropped", *PLAYBACK_FIELDS, *extra})
    validate_query(dict.fromkeys(request.args, ()))  # Any name is allowed here, because `parse_setup` checks them.
    return parse_setup(_given_settings(*extra) or OPENING_QUERY)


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
