"""The goal in the chapter on retries."""

from lessons.authoring.goals import Goal
from lessons.chapters.c03_retries.outcomes import judge_puzzle

GOALS = [
    Goal(
        id="every-receipt-in-time",
        title="Get all 100 receipts sent within 20 s.",
        hint="Every red bar is a crowd that arrived together. Spread the crowd out, and allow for a few collisions.",
        explanation="Jitter spread the retries over seconds in which the provider would otherwise have been idle.",
        is_reached=lambda end: judge_puzzle(end).status == "good",
        solution={"max_attempts": 3, "base_ms": 5_000, "jitter": "full"},
    ),
]
