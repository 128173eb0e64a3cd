"""The verdict on endings that are written by hand, including those that no design in designs.py reaches."""

from collections import Counter
from contextlib import closing
from itertools import pairwise

import pytest

from lessons.build_it.promises import find_breach
from lessons.build_it.rounds import ROUNDS
from lessons.build_it.schedules import ADA, BAD_ADDRESS, BOLA, ONE_ORDER, Schedule
from lessons.build_it.shop import SCHEMA
from lessons.build_it.trial import Sales, Trial
from lessons.reference.job_queue import Job
from lessons.simulation.database import Database
from lessons.simulation.tables import Change

EMAIL = "ada@example.com"
FIRST = {"order_id": 1, "customer_id": ADA, "email": EMAIL, "total_kobo": 1_000_000}  # 100 points
SECOND = FIRST | {"order_id": 2, "total_kobo": 300_000}  # 30 points
LARGE = SECOND | {"total_kobo": 2_000_000}  # 200 points, which takes Ada past the last round's cap of 250
UNDELIVERABLE = SECOND | {"email": BAD_ADDRESS}


def judge(
    second=SECOND, round=4, has_fault=True, next_click="never", charges=(), receipts=(), dead=(), left=(), **sales
):
    """Return the breach in a run with two orders, which went well except as the arguments say.

    `charges` and `receipts` replace counts, `dead` lists the payloads of the dead letters, `left` lists the attempts
    of the jobs that are still queued, and `sales` replaces fields of `Sales`.
    """
    with closing(Database(SCHEMA)) as database:
        trial = Trial(None, database, ROUNDS[round - 1], Schedule(ONE_ORDER, next_click=next_click))
    good = {"clicks": Counter([1, 2]), "confirmed": {1, 2}, "statuses": {1: "paid", 2: "paid"}, "balances": {ADA: 130}}
    trial.sales = Sales([FIRST, second], **good | sales)
    trial.injected = ["a fault"] if has_fault else []
    trial.world.card.counts = +Counter({("1", "1000000"): 1, ("2", str(second["total_kobo"])): 1} | dict(charges))
    trial.world.mailer.counts = +Counter(
        {("1", EMAIL): 1, ("2", EMAIL): int(second["email"] == EMAIL)} | dict(receipts)
    )
    trial.world.queue.dead = [Job("job-1", "order-paid", payload, 0) for payload in dead]
    trial.world.queue.jobs = {job.id: job for job in (Job("job-2", "order-paid", {}, 0, n) for n in left)}
    return find_breach(trial)


def balance_history(*balances):
    """Return the fields of `Sales` for a run in which Ada's balance went from 0 to each of these in turn."""
    changes = [Change("loyalty", (ADA, old), (ADA, new)) for old, new in pairwise((0, *balances))]
    return {"balances": {ADA: balances[-1]}, "changes": changes}


WAS_PAID = {"changes": [Change("orders", (), (2, ADA, EMAIL, 300_000, "paid"))], "receipts": {}}
NOT_CHARGED = {"charges": {("2", "300000"): 0}}
NO_RECEIPT = {"receipts": {("2", EMAIL): 0}}
UNPAID = {"confirmed": {1}, "statuses": {1: "paid", 2: "unpaid"}, "balances": {ADA: 100}, **NO_RECEIPT}
UNSAVED = UNPAID | {"statuses": {1: "paid"}}


@pytest.mark.parametrize(
    "ending",
    [
        {"has_fault": False},
        {"clicks": Counter([1, 2, 2]), "next_click": "later"},
        UNPAID,
        UNSAVED | {"dead": [{"order_id": 2}]},
        {"round": 3, **NOT_CHARGED},
        {"round": 3, "next_click": "later", **UNSAVED},
        {"second": LARGE, "balances": {ADA: 300}},
        {"second": LARGE, "balances": {ADA: 250}, "round": 5},
        {"second": UNDELIVERABLE, "dead": [{"order_id": 2}]},
        {"second": UNDELIVERABLE, "dead": [{"email": BAD_ADDRESS}]},
        {"second": UNDELIVERABLE, **UNSAVED},
        {"second": SECOND | {"customer_id": BOLA}, "balances": {ADA: 100, BOLA: 30}},
    ],
)
def test_ending_keeps_every_promise(ending):
    assert judge(**ending) is None


