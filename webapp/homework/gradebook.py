"""Put each student's mark in a gradebook's export, or say why their cell is left for the instructor."""

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from lessons.simulation.narration import join_names
from webapp.homework import lms_names
from webapp.homework.exports import Column, Enrolled, Export
from webapp.homework.grades import UNREADABLE, Grade

OPEN_CELLS = ("", "needs grading")
NUMBERED_NAMES = {"Moodle": lms_names.MOODLE, "Brightspace": lms_names.BRIGHTSPACE, "Canvas": lms_names.CANVAS}
"""Each of these systems numbers its own students, so an ID means nothing in another one's gradebook."""


class CannotFill(Exception):
    """No cell can be filled. The message tells the instructor why."""


class GradedFile(NamedTuple):
    grade: Grade
    was_stopped: bool = False
    """Whether its check ran out of time or crashed, which may not be the student's fault."""
    has_unreadable_zip: bool = False
    """Whether its student also handed in a zip that can't be read, and that has no row."""


@dataclass(frozen=True)
class Outcome:
    """What happened to one student who handed in."""

    student: str
    id: str
    gradebook_name: str
    rounds: int | None
    """The most rounds that any of their files passed, or None if no file was checked."""
    reason: str
    """Why they got no mark. If it's empty, `rounds` is their mark."""


class Filled(NamedTuple):
    data: bytes
    outcomes: list[Outcome]


class _Match(NamedTuple):
    """The row that has a file's ID, if any, and the reason if that row can't be trusted to be its student's."""

    enrolled: Enrolled | None
    problem: str = ""


def fill(export: Export, column: Column, files: Sequence[GradedFile], last_round: int) -> Filled:
    """Return the export with marks in the column's open cells. Rounds 1 to `last_round` were set. Raises CannotFill."""
    _check_maximum(column, last_round)
    by_id = defaultdict(list)
    for student in export.students:
        by_id[student.id.casefold()].append(student)
    if not any(file.grade.id.casefold() in by_id for file in files):
        raise CannotFill(_describe_ids(export, files))

    students: dict[int | tuple[str, str], tuple[_Match, list[GradedFile]]] = {}
    for file in files:
        match = _match(file.grade, by_id.get(file.grade.id.casefold(), []), export.system)
        # A student's name can change between two attempts, so their row is what joins their files.
        key = match.enrolled.row.start if match.enrolled and not match.problem else (file.grade.student, file.grade.id)
        students.setdefault(key, (match, []))[1].append(file)

    marks = {}
    outcomes = []
    for (enrolled, problem), work in students.values():
        cell = enrolled.row.read(column.position) if enrolled else ""
        reason = problem or _describe_kept(cell) or _find_doubt(work)
        rounds = max((file.grade.rounds_passed for file in work if _was_checked(file.grade)), default=None)
        if enrolled and rounds is not None and not reason:
            marks[enrolled.row.start] = rounds
        first = work[0].grade
        outcomes.append(Outcome(first.student, first.id, enrolled.name if enrolled else "", rounds, reason))
    return Filled(export.sheet.write(column.position, marks), outcomes)


def _check_maximum(column: Column, last_round: int) -> None:
    if column.maximum and not re.fullmatch(rf"{last_round}([.,]0*)?", column.maximum):
        raise CannotFill(
            f'Nothing was filled, because "{column.title}" has a maximum of {column.maximum}, but Rounds set gives at '
            f"most {last_round}. Choose another column, change Rounds set, or change the assignment's points and "
            "export again."
        )


def _describe_ids(export: Export, files: Sequence[GradedFile]) -> str:
    ours = join_names(list(dict.fromkeys(file.grade.id for file in files)))
    theirs = join_names([student.id for student in export.students])
    return (
        f"Nothing was filled, because no ID matches. The files have {ours}, and the export has {theirs}. "
        f"Grade this assignment's download from {export.system}, without renaming its files."
    )


def _match(grade: Grade, with_id: Sequence[Enrolled], system: str) -> _Match:
    if not with_id:
        return _Match(None, "The export has no row with this ID.")
    if (source := _find_system(grade)) and source != system:
        return _Match(None, f"This ID is from {source}, but the export is from {system}.")
    if len(with_id) > 1:
        return _Match(None, "The export has several rows with this ID.")
    [enrolled] = with_id
    if enrolled.folder_names and _list_words(grade.student) not in map(_list_words, enrolled.folder_names):
        return _Match(enrolled, "The names differ, so this may be a group's ID.")
    return _Match(enrolled)


def _find_system(grade: Grade) -> str:
    """Return the system that numbered a file's student, or "" if none did."""
    for name in grade.path.split("/"):
        for system, pattern in NUMBERED_NAMES.items():
            if (match := pattern.match(name)) and match["id"] == grade.id:
                return system
    return ""


def _list_words(name: str) -> list[str]:
    """In a folder's name, Moodle leaves out some punctuation, and puts a space for an underscore."""
    words = unicodedata.normalize("NFKC", name).casefold().replace("_", " ").split()
    return sorted(filter(None, (re.sub(r"\W", "", word) for word in words)))


def _describe_kept(cell: str) -> str:
    return "" if cell.casefold() in OPEN_CELLS else f'The cell already has "{cell}".'


def _find_doubt(work: Sequence[GradedFile]) -> str:
    """Return why the most rounds that a student's files passed may not be their mark, or else ""."""
    grades = [file.grade for file in work]
    if all(grade.status == "skipped" for grade in grades):
        return grades[0].headline
    if not any(grade.status == "passed" for grade in grades):
        if any(grade.status == "unchecked" for grade in grades):
            return "A file hasn't been checked."
        if any(file.has_unreadable_zip or file.grade.headline.startswith(UNREADABLE) for file in work):
            return "A file can't be read."
        if any(file.was_stopped for file in work):
            return "A file's check was stopped before it finished."
    best = max(grades, key=lambda grade: grade.rounds_passed)
    if best.rounds_passed > _count_own_rounds(grades):
        return f"Their best file is the same as our {best.published}."
    return ""


def _count_own_rounds(grades: Iterable[Grade]) -> int:
    return max((grade.rounds_passed for grade in grades if not grade.published), default=0)


def _was_checked(grade: Grade) -> bool:
    return grade.status not in ("unchecked", "skipped") and not grade.headline.startswith(UNREADABLE)
