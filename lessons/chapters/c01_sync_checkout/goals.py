"""The goals in the chapter on the synchronous checkout."""

from lessons.authoring.goals import Goal
from lessons.chapters.c01_sync_checkout.outcomes import expect_a_confirmed_order
from lessons.simulation import facts

GOALS = [
    Goal(
        id="charged-twice",
        title="Get Ada charged twice.",
        hint="The request has to fail after it has charged the card. Which provider does checkout call last?",
        explanation="Each request charged the card and then failed on the email. Ada paid twice and saw two errors.",
        is_reached=lambda end: len(end.steps(facts.SideEffect, kind="charge")) == 2,
        solution={"outage": "mail"},
    ),
    Goal(
        id="unnoticed-outage",
        title="Cause an outage that Ada doesn't notice.",
        hint="Checkout still calls one provider itself. Take down the other one.",
        explanation=(
            "The email failed in the worker, after Ada had her confirmation. "
            "The queue kept the job, and a retry sent the receipt."
        ),
        is_reached=lambda end: bool(end.steps(facts.CallFailed)) and expect_a_confirmed_order(end).status == "good",
        solution={"outage": "mail"},
    ),
]
