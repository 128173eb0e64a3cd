"""Filling a gradebook's export. No student's file runs here."""

import base64
import csv
import io
import json
import random
from collections import Counter
from dataclasses import asdict
from types import SimpleNamespace

import pytest

from webapp.homework import page
from webapp.homework.exports import read_export
from webapp.homework.gradebook import CannotFill, GradedFile, fill
from webapp.homework.grades import Grade, finish_grade, start_grade, write_csv
from webapp.homework.lms_names import Student
from webapp.homework.sheets import UnreadableSheet
from webapp.homework.submissions import Submission

CANVAS = """\
Student,ID,SIS User ID,Section,Notes,Midterm (70),Build it (71),Current Score (2026)
,,,,,Manual Posting,,
    Points Possible,,,,,50.00,3.00,(read only)
"Obi, Ada",31,32,A,,44.50,,89.00
"Ojo, Bola",32,31,A,=1+1,,,
"""
MOODLE = """\
\ufeffIdentifier,"Full name",Username,Status,Grade,"Maximum grade","Last modified (grade)","Feedback comments"
"Participant 31","Zoë O'Brien",zoe,Submitted,,3.00,-,
"Participant 32","Bola Ojo",bola,Submitted,,3.00,-,
"""
BLACKBOARD = """\
"Last Name"\t"First Name"\t"Username"\t"Total [Total Pts: up to 3 Score] |6"\t"Build it [Total Pts: 3 Score] |7"
"Obi"\t"Ada"\t"aobi"\t""\t"Needs Grading"
"Ojo"\t"Bola"\t"bojo"\t""\t"In Progress"
"""


def graded(rounds, id="31", student="ada", path="a.py", published="", **flags):
    status = "passed" if rounds == 3 else "failed"
    return GradedFile(Grade(path, status, rounds, published=published, student=student, id=id), **flags)


def ungraded(**fields):
    return GradedFile(start_grade(Submission("a.py", Student("ada", "31"), **fields)))


def fill_last(text, *files, last_round=3, encoding="utf-8"):
    """Fill the last column that is offered, and return the file's lines below its header, and the outcomes."""
    export = read_export(text.encode(encoding))
    data, outcomes, _ = fill(export, export.columns[-1], files, last_round)
    return data.decode(encoding).splitlines()[1:], outcomes


def refuse(data):
    """Return what the page says about an export."""
    return json.loads(page.list_columns("export.csv", SimpleNamespace(to_bytes=lambda: data)))["problem"]


@pytest.mark.parametrize(
    ("text", "system", "titles"),
    [
        (CANVAS, "Canvas", ["Midterm (70)", "Build it (71)"]),
        (MOODLE, "Moodle", ["Grade"]),
        (MOODLE.replace("Submitted", "101"), "Moodle", ["Grade"]),
        (BLACKBOARD, "Blackboard", ["Build it [Total Pts: 3 Score] |7"]),
    ],
)
def test_only_assignments_are_offered(text, system, titles):
    export = read_export(text.encode())

    assert (export.system, [column.title for column in export.columns]) == (system, titles)


@pytest.mark.parametrize(
    ("text", "file", "expected"),
    [
        (CANVAS, graded(2), 'Student,ID,SIS User ID,Section,Build it (71)\r\n"Obi, Ada",31,32,A,2\r\n'),
        (
            '\ufeff"LastName";FirstName;ID;Section;Notes;Midterm (70);Build it (71);Total\nObi;Ada;31;A;Hi;44,50;;89\n',
            graded(2),
            "\ufeffLastName;FirstName;ID;Section;Build it (71)\r\nObi;Ada;31;A;2\r\n",
        ),
        (
            MOODLE,
            graded(2, "32", "Bola Ojo"),
            "\ufeffIdentifier,Full name,Grade,Last modified (grade)\r\nParticipant 32,Bola Ojo,2,-\r\n",
        ),
        (
            BLACKBOARD,
            graded(2, "aobi"),
            '"Last Name"\t"First Name"\t"Username"\t"Build it [Total Pts: 3 Score] |7"\r\n'
            '"Obi"\t"Ada"\t"aobi"\t"2"\r\n',
        ),
    ],
)
def test_the_file_has_only_the_marked_rows_and_the_columns_that_the_import_needs(text, file, expected):
    export = read_export(text.encode())

    assert fill(export, export.columns[-1], [file], 3).data.decode() == expected


