"""Edit and run: change a scenario's program and run it in the browser. Edited code never reaches the server."""

from typing import Any

from flask import Blueprint, Response, jsonify, make_response, render_template, request

from lessons.authoring import params
from lessons.catalog import contents, excerpts
from lessons.catalog.contents import Chapter
from webapp.http.exceptions import BadRequestError
from webapp.http.validation import validate_choice, validate_query
from webapp.runs.query import find_scenario, get_run, parse_view_query, view_at
from webapp.stage.edited_run import EditorView, summarize
from webapp.stage.templating import render
from webapp.stage.view_state import ViewState

bp = Blueprint("editor", __name__)


@bp.get("/<scenario:path>/edit")
def edit(path: str) -> Response:
    """Show the editor beside the original run. An htmx request gets only the stage."""
    scenario = find_scenario(path)
    chapter = contents.chapter(scenario.chapter_slug)
    file = validate_choice("file", _editable_files(chapter))
    try:
        view = parse_view_query(path, extra=("file",))
    except BadRequestError as error:
        view = view_at(get_run(scenario, scenario.Params()), tab="settings")
        page = _page(chapter, view, file, problems=error.problems, typed=request.args)
        raise BadRequestError(error.problems, error.title, *page) from None
    template, context = _page(chapter, view, file)
    response = make_response(render_template(template, **context))
    response.vary.add("HX-Request")
    return response


@bp.get("/<scenario:path>/edit/files.json")
def files(path: str) -> Response:
    """Serve the chapter's modules and the editable files as `{path: source}`, with paths relative to `lessons/`."""
    validate_query({})
    chapter = contents.chapter(find_scenario(path).chapter_slug)
    modules = [name for name in excerpts.list_modules(chapter.folder) if not name.endswith("/questions.py")]
    return jsonify({name: excerpts.read_source(name) for name in (*modules, *_editable_files(chapter))})


@bp.get("/<scenario:path>/edit/original.json")
def original(path: str) -> Response:
    """Describe the original run, so that the browser can repeat it with edited code and compare the two."""
    run = parse_view_query(path).run
    folder = contents.chapter(run.scenario.chapter_slug).folder
    return jsonify(
        module=f"lessons.{folder.replace('/', '.')}.scenarios",
        name=run.scenario.name,
        slug=run.scenario.slug,
        settings=params.to_query(run.params),
        steps=summarize(run),
    )


def _editable_files(chapter: Chapter) -> tuple[str, ...]:
    reference = [name for name in excerpts.list_modules("reference") if not name.endswith("/__init__.py")]
    return (f"{chapter.folder}/programs.py", *reference)


def _page(chapter: Chapter, source: ViewState, file: str, **stage_context: Any) -> tuple[str, dict[str, Any]]:
    """Return the template for a view of the original run, and its context."""
    view = EditorView(
        run=source.run,
        step=source.step,
        tab=source.tab,
        playing=source.playing,
        pace_ms=source.pace_ms,
        root=source.root,
    )
    stage = render("editor.html", view=view, **stage_context)
    if "HX-Request" in request.headers:
        return "chapters/_stage_only.html", {"stage": stage}
    names = _editable_files(chapter)
    shown = file or names[0]
    editor = {"names": names, "shown": shown, "text": excerpts.read_source(shown), "query": view.run_query}
    return "chapters/edit.html", {"chapter": chapter, "view": view, "stage": stage, **editor}
