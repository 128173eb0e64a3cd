"""A broad `except` doesn't hide a typo, and one that re-raises its error is left alone."""

from textwrap import indent

import pytest

from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source

NAIVE = read_source("build_it/versions/naive.py")
SOLUTION = read_source(f"build_it/versions/{ROUNDS[3].solution}.py")
HIDING = {
    "swallow": "pass",
    "wrap": "raise PaymentFailed('try again') from error",
    "wrap without a cause": "raise PaymentFailed('try again') from None",
    "wrap as an argument": "raise PaymentFailed(error)",
    "raise a class": "raise PaymentFailed",
    "wrap as a service's error": "raise ConnectionError from error",
    "wrap under the same name": "error = PaymentFailed(error)\nraise error",
    "wrap in a branch": "if not isinstance(error, OSError):\n    raise PaymentFailed from error\nraise",
    "return in a branch": "if not isinstance(error, OSError):\n    return\nraise",
    "wrap in a helper": "def give_up():\n    raise PaymentFailed\ngive_up()\nraise",
}
RERAISING = {
    "bare": "raise",
    "by name": "raise error",
    "without a cause": "raise error from None",
    "under another name": "last = error\nraise last",
    "with its traceback": "raise error.with_traceback(error.__traceback__)",
    "after a loop": "while True:\n    break\nraise",
    "unless it is a timeout": "if isinstance(error, TimeoutError):\n    raise PaymentFailed from error\nraise",
}
CHARGE = "card.charge(order, idempotency_key=order['order_id'])"
LINE_OF_STATEMENT = 5
LINE_OF_HANDLER = 7


def define_attempt(statement, handler, caught="Exception"):
    """Return the source of `attempt(card, order)`, which runs a statement under a broad `except`."""
    return f"""\
class PaymentFailed(Exception): pass

def attempt(card, order):
    try:
{indent(statement, " " * 8)}
    except {caught} as error:
{indent(handler, " " * 8)}
"""


def charge_with(statement, handler, caught="Exception"):
    """Return round 4's solution, with a statement under a broad `except` in place of its charge."""
    checkout = SOLUTION.replace('card.charge(order, idempotency_key=f"charge-{id}")', "attempt(card, order)")
    assert checkout != SOLUTION
    return define_attempt(statement, handler, caught) + checkout


@pytest.mark.parametrize("handler", HIDING.values(), ids=HIDING)
@pytest.mark.parametrize(
    ("typo", "message"),
    [("card.charge(order, idempotency_key=order['id'])", "KeyError: 'id'"), ("card.charge(ordr)", "NameError")],
    ids=["key", "name"],
)
def test_a_typo_is_reported_on_its_own_line(typo, message, handler):
    report = check(charge_with(typo, handler), ROUNDS[3])

    assert report.headline == f"There's an error on line {LINE_OF_STATEMENT}."
    assert report.story.startswith(message)


def test_an_undefined_name_that_the_top_level_wraps_is_reported_on_its_own_line():
    source = define_attempt("print(ordr)", HIDING["wrap"]) + "attempt(None, None)\n"

    report = check(source + SOLUTION, ROUNDS[3])

    assert report.headline == f"There's an error on line {LINE_OF_STATEMENT}."


def test_a_hidden_typo_that_only_a_fault_reaches_is_noted_with_the_failure():
    statement = f"try: {CHARGE}\nexcept OSError: card.chrge(order)"

    report = check(charge_with(statement, HIDING["return in a branch"]), ROUNDS[3])

    assert report.status == "failed"
    assert report.notes[0].startswith(f"Line {LINE_OF_STATEMENT + 1} raised AttributeError")
    assert report.notes[0].endswith("Did you mean charge?")


def test_a_typo_in_a_handler_is_not_blamed_on_the_error_that_it_caught():
    report = check(charge_with("raise TimeoutError", "raise PaymentFaild from error"), ROUNDS[3])

    assert report.headline == f"There's an error on line {LINE_OF_HANDLER}."
    assert report.notes == []


@pytest.mark.integration
def test_a_correct_file_can_wrap_the_errors_of_a_service():
    report = check(charge_with(CHARGE, HIDING["wrap"]), ROUNDS[3])

    assert (report.status, report.notes) == ("passed", [])


@pytest.mark.parametrize("handler", RERAISING.values(), ids=RERAISING)
def test_an_error_that_is_reraised_and_then_handled_is_not_blamed_for_a_failure(handler):
    checkout = NAIVE.replace("card.charge(order)", "try: attempt(card, order)\n    except KeyError: pass")

    report = check(define_attempt("order['coupon']", handler) + checkout, ROUNDS[0])

    assert (report.status, report.notes) == ("failed", [])


@pytest.mark.sample("at once")
@pytest.mark.parametrize("handler", ["raise", f"{CHARGE}\nraise"], ids=["at once", "after a call"])
def test_reraising_a_crash_gets_no_note(handler):
    report = check(charge_with(CHARGE, handler, caught="BaseException"), ROUNDS[3])

    assert (report.status, report.notes) == ("passed", [])


@pytest.mark.integration
def test_wrapping_a_crash_gets_the_same_note_as_swallowing_it():
    report = check(charge_with(CHARGE, HIDING["wrap"], caught="BaseException"), ROUNDS[3])

    assert report.status == "passed"
    assert f"line {LINE_OF_HANDLER - 1} caught the simulated crash" in report.notes[0]
