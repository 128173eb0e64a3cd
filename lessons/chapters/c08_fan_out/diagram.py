"""One row per subscriber: its queue, its worker and its service."""

from dataclasses import replace

from lessons.authoring import components, subscribers
from lessons.authoring.diagram import Area, Box, Card, Diagram, Layout, Point, Tone
from lessons.authoring.moment import Moment
from lessons.authoring.subscribers import RELAY, SUBSCRIBERS
from lessons.chapters.c08_fan_out.outcomes import latest_status, page_version, skipped_updates, versions
from lessons.chapters.c08_fan_out.settings import UpdateSettings
from lessons.simulation import facts
from lessons.simulation.durations import format_duration
from lessons.simulation.recorded_fulfillment import worker_name

WORKER = "the worker"
PAGE = "the order page"
EMAIL = SUBSCRIBERS["email"].target
WAREHOUSE = SUBSCRIBERS["warehouse"].target
LOYALTY = SUBSCRIBERS["loyalty"].target


def lay_out_rows() -> tuple[Layout, Layout]:
    """Return the wide and tall layouts with a row for each subscriber. A shared queue spans all three rows."""
    wide: dict[str, Area] = {RELAY: (0, 130, 150, 42), "jobs": (200, 0, 190, 302)}
    tall: dict[str, Area] = {RELAY: (0, 0, 150, 42), "jobs": (0, 66, 170, 482)}
    routes: dict[str, list[Point]] = {}
    for row, (name, subscriber) in enumerate(SUBSCRIBERS.items()):
        worker = worker_name(name)
        y = row * 102
        wide |= {name: (182, y, 252, 98), worker: (490, y, 108, 98), subscriber.target: (622, y, 178, 98)}
        y = 50 + row * 163
        height = 94 if subscriber.target == LOYALTY else 80  # The points and their time need a line each.
        tall |= {name: (14, y, 180, 78 + height), worker: (244, y, 116, 62)}
        tall[subscriber.target] = (208, y + 78, 152, height)
        routes[f"{RELAY}>{name}"] = [(3, 42), (3, y + 54), (14, y + 54)]
    return Layout(800, 302, wide), Layout(360, 548, tall, routes)


ROWS = lay_out_rows()
ONE_JOB = (
    Layout(
        800,
        306,
        {
            RELAY: (0, 132, 116, 42),
            "jobs": (152, 104, 206, 98),
            "dead-letters": (152, 230, 206, 76),
            WORKER: (424, 104, 116, 98),
            EMAIL: (604, 0, 196, 98),
            WAREHOUSE: (604, 104, 196, 98),
            LOYALTY: (604, 208, 196, 98),
        },
    ),
    Layout(
        360,
        472,
        {
            "dead-letters": (146, 0, 214, 76),
            RELAY: (0, 114, 116, 42),
            "jobs": (146, 86, 214, 98),
            WORKER: (0, 310, 116, 80),
            EMAIL: (164, 228, 196, 76),
            WAREHOUSE: (164, 312, 196, 76),
            LOYALTY: (164, 396, 196, 76),
        },
        {
            "claim": [(20, 310), (20, 170), (146, 170)],
            "report": [(80, 310), (80, 206), (200, 206), (200, 184)],
            f"{WORKER}>{EMAIL}": [(116, 326), (136, 326), (136, 266), (164, 266)],
            f"{WORKER}>{LOYALTY}": [(116, 374), (136, 374), (136, 434), (164, 434)],
        },
    ),
)
UPDATES = (
    Layout(
        800,
        230,
        {
            RELAY: (0, 94, 88, 42),
            "jobs": (110, 0, 200, 230),
            WORKER: (366, 30, 190, 170),
            PAGE: (616, 45, 184, 140),
        },
    ),
    Layout(360, 490, {"jobs": (20, 0, 320, 194), WORKER: (20, 234, 320, 102), PAGE: (20, 370, 320, 120)}),
)


