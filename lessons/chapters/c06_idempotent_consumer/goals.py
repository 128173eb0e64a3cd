"""The goals in the chapter on idempotent consumers."""

from lessons.authoring.goals import Goal
from lessons.chapters.c06_idempotent_consumer.points import balance, earned
from lessons.chapters.c06_idempotent_consumer.programs import ADA

GOALS = [
    Goal(
        id="lose-the-points",
        title="Make Ada lose her points.",
        hint="A redelivery is skipped if its ID is recorded. When is the ID recorded while the work isn't done?",
        explanation="The ID was saved without the points, so the redelivery looked like a duplicate and was skipped.",
        is_reached=lambda end: balance(end, ADA) < earned(end),
        solution={"crash": "before-update-loyalty"},
    ),
    Goal(
        id="double-the-points",
        title="Make Ada get her points twice.",
        hint="When does Ada have the points while nothing records that she got them?",
        explanation="The points were saved without the ID, so the redelivery looked new and added them again.",
        is_reached=lambda end: balance(end, ADA) > earned(end),
        solution={"crash": "before-insert-processed-messages"},
    ),
    Goal(
        id="crash-the-transaction",
        title="Try every crash point. Can you get a wrong balance?",
        hint="Compare a crash just before the commit with a crash just after it.",
        explanation=(
            "No crash breaks it. Before the commit, nothing is saved and the redelivery does the work. "
            "After the commit, both writes are saved and a redelivery is skipped."
        ),
        is_reached=lambda end: balance(end, ADA) == earned(end),
        every_point=True,
        solution={},
    ),
]