@pytest.mark.parametrize(
    ("ending", "promise", "is_excess", "says"),
    [
        ({"charges": {("2", "3000"): 1}}, "card", True, "charged twice for order 2"),
        ({"confirmed_unpaid": {2}}, "card", False, "before Ada had paid"),
        ({"confirmed_unpaid": {2}, **NOT_CHARGED}, "card", False, "Ada never paid for it"),
        ({"confirmed_unpaid": {2}, "charges": {("2", "300000"): 0, ("2", "3"): 1}}, "card", False, "paid its total"),
        (NOT_CHARGED, "uncharged", True, "got the receipt for order 2, but was never charged"),
        (NOT_CHARGED | NO_RECEIPT, "uncharged", True, "order 2 was saved as paid"),
        ({"has_fault": False, "confirmed": {1}}, "confirmed", False, "didn't confirm order 2"),
        ({"has_fault": False, "clicks": Counter([1, 2, 2])}, "confirmed", False, "didn't confirm order 2"),
        (UNPAID | {"next_click": "later"}, "confirmed", False, "gets no confirmation: Ada had paid, but no click"),
        (UNPAID | NOT_CHARGED | {"next_click": "later"}, "confirmed", False, "can't place an order: no click"),
        (UNSAVED | {"confirmed": {1, 2}}, "saved", False, "isn't in the orders table"),
        (UNPAID | {"confirmed": {1, 2}}, "saved", False, 'its status was "unpaid"'),
        ({"left": [0]}, "drains", False, "never runs: job-2 was never claimed"),
        ({"left": [3]}, "drains", False, "retried forever: job-2 kept coming back"),
        ({"balances": {ADA: None}}, "points", False, "had None points instead of 130"),
        ({"balances": {}}, "points", False, "loses 130 points: Ada had 0 points"),
        ({"balances": {ADA: 100}}, "points", False, "loses 30 points: Ada never got the points for order 2"),
        ({"balances": {ADA: 130.5}}, "points", True, "gets 0.5 points too many"),
        (balance_history(100, 130, 160, 190), "points", True, "the points for order 2 3 times"),
        (balance_history(100, 190), "points", True, "had 190 points instead of 130"),
        (balance_history(30, 100), "points", False, "had 100 points instead of 130"),
        (balance_history(100, 130, 100), "points", False, "had 100 points instead of 130"),
        (balance_history(100), "points", False, "never got the points for order 2"),
        ({"balances": {ADA: 430}}, "points", True, "gets 300 points too many"),  # 3 × 100, or 10 × 30
        ({"balances": {ADA: 130, BOLA: 5}}, "points", True, "Bola had 5 points instead of 0"),
        ({"second": LARGE, "round": 5, "balances": {ADA: 251}}, "points", True, "past the cap of 250"),
        ({"second": LARGE, "round": 5, "balances": {ADA: 249}}, "points", False, "249 points instead of 250"),
        (
            {"second": SECOND | {"total_kobo": 500_000}, **balance_history(100, 150, 250)},
            "points",
            True,
            "order 1 twice, up to",
        ),
        (UNPAID | {"second": FIRST | {"order_id": 2}, "balances": {}}, "points", False, "the points for order 1"),
        (UNPAID | {"balances": {ADA: 130}}, "unsaved", True, "points for order 2, which was never marked as paid"),
        (UNSAVED | {"balances": {ADA: 130}}, "unsaved", True, "points for order 2, which was never saved"),
        (NO_RECEIPT, "receipt", False, "never got the receipt for order 2"),
        ({"receipts": {("2", EMAIL): 2}}, "receipt", True, "the receipt for order 2 twice"),
        (UNPAID | {"receipts": {}}, "unsaved", True, "receipt for order 2, which was never marked as paid"),
        (UNSAVED | {"receipts": {}}, "unsaved", True, "receipt for order 2, which was never saved"),
        (UNSAVED | WAS_PAID, "unsaved", True, "receipt for order 2, which had been deleted"),
        (UNPAID | WAS_PAID, "unsaved", True, "receipt for order 2, which was no longer marked as paid"),
        ({"receipts": {("2", "bola@example.com"): 1}}, "receipt", True, 'went to "bola@example.com" instead of'),
        ({"second": UNDELIVERABLE, "receipts": {("2", EMAIL): 1}}, "dead", True, "is misaddressed"),
        ({"second": UNDELIVERABLE}, "dead", False, "no dead letter"),
        ({"second": UNDELIVERABLE, "dead": [{"order_id": 1}]}, "dead", False, "no dead letter"),
        ({"second": UNDELIVERABLE, "dead": [{"order_id": 2}, {"order_id": 1}]}, "drains", False, "a healthy job"),
        ({"dead": [{}]}, "drains", False, "a healthy job"),
    ],
)
def test_ending_breaks_this_promise(ending, promise, is_excess, says):
    breach = judge(**ending)

    assert (breach.promise, breach.is_excess) == (promise, is_excess)
    assert says in f"{breach.label}: {breach.clause}"
