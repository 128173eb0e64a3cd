"""Find the images that a plan's text refers to. `image_store` stores them.

A path means the image that the plan has under that path. An image that is pasted into the editor is named after its
ID instead, so its path works in any plan on this server, even one that hasn't been saved. The path of a PDF
means the pictures of all its pages, as `pdf_files` describes.
"""

import re
from collections.abc import Collection, Sequence
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from flask import current_app
from werkzeug.exceptions import Conflict

from lessons.authoring.params import truncate
from webapp.classroom.library import deck_files, disk_space, pdf_files, plan_library
from webapp.classroom.library.deck_files import DeckFileError, ZipDeck
from webapp.classroom.library.images import image_copies, image_store, images_on_disk
from webapp.classroom.library.repository import images
from webapp.classroom.limits import MAX_CHARACTERS, MAX_DECK_BYTES, MAX_IMAGE_BYTES
from webapp.classroom.pictures.models import ConversionError
from webapp.classroom.slides.dialects import DECK_MARKER, PLAN_MARKER, indent_marker
from webapp.classroom.slides.page_ranges import list_ranges
from webapp.classroom.slides.plan_blocks import Block
from webapp.classroom.slides.plan_syntax import read_outline
from webapp.db import DatabaseUnavailable
from webapp.db.extension import get_database
from webapp.util.cache import cached

PASTED_PATH = re.compile(rf"images/([0-9a-f]{{{image_store.ID_LENGTH}}})\.\w+")
IMAGE_START = re.compile(r"!\[|<img ")  # Rendering is slow, so a hidden slide without one of these is skipped.
DRAFT_PDF_PATH = re.compile(r".+-[0-9a-f]{12}\.pdf")


class _Sources(NamedTuple):
    paths: frozenset[str]
    hidden_paths: frozenset[str]
    pdfs: frozenset[str]


def list_paths(text: str) -> frozenset[str]:
    """Return the paths of the images in a plan's slides and notes, and of its PDFs."""
    return _read_sources(text).paths


def list_hidden_paths(text: str) -> frozenset[str]:
    """Return the paths that only a plan's hidden slides have. See `hidden_images`."""
    return _read_sources(text).hidden_paths


def list_pdf_sources(text: str) -> frozenset[str]:
    """Return the PDFs in a plan's ranges, as their paths are written."""
    return _read_sources(text).pdfs if ".pdf" in text.lower() else frozenset()


def list_readings(text: str) -> set[str]:
    """Return a plan with and without DECK_MARKER, which its author can add or remove later."""
    unmarked = text.replace(DECK_MARKER, "", 1).replace(PLAN_MARKER, "", 1)
    return {text, unmarked, f"{indent_marker(DECK_MARKER, unmarked)}\n{unmarked}"}


@cached(20)
def _read_sources(text: str) -> _Sources:
    outline = read_outline(text[:MAX_CHARACTERS])
    blocks = [outline.opening, *outline.blocks]
    paths = _list_block_paths(blocks)
    hidden = [
        block for block in outline.hidden if IMAGE_START.search(block.heading + block.screen_text + block.notes_text)
    ]
    return _Sources(paths, _list_block_paths(hidden) - paths, frozenset(pages.source for pages in list_ranges(blocks)))


def _list_block_paths(blocks: Sequence[Block]) -> frozenset[str]:
    sources = {pages.source for pages in list_ranges(blocks)} | {
        image.source for each in blocks for image in each.images
    }
    return frozenset(path for source in sources if (path := deck_files.normalize_path(source)))


