"""The edits that the editor's script asks for. Nothing here saves a plan."""

from functools import partial
from typing import Any

from flask import Blueprint, render_template, request

from webapp.classroom.library import plan_library
from webapp.classroom.library.editing import deletions, explained_pages, image_edits, page_edits, run_edits, slide_edits
from webapp.classroom.library.editing.slide_edits import Change, Draft, Edit, EditError
from webapp.classroom.library.images import pdf_lookup
from webapp.classroom.limits import MAX_SLIDES
from webapp.classroom.views import _editor
from webapp.classroom.views._forms import allow_plan_text, read_choice, read_integer
from webapp.http.validation import validate_form
from webapp.learners import identity

bp = Blueprint("editor_buttons", __name__, url_prefix="/teach/plans")
bp.before_request(allow_plan_text)
bp.before_request(plan_library.require_instructor)
bp.after_request(identity.private)

ADDITIONS = (*slide_edits.TEMPLATES, "page-question", "note", "run", "address", "image", "screenshot")
ARRANGEMENTS = ("delete", "leave-out", "put-back", "move")


@bp.get("/runs")
def list_runs() -> str:
    """Return the list in the editor's dialog for adding a run."""
    return render_template("classroom/_run_list.html", chapters=run_edits.list_runs())


@bp.post("/edit")
def edit() -> dict[str, Any] | tuple[dict[str, str], int]:
    """Return the edit that would `add` something to the text in `plan`, at the `cursor` or `after` a slide.

    Instead of `add`, `arrange` is "delete" or one of `page_edits`, for the slide `after` and a `page`.
    Offsets count UTF-16 code units, as JavaScript does. The query names the plan, as it does for the preview.
    """
    validate_form("plan", "add", "cursor", "after", "run", "name", "path", "arrange", "page")
    text = _editor.read_text()
    pdfs = pdf_lookup.find(text, *_editor.list_image_sources(request.args.get("id", "")))
    try:
        find_edit = _find_arrangement if "arrange" in request.form else _find_edit
        return _to_json(find_edit(Draft(text, pdfs)), text)
    except EditError as error:
        return {"message": f"{error}."}, 409


def _find_arrangement(draft: Draft) -> Edit:
    arrangement = read_choice("arrange", ARRANGEMENTS)
    index = read_integer("after", high=len(draft.slides) - 1)
    if arrangement == "delete":
        return explained_pages.press(deletions.delete, draft, index)
    if arrangement == "leave-out":
        return page_edits.leave_out(draft, index)
    arrange = page_edits.move if arrangement == "move" else page_edits.put_back
    return arrange(draft, index, read_integer("page", 1, MAX_SLIDES))


def _find_edit(draft: Draft) -> Edit:
    addition = read_choice("add", ADDITIONS)
    units = read_integer("cursor", default="0")
    offset = len(draft.text.encode("utf-16-le")[: 2 * units].decode("utf-16-le", "ignore"))
    run, name, path = (request.form.get(field, "") for field in ("run", "name", "path"))
    if addition == "address":
        return run_edits.convert_address(draft, offset, run)
    if addition == "image":
        sources = _editor.list_image_sources(request.args.get("id", ""))
        if filled := image_edits.fill_in_missing(draft, offset, name, path, *sources):
            return filled
    if addition in ("image", "screenshot"):
        return image_edits.add_image(draft, offset, name, path)
    at_cursor = draft.find_slide(draft.find_line(offset))
    index = read_integer("after", high=len(draft.slides) - 1, default=str(at_cursor))
    return explained_pages.press(partial(_add_at_slide, addition, run), draft, index)


def _add_at_slide(addition: str, run: str, draft: Draft, index: int) -> Edit:
    if addition == "page-question":
        return slide_edits.add_page_question(draft, index)
    if addition == "note":
        return slide_edits.add_note(draft, index)
    index = draft.skip_explanations(index)
    if addition == "run":
        return run_edits.add_run(draft, index, run)
    return slide_edits.add_slide(draft, index, slide_edits.TEMPLATES[addition])


def _to_json(edit: Edit, text: str) -> dict[str, Any]:
    changes = [_change_to_json(change, text) for change in edit.changes]
    data: dict[str, Any] = {"changes": changes, "placeholder": edit.placeholder, "message": edit.message}
    if offer := edit.offer:
        for change in edit.changes:
            text = change.apply(text)
        data["offer"] = {"message": offer.message, "label": offer.label, "change": _change_to_json(offer.change, text)}
    return data


def _change_to_json(change: Change, text: str) -> dict[str, Any]:
    start, end = (len(text[:offset].encode("utf-16-le")) // 2 for offset in (change.start, change.end))
    return {"start": start, "end": end, "text": change.text, "rest": change.rest}
