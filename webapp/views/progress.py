"""Save, show, export, import and delete a learner's progress."""

import re
from dataclasses import replace

from flask import Blueprint, Response, jsonify, make_response, redirect, render_template, request, url_for
from werkzeug.exceptions import RequestEntityTooLarge

from lessons.authoring import params
from lessons.authoring.address import Address
from lessons.catalog import contents
from webapp.content.navigation import next_page
from webapp.db import DatabaseUnavailable
from webapp.db.extension import get_database
from webapp.db.rate_limit import SharedRateLimit
from webapp.http import errors
from webapp.http.exceptions import BadRequestError, NotFoundError
from webapp.http.rate_limit import client_network
from webapp.http.urls import link, without_root
from webapp.http.validation import validate_form, validate_query
from webapp.learners import curriculum, editors, identity, outbox, places
from webapp.learners.code_copies import CodeCopy
from webapp.learners.export import (
    EXPECTED_FILE,
    MAX_FILE_BYTES,
    ParsedFile,
    export_code,
    export_progress,
    invalid_field,
    parse_export,
)
from webapp.learners.models import Progress, now
from webapp.learners.repository import MAX_ATTEMPTS, Learner, TooManyAttempts, delete_learner
from webapp.learners.summary import progress_context
from webapp.runs.query import find_chapter, find_scenario, parse_view_url
from webapp.stage.your_turn import goal_report

MAX_REQUEST_BYTES = MAX_FILE_BYTES + 10_000  # The largest import, plus the multipart headers.
IMPORTS_PER_LEARNER = SharedRateLimit("imports", period_s=3600, per_client=20)
# Saved code counts too, by the bytes that it adds.
IMPORTED_BYTES = SharedRateLimit("imported files", period_s=3600, per_client=100_000_000, total=400_000_000)
MIN_IMPORT_COST_BYTES = 10_000  # Small files count as this much against IMPORTED_BYTES.
# While the database is down, the error page for a live class reloads itself, so that the class resumes on its own.
LIVE_ENDPOINTS = ("instructor.show", "student.show")
# What an import reports: entries skipped, answers that differed, files of code added or set aside, and new passes.
COUNTS = ("skipped", "differed", "added", "aside", "passes")

bp = Blueprint("progress", __name__)
bp.after_request(identity.private)
bp.add_app_template_global(identity.owner, "save_owner")
bp.add_app_template_global(editors.describe_for_page, "describe_editor")
bp.add_app_template_global(editors.describe_task, "describe_task")
bp.add_app_template_global(lambda: export_progress(Progress()), "export_without_progress")


@bp.app_errorhandler(DatabaseUnavailable)
def database_unavailable(error: DatabaseUnavailable) -> Response:
    if request.method == "GET":
        title = "Temporarily unavailable"
        outcome = "this page can't be loaded"
    elif request.endpoint == "progress.delete":
        title = "Not deleted"
        outcome = "your progress was not deleted"
        if request.form.get("code") == "deleted":
            outcome += ". Only the code in this browser was"
    else:
        title = "Not saved"
        outcome = "your change was not saved"
    message = f"The server can't reach its database, so {outcome}. The lessons still work. Try again in a moment."
    if outbox.is_save():
        return jsonify(saved=False, message=message)  # A 503 would log a console error on every page.
    if request.method != "GET":
        return identity.private(errors.error_response(503, title, message))
    response = errors.error_response(503, title, message, context={"can_retry": True})
    if request.endpoint in LIVE_ENDPOINTS:
        response.headers["Refresh"] = "5"
    return identity.private(response)


@bp.before_app_request
def check_owner_of_save() -> None:
    if outbox.is_save():
        outbox.check_owner(identity.token())


@bp.get("/progress")
def page() -> str:
    validate_query({"imported": ("1",), "deleted": ("1",), "code": ("kept", "left-out")} | dict.fromkeys(COUNTS, ()))
    counts = {name: _parse_count(name) for name in COUNTS}
    return render_template("progress/index.html", **progress_context(), counts=counts)


@bp.post("/progress/place/<slug>")
def save_place(slug: str) -> Response:
    return _record_visit(slug, finished=False)


@bp.post("/progress/read/<slug>")
def mark_read(slug: str) -> Response:
    return _record_visit(slug, finished=True)


@bp.post("/progress/solved/<name>")
def mark_solved(name: str) -> Response:
    if name not in curriculum.exercise_titles():
        raise NotFoundError(f'There is no exercise "{params.truncate(name)}".')
    validate_form()
    learner, _ = identity.write(lambda learner: learner.mark_exercise_solved(name))
    return _saved(learner, url_for(".page"))


@bp.post("/progress/code")
def save_code() -> Response:
    """Save the form's `text` as a copy of an editor's code or as a pass, or its `reset` to the starting code."""
    validate_query({"editor": ()})
    copy = _parse_code_copy()
    return identity.confirm(editors.save(request.args.get("editor", ""), copy, IMPORTED_BYTES))


@bp.get("/progress/export.json")
def export() -> Response:
    data = export_progress(identity.read(Learner.progress) or Progress())
    if code := identity.read(lambda learner: learner.code.by_editor()):
        data["code"] = export_code(code, identity.owner())
    response = jsonify(data)
    response.headers["Content-Disposition"] = 'attachment; filename="queue-lab-progress.json"'
    return response


