"""Uploading and downloading plans and their images."""

import errno
import io
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import PurePosixPath
from typing import IO, NoReturn

from flask import Blueprint, Response, abort, jsonify, redirect, render_template, request, stream_with_context, url_for
from werkzeug.exceptions import RequestEntityTooLarge
from werkzeug.wrappers import Response as BaseResponse

from lessons.authoring import params
from webapp.classroom.access import auth
from webapp.classroom.library import deck_files, disk_space, new_files, pdf_files, plan_library, plan_zips
from webapp.classroom.library.deck_files import DeckFileError, ZipDeck
from webapp.classroom.library.disk_space import DiskFullError
from webapp.classroom.library.images import hidden_images, image_lookup, image_store, pdf_lookup
from webapp.classroom.limits import MAX_DECK_BYTES, MAX_IMAGE_BYTES, MAX_TEXT_BYTES
from webapp.classroom.pictures.models import FORMAT_NAMES, ConversionError, NotAnImageError
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.dialects import indent_marker
from webapp.classroom.slides.pdf_replacement import AnswerError, Answers, Replacement
from webapp.classroom.slides.pdf_stops import RangeError
from webapp.classroom.views import _editor
from webapp.classroom.views._forms import allow_plan_text, read_choice, refuse_abandoned_write, respond
from webapp.http.downloads import attach, make_file_stem
from webapp.http.errors import error_response
from webapp.http.exceptions import BadRequestError
from webapp.http.limits import allow_large_body
from webapp.http.validation import validate_form
from webapp.learners import identity

# Unlike the other blueprints, this one doesn't read a request's body before it knows who is sending it.
bp = Blueprint("plan_files", __name__, url_prefix="/teach/plans")
bp.after_request(identity.private)

SPARE_BYTES = 4 * 2**20  # For the form's headers, a zip's own records and the plan's text.
TEMPLATE = "classroom/upload.html"


@bp.app_template_global()
def upload_limits() -> dict[str, int | str]:
    return {
        "request_bytes": MAX_DECK_BYTES + SPARE_BYTES,
        "deck": deck_files.format_size(MAX_DECK_BYTES),
        "image_bytes": MAX_IMAGE_BYTES,
        "image": deck_files.format_size(MAX_IMAGE_BYTES),
    }


@bp.errorhandler(DiskFullError)
def explain_full_disk(error: DiskFullError) -> Response:
    return _explain("file", error.description.removesuffix("."), "a file that leaves room for classes", error.code)


@bp.post("/upload")
@image_store.all_or_nothing()
def upload() -> BaseResponse:
    """Save `file` as a new plan. It's a PDF, Markdown, or a zip in which `markdown` names one of several plans.

    If it's unclear what starts a slide, `slides` has to say: "dashes", or "headings" too.
    """
    file = _receive_file(MAX_DECK_BYTES, "markdown", "slides")
    try:
        text, image_ids = _read_upload(file, _read_file_name())
    except (DeckFileError, ConversionError) as error:
        _refuse_file(str(error))
    text = new_files.keep_heading_slides(_settle_slides(text))
    refuse_abandoned_write()
    plan = plan_library.create_draft(text)
    plan_library.save(plan, hidden_images.add_stored(image_lookup.find_for_text(text) | image_ids, text), is_new=True)
    url = url_for("plans.edit", plan_id=plan.id)
    return respond(url, location=url)


@bp.get("/upload")
def return_to_teach() -> BaseResponse:
    """Lead back to the form from a bookmark of its error page."""
    return redirect(url_for("instructor.index", _anchor="upload"))


@bp.post("/upload/image")
def upload_image() -> Response:
    """Store the image in `file` for the plan that the query's `id` names, and return the `path` that shows it."""
    file = _receive_file(MAX_IMAGE_BYTES)
    if pdf_files.is_pdf(file, _read_file_name()):
        _refuse_file("is a PDF, not an image. Upload it on Teach, or press Replace the PDF if this plan has one")
    try:
        return jsonify(path=image_store.store_pasted(file.read(MAX_IMAGE_BYTES + 1), request.args.get("id", "")))
    except ConversionError as error:
        _refuse_file(str(error))
    except NotAnImageError:
        _refuse_file(f"must be an undamaged {FORMAT_NAMES} image")


