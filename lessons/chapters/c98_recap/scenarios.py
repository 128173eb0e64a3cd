"""The whole shop, and the run behind every cell of the crash table."""

from dataclasses import replace
from functools import cache
from random import Random

from lessons.authoring.queue_factory import make_queue
from lessons.authoring.scenario import Control, Scenario, first, nth
from lessons.chapters.c98_recap import diagram, outcomes, programs, shop_diagram, shop_story
from lessons.chapters.c98_recap.designs import CRASH_POINTS, DESIGNS, DesignSettings
from lessons.chapters.c98_recap.settings import CHECKOUT, SERVICES, ShopSettings
from lessons.reference.fan_out import FanOut
from lessons.reference.hardened_queue import HardenedQueue
from lessons.reference.idempotent_consumer import credit_points
from lessons.reference.job_queue import JobQueue
from lessons.reference.outbox import relay
from lessons.reference.shop import pay, pick_items, send_receipt
from lessons.simulation import facts
from lessons.simulation.faults import Fault
from lessons.simulation.recorded_fulfillment import RecordedFulfillment, open_database, worker_name
from lessons.simulation.recorder import Recorder
from lessons.simulation.services import Browser, PaymentProvider, Service


def run_shop(settings: ShopSettings, recorder: Recorder) -> None:
    order = programs.ORDER
    if settings.address == "bad":
        order = {**order, "email": "ada.example.com"}
    db = open_database(recorder, order)
    card = recorder.faults.wrap(PaymentProvider(recorder))
    fulfillment = RecordedFulfillment(recorder, db, Random(1).random, log=recorder.print)
    if service := SERVICES.get(settings.outage):
        Service(recorder, service).down_until(settings.duration_ms)
    clicks = 2 if settings.double_click else 1
    recorder.play(programs.run_shop, db, card, fulfillment, Browser(recorder), order, clicks)


class DeletesOnClaim:
    """A queue without leases, which forgets a job as it hands it out."""

    def __init__(self, queue: JobQueue | HardenedQueue) -> None:
        self._queue = queue
        self.enqueue = queue.enqueue

    def claim(self) -> object:
        if job := self._queue.claim():
            self._queue.ack(job.token)
        return job


def run_design(settings: DesignSettings, recorder: Recorder) -> None:
    db = open_database(recorder, programs.ORDER)
    design = DESIGNS[settings.design]
    basic_queue = make_queue(recorder)
    queue = DeletesOnClaim(basic_queue) if design.deletes_on_claim else basic_queue
    if crash := CRASH_POINTS.get(settings.crash):
        recorder.faults.planned.append(Fault("crash", crash.process, crash.point))
    recorder.play(programs.place_one_order, db, recorder.faults.wrap(queue), design)


SHOP = Scenario(
    name="shop",
    title="The whole shop",
    intro="Ada is about to pay. She should be charged once, and get a receipt, a parcel and her points.",
    Params=ShopSettings,
    run=run_shop,
    handlers=[send_receipt, pick_items, credit_points],
    steps_into=[pay, relay, FanOut.enqueue],
    diagram=shop_diagram.draw,
    outcome=shop_story.outcome,
    caption=shop_story.caption,
    key_steps={
        "key-sent": first(facts.Noted, topic="new key", actor=CHECKOUT),
        "charge": first(facts.SideEffect, kind="charge"),
        "second-click": nth(2, facts.Noted, topic="click"),
        "commit": first(facts.Committed, actor=CHECKOUT),
        "published": nth(3, facts.Enqueued),
        "first-claim": first(facts.Claimed),
        "receipt": first(facts.SideEffect, kind="receipt"),
        "parcel": first(facts.SideEffect, kind="parcel"),
        "points": first(facts.Committed, actor=worker_name("loyalty")),
        "crash": first(facts.Crashed),
        "lease-expires": first(facts.LeaseExpired),
        "key-recognized": first(facts.Noted, topic="known key"),
        "duplicate-skipped": first(facts.RowsWritten, table="processed_messages", count=0),
        "first-failure": first(facts.CallFailed),
        "first-retry": first(facts.RetryScheduled),
        "dead-letter": first(facts.DeadLettered),
    },
    controls=[Control("double_click", ["no", "yes"], replays=True), Control("address", replays=True)],
)

CRASH = Scenario(
    name="crash",
    title="Every place it can crash",
    intro=f"Ada places an order that should earn her {outcomes.EARNED} loyalty points.",
    Params=DesignSettings,
    run=run_design,
    steps_into=[relay, credit_points],
    diagram=diagram.draw,
    outcome=outcomes.outcome,
    caption=outcomes.caption,
    key_steps={
        "order-inserted": first(facts.RowsWritten, table="orders"),
        "commit": first(facts.Committed, actor=CHECKOUT),
        "published": first(facts.Enqueued),
        "crash": first(facts.Crashed),
        "first-ack": first(facts.Acked),
        "restart": first(facts.Restarted),
        "published-again": nth(2, facts.Enqueued),
    },
)

SCENARIOS = [
    SHOP,
    replace(SHOP, name="any-process", title="Crash any process", controls=[Control("process", picks_listing=True)]),
    replace(
        SHOP,
        name="outage",
        title="An outage",
        controls=[Control("outage", list(SERVICES), replays=True), Control("duration", ["3s", "1m"], replays=True)],
    ),
    CRASH,
]


@cache
def crash_table() -> dict[tuple[str, str], outcomes.CrashResult]:
    """Run every design with every crash, and return the results by (crash point, design)."""
    return {
        (crash, design): outcomes.result(CRASH.play(design=design, crash=crash).end)
        for crash in CRASH_POINTS
        for design in DESIGNS
    }
