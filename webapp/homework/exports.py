"""Find the students and the assignments in a gradebook's export from Canvas, Blackboard or Moodle.

The layouts are those of Canvas's lib/gradebook_exporter.rb, Moodle's mod/assign/gradingtable.php, and Blackboard's
help page "Work Offline With Grade Data".
"""

import re
from dataclasses import dataclass
from typing import NamedTuple

from webapp.homework.sheets import Row, Sheet, UnreadableSheet, read_sheet

NUMBER = re.compile(r"\d[\d.,\s]*")
CANVAS_ASSIGNMENT = re.compile(r"\(\d+\)$")
"""As in "Build it (71)"."""
BLACKBOARD_COLUMN = re.compile(r"\[Total Pts: (?P<points>[^]]*)\]|\|\d+$", re.IGNORECASE)
"""As in "Build it [Total Pts: 3 Score] |4207". The points of a calculated column start with "up to"."""
MOODLE_IDENTIFIER = re.compile(r"(?P<word>\D+)(?P<id>\d+)")
"""As in "Participant 31", or "Teilnehmer/in31"."""


class Column(NamedTuple):
    position: int
    title: str
    maximum: str
    """As the export writes it, such as "3,00". It's empty if the export gives none."""
    display: str = "score"
    """How Blackboard shows the column, such as "letter". Its import may read a mark in that way."""


class Enrolled(NamedTuple):
    """A student's row."""

    id: str
    name: str
    row: Row
    folder_names: tuple[str, ...] = ()
    """If there are any, a student's files must have one of these names as well as the ID."""
    is_locked: bool = False


@dataclass(frozen=True)
class Export:
    system: str
    sheet: Sheet
    columns: list[Column]
    """The columns that can take marks."""
    students: list[Enrolled]


def read_export(data: bytes) -> Export:
    """Return a gradebook that has at least one student and one column for marks. Raises UnreadableSheet."""
    sheet = read_sheet(data)
    export = _read_canvas(sheet) or _read_blackboard(sheet) or _read_moodle(sheet)
    if not export:
        raise UnreadableSheet(
            "its first row isn't the header of Canvas's gradebook (with Student and ID), Blackboard's (with Username) "
            "or a Moodle assignment's grading worksheet (with Identifier first, students below it, and the same "
            "Maximum grade in every row, so not a scale)"
        )
    for row in sheet.rows:
        if any(map(str.strip, row.cells[len(sheet.header) :])):
            raise UnreadableSheet(f"the row on line {row.line} has more cells than the header")
    if not export.students:
        raise UnreadableSheet("it has no students")
    if not export.columns:
        raise UnreadableSheet("it has no column for an assignment that is graded in points")
    return export


def _find_columns(sheet: Sheet, *titles: str) -> list[int]:
    """Return the positions of those titles that the header has."""
    header = [title.casefold() for title in sheet.header]
    return [header.index(title.casefold()) for title in titles if title.casefold() in header]


def _list_students(sheet: Sheet, id_column: int, name_columns: list[int]) -> list[Enrolled]:
    rows = (row for row in sheet.rows if row.read(id_column))
    return [Enrolled(row.read(id_column), ", ".join(filter(None, map(row.read, name_columns))), row) for row in rows]


def _read_canvas(sheet: Sheet) -> Export | None:
    """Canvas doesn't translate its header. The rows about the assignments, such as "Manual Posting", have no ID."""
    ids, names = _find_columns(sheet, "ID"), _find_columns(sheet, "Student", "LastName", "FirstName")
    if not (ids and names):
        return None
    points = next((row for row in sheet.rows if row.read(names[0]).casefold() == "points possible"), None)
    columns = []
    for position, title in enumerate(sheet.header):
        maximum = points.read(position) if points else ""
        is_assignment = NUMBER.fullmatch(maximum) if maximum else CANVAS_ASSIGNMENT.search(title)
        if is_assignment:
            columns.append(Column(position, title, maximum))
    if not (points or columns):  # Our own CSV has a student and an ID too.
        return None
    return Export("Canvas", sheet, columns, _list_students(sheet, ids[0], names))


def _read_blackboard(sheet: Sheet) -> Export | None:
    """Moodle's worksheet can have a Username too, so a column for marks must have Blackboard's kind of title."""
    ids = _find_columns(sheet, "Username")
    matches = {position: BLACKBOARD_COLUMN.search(title) for position, title in enumerate(sheet.header)}
    points = {position: (match["points"] or "").casefold() for position, match in matches.items() if match}
    if not (ids and points):
        return None
    columns = []
    for position, text in points.items():
        number, _, display = text.partition(" ")
        if not text.startswith("up to"):
            columns.append(Column(position, sheet.header[position], number, display or "score"))
    students = _list_students(sheet, ids[0], _find_columns(sheet, "Last Name", "First Name"))
    return Export("Blackboard", sheet, columns, students)


def _read_moodle(sheet: Sheet) -> Export | None:
    """Moodle translates its header, so this goes by the order of the columns.

    They are the identifier, the name and other details unless grading is anonymous, the status, the group and the
    marker if there are any, the grade, and its maximum, which is the same number in every row.
    """
    identified = [(row, match) for row in sheet.rows if (match := MOODLE_IDENTIFIER.fullmatch(row.read(0)))]
    words = {match["word"].strip().casefold() for _, match in identified}
    if len(words) != 1 or identified[0][0] != sheet.rows[0] or MOODLE_IDENTIFIER.fullmatch(sheet.header[0]):
        return None
    columns = []
    for position, title in enumerate(sheet.header[2:-1], 2):
        maximum, *others = {row.read(position + 1) for row, _ in identified}
        if not others and NUMBER.fullmatch(maximum):
            columns.append(Column(position, title, maximum))
    if not columns:
        return None
    grade = columns[-1]  # A department, or the grade itself, can be the same number in every row too.
    has_names = grade.position > 2 and sheet.header[1] != "Status"
    can_change = _find_columns(sheet, "Grade can be changed")
    students = []
    for row, identifier in identified:
        # A group's folder has the group's ID, which can be a student's too. An anonymous folder is "Participant_31".
        folder_names = (row.read(1), identifier["word"])
        is_locked = any(row.read(position) == "No" for position in can_change)
        students.append(Enrolled(identifier["id"], row.read(1 if has_names else 0), row, folder_names, is_locked))
    return Export("Moodle", sheet, [grade], students)
