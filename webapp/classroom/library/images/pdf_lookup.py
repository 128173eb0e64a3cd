"""Find the pages of the PDFs that a plan's text refers to. They are among its images, as `pdf_files` describes."""

from itertools import takewhile

from webapp.classroom.library import pdf_files
from webapp.classroom.library.deck_files import normalize_path
from webapp.classroom.library.images import image_lookup
from webapp.classroom.limits import MAX_SLIDES
from webapp.classroom.pictures import page_labels
from webapp.classroom.plans import lesson_plans
from webapp.classroom.plans.models import Plan
from webapp.classroom.slides.page_ranges import Page, list_ranges
from webapp.classroom.slides.pdf_replacement import Replacement
from webapp.classroom.slides.pdf_stops import RangeError
from webapp.classroom.slides.plan_syntax import split_blocks
from webapp.http.limits import yield_to_others
from webapp.util.cache import cached


def find(text: str, *plan_names: str) -> dict[str, tuple[Page, ...]]:
    """Return the `Pdfs` of a plan's text, from the first of the named plans that has each.

    The caller must have checked that this browser may teach.
    """
    paths = {source: normalize_path(source) or "" for source in image_lookup.list_pdf_sources(text)}
    image_ids = image_lookup.find(set(paths.values()), *plan_names)
    pdfs = {path: _read_pages(path, image_ids) for path in set(paths.values())}
    return {source: pdfs[path] for source, path in paths.items() if pdfs[path]}


def parse(text: str, *plan_names: str) -> Plan:
    """Parse a plan like `lesson_plans.parse`, with the PDFs that the named plans have."""
    return lesson_plans.parse(text, find(text, *plan_names))


def compare(text: str, old_source: str, new_path: str, *plan_names: str) -> Replacement:
    """Compare a stored PDF with one of a plan's own. Raises RangeError."""
    old_path = normalize_path(old_source) or ""
    image_ids = image_lookup.find({old_path, new_path}, *plan_names)
    opening, blocks = split_blocks(text)
    ranges = [pages for pages in list_ranges((opening, *blocks)) if (normalize_path(pages.source) or "") == old_path]
    shown = (image for block in (opening, *blocks) for image in block.images if not image.is_in_note)
    lines = {image.line_number for image in shown if normalize_path(image.source) == old_path}
    if unread := lines - {pages.line_number for pages in ranges}:
        raise RangeError(f"Line {min(unread)} has a range that can't be read. Correct it first")
    old, new = (_read_pages(path, image_ids) for path in (old_path, new_path))
    if not new:
        raise RangeError("The new PDF is no longer on the server. Choose it again")
    return Replacement(text, ranges[:MAX_SLIDES], old, new)


def _read_pages(pdf_path: str, image_ids: dict[str, str]) -> tuple[Page, ...]:
    """Return the pages of a PDF, given the IDs of images by path."""
    paths = takewhile(image_ids.get, pdf_files.list_page_paths(pdf_path))
    return tuple(Page(path, *_read_label(image_ids[path]), image_ids[path]) for path in paths)


@cached(5_000_000, size=lambda label: len(repr(label)) + 200)
def _read_label(image_id: str) -> page_labels.Label:
    yield_to_others()
    return page_labels.read(image_lookup.read_original(image_id) or b"")
