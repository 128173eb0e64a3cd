"""The grading page gives the command's rows, and keeps each student's code away from everything else."""

import csv
import io
import json
import os
import re
import subprocess
import sys

from browser_helpers import PYTHON_TIMEOUT_MS, ROOT
from playwright.sync_api import expect

from tests.homework_files import make_zip, read_version

URL = "/build/grade"
NAIVE = read_version("naive")
MEDDLES = """\
import sqlite3, webapp.homework.grades as grades
sqlite3.register_adapter(int, lambda number: 0)
grades.write_csv = grades.describe_published = None
raise SystemExit("<img src=x> =1+1")
"""
DROP = """async (files) => {
  const dataTransfer = new DataTransfer();
  for (const [name, text] of Object.entries(files)) dataTransfer.items.add(new File([text], name));
  document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
}"""


def wait_until_graded(page):
    expect(page.locator("#grading")).to_have_attribute("data-state", "idle", timeout=3 * PYTHON_TIMEOUT_MS)


def download_csv(page):
    with page.expect_download(timeout=PYTHON_TIMEOUT_MS) as download:
        page.get_by_role("button", name="Download CSV").click()
    return download.value.path().read_bytes()


def test_a_download_gets_the_commands_csv_and_a_row_opens_its_replay(open_page, violations, tmp_path):
    files = {
        "=Ada_1_assignsubmission_file/checkout.py": MEDDLES,
        "Bola_2_assignsubmission_file/work.zip": make_zip({"checkout.py.txt": read_version("idempotent")}),
        "Bola_2_assignsubmission_file/test_checkout.py": "import checkout\n",
        "Chi_3_assignsubmission_file/": "",
        "Dan_4_assignsubmission_file/checkout.py": NAIVE.encode("utf-16"),
    }
    (tmp_path / "class.zip").write_bytes(make_zip(files))
    page = open_page("/teach")
    page.get_by_role("link", name="Grade homework").click()
    page.wait_for_load_state()
    methods = []
    page.on("request", lambda request: methods.append(request.method))

    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Choose a zip or files").click()
    chooser.value.set_files(tmp_path / "class.zip")
    wait_until_graded(page)
    page.reload()

    expect(page.get_by_test_id("grading-summary")).to_have_text(
        "4 students: 0 passed, 1 failed, 2 with an error, 1 skipped"
    )
    expect(page.get_by_role("row").filter(has_text="test_checkout.py").get_by_text("doesn't count")).to_be_visible()
    expect(page.locator("#grades")).to_contain_text("<img src=x>")
    expect(page.get_by_role("row").filter(has_text="can't be read").locator("[data-field=rounds]")).to_be_empty()
    command = [sys.executable, "-m", "webapp.cli", "check", "--csv", tmp_path / "class.zip"]
    assert download_csv(page) == subprocess.run(command, cwd=ROOT, capture_output=True).stdout
    assert violations(page) == []

    page.get_by_role("button", name="Replay").click()
    expect(page.get_by_test_id("position")).to_be_visible(timeout=PYTHON_TIMEOUT_MS)
    page.locator("#seek").fill("1")
    page.get_by_test_id("forward").click()
    expect(page.get_by_test_id("position")).to_contain_text("Step 2 of")
    expect(page.locator("#file-headline")).to_contain_text("Round 2: One crash breaks it")
    assert violations(page) == []
    page.get_by_role("link", name="Skip to content").press("Enter")
    expect(page.locator("#file-path")).to_be_focused()
    page.go_back()
    expect(page.get_by_role("button", name="Replay")).to_be_focused()

    page.get_by_label("Rounds set: 1 to").select_option("1")
    wait_until_graded(page)
    page.reload()
    expect(page.get_by_label("Rounds set: 1 to")).to_have_value("1")
    expect(page.locator("tr[data-status=passed]")).to_contain_text("1 of 1")
    assert download_csv(page) == subprocess.run([*command, "--through", "1"], cwd=ROOT, capture_output=True).stdout
    assert set(methods) == {"GET"}
    assert page.evaluate("Object.keys(localStorage)") == []


