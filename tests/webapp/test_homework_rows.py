"""Which files of a download get a row. No file runs here."""

import io
import random
import zipfile

import pytest

from tests.homework_files import make_zip
from webapp.cli.homework import find_submissions
from webapp.homework import entries
from webapp.homework.entries import Entry, UnreadableFile
from webapp.homework.grades import start_grade
from webapp.homework.submissions import read_download

CODE = "x = 1\n"
SKIPPED = "skipped"

# Each layout has its files, and what each row holds.
CANVAS = (
    {
        "obiada_31_4207_checkout.py": CODE,
        "obiada_31_4208_notes.pdf": "",
        "ojobola_LATE_32_4209_checkout.py-1.txt": CODE,
        "ezechi_33_4210_week 7.zip": make_zip({"week 7/checkout.py": CODE, "week 7/README.md": ""}),
        "musadan_34_4211_essay.docx": "",
        "musadan_34_4212_photo.png": "",
        "okoefe_35_text.html": "",
        "anon_x9Kq2_4213_checkout.py": CODE,
        "anon_x9Kq2_4214_notes.pdf": "",
        "रावअमित_36_4215_checkout.py": CODE,
        "रावअमित_36_4216_notes.pdf": "",
    },
    {
        "anon_x9Kq2_4213_checkout.py": CODE,
        "ezechi_33_4210_week 7.zip/week 7/checkout.py": CODE,
        "musadan_34_4211_essay.docx": SKIPPED,
        "obiada_31_4207_checkout.py": CODE,
        "ojobola_LATE_32_4209_checkout.py-1.txt": CODE,
        "okoefe_35_text.html": SKIPPED,
        "रावअमित_36_4215_checkout.py": CODE,
    },
)
MOODLE = (
    {
        "Ada Obi_31_assignsubmission_file/checkout.py": CODE,
        "Ada Obi_31_assignsubmission_onlinetext/onlinetext.html": "",
        "Bola Ojo_32_assignsubmission_file_/": "",
        "Chi Eze_33_assignsubmission_file/work.zip": make_zip({"a.pdf": "", "b.pdf": ""}),
        "Dan Musa_34_assignsubmission_file_checkout.py": CODE,
        "Dan Musa_34_assignsubmission_file_notes.pdf": "",
        ". Sari_35_assignsubmission_file/checkout.py": CODE,
    },
    {
        ". Sari_35_assignsubmission_file/checkout.py": CODE,
        "Ada Obi_31_assignsubmission_file/checkout.py": CODE,
        "Bola Ojo_32_assignsubmission_file_": SKIPPED,
        "Chi Eze_33_assignsubmission_file": SKIPPED,
        "Dan Musa_34_assignsubmission_file_checkout.py": CODE,
    },
)
ATTEMPT = "attempt_2026-10-01-09-00-00"
BLACKBOARD = (
    {
        f"HW_1_ada_obi_{ATTEMPT}.txt": "",
        f"HW_1_ada_obi_{ATTEMPT}_checkout.py": CODE,
        "HW_1_ada_obi_attempt_2026-10-02-09-00-00.txt": "",
        f"HW_1_bola_obi_{ATTEMPT}.txt": "",
        f"HW_1_ceze_{ATTEMPT}.txt": "",
        f"HW_1_ceze_{ATTEMPT}_work.zip": make_zip({"checkout.py": CODE}),
    },
    {
        f"HW_1_ada_obi_{ATTEMPT}_checkout.py": CODE,
        f"HW_1_bola_obi_{ATTEMPT}.txt": SKIPPED,
        f"HW_1_ceze_{ATTEMPT}_work.zip/checkout.py": CODE,
    },
)
BRIGHTSPACE = (
    {
        "31-77 - Ada Obi-Eze - Oct 2, 2026 915 AM/report.pdf": "",
        "31-77 - Ada Obi-Eze - Sep 30, 2026 1105 PM/checkout.py": CODE,
        "32-77 - Bola Ojo - Oct 1, 2026 800 AM - checkout.py": CODE,
        "32-77 - Bola Ojo - Oct 1, 2026 800 AM - notes.pdf": "",
        "33-77 - Bola Ojo - 1 October 2026 2000/report.pdf": "",
        "by email/essay.pdf": "",
        "index.html": "",
        "late.py": CODE,
        "late.zip": make_zip({"essay.pdf": ""}),
    },
    {
        "31-77 - Ada Obi-Eze - Sep 30, 2026 1105 PM/checkout.py": CODE,
        "32-77 - Bola Ojo - Oct 1, 2026 800 AM - checkout.py": CODE,
        "33-77 - Bola Ojo - 1 October 2026 2000": SKIPPED,
        "by email": SKIPPED,
        "late.py": CODE,
        "late.zip": SKIPPED,
    },
)
BY_HAND = (
    {
        "ada/src/checkout.py": CODE,
        "ada/docs/report.pdf": "",
        "ada/Screenshot_20260301_101500_Chrome.jpg": "",
        "ada/Screenshot_20260302_091200_Chrome.jpg": "",
        "bola/.DS_Store": "",
        "chi.zip": make_zip({}),
        "dan.zip": make_zip({"venv/pyvenv.cfg": "", "venv/lib/x.py": "", "checkout.py": CODE}),
        "hw_3_1001_efe.py": CODE,
        "hw_3_1002_femi.pdf": "",
        "Thumbs.db": "",
    },
    {
        "ada/src/checkout.py": CODE,
        "bola": SKIPPED,
        "chi.zip": SKIPPED,
        "dan.zip/checkout.py": CODE,
        "hw_3_1001_efe.py": CODE,
        "hw_3_1002_femi.pdf": SKIPPED,
    },
)
LAYOUTS = pytest.mark.parametrize(
    ("files", "rows"),
    [CANVAS, MOODLE, BLACKBOARD, BRIGHTSPACE, BY_HAND],
    ids=["Canvas", "Moodle", "Blackboard", "Brightspace", "by hand"],
)


