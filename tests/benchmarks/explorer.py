"""The explorer behind "Build it".

The baseline for the search's rate is a recorded run of two orders without faults. For a design with a dataclass, an
enum and a decorator, it is the last round's solution, which has only functions.
"""

from collections.abc import Iterator

from lessons.build_it.explorer import explore
from lessons.build_it.program import Program
from lessons.build_it.replay import replay
from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from lessons.build_it.schedules import TWO_IN_TURN, Schedule
from lessons.catalog.excerpts import read_source
from tests.benchmarks.harness import Comparison, compare, measure_cpu_seconds

RECORDED_RUNS = 100
TYPED_DESIGN = """
import functools
import uuid
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime
from enum import StrEnum

POINTS_CAP: int = 250

class JobType(StrEnum):
    ORDER_PAID = "order-paid"

@dataclass(frozen=True)
class OrderPaid:
    order: dict
    id: str = field(default_factory=lambda: str(uuid.uuid4()))
    occurred_at: str = field(default_factory=lambda: datetime.now(UTC).isoformat())

def atomic(function):
    @functools.wraps(function)
    def wrapper(db, *args):
        with transaction(db):
            return function(db, *args)
    return wrapper

@atomic
def complete(db, order):
    if mark_paid(db, order):
        add_to_outbox(db, JobType.ORDER_PAID.value, asdict(OrderPaid(order)))

@atomic
def credit(db, event):
    if mark_processed(db, event.id):
        sql = "UPDATE loyalty SET points = LEAST(points + ?, ?) WHERE customer_id = ?"
        db.execute(sql, [points_for(event.order), POINTS_CAP, event.order["customer_id"]])

def checkout(db, queue, card, order):
    save_if_new(db, order)
    card.charge(order, idempotency_key=order["order_id"])
    complete(db, order)

def relay(db, queue):
    for id, type, payload in unsent_messages(db):
        queue.enqueue(type, payload, id=f"outbox-{id}")
        mark_sent(db, id)

def worker(db, queue, mailer):
    if job := queue.claim():
        event = OrderPaid(**job.payload)
        credit(db, event)
        try:
            mailer.send_receipt(event.order, idempotency_key=event.id)
        except InvalidAddress as error:
            queue.fail(job.token, error, permanent=True)
        else:
            queue.ack(job.token)
"""


def run() -> Iterator[Comparison]:
    last = ROUNDS[-1]
    solution = read_source(f"build_it/versions/{last.solution}.py")
    program = Program(solution, last)

    def search_rate() -> float:
        counts: list[int] = []
        seconds = measure_cpu_seconds(lambda: counts.extend(explore(program, last, lambda *progress: None).counts))
        return sum(counts) / seconds

    def recording_rate() -> float:
        seconds = measure_cpu_seconds(
            lambda: [replay(program, last, Schedule(TWO_IN_TURN)) for _ in range(RECORDED_RUNS)]
        )
        return RECORDED_RUNS / seconds

    yield compare(
        f"round {last.number}, schedules", "per CPU second", subject=search_rate, baseline=recording_rate, rounds=3
    )
    for round in ROUNDS:
        for label, version in (("first failure", round.start), ("full pass", round.solution)):
            source = read_source(f"build_it/versions/{version}.py")
            seconds = measure_cpu_seconds(lambda source=source, round=round: check(source, round))
            yield Comparison(f"round {round.number}, {label}", "ms of CPU", [1_000 * seconds], [])
    yield compare(
        f"round {last.number}, full pass with a dataclass and an enum",
        "ms of CPU",
        subject=lambda: measure_pass_ms(TYPED_DESIGN),
        baseline=lambda: measure_pass_ms(solution),
        rounds=3,
    )


def measure_pass_ms(source: str) -> float:
    """Return the CPU time of a pass of the last round. A failure would end early, so it raises AssertionError."""

    def pass_last_round() -> None:
        report = check(source, ROUNDS[-1])
        assert report.status == "passed", report.story

    return 1_000 * measure_cpu_seconds(pass_last_round)
