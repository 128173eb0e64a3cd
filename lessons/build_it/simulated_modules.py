"""The parts of the standard library that would otherwise show a file the real machine, such as its clock."""

import _thread
import atexit
import base64
import os
import random
import sys
import threading
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from types import ModuleType
from typing import TYPE_CHECKING

from lessons.authoring.process_values import copy_module, simulate_clock_or_os

if TYPE_CHECKING:
    from lessons.build_it.program import Copy

WAITS_FOREVER = (
    "This line would wait forever, because its process has no other thread to release the lock or end the wait. "
    "Take a lock with `with lock:`, so that an error releases it, and return when there is nothing to do."
)


def simulate_module(name: str, copy: "Copy") -> ModuleType | None:
    """Return a copy of a standard module that uses the run's clock, random numbers and processes, if it needs one."""
    if name == "atexit":  # A simulated process never exits normally, and its handlers mustn't run when Python does.
        return copy_module(atexit, register=lambda function, /, *args, **kwargs: function)
    if name == "threading":
        return copy_module(threading, Lock=_bind(_Lock, copy), Event=_bind(_Event, copy), local=_Local)
    if name == "_thread":
        return copy_module(_thread, allocate_lock=_bind(_Lock, copy))
    if name == "uuid":
        return copy_module(uuid, uuid4=lambda: uuid.UUID(int=random.getrandbits(128), version=4))
    if name == "secrets":
        return copy_module(
            sys.modules["secrets"],
            choice=random.choice,
            randbelow=random.randrange,
            randbits=random.getrandbits,
            token_bytes=_draw_bytes,
            token_hex=lambda nbytes=None: _draw_bytes(nbytes).hex(),
            token_urlsafe=lambda nbytes=None: base64.urlsafe_b64encode(_draw_bytes(nbytes)).rstrip(b"=").decode(),
        )
    return simulate_clock_or_os(name, copy)


@contextmanager
def use_utc() -> Iterator[None]:
    """Make UTC the local time zone, which a naive datetime's `timestamp()` and SQL's 'localtime' use too.

    Pyodide takes its zone from JavaScript instead, so `worker.mjs` does the same there.
    """
    previous = os.environ.get("TZ")
    _set_time_zone("UTC0")
    try:
        yield
    finally:
        _set_time_zone(previous)


def _set_time_zone(zone: str | None) -> None:
    if zone is None:
        os.environ.pop("TZ", None)
    else:
        os.environ["TZ"] = zone
    if sys.platform == "win32":
        import ctypes

        ctypes.CDLL("ucrtbase")._tzset()
    elif sys.platform != "emscripten":
        time.tzset()


class _Lock:
    """A lock for a process that has one thread. A real one would hang the check, and hide its state from a snapshot."""

    _copy: "Copy"

    def __init__(self) -> None:
        self._is_locked = False  # Setting this later would look like a change, even after a release.

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if not self._is_locked:
            self._is_locked = True
            return True
        if blocking and timeout < 0:
            self._copy.runtime.refuse(WAITS_FOREVER)
        if blocking:
            self._copy.sleep(timeout)
        return False

    def release(self) -> None:
        if not self._is_locked:
            raise RuntimeError("release unlocked lock")
        self._is_locked = False

    def locked(self) -> bool:
        return self._is_locked

    def __enter__(self) -> bool:
        return self.acquire()

    def __exit__(self, *error: object) -> None:
        self.release()


class _Event:
    """An event that no other thread can set. Waiting with a timeout is a way to sleep, on the simulated clock."""

    _copy: "Copy"
    _is_set = False

    def is_set(self) -> bool:
        return self._is_set

    def set(self) -> None:
        self._is_set = True

    def clear(self) -> None:
        self._is_set = False

    def wait(self, timeout: float | None = None) -> bool:
        if self._is_set:
            return True
        if timeout is None:
            self._copy.runtime.refuse(WAITS_FOREVER)
        self._copy.sleep(max(timeout, 0))
        return False


class _Local:
    """The attributes of a process's only thread, where a snapshot can see them."""


def _bind(cls: type, copy: "Copy") -> type:
    """Return a subclass whose instances belong to a copy of the file."""
    return type(cls.__name__.lstrip("_"), (cls,), {"_copy": copy})


def _draw_bytes(nbytes: int | None = None) -> bytes:
    return random.randbytes(32 if nbytes is None else nbytes)
