"""The promises that judge a run. They only look at how it ended, so any design that keeps them passes."""

from collections.abc import Iterator
from typing import NamedTuple

from lessons.build_it.rounds import Round
from lessons.build_it.shop import points_for
from lessons.build_it.trial import CUSTOMERS, Trial
from lessons.simulation.narration import plural, times

PROMISES = {
    "confirmed": "With no fault, every order is confirmed.",
    "saved": "A confirmed order is saved.",
    "points": "Every saved order earns its points once.",
    "receipt": "Every saved order gets one receipt.",
    "unsaved": "An unsaved order gets nothing.",
    "drains": "The queue drains, with no dead letters for saved orders.",
}


class Breach(NamedTuple):
    """A broken promise. `label` is a few words, and `clause` says what went wrong, in the past tense."""

    promise: str
    label: str
    clause: str
    is_excess: bool = False
    """Whether something happened too many times, rather than too few."""


def promises_of(round: Round) -> dict[str, str]:
    return {name: text for name, text in PROMISES.items() if name != "receipt" or round.has_receipts}


def find_breach(trial: Trial, round: Round) -> Breach | None:
    """Return the first promise that a finished run broke. Causes come before their symptoms."""
    checks = [_check_orders, _check_queue, _check_points, _check_receipts, _check_dead_letters]
    breaches = (breach for check in checks for breach in check(trial))
    return next((breach for breach in breaches if breach.promise in promises_of(round)), None)


def _check_orders(trial: Trial) -> Iterator[Breach]:
    for id in (order["order_id"] for order in trial.placed):
        if id not in trial.confirmed and not trial.injected:
            yield Breach("confirmed", "order not confirmed", f"checkout didn't confirm order {id}")
        if id in trial.confirmed and id not in trial.saved:
            yield Breach("saved", "order not saved", f"order {id} was confirmed but isn't in the orders table")


def _check_queue(trial: Trial) -> Iterator[Breach]:
    if trial.is_restless:
        yield Breach("drains", "the work never ends", "the same work kept coming back", is_excess=True)
    for job in trial.queue.jobs.values():
        fate = f"was delivered {times(job.attempts)} and never acked" if job.attempts else "was never claimed"
        yield Breach("drains", f"{plural(trial.queue.pending, 'job')} left in the queue", f'the job "{job.id}" {fate}')


def _check_points(trial: Trial) -> Iterator[Breach]:
    for customer_id, name in CUSTOMERS.items():
        points = {o["order_id"]: points_for(o) for o in trial.placed if o["customer_id"] == customer_id}
        expected = sum(earned for id, earned in points.items() if id in trial.saved)
        actual = trial.balances.get(customer_id, 0)
        if actual == expected:
            continue
        label = f"{actual} points, expected {expected}"
        extra = actual - expected if isinstance(actual, int | float) else 0
        # A balance doesn't say which order it came from, so name an order only if it alone explains the difference.
        suspects = [id for id, earned in points.items() if extra and extra % earned == 0 and extra >= -earned]
        if len(suspects) != 1 or (extra < 0 and suspects[0] not in trial.saved):
            yield Breach("points", label, f"{name} ended up with {actual} points instead of {expected}", extra > 0)
        elif (id := suspects[0]) not in trial.saved:
            yield Breach("unsaved", label, f"{name} got points for order {id}, which was never saved", True)
        elif extra < 0:
            yield Breach("points", label, f"{name} ended up without the points for order {id}, which was saved")
        else:
            count = int(extra // points[id]) + 1
            yield Breach("points", label, f"{name} got the points for order {id} {times(count)}", True)


def _check_receipts(trial: Trial) -> Iterator[Breach]:
    due = {
        (str(o["order_id"]), o["email"]): CUSTOMERS[o["customer_id"]]
        for o in trial.placed
        if o["order_id"] in trial.saved
    }
    for (id, email), name in due.items():
        count = trial.receipts[id, email]
        label = f"{plural(count, 'receipt')}, expected 1"
        if count == 0:
            yield Breach("receipt", label, f"{name} never got the receipt for order {id}, which was saved")
        elif count > 1:
            yield Breach("receipt", label, f"{name} got the receipt for order {id} {times(count)}", True)
    for (id, email), count in trial.receipts.items():
        if (id, email) not in due:
            clause = f"{email} got a receipt for order {id}, but has no such saved order"
            yield Breach("unsaved", f"{plural(count, 'receipt')}, expected 0", clause, True)


def _check_dead_letters(trial: Trial) -> Iterator[Breach]:
    # The dead-letter queue is a fair place for the job of an order that was never saved.
    if trial.queue.dead and all(order["order_id"] in trial.saved for order in trial.placed):
        label = plural(len(trial.queue.dead), "dead letter")
        yield Breach("drains", label, f'the job "{trial.queue.dead[0].id}" ended up in the dead-letter queue')
