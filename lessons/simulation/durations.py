"""Durations in human units. Internally, every time and duration is an integer number of milliseconds."""

import re
from fractions import Fraction

UNITS_MS = {"d": 86_400_000, "h": 3_600_000, "m": 60_000, "s": 1_000, "ms": 1}
UNIT_NAMES = {
    "d": ("d", "day", "days"),
    "h": ("h", "hr", "hrs", "hour", "hours"),
    "m": ("m", "min", "mins", "minute", "minutes"),
    "s": ("s", "sec", "secs", "second", "seconds"),
    "ms": ("ms", "msec", "millisecond", "milliseconds"),
}
MS_BY_NAME = {name: UNITS_MS[unit] for unit, names in UNIT_NAMES.items() for name in names}
# A duration has one to five parts. Each is a number and a unit, and they may be joined by spaces, commas or "and".
PART = r"([0-9]{1,12}(?:\.[0-9]{1,3})?|\.[0-9]{1,3}) ?([a-z]+)"
DURATION = re.compile(rf"{PART}(?:(?:,? (?:and )?)?{PART}){{0,4}}")


def format_duration(ms: int) -> str:
    """Format a duration or clock time for people: "0 s", "40 ms", "1.5 s", "90 s", "2 min 10 s", "3 d"."""
    if 0 < ms < 1_000:
        return f"{ms} ms"
    if ms < 120_000:
        return f"{ms / 1_000:g} s"
    if ms < UNITS_MS["h"]:
        return _format_in_two_units(ms, "min", "s")
    if ms < 2 * UNITS_MS["d"]:
        return _format_in_two_units(ms, "h", "min")
    return _format_in_two_units(ms, "d", "h")


def format_exact_duration(ms: int) -> str:
    """Format a duration like `format_duration`, but without rounding: "1 h 59 min 1 s", "2 min 0.5 s"."""
    if ms < 120_000:
        return format_duration(ms)
    parts = []
    for unit in ("d", "h", "min") if ms >= 2 * UNITS_MS["d"] else ("h", "min"):
        whole, ms = divmod(ms, MS_BY_NAME[unit])
        if whole:
            parts.append(f"{whole} {unit}")
    if ms:
        parts.append(f"{ms / 1_000:g} s")
    return " ".join(parts)


def _format_in_two_units(ms: int, large: str, small: str) -> str:
    """Return "2 min 10 s", or "2 min" if nothing is left over. The smaller unit is rounded down."""
    whole, rest_ms = divmod(ms, MS_BY_NAME[large])
    rest = rest_ms // MS_BY_NAME[small]
    if rest:
        return f"{whole} {large} {rest} {small}"
    return f"{whole} {large}"


def duration_to_text(ms: int) -> str:
    """Return the shortest exact form that `parse_duration` accepts: "30s", "15m", "1500ms"."""
    if ms == 0:
        return "0s"
    unit = next((unit for unit, size in UNITS_MS.items() if ms % size == 0), "ms")
    return f"{ms // UNITS_MS[unit]}{unit}"


def parse_duration(text: str) -> int:
    """Parse "500ms", "1.5s", "1 hour" or "1 h 58 min" into milliseconds. Raises ValueError for anything else.

    Every number but 0 needs a unit, because queue systems disagree on whether a bare one means seconds or milliseconds.
    """
    if text == "0":
        return 0
    cleaned = " ".join(text.lower().split())
    if not DURATION.fullmatch(cleaned):
        raise ValueError(text)
    parts = re.findall(PART, cleaned)
    if any(unit not in MS_BY_NAME for _, unit in parts):
        raise ValueError(text)
    ms = sum(Fraction(number) * MS_BY_NAME[unit] for number, unit in parts)
    if ms.denominator != 1:  # The duration isn't a whole number of milliseconds.
        raise ValueError(text)
    return int(ms)
