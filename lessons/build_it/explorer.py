"""Try every schedule of faults up to a round's bound, simplest first, and stop at the first one that fails.

Each schedule starts afresh. The points that one run reaches are where the next fault can go, so the search is breadth
first by the number of faults. The approach follows the model checker in DSLabs (Michael et al., EuroSys 2019).
"""

from collections.abc import Callable, Iterator
from contextvars import copy_context
from dataclasses import dataclass, field

from lessons.build_it.program import Program
from lessons.build_it.promises import find_breach
from lessons.build_it.rounds import Round
from lessons.build_it.services import ENQUEUE, SEND_RECEIPT
from lessons.build_it.trial import ORDERS, ROLE_OF, Schedule, Trial
from lessons.simulation import scheduler
from lessons.simulation.faults import Fault, FaultKind

WORKLOADS = {
    Schedule(1): 2,
    Schedule(2): 2,
    Schedule(2, together=True): 1,  # With two faults, a race brings the orders together.
    Schedule(len(ORDERS), together=True): 0,  # This adds a second customer and a repeated amount.
}
"""The runs that faults are added to, and the most faults that each one gets."""

Progress = Callable[[int, int, int], object]
"""Takes the number of faults being tried, and how many of those schedules are done and how many there are."""


@dataclass
class Search:
    """`counts[n]` is the number of schedules with n faults that were run. The search stops at its first `failure`."""

    counts: list[int] = field(default_factory=list)
    failure: Trial | None = None
    notes: dict[str, str] = field(default_factory=dict)


def explore(program: Program, round: Round, on_progress: Progress) -> Search:
    """Search for a schedule in which the program breaks a promise or makes a mistake."""
    search = Search()
    schedules = list(WORKLOADS)
    for fault_count in range(round.max_faults + 1):
        search.counts.append(0)
        longer: list[Schedule] = []
        for schedule in schedules:
            on_progress(fault_count, search.counts[-1], len(schedules))
            trial = copy_context().run(_run, program, schedule)
            search.counts[-1] += 1
            search.notes = trial.notes | search.notes
            if trial.error or find_breach(trial, round):
                search.failure = trial
                return search
            if fault_count < min(round.max_faults, WORKLOADS[schedule._replace(faults=())]):
                longer += (schedule._replace(faults=(*schedule.faults, fault)) for fault in _next_faults(trial, round))
        schedules = sorted(longer, key=lambda schedule: _rank(schedule, round))
    return search


def _rank(schedule: Schedule, round: Round) -> tuple[int, list[tuple[int, int]]]:
    """Put the schedules that make the clearest stories first: one order, and what the round is about."""
    faults = [(round.kinds.index(kind), round.roles.index(ROLE_OF[process])) for kind, process, _ in schedule.faults]
    return schedule.order_count, faults


def _run(program: Program, schedule: Schedule) -> Trial:
    scheduler.begin_run()
    trial = Trial(program, schedule)
    trial.run()
    return trial


def _next_faults(trial: Trial, round: Round) -> Iterator[Fault]:
    """Yield every fault that could follow a run's last one."""
    points, start = trial.injector.points, 0
    if trial.injected:
        fault, point, _ = trial.injected[-1]
        start = points.index(point) + 1
        if fault.kind in ("stall", "race"):  # The paused call has yet to be made, so it can still go wrong.
            kinds = ["crash", "error", "timeout"] if point.call in (ENQUEUE, SEND_RECEIPT) else ["crash"]
            yield from (fault._replace(kind=kind) for kind in round.kinds if kind in kinds)
    for index, point in enumerate(points[start:], start):
        if ROLE_OF[point.process] in round.roles:
            yield from (Fault(kind, point.process, point.name) for kind in round.kinds if _matters(kind, trial, index))


def _matters(kind: FaultKind, trial: Trial, index: int) -> bool:
    """Return whether a fault can happen at a point, and could end differently there than at a neighboring point."""
    point = trial.injector.points[index]
    is_first_call = index in trial.first_calls
    if kind == "crash":
        return index in trial.after_change or (is_first_call and ROLE_OF[point.process] == "checkout")
    if point.is_end:
        return False
    if kind in ("error", "timeout"):
        return point.call in (ENQUEUE, SEND_RECEIPT)
    if kind == "race" and index not in trial.order_waiting:
        return False
    if point.call.name == "begin":  # BEGIN takes no lock, so pausing before the next call is the same.
        return False
    if index in trial.holding_lock:
        # The others find the database locked wherever the transaction pauses, so only a new job makes a difference.
        return index in trial.after_change or point.call.name in ("commit", "release")
    return not is_first_call or ROLE_OF[point.process] == "checkout"
