"""The sandbox's security policy, and the source bundles together with the runner that executes them."""

import ast
import json
import subprocess
import sys
from base64 import b64encode
from hashlib import sha256
from pathlib import Path
from tempfile import mkdtemp

import pytest

from lessons import quiz
from lessons.build_it.rounds import ROUNDS
from lessons.catalog import excerpts, exercises
from tests.markup import parse_html

RUN_JOBS = """
import os

RESULTS_FILE = Path(sys.argv[1])

def end_worker(line):
    RESULTS_FILE.write_text(dumps([*results, {"slept_on_line": line}]))
    os._exit(0)

results = []
for files, job in json.load(sys.stdin):
    install(json.dumps(files))
    results.append(json.loads(run(json.dumps(job), on_sleep=end_worker)))
    results[-1]["html"] = json.loads(render_step(job.get("query", "")))
RESULTS_FILE.write_text(dumps(results))
"""


@pytest.fixture
def run_jobs(app, client, tmp_path):
    """Run (files, job) pairs in one interpreter that, like the worker, can only import the bundled files.

    A sleep ends the interpreter, as it ends the worker, and the result of that job is `{"slept_on_line": line}`.
    """
    runner = app.extensions["assets"]["js/python/runner.py"].body.decode().replace("/home/pyodide", tmp_path.as_posix())
    bundle = client.get("/python/lessons.json").json

    def run_jobs(jobs):
        payload = json.dumps([(bundle | files, job) for files, job in jobs])
        # The results come back in a file, because a job's output and Python's warnings use the standard streams.
        results_file = Path(mkdtemp(dir=tmp_path), "results.json")
        command = [sys.executable, "-I", "-S", "-c", runner + RUN_JOBS, results_file]
        subprocess.run(command, input=payload, text=True, check=True)
        return json.loads(results_file.read_text())

    return run_jobs


def test_sandbox_has_no_origin_and_its_policy_allows_no_host(app, client):
    response = client.get(app.jinja_env.globals["asset"]("js/python/sandbox.html"))
    page = parse_html(response.text)
    script_hash = b64encode(sha256(page.script.string.replace("\r\n", "\n").encode()).digest()).decode()

    assert response.headers["Content-Security-Policy"] == "sandbox allow-scripts"
    assert [rule.strip() for rule in page.select_one("[http-equiv=Content-Security-Policy]")["content"].split(";")] == [
        "default-src 'none'",
        f"script-src 'sha256-{script_hash}' 'wasm-unsafe-eval' blob: data:",
        "worker-src data:",
    ]


def test_bundles_contain_no_answers(app, client):
    paths = [*client.get("/python/lessons.json").json, *client.get("/practice/sms-consumer/files.json").json]
    paths += json.loads(app.extensions["assets"]["py/stage.json"].body)
    paths = [path for path in paths if path != "lessons/authoring/predictions.py"]  # It only defines the classes.

    assert [path for path in paths if any(word in path for word in ("solution", "question", "quiz", "predict"))] == []


def test_exercise_without_code_has_no_checker_bundle(client):
    assert client.get("/practice/pick-the-guarantee/files.json").status_code == 404


@pytest.mark.integration
def test_every_solution_passes_with_only_the_bundled_files(client, run_jobs):
    jobs = [
        (
            client.get(f"/practice/{item.slug}/files.json").json,
            {"source": item.code.solution, "check": item.code.checker},
        )
        for item in exercises.exercises()
        if item.code
    ]

    assert [result["error"] or result["verdict"]["solved"] for result in run_jobs(jobs)] == [True] * len(jobs)


def test_quiz_answer_can_be_corrected_in_the_same_interpreter(run_jobs):
    question = next(question for question in quiz.questions().values() if question.kind == "write")
    files = {"question_check.py": question.checker}

    results = run_jobs(
        (files, {"source": source, "check": "question_check"}) for source in (question.starter, question.solution)
    )

    assert [result["verdict"]["solved"] for result in results] == [False, True]


def test_errors_are_located_in_the_learners_code(run_jobs):
    sources = ["x = 1\n1 / 0", "x = 1\ny = 2\ndef", "raise SystemExit(2)", "raise SystemExit(0)"]

    assert [result["line"] for result in run_jobs(({}, {"source": source}) for source in sources)] == [2, 3, 1, None]


def test_code_that_waits_for_the_keyboard_gets_a_plain_message_on_its_line(run_jobs):
    calls = ["input('Press Enter')", "breakpoint()", "sys.stdin.read()", "list(sys.stdin)"]

    results = run_jobs(({}, {"source": f"import sys\n{call}"}) for call in calls)

    for result in results:
        assert "NoKeyboardError: Code can't read the keyboard here" in result["error"]
        assert "learner_code" not in result["error"]
        assert result["line"] == 2


def test_a_retry_loop_does_not_swallow_the_message_about_the_keyboard(run_jobs):
    source = "while True:\n    try:\n        input()\n    except Exception:\n        print('Try again')"

    (result,) = run_jobs([({}, {"source": source})])

    assert ("can't read the keyboard" in result["error"], result["line"]) == (True, 3)


