"""Decide what gets a row: every Python file, and every student who handed in none.

Each file, folder or zip at the top of the download is one student's. A folder or a zip that holds everything else
doesn't count as the top, even with other files, such as a roster, beside it. An LMS names each item after its student,
so its names count at any depth.
"""

import posixpath
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath

from webapp.homework.entries import Entry, UnreadableFile, is_zip, leave_out_tools, unpack
from webapp.homework.lms_names import MOODLE, NamedItem, Parts, Student, find_named_items, list_stray_files

ROSTER_SUFFIXES = (".csv", ".xlsx")


@dataclass(frozen=True)
class Submission:
    """What one row is about: a Python file's `source`, or else the `problem` of reading it, or else `instead`."""

    path: str
    student: Student = field(compare=False)
    source: str | None = None
    problem: str = ""
    instead: tuple[str, ...] = ()
    """The names of the files of a student who handed in no Python file."""
    has_unreadable_zip: bool = field(default=False, compare=False)
    """Whether the student also has an unreadable zip, which has no row."""


@dataclass(frozen=True)
class Download:
    submissions: list[Submission]
    other_files: dict[str, str]
    """The files that have no row, each with its `problem`, if any."""


def read_download(given: Sequence[Entry]) -> Download:
    """Return the rows for the paths that the grader gave, in that order, and sorted by name within each.

    Names are relative to the path if it's the only one. Raises UnreadableFile if that path is an unreadable zip.
    """
    roots = {root: index for index, root in enumerate(dict.fromkeys(entry.parts[0] for entry in given))}
    entries = sorted(unpack(leave_out_tools(given)), key=lambda entry: (roots[entry.parts[0]], entry.parts))
    if len(given) == 1 and is_zip(given[0].parts[0]) and entries[0].problem:
        raise UnreadableFile(entries[0].problem)

    def name(parts: Parts) -> str:
        return "/".join(parts[1:]) if len(roots) == 1 and parts[1:] else str(PurePosixPath(*parts))

    download = Download([], {})
    wrappers = list(_list_wrappers(entries))
    named = find_named_items(entries, wrappers)
    if graders_files := _list_graders_files(entries, named):
        download.other_files.update((name(parts), "") for parts in graders_files)
        entries = [entry for entry in entries if entry.parts not in graders_files]
        wrappers = list(_list_wrappers(entries))
        named = find_named_items(entries, wrappers)
    stray_files = list_stray_files(entries, named)
    download.other_files.update((name(entry.parts), "") for entry in entries if entry.parts in stray_files)
    entries = [entry for entry in entries if entry.parts not in stray_files]
    for student, first_item, work in _group_by_student(entries, named, wrappers):
        if rows := _choose_rows(work):
            with_row = {file.parts for file in rows}
            others = [file for file in work if file.open and file.parts not in with_row]
            has_zip = any(file.problem for file in others)
            download.submissions.extend(
                Submission(name(file.parts), student, file.source, file.problem, has_unreadable_zip=has_zip)
                for file in rows
            )
            download.other_files.update((name(file.parts), file.problem) for file in others)
        else:
            instead = tuple(posixpath.basename(entry.parts[-1]) for entry in work if entry.open)
            download.submissions.append(Submission(name(first_item), student, instead=instead))
    return download


def _choose_rows(work: Sequence[Entry]) -> list[Entry]:
    """Return a student's Python files, and each unreadable zip whose folder has none, because the work may be in it."""
    found = [entry for entry in work if entry.source is not None or entry.problem]
    python = [entry.parts for entry in found if not is_zip(entry.parts[-1])]
    folders = {parts[:depth] for parts in python for depth in range(len(parts))}
    return [entry for entry in found if not (is_zip(entry.parts[-1]) and entry.parts[:-1] in folders)]


def _group_by_student(
    entries: Sequence[Entry], named: dict[Parts, NamedItem], wrappers: Sequence[Parts]
) -> Iterator[tuple[Student, Parts, list[Entry]]]:
    """Yield each student, the path of their first item, and all of their entries."""
    inside = defaultdict(list)
    for found in named.values():
        for depth in range(1, len(found.parts)):
            inside[found.parts[:depth]].append(found)
    classes = {*wrappers, *(folder for folder, items in inside.items() if _is_a_class(items))}
    python = {entry.parts for entry in entries if entry.source is not None}
    students: dict[tuple[Parts, Student] | Parts, tuple[Student, Parts, list[Entry]]] = {}
    for entry in entries:
        if entry.parts in named:
            item, student = named[entry.parts].parts, named[entry.parts].student
        elif (entry.parts in classes or entry.parts in inside) and not entry.open:
            continue
        else:
            paths = (entry.parts[:depth] for depth in range(1, len(entry.parts)))
            item = next((path for path in paths if path not in classes), entry.parts)
            tested = (*item[:-1], item[-1].removeprefix("test_"))
            owner = tested if tested in python else item
            name = "/".join(owner[len(wrappers) :]) or owner[-1]
            student = Student(name, name)
        key = (item[:-1], student) if entry.parts in named else item
        students.setdefault(key, (student, item, []))[2].append(entry)
    yield from students.values()


def _is_a_class(items: Sequence[NamedItem]) -> bool:
    """A student's own folder can have a file that an LMS named. Moodle's names are those of such folders."""
    return len({item.student for item in items}) > 1 or items[0].pattern is MOODLE


def _list_graders_files(entries: Sequence[Entry], named: Container[Parts]) -> list[Parts]:
    """Return the files that can't be work and that no LMS named, beside a folder or a zip which holds everything else.

    A folder with only one piece of work may be a student's, so beside that, only a spreadsheet is the grader's.
    """
    work = {entry.parts for entry in entries if entry.source is not None or entry.problem}
    others = [entry.parts for entry in entries if entry.open and entry.parts not in work and entry.parts not in named]
    if len(work) < 2:
        others = [parts for parts in others if parts[-1].lower().endswith(ROSTER_SUFFIXES)]
    depth = len(list(_list_wrappers(entries, ignored=set(others))))
    return [parts for parts in others if len(parts) <= depth]


def _list_wrappers(entries: Sequence[Entry], ignored: Container[Parts] = ()) -> Iterator[Parts]:
    """Yield the folders and zips that are around everything but `ignored` files beside them, from the outside in."""
    paths = [entry.parts for entry in entries]
    depth = 1
    while True:
        items = {path[:depth] for path in paths if path[:depth] not in ignored}
        paths = [path for path in paths if len(path) > depth]
        if len(items) != 1 or not paths:
            return
        yield items.pop()
        depth += 1
