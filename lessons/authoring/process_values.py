"""Stand-ins for the values that differ between processes: the clock, the process ID and `hash`."""

import datetime
import os
import time
import zlib
from collections.abc import Callable
from types import ModuleType
from typing import Protocol


class Process(Protocol):
    """The simulated process that a learner's file runs in."""

    def read_clock_s(self) -> float: ...
    def read_process_id(self) -> int: ...
    def sleep(self, seconds: float) -> None: ...


def simulate_clock_or_os(name: str, process: Process) -> ModuleType | None:
    """Return a copy of `time`, `datetime` or `os` that uses the process's clock and ID, or None for another name."""
    replacements: dict[str, Callable[..., object]]
    if name == "time":
        replacements = {}
        for clock in ("time", "monotonic", "perf_counter"):
            replacements[clock] = process.read_clock_s
            replacements[f"{clock}_ns"] = lambda: int(process.read_clock_s()) * 10**9

        def gmtime(seconds: float | None = None) -> time.struct_time:
            return time.gmtime(process.read_clock_s() if seconds is None else seconds)

        replacements["gmtime"] = gmtime
        replacements["localtime"] = gmtime  # The simulated machine's local time is UTC.
        replacements["strftime"] = lambda format, moment=None: time.strftime(format, moment or gmtime())
        replacements["asctime"] = lambda moment=None: time.asctime(moment or gmtime())
        replacements["ctime"] = lambda seconds=None: time.asctime(gmtime(seconds))
        zone = {"timezone": 0, "altzone": 0, "daylight": 0, "tzname": ("UTC", "UTC")}
        return copy_module(time, **replacements, **zone, sleep=process.sleep)
    if name == "os":
        return copy_module(os, getpid=process.read_process_id)
    if name == "datetime":

        def now(tz: datetime.tzinfo | None = None) -> datetime.datetime:
            utc = datetime.datetime.fromtimestamp(process.read_clock_s(), datetime.UTC)
            if tz:
                return utc.astimezone(tz)
            return utc.replace(tzinfo=None)  # The simulated machine's local time is UTC.

        return copy_module(
            datetime,
            datetime=_copy_class(datetime.datetime, now=now, utcnow=lambda: now(), today=lambda: now()),
            date=_copy_class(datetime.date, today=lambda: now().date()),
        )
    return None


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


def copy_module(original: ModuleType, **replacements: object) -> ModuleType:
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
