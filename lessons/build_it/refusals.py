"""Stop a check when a running file does something that faults can't reach.

A *refusal* is the error for starting a thread, or for a call that would get no fault point (see `Process.call`).
Raising it isn't enough, because a bare `except` or a finalizer can swallow it, so `Program.refuse` records it too.
It belongs to the whole check rather than to one trial, because a finalizer can run after its trial has ended.
"""

import gc
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from lessons.build_it.program import NO_THREADS, Program, current_line

FINALIZER_WORDS = {"__del__", "weakref", "yield"}
"""A file needs one of these to run code when an object is freed. Freeing a generator runs its `finally` blocks."""


@contextmanager
def enforce_refusals(program: Program) -> Iterator[None]:
    """Surround a whole check, and clean up after the file. Raises CodeError if anything was refused."""
    with _refuse_threads(program):
        try:
            yield
        finally:
            # Closing a log handler and freeing an object can both run the file's code, so they come before the verdict.
            program.reset_logging()
            if program.words & FINALIZER_WORDS:  # A full collection is too slow to do for every file.
                gc.collect()
            program.raise_if_refused()


@contextmanager
def pause_garbage_collector() -> Iterator[None]:
    """Keep the collector out of a trial, where it would run a finalizer in whichever process happened to be active."""
    was_enabled = gc.isenabled()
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

    # A `finally` block could wait forever for the refused thread. Events, queues and futures all wait on a Condition.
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
