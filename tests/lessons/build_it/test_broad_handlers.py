"""A broad `except` doesn't hide a typo, and one that only raises the same error again is left alone."""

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
    "break in a branch": "if not isinstance(error, OSError):\n    break\nraise",
    "continue in a branch": "if not isinstance(error, OSError):\n    continue\nraise",
}
RAISING_AGAIN = ["raise", "raise error", "raise error from None", "print(error)\nraise", "if error: raise\nraise error"]
LINE_OF_STATEMENT = 6


def define_attempt(statement, handler, caught="Exception"):
    """Return the source of `attempt(card, order)`, which runs a statement under a broad `except`."""
    return f"""\
class PaymentFailed(Exception): pass

def attempt(card, order):
    for _ in range(1):
        try:
            {statement}
        except {caught} as error:
{indent(handler, " " * 12)}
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


@pytest.mark.parametrize("handler", [HIDING["wrap"], *RAISING_AGAIN])
def test_a_correct_file_can_wrap_or_raise_the_errors_of_a_service(handler):
    report = check(charge_with("card.charge(order, idempotency_key=order['order_id'])", handler), ROUNDS[3])

    assert (report.status, report.notes) == ("passed", [])


@pytest.mark.parametrize("handler", RAISING_AGAIN)
def test_an_error_that_is_raised_again_and_then_handled_is_not_blamed_for_a_failure(handler):
    checkout = NAIVE.replace("card.charge(order)", "try: attempt(card, order)\n    except KeyError: pass")

    report = check(define_attempt("order['coupon']", handler) + checkout, ROUNDS[0])

    assert (report.status, report.notes) == ("failed", [])


@pytest.mark.parametrize("handler", RAISING_AGAIN)
def test_a_crash_that_is_raised_again_is_not_said_to_be_caught(handler):
    source = charge_with("card.charge(order, idempotency_key=order['order_id'])", handler, caught="BaseException")

    report = check(source, ROUNDS[3])

    assert (report.status, report.notes) == ("passed", [])


def test_a_typo_in_a_handler_is_not_blamed_on_the_error_that_it_caught():
    report = check(charge_with("raise TimeoutError", "raise PaymentFaild from error"), ROUNDS[3])

    assert report.story.endswith("Did you mean PaymentFailed?")
    assert report.notes == []
