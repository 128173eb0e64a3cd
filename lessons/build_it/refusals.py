"""Stop a check when a running file does something that faults can't reach.

The file isn't allowed to start a thread, or make a call that would get no fault point (see `Process.call`). Raising
an error isn't enough, because a bare `except` or a finalizer can swallow it, so `Program.refuse` records it too.
The refusal belongs to the whole check rather than to one trial, because a finalizer can run after its trial has ended.
"""

import gc
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from lessons.build_it.program import NO_THREADS, Program, current_line


@contextmanager
def enforce_refusals(program: Program) -> Iterator[None]:
    """Surround a whole check. Raises CodeError at its end if anything was refused."""
    with _refuse_threads(program):
        yield
        if program.may_have_finalizers:  # A full collection is too slow to do for every file.
            gc.collect()
    program.raise_if_refused()


@contextmanager
def postpone_finalizers(program: Program) -> Iterator[None]:
    """Pause the garbage collector for a trial, so that it can't run a finalizer in whichever process is active."""
    was_enabled = gc.isenabled()
    if program.may_have_finalizers:
        gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


@contextmanager
def _refuse_threads(program: Program) -> Iterator[None]:
    """Refuse to start a thread for the learner's code, directly or through a library. Other callers are unaffected."""
    real_start = threading.Thread.start
    real_wait = threading.Condition.wait

    def start(self: threading.Thread) -> None:
        if current_line():
            program.refuse(NO_THREADS)
        real_start(self)

    # An `__exit__` or a `__del__` could wait forever for the refused thread. Event, Queue and Future all wait here.
    def wait(self: threading.Condition, timeout: float | None = None) -> bool:
        if current_line():
            program.raise_if_refused()
        return real_wait(self, timeout)

    threading.Thread.start = start  # type: ignore[method-assign]
    threading.Condition.wait = wait  # type: ignore[method-assign]
    try:
        yield
    finally:
        threading.Thread.start = real_start  # type: ignore[method-assign]
        threading.Condition.wait = real_wait  # type: ignore[method-assign]