@pytest.mark.parametrize(
    ("setup", "call"),
    [
        ("import time", "time.sleep(0)"),
        ("from time import sleep as pause", "pause(1)"),
        ("from time import *", "sleep(1)"),
        ("import importlib", "importlib.import_module('time').sleep(1)"),
        ("import sched; timers = sched.scheduler(); timers.enter(1, 1, int)", "timers.run()"),
        ("import asyncio", "asyncio.run(asyncio.sleep(1))"),
        ("from asyncio.tasks import sleep", "sleep(delay=1)"),
    ],
)
def test_a_sleep_ends_the_run_however_it_was_imported(run_jobs, setup, call):
    assert run_jobs([({}, {"source": f"{setup}\n{call}"})]) == [{"slept_on_line": 2}]


@pytest.mark.parametrize(
    ("before", "after"),
    [("try:", "except: pass"), ("try:", "finally: continue"), ("with contextlib.suppress(BaseException):", "")],
)
def test_a_retry_loop_cannot_swallow_a_sleep(run_jobs, before, after):
    source = f"import contextlib, time\nwhile True:\n    {before}\n        time.sleep(1)\n    {after}"

    assert run_jobs([({}, {"source": source})]) == [{"slept_on_line": 4}]


def sleep_in_every_function(source):
    """Return a file without its demo, in which each function starts with a sleep inside a `try`."""
    tree = ast.parse(source.partition('if __name__ == "__main__":')[0])
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef):
            node.body[:0] = ast.parse("try: time.sleep(0.001)\nexcept: pass").body
    return f"import time\n{ast.unparse(tree)}"


@pytest.mark.integration
def test_every_exercise_and_quiz_question_stops_at_a_sleep_that_only_its_checker_reaches(client, run_jobs):
    tasks = [
        (client.get(f"/practice/{item.slug}/files.json").json, item.code.checker, item.code.solution)
        for item in exercises.exercises()
        if item.code
    ]
    tasks += [
        ({f"check_{number}.py": question.checker}, f"check_{number}", question.solution)
        for number, question in enumerate(quiz.questions().values())
        if question.kind == "write"
    ]

    for files, checker, solution in tasks:
        source = sleep_in_every_function(solution)
        unchecked, checked = run_jobs([(files, {"source": source}), (files, {"source": source, "check": checker})])

        assert unchecked["error"] is None
        assert source.splitlines()[checked["slept_on_line"] - 1].strip() == "time.sleep(0.001)"


@pytest.mark.integration
def test_build_it_keeps_its_simulated_sleep(app, run_jobs):
    files = json.loads(app.extensions["assets"]["py/stage.json"].body)
    solution = excerpts.read_source(f"build_it/versions/{ROUNDS[0].solution}.py")
    source = f"""{solution}
import time
real_checkout = checkout

def checkout(*args):
    start = time.time()
    time.sleep(2)
    assert round(time.time() - start) == 2
    return real_checkout(*args)
"""

    (result,) = run_jobs([(files, {"source": source, "round": 1})])

    assert result["verdict"]["status"] == "passed"


def test_endless_loop_is_located_in_the_program_and_in_a_test(client, run_jobs):
    files = client.get("/practice/full-jitter/files.json").json
    checker = exercises.exercise("full-jitter").code.checker
    # A clock that gains a second whenever it is read saves waiting for the limits.
    hurry = "import itertools, lessons.authoring.learner_code as code; code.monotonic = itertools.count().__next__"
    source = "def full_jitter(*args):\n    while True: pass\n"
    jobs = [{"source": hurry}, {"source": f"{source}full_jitter()"}, {"source": source, "check": checker}]

    _, program, test = run_jobs((files, job) for job in jobs)

    assert (program["line"], test["line"]) == (2, 2)
    assert "EndlessLoop: the loop on line 2 was still running" in program["error"]
    assert "the loop on line 2 was still running" in test["verdict"]["got"]


@pytest.mark.integration
def test_program_that_empties_its_arguments_does_not_change_a_later_check(app, run_jobs):
    files = json.loads(app.extensions["assets"]["py/stage.json"].body)
    start = excerpts.read_source(f"build_it/versions/{ROUNDS[0].start}.py")
    vandal = start.replace("queue.ack(job.token)", "job.payload.clear(); order.clear()")
    vandal = vandal.replace('queue.enqueue("order-paid", order)', 'queue.enqueue("order-paid", order); order.clear()')

    before, during, after = run_jobs((files, {"source": source, "round": 1}) for source in (start, vandal, start))

    assert after == before != during


def test_asyncio_timers_work_and_a_deadlock_raises(run_jobs):
    sources = [f"from asyncio import *\nrun(wait_for(Event().wait(), {timeout}))" for timeout in (0.01, None)]

    timer, deadlock = run_jobs(({}, {"source": source}) for source in sources)

    assert timer["summary"] == "TimeoutError"
    assert "deadlock" in deadlock["summary"]


@pytest.mark.integration
def test_build_it_checks_and_renders_with_only_the_bundled_files(app, run_jobs, soup):
    files = json.loads(app.extensions["assets"]["py/stage.json"].body)
    job = {"source": soup("/build?round=2").textarea.text, "round": 2, "query": "step=fault&move=1"}

    (result,) = run_jobs([(files, job)])

    assert result["verdict"]["status"] == "failed"
    assert "Checkout crashes before it can enqueue the job." in result["html"]