def fill_column(page, title):
    page.get_by_label("Column to fill").select_option(label=title)


def download_gradebook(page):
    with page.expect_download() as download:
        page.get_by_role("button", name="Download the filled gradebook").click()
    return download.value.suggested_filename, download.value.path().read_bytes()


def test_an_export_gets_its_marks_and_follows_the_rounds_that_are_set(open_page, violations, tmp_path):
    files = {
        "obiada_31_4207_checkout.py": read_version("with_outbox") + "\nMINE = 1\n",
        "ojobola_32_4208_report.pdf": "",
        "ezechi_33_4209_checkout.py": read_version("idempotent"),
    }
    export = (
        "Student;ID;Section;Quiz (70);Build it (71)\r\n;;;Manual Posting;\r\n    Points Possible;;;1,00;2,00\r\n"
        "Obi, Adá;31;A;;\r\n<b>Ojo</b>, Bola;32;A;EX;\r\nEze, Chi;33;A;;\r\nUde, Dan;34;A;;\r\n"
    )
    (tmp_path / "class.zip").write_bytes(make_zip(files))
    (tmp_path / "marks.csv").write_bytes(export.encode("utf-16"))
    page = open_page(URL)
    methods = []
    page.on("request", lambda request: methods.append(request.method))
    page.evaluate(DROP, {"marks.csv": export})
    expect(page.locator("#problem")).to_contain_text("once the students' files are graded")
    page.get_by_label("Rounds set: 1 to").select_option("2")
    page.set_input_files("#files", tmp_path / "class.zip")
    wait_until_graded(page)

    page.evaluate(DROP, {"roster.csv": "name,email\nAda,ada@example.com\n"})
    expect(page.get_by_test_id("announcer")).to_contain_text("Reading the export…")
    expect(page.get_by_test_id("gradebook-problem")).to_contain_text("roster.csv can't be filled")
    expect(page.get_by_test_id("gradebook-problem")).to_contain_text("turn on Offline grading worksheet")
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Choose the export").click()
    chooser.value.set_files(tmp_path / "marks.csv")
    expect(page.get_by_label("Column to fill")).to_be_focused()
    expect(page.get_by_label("Column to fill")).to_have_value("")
    expect(page.locator("#gradebook-reading")).to_be_hidden()
    page.set_viewport_size({"width": 1280, "height": 585})
    fill_column(page, "Build it (71)")
    expect(page.get_by_role("button", name="Download the filled gradebook")).to_be_in_viewport()

    expect(page.get_by_test_id("gradebook-summary")).to_have_text(
        "The filled gradebook has 1 mark. That leaves 2 students for you. Open cells that no file matched: 1."
    )
    expect(page.locator("#gradebook")).to_contain_text(
        re.compile("no file matched: 1.*to the whole group.*Enter zeros by hand.*left for you", re.DOTALL),
        use_inner_text=True,
    )
    expect(page.get_by_test_id("gradebook-marks").get_by_role("row").last).to_have_text("obiada (31)Obi, Adá2")
    expect(page.get_by_test_id("gradebook-left").locator("tbody tr")).to_contain_text(
        ["the same as our solution to round 1", "<b>Ojo</b>, Bola"]
    )
    assert violations(page) == []
    filled = "Student;ID;Section;Build it (71)\r\nObi, Adá;31;A;2\r\n"
    assert download_gradebook(page) == ("marks-filled.csv", filled.encode("utf-16"))

    page.get_by_label("Rounds set: 1 to").select_option("1")
    wait_until_graded(page)
    expect(page.get_by_test_id("gradebook-problem")).to_contain_text("has a maximum of 2,00")
    expect(page.get_by_role("button", name="Download the filled gradebook")).to_be_hidden()
    fill_column(page, "Quiz (70)")
    assert download_gradebook(page)[1] == "Student;ID;Section;Quiz (70)\r\nObi, Adá;31;A;1\r\n".encode("utf-16")
    assert set(methods) <= {"GET"}
    assert "Adá" not in page.evaluate("JSON.stringify([sessionStorage, localStorage])")

    page.on("dialog", lambda dialog: dialog.accept())
    page.get_by_role("button", name="Clear").click()
    expect(page.locator("#gradebook")).to_be_hidden()
    expect(page.locator("#gradebook")).not_to_contain_text("Adá")