def describe(submissions):
    return {item.path: item.problem or (SKIPPED if item.source is None else item.source) for item in submissions}


def read_zip(data):
    return describe(read_download([Entry(("class.zip",), lambda: io.BytesIO(data))]).submissions)


def inside(folder, items):
    return {f"{folder}/{name}": value for name, value in items.items()}


@LAYOUTS
def test_every_student_has_a_row_in_a_zip_and_in_its_folder(files, rows, tmp_path):
    zipfile.ZipFile(io.BytesIO(make_zip(files))).extractall(tmp_path)

    assert list(read_zip(make_zip(files)).items()) == list(rows.items())
    assert describe(find_submissions([str(tmp_path)])) == rows


@LAYOUTS
def test_a_folder_or_a_zip_around_the_whole_download_is_not_a_student(files, rows):
    from_macos = {"week 7/": "", **inside("week 7", files), "week 7/.DS_Store": "", "__MACOSX/week 7/._a.py": b"\0\5"}
    from_windows = {name.replace("/", "\\"): data for name, data in inside("week 7", files).items()}

    assert read_zip(make_zip(from_macos)) == inside("week 7", rows)
    assert read_zip(make_zip(from_windows | {"week 7\\desktop.ini": ""})) == inside("week 7", rows)
    assert read_zip(make_zip({"all.zip": make_zip(files)})) == inside("all.zip", rows)


@pytest.mark.parametrize(
    ("files", "students"),
    [
        (CANVAS[0], "anon_x9Kq2|ezechi=33|musadan=34|obiada=31|ojobola=32|okoefe=35|रावअमित=36"),
        (MOODLE[0], ". Sari=35|Ada Obi=31|Bola Ojo=32|Chi Eze=33|Dan Musa=34"),
        ({"Default group_assignsubmission_file/a.py": CODE}, "Default group"),
        (BLACKBOARD[0], "ada_obi|bola_obi|ceze"),
        ({f"HW_1_ceze_{ATTEMPT}_a.py": CODE}, "ceze"),
        ({f"HW_{name}_{ATTEMPT}_a.py": CODE for name in ("s1", "s12")}, "s12|s1"),
        (BRIGHTSPACE[0], "Ada Obi-Eze=31|Bola Ojo=32|Bola Ojo=33|by email|late.py|late.zip"),
        (BY_HAND[0], "ada|bola|chi.zip|dan.zip|hw_3_1001_efe.py|hw_3_1002_femi.pdf"),
        (inside("2026-10 - Queues - Fall 2026", {"ada/a.py": CODE, "ada/b.py": CODE, "b.py": CODE}), "ada|ada|b.py"),
    ],
)
def test_a_row_has_its_students_name_and_id(files, students):
    download = read_download([Entry(("class.zip",), lambda: io.BytesIO(make_zip(inside("week 7", files))))])

    grades = map(start_grade, download.submissions)

    assert "|".join(row.id if row.id == row.student else f"{row.student}={row.id}" for row in grades) == students