@bp.post("/progress/import")
def import_file() -> Response:
    progress, skipped, has_code = _parse_upload()
    if progress.place and not places.describe_place(progress.place):
        progress = replace(progress, place=None)  # The chapter no longer exists.

    def merge(learner: Learner) -> int:
        for name, saved in learner.predictions().items():
            if name in progress.predictions and not curriculum.judge_prediction(name, saved.answer):
                learner.delete_prediction(name)  # It is no longer an option, so the page shows no answer.
        return learner.merge(progress)

    try:
        learner, differed = identity.write(merge)
    except TooManyAttempts:
        allowed = f"at most {MAX_ATTEMPTS} attempts, including those already saved"
        raise _import_failed(invalid_field("quiz", allowed)) from None
    code = "left-out" if has_code else None
    url = url_for(".page", imported=1, skipped=skipped or None, differed=differed or None, code=code)
    return identity.remember(_see_other(url), learner)


@bp.get("/progress/delete")
def confirm_delete() -> str:
    return render_template("progress/delete.html")


@bp.post("/progress/delete")
def delete() -> Response:
    """Delete the saved progress. The form's `code` is "deleted" if the page's script has deleted the drafts."""
    if token := identity.token():
        delete_learner(get_database(), token)
    code = None if request.form.get("code") == "deleted" else "kept"
    return identity.forget(_see_other(url_for(".page", deleted=1, code=code)))


def _parse_count(name: str) -> int:
    text = request.args.get(name, "0")
    if not re.fullmatch(r"[0-9]{1,6}", text):
        raise BadRequestError([params.invalid_value(name, text, "an integer from 0 to 999999")])
    return int(text)


def _parse_code_copy() -> CodeCopy:
    validate_form("id", "text", "reset")
    copy_id = request.form.get("id", "")
    if not re.fullmatch(r"[0-9-]{1,40}", copy_id):
        raise BadRequestError([params.invalid_value("id", copy_id, "1 to 40 digits or hyphens")])
    if ("text" in request.form) == ("reset" in request.form):
        reason = "must be given, or else reset, but not both"
        raise BadRequestError([params.invalid_value("text", "", "the editor's code", reason=reason)])
    return CodeCopy(copy_id, request.form.get("text"), outbox.made_at_ms(), now())


def _record_visit(slug: str, finished: bool) -> Response:
    """Save the form's `place`, and the goals reached there unless its `goals` is "skip"."""
    if slug not in curriculum.chapter_titles():
        raise NotFoundError(f'There is no chapter "{params.truncate(slug)}".')
    validate_form("place", "goals")
    skip = request.form.get("goals")
    if skip not in (None, "skip"):
        raise BadRequestError([params.invalid_value("goals", skip, '"skip", or left out')])
    url = request.form.get("place") or f"/{slug}"
    place = without_root(url)
    if not places.is_in_chapter(place, slug):
        raise BadRequestError([params.invalid_value("place", place, f"a URL in this chapter, such as /{slug}?step=3")])
    place = places.drop_unknown_fields(place, slug)
    goals = [] if skip else _goals_reached_at(place)

    def update(learner: Learner) -> None:
        learner.save_place(place, outbox.made_at_ms())
        if finished:
            learner.mark_chapter_read(slug)
        for goal_id in goals:
            learner.mark_goal_reached(goal_id)

    learner, _ = identity.write(update)
    if not finished:
        return _saved(learner, link(place))
    following = next_page(contents.chapter(slug))
    next_url = link(following.url) if following else url_for(".page")
    return _saved(learner, next_url)


def _goals_reached_at(url: str) -> list[str]:
    """Return the IDs of the goals reached at a URL.

    The server judges the run that the URL describes, so a browser can't claim a goal that it didn't reach.
    """
    try:
        scenario = find_scenario(Address.parse(url).slug)
        chapter = find_chapter(scenario.chapter_slug)
        if not any(scene.goals and scene.scenario is scenario for scene in chapter.scenes):
            return []
        return [goal.id for goal in goal_report(parse_view_url(url)).reached]
    except (BadRequestError, NotFoundError):
        return []


def _parse_upload() -> ParsedFile:
    """Check the uploaded file's size and the rate limits, and return what `parse_export` reads from the file."""
    too_large = invalid_field("file", f"at most {MAX_FILE_BYTES:,} bytes")
    try:
        size = len(request.get_data())
    except RequestEntityTooLarge:
        raise _import_failed(too_large, 413) from None
    if token := identity.token():
        identity.enforce_limit(IMPORTS_PER_LEARNER, token)
    identity.enforce_limit(IMPORTED_BYTES, client_network(request), max(size, MIN_IMPORT_COST_BYTES))
    file = request.files.get("file")
    if not file:
        raise _import_failed(invalid_field("file", EXPECTED_FILE))
    content = file.read()
    if len(content) > MAX_FILE_BYTES:
        raise _import_failed(too_large, 413)
    try:
        return parse_export(content)
    except params.ValidationError as error:
        raise _import_failed(error) from None


def _import_failed(error: params.ValidationError, status: int = 400) -> BadRequestError:
    context = {**progress_context(), "problem": str(error)}
    return BadRequestError(error.problems, "Import failed", "progress/index.html", context, status)


def _saved(learner: Learner, next_url: str) -> Response:
    """Confirm a write: with JSON for a script, and with a redirect for a plain form."""
    return identity.confirm(learner) if _is_fetch() else identity.remember(_see_other(next_url), learner)


def _see_other(url: str) -> Response:
    return make_response(redirect(url, 303))


def _is_fetch() -> bool:
    """Return whether a script sent the request, as opposed to a link or a plain form."""
    mode = request.headers.get("Sec-Fetch-Mode", "navigate")
    return mode != "navigate" or request.accept_mimetypes.best == "application/json"
