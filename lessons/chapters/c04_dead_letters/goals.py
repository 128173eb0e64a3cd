"""The goal in the chapter on dead letters."""

from lessons.authoring.goals import Goal
from lessons.chapters.c04_dead_letters.outcomes import judge_bad_jobs

GOALS = [
    Goal(
        id="clear-the-dead-letters",
        title="Get both jobs done.",
        hint="Read each dead letter's error. Would it happen again? A fix doesn't put a job back in the queue, either.",
        explanation="One job had bad data and the other hit a bug. Each needed its own fix, and then a replay.",
        is_reached=lambda end: judge_bad_jobs(end).status == "good",
        solution={"ops": "address template replay"},
        solution_steps=("address-corrected", "fix-deployed", "replay"),
    ),
]