def list_ids(names):
    data = make_zip(dict.fromkeys(names, CODE))
    return [row.student.id for row in read_download([Entry(("class.zip",), lambda: io.BytesIO(data))]).submissions]


CLASS = ["lee_32_4208_a.py", "obi_31_4207_a.py"]


@pytest.mark.parametrize(
    ("names", "ids"),
    [
        ([*CLASS, "z/lee_LATE_32_4300_a.py"], "32 31 32"),
        (["late/kim_33_4300_a.py", *(f"sub/{name}" for name in CLASS)], "33 32 31"),
        (["obi_31_4207_a.py"], "31"),
        (["kim_33_4209_checkout", *CLASS], "33 32 31"),
        (["kim_33_4209_work/a.py", "kim_33_4209_work/hw_3_1001_b.py", *CLASS], "33 33 32 31"),
        (["kim_33_4209_work/Kim_7_assignsubmission_file/a.py", *CLASS], "33 32 31"),
        (["kim.ipynb", "kim.py", *CLASS], "kim.ipynb kim.py 32 31"),
        (["lee_30_4206_a.py", *CLASS], "30 32 31"),
        ([*CLASS, "z/married_LATE_31_4300_a.py"], "32 31 31"),
        ([*CLASS, "obi_ada31_question_555_4300_a.py"], "32 31 31"),
        ([*CLASS, "z/a.py", "z/b.py", "z/c.py"], "32 31 z z z"),
        ([*CLASS, "zed_99_4207_a.py"], "32 31 99"),
        ([*CLASS, "z/jo_34_4301_a.pdf", "z/kim_33_4300_a.pdf"], "32 31 34 33"),
        ([f"cs_101_2026_fall/{name}" for name in CLASS], "32 31"),
        ([*(f"cs_101_2026_a/{name}" for name in CLASS), "z/kim_33_4209_a.py"], "32 31 33"),
        (
            ["_33_question_555_4209_a.py", "lee_bo32_question_555_4208_a.py", "obi31_question_555_4207_a.pdf"],
            "33 32 31",
        ),
    ],
)
def test_canvas_ids_are_read_throughout_its_download(names, ids):
    assert list_ids(names) == ids.split()


@pytest.mark.parametrize(
    "names",
    [
        ["Ada/checkout_01_08_2027.py", "Ada/test_01_09_2027.py", "Bo/checkout_01_08_2027.py", "Bo/test_01_08_2027.py"],
        ["Ada/hw_3_1001_a.py", "Bo/hw_3_1002_a.py"],
        ["Ada/hw_3_1001_a.py", "Bo/a.pdf"],
        ["Ada/hw_3_1001_a.py", "Bo/lab_4_1002_a.py"],
        ["Dana.ipynb", "ada_2026_10_01.py", "bola_2026_10_02.py", "eve.pdf"],
        ["ada_01_10_2026_a.py", "bola_01_11_2027_a.py"],
        ["ada_2026_1001_a.py", "bola_2026_1002_a.py"],
        ["cs_101_20231234_ada.py", "cs_101_20231235_bola.py"],
        ["hw_3_1001_ada.py", "hw_3_1002_bola.py", "hw_4_1003_chen.py"],
        ["Ada/hw_3_1001_a.py", "Bo/hw_3_1002_a.pdf"],
        ["hw_3_1001_ada.py", "hw_3_1002_bola.py", "hw_3_1003_chen.pdf"],
        ["hw_3_1001_ada.py", "hw_3_1002_bola.pdf", "kim.pdf"],
        ["hw_3_1001_ada.py", "hw_4_1002_bola.pdf"],
        ["hw_3_1001_ada/a.py", "hw_3_1002_bola.py"],
        ["hw_3_1001_ada.pdf", "hw_3_1002_bola.pdf"],
    ],
)
def test_dates_and_numbers_in_names_made_by_hand_are_not_ids(names):
    assert list_ids(names) == [name.partition("/")[0] for name in names]