@pytest.mark.parametrize("text", [CANVAS, CANVAS.replace(",,,,,Manual Posting,,\n", "")])
def test_canvas_is_matched_on_its_id_whatever_rows_are_above_the_students(text):
    filled, [outcome] = fill_last(text, graded(2))

    assert filled == ['"Obi, Ada",31,32,A,2']
    assert (outcome.student, outcome.gradebook_name) == ("ada", "Obi, Ada")


@pytest.mark.parametrize("cell", ["Needs Grading", "Needs Marking"])
def test_blackboard_is_matched_on_the_username_and_keeps_its_quotes_and_encoding(cell):
    text = BLACKBOARD.replace("Needs Grading", cell)

    filled, outcomes = fill_last(text, graded(1, "AObi"), graded(3, "bojo"), encoding="utf-16")

    assert filled == ['"Obi"\t"Ada"\t"aobi"\t"1"']
    assert [(item.gradebook_name, item.rounds, item.reason) for item in outcomes] == [
        ("Obi, Ada", 1, ""),
        ("Ojo, Bola", 3, 'The cell already has "In Progress".'),
    ]


@pytest.mark.parametrize(
    ("path", "usernames", "marked"),
    [
        ("HW_m_lee_attempt_2026-10-01-09-00-00_a.py", ["m_lee", "lee"], []),
        ("HW_m_lee_attempt_2026-10-01-09-00-00_a.py", ["M_Lee", "k_lee"], ["M_Lee"]),
        ("HW_lee_attempt_2026-10-01-09-00-00_a.py", ["m_lee", "lee"], ["lee"]),
        ("a.py", ["m_lee", "lee"], []),
    ],
)
def test_a_blackboard_id_that_may_be_the_end_of_another_username_marks_nobody(path, usernames, marked):
    text = "Username,Build it |7\n" + "".join(f"{name},\n" for name in usernames)

    filled, [outcome] = fill_last(text, graded(3, "lee", "lee", path))

    assert filled == [f'"{name}","3"' for name in marked]
    assert outcome.reason == ("" if marked else "Several rows fit this ID: lee and m_lee.")


@pytest.mark.parametrize("display", ["Percentage", "Letter", "Complete/Incomplete", "Text"])
def test_a_blackboard_column_must_be_shown_as_a_score(display):
    with pytest.raises(CannotFill, match="show it as a score"):
        fill_last(BLACKBOARD.replace("Pts: 3 Score", f"Pts: 3 {display}"), graded(3, "aobi"))


def make_worksheet(later):
    """Return Ada's worksheet, given the `{title: cell}` after the maximum."""
    cells = {"ID": "P 31", "Name": "Ada", "Status (a)": "x", "Note": "", "Max": "3,00", **later}
    return "\n".join(";".join(line) for line in (cells, cells.values()))


@pytest.mark.parametrize("no", ["No", "Nein", "Não", "Нет", "Ні", "Όχι", "Nu", "Ez", "否", "아니오", "لا"])
@pytest.mark.parametrize("workflow", [{}, {"Workflow": "In review"}])
def test_a_grade_that_moodle_has_locked_is_left_in_any_language(no, workflow):
    filled, [outcome] = fill_last(make_worksheet({**workflow, "Open": no, "Date (grade)": "-"}), graded(3))

    assert (filled, outcome.reason) == ([], "Moodle says that this grade can't be changed.")


def test_an_answer_or_a_comment_of_no_locks_nothing():
    later = {"Open": "Yes", "Date (work)": "-", "Online text": "No", "Date (grade)": "-", "Feedback": "No"}

    assert fill_last(make_worksheet(later), graded(3))[0] == ["P 31;Ada;3;-"]


