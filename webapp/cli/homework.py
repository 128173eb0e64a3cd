"""`queue-lab check` for several files: finding them on the disk, and printing their rows."""

import json
import os
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import IO, NoReturn

from webapp.cli.arguments import CommandError
from webapp.homework.entries import ENVIRONMENT_MARKER, Entry, UnreadableFile, is_hidden
from webapp.homework.grades import Grade, write_csv
from webapp.homework.submissions import Submission, read_download


def find_submissions(paths: Sequence[str]) -> list[Submission]:
    """Return what gets a row among the named files, folders and zips, and list the other files on standard error.

    Raises CommandError for a missing path, or if the only path is a zip that can't be read.
    """
    entries: list[Entry] = []
    for path in dict.fromkeys(map(Path, paths)):
        if not os.path.exists(path):
            raise CommandError(f"cannot read {path}: No such file or directory")
        if path.is_dir():
            entries.extend(_walk(path))
        else:
            entries.append(Entry((path.as_posix(),), partial(_open, path), is_named=True))
    try:
        download = read_download(entries)
    except UnreadableFile as error:
        raise CommandError(f"cannot read {paths[0]}: {error}") from None
    for name, problem in download.other_files.items():
        reason = problem or "its name doesn't end in .py"
        print(f"Skipped {_printable(name)}: {reason}", file=sys.stderr)
    return list(dict.fromkeys(download.submissions))  # A file can be named both by itself and through its folder.


def _walk(folder: Path) -> Iterator[Entry]:
    """Yield a folder and its contents, without entering the folders that `read_download` would leave out."""

    def refuse(error: OSError) -> NoReturn:
        raise CommandError(f"cannot read {error.filename}: {error.strerror}")

    visited = set()
    for parent, subfolders, names in os.walk(folder, onerror=refuse, followlinks=True):
        real_path = os.path.realpath(parent)
        if real_path in visited:  # A link can lead back to a folder above it.
            subfolders.clear()
            continue
        visited.add(real_path)
        is_environment = ENVIRONMENT_MARKER in names
        subfolders[:] = [] if is_environment else sorted(name for name in subfolders if not is_hidden(name))
        parts = (folder.as_posix(), *Path(parent).relative_to(folder).parts)
        yield Entry(parts)
        yield from (Entry((*parts, name), partial(_open, Path(parent, name))) for name in names)


def _open(path: Path) -> IO[bytes]:
    return open(path, "rb")


def print_csv(grades: Sequence[Grade]) -> None:
    """Print a header, and one row for each file."""
    sys.stdout.buffer.write(write_csv(grades))


def print_json(grades: Sequence[Grade]) -> None:
    """Print an object whose `files` have the same fields as the CSV."""
    print(json.dumps({"files": list(map(asdict, grades))}, indent=2))


def print_table(grades: Sequence[Grade]) -> None:
    """Print one line for each file, and the totals."""
    rows = [("File", "Status", "Rounds passed", "Details")]
    for grade in grades:
        copy = f"This is our {grade.published}." if grade.published else ""
        details = f"{grade.headline} {copy}".strip()
        rounds_passed = str(grade.rounds_passed) if grade.was_checked else ""
        rows.append((_printable(grade.path), grade.status, rounds_passed, _printable(details)))
    width = max(len(row[0]) for row in rows)
    for path, status, rounds_passed, details in rows:
        print(f"{path:{width}}  {status:7}  {rounds_passed:13}  {details}".rstrip())
    counts = Counter(grade.status for grade in grades)
    skipped = f", {counts['skipped']} skipped" if counts["skipped"] else ""
    print(f"\n{counts['passed']} passed, {counts['failed']} failed, {counts['error']} with an error{skipped}")


def _printable(text: str) -> str:
    """Escape control characters, because students choose their files' names."""
    return "".join(character if character.isprintable() else ascii(character)[1:-1] for character in text)
