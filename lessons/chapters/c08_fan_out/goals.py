"""The goal in the chapter on fan-out."""

from lessons.authoring import subscribers
from lessons.authoring.goals import Goal
from lessons.authoring.moment import Moment
from lessons.simulation import facts


def is_parcel_lost_needlessly(end: Moment) -> bool:
    warehouse_failures = end.steps(facts.CallFailed, service=subscribers.SUBSCRIBERS["warehouse"].target)
    return not subscribers.effects(end, "warehouse") and not warehouse_failures


def explain_warehouse_outage(end: Moment) -> str | None:
    if subscribers.effects(end, "warehouse"):
        return None
    return "Ada lost her parcel, but the warehouse was down. It has to stay up."


GOALS = [
    Goal(
        id="lose-the-parcel",
        title="Make Ada lose her parcel, while the warehouse stays up.",
        hint="Each attempt starts at the first line. What happens when the attempts run out?",
        explanation="Every attempt failed at the email, so the job was dead-lettered before it reached the warehouse.",
        is_reached=is_parcel_lost_needlessly,
        explain_miss=explain_warehouse_outage,
        solution={"subscriber": "email", "duration_ms": 60_000},
    ),
]