def fill_on_page(text, saved_at_ms):
    """Return the lines of the page's file, in which Ada gets a 3."""
    rows = json.dumps([{"grade": asdict(graded(3).grade)}])
    reply = json.loads(page.fill_gradebook(SimpleNamespace(to_bytes=text.encode), 0, rows, 3, saved_at_ms))
    return base64.b64decode(reply["base64"]).decode().splitlines()


DATE = "Freitag, 8. Januar 2027, 11:00"
SAVED_AT_MS = 1_799_452_805_900
SAVED_AT = "2027-01-09T00:00:05Z"


@pytest.mark.parametrize(
    ("later", "title", "cell"),
    [
        ({"Date (work)": DATE, "Date (grade)": DATE, "Feedback": "See page 2"}, ";Date (grade)", f";{SAVED_AT}"),
        ({"Date (work)": DATE, "Text": DATE, "Date (grade)": "-", "Feedback": DATE}, ";Date (grade)", ";-"),
        ({"修改（提交）": "-", "修改（评分）": "2027年01月8日", "反馈": "好"}, ";修改（评分）", f";{SAVED_AT}"),
        ({"تعديل (التقدير)": "٨ يناير ٢٠٢٧"}, ";تعديل (التقدير)", f";{SAVED_AT}"),
        # Moodle refuses the next two files, which lack the grade's date, so it changes no feedback.
        ({"Date (grade)": DATE, "Feedback (text)": "Good"}, ";Feedback (text)", ";Good"),
        ({"Date": DATE, "Feedback": "Good"}, "", ""),
    ],
)
def test_moodle_gets_only_one_later_column_which_is_chosen_by_its_title(later, title, cell):
    assert fill_on_page(make_worksheet(later), SAVED_AT_MS) == [f"ID;Name;Note{title}", f"P 31;Ada;3{cell}"]


def test_moodles_date_is_kept_if_the_exports_time_is_not_known():
    assert fill_on_page(make_worksheet({"Date (grade)": DATE}), 0)[1] == f"P 31;Ada;3;{DATE}"


GERMAN = "ID;Vollständiger Name;Status;Bewertung;Bestwertung\nTeilnehmer/in31;Ada Obi;Abgegeben;;3,00\n"
ANONYMOUS = "Identifier,Status,Grade,Maximum grade\nParticipant 31,Submitted,,3.00\n"
WITHOUT_STATUS = "Identifier,Full name,Grade,Maximum grade\nParticipant 31,Ada Obi,,3.00\n"
ANONYMOUS_GROUPS = "Identifier,Status,Group,Grade,Maximum grade\nParticipant 31,Submitted,Team B,,3.00\n"


@pytest.mark.parametrize(
    ("text", "folder", "is_filled"),
    [
        (MOODLE, "OBrien, Zoe\u0308", True),
        (MOODLE, "Participant", True),
        (MOODLE, "Zoë", False),
        (MOODLE, "Team A", False),
        (GERMAN, "Ada Obi", True),
        (GERMAN, "Teilnehmerin", True),
        (GERMAN, "Team A", False),
        (ANONYMOUS, "Participant", True),
        (ANONYMOUS, "Team A", False),
        (WITHOUT_STATUS, "Ada Obi", True),
        (WITHOUT_STATUS, "Team A", False),
        (GERMAN.replace("Ada Obi", "राम"), "राम", True),
        (GERMAN.replace("Ada Obi", "राम"), "रीमा", False),
        (ANONYMOUS_GROUPS, "Team A", False),
    ],
)
def test_a_moodle_groups_id_never_marks_the_student_who_has_the_same_id(text, folder, is_filled):
    filled, [outcome] = fill_last(text, graded(2, student=folder))

    assert (bool(filled), not outcome.reason) == (is_filled, is_filled)


@pytest.mark.parametrize("order", [1, -1])
def test_a_moodle_groups_file_does_not_join_the_files_of_the_student_who_has_the_same_id(order):
    files = [graded(1, "32", "Bola Ojo"), graded(3, "32", "Team A")]

    filled, outcomes = fill_last(MOODLE, *files[::order])

    assert filled == ["Participant 32,Bola Ojo,1,-"]
    assert [(item.student, item.rounds, item.reason) for item in outcomes[::order]] == [
        ("Bola Ojo", 1, ""),
        ("Team A", 3, "The names differ, so this may be a group's ID."),
    ]


