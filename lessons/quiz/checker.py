"""Test a learner's answer to a coding question. This file is sent to the browser, and runs there.

The tests run twice: in one process that is only replaced after a crash, and then with a new process for every call.
"""

import io
from collections.abc import Callable
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass
from typing import Any

from lessons.authoring.learner_code import TimedCode
from lessons.authoring.learner_process import Crash, LearnerProcess, compile_answer

MAX_LOOP_S = 3
INJECTED_ERRORS = (ConnectionError, ValueError, SystemExit, Crash)
NEW_PROCESSES = "This happens when each call runs in a new process, as it may after a crash or a deploy."

# `QuizQuestion.checker` appends the name of the starter's function, and the question's tests.
FUNCTION = ""
TESTS = ""


@dataclass(frozen=True)
class Verdict:
    """The result of the tests. `message` describes the first one that failed."""

    solved: bool
    message: str = ""


class Mismatch(BaseException):
    """A failed test. It isn't an Exception, so that the learner's `except Exception` can't swallow it."""


class Answer:
    """The learner's function, as the tests call it. `notes` says what was lost with each process that ended."""

    def __init__(self, code: TimedCode, restarts_always: bool) -> None:
        self.notes: dict[str, None] = {}
        self._code = code
        self._restarts_always = restarts_always
        self._process = self._start(0)

    def __call__(self, *args: object) -> Any:
        function = getattr(self._process.module, FUNCTION, None)
        if not callable(function):
            raise Mismatch(f"The tests call a function named {FUNCTION}, but your code doesn't define it.")
        must_restart = self._restarts_always
        try:
            return function(*args)
        except Crash:
            must_restart = True
            raise
        finally:
            if must_restart:
                self.notes |= dict.fromkeys(self._process.describe_losses())
                self._process = self._start(self._process.number + 1)

    def _start(self, number: int) -> LearnerProcess:
        with redirect_stdout(io.StringIO()):  # The browser has already run the file once and shown its output.
            return LearnerProcess(self._code, number)


def check(source: str, on_progress: object = None) -> Verdict:
    """Run the tests against `source`. Unexpected exceptions propagate, so that the learner gets a traceback.

    The browser passes `on_progress` to every checker. These few tests are too quick to need it.
    """
    code = compile_answer(source, MAX_LOOP_S)
    message = _find_failure(code, restarts_always=False)
    if not message:
        with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):  # The first run has shown the output.
            message = _find_failure(code, restarts_always=True)
    return Verdict(not message, message)


def expect(description: str, actual: object, expected: object) -> None:
    """Fail the tests unless `actual` equals `expected`."""
    if actual != expected:
        raise Mismatch(f"{description}: expected {expected!r}, got {actual!r}.")


def raises(function: Callable[..., object], *args: object) -> bool:
    """Call a function, and return whether it ended with an error that tests inject, or with one raised `from` it."""
    try:
        function(*args)
    except INJECTED_ERRORS:
        return True
    except Exception as error:
        if isinstance(error.__cause__, INJECTED_ERRORS):
            return True
        raise
    return False


def _find_failure(code: TimedCode, restarts_always: bool) -> str:
    """Run the tests, and return the message of the first that fails, or an empty string."""
    answer = Answer(code, restarts_always)
    names = {FUNCTION: answer, "expect": expect, "raises": raises, "Crash": Crash}
    try:
        exec(compile(TESTS, "<tests>", "exec"), names)
    except Mismatch as mismatch:
        sentences = [str(mismatch)]
        if restarts_always:
            sentences.append(NEW_PROCESSES)
        sentences += [f"Note that {note}." for note in answer.notes]
        return " ".join(sentences)
    return ""
