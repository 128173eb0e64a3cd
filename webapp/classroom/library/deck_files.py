"""Read a deck's text and images from its folder, which is on disk or in a zip. No path leads out of the folder."""

import io
import posixpath
import unicodedata
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path, PurePosixPath
from typing import IO
from urllib.parse import unquote

from webapp.classroom.library import pdf_files
from webapp.classroom.limits import MAX_CHARACTERS, MAX_DECK_BYTES, MAX_TEXT_BYTES, MAX_ZIP_FILES
from webapp.classroom.pictures.models import ConversionError
from webapp.util.zip_names import read_name

MARKDOWN_SUFFIXES = (".md", ".markdown", ".qmd")
MAX_PATH_LENGTH = 500
TOOL_FOLDERS = ("node_modules", "__MACOSX")
NOT_TEXT = "must be a plan saved as plain text (UTF-8)"
TOO_LONG = f"must be a plan of at most {MAX_CHARACTERS:,} characters"
DAMAGED = f"{NOT_TEXT}, or a zip that isn't damaged"
SAVE_AS_PDF = "is a PowerPoint, Keynote or OpenDocument file. Save or export it as a PDF, and use that"
IS_AN_IMAGE = "is an image. Save your slides as a PDF, or open a plan and press Add an image"

_SLIDE_TOOL_SUFFIXES = (".ppt", ".pptx", ".pptm", ".pps", ".ppsx", ".key", ".key.zip", ".odp", ".fodp", ".odt", ".odg")
# Their files are zips, which have one of these names in them.
_SLIDE_TOOL_PARTS = {"ppt/presentation.xml", "Index/Document.iwa", "META-INF/manifest.xml"}
_IMAGE_SUFFIXES = (".png", ".jpg", ".jpeg", ".gif", ".webp", ".svg", ".heic")
_ZIP_ERRORS = (zipfile.BadZipFile, zlib.error, EOFError, OSError, ValueError, NotImplementedError, OverflowError)
_ENCRYPTED_FLAG = 0x1


class DeckFileError(ValueError):
    """A file can't be used. The message continues a sentence that starts with the file's name."""


def format_size(size_bytes: int) -> str:
    """Return a limit in the form that messages use, such as "10 MB"."""
    return f"{size_bytes // 2**20} MB"


def normalize_path(source: str) -> str | None:
    """Return the path that an image's `src` refers to, in one spelling, or None if it can't be a file's."""
    address = source.strip().partition("#")[0].partition("?")[0]
    path = unicodedata.normalize("NFC", unquote(address)).replace("\\", "/")
    is_url = path.startswith("//") or ":" in path.partition("/")[0]
    if is_url or not 0 < len(path) <= MAX_PATH_LENGTH or "\0" in path:
        return None
    return posixpath.normpath(path)


def read_text(file: IO[bytes]) -> str:
    """Return the text of a plan's file. Raises DeckFileError."""
    data = file.read(MAX_TEXT_BYTES + 1)
    if len(data) > MAX_TEXT_BYTES:
        raise DeckFileError(TOO_LONG)
    try:
        text = data.decode("utf-8-sig")
    except UnicodeDecodeError:
        raise DeckFileError(NOT_TEXT) from None
    if not text.strip() or "\0" in text:
        raise DeckFileError(NOT_TEXT)
    text = normalize_text(text)
    if len(text) > MAX_CHARACTERS:
        raise DeckFileError(TOO_LONG)
    return text


def read_in_chunks(file: IO[bytes]) -> Iterator[bytes]:
    """Yield the rest of a file a megabyte at a time."""
    return iter(lambda: file.read(2**20), b"")


def read_plan_file(path: str | Path) -> str:
    """Return the plan in a text file or a PDF. Raises OSError, and ValueError with a message that names the file."""
    with Path(path).open("rb") as file:
        try:
            refuse_other_format(str(path))
            if pdf_files.is_pdf_path(str(path)):
                return pdf_files.write_plan_for_file(Path(path))
            if file.seekable() and is_zip(file):
                raise DeckFileError("is a zip. Unpack it, and name the Markdown file in it")
            return read_text(file)
        except (DeckFileError, ConversionError) as error:
            raise ValueError(f"{path} {error}") from None


def refuse_other_format(name: str) -> None:
    """Raise DeckFileError for the name of a file that is easily mistaken for one that can be a plan."""
    if name.lower().endswith(_SLIDE_TOOL_SUFFIXES):
        raise DeckFileError(SAVE_AS_PDF)
    if name.lower().endswith(_IMAGE_SUFFIXES):
        raise DeckFileError(IS_AN_IMAGE)


def normalize_text(text: str) -> str:
    """Return a plan's text as it's stored, whatever its line ends."""
    return text.replace("\r\n", "\n").replace("\r", "\n").replace("\0", "\ufffd")


def find_beside(plan_file: Path, path: str) -> Path | None:
    """Return the file that a plan on disk means by a path, unless it's missing or outside the plan's folder."""
    if pdf_files.is_pdf_path(plan_file.name):  # Its plan has only its own pages, under a simplified name.
        return plan_file if pdf_files.is_pdf_path(path) else None
    folder = plan_file.absolute().parent.resolve()
    for candidate in _list_candidates(path, ""):
        with suppress(OSError, RuntimeError):  # The name may be too long, or a loop of links.
            file = (folder / candidate).resolve()
            if file.is_relative_to(folder) and file.is_file():
                return file
    return None


