"""Check `relay` against two kinds of bad row, queue outages, and crashes between publishing and marking."""

import contextlib
import random
import sqlite3
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from lessons.authoring.exercise_checker import (
    CRASHED,
    MAX_RANDOM_OPERATIONS,
    Crash,
    Schedule,
    Submission,
    Trace,
    Verdict,
    check_submission,
)
from lessons.reference.clock import ManualClock, seconds
from lessons.reference.hardened_outbox import SCHEMA
from lessons.reference.outbox import QueueUnreachable

RETRY_DELAY_MS = 60_000
PAYLOADS = {"good": '{"order_id": 1001}', "not JSON": "{order_id: 1001", "rejected": '{"order_id": -1}'}
DESCRIPTIONS = {"good": "a valid message", "not JSON": "invalid JSON", "rejected": "a payload that publish() rejects"}
EDGE_CASES: list[Schedule] = [
    (("row", "good"), ("run",), ("run",)),
    (("row", "rejected"), ("row", "good"), ("run",)),
    (("row", "not JSON"), ("row", "good"), ("run",)),
    (("row", "rejected"), ("run",), ("advance", 59_999), ("run",), ("advance", 1), ("run",)),
    (("row", "good"), ("queue down",), ("run",), ("queue up",), ("run",)),
    (("row", "good"), ("row", "good"), ("queue down after one",), ("run",), ("queue up",), ("run",)),
    (("row", "good"), ("row", "good"), ("crash",), ("run",), ("run",)),
    (("row", "good"), ("row", "good"), ("row", "good"), ("crash after one",), ("run",), ("run",)),
]


@dataclass
class Model:
    """The expected state of an outbox row."""

    id: int
    kind: str
    try_at_ms: int = 0
    attempts: int = 0
    sent: bool = False

    def __str__(self) -> str:
        if self.sent:
            return f"{self.id} sent"
        if not self.attempts:
            return f"{self.id} unsent"
        times = f"{self.attempts} time{'s' if self.attempts != 1 else ''}"
        return f"{self.id} unsent, failed {times}, retry at t={seconds(self.try_at_ms)} s"


def check(source: str) -> Verdict:
    return check_submission(source, "relay", drive, EDGE_CASES, random_schedule)


def drive(submission: Submission, schedule: Schedule, trace: Trace) -> Iterator[None]:
    with contextlib.closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.executescript(SCHEMA)
        yield from _drive_with_database(submission, schedule, trace, db)


def _drive_with_database(
    submission: Submission, schedule: Schedule, trace: Trace, db: sqlite3.Connection
) -> Iterator[None]:
    clock = ManualClock()
    rows: list[Model] = []
    published: list[str] = []
    down_after: int | None = None  # Messages per run that succeed before the outage, or None.
    crash_after: int | None = None  # Messages that succeed before the one that crashes, or None.

    def publish(type: str, payload: Any, id: str) -> None:
        if down_after is not None and len(published) >= down_after:
            raise QueueUnreachable("queue unreachable")
        if payload["order_id"] < 0:
            raise ValueError("order_id must be positive")
        published.append(id)
        if crash_after is not None and len(published) > crash_after:
            raise Crash

    for operation in schedule:
        yield
        at = f"t={seconds(clock.now())} s: "
        match operation:
            case ("row", kind):
                db.execute("INSERT INTO outbox (type, payload) VALUES ('send-receipt', ?)", (PAYLOADS[kind],))
                rows.append(Model(len(rows) + 1, kind))
                trace.log(f"{at}outbox row {len(rows)} is saved with {DESCRIPTIONS[kind]}")
            case ("queue down",):
                down_after = 0
                trace.log(f"{at}the queue goes down")
            case ("queue down after one",):
                down_after = 1
                trace.log(f"{at}the queue will go down after one more message")
            case ("queue up",) if down_after is not None:
                down_after = None
                trace.log(f"{at}the queue is back up")
            case ("crash" | "crash after one" as when,):
                crash_after = 0 if when == "crash" else 1
                which = "next" if when == "crash" else "second"
                trace.log(f"{at}the relay will crash after publishing its {which} message")
            case ("advance", ms):
                clock.advance(ms)
                trace.log(f"{seconds(ms)} s pass")
            case ("run",):
                published.clear()
                expected, ids = _run_model(rows, clock.now(), down_after, crash_after)
                try:
                    trace.expect_call(f"{at}the relay runs", expected, submission, db, publish, clock.now())
                finally:
                    if db.in_transaction:  # An uncommitted transaction ends with the process.
                        db.rollback()
                if expected == CRASHED:
                    submission.restart()
                if crash_after is not None and len(ids) > crash_after:
                    crash_after = None
                trace.expect_items("messages published", ids, published)
                stored = db.execute("SELECT id, try_at_ms, attempts, sent_at_ms, last_error FROM outbox").fetchall()
                actual = [Model(id, "", due, attempts, sent is not None) for id, due, attempts, sent, _ in stored]
                trace.expect_items("outbox rows", rows, actual)
                missing_error = [
                    id for id, _, attempts, sent, error in stored if attempts and sent is None and not error
                ]
                trace.expect_items("failed rows without last_error", [], missing_error)


def _run_model(
    rows: list[Model], now_ms: int, down_after: int | None, crash_after: int | None
) -> tuple[str, list[str]]:
    """Update the model for one relay run. Return the expected result and the published message IDs."""
    ids: list[str] = []
    for row in rows:
        if row.sent or row.try_at_ms > now_ms:
            continue
        reachable = down_after is None or len(ids) < down_after
        if row.kind != "not JSON" and not reachable:
            return "QueueUnreachable was raised", ids
        if row.kind != "good":
            row.attempts, row.try_at_ms = (row.attempts + 1, now_ms + RETRY_DELAY_MS)
            continue
        ids.append(f"outbox-{row.id}")
        if crash_after is not None and len(ids) > crash_after:
            return CRASHED, ids
        row.sent = True
    return str(len(ids)), ids


def random_schedule(rng: random.Random) -> Schedule:
    operations: list[tuple[Any, ...]] = [
        ("row", "good"), ("row", "good"), ("row", "not JSON"), ("row", "rejected"), ("run",), ("run",), ("run",),
        ("queue down",), ("queue down after one",), ("queue up",), ("queue up",), ("crash",), ("crash after one",),
        ("advance", 1_000), ("advance", 59_999), ("advance", 60_000),
    ]  # fmt: skip
    return tuple(rng.choice(operations) for _ in range(rng.randint(3, MAX_RANDOM_OPERATIONS)))
