"""One line of progress in a terminal."""

import shutil
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager


@contextmanager
def progress_line(title: str, interval_s: float = 0.1) -> Iterator[Callable[[float, str], None]]:
    """Provide a function that shows progress on standard error, if that is a terminal. Erase the line afterward."""
    terminal = sys.stderr  # The check redirects `sys.stderr` while it runs, to hide what the file prints.
    if not terminal.isatty():
        yield lambda fraction, text: None
        return
    due_at = time.monotonic()

    def overwrite(line: str) -> None:
        width = shutil.get_terminal_size().columns - 1  # A line that wraps can't be overwritten.
        print(f"\r{line[:width].ljust(width)}", end="\r", file=terminal, flush=True)

    def show(fraction: float, text: str) -> None:
        nonlocal due_at
        if time.monotonic() >= due_at:
            due_at = time.monotonic() + interval_s
            overwrite(f"{title}: {fraction:3.0%}  {text}")

    try:
        yield show
    finally:
        overwrite("")
