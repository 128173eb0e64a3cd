"""The predictions in the recap. Each is about one cell of the crash table."""

from lessons.authoring.predictions import Answer, Question
from lessons.authoring.scenario import Run
from lessons.chapters.c98_recap import outcomes


def result(run: Run) -> str:
    return outcomes.result(run.end)


QUESTIONS = [
    Question(
        name="without-an-outbox",
        prompt=(
            "The consumer is idempotent, but there is no outbox. Checkout crashes just after it commits the order. "
            "How many times is Ada credited?"
        ),
        scenario="crash",
        settings={"design": "idempotent-consumer", "crash": "after-commit"},
        ask_at="crash",
        reveal_at="last",
        answer=result,
        choices=[
            Answer("lost", "Never", "An idempotent consumer can skip a duplicate, but it can't recover a missing job."),
            Answer("once", "Once", "Checkout crashed before it enqueued the job, so there is nothing to deliver."),
            Answer("twice", "Twice", "No job was enqueued, so there is nothing to repeat."),
        ],
    ),
    Question(
        name="without-an-idempotent-consumer",
        prompt=(
            "The consumer isn't idempotent. The relay crashes before it marks the event as sent, and the worker will "
            "finish the job before the relay restarts. How many times is Ada credited?"
        ),
        scenario="crash",
        settings={"design": "outbox", "crash": "after-publish"},
        ask_at="crash",
        reveal_at="last",
        answer=result,
        choices=[
            Answer("lost", "Never", "The job reached the queue before the crash."),
            Answer("once", "Once", "The queue forgets the job's ID at the ack, so it accepts the second copy."),
            Answer("twice", "Twice", "The event still looks unsent, so the restarted relay publishes it again."),
        ],
    ),
]
