"""Run the answer to an exercise or a quiz question as a process that can crash and be replaced.

A new process has fresh globals, other values for `hash()` and `id()`, another process ID and a later clock. A test
crashes a process by raising Crash from a function that the answer calls. As after `kill -9`, none of the answer's code
runs after that: no `except` or `finally` block, and no exit from a `with` block.
"""

import ast
import builtins
import sys
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack
from copy import copy
from types import ModuleType
from typing import Any

from lessons.authoring.learner_code import TimedCode
from lessons.authoring.process_values import salted_hash, simulate_clock_or_os

FILENAME = "exercise.py"
MODULE_NAME = "exercise"
RESTART_GAP_S = 465 * 86_400 + 3_661
"""A year, 100 days, an hour, a minute and a second, so that every part of the time changes in the next process."""
SKIPS_BLOCK = "__skips_block__"
GUARD_EXIT = "__guard_exit__"


class Crash(BaseException):
    """A simulated process crash. It extends BaseException so that `except Exception` can't survive it."""


def compile_answer(source: str, loop_limit_s: float) -> TimedCode:
    """Compile a file for LearnerProcess. Raises SyntaxError."""
    tree = _AddCrashGuards().visit(ast.parse(source, FILENAME))
    return TimedCode(tree, FILENAME, loop_limit_s)


class LearnerProcess:
    """A process that has run the file's top level. Give each process that follows another a higher `number`."""

    def __init__(self, code: TimedCode, number: int = 0) -> None:
        self.number = number
        self._notes: list[str] = []
        self._has_crashed = False
        self.module = ModuleType(MODULE_NAME)
        sys.modules[MODULE_NAME] = self.module  # dataclasses look up their module
        hooks = {
            "__import__": self._import,
            "hash": self._hash,
            "id": lambda value: id(value) + number * 2**48,
            SKIPS_BLOCK: self._skips_block,
            GUARD_EXIT: lambda manager: _GuardedExit(manager, self._is_dead),
        }
        vars(self.module)["__builtins__"] = vars(builtins) | hooks
        code.execute(vars(self.module))
        self._first_values = {
            name: copy(value)
            for name, value in vars(self.module).items()
            if isinstance(value, list | set | dict | int) and not name.startswith("__")
        }

    def describe_losses(self) -> list[str]:
        """Return what its code relied on that a crash or a restart takes away, as clauses for the learner."""
        changed = [name for name, first in self._first_values.items() if vars(self.module).get(name) != first]
        return self._notes + [f"a new process doesn't keep the global variable {name!r}" for name in changed]

    def read_clock_s(self) -> float:
        self._add_note("the clock shows a later time in the next process")
        return time.time() + self.number * RESTART_GAP_S

    def read_process_id(self) -> int:
        return 1_000 + self.number

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)  # The browser's runner replaces this function with one that ends the run.

    def _import(self, name: str, *args: Any, **kwargs: Any) -> ModuleType:
        return simulate_clock_or_os(name, self) or __import__(name, *args, **kwargs)

    def _hash(self, value: object) -> int:
        result = salted_hash(self.number, value)
        if result != salted_hash(self.number + 1, value):
            self._add_note("hash() gives the same string a different number in each process")
        return result

    def _is_dead(self) -> bool:
        # The crash is remembered, because Python closes a generator's open blocks later, with another exception.
        error = sys.exception()
        if isinstance(error, BaseExceptionGroup):  # `except*` wraps what it catches.
            error = error.exceptions[0]
        if isinstance(error, Crash):
            self._has_crashed = True
        return self._has_crashed

    def _skips_block(self, description: str) -> bool:
        if self._is_dead():
            self._add_note(f"{description} doesn't run, because no code runs after a crash")
        return self._has_crashed

    def _add_note(self, note: str) -> None:
        if note not in self._notes:
            self._notes.append(note)


class _GuardedExit:
    """Wraps a context manager, and leaves out its exit in a process that has crashed."""

    def __init__(self, manager: AbstractContextManager[object], is_dead: Callable[[], bool]) -> None:
        self._manager = manager
        self._is_dead = is_dead
        self._stack = ExitStack()

    def __enter__(self) -> object:
        return self._stack.enter_context(self._manager)

    def __exit__(self, *error: Any) -> bool | None:
        if self._is_dead():
            return False
        return self._stack.__exit__(*error)


class _AddCrashGuards(ast.NodeTransformer):
    """Makes each block that could run after a crash ask its process first."""

    def visit_Try(self, node: ast.Try | ast.TryStar) -> ast.stmt:
        self.generic_visit(node)
        for handler in node.handlers:
            description = f"the except block on line {handler.lineno}"
            handler.body.insert(0, _parse_at(handler, f"if {SKIPS_BLOCK}({description!r}): raise"))
        if node.finalbody:
            first = node.finalbody[0]
            description = f"the finally block on line {first.lineno}"
            guard = _parse_at(first, f"if not {SKIPS_BLOCK}({description!r}): pass")
            guard.body = node.finalbody
            node.finalbody = [guard]
        return node

    def visit_TryStar(self, node: ast.TryStar) -> ast.stmt:
        return self.visit_Try(node)

    def visit_With(self, node: ast.With) -> ast.stmt:
        self.generic_visit(node)
        for item in node.items:
            call = _parse_at(item.context_expr, f"{GUARD_EXIT}()").value
            call.args = [item.context_expr]
            item.context_expr = call
        return node


def _parse_at(place: ast.AST, statement: str) -> Any:
    """Parse one statement, and give it the position of `place`, so that tracebacks keep the learner's lines."""
    (parsed,) = ast.parse(statement).body
    for node in ast.walk(parsed):
        ast.copy_location(node, place)
    return parsed
