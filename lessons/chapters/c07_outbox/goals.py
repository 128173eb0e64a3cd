"""The goals in the chapter on the transactional outbox."""

from lessons.authoring.goals import Goal
from lessons.authoring.moment import Moment
from lessons.chapters.c07_outbox.outcomes import after_checkout
from lessons.chapters.c07_outbox.puzzle import PUZZLE
from lessons.simulation import facts


def extra_receipts(end: Moment) -> int:
    """Return how many more receipts were sent than orders were saved. A lost receipt makes it negative."""
    return len(end.steps(facts.SideEffect, kind="receipt")) - len(end.rows("orders"))


GOALS = [
    Goal(
        id="lose-a-receipt",
        title="Save Ada's order, but lose her receipt.",
        hint="When does the database know about the order while the queue doesn't?",
        explanation="The event existed only in checkout's memory, so the crash left no trace of it to retry.",
        is_reached=lambda end: extra_receipts(end) < 0,
        solution={"crash": "before-enqueue"},
    ),
    Goal(
        id="fix-the-checkout",
        title="Send one receipt per saved order, even after a crash.",
        hint="A transaction can roll back a row, but it can't take back a job. Does checkout need the queue at all?",
        explanation="The order and its event are saved together, and the relay does the rest.",
        is_reached=lambda end: after_checkout(end).status == "good",
        solution={"code": PUZZLE.parse("tx.save.outbox.end")},
    ),
    Goal(
        id="duplicate-from-the-relay",
        title="Make Ada get two receipts.",
        hint="The relay writes to two systems too. What does it find when it restarts?",
        explanation="The event was published but not marked as sent, so the restarted relay published it again.",
        is_reached=lambda end: extra_receipts(end) > 0,
        solution={"crash": "before-update-outbox"},
    ),
]
