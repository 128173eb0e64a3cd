"""Run the tests that the page on testing shows. Only code from this package is run."""

import traceback
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

QUEUE_TESTS = Path(__file__).with_name("queue_tests.py")


@dataclass(frozen=True)
class TestResult:
    """One test's result. `line` and `source` locate a failure in the test file."""

    test: str
    passed: bool
    line: int = 0
    source: str = ""
    error: str = ""


@cache
def load_tests(file: Path) -> dict[str, Callable[[], None]]:
    """Return a file's test functions by name, in source order."""
    namespace: dict[str, Any] = {}
    # optimize=0 keeps the assert statements even under `python -O`.
    exec(compile(file.read_bytes(), file, "exec", optimize=0), namespace)
    return {name: test for name, test in namespace.items() if name.startswith("test_")}


def run_tests(file: Path) -> list[TestResult]:
    """Run every test in a file."""
    return [_run_test(file, test) for test in load_tests(file).values()]


def _run_test(file: Path, test: Callable[[], None]) -> TestResult:
    try:
        test()
    except Exception as error:
        frames = traceback.extract_tb(error.__traceback__)
        frame = next(frame for frame in reversed(frames) if frame.filename == str(file))
        message = traceback.format_exception_only(error)[0].strip()
        return TestResult(
            test.__name__, False, frame.lineno or 0, frame.line or "", message
        )
    return TestResult(test.__name__, True)