def _list_candidates(path: str, folder: str) -> Iterator[str]:
    """Yield the files that a path can mean in a Markdown file in `folder`, which is relative to the deck's folder.

    The nearest folder comes first. reveal.js reads paths from its index.html, which may be above the Markdown file.
    """
    for root in (PurePosixPath(folder), *PurePosixPath(folder).parents):
        if path.startswith("/"):
            yield str(root / "public" / path[1:])
        yield posixpath.normpath(root / path.removeprefix("/"))


def lay_out_zip(markdown_name: str, paths: list[str]) -> tuple[str, dict[str, str]]:
    """Return where a plan's text goes in a zip, and where each of its images goes, so that `ZipDeck` finds them."""
    depth = max((path.split("/").count("..") for path in paths), default=0)
    folder = "plan/" * depth  # This keeps "../logo.png" inside the zip.
    return folder + markdown_name, {path: next(_list_candidates(path, folder)) for path in paths}


def is_zip(file: IO[bytes]) -> bool:
    """Return whether a file starts like a zip, and rewind it."""
    start = file.read(4)
    file.seek(0)
    return start in (b"PK\x03\x04", b"PK\x05\x06")


class ZipDeck:
    """A zip of a deck's folder. Nothing is unpacked until it's asked for, and never to disk. Raises DeckFileError."""

    def __init__(self, file: IO[bytes]) -> None:
        # Python reads the whole list of files at once, so count the signatures of its entries first.
        if sum(chunk.count(b"PK\x01\x02") for chunk in read_in_chunks(file)) > MAX_ZIP_FILES:
            raise DeckFileError(f"must have at most {MAX_ZIP_FILES:,} files. Leave out folders such as node_modules")
        try:
            self._archive = zipfile.ZipFile(file)
        except _ZIP_ERRORS:
            raise DeckFileError(DAMAGED) from None
        entries = {read_name(entry): entry for entry in self._archive.infolist() if not entry.filename.endswith("/")}
        self._entries = {name: entry for name, entry in entries.items() if not name.startswith(("/", "../"))}
        # Windows and macOS ignore case, so a deck that works there may have it wrong.
        self._by_folded_name = {name.casefold(): entry for name, entry in self._entries.items()}
        own_names = [name for name in self._entries if not _belongs_to_a_tool(name)]
        self.markdown_names = sorted(name for name in own_names if name.lower().endswith(MARKDOWN_SUFFIXES))
        self.pdf_names = sorted(filter(pdf_files.is_pdf_path, own_names))
        self.slide_tool_names = sorted(name for name in own_names if name.lower().endswith(_SLIDE_TOOL_SUFFIXES))
        if not _SLIDE_TOOL_PARTS.isdisjoint(own_names):
            raise DeckFileError(SAVE_AS_PDF)
        # The room to spare is for the text of a plan whose images are at the limit.
        if sum(self._entries[name].file_size for name in own_names) > MAX_DECK_BYTES + MAX_TEXT_BYTES:
            raise DeckFileError(f"must unpack to at most {format_size(MAX_DECK_BYTES)}")

    def find(self, markdown_name: str, path: str) -> zipfile.ZipInfo | None:
        """Return the file that one of the Markdown files means by a path, if the zip has it."""
        for name in _list_candidates(path, posixpath.dirname(markdown_name)):
            if entry := self._entries.get(name) or self._by_folded_name.get(name.casefold()):
                return entry
        return None

    def read_markdown(self, name: str) -> str:
        """Return the text of one of `markdown_names`."""
        data = self.read(self._entries[name], MAX_TEXT_BYTES + 1)
        try:
            return read_text(io.BytesIO(data))
        except DeckFileError as error:
            raise DeckFileError(f'has "{name}", which {error}') from None

    def read(self, entry: zipfile.ZipInfo, max_bytes: int) -> bytes:
        """Unpack at most `max_bytes` of a file."""
        with self._open(entry) as file:
            return file.read(max_bytes)

    def read_in_chunks(self, entry: zipfile.ZipInfo | str) -> Iterator[bytes]:
        """Unpack a large file, or one of `pdf_names`, a piece at a time."""
        with self._open(self._entries[entry] if isinstance(entry, str) else entry) as file:
            yield from read_in_chunks(file)

    @contextmanager
    def _open(self, entry: zipfile.ZipInfo) -> Iterator[IO[bytes]]:
        if entry.flag_bits & _ENCRYPTED_FLAG:
            raise DeckFileError("must be a zip without a password")
        # For the other methods, Python unpacks everything that it has read, however much that is.
        if entry.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
            raise DeckFileError("must be a zip with the standard compression (Deflate)")
        try:
            with self._archive.open(entry) as file:
                yield file
        except _ZIP_ERRORS:
            raise DeckFileError(DAMAGED) from None


def _belongs_to_a_tool(name: str) -> bool:
    return any(part.startswith(".") or part in TOOL_FOLDERS for part in name.split("/"))
