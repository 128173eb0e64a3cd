"""`queue-lab check` with several files."""

import ast
import csv
import io
import json
import os
import signal
import subprocess
import sys
import time

import psutil
import pytest

from lessons.build_it import program
from lessons.build_it.published import describe_published
from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from lessons.catalog import excerpts
from tests.homework_files import make_zip
from webapp import cli
from webapp.cli import grading, homework
from webapp.homework.grades import Grade, finish_grade, start_grade, write_csv
from webapp.homework.lms_names import Student
from webapp.homework.submissions import Submission


def version(name):
    return excerpts.read_source(f"build_it/versions/{name}.py")


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content.encode() if isinstance(content, str) else content)


def check_csv(capsys, *arguments):
    status = cli.main(["check", "--csv", *map(str, arguments)])
    rows = csv.DictReader(io.StringIO(capsys.readouterr().out.removeprefix("\ufeff")))
    return status, {row.pop("path"): row for row in rows}


@pytest.mark.integration
def test_a_folder_gives_one_row_for_each_file(tmp_path, capsys):
    own = version("idempotent") + "\nUNUSED = 1\n"
    write(tmp_path, {"b/队列/checkout.py": own, "=1+2.py": version("naive")})

    status, rows = check_csv(capsys, tmp_path)

    assert status == 1
    assert list(rows) == ["'=1+2.py", "b/队列/checkout.py"]
    assert [(row["status"], row["rounds_passed"], row["published"]) for row in rows.values()] == [
        ("failed", "0", "starter of round 1"),
        ("failed", "1", ""),
    ]
    assert all(
        row["headline"].startswith(f"Round {n}: One crash breaks it: ") for n, row in enumerate(rows.values(), 1)
    )


