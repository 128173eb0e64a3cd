"""The predictions in the chapter on fan-out."""

from lessons.authoring.predictions import Answer, Question
from lessons.authoring.scenario import Run
from lessons.simulation import facts


def count_jobs(run: Run) -> int:
    return len(run.end.steps(facts.Enqueued))


def statuses_shown(run: Run) -> list[str]:
    return [fact.key for fact in run.end.facts(facts.SideEffect)]


QUESTIONS = [
    Question(
        name="jobs-after-publishing-twice",
        prompt=(
            "Each job's ID is built from the event's ID. The relay crashes and publishes the event again before "
            "any worker starts. How many jobs are there now?"
        ),
        scenario="published-twice",
        ask_at="published",
        reveal_at="duplicates-ignored",
        answer=count_jobs,
        choices=[
            Answer(3, "Three", "Each queue already has a job with that ID."),
            Answer(6, "Six", "That would happen with random job IDs, but these IDs repeat."),
        ],
    ),
    Question(
        name="retrying-one-big-job",
        prompt="The receipt is sent, but the warehouse call fails. What does the retry do?",
        scenario="one-job",
        settings={"subscriber": "warehouse", "idempotent": False},
        ask_at="first-failure",
        reveal_at="second-receipt",
        answer=lambda run: len(run.end.steps(facts.SideEffect, kind="receipt")) > 1,
        choices=[
            Answer(
                False,
                "It resumes at the warehouse call",
                "The queue doesn't know how far a job got, only that it failed.",
            ),
            Answer(True, "It starts again with the receipt", "A queue can only retry a whole job."),
            Answer(
                None,
                "It skips the warehouse and acks the job",
                "A retry runs the same handler, and nothing tells it to skip a call.",
            ),
        ],
    ),
    Question(
        name="status-after-a-retry",
        prompt=(
            "The relay published “paid” and then “shipped”. “Paid” has failed once, and its retry will work. "
            "Which statuses does Ada's page show?"
        ),
        scenario="old-update",
        ask_at="first-failure",
        reveal_at="overwritten",
        answer=statuses_shown,
        choices=[
            Answer(["shipped", "paid"], "“Shipped”, then “paid”", "The second job runs while the first is delayed."),
            Answer(["paid", "shipped"], "“Paid”, then “shipped”", "A failed job doesn't hold up the jobs behind it."),
            Answer(["shipped"], "Only “shipped”", "The queue doesn't know that one job makes another obsolete."),
        ],
    ),
]
