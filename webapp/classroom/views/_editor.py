"""The plan editor. A request that sends a plan and fails also gets the editor, so that the plan's text isn't lost."""

import secrets
from contextlib import suppress
from typing import Any

from flask import abort, g, redirect, request, url_for
from werkzeug import Response
from werkzeug.exceptions import Forbidden, ServiceUnavailable, TooManyRequests

from lessons.authoring import params
from webapp.classroom import limits
from webapp.classroom.access import auth
from webapp.classroom.library import deck_files, plan_library, plan_owners
from webapp.classroom.library.editing.preview import passes_the_end, render_preview
from webapp.classroom.library.images import hidden_images, image_lookup, pdf_lookup
from webapp.classroom.library.repository.saved_plans import SavedPlan, StalePlanError
from webapp.classroom.plans import lesson_plans, poll_questions
from webapp.classroom.plans.models import Plan
from webapp.classroom.rooms import class_updates
from webapp.db import DatabaseUnavailable
from webapp.http.errors import error_response
from webapp.http.exceptions import BadRequestError

TEMPLATE = "classroom/editor.html"
SAVED_PLAN = f"/<string(length={plan_library.ID_LENGTH}):plan_id>"
EDITOR_FIELDS = ("plan", "version", "page_secret", "digest")


def build_context(plan: SavedPlan) -> dict[str, Any]:
    """Return the context of the editor's template.

    Parsing a plan records its runs, which can be slow. So only a signed-in instructor gets the title and the preview.
    """
    context = {
        "plan": plan,
        "plan_title": "Your plan",
        "editor_url": _editor_url(plan),
        "new_plan_url": url_for("plans.save", plan_id=plan_owners.derive_ids(ensure_page_secret()).copy),
        "page_secret": ensure_page_secret(),
        "digest": digest(plan.text),
        "quiz_names": poll_questions.list_quiz_names(),
        "plan_limits": limits,
    }
    if auth.may_teach():
        summary = lesson_plans.summarize(plan.text)
        context["plan_title"] = summary.title
        with suppress(DatabaseUnavailable):
            context["belongs_to_another"] = plan_owners.belongs_to_another(plan.id)
            context["classes"] = class_updates.list_classes(plan.id, summary.title)
        try:
            context["preview"] = render_preview(plan.text, *list_image_sources(plan.id))
        except (ServiceUnavailable, TooManyRequests) as error:  # The instructor must still be able to reach the text.
            context["preview"] = f"There is no preview right now. {error.description}"
    return context


def ensure_page_secret() -> str:
    """Return the form's `page_secret`, or else one for the page that this request returns. See `plan_owners`."""
    return str(g.setdefault("page_secret", request.form.get("page_secret") or secrets.token_hex(16)))


def create_draft(text: str) -> SavedPlan:
    """Return an unsaved plan for the editor page that this request returns."""
    return plan_library.create_draft(text, ensure_page_secret())


def digest(text: str) -> str:
    """Return what a form sends along with its text, to show whether that has been edited since it was last saved."""
    return auth.hash_token(text)


def is_edited(text: str) -> bool:
    """Return whether the form's text differs from what its page opened or last saved."""
    return request.form.get("digest") != digest(text)


def read_text() -> str:
    """Return the form's `plan`."""
    return deck_files.normalize_text(request.form.get("plan", ""))


def list_image_sources(plan_id: str) -> tuple[str, str]:
    """Return the names of the plans whose images the editor's text can use: its own, and the one it's a `copy` of."""
    return plan_id, request.args.get("copy", "")


def _editor_url(plan: SavedPlan) -> str:
    """Return a URL that opens the editor again. A plan has no URL of its own until it is saved."""
    if plan.is_saved:
        return url_for("plans.edit", plan_id=plan.id)
    return url_for("plans.new", copy=request.args.get("copy"))


def parse_or_show_editor(plan: SavedPlan, name: str = "") -> Plan:
    """Parse a plan, or the text of the one called `name`. Raises BadRequestError, whose page is the editor."""
    if name == plan_library.FILE_PLAN and image_lookup.list_pdf_sources(plan.text):
        _require_whole_ranges(plan.text)
    try:
        return pdf_lookup.parse(plan.text, name or plan.id)
    except params.ValidationError as error:
        page = build_context(plan) | {"is_saved": plan.is_saved}
        raise BadRequestError(error.problems, "This plan has mistakes", TEMPLATE, page) from None


def _require_whole_ranges(text: str) -> None:
    """Lead to a copy of the --plan file if its PDF has lost pages, because an answer may now come before its vote."""
    if not passes_the_end(lesson_plans.review(text, pdf_lookup.find(text, plan_library.FILE_PLAN))):
        return
    if request.accept_mimetypes.best != "application/json":
        abort(redirect(url_for("plans.new", copy=plan_library.FILE_PLAN), 303))
    message = "A range in the plan goes past the end of its PDF. Check the plan's page numbers"
    raise BadRequestError([params.FieldError("name", plan_library.FILE_PLAN, message, "a plan that fits its PDF")])


def save_or_show_editor(plan: SavedPlan) -> SavedPlan:
    """Store a plan and return it as stored. If that fails, the response is the editor with the plan's text in it."""
    if len(plan.text) > limits.MAX_CHARACTERS:
        abort(_not_saved(plan, 400, f"A plan can have at most {limits.MAX_CHARACTERS:,} characters"))
    try:
        plan_library.require_instructor()
        image_ids = image_lookup.find_for_text(plan.text, *list_image_sources(plan.id))
        if image_lookup.count_bytes(image_ids.values()) > limits.MAX_DECK_BYTES:
            size = deck_files.format_size(limits.MAX_DECK_BYTES)
            abort(_not_saved(plan, 400, f"A plan can have at most {size} of images"))
        return plan_library.save(
            plan,
            hidden_images.add_stored(image_ids, plan.text, *list_image_sources(plan.id)),
            is_new=request.form.get("version") == "0" or not plan.is_saved,
            is_edited=is_edited(plan.text),
            page_secret=request.form.get("page_secret", ""),
            may_replace="replace" in request.form,
        )
    except Forbidden:
        reason = "Only instructors can save plans. Sign in on the Teach page in another tab, then save again here"
        abort(_not_saved(plan, 403, reason))
    except DatabaseUnavailable:
        abort(_not_saved(plan, 503, "The server can't reach its database. Try again in a moment"))
    except StalePlanError as error:
        reason = "It has been changed in another window" if error.version else "It has been deleted"
        abort(_not_saved(plan, 409, reason, saved_version=error.version))


def _not_saved(plan: SavedPlan, status: int, reason: str, saved_version: int | None = None) -> Response:
    """Return an error whose page is the editor. In a conflict, `saved_version` is the plan's, or 0 once deleted."""
    problem = params.FieldError("plan", "", f"The plan wasn't saved. {reason}", "the text of a plan")
    data = {"problems": [problem.to_dict()], "saved_version": saved_version}
    page = build_context(plan) | {"save_problem": problem, "saved_version": saved_version}
    return error_response(status, "Not saved", problem.message, data, TEMPLATE, page)
