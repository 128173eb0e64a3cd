"""The predictions in the chapter on idempotent consumers."""

from lessons.authoring.predictions import Answer, Question
from lessons.chapters.c06_idempotent_consumer.points import balance
from lessons.chapters.c06_idempotent_consumer.programs import ADA, PAID
from lessons.reference.idempotent_consumer import points_for

EARNED = points_for(PAID.amount_kobo)

QUESTIONS = [
    Question(
        name="who-credits-a-duplicate",
        prompt=(
            "The message arrives again, and the naive consumer repeats its UPDATE, which sets points = points + 204. "
            "What does the database do?"
        ),
        scenario="three-deliveries",
        ask_at="second-delivery",
        reveal_at="duplicate-skipped",
        answer=lambda run: balance(run.at("second-credit"), ADA),
        choices=[
            Answer(
                EARNED,
                "It ignores the repeated update",
                "To the database, each UPDATE is a new request. It knows nothing about messages.",
            ),
            Answer(
                2 * EARNED,
                "It adds the points again",
                "Only the consumer can detect a duplicate, and the naive one never checks.",
            ),
            Answer(
                None,
                "It rejects the update with an error",
                "No constraint is violated, because the naive consumer never saves the message's ID.",
            ),
        ],
    ),
    Question(
        name="points-after-a-crash",
        prompt=(
            "The consumer committed the message ID, then crashed before adding the points. "
            "The message will be redelivered. What does Ada end up with?"
        ),
        scenario="crash-between-writes",
        ask_at="crash",
        reveal_at="duplicate-skipped",
        answer=lambda run: balance(run.end, ADA),
        choices=[
            Answer(0, "No points", "The ID is committed, so the redelivery looks like a duplicate and is skipped."),
            Answer(
                EARNED,
                f"{EARNED} points: the redelivery finishes the job",
                "The message is redelivered, but the saved ID tells the consumer that there is nothing left to do.",
            ),
            Answer(
                2 * EARNED,
                f"{2 * EARNED} points: the job runs twice",
                "That happens with the writes in the other order. Here, the first delivery never added any points.",
            ),
        ],
    ),
]
