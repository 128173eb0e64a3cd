"""The prediction in the chapter on the job queue."""

from lessons.authoring.predictions import Answer, Question
from lessons.authoring.scenario import Run
from lessons.simulation import facts


def find_redelivery_ms(run: Run) -> int | None:
    claim = run.end.latest(facts.Claimed, actor="worker B")
    return claim.at_ms if claim else None


QUESTIONS = [
    Question(
        name="job-after-a-crash",
        prompt=(
            "Worker A is about to claim job-1 with a 30 s lease, and then lose power. "
            "Worker B polls at 10 s and again at 30 s. When does it get the job?"
        ),
        scenario="crash",
        ask_at="enqueue",
        reveal_at="second-claim",
        answer=find_redelivery_ms,
        choices=[
            Answer(10_000, "At 10 s", "A crashed worker can't report anything, so the lease holds."),
            Answer(30_000, "At 30 s", "The queue never sees the crash, only the expiry."),
            Answer(None, "Never", "The claim only hid the job. The queue still has it."),
        ],
    ),
]
