"""The files and folders of a download, with each zip read as a folder. Nothing is written to a disk."""

import io
import re
import zipfile
import zlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from importlib.util import decode_source as decode_as_python
from itertools import takewhile
from typing import IO, NamedTuple

from webapp.util.zip_names import read_name

MB = 2**20
MAX_SOURCE_BYTES = MB
MAX_ZIP_DEPTH = 4
MAX_FOLDER_DEPTH = 50  # In a zip, the rest of a deeper path counts as one name.
ENVIRONMENT_MARKER = "pyvenv.cfg"
"""The file that makes its folder a virtual environment."""
SYSTEM_NAMES = {"__macosx", "__pycache__", "desktop.ini", "thumbs.db"}
PYTHON_NAME = re.compile(r"(\.py|(\.py|checkout)[-() \d]*\.txt)$", re.IGNORECASE)
"""Notepad puts ".txt" after ".py" or in its place, and a second copy gets a number, as in "checkout.py-1.txt"."""
COMPRESSIONS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)  # `zipfile` can't limit what the others unpack to.
ENCRYPTED_FLAG = 0x1


class Limit(NamedTuple):
    """What a zip may unpack to. Only its Python files and its zips count, because nothing else is unpacked."""

    megabytes: int
    files: int


OUTER_LIMIT = Limit(megabytes=1_000, files=5_000)
INNER_LIMIT = Limit(megabytes=50, files=100)
"""For a zip inside another, so that one student can't use up the limit of the class."""


class UnreadableFile(Exception):
    """A file can't be read as Python source or as a zip. The message is a clause that says why."""


@dataclass(frozen=True)
class Entry:
    """A file or a folder. The first of its `parts` is the path that the grader gave."""

    parts: tuple[str, ...]
    open: Callable[[], IO[bytes]] | None = None
    """None for a folder."""
    is_named: bool = False
    """Whether the file was named on the command line, which makes any text file count as Python."""
    source: str | None = None
    problem: str = ""
    """Why a Python file or a zip couldn't be read."""


def is_python(name: str) -> bool:
    return bool(PYTHON_NAME.search(name))


def is_zip(name: str) -> bool:
    return name.lower().endswith(".zip")


def is_hidden(name: str) -> bool:
    # Moodle requires a first name, so a student who has only one name is often listed as ". Sari".
    return (name.startswith(".") and not name.startswith(". ")) or name.lower() in SYSTEM_NAMES


def decode_source(data: bytes) -> str:
    """Return a file's text, decoded as Python would. Raises UnreadableFile."""
    try:
        return decode_as_python(data)
    except (SyntaxError, ValueError, LookupError):
        raise UnreadableFile("it isn't UTF-8 text") from None


def leave_out_tools(entries: Sequence[Entry]) -> list[Entry]:
    """Return the entries without hidden files, the system's files and the subfolders of virtual environments."""
    environments = {entry.parts[:-1] for entry in entries if entry.parts[-1] == ENVIRONMENT_MARKER}
    depths = set(map(len, environments))

    def is_installed(parts: tuple[str, ...]) -> bool:
        return any(len(parts) > depth + 1 and parts[:depth] in environments for depth in depths)

    kept = []
    folders = set()  # A zip needn't list its folders, and one that has only hidden files may still be a student's.
    for entry in entries:
        visible = (entry.parts[0], *takewhile(lambda name: not is_hidden(name), entry.parts[1:]))
        if is_installed(entry.parts):
            continue
        if visible == entry.parts:
            kept.append(entry)
        else:
            folders.add(visible)
    return [*kept, *map(Entry, sorted(folders))]


def unpack(entries: Sequence[Entry], budgets: Sequence["_Budget"] = ()) -> Iterator[Entry]:
    """Yield the entries with the `source` or the `problem` of each Python file, and with each zip as a folder.

    `budgets` has one item for each zip around the entries.
    """
    for entry in entries:
        name = entry.parts[-1]
        try:
            if entry.open and is_zip(name):
                yield from _unpack_zip(entry, budgets)
            elif entry.open and (is_python(name) or entry.is_named):
                yield replace(entry, source=_read_source(entry))
            else:
                yield entry
        except UnreadableFile as error:
            yield replace(entry, problem=str(error)) if is_zip(name) or is_python(name) else entry