def store_from_zip(deck: ZipDeck, markdown_name: str, text: str) -> dict[str, str]:
    """Store the images that a zip's plan uses, and return their IDs by path. Raises DeckFileError, DiskFullError."""
    paths = {path for reading in list_readings(text) for path in list_paths(reading)}
    find_entry = partial(deck.find, markdown_name)
    files = pdf_files.list_files(sorted(paths), find_entry)
    entries = {path: entry for path in files if (entry := find_entry(path))}
    if sum(entry.file_size for entry in entries.values()) > MAX_DECK_BYTES:
        raise DeckFileError(f"must have at most {deck_files.format_size(MAX_DECK_BYTES)} of images")
    pdfs = {path: entries.pop(path) for path in files if pdf_files.is_pdf_path(path)}
    for path, entry in entries.items():
        if entry.file_size > MAX_IMAGE_BYTES:
            raise _blame(path, image_store.TOO_LARGE)
    disk_space.require_room(sum(entry.file_size for entry in entries.values()))
    readers = {path: partial(deck.read, entry, MAX_IMAGE_BYTES) for path, entry in entries.items()}
    image_ids = {}
    with closing(image_store.store_each(readers)) as results:
        for path, result in results:
            if isinstance(result, ConversionError):
                raise _blame(path, str(result))
            if isinstance(result, str):  # The preview lists a file that isn't an image.
                image_ids[path] = result
    for path, entry in pdfs.items():
        try:
            image_ids |= pdf_files.name_pages(path, image_store.store_sent_pdf(deck.read_in_chunks(entry)))
        except ConversionError as error:
            raise DeckFileError(f'has "{truncate(path)}", which {error}') from None
        if count_bytes(image_ids.values()) > MAX_DECK_BYTES:
            raise DeckFileError(f"must have at most {deck_files.format_size(MAX_DECK_BYTES)} of images and pages")
    return image_ids


def _blame(path: str, reason: str) -> DeckFileError:
    return DeckFileError(f'has the image "{truncate(path)}", which {reason}')


def find(paths: Collection[str], *plan_names: str) -> dict[str, str]:
    """Return the IDs of images by path, from the first of the named plans that has each. Leaves out missing ones.

    The caller must have checked that this browser may teach.
    """
    if not paths:
        return {}
    pasted = {path: match[1] for path in paths if (match := PASTED_PATH.fullmatch(path))}
    with get_database().transaction() as connection:
        stored = images.find_sizes(connection, pasted.values())
        found = {path: image_id for path, image_id in pasted.items() if image_id in stored}
        for path in filter(DRAFT_PDF_PATH.fullmatch, set(map(pdf_files.find_file_path, paths))):
            found |= pdf_files.name_pages(path, images.list_pdf_pages(connection, path))
    for name in reversed(plan_names):
        if plan_library.is_saved_id(name):
            with get_database().transaction() as connection:
                found = pdf_files.merge(found, images.list_for_plan(connection, name))
        elif name == plan_library.FILE_PLAN and current_app.config["PLAN"]:
            found = pdf_files.merge(found, _find_on_disk(Path(current_app.config["PLAN"]), paths))
    return {path: found[path] for path in pdf_files.list_files(paths, found.get)}


def find_for_text(text: str, *plan_names: str) -> dict[str, str]:
    """Return the IDs of all the images in a plan's text, like `find`."""
    return find(list_paths(text), *plan_names)


def list_for_room(room_id: str) -> dict[str, str]:
    """Return the IDs of a class's images by path."""
    with get_database().transaction() as connection:
        return images.list_for_room(connection, room_id)


def count_bytes(image_ids: Collection[str]) -> int:
    """Return the total size of these images' originals. An ID that is given twice counts twice, as it does in a zip."""
    with get_database().transaction() as connection:
        sizes = images.find_sizes(connection, set(image_ids))
    return sum(sizes.get(image_id, 0) for image_id in image_ids)


def read_original(image_id: str) -> bytes | None:
    """Return an image as it was uploaded, unless it has been deleted."""
    with get_database().transaction() as connection:
        return images.find_original(connection, image_id)


def prepare_file_plan() -> None:
    """Store the images of the --plan file, if there is one, so that its first class doesn't wait for them."""
    if current_app.config["PLAN"]:
        with suppress(Conflict, DatabaseUnavailable):  # The pages that need the plan explain these.
            for image_id in find_for_text(plan_library.read_file_plan(), plan_library.FILE_PLAN).values():
                image_copies.read(image_id)


def _find_on_disk(plan_file: Path, paths: Collection[str]) -> dict[str, str]:
    """Return the images beside the --plan file. A copy of that plan can't reach any that the file doesn't use."""
    try:
        text = plan_library.read_file_plan()
    except Conflict:  # A copy must still be saved.
        return {}
    wanted = (list_paths(text) | list_hidden_paths(text)).intersection({*paths, *map(pdf_files.find_file_path, paths)})
    return images_on_disk.store_beside(plan_file, wanted)