def test_only_open_cells_count_as_having_no_file():
    rows = ["31,Ada,,3,Yes", "32,Bo,,3,Yes", "33,Chi,,3,Yes", "34,Di,2,3,Yes", "35,Ed,,3,No", "36,Flo,,3,Yes"]
    text = "Identifier,Full name,Grade,Maximum grade,Grade can be changed\n" + "".join(f"P {row}\n" for row in rows)
    export = read_export(text.encode())
    files = [graded(2), graded(0, "32", "Bo"), graded(3, "33", "Team A")]

    assert fill(export, export.columns[0], files, 3).without_file == 2  # Chi and Flo


UNCHECKED = ungraded(source="")
UNREADABLE = ungraded(problem="it isn't UTF-8 text")
STARTER = graded(2, published="starter of round 3")


@pytest.mark.parametrize(
    ("files", "rounds", "reason"),
    [
        ([graded(0)], 0, "No .py file passed a round"),
        ([graded(1), graded(2, student="married"), ungraded()], 2, ""),
        ([ungraded(instead=("essay.pdf",))], None, "only essay.pdf"),
        ([UNREADABLE], None, "can't be read"),
        ([graded(2), UNREADABLE], 2, "can't be read"),
        ([graded(2, has_unreadable_zip=True)], 2, "can't be read"),
        ([graded(2), UNCHECKED], 2, "hasn't been checked"),
        ([graded(2), graded(1, was_stopped=True)], 2, "was stopped"),
        ([graded(3), UNCHECKED, UNREADABLE, graded(1, was_stopped=True)], 3, ""),
        ([STARTER], 2, "our starter of round 3"),
        ([STARTER, graded(1)], 2, "our starter of round 3"),
        ([STARTER, graded(2)], 2, ""),
        ([graded(2, published="solution to round 2, starter of round 3")], 2, "round 2 and our starter"),
        ([graded(0, published="starter of round 1")], 0, "No .py file passed a round"),
        ([graded(3, published="solution to round 3"), UNCHECKED], 3, "our solution to round 3"),
        ([graded(3, path="Ada_31_assignsubmission_file/a.py")], 3, "from Moodle, but the export is from Canvas"),
        ([graded(3, path="HW_31_attempt_2026-10-01-09-00-00_a.py")], 3, "from Blackboard"),
    ],
)
def test_a_mark_is_the_most_rounds_unless_there_is_doubt(files, rounds, reason):
    for ordered in (files, files[::-1]):
        filled, [outcome] = fill_last(CANVAS, *ordered)

        assert filled == ([] if reason else [f'"Obi, Ada",31,32,A,{rounds}'])
        assert (outcome.rounds, bool(outcome.reason)) == (rounds, bool(reason))
        assert reason in outcome.reason


def test_a_check_cannot_pass_its_file_off_as_unreadable():
    result = json.dumps(["passed", 3, UNREADABLE.grade.headline, ""])
    grade = finish_grade(Grade("a.py", student="ada", id="31"), [result], "", [1, 2, 3])

    assert fill_last(CANVAS, GradedFile(grade))[0] == ['"Obi, Ada",31,32,A,3']


def test_an_id_with_no_row_or_with_two_is_listed():
    text = CANVAS + '"Eze, Chi",31,,A,,,,\n'

    filled, outcomes = fill_last(text, graded(3), graded(1, "99"))

    assert filled == []
    assert [item.reason for item in outcomes] == [
        "Several rows fit this ID: 31 and 31.",
        "The export has no row with this ID.",
    ]


def test_if_nobody_matches_the_message_has_both_kinds_of_id():
    with pytest.raises(CannotFill, match="The files have kim and lou, and the export has 31 and 32"):
        fill_last(CANVAS, graded(3, "kim"), graded(3, "lou"))


