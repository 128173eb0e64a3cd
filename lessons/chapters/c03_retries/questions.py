"""The predictions in the chapter on retries."""

from lessons.authoring.predictions import Answer, Question
from lessons.authoring.scenario import Run
from lessons.simulation import facts


def time_of_receipt_ms(run: Run) -> int | None:
    sent = run.end.latest(facts.SideEffect, kind="receipt")
    return sent.at_ms if sent else None


QUESTIONS = [
    Question(
        name="when-the-receipt-goes-out",
        prompt=(
            "The retry delay doubles each time. Attempts have failed at 0, 1 and 3 s, and the provider will recover "
            "at 5 s. When is the receipt sent?"
        ),
        scenario="outage",
        ask_at="third-failure",
        reveal_at="receipt",
        answer=time_of_receipt_ms,
        choices=[
            Answer(5_000, "At 5 s", "Nothing tells the queue that the provider is back."),
            Answer(7_000, "At 7 s", "The queue only goes by the clock, so it waits the full 4 s."),
            Answer(9_000, "At 9 s", "The 4 s delay counts from the failure at 3 s, not from the recovery."),
        ],
    ),
    Question(
        name="receipts-after-a-storm",
        prompt=(
            "100 receipts have failed. The provider is back, and accepts 20 requests a second. Each receipt has two "
            "attempts left, after delays of 10 s and 20 s. How many get sent?"
        ),
        scenario="crowd",
        ask_at="recovery",
        reveal_at="third-wave",
        answer=lambda run: len(run.end.steps(facts.SideEffect)),
        choices=[
            Answer(40, "About 40", "The jobs retry at the same moment, so only 20 get through each time."),
            Answer(
                80,
                "About 80",
                "Backoff spreads out one job's attempts. It doesn't separate jobs that failed together.",
            ),
            Answer(
                100,
                "All 100",
                "30 s would be enough if the retries were spread out, but they all have the same delay.",
            ),
        ],
    ),
]