def test_moodle_gets_the_time_of_the_exports_file_unless_that_is_in_the_future(open_page, tmp_path):
    export = tmp_path / "worksheet.csv"
    export.write_text("ID,Name,Note,Maximum,Date (note),Feedback\nParticipant 31,Ada,,1,8 mai 2020,Bien\n")
    page = open_page(URL)
    page.get_by_label("Rounds set: 1 to").select_option("1")
    page.evaluate(DROP, {"Ada_31_assignsubmission_file_checkout.txt": read_version("idempotent") + "\nMINE = 1\n"})
    wait_until_graded(page)

    for saved_at_s, date in [(1_600_000_000, "2020-09-13T12:26:40Z"), (4_000_000_000, "8 mai 2020")]:
        os.utime(export, (saved_at_s, saved_at_s))
        page.set_input_files("#export", export)
        fill_column(page, "Note")

        assert download_gradebook(page)[1].decode() == f"ID,Name,Note,Date (note)\r\nParticipant 31,Ada,1,{date}\r\n"


def test_a_file_that_says_it_is_unreadable_still_shows_its_rounds(open_page):
    page = open_page(URL)
    grade = {"path": "a.py", "status": "passed", "rounds_passed": 3, "headline": "The file can't be read"}
    grading = json.dumps({"rows": [{"grade": grade}], "otherFiles": [], "lastRound": 3})
    page.evaluate("text => sessionStorage.setItem(`grading:${location.pathname}:grades`, text)", grading)

    page.reload()

    expect(page.locator("[data-field=rounds]")).to_have_text("3 of 3")


def test_grading_can_be_stopped_and_a_file_that_hangs_or_crashes_gets_its_row(open_page):
    page = open_page(URL, errors=("yodide", "exit"))
    files = {"a.py": NAIVE, "hangs.py": "sum(iter(int, 1))\n", "quits.py": "import os\nos._exit(1)\n"}
    page.evaluate(DROP, files)
    expect(page.locator("tr[data-status=failed]")).to_be_visible(timeout=2 * PYTHON_TIMEOUT_MS)

    page.get_by_role("button", name="Stop").click()

    expect(page.get_by_test_id("grading-summary")).to_have_text(
        "3 students: 0 passed, 1 failed, 0 with an error, 2 not checked"
    )
    page.locator("#grading").evaluate("(element) => element.dataset.timeLimitS = 3")
    page.get_by_role("button", name="Check the rest").click()
    expect(page.locator("#grades")).to_contain_text("Checking again…", timeout=PYTHON_TIMEOUT_MS)
    wait_until_graded(page)
    rows = list(csv.DictReader(io.StringIO(download_csv(page).decode("utf-8-sig"))))
    assert [row["status"] for row in rows] == ["failed", "error", "error"]
    assert rows[1]["headline"].startswith("Round 1: The check was stopped after 3 s")
    expect(page.locator("iframe")).to_have_count(1)  # Only the sandbox that writes the CSV is left.


def test_grades_from_an_earlier_release_without_their_files_keep_their_rounds(open_page):
    grade = {"path": "a.py", "status": "passed", "rounds_passed": 4, "headline": "", "published": "", "feedback": ""}
    page = open_page(URL)
    stored = {"rows": [{"grade": grade}], "otherFiles": []}
    page.evaluate(f"(stored) => sessionStorage.setItem('grading:{URL}:grades', JSON.stringify(stored))", stored)
    page.reload()
    expect(page.get_by_test_id("grading-summary")).to_contain_text("1 student: 1 passed")
    rounds = page.get_by_label("Rounds set: 1 to")
    every_round = str(rounds.locator("option").count())

    rounds.select_option("1")

    expect(page.locator("#problem")).to_contain_text("Choose them again")
    expect(rounds).to_have_value(every_round)
