"""The goals in the chapter on at-least-once delivery."""

from lessons.authoring.goals import Goal
from lessons.simulation import facts

GOALS = [
    Goal(
        id="two-receipts",
        title="Make Ada get two receipts.",
        hint="The queue forgets a job only when it's acked. Where has the email gone out while the ack hasn't?",
        explanation="The email went out, but the ack never ran, so the queue gave the job to worker B.",
        is_reached=lambda end: len(end.steps(facts.SideEffect)) == 2,
        solution={"crash": "before-ack"},
    ),
    Goal(
        id="no-receipt",
        title="Make Ada get no receipt at all.",
        hint="After the ack, only worker A knows that the job exists.",
        explanation="The queue had already deleted the job, so the only copy died with worker A.",
        is_reached=lambda end: not end.steps(facts.SideEffect),
        solution={"crash": "before-send-receipt"},
    ),
]