@pytest.mark.parametrize("folder", ["", "late/"])
@pytest.mark.parametrize(
    ("name", "content"),
    [("checkout.py", CODE), ("checkout.txt", CODE), ("a.zip", make_zip({"a.py": CODE, "b.md": ""}))],
    ids=["py", "txt", "zip"],
)
def test_one_canvas_students_code_and_other_files_are_one_student(folder, name, content):
    data = make_zip({f"{folder}obi_LATE_31_4207_{name}": content, f"{folder}obi_LATE_31_4208_notes.pdf": ""})

    [row] = read_download([Entry(("class.zip",), lambda: io.BytesIO(data))]).submissions

    assert (row.student, row.source) == (("obi", "31"), CODE)


def test_checkout_txt_is_python_but_other_text_files_are_not():
    python = ["Checkout.TXT", "checkout (1).txt", "checkout-2.txt", "checkout.txt", "obi_31_4207_checkout.txt"]
    others = ["checkout notes.txt", "notes.txt", f"Checkout_ada_{ATTEMPT}.txt"]

    rows = read_zip(make_zip(dict.fromkeys(python + others, CODE)))

    assert [path for path, source in rows.items() if source == CODE] == python


def test_a_students_photos_are_not_students():
    photos = ["z/img_20261001_101500_1.jpg", "z/img_20261002_101501_1.jpg", "z/more/pxl_20261003_101502_1.jpg"]

    assert list_ids([*CLASS, "z/a.py", "z/b.py", *photos, "kim_33_4209_a.py"]) == ["33", "32", "31", "z", "z"]


def test_a_zip_around_the_class_is_not_a_canvas_student():
    assert read_zip(make_zip({"cs_101_2026_fall.zip": make_zip(CANVAS[0])})) == inside(
        "cs_101_2026_fall.zip", CANVAS[1]
    )


@pytest.mark.parametrize(
    ("starts", "ids"),
    [
        (["Queue_Lab_aobi", "Queue_Lab_b_lee"], "aobi b_lee"),
        (["HW_1_20231234", "HW_1_20231235"], "20231234 20231235"),
        (["HW 1_21_001", "HW 1_22_001"], "21_001 22_001"),
        (["HW 1 late_aobi", "HW 1_aobi", "HW 1_blee"], "aobi aobi blee"),
    ],
)
def test_a_blackboard_username_follows_the_title_that_the_names_share(starts, ids):
    names = [f"{start}_{ATTEMPT}{end}" for start in starts for end in (".txt", "_a.py")]

    assert list_ids(names) == ids.split()


@pytest.mark.parametrize(
    ("names", "ids"),
    [
        (["ada/a.py", "ada/b.py", f"ada/HW_ada_{ATTEMPT}_a.py", "bo/", "cy.pdf"], "ada ada ada bo cy.pdf"),
        ([f"Ada_31_assignsubmission_file/{name}" for name in CLASS] + ["z.py"], "31 31 z.py"),
        (["ada/a.py", "ada/log_2_1000_a.txt", "ada/run_1_1000_a.txt", "bo/a.py"], "ada bo"),
        (["late/", f"late/HW_ada_{ATTEMPT}_a.py", "z.py"], "ada z.py"),
        ([f"HW_ada_{ATTEMPT}_a.py", "cy.ipynb", "index.html"], "ada"),
        (["a/Ada_31_assignsubmission_file/a.py", "a/bo.pdf", "a/cy.pdf", "z.py"], "31 z.py"),
        (["a/31-77 - Ada - Oct 2, 2026 915 AM/a.py", "a/index.html", "cy.pdf"], "31 cy.pdf"),
    ],
)
def test_beside_an_lms_name_only_loose_files_that_are_not_code_lose_their_rows(names, ids):
    assert list_ids(names) == ids.split()