@pytest.mark.parametrize(
    ("text", "file"),
    [
        (CANVAS, graded(3, "obiada_31_9001_checkout.py", path="obiada_31_9001_checkout.py")),
        (CANVAS, graded(3, "kim")),
        (CANVAS, graded(3, "anon_x1", path="anon_x1_4207_a.py")),
        (MOODLE, graded(3, "7", path="Team A_7_assignsubmission_file/a.py")),
    ],
)
def test_if_nobody_matches_the_step_is_never_to_get_the_same_download_again(text, file):
    with pytest.raises(CannotFill, match="enter the marks by hand"):
        fill_last(text, file)


@pytest.mark.parametrize(
    ("text", "maximum"),
    [
        (CANVAS.replace("3.00", "30.00"), "30.00"),
        (CANVAS.replace("3.00", "30"), "30"),
        (GERMAN.replace("3,00", "30"), "30"),
        (BLACKBOARD.replace("Pts: 3 Score", "Pts: 30 Score"), "30"),
        (CANVAS.replace("3.00", "3.50"), "3.50"),
        (GERMAN.replace("3,00", "100,00"), "100,00"),
        (BLACKBOARD.replace("Pts: 3 Score", "Pts: 10"), "10"),
    ],
)
def test_another_maximum_fills_nothing(text, maximum):
    with pytest.raises(CannotFill, match=f"a maximum of {maximum}, .* maximum grade to 3, and export again.$"):
        fill_last(text, graded(3))


@pytest.mark.parametrize(("maximum", "last_round"), [("3.00", 5), ("1.00", 5), ("100.00", 5), ("3.00", 4)])
def test_the_step_for_another_maximum_holds_only_if_rounds_set_is_right(maximum, last_round):
    step = f"Rounds set is what you assigned. If both are right, set the assignment's maximum grade to {last_round},"

    with pytest.raises(CannotFill, match=f"a maximum of {maximum}, but Rounds set is {last_round}. Check .*{step}"):
        fill_last(CANVAS.replace("3.00", maximum), graded(3), last_round=last_round)


COURSE_EXPORT = b'"First name","Last name","ID number","Assignment: Build it (Real)"\nAda,Obi,,-\n'
SCALE = MOODLE.replace("3.00", '"Poor\nGood"').replace("Maximum grade", "Scale")


@pytest.mark.parametrize(
    ("data", "step"),
    [
        (COURSE_EXPORT, "If it's Moodle's course export, turn on Offline grading worksheet"),
        (b"OrgDefinedId,Username,Build it Points Grade\n#1,#ada,\n", "enter the marks by hand"),
        (b'Username,Address,Phone\ns1234,"1 Main St\nLagos",\n', "enter the marks by hand"),
    ],
)
def test_another_kind_of_export_is_told_what_to_use_instead(data, step):
    assert step in refuse(data)


@pytest.mark.parametrize(
    ("data", "cause", "step"),
    [
        (b"PK\x03\x04\x14\x00", "isn't a CSV file", "without saving it in a spreadsheet"),
        (GERMAN.encode("cp1252"), "UTF-8", "without saving it in a spreadsheet"),
        (GERMAN.partition("\n")[0].encode(), "no students", "Clear any filter"),
        (MOODLE.replace("3.00", "").encode(), "no assignment", "maximum grade in points"),
        (SCALE.encode(), "no assignment", "maximum grade in points"),
        (b"Username,Total [Total Pts: up to 3 Score] |6\nada,\n", "no assignment", "maximum grade in points"),
    ],
)
def test_the_right_kind_of_export_is_never_told_to_turn_on_the_worksheet(data, cause, step):
    problem = refuse(data)

    assert cause in problem
    assert step in problem
    assert "Offline" not in problem


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        (GERMAN.encode("cp1252"), "UTF-8"),
        (CANVAS.encode("utf-16-le"), "byte order mark"),
        (b"PK\x03\x04\x14\x00", "isn't a CSV file"),
        (b"\r\n", "empty"),
        (write_csv([graded(3).grade]), "header in the first row"),
        (f"Week 7,,,,,,,\n{MOODLE[1:]}".encode(), "header in the first row"),
        (MOODLE.partition("\n")[2].encode(), "header in the first row"),
        (CANVAS.replace('"Obi, Ada"', "Obi, Ada").encode(), "line 4 has more cells"),
        (CANVAS.replace('Bola"', "Bola").encode(), "quotation mark is missing or out of place in the row on line 5"),
        (CANVAS.partition('"')[0].encode(), "no students"),
        (b"username,name\ns1234,Ada\n", "header in the first row"),
    ],
)
def test_a_file_that_is_not_a_whole_export_is_refused_with_the_cause(data, cause):
    with pytest.raises(UnreadableSheet, match=cause):
        read_export(data)