def draw_subscribers(moment: Moment) -> Diagram:
    """Draw each subscriber's worker, with a queue of its own or with the queue that they all share."""
    is_shared = "jobs" in moment.state.by_name
    boxes = [components.process_box(moment, RELAY, "repeat")]
    wires = [subscribers.publish_wire(moment, queue) for queue in moment.state.by_name]
    if is_shared:
        boxes.append(subscribers.queue_box(moment, "jobs", "Queue"))
    for name in SUBSCRIBERS:
        worker = worker_name(name)
        if not is_shared:
            boxes.append(subscriber_queue_box(moment, name))
        boxes += [subscribers.worker_box(moment, worker), result_box(moment, name)]
        claim, report = components.worker_wires(moment, worker, "jobs" if is_shared else name)
        claim = replace(claim, reply="")  # A reply wouldn't fit.
        wires += [claim, report, subscribers.effect_wire(moment, worker, name)]
    return Diagram(*ROWS, boxes, wires)


def subscriber_queue_box(moment: Moment, name: str) -> Box:
    """Draw a subscriber's queue, with the full ID of its copy of the event."""
    box = subscribers.queue_box(moment, name, f"{name.capitalize()} queue")
    jobs = subscribers.queue_jobs(moment, name)
    cards = [replace(card, detail=job.id) for card, job in zip(box.cards, jobs, strict=True)]
    return replace(box, cards=cards)


def result_box(moment: Moment, name: str) -> Box:
    """Draw a subscriber's result with the time that it arrived. A repeated result has its count instead."""
    box = subscribers.effect_box(moment, name)
    if not box.cards or box.cards[0].tone != "good":
        return box
    [card] = box.cards
    [step] = subscribers.effects(moment, name)
    label = f"{card.label} {card.note}".strip()
    return replace(box, cards=[replace(card, label=label, note=f"at {format_duration(step.at_ms)}")])


def draw_one_job(moment: Moment) -> Diagram:
    queue = subscribers.queue_box(moment, "jobs", "Queue")
    dead_letters = components.dead_letter_box(moment)
    if dead_letters.cards:
        queue = replace(queue, cards=())
        dead_letters = replace(dead_letters, cards=[replace(card, note="", detail="") for card in dead_letters.cards])
    boxes = [
        components.process_box(moment, RELAY, "repeat"),
        queue,
        dead_letters,
        subscribers.worker_box(moment, WORKER),
        *(result_box(moment, name) for name in SUBSCRIBERS),
    ]
    claim, report = components.worker_wires(moment, WORKER)
    wires = [
        components.enqueue_wire(moment, RELAY),
        replace(claim, id="claim"),
        replace(report, id="report"),
        *(subscribers.effect_wire(moment, WORKER, name) for name in SUBSCRIBERS),
    ]
    return Diagram(*ONE_JOB, boxes, wires)


def draw_updates(moment: Moment[UpdateSettings]) -> Diagram:
    shown = ["new", *(fact.key for fact in moment.facts(facts.SideEffect))]
    latest = latest_status(moment)
    tone: Tone = "plain"
    if shown[-1] == latest:
        tone = "good"
    elif latest in shown:
        tone = "bad"
    history = " → ".join(shown) if len(shown) > 1 else ""
    skipped = [Card(job, "skipped", "good") for job in skipped_updates(moment)]
    worker = components.worker_box(moment, WORKER)
    worker = replace(worker, cards=[*worker.cards, *skipped])
    queue = components.queue_box(moment)
    page = Box(PAGE, "Ada's order page", "monitor", value=shown[-1], value_tone=tone, footer=history)
    if moment.params.version_check:
        queue = with_versions(moment, queue)
        worker = with_versions(moment, worker)
        page = replace(page, footer=f"version {page_version(moment)}")
    boxes = [components.process_box(moment, RELAY, "repeat"), queue, worker, page]
    wires = [
        components.enqueue_wire(moment, RELAY),
        *components.worker_wires(moment, WORKER),
        components.effect_wire(moment, WORKER, PAGE, "update"),
    ]
    return Diagram(*UPDATES, boxes, wires)


def with_versions(moment: Moment, box: Box) -> Box:
    """Add the version of its update to each job in a box."""
    by_job = versions(moment)
    return replace(box, cards=[replace(card, detail=f"version {by_job[card.label]}") for card in box.cards])
