"""The predictions in the chapter on the transactional outbox."""

from lessons.authoring.predictions import Answer, Question
from lessons.authoring.scenario import Run
from lessons.simulation import facts


def list_recipients(run: Run) -> list[str]:
    return sorted(receipt.target for receipt in run.end.facts(facts.SideEffect, kind="receipt"))


QUESTIONS = [
    Question(
        name="which-receipts-will-be-sent",
        prompt=(
            "Both orders are saved, Ada's with a dual write and Bola's with the outbox. The queue is about to recover, "
            "and the relay will poll again. Who gets a receipt?"
        ),
        scenario="queue-down",
        ask_at="relay-fails",
        reveal_at="first-receipt",
        answer=list_recipients,
        choices=[
            Answer(
                ["Ada", "Bola"],
                "Ada and Bola",
                "The relay only reads the outbox table, and Ada's order has no row there.",
            ),
            Answer(["Bola"], "Only Bola", "Bola's event was stored in the database. Ada's only existed in memory."),
            Answer([], "Nobody", "Both publishes failed, but Bola's row is still unsent, so the relay tries it again."),
        ],
    ),
    Question(
        name="receipts-after-a-relay-crash",
        prompt=(
            "The relay published Ada's event and crashed. The worker has since sent the receipt and acked the job. "
            "This queue forgets a job's ID at the ack. What does the restarted relay do?"
        ),
        scenario="relay-crash",
        ask_at="restart",
        reveal_at="second-receipt",
        answer=lambda run: (len(run.end.steps(facts.DuplicateIgnored)), len(list_recipients(run))),
        choices=[
            Answer(
                (0, 1),
                "Nothing: the event was already published",
                "The relay crashed before it recorded that, so the row still looks unsent.",
            ),
            Answer(
                (1, 1),
                "It publishes again, and the queue ignores the duplicate",
                "That works while the job is still queued, but this queue forgets an ID at the ack.",
            ),
            Answer(
                (0, 2),
                "It publishes again, and Ada gets two receipts",
                "The row is still unsent, and the queue forgot the job's ID at the ack.",
            ),
        ],
    ),
]
