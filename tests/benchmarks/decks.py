"""A deck of 300 slides: its preview, and Next with 300 students."""

import asyncio
from collections.abc import Iterator
from itertools import count
from tempfile import TemporaryDirectory

import mistune

from tests.benchmarks.classes import PAUSE_S, STEPS
from tests.benchmarks.harness import Comparison, Measurements, compare, measure_cpu_seconds, pair_up, percentile
from tests.benchmarks.lecture import PLAN, open_lecture
from tests.benchmarks.servers import INSTRUCTOR_KEY, Server, read_cpu_ms, start_app
from webapp import create_app

STUDENTS = 300
POINT = "- A **worker** claims job {number}, and acks it with `queue.ack` when the [receipt](/redelivery) is sent.\n"
CODE = "```python\ndef work_{number}(queue):\n    job = queue.claim(lease_ms=30_000)\n    queue.ack(job.id)\n```\n"
NOTE = "<!--\n" + "Ask the class what happens if the worker dies before its ack. " * 4 + "\n-->\n"
_numbers = count()  # Every slide is new, so that no cache knows it.


def write_deck(slides: int, points: int = 5) -> str:
    """Return a deck with settings, bullets, HTML, an image and a note on each slide, and Python on every fifth."""
    text = "---\ntheme: default\n---\n# A long deck\n"
    for index in range(slides):
        body = (
            POINT * points + '\n<div class="small">\n\n![A broker](broker.png)\n\n</div>\n\n' + CODE * (index % 5 == 0)
        )
        text += f"\n---\nlayout: center\n---\n# Slide {index}\n{body.format(number=next(_numbers))}{NOTE}"
    return text


def run(rounds: int = 3) -> Iterator[Comparison]:
    with TemporaryDirectory() as directory:
        app = create_app({"DATABASE": f"{directory}/decks.sqlite3", "INSTRUCTOR_KEY": INSTRUCTOR_KEY})
        client = app.test_client()
        client.post("/teach/sign-in", data={"key": INSTRUCTOR_KEY})

        def preview(text: str) -> None:
            response = client.post("/teach/plans/preview", data={"plan": text})
            assert response.status_code == 200 and "mistake" not in response.text

        preview(write_deck(5))
        for slides in (30, 300):
            yield compare(
                f"Preview {slides} slides, {len(write_deck(slides)):,} characters: CPU",
                "ms",
                subject=lambda slides=slides: 1_000 * measure_cpu_seconds(lambda: preview(write_deck(slides))),
                baseline=lambda slides=slides: 1_000 * measure_cpu_seconds(lambda: mistune.html(write_deck(slides))),
            )
        app.extensions["database"].close()

    runs = PLAN.partition("\n")[2].replace("<!--", "\n---\n<!--")
    opening, _, slides = write_deck(300).partition("# A long deck\n")
    results = [(teach(opening + "# A long deck\n" + runs + slides), teach(PLAN)) for _ in range(rounds)]
    yield from pair_up(*zip(*results, strict=True), "Next, 300 slides against 2: ")


def teach(plan: str) -> Measurements:
    with TemporaryDirectory() as directory, start_app(directory) as app:
        return asyncio.run(press_next(app, plan))


async def press_next(app: Server, plan: str) -> Measurements:
    """Step through the run that a plan starts with."""
    async with open_lecture(app.port, plan) as lecture:
        await lecture.admit(STUDENTS, app.port)
        await lecture.advance("showing", step=1)
        for phase in ("voting", "closed", "results"):
            await lecture.advance(phase)
        latencies_ms = []
        before_ms = read_cpu_ms([app.process])
        for step in STEPS:
            await asyncio.sleep(PAUSE_S)
            latencies_ms += await lecture.advance("showing", step)
        cpu_ms = (read_cpu_ms([app.process]) - before_ms) / len(STEPS)
    return {("app CPU per press", "ms"): cpu_ms, ("click to student, median", "ms"): percentile(latencies_ms, 50)}