class _OverLimit(Exception):
    """A budget has run out. This passes through the zips that are inside the one that it belongs to."""


@dataclass(eq=False)
class _Budget:
    limit: Limit
    bytes_used: int = 0
    files_used: int = 0

    def spend(self, sizes: Sequence[int]) -> None:
        self.bytes_used += sum(sizes)
        self.files_used += len(sizes)
        if self.bytes_used > self.limit.megabytes * MB or self.files_used > self.limit.files:
            raise _OverLimit(self)


def _read_source(entry: Entry) -> str:
    assert entry.open
    with _explain_errors(), entry.open() as file:
        data = file.read(MAX_SOURCE_BYTES + 1)
    if len(data) > MAX_SOURCE_BYTES:
        raise UnreadableFile(f"it's larger than {MAX_SOURCE_BYTES // MB} MB")
    return decode_source(data)


def _unpack_zip(entry: Entry, outer_budgets: Sequence[_Budget]) -> list[Entry]:
    """Return a zip as a folder, followed by its contents. Raises UnreadableFile."""
    assert entry.open
    if len(outer_budgets) == MAX_ZIP_DEPTH:
        raise UnreadableFile(f"it's inside {MAX_ZIP_DEPTH} other zips")
    budget = _Budget(INNER_LIMIT if outer_budgets else OUTER_LIMIT)
    budgets = [budget, *outer_budgets]  # The innermost is first, so that what it refuses costs the others nothing.
    try:
        with _explain_errors(), entry.open() as file, zipfile.ZipFile(file) as archive:
            members = [_Member(archive, info) for info in archive.infolist()]
            entries = leave_out_tools([member.to_entry(entry.parts) for member in members])
            files = [inner.open for inner in entries if isinstance(inner.open, _Member)]
            sizes = [member.info.file_size for member in files if member.is_unpacked]
            for each_budget in budgets:
                each_budget.spend(sizes)
            return [Entry(entry.parts), *unpack(entries, budgets)]
    except _OverLimit as error:
        if error.args[0] is not budget:
            raise
        megabytes, count = budget.limit
        limit = f"{megabytes:,} MB or {count:,} files"
        raise UnreadableFile(f"it unpacks to more than {limit}, so unzip it first") from None


class _Member:
    """An item of a zip. Calling it opens the item."""

    def __init__(self, archive: zipfile.ZipFile, info: zipfile.ZipInfo) -> None:
        self._archive = archive
        self._name = read_name(info)
        self.info = info
        self._max_bytes = INNER_LIMIT.megabytes * MB if is_zip(self._name) else MAX_SOURCE_BYTES
        self.is_unpacked = (is_zip(self._name) or is_python(self._name)) and info.file_size <= self._max_bytes

    def to_entry(self, parent: tuple[str, ...]) -> Entry:
        parts = (*parent, *(part for part in self._name.split("/", MAX_FOLDER_DEPTH) if part not in ("", ".", "..")))
        is_folder = self.info.filename.endswith(("/", "\\")) or parts == parent
        return Entry(parts, None if is_folder else self)

    def __call__(self) -> IO[bytes]:
        if self.info.file_size > self._max_bytes:
            raise UnreadableFile(f"it's larger than {self._max_bytes // MB} MB")
        if self.info.flag_bits & ENCRYPTED_FLAG:
            raise UnreadableFile("its zip has a password")
        if self.info.compress_type not in COMPRESSIONS:
            raise UnreadableFile("its zip uses an unusual kind of compression, so unzip it first")
        with self._archive.open(self.info) as file:
            return io.BytesIO(file.read(self.info.file_size))  # Without a size, a false header could fill the memory.


@contextmanager
def _explain_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise UnreadableFile(error.strerror or "the zip is damaged") from None
    except (zipfile.BadZipFile, zlib.error, EOFError, ValueError, NotImplementedError, OverflowError):
        raise UnreadableFile("the zip is damaged") from None
