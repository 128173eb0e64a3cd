"""`queue-lab check` for several files: finding them, and printing one row for each."""

import json
import os
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import asdict, astuple, fields
from pathlib import Path
from typing import NoReturn

from webapp.cli.arguments import CommandError
from webapp.cli.grading import Grade
from webapp.util.spreadsheet import to_csv


def find_files(paths: Sequence[str]) -> dict[str, Path]:
    """Return the named files, and the Python files in the named folders, by the name that their rows get.

    A name is relative to the folder if `paths` is one folder. Other files in a folder are listed on standard error,
    because one may be a student's work in the wrong format. Raises CommandError for a missing path or an empty folder.
    """
    files: dict[str, Path] = {}
    for path in map(Path, paths):
        if not os.path.exists(path):
            raise CommandError(f"cannot read {path}: No such file or directory")
        if not path.is_dir():
            files[path.as_posix()] = path
            continue
        found = {}
        for file in sorted(_walk(path)):
            name = (file.relative_to(path) if len(paths) == 1 else file).as_posix()
            if file.suffix.lower() == ".py":
                found[name] = file
            else:
                print(f"Skipped {_printable(name)}: its name doesn't end in .py", file=sys.stderr)
        if not found and len(paths) == 1:
            raise CommandError(f"there are no .py files in {path}")
        files |= found
    if not files:
        raise CommandError("there are no .py files in these folders")
    return files


def _walk(folder: Path) -> Iterator[Path]:
    """Yield the files under a folder, except for hidden ones, Python's caches and virtual environments."""

    def refuse(error: OSError) -> NoReturn:
        raise CommandError(f"cannot read {error.filename}: {error.strerror}")

    visited = set()
    for parent, subfolders, names in os.walk(folder, onerror=refuse, followlinks=True):
        real_path = os.path.realpath(parent)
        if "pyvenv.cfg" in names or real_path in visited:  # A link can lead back to a folder above it.
            subfolders.clear()
            continue
        visited.add(real_path)
        subfolders[:] = sorted(name for name in subfolders if not name.startswith(".") and name != "__pycache__")
        yield from (Path(parent, name) for name in names if not name.startswith("."))


def print_csv(grades: Sequence[Grade]) -> None:
    """Print a header, and one row for each file."""
    header = [field.name for field in fields(Grade)]
    sys.stdout.buffer.write(to_csv([header, *map(astuple, grades)]))


def print_json(grades: Sequence[Grade]) -> None:
    """Print an object whose `files` have the same fields as the CSV."""
    print(json.dumps({"files": list(map(asdict, grades))}, indent=2))


def print_table(grades: Sequence[Grade]) -> None:
    """Print one line for each file, and the totals."""
    rows = [("File", "Status", "Rounds passed", "Details")]
    for grade in grades:
        copy = f"This is our {grade.published}." if grade.published else ""
        details = f"{grade.headline} {copy}".strip()
        rows.append((_printable(grade.path), grade.status, str(grade.rounds_passed), _printable(details)))
    width = max(len(row[0]) for row in rows)
    for path, status, rounds_passed, details in rows:
        print(f"{path:{width}}  {status:6}  {rounds_passed:13}  {details}".rstrip())
    counts = Counter(grade.status for grade in grades)
    print(f"\n{counts['passed']} passed, {counts['failed']} failed, {counts['error']} with an error")


def _printable(text: str) -> str:
    """Escape control characters, because students choose their files' names."""
    return "".join(character if character.isprintable() else ascii(character)[1:-1] for character in text)
