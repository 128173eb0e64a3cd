"""Read a student's name and ID from the name that a learning management system (LMS) gave to their file or folder."""

import posixpath
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from webapp.homework.entries import Entry, is_python, is_zip

Parts = tuple[str, ...]

MOODLE = re.compile(r"(?P<name>.+?)(?:_(?P<id>\d+))?_assignsubmission_")
"""As in "Ada Obi_31_assignsubmission_file". The grading worksheet calls her "Participant 31"."""
BLACKBOARD = re.compile(r"(?P<name>.+?)_attempt_\d{4}(?:-\d\d){5}")
"""As in "Week 7_aobi_attempt_2026-10-01-09-00-00_checkout.py", which starts with the title and the username."""
BRIGHTSPACE = re.compile(r"(?P<id>\d+)-\d+ - (?P<name>.+?) ?- [^-]*\d{4} \d")
"""As in "31-77 - Ada Obi - Sep 30, 2026 1105 PM", which has the IDs of the student and the assignment."""
CANVAS_ANONYMOUS = re.compile(r"(?:LATE_)?(?P<name>anon_\w+?)_(?:\d+_|(?:text|link)\.html$)")
CANVAS = re.compile(
    r"(?P<name>(?:(?!_\d+_)[^A-Z\s])*?)"
    r"(?:(?:_LATE)?_|(?=\d{1,20}_question_))(?P<id>[1-9]\d*)(?:_question_\d+)?"
    r"_(?:[1-9]\d{2,}_|(?:text|link)\.html$)"
)
"""As in "obiada_LATE_31_4207_checkout.py", which has the IDs of the student and the file, or "obiada_31_text.html".

A quiz's upload is "obi_ada31_question_555_4207_checkout.py". A file's ID is longer than a day or a month.
"""


class Student(NamedTuple):
    """A student who has no ID gets their name as one."""

    name: str
    id: str


class NamedItem(NamedTuple):
    """A file, folder or zip whose name fits an LMS's pattern."""

    parts: Parts
    pattern: re.Pattern[str]
    student: Student

    @property
    def folder(self) -> Parts:
        return *self.parts[:-1], posixpath.dirname(self.parts[-1])


def find_named_items(entries: Sequence[Entry], wrappers: Sequence[Parts]) -> dict[Parts, NamedItem]:
    """For each path that has a name from an LMS in it, return the outermost item with such a name.

    `wrappers` are the folders and zips that are around everything else.
    """
    named = {}
    for entry in entries:
        if item := next(_match_path(entry.parts, MOODLE, BLACKBOARD, BRIGHTSPACE, CANVAS_ANONYMOUS), None):
            named[entry.parts] = item
    return _remove_titles(named) | _find_canvas_items(entries, wrappers, named)


def list_stray_files(entries: Sequence[Entry], named: dict[Parts, NamedItem]) -> set[Parts]:
    """Return the loose files beside an LMS's names that are no student's, such as its index or a grading worksheet.

    Python and zips are never stray. Nor is anything beside Canvas's names, which a person may have typed.
    """
    folders = {item.parts[:-1] for item in named.values() if item.pattern is not CANVAS}
    loose = (entry for entry in entries if entry.open and entry.parts not in named and entry.parts[:-1] in folders)
    return {entry.parts for entry in loose if entry.source is None and not entry.problem}


def _remove_titles(named: dict[Parts, NamedItem]) -> dict[Parts, NamedItem]:
    """Blackboard's titles and usernames can both have underscores, so a title is what a folder's names start with."""
    assignments = defaultdict(list)
    for path, item in named.items():
        if item.pattern is BLACKBOARD:
            words = item.student.name.split("_")
            assignments[item.folder, words[0]].append((path, words))
    renamed = {}
    for names in assignments.values():
        columns = zip(*(words[:-1] for _, words in names), strict=False)
        title = list(takewhile(lambda column: len(set(column)) == 1, columns))
        for path, words in names:
            username = "_".join(words[len(title) :])
            renamed[path] = named[path]._replace(student=Student(username, username))
    return named | renamed


def _find_canvas_items(
    entries: Sequence[Entry], wrappers: Sequence[Parts], taken: dict[Parts, NamedItem]
) -> dict[Parts, NamedItem]:
    """People and cameras also put two numbers in a name, so some folder with such code must have two students.

    The exception is a download that has only one student's files.
    """
    fitting = {}
    for entry in entries:
        outside = taken[entry.parts].parts[:-1] if entry.parts in taken else entry.parts
        fitting[entry.parts] = [item for item in _match_path(outside, CANVAS) if item.parts not in wrappers]
    files = {entry.parts for entry in entries if entry.open}
    by_folder = defaultdict(list)
    uploads: dict[Parts, NamedItem] = {}  # For each path, the outermost file or zip that has such a name.
    for path, items in fitting.items():
        for item in items:
            if item.parts in files or is_zip(item.parts[-1]):  # Canvas makes no folders.
                by_folder[item.folder].append(item)
                uploads.setdefault(path, item)
    is_class = any(_has_code(items) and _has_two_students(items) for items in by_folder.values())
    is_one_student = files <= uploads.keys() and _is_one_submission({uploads[path] for path in files})
    if len(files) > 1 and not (is_class or is_one_student):
        return {}
    folders = {folder for folder, items in by_folder.items() if _has_code(items) or _has_two_students(items)}
    named = {}
    for path, items in fitting.items():
        if found := next((item for item in items if item.folder in folders), None):
            named[path] = found
    return named


def _is_one_submission(items: set[NamedItem]) -> bool:
    """Only one item may be code, because "hw_3_1001_ada.py" and "hw_3_1002_bola.py" also look like one student's."""
    return len({(item.folder, item.student) for item in items}) == 1 and sum(_has_code([item]) for item in items) == 1


def _has_code(items: Sequence[NamedItem]) -> bool:
    return any(is_python(item.parts[-1]) or is_zip(item.parts[-1]) for item in items)


def _has_two_students(items: Sequence[NamedItem]) -> bool:
    return len({item.student.name for item in items}) > 1 and len({item.student.id for item in items}) > 1


def _match_path(parts: Parts, *patterns: re.Pattern[str]) -> Iterator[NamedItem]:
    """Yield the items of a path that fit a pattern, from the outside in."""
    for depth, part in enumerate(parts, 1):
        name = posixpath.basename(part)  # The first part can be a whole path.
        if match := next(filter(None, (pattern.match(name) for pattern in patterns)), None):
            student_id = match.groupdict().get("id") or match["name"]
            yield NamedItem(parts[:depth], match.re, Student(match["name"] or student_id, student_id))