@pytest.mark.integration
def test_the_check_stops_after_the_rounds_that_were_set(tmp_path, capsys):
    write(tmp_path, {"ada.py": version("with_outbox"), "bola.py": version("idempotent")})

    _, rows = check_csv(capsys, tmp_path, "--through", "2")
    _, only_second = check_csv(capsys, tmp_path / "bola.py", "--round", "2")

    assert [(row["status"], row["rounds_passed"]) for row in rows.values()] == [("passed", "2"), ("failed", "1")]
    assert [row["headline"] for row in only_second.values()] == [rows["bola.py"]["headline"]]
    assert cli.main(["check", str(tmp_path / "ada.py"), "--through", "2", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["passed_rounds"] == [1, 2]


@pytest.mark.integration
def test_named_files_keep_their_paths_in_every_format(tmp_path, capsys, monkeypatch):
    write(tmp_path, {"a/checkout.py": version("idempotent"), "b/checkout.txt": version("with_outbox")})
    monkeypatch.chdir(tmp_path)
    command = ["check", "a", "--round", "1", "b/checkout.txt"]

    assert cli.main([*command, "--json"]) == 0
    files = json.loads(capsys.readouterr().out)["files"]
    assert cli.main(command) == 0
    table = capsys.readouterr().out.splitlines()

    assert [(file["path"], file["status"]) for file in files] == [
        ("a/checkout.py", "passed"),
        ("b/checkout.txt", "passed"),
    ]
    assert table[1].split()[:3] == ["a/checkout.py", "passed", "1"]
    assert table[-1] == "2 passed, 0 failed, 0 with an error"


@pytest.mark.integration
def test_a_file_that_misbehaves_gets_its_row_and_harms_no_other(tmp_path, capsys, monkeypatch):
    good = version("idempotent")
    accidents = {
        "loops.py": "while True:\n    pass\n",
        "exits.py": "import sys\nsys.exit(0)\n",
        "exits_at_once.py": "import os\nos._exit(0)\n",
        "crashes.py": "import os\nos.abort()\n",
        "asks.py": "input()\n",
        "utf16.py": good.encode("utf-16"),
        "zip.py": b"PK\x03\x04\x00\x00\xff\xfe",
        "empty.py": "",
    }
    noisy = "import logging, sys\nlogging.basicConfig(filename='shop.log')\nprint('{}', file=sys.__stdout__)\n" + good
    write(tmp_path, accidents | {"noisy.py": noisy, "right.py": good})
    monkeypatch.chdir(tmp_path)

    status, rows = check_csv(capsys, ".", "--round", "1")

    assert status == 3
    assert {name for name, row in rows.items() if row["status"] == "passed"} == {"noisy.py", "right.py"}
    assert {name for name, row in rows.items() if row["status"] == "error" and row["headline"]} == set(accidents)
    assert "isn't UTF-8 text" in rows["utf16.py"]["headline"]
    assert {file.name for file in tmp_path.iterdir()} == set(rows)


@pytest.mark.integration
def test_an_errors_row_names_its_cause_and_a_refusal_is_not_blamed_on_python(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(program, "BROWSER_PYTHON", (3, sys.version_info.minor + 1))
    write(tmp_path, {"thread.py": "import threading\nthreading.Thread(target=print).start()\n"})

    cli.main(["check", str(tmp_path)])

    output = capsys.readouterr()
    assert "There's an error on line 2. Build it can't check" in output.out
    assert output.err == ""


def test_a_file_that_cannot_be_read_is_not_blamed_on_python(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(program, "BROWSER_PYTHON", (3, sys.version_info.minor + 1))
    write(tmp_path, {"ada.zip": "PK", "bola.py": "x = 1".encode("utf-16")})

    assert cli.main(["check", str(tmp_path)]) == 3
    assert capsys.readouterr().err == ""


@pytest.mark.integration
def test_the_cpu_limit_keeps_the_rounds_that_were_passed(tmp_path, capsys, monkeypatch):
    # Round 3 is the first in which the mailer refuses an address.
    source = version("with_dead_letters").replace("queue.fail(job.token, error, permanent=True)", "sum(range(10**15))")
    write(tmp_path, {"slow.py": source})
    monkeypatch.setattr(grading, "WALL_TIME_FACTOR", 100)

    _, rows = check_csv(capsys, tmp_path, "--cpu-limit", "3")

    assert (rows["slow.py"]["status"], rows["slow.py"]["rounds_passed"]) == ("error", "2")
    assert "3 s of CPU time" in rows["slow.py"]["headline"]


@pytest.mark.integration
def test_a_file_that_waits_for_ever_is_stopped(tmp_path, capsys, monkeypatch):
    write(tmp_path, {"waits.py": "import select\nselect.select([], [], [])\n"})
    monkeypatch.setattr(grading, "WALL_TIME_FACTOR", 1)

    _, rows = check_csv(capsys, tmp_path, "--cpu-limit", "2")

    assert rows["waits.py"]["headline"] == (
        "Round 1: The check was stopped after 2 s. The file may be waiting for something."
    )


@pytest.mark.integration
def test_ctrl_c_stops_quietly_and_leaves_nothing_behind(tmp_path):
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    write(tmp_path, {"class/loops.py": "sum(range(10**15))\n"})
    # A test run that a script starts in the background ignores SIGINT, and its children would inherit that.
    script = "import signal, sys, webapp.cli; signal.signal(signal.SIGINT, signal.default_int_handler)"
    command = [sys.executable, "-c", f"{script}; sys.exit(webapp.cli.main())", "check", tmp_path / "class"]
    environment = os.environ | {"TMPDIR": str(temporary)}
    with subprocess.Popen(command, env=environment, stderr=subprocess.PIPE, process_group=0) as process:
        # However busy the machine is, a worker that has used this much CPU time has reached the file's loop.
        while not any(worker.cpu_times().user > 1 for worker in psutil.Process(process.pid).children()):
            assert process.poll() is None
            time.sleep(0.05)
        assert any(temporary.glob("queue-lab-*"))
        os.killpg(process.pid, signal.SIGINT)  # A terminal signals the workers too.
        _, errors = process.communicate()

    assert (process.returncode, errors.strip()) == (130, b"")
    assert list(temporary.iterdir()) == []
    with pytest.raises(ProcessLookupError):
        os.killpg(process.pid, 0)


@pytest.mark.integration
def test_a_terminal_shows_how_many_files_are_done(tmp_path, capsys, monkeypatch):
    write(tmp_path, {"a.py": version("naive"), "b.py": version("naive")})
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)

    cli.main(["check", str(tmp_path)])

    assert "50%  1 of 2 files" in capsys.readouterr().err


def test_other_files_are_named_and_hidden_ones_and_environments_are_left_out(tmp_path, capsys):
    names = ["a/A.PY", "a/notes.docx", "__MACOSX/._A.py", ".git/x.py", "a/venv/pyvenv.cfg", "a/venv/lib/x.py", "b.py"]
    write(tmp_path, dict.fromkeys(names, ""))
    (tmp_path / "a/up").symlink_to(tmp_path)

    assert [submission.path for submission in homework.find_submissions([str(tmp_path)])] == ["a/A.PY", "b.py"]
    assert "Skipped a/notes.docx: its name doesn't end in .py\n" in capsys.readouterr().err


@pytest.mark.integration
def test_a_zip_gives_every_student_a_row_with_feedback_and_a_skipped_row_changes_no_exit_status(tmp_path, capsys):
    files = {"ada.zip": make_zip({"checkout.py.txt": version("idempotent")}), "bola/": "", "chi.docx": "essay"}
    write(tmp_path, {"class.zip": make_zip(files), "naive.py": version("naive")})

    status, rows = check_csv(capsys, tmp_path / "class.zip", "--round", "1")
    _, failed = check_csv(capsys, tmp_path / "naive.py")

    assert status == 0
    assert {path: row["status"] for path, row in rows.items()} == {
        "ada.zip/checkout.py.txt": "passed",
        "bola": "skipped",
        "chi.docx": "skipped",
    }
    assert all(row["feedback"] for row in rows.values())
    [row] = failed.values()
    report = check(version("naive"), ROUNDS[0])
    assert list(row) == [
        "status",
        "rounds_passed",
        "headline",
        "published",
        "feedback",
        "student",
        "id",
        "student_best",
    ]
    assert row["feedback"].split() == f"{report.story} Hint: {report.hint.text}".split()


def test_a_check_can_report_only_a_status_a_count_and_text():
    start = Grade("ada.py", published="starter of round 1")
    forged = [
        '{"path": "b", "published": ""}',
        '["passed", 99, "", ""]',
        '["passed", 5, "", ""]',
        '["failed", 3, "", ""]',
        '["A+", 5, "", ""]',
        "[" * 10**5,
        b"\xff",
    ]

    assert finish_grade(start, ['["", 2, "", ""]', *forged], "Crashed.", [1, 2, 3]) == Grade(
        "ada.py", "error", 2, "Round 3: Crashed.", "starter of round 1", "Round 3: Crashed."
    )
    assert finish_grade(start, [json.dumps(["failed", 1, "a\nb", "c" * 10**5])], "", [1, 2, 3]) == Grade(
        "ada.py", "failed", 1, "Round 2: a b", "starter of round 1", "c" * 1_999 + "…"
    )


def test_work_that_was_never_checked_has_no_count_that_could_pass_for_a_mark(capsys):
    submissions = [{"source": ""}, {"instead": ("essay.pdf",)}, {"problem": "it isn't UTF-8 text"}]
    grades = [start_grade(Submission("a.py", Student("ada", "31"), **fields)) for fields in submissions]
    grades += [Grade("b.py", "failed"), Grade("c.py", "error")]

    rows = csv.DictReader(io.StringIO(write_csv(grades).decode("utf-8-sig")))
    homework.print_table(grades)

    assert [row["rounds_passed"] for row in rows] == ["", "", "", "0", "0"]
    assert ["0" in line for line in capsys.readouterr().out.splitlines()[1:6]] == [False, False, False, True, True]


@pytest.mark.parametrize(
    ("results", "best"),
    [
        ([("passed", 3), ("error", 0)], "3"),
        ([("failed", 1), ("error", 2), ("skipped", 0)], "2"),
        ([("failed", 0), ("skipped", 0)], "0"),
        ([("skipped", 0)], ""),
        ([("failed", 2), ("unchecked", 0)], ""),
        ([("passed", 3), ("unchecked", 0)], "3"),
    ],
)
@pytest.mark.parametrize("order", [1, -1])
def test_each_of_a_students_rows_has_their_best_once_it_is_known(results, best, order):
    grades = [Grade("a.py", status, rounds, student="Ada", id="31") for status, rounds in results[::order]]
    others = [Grade("b.py", "failed", 1, student="Team A", id="31"), Grade("c.py", "passed", 3, student="Ada", id="32")]

    rows = csv.DictReader(io.StringIO(write_csv([*grades, *others]).decode("utf-8-sig")))

    assert [row["student_best"] for row in rows] == [best] * len(grades) + ["1", "3"]


@pytest.mark.integration
def test_checkout_txt_is_checked_and_counts_for_the_exit_status(tmp_path, capsys):
    write(tmp_path, {"ada/a.py": version("idempotent"), "bola/checkout.txt": version("naive")})

    status, rows = check_csv(capsys, tmp_path, "--through", "1")

    assert (status, rows["bola/checkout.txt"]["status"]) == (1, "failed")


def test_the_command_points_graders_to_the_page(capsys):
    with pytest.raises(SystemExit):
        cli.main(["check", "--help"])

    assert '"Grade homework"' in " ".join(capsys.readouterr().out.split())


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["empty"], "no .py files in empty"),
        (["broken.zip"], "cannot read broken.zip: the zip is damaged"),
        (["a.py", "missing.py"], "cannot read missing.py"),
        ([".", "--cpu-limit", "0"], "--cpu-limit must be from 1"),
        (["a.py", "--through", "6"], "--through must be from 1 to 5, not 6"),
        ([".", "--through", "0"], "--through must be from 1 to 5, not 0"),
        (["a.py", "--round", "0"], "--round must be from 1 to 5, not 0"),
        (["a.py", "--cpu-limit", "5"], "--cpu-limit needs"),
    ],
)
def test_bad_arguments_are_refused_before_any_file_runs(tmp_path, capsys, monkeypatch, arguments, message):
    write(tmp_path, {"a.py": "", "broken.zip": "PK", "empty/.hidden.py": ""})
    monkeypatch.chdir(tmp_path)

    assert cli.main(["check", *arguments]) == 2
    assert message in capsys.readouterr().err


def test_a_published_file_is_recognized_whatever_its_comments_and_layout():
    reformatted = ast.unparse(ast.parse(version("with_card"))).replace("    ", "\t")
    disguised = f'"""My homework."""\n# Week 7\n{reformatted}'

    assert describe_published(disguised) == "solution to round 4, starter of round 5"
    assert describe_published(version("with_card").replace("charge-", "payment-")) == ""
    assert describe_published("def checkout(:") == ""