@bp.post("/upload/pdf")
def compare_pdf() -> Response:
    """Store the PDF in `file`, and return the `questions` to ask before it replaces the one that `pdf` names in `plan`.

    The query names the plan, as it does for the preview.
    """
    file = _receive_file(MAX_DECK_BYTES, "plan", "pdf")
    plan_id = request.args.get("id", "")
    if not (plan_library.is_saved_id(plan_id) and plan_id.isalnum()):
        raise BadRequestError([params.invalid_value("id", plan_id, "the ID of a plan")])
    source = _read_pdf_source()
    try:
        with image_store.all_or_nothing():
            path = _store_draft_pdf(file, _read_file_name(), plan_id)
            replacement = _compare(source, path)
    except (DeckFileError, ConversionError) as error:
        _refuse("file", f"The PDF wasn't replaced. The file {error}", "a PDF within the limits")
    confirm_url = url_for("plan_files.replace_pdf", id=plan_id, copy=request.args.get("copy"))
    context = {"replacement": replacement, "path": path, "confirm_url": confirm_url}
    return jsonify(questions=render_template("classroom/_pdf_questions.html", **context))


@bp.post("/replace-pdf")
def replace_pdf() -> Response:
    """Return the text in `plan` with `new_pdf`, which `compare_pdf` stored, in place of `pdf`. This saves no plan.

    The `Answers` are in `places`, as in "4:5 6:0", and in `show` and `leave_out`, as in "2 7".
    """
    plan_library.require_instructor()
    allow_plan_text()
    validate_form("plan", "pdf", "new_pdf", "places", "show", "leave_out")
    path = request.form.get("new_pdf", "")
    if not (image_lookup.DRAFT_PDF_PATH.fullmatch(path) and deck_files.normalize_path(path) == path):
        raise BadRequestError([params.invalid_value("new_pdf", path, "the path of an uploaded PDF")])
    answers = _read_answers()
    try:
        return jsonify(plan=_compare(_read_pdf_source(), path).write(path, answers))
    except AnswerError as error:
        _refuse(error.field, f"{error}.", "an answer for each page in doubt", old_page=error.old_page)


@bp.get("/<name>/plan.md")
def download_text(name: str) -> Response:
    return _send_plan(plan_library.read_text(name), {})


@bp.get("/<name>/download")
def download(name: str) -> Response:
    """Send a plan as Markdown, or as a zip if it has images."""
    text = plan_library.read_text(name)
    return _send_plan(text, _find_all_images(text, name) if plan_library.is_private(name) else {})


@bp.post("/<name>/download")
def download_draft(name: str) -> Response:
    """Send the text in `plan` like `download`, without saving it."""
    plan_library.require_instructor()
    allow_plan_text()
    validate_form("plan")
    text = _editor.read_text()
    return _send_plan(text, _find_all_images(text, *_editor.list_image_sources(name)))


def _receive_file(max_bytes: int, *fields: str) -> IO[bytes]:
    """Return the form's `file`. Anyone but an instructor, and any body that is too long, is refused unread."""
    if not auth.may_teach():
        _refuse(
            "file", "Only instructors can upload. Sign in on the Teach page first", "a file from an instructor", 403
        )
    allow_large_body(max_bytes + SPARE_BYTES, max_field_bytes=MAX_TEXT_BYTES)
    # The body waits in a temporary file. Replace the PDF's is read anyway, or its script wouldn't get the refusal.
    if "plan" not in fields and (request.content_length or 0) <= max_bytes + SPARE_BYTES:
        disk_space.require_room(request.content_length or 0)
    try:
        validate_form(*fields)
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        raise DiskFullError from error
    except RequestEntityTooLarge:
        _refuse_file(f"must be at most {deck_files.format_size(max_bytes)}", 413)
    return request.files["file"].stream if "file" in request.files else io.BytesIO()


def _read_file_name() -> str:
    return (request.files["file"].filename or "") if "file" in request.files else ""


def _read_upload(file: IO[bytes], name: str) -> tuple[str, dict[str, str]]:
    """Return a file's plan and the IDs of its images, which this stores. Raises DeckFileError and ConversionError."""
    deck_files.refuse_other_format(name)
    if deck_files.is_zip(file):
        return _read_zip(file)
    if pdf_files.is_pdf(file, name):
        return _read_pdf(deck_files.read_in_chunks(file), name)
    return deck_files.read_text(file), {}


def _read_pdf(chunks: Iterator[bytes], name: str) -> tuple[str, dict[str, str]]:
    page_ids = image_store.store_sent_pdf(chunks)
    title = pdf_files.read_title(name)
    path = pdf_files.make_path(title)
    return pdf_files.write_plan(title, path, len(page_ids)), pdf_files.name_pages(path, page_ids)


def _store_draft_pdf(file: IO[bytes], name: str, plan_id: str) -> str:
    deck_files.refuse_other_format(name)
    if not pdf_files.is_pdf(file, name):
        raise DeckFileError("must be a PDF")
    return image_store.store_draft_pdf(deck_files.read_in_chunks(file), name, plan_id)


def _read_pdf_source() -> str:
    return read_choice("pdf", tuple(image_lookup.list_pdf_sources(_editor.read_text())))


