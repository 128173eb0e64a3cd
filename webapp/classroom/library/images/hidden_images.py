"""A plan keeps the images of its hidden slides, so that they are there when a slide is unhidden.

No class needs them, so one that can't be read or is over a limit is skipped, and never stops an upload or a save.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import closing, suppress
from functools import partial
from zipfile import ZipInfo

from webapp.classroom.library import pdf_files
from webapp.classroom.library.deck_files import DeckFileError, ZipDeck
from webapp.classroom.library.disk_space import DiskFullError
from webapp.classroom.library.images import image_lookup, image_store
from webapp.classroom.library.repository import images
from webapp.classroom.limits import MAX_DECK_BYTES, MAX_IMAGE_BYTES
from webapp.classroom.pictures.models import ConversionError
from webapp.db.extension import get_database


def add_stored(image_ids: Mapping[str, str], text: str, *plan_names: str) -> dict[str, str]:
    """Return a plan's image IDs by path, with those of its hidden slides that the named plans have."""
    return _add_within_limit(image_ids, image_lookup.find(image_lookup.list_hidden_paths(text), *plan_names))


def add_from_zip(image_ids: Mapping[str, str], deck: ZipDeck, markdown_name: str, text: str) -> dict[str, str]:
    """Return a plan's image IDs by path, with those of its hidden slides that a zip has, which this stores."""
    paths = {path for reading in image_lookup.list_readings(text) for path in image_lookup.list_hidden_paths(reading)}
    find_entry = partial(deck.find, markdown_name)
    stored_files = set(map(pdf_files.find_file_path, image_ids))
    room_bytes = MAX_DECK_BYTES - image_lookup.count_bytes(image_ids.values())
    entries = {}
    for path in pdf_files.list_files(sorted(paths - stored_files), find_entry):
        entry = find_entry(path)
        if entry and entry.file_size <= (
            room_bytes if pdf_files.is_pdf_path(path) else min(room_bytes, MAX_IMAGE_BYTES)
        ):
            entries[path] = entry
            room_bytes -= entry.file_size
    hidden_ids = {}
    with suppress(DiskFullError):
        for path, image_id in _store(deck, entries):
            hidden_ids[path] = image_id
    return _add_within_limit(image_ids, hidden_ids)


def _store(deck: ZipDeck, entries: Mapping[str, ZipInfo]) -> Iterator[tuple[str, str]]:
    """Yield the path and the ID of each image or page that could be stored. Raises DiskFullError."""
    pdfs = {path: entry for path, entry in entries.items() if pdf_files.is_pdf_path(path)}
    readers = {path: partial(_read, deck, entry) for path, entry in entries.items() if path not in pdfs}
    with closing(image_store.store_each(readers)) as results:
        yield from ((path, result) for path, result in results if isinstance(result, str))
    for path, entry in pdfs.items():
        with suppress(ConversionError, DeckFileError):
            yield from pdf_files.name_pages(path, image_store.store_sent_pdf(deck.read_in_chunks(entry))).items()


def _read(deck: ZipDeck, entry: ZipInfo) -> bytes:
    try:
        return deck.read(entry, MAX_IMAGE_BYTES)
    except DeckFileError:
        return b""


def _add_within_limit(image_ids: Mapping[str, str], hidden_ids: Mapping[str, str]) -> dict[str, str]:
    """Return `image_ids` with as many of the hidden ones as fit in a plan. A PDF has all of its pages or none."""
    kept = dict(image_ids)
    files: dict[str, dict[str, str]] = defaultdict(dict)
    for path in sorted(hidden_ids.keys() - kept.keys()):
        files[pdf_files.find_file_path(path)][path] = hidden_ids[path]
    if not files:
        return kept
    with get_database().transaction() as connection:
        sizes = images.find_sizes(connection, set(hidden_ids.values()))
    room_bytes = MAX_DECK_BYTES - image_lookup.count_bytes(kept.values())
    for file in files.values():
        size_bytes = sum(sizes.get(image_id, 0) for image_id in file.values())
        if size_bytes <= room_bytes:
            kept |= file
            room_bytes -= size_bytes
    return kept
