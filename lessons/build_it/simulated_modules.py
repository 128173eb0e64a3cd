"""The parts of the standard library that would otherwise show a file the real machine, such as its clock."""

import _thread
import atexit
import datetime
import os
import random
import sys
import threading
import time
import uuid
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from types import ModuleType
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from lessons.build_it.program import Copy

WAITS_FOREVER = (
    "This line would wait forever, because its process has no other thread to release the lock or end the wait. "
    "Take a lock with `with lock:`, so that an error releases it, and return when there is nothing to do."
)


def simulate_module(name: str, copy: "Copy") -> ModuleType | None:
    """Return a copy of a standard module that uses the run's clock, random numbers and processes, if it needs one."""
    replacements: dict[str, Callable[..., object]]
    if name == "time":
        replacements = {}
        for clock in ("time", "monotonic", "perf_counter"):
            replacements[clock] = copy.read_clock_s
            replacements[f"{clock}_ns"] = lambda: int(copy.read_clock_s()) * 10**9

        def gmtime(seconds: float | None = None) -> time.struct_time:
            return time.gmtime(copy.read_clock_s() if seconds is None else seconds)

        replacements["gmtime"] = gmtime
        replacements["localtime"] = gmtime  # The simulated machine's local time is UTC.
        replacements["strftime"] = lambda format, moment=None: time.strftime(format, moment or gmtime())
        replacements["asctime"] = lambda moment=None: time.asctime(moment or gmtime())
        replacements["ctime"] = lambda seconds=None: time.asctime(gmtime(seconds))
        zone = {"timezone": 0, "altzone": 0, "daylight": 0, "tzname": ("UTC", "UTC")}
        return _copy_module(time, **replacements, **zone, sleep=copy.sleep)
    if name == "os":
        return _copy_module(os, getpid=copy.read_process_id)
    if name == "atexit":  # A simulated process never exits normally, and its handlers mustn't run when Python does.
        return _copy_module(atexit, register=lambda function, /, *args, **kwargs: function)
    if name == "threading":
        return _copy_module(threading, Lock=partial(_Lock, copy))
    if name == "_thread":
        return _copy_module(_thread, allocate_lock=partial(_Lock, copy))
    if name == "uuid":
        return _copy_module(uuid, uuid4=lambda: uuid.UUID(int=random.getrandbits(128), version=4))
    if name == "datetime":

        def now(tz: datetime.tzinfo | None = None) -> datetime.datetime:
            utc = datetime.datetime.fromtimestamp(copy.read_clock_s(), datetime.UTC)
            if tz:
                return utc.astimezone(tz)
            return utc.replace(tzinfo=None)  # The simulated machine's local time is UTC.

        return _copy_module(
            datetime,
            datetime=_copy_class(datetime.datetime, now=now, utcnow=lambda: now(), today=lambda: now()),
            date=_copy_class(datetime.date, today=lambda: now().date()),
        )
    return None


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

    def __init__(self, copy: "Copy") -> None:
        self._copy = copy
        self._is_locked = False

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


def _copy_class(original: type, **replacements: Callable[..., object]) -> type:
    """Return a subclass in which some class methods are replaced by plain functions."""
    methods = {name: staticmethod(function) for name, function in replacements.items()}
    return _CopiedType(original.__name__, (original,), methods)


class _CopiedType(type):
    """Makes `isinstance(datetime.now(), datetime)` true, although the simulated `datetime` is a subclass."""

    def __instancecheck__(cls, value: object) -> bool:
        return isinstance(value, cls.__bases__)


def salted_hash(salt: int, value: object) -> int:
    """Stand in for the built-in `hash`, which gives a string a different hash in each process."""
    if isinstance(value, tuple | frozenset):
        hashes = [salted_hash(salt, item) for item in value]
        if isinstance(value, frozenset):
            hashes.sort()
        return hash(tuple(hashes))
    if isinstance(value, str | bytes):  # The built-in hash would make a story differ from one check to the next.
        return zlib.crc32(repr((salt, value)).encode())
    return hash(value)


def _copy_module(original: ModuleType, **replacements: object) -> ModuleType:
    """Return a module that holds only the replacements, so that `memory.py` has little to watch.

    It looks up every other name in the original.
    """

    def look_up(name: str) -> object:
        if name == "__all__" and not hasattr(original, name):  # This is for `from time import *`.
            return [public for public in vars(original) if not public.startswith("_")]
        return getattr(original, name)

    module = ModuleType(original.__name__)
    vars(module).update(replacements, __getattr__=look_up, __dir__=lambda: dir(original))
    return module