def _compare(source: str, new_path: str) -> Replacement:
    plan_names = _editor.list_image_sources(request.args.get("id", ""))
    try:
        return pdf_lookup.compare(_editor.read_text(), source, new_path, *plan_names)
    except RangeError as error:
        _refuse("plan", f"The PDF wasn't replaced. {error}.", "a plan whose ranges fit its PDF")


def _read_answers() -> Answers:
    pairs = (word.split(":") for word in _read_words("places", "[0-9]{1,3}:[0-9]{1,3}", 'pairs such as "4:5 6:0"'))
    show, leave_out = (_read_words(name, "[0-9]{1,3}", 'pages such as "2 7"') for name in ("show", "leave_out"))
    return Answers({int(old): int(new) for old, new in pairs}, set(map(int, show)), set(map(int, leave_out)))


def _read_words(field: str, pattern: str, allowed: str) -> set[str]:
    words = set(request.form.get(field, "").split())
    if not all(map(re.compile(pattern).fullmatch, words)):
        raise BadRequestError([params.invalid_value(field, request.form[field], allowed)])
    return words


def _read_zip(file: IO[bytes]) -> tuple[str, dict[str, str]]:
    deck = ZipDeck(file)
    name = _choose_file(deck)
    if name in deck.slide_tool_names:
        raise DeckFileError(f'has "{params.truncate(name)}", which {deck_files.SAVE_AS_PDF}')
    if pdf_files.is_pdf_path(name):
        try:
            return _read_pdf(deck.read_in_chunks(name), name)
        except ConversionError as error:
            raise DeckFileError(f'has "{params.truncate(name)}", which {error}') from None
    text = deck.read_markdown(name)
    return text, hidden_images.add_from_zip(image_lookup.store_from_zip(deck, name, text), deck, name, text)


def _choose_file(deck: ZipDeck) -> str:
    """Return the name of the file with the slides, or ask for it. A Markdown file may be only a README."""
    names = deck.markdown_names + (deck.pdf_names or deck.slide_tool_names)
    if not names:
        raise DeckFileError("must be a PDF, a Markdown file, or a zip with a Markdown file (.md) or a PDF in it")
    if request.form.get("markdown") in names:
        return request.form["markdown"]
    if len(names) > 1 and not _has_one_clear_plan(deck):
        message = "This zip has several files that could be the plan, so name the one with your slides in markdown"
        _refuse("markdown", message, "one of markdown_names", markdown_names=names)
    return names[0]


def _has_one_clear_plan(deck: ZipDeck) -> bool:
    """Return whether a zip's only Markdown file shows one of its images or PDFs, and isn't a README."""
    with suppress(DeckFileError):
        if len(deck.markdown_names) == 1 and PurePosixPath(name := deck.markdown_names[0]).stem.lower() != "readme":
            paths = image_lookup.list_paths(deck.read_markdown(name))
            return bool(pdf_files.list_files(paths, partial(deck.find, name)))
    return False


def _settle_slides(text: str) -> str:
    """Return the text with a first line that says what starts a slide, if it needs one."""
    if not (question := new_files.ask_what_starts_a_slide(text)):
        return text
    if marker := new_files.MARKERS.get(request.form.get("slides", "")):
        return f"{indent_marker(marker, text)}\n{text}"
    message = f"{question} Answer in slides, with dashes for yes or headings for no"
    _refuse("slides", message, "dashes or headings", slides_question=question, markdown=request.form.get("markdown"))


def _refuse_file(reason: str, status: int = 400) -> NoReturn:
    _refuse("file", f"The file {reason}", "a plan, a zip or an image within the limits", status)


def _refuse(field: str, message: str, allowed: str, status: int = 400, **data: object) -> NoReturn:
    """End the request with an error whose page has the upload form, and leads back to Teach."""
    abort(_explain(field, message, allowed, status, **data))


def _explain(field: str, message: str, allowed: str, status: int, **data: object) -> Response:
    problem = params.FieldError(field, "", message, allowed)
    page = {"problems": [problem], "may_teach": auth.may_teach(), **data}
    details = {"problems": [problem.to_dict()], **data}
    return error_response(status, "Not uploaded yet", message, details, TEMPLATE, page)


def _find_all_images(text: str, *plan_names: str) -> dict[str, str]:
    return hidden_images.add_stored(image_lookup.find_for_text(text, *plan_names), text, *plan_names)


def _send_plan(text: str, image_ids: Mapping[str, str]) -> Response:
    stem = make_file_stem(lesson_plans.summarize(text).title)
    if not image_ids:
        return attach(Response(text, mimetype="text/markdown"), stem, "md")
    chunks = stream_with_context(plan_zips.generate(f"{stem}.md", text, image_ids))
    return attach(Response(chunks, mimetype="application/zip"), stem, "zip")
