"""Turn code that would wait or loop forever into an error that names the line."""

import ast
import io
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from time import monotonic
from types import CodeType
from typing import NoReturn

START_LOOP = "__start_loop__"


class NoKeyboardError(BaseException):
    """A learner's code tried to read the keyboard. It extends BaseException so that a retry loop can't swallow it."""


class EndlessLoop(BaseException):
    """A loop ran for too long. It extends BaseException so that `except Exception` can't keep the loop going."""

    def __init__(self, line: int, limit_s: float) -> None:
        super().__init__(f"the loop on line {line} was still running after {limit_s:g} seconds")
        self.line = line


@contextmanager
def no_keyboard() -> Iterator[None]:
    """Make `input()`, `breakpoint()` and any other read of standard input raise NoKeyboardError."""
    stdin = sys.stdin
    breakpointhook = sys.breakpointhook
    sys.stdin = _NoInput()
    sys.breakpointhook = _refuse_breakpoint
    try:
        yield
    finally:
        sys.stdin = stdin
        sys.breakpointhook = breakpointhook


class _NoInput(io.TextIOBase):
    def read(self, size: int | None = -1) -> NoReturn:
        raise NoKeyboardError("Code can't read the keyboard here. Remove the call that waits for input.")

    def readline(self, size: int | None = -1) -> NoReturn:
        self.read()


def _refuse_breakpoint(*args: object, **kwargs: object) -> NoReturn:
    raise NoKeyboardError("Code can't read the keyboard here, so there is no debugger. Use print() to see a value.")


class TimedCode:
    """A compiled file in which a `for` or `while` loop raises EndlessLoop once it has run for `limit_s` seconds.

    Each loop has its own timer, so the error names the endless loop and not a short one inside it. The limit is a time
    rather than a count, because a loop that logs is slow. Raises SyntaxError if `source` doesn't compile.
    """

    def __init__(self, source: str | ast.Module, filename: str, limit_s: float) -> None:
        self.endless_loop: EndlessLoop | None = None
        """The first loop that was stopped. It is kept here because the file's own code may catch the exception."""
        self._limit_s = limit_s
        tree = ast.parse(source, filename) if isinstance(source, str) else source
        self._code: CodeType = compile(_AddLoopTimers().visit(tree), filename, "exec")

    def execute(self, names: dict[str, object]) -> None:
        """Run the file with `names` as its globals."""
        names[START_LOOP] = self._start_loop
        exec(self._code, names)

    def _start_loop(self, line: int) -> Callable[[], None]:
        deadline = monotonic() + self._limit_s

        def check_deadline() -> None:
            if monotonic() > deadline:
                self.endless_loop = self.endless_loop or EndlessLoop(line, self._limit_s)
                raise self.endless_loop

        return check_deadline


class _AddLoopTimers(ast.NodeTransformer):
    """Starts a timer before each loop, and checks it at the top of the loop's body."""

    def visit_While(self, loop: ast.While | ast.For) -> list[ast.stmt]:
        self.generic_visit(loop)
        timer = f"__loop_{loop.lineno}__"
        added = ast.parse(f"{timer} = {START_LOOP}({loop.lineno})\n{timer}()")
        for node in ast.walk(added):
            ast.copy_location(node, loop)
        start, check = added.body
        loop.body.insert(0, check)
        return [start, loop]

    def visit_For(self, loop: ast.For) -> list[ast.stmt]:
        return self.visit_While(loop)
