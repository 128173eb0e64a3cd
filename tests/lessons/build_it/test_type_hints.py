"""The checker never evaluates a hint in a function's signature, and leaves every other hint alone."""

import pytest

from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source

SOLUTION = read_source("build_it/versions/idempotent.py")


def assert_passes(source):
    report = check(source, ROUNDS[0])
    assert report.status == "passed", report.story


@pytest.mark.parametrize("hint", ["Unknown", "sqlite3.Connection", "list[Order] | None", "1 / 0"])
@pytest.mark.parametrize(
    "definition",
    [
        "def read{signature}: pass",
        "class Reader:\n    def read{signature}: pass\nread = Reader.read",
        "def outer():\n    def read{signature}: pass\n    return read\nread = outer()",
    ],
    ids=["function", "method", "nested function"],
)
def test_no_hint_in_a_signature_is_evaluated(definition, hint):
    signature = f"(a: {hint}, /, b: {hint}, *c: {hint}, d: {hint} = 1, **e: {hint}) -> {hint}"

    # From Python 3.14, a hint is only evaluated when something reads it.
    assert_passes(SOLUTION + definition.format(signature=signature) + "\nread.__annotations__")


def test_a_hint_does_not_hide_a_mistake_in_the_default_value():
    report = check("def read(\n    job: Order = Order,\n): pass\n" + SOLUTION, ROUNDS[0])

    assert report.headline == "There's an error on line 2."
    assert "NameError" in report.story


def test_the_fields_of_a_dataclass_have_their_real_types():
    design = """
from dataclasses import dataclass, fields

@dataclass
class Event:
    order_id: int
    email: str | None

assert [field.type for field in fields(Event)] == [int, str | None]
"""
    assert_passes(design + SOLUTION)


@pytest.mark.parametrize("header", ["", "from __future__ import annotations"])
def test_the_file_can_still_resolve_the_hints_of_its_functions(header):
    design = """
from inspect import signature
from typing import get_type_hints

class Event: pass
def handle(event: Event, others: "list[Event]") -> int | None: pass

assert signature(handle, eval_str=True).parameters["event"].annotation is Event
assert get_type_hints(handle) == {"event": Event, "others": list[Event], "return": int | None}
"""
    assert_passes(header + design + SOLUTION)