@pytest.mark.parametrize(
    ("names", "ids"),
    [
        (["class/kim/a.py", "class/lou/a.py", "class/ned/README.md", "roster.csv"], "kim lou ned"),
        (["Marks.XLSX", "fall/class/kim/a.py", "fall/class/lou/a.py", "fall/roster.csv"], "kim lou"),
        ([*(f"class/{name}" for name in CLASS), "roster.csv"], "32 31"),
        (["README.md", "class/kim/a.py", "class/lou/a.py", "class/ned/README.md", "roster.csv"], "kim lou ned"),
        (["class/kim/a.py", "class/lou/a.py", "grades.ods", "LICENSE", "rubric.pdf"], "kim lou"),
        (["README.md", "kim/a.py", "kim/essay.pdf"], "README.md kim"),
        (["class/kim/a.py", "class/lou/essay.pdf", "roster.csv"], "kim lou"),
        (["kim/a.py", "lou.md"], "kim lou.md"),
        (["kim/a.py", "lou/data.csv"], "kim lou"),
        (["kim/a.py", "lou.xlsx", "ned/a.py"], "kim lou.xlsx ned"),
        (["Kim_7_assignsubmission_file/a.py", "Lou_8_assignsubmission_file_a.csv"], "7 8"),
    ],
)
def test_a_loose_file_beside_the_classs_folder_is_ignored_but_a_students_file_is_not(names, ids):
    assert list_ids(names) == ids.split()


def test_a_roster_beside_the_classs_zip_is_one_of_the_other_files():
    data = make_zip({"kim/a.py": CODE, "lou/a.py": CODE})

    download = read_download([Entry(("class.zip",), lambda: io.BytesIO(data)), Entry(("roster.csv",), io.BytesIO)])

    assert [row.student.id for row in download.submissions] == ["kim", "lou"]
    assert download.other_files == {"roster.csv": ""}


def test_a_row_knows_that_its_student_has_an_unreadable_zip_without_a_row():
    data = make_zip({"kim/a.py": CODE, "kim/final.zip": "PK", "lou/a.py": CODE, "lou/notes.pdf": ""})

    download = read_download([Entry(("class.zip",), lambda: io.BytesIO(data))])

    assert [row.has_unreadable_zip for row in download.submissions] == [True, False]


def test_a_test_file_belongs_to_the_student_of_the_file_that_it_is_named_after():
    names = ["ada/checkout.py", "ada/other.py", "ada/test_bo.py", "ada/test_checkout.py"]

    assert list_ids(names) == ["checkout.py", "other.py", "test_bo.py", "checkout.py"]


def test_brightspaces_index_is_one_of_the_other_files():
    download = read_download([Entry(("class.zip",), lambda: io.BytesIO(make_zip(BRIGHTSPACE[0])))])

    assert "index.html" in download.other_files


def test_a_skipped_row_names_the_files_that_were_handed_in():
    files = {"ada/src/work.7z": "", "bola/": "", **{f"chi/{name}.txt": "" for name in "abcdefg"}}

    download = read_download([Entry(("class.zip",), lambda: io.BytesIO(make_zip(files)))])

    assert [start_grade(submission).headline for submission in download.submissions] == [
        "No .py file was found, only work.7z.",
        "No .py file was found.",
        "No .py file was found, only a.txt, b.txt, c.txt and 4 more.",
    ]


def test_the_downloads_of_two_sections_keep_their_students_apart():
    files = {"a.zip": make_zip(CANVAS[0]), **inside("b", MOODLE[0]), "b/roster.csv": ""}

    assert read_zip(make_zip(files)) == inside("a.zip", CANVAS[1]) | inside("b", MOODLE[1])


def test_each_of_several_paths_is_a_student(tmp_path, monkeypatch):
    files = {"ada/checkout.py": CODE, "ada/notes.md": "", "bola/": "", "chi.txt": CODE, "dan.docx": b"PK\xff"}
    zipfile.ZipFile(io.BytesIO(make_zip(files))).extractall(tmp_path)
    monkeypatch.chdir(tmp_path)

    rows = describe(find_submissions(["dan.docx", "chi.txt", "bola", "./ada/"]))

    assert list(rows.items()) == [
        ("dan.docx", SKIPPED),
        ("chi.txt", CODE),
        ("bola", SKIPPED),
        ("ada/checkout.py", CODE),
    ]


def test_a_file_that_two_paths_lead_to_has_one_row_with_the_path_as_it_was_given(tmp_path, monkeypatch):
    zipfile.ZipFile(io.BytesIO(make_zip({"ada/a.py": CODE, "b.py": CODE}))).extractall(tmp_path)
    monkeypatch.chdir(tmp_path)

    rows = find_submissions(["ada", "ada/a.py", "ada/../b.py"])

    assert [row.path for row in rows] == ["ada/a.py", "ada/../b.py"]


