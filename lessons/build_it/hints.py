"""Hints, chosen by the promise that broke and the faults that broke it. The code itself is never inspected."""

from typing import NamedTuple

from lessons.build_it.promises import Breach
from lessons.build_it.trial import ROLE_OF, Trial


class Hint(NamedTuple):
    """`text` puts code in backticks. `chapter` is the slug of the chapter that explains the problem."""

    text: str
    chapter: str


FIRST_RECEIPT = Hint(
    "Have the worker call `mailer.send_receipt(order)` for every order, before it acks the job.", "job-queue"
)
HAPPY_PATH = Hint(
    "No fault was needed for this. Step through the run, and find the first step that differs from what you expected.",
    "job-queue",
)
NEVER_ENQUEUED = Hint(
    "Nothing enqueued a job, so the worker had nothing to do. A message stays in the outbox until your relay publishes "
    "it: for each `(id, type, payload)` in `unsent_messages(db)`, enqueue a job and then call `mark_sent(db, id)`.",
    "outbox",
)
WRONG_KEY = Hint(
    "This run has several orders and no faults. Check that every order is handled, and that the IDs you use to skip "
    "duplicates differ from one order to the next. The order's ID always does.",
    "idempotent-consumer",
)
UNACKED = Hint(
    "A job comes back until a worker acks it. Every path through the worker needs to reach `queue.ack(job.token)` in "
    "the end, including the path that skips a duplicate.",
    "redelivery",
)
REPUBLISHED = Hint(
    "Something keeps enqueuing work that is already done. A relay has to record what it has published, for example "
    "with `mark_sent(db, id)`.",
    "outbox",
)
DUAL_WRITE = Hint(
    "No transaction covers both the database and the queue. Save the order and its message in one transaction, with "
    "`add_to_outbox(db, type, order)`. Then, for each `(id, type, payload)` in `unsent_messages(db)`, have the relay "
    "enqueue a job and call `mark_sent(db, id)`.",
    "outbox",
)
EARLY_JOB = Hint(
    "A worker can claim a job as soon as it's enqueued, and orders don't always commit in the order of their IDs. "
    "Let the relay publish only committed rows, and track each row on its own.",
    "outbox",
)
LOST_BY_RELAY = Hint(
    "A relay should record a message as sent only after `enqueue` has returned for that very message. Publishing "
    "twice is safe if the worker skips duplicates, but publishing nothing is not.",
    "outbox",
)
LOST_BY_WORKER = Hint(
    "The job must come back unless the work is done. Ack last, and only on success. If you record a job as processed, "
    "do it in the same transaction as the points.",
    "idempotent-consumer",
)
REDELIVERED = Hint(
    "A job that isn't acked is delivered again, so the worker must recognize work that it has already done. "
    "`mark_processed(db, id)` returns False for an ID that it has seen. Call it in the same transaction as "
    "`add_points`, with an ID that is the same on every delivery.",
    "idempotent-consumer",
)
PUBLISHED_TWICE = Hint(
    "The same order can be published twice, and the second job may have a different ID. Recognize duplicates by "
    "something that belongs to the order, and record that in the same transaction as the points.",
    "outbox",
)
CHECK_THEN_ACT = Hint(
    "Another process can run between a read and the write that depends on it. Let one statement do both: an insert "
    "into a unique column, as in `mark_processed`, or `SET points = points + ?`.",
    "idempotent-consumer",
)
SWALLOWED_ERROR = Hint(
    "A write failed because a paused process held the lock, and your code didn't try it again. Catch only the error "
    "that you expect, such as `sqlite3.IntegrityError` for a duplicate, and let the others propagate.",
    "idempotent-consumer",
)
DUPLICATE_RECEIPT = Hint(
    "An email can't be rolled back, and a timeout doesn't say whether it was sent. Pass `idempotency_key=` to "
    "`send_receipt`, with a key that is the same every time this order is handled.",
    "idempotent-consumer",
)
LOST_RECEIPT = Hint(
    "A delivery that finds the points already credited may still owe the receipt. Call the mailer on every delivery, "
    "with an idempotency key, and ack only after that call has returned.",
    "idempotent-consumer",
)


def choose_hint(trial: Trial, breach: Breach) -> Hint:
    """Return the hint for the most common cause of this kind of failure."""
    if trial.database.has_refused_write and not trial.raised and not breach.is_excess:
        return SWALLOWED_ERROR
    if breach.promise == "drains":
        return REPUBLISHED if breach.is_excess else UNACKED
    if not trial.injected:
        if trial.schedule.order_count > 1:
            return WRONG_KEY
        calls = {point.call.name for point in trial.injector.points}
        if breach.promise == "points" and "insert-outbox" in calls and "enqueue" not in calls:
            return NEVER_ENQUEUED
        return FIRST_RECEIPT if breach.promise == "receipt" and not breach.is_excess else HAPPY_PATH
    fault = trial.injected[-1].fault
    role, is_pause = ROLE_OF[fault.process], fault.kind in ("stall", "race")
    if breach.promise == "receipt" and breach.is_excess:
        return DUPLICATE_RECEIPT
    if breach.promise in ("saved", "unsaved"):
        return DUAL_WRITE
    if is_pause and (breach.is_excess or role == "worker"):
        return CHECK_THEN_ACT
    if breach.is_excess:
        return REDELIVERED if role == "worker" else PUBLISHED_TWICE
    if role == "checkout":
        return EARLY_JOB if is_pause else DUAL_WRITE
    if role == "relay":
        return LOST_BY_RELAY
    return LOST_RECEIPT if breach.promise == "receipt" else LOST_BY_WORKER
