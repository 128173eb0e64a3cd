"""A queue with its dead letters, two workers and Ada's inbox."""

from dataclasses import replace

from lessons.authoring import components
from lessons.authoring.diagram import Diagram, Layout
from lessons.authoring.moment import Moment
from lessons.simulation import facts

WORKERS = ("worker A", "worker B")

WIDE = Layout(
    800,
    270,
    {
        "dead-letters": (0, 0, 184, 270),
        "jobs": (196, 0, 184, 270),
        "worker A": (444, 0, 172, 128),
        "worker B": (444, 142, 172, 128),
        "Ada": (638, 0, 162, 270),
    },
)
TALL = Layout(
    360,
    510,
    {
        "dead-letters": (0, 380, 184, 130),
        "jobs": (0, 0, 360, 166),
        "worker A": (0, 230, 172, 110),
        "worker B": (188, 230, 172, 110),
        "Ada": (192, 380, 168, 130),
    },
)


def draw(moment: Moment) -> Diagram:
    # The scenarios about policies have no `queue` setting, because they always use the hardened queue.
    kind = getattr(moment.params, "queue", "hardened")
    workers = {worker: components.worker_box(moment, worker) for worker in WORKERS}
    for logged in moment.facts(facts.Noted, topic="attempt"):
        if logged.actor in workers:
            workers[logged.actor] = replace(workers[logged.actor], footer=f"logged attempt {logged.value}")
    boxes = [
        replace(components.queue_box(moment, title=f"{kind.capitalize()} queue"), footer=""),
        components.dead_letter_box(moment),
        *workers.values(),
        components.effects_box(moment, "Ada", "Ada's inbox"),
    ]
    wires = []
    for worker in WORKERS:
        wires += [*components.worker_wires(moment, worker), components.effect_wire(moment, worker, "Ada")]
    return Diagram(WIDE, TALL, boxes, wires)
