"""Clocks. Code that takes its clock as an argument can be tested without sleeping."""

import time
from typing import Protocol


class Clock(Protocol):
    """A source of the current time."""

    def now(self) -> int:
        """Return the current time in milliseconds."""
        ...


class SystemClock:
    """The real time, in milliseconds since the Unix epoch."""

    def now(self) -> int:
        return time.time_ns() // 1_000_000


class ManualClock:
    """A clock that starts at 0 and only moves when you call `advance`."""

    def __init__(self) -> None:
        self._now_ms = 0

    def now(self) -> int:
        return self._now_ms

    def advance(self, ms: int) -> None:
        self._now_ms += ms


def seconds(ms: int) -> str:
    """Format milliseconds as seconds: 500 becomes "0.5" and 30_000 becomes "30"."""
    return f"{ms / 1_000:.3f}".rstrip("0").rstrip(".")
