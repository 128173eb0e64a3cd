"""Build it refuses a file that has an `async def` or imports asyncio."""

import pytest

from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source

SOLUTION = read_source("build_it/versions/idempotent.py")
REFUSAL = "Build it can't check async code."
ASYNC_LINES = [
    "async def send(): pass",
    "async def jobs(): yield",
    "import asyncio",
    "import json, asyncio as aio",
    "import asyncio.tasks",
    "from asyncio import TimeoutError",
    "from asyncio.tasks import sleep as pause",
]


def assert_refused(report, line):
    assert (report.status, report.headline) == ("error", f"There's an error on line {line}.")
    assert REFUSAL in report.story


@pytest.mark.parametrize("round", ROUNDS, ids=lambda round: round.slug)
def test_asyncio_run_does_not_hide_a_race(round):
    racy = read_source(f"build_it/versions/{ROUNDS[-1].start}.py").replace("def worker", "async def handle")
    wrapper = """
import asyncio

def worker(db, queue, mailer):
    asyncio.run(handle(db, queue, mailer))
"""
    line = racy.splitlines().index("async def handle(db, queue, mailer):") + 1

    assert_refused(check(racy + wrapper, round), line)


@pytest.mark.parametrize("line", ASYNC_LINES)
@pytest.mark.parametrize("block", ["", "def never_called():\n    ", "class Helper:\n    ", "if False:\n    "])
def test_the_first_async_line_is_an_error_wherever_it_is(block, line):
    source = f"{block}{line}\nimport asyncio\nasync def later(): pass\n{SOLUTION}"

    assert_refused(check(source, ROUNDS[0]), line=2 if block else 1)


def test_nothing_in_a_refused_file_runs(monkeypatch):
    calls = []
    monkeypatch.setattr("builtins.trace", lambda: calls.append("trace"), raising=False)
    source = f"trace()\nimport asyncio\n{SOLUTION}"

    assert_refused(check(source, ROUNDS[0]), line=2)
    assert calls == []


def test_an_async_def_is_reported_before_a_misplaced_await():
    source = f"async def send(): pass\ndef helper(): await send()\n{SOLUTION}"

    assert_refused(check(source, ROUNDS[0]), line=1)


def test_an_undefined_asyncio_does_not_get_advice_to_import_it():
    report = check(f"def helper(): asyncio.sleep(1)\nhelper()\n{SOLUTION}", ROUNDS[0])

    assert_refused(report, line=1)
    assert "forget to import" not in report.story


@pytest.mark.parametrize(
    "line",
    [
        "# async def send(): import asyncio",
        "NOTE = '''\nimport asyncio\nasync def send(): pass\n'''",
        "def asyncio_free(): pass",
        "if False: import asyncio_helpers",
        "if False: from . import helpers",
    ],
)
def test_a_file_that_only_mentions_async_code_is_checked(line):
    assert check(f"{line}\n{SOLUTION}", ROUNDS[0]).status == "passed"