@pytest.mark.parametrize("name", ["Jose\u0301.py".encode(), "José.py".encode("cp437")], ids=["macOS", "Windows"])
def test_a_name_without_the_unicode_flag_keeps_its_accents(name):
    placeholder = "x" * len(name)

    assert read_zip(make_zip({placeholder: CODE}).replace(placeholder.encode(), name)) == {"José.py": CODE}


@pytest.mark.integration
def test_a_students_bad_zip_gets_a_row_that_names_the_cause_and_harms_no_other():
    locked = bytearray(make_zip({"a.py": CODE}))
    locked[locked.index(b"PK\1\2") + 8] |= 1
    nested = make_zip({"a.py": CODE})
    for _ in range(3):
        nested = make_zip({"z.zip": nested})
    files = {
        "big.py": " " * 2**21,
        "bomb.zip": make_zip({f"{number}.py": " " * 2**20 for number in range(51)}),
        "bzip.zip": make_zip({"a.py": CODE}, zipfile.ZIP_BZIP2),
        "cut.zip": make_zip({"a.py": CODE})[:40],
        "locked.zip": bytes(locked),
        "many.zip": make_zip({f"{outer}.zip": make_zip({f"{n}.py": "" for n in range(60)}) for outer in range(2)}),
        "nested.zip": nested,
        "right.py": b"\xef\xbb\xbfx = 1\r\n",
    }

    assert read_zip(make_zip(files)) == {
        "big.py": "it's larger than 1 MB",
        "bomb.zip": "it unpacks to more than 50 MB or 100 files, so unzip it first",
        "bzip.zip/a.py": "its zip uses an unusual kind of compression, so unzip it first",
        "cut.zip": "the zip is damaged",
        "locked.zip/a.py": "its zip has a password",
        "many.zip": "it unpacks to more than 50 MB or 100 files, so unzip it first",
        "nested.zip/z.zip/z.zip/z.zip": "it's inside 4 other zips",
        "right.py": CODE,
    }


def test_a_bad_zip_beside_a_students_python_file_is_one_of_the_other_files():
    data = make_zip({"ada/checkout.py": CODE, "ada/old.zip": "PK", "bola/notes.pdf": "", "bola/work.zip": "PK"})

    download = read_download([Entry(("class.zip",), lambda: io.BytesIO(data))])

    assert describe(download.submissions) == {"ada/checkout.py": CODE, "bola/work.zip": "the zip is damaged"}
    assert download.other_files == {"ada/old.zip": "the zip is damaged", "bola/notes.pdf": ""}


def test_a_bad_zip_keeps_its_row_when_the_python_file_is_in_another_folder():
    files = {"hw/ada/src/checkout.py": CODE, "hw/ada/old.zip": "PK", "hw/bola/work.zip": "PK", "solution.py": CODE}

    assert read_zip(make_zip(files)) == {
        "hw/ada/src/checkout.py": CODE,
        "hw/bola/work.zip": "the zip is damaged",
        "solution.py": CODE,
    }


def test_the_command_says_why_a_zip_without_a_row_was_not_read(tmp_path, capsys):
    (tmp_path / "class.zip").write_bytes(make_zip({"ada/test.py": CODE, "ada/work.zip": "PK", "bola.py": CODE}))

    find_submissions([str(tmp_path / "class.zip")])

    assert capsys.readouterr().err == "Skipped ada/work.zip: the zip is damaged\n"


def test_a_download_that_unpacks_to_too_much_is_refused(monkeypatch):
    monkeypatch.setattr(entries, "OUTER_LIMIT", entries.Limit(megabytes=1, files=3))

    with pytest.raises(UnreadableFile, match="more than 1 MB or 3 files"):
        read_zip(make_zip({"ada.zip": make_zip({"a.py": "", "b.py": ""}), "bola.py": ""}))


def test_no_damage_to_a_students_zip_costs_another_student_their_row():
    generator = random.Random(1)
    for _ in range(500):
        damaged = bytearray(make_zip({"a/checkout.py": CODE * 20, "b.pdf": ""}))
        for _ in range(3):
            damaged[generator.randrange(len(damaged))] = generator.randrange(256)

        rows = read_zip(make_zip({"ada.zip": bytes(damaged), "bola.py": CODE}))

        assert rows.pop("bola.py") == CODE
        assert rows
