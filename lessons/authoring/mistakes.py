"""Tell an author where a mistake in the content is, what is wrong and what is allowed.

The code that finds a mistake raises ContentError with the last two, and the code that loads a file adds the first:

    with located("lessons/chapters/c05_redelivery/questions.py"):
        scenario = look_up(scenarios, question.scenario, "scenario")

Any other exception is a bug in someone's Python, so it keeps its traceback.
"""

import traceback
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from types import ModuleType
from typing import Any, TypeVar

from lessons import ContentError
from lessons.authoring.params import ValidationError

AUTHORS_PACKAGES = ("lessons.chapters.", "lessons.exercises.")

Value = TypeVar("Value")


class UnknownNameError(ContentError, LookupError):
    """The content refers to something that doesn't exist."""


class LocatedError(ContentError):
    """A mistake whose message starts with its place."""


@contextmanager
def located(place: str) -> Iterator[None]:
    """Start the message of a ContentError or a ValidationError with `place`, and raise it as a LocatedError.

    The most precise place wins: that of an inner `located`, or the line of an author's Python that made the bad call.
    """
    try:
        yield
    except LocatedError:
        raise
    except (ContentError, ValidationError) as error:
        place = _find_authors_line(error) or place
        raise LocatedError("\n".join(f"{place}: {line}" for line in str(error).splitlines())) from None


def unknown_name(name: object, known: Iterable[str], kind: str) -> UnknownNameError:
    """Return the error for a name that isn't one of the `known` names. `kind` says what it names, such as "step"."""
    names = ", ".join(known)
    advice = f"Use one of: {names}" if names else "There are none to choose from"
    return UnknownNameError(f'there is no {kind} "{name}". {advice}')


def check_name(name: object, known: Collection[str], kind: str) -> None:
    """Raise UnknownNameError unless `name` is one of the `known` names."""
    if name not in known:
        raise unknown_name(name, known, kind)


def look_up(known: Mapping[str, Value], name: str, kind: str) -> Value:
    """Return the value with this name. Raises UnknownNameError."""
    check_name(name, known, kind)
    return known[name]


def check_unique(names: Iterable[str], kind: str) -> None:
    """Raise ContentError if a name is repeated."""
    for name, count in Counter(names).items():
        if count > 1:
            raise ContentError(f'the {kind} "{name}" is already in use. Each must be different')


def get_declared(module: ModuleType, name: str) -> Any:
    """Return something that an author's module has to define. Raises ContentError if it doesn't."""
    if not hasattr(module, name):
        raise ContentError(f"this file must define {name}")
    return getattr(module, name)


def _find_authors_line(error: Exception) -> str | None:
    """Return the innermost line of a chapter or an exercise in an error's traceback, as "FILE:LINE"."""
    place = None
    for frame, line in traceback.walk_tb(error.__traceback__):
        module = frame.f_globals.get("__name__", "")
        if module.startswith(AUTHORS_PACKAGES):
            place = f"{module.replace('.', '/')}.py:{line}"
    return place
