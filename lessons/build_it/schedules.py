"""A schedule is everything that the check decides about one run: the orders, the faults and how they play out."""

from collections.abc import Set
from dataclasses import dataclass
from typing import Literal, NamedTuple

from lessons.build_it.rounds import Round
from lessons.build_it.shop import Order
from lessons.simulation.faults import Fault, FaultKind

ADA = 7
BOLA = 8
CUSTOMERS = {ADA: "Ada", BOLA: "Bola"}
BAD_ADDRESS = "ada@example,com"


def _order(order_id: int, customer_id: int, total_kobo: int) -> Order:
    email = f"{CUSTOMERS[customer_id].lower()}@example.com"
    return {"order_id": order_id, "customer_id": customer_id, "email": email, "total_kobo": total_kobo}


# These two orders earn 204 and 75 points, so together they pass the last round's cap.
FIRST = _order(1001, ADA, 2_042_500)
SECOND = _order(1002, ADA, 750_000)
SMALL_ORDERS = _order(1003, ADA, 750_000), _order(1004, ADA, 400_000)
"""These orders stay under the cap even if one is credited twice, so the cap can't hide that."""
UNDELIVERABLE = FIRST | {"email": BAD_ADDRESS}

SHORT_OUTAGE_WAITS = 3  # The queue allows five attempts, so a job has some left when a short outage ends.
MAX_TRIES = 10
"""The long faults outlast code that gives up after this many tries. `guide.md`, `rounds.py` and the docs say so."""


class Length(NamedTuple):
    """How long a long outage or a long stall lasts."""

    waits: int
    """How many times the run waits for a retry meanwhile."""
    has_days: bool
    """Whether one of those waits takes four days. The shortest such fault has two waits: see `Delay`."""


LONGEST = Length(MAX_TRIES + 2, has_days=True)

NextClick = Literal["later", "at once", "never", "next day"]

CALL_FAULTS: frozenset[FaultKind] = frozenset({"timeout", "lost", "error", "outage"})
ANY_FAULT: frozenset[FaultKind] = CALL_FAULTS | frozenset({"crash", "stall", "race", "late-commit"})
ANY_SECOND_FAULT = ANY_FAULT - {"outage"}
"""An outage and another fault could together use up the five attempts of a correct design."""


@dataclass(frozen=True)
class Workload:
    """Some orders, and the faults that the search tries on them.

    Trying every pair of faults on every workload would take many minutes. What a workload leaves out is a limit of the
    check, and a wrong design can pass because of it. The docs list those limits.
    """

    orders: tuple[Order, ...]
    together: bool = False
    """Whether the orders arrive together, instead of each after the previous one has settled."""
    alternates: bool = False
    """Whether two copies of each process take the orders in turn."""
    first_faults: Set[FaultKind] = ANY_FAULT
    second_faults: Set[FaultKind] = frozenset({"late-commit"})
    faults_after_race: Set[FaultKind] = frozenset()
    """More second faults, for the runs whose first fault is a race."""
    roles: tuple[str, ...] = ("checkout", "relay", "worker")
    """The functions that faults can hit."""
    has_long_faults: bool = False
    """Whether its outages and stalls are also tried at their LONGEST."""
    repeats_race: bool = False
    """Whether a process is overtaken again each time that it repeats the call at which it was overtaken.

    That includes the later deliveries of a job. The orders after the first only arrive in this way.
    """
    has_late_order: bool = False
    """Whether the second order only arrives once a long fault has lasted for days."""


ONE_ORDER = Workload((FIRST,), second_faults=ANY_SECOND_FAULT, has_long_faults=True)
# Code that deletes old records may only do so while it handles an order. This workload is a variant of ONE_ORDER.
ORDER_DAYS_LATER = Workload((FIRST, _order(1009, BOLA, 750_000)), has_late_order=True)
# Two orders get a pair of faults only if one of the faults is a race, which makes the orders overlap.
TWO_IN_TURN = Workload(SMALL_ORDERS, second_faults={"race"}, faults_after_race=ANY_SECOND_FAULT)
TWO_TOGETHER = Workload(SMALL_ORDERS, together=True)
# Two of these orders have the same amount, and one has another customer, which exposes keys that aren't unique.
FOUR_TOGETHER = Workload(
    (*SMALL_ORDERS, _order(1005, ADA, 750_000), _order(1006, BOLA, 2_042_500)), together=True, first_faults=set()
)
# Code that handles an error may credit the points in a second place, which has to respect the cap too.
TWO_PAST_CAP = Workload((FIRST, SECOND))
BAD_ADDRESS_PAST_CAP = Workload((SECOND, UNDELIVERABLE), first_faults=set())
# The last order finds a balance that is already at the cap.
SIX_PAST_CAP = Workload(
    (*FOUR_TOGETHER.orders, _order(1007, BOLA, 750_000), _order(1008, BOLA, 400_000)),
    alternates=True,
    first_faults=set(),
)
# A busy customer's small orders overtake her first one, once for each try of a compare-and-swap.
RUSH = Workload(
    (_order(1010, ADA, 750_000), *(_order(1011 + n, ADA, 100_000) for n in range(MAX_TRIES + 1))),
    first_faults={"race"},
    second_faults=set(),
    repeats_race=True,
)
ONE_BAD_ADDRESS = Workload((UNDELIVERABLE,))
# Only the worker can learn that an address is bad, and ONE_BAD_ADDRESS tries the faults that publish its job twice.
BAD_AND_GOOD_ADDRESS = Workload((UNDELIVERABLE, SMALL_ORDERS[1]), together=True, roles=("worker",))


def list_workloads(round: Round) -> list[Workload]:
    """Return a round's workloads, in the order in which they are tried."""
    workloads = [ONE_ORDER]
    if round.max_points:  # No earlier round reaches the cap, so one file can pass them all.
        workloads += [TWO_PAST_CAP, SIX_PAST_CAP]
    workloads += [TWO_IN_TURN, TWO_TOGETHER, FOUR_TOGETHER]
    if round.has_bad_address:
        workloads += [ONE_BAD_ADDRESS, BAD_AND_GOOD_ADDRESS]
    if round.max_points and round.has_bad_address:
        workloads.append(BAD_ADDRESS_PAST_CAP)
    if "race" in round.kinds:
        workloads.append(RUSH)
    return workloads


class Schedule(NamedTuple):
    """A workload, the faults that hit it, and how they play out."""

    workload: Workload
    faults: tuple[Fault, ...] = ()
    next_click: NextClick = "later"
    """When a customer whose order wasn't confirmed clicks Pay again, in the rounds that have that.

    "at once" is before the relay and the worker have run, "later" is after 30 seconds, and "next day" is after the
    queue has used up every retry.
    """
    outage_error: type[OSError] = ConnectionError
    length: Length | None = None
    """Makes the run's only fault a long one. A stall lasts this long, and so does an outage.

    A timeout becomes the start of an outage: its call goes through, and the later ones don't.
    """
    max_failures: int | None = None
    """The number of failed calls after which a long outage ends early, so that it can end inside a retry loop."""
    max_clicks: int | None = None
    """The click after which a customer gives up, during a long outage of the card provider."""
    mid_statement: bool = False
    """Whether a process that pauses at a statement has already begun it, as it has when it waits for a lock."""
    max_repeats: int | None = None
    """How many times the run tries again before it gives up early. Only a replay sets this, to stay short."""