def test_a_worksheet_can_hold_a_long_essay():
    text = MOODLE.replace("-,\n", f"-,{'x' * 200_000}\n", 1)

    assert fill_last(text, graded(1, "32", "Bola Ojo"))[0] == ["Participant 32,Bola Ojo,1,-"]


CELLS = ["", "", " ", "Needs Grading", "EX", "N/A", "0", "2,50", "-1", "=A1", "007", 'a "b"', "x;\ty", "é\r\n😀\u2028"]
LAYOUTS = {
    "Canvas": (["Student", "ID", "Quiz (70)", "Build it (71)", "Exam (72)"], lambda id, a, b, c: [a, id, a, b, c]),
    "Blackboard": (
        ["Last Name", "Username", "Quiz |6", "Build it |7", "Exam |8"],
        lambda id, a, b, c: [a, id, a, b, c],
    ),
    "Moodle": (
        ["Identifier", "Full name", "Status", "Grade", "Maximum grade", "Feedback"],
        lambda id, a, b, c: [f"Participant {id}", "ada", a, b, "3.00", f"{c}."],
    ),
}


def test_the_filled_file_has_no_grade_but_the_listed_marks():
    rng = random.Random(0)
    seen = Counter()
    for _ in range(300):
        system = rng.choice(list(LAYOUTS))
        header, make_row = LAYOUTS[system]
        ids = [str(id) for id in rng.sample(range(1, 30), 8)]
        rows = [make_row(id, *rng.choices(CELLS, k=3)) for id in ids]
        marks = {id: rng.randrange(4) for id in [*rng.sample(ids, 5), "99"]}
        kept = [0, 1, 3]
        expected = [[header[position] for position in kept]]
        wanted = {}
        without_file = 0
        for id, row in zip(ids, rows, strict=True):
            is_open = row[3] in ("", " ", "Needs Grading")
            without_file += is_open and id not in marks
            if is_open and marks.get(id):
                wanted[id] = marks[id]
                expected.append([str(marks[id]) if position == 3 else row[position] for position in kept])
            while rng.random() < 0.8 and row[-1] == "":
                row.pop()
            seen[system, "filled" if id in wanted else "zero" if is_open else "kept"] += id in marks
            seen["too short"] += len(row) < 4 and id in wanted
        separator, encoding = rng.choice(",;\t"), rng.choice(["utf-8", "utf-8-sig", "utf-16"])
        output = io.StringIO()
        options = {
            "quoting": rng.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL]),
            "lineterminator": rng.choice(["\n", "\r\n"]),
        }
        csv.writer(output, delimiter=separator, **options).writerows([header, *rows])
        text = output.getvalue().removesuffix(rng.choice(["", options["lineterminator"]]))
        export = read_export(text.encode(encoding))
        [column] = [column for column in export.columns if column.position == 3]

        filled = fill(export, column, [graded(rounds, id) for id, rounds in marks.items()], 3)

        assert list(csv.reader(io.StringIO(filled.data.decode(encoding), newline=""), delimiter=separator)) == expected
        assert {item.id: item.rounds for item in filled.outcomes if not item.reason} == wanted
        assert {item.id for item in filled.outcomes} == set(marks)
        assert filled.without_file == without_file
        assert filled.data.decode(encoding).encode(encoding) == filled.data  # It has the byte order mark, if any.
    cases = [(system, case) for system in LAYOUTS for case in ("kept", "filled", "zero")]
    assert min(seen[case] for case in ["too short", *cases]) > 5
