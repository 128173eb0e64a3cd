"""A class in which every student chooses a different run of the whole shop, compared with all choosing the same run."""

import asyncio
import time
from collections.abc import Iterator
from itertools import islice, product
from random import Random
from statistics import median
from tempfile import TemporaryDirectory

from lessons.chapters.c98_recap.settings import PROCESSES, SERVICES
from tests.benchmarks.client import Browser
from tests.benchmarks.harness import Comparison, Measurements, pair_up, percentile
from tests.benchmarks.servers import Server, read_cpu_ms, start_app

STUDENTS = 150
WINDOW_S = 5
PAGE = "/recap/any-process"
FIRST_POINTS = {"checkout": "before-insert-orders", "relay": "before-select-outbox"}


def run(rounds: int = 3) -> Iterator[Comparison]:
    for label, has_crash in (("An outage", False), ("An outage and a crash", True)):
        urls = list(islice(generate_urls(has_crash), STUDENTS))
        subject = []
        baseline = []
        for _ in range(rounds):
            subject.append(measure(urls))
            baseline.append(measure([urls[0]] * STUDENTS))
        yield from pair_up(subject, baseline, f"{label}: ")


def generate_urls(has_crash: bool) -> Iterator[str]:
    """Yield URLs that each show the end of a different run."""
    for duration_s, outage, process in product(range(5, 60), SERVICES, PROCESSES):
        crash = FIRST_POINTS.get(process, "before-claim") if has_crash else "none"
        yield f"{PAGE}?outage={outage}&duration={duration_s}s&process={process}&crash={crash}&step=last"


def measure(urls: list[str]) -> Measurements:
    """Request the URLs from a new server, so that an earlier round hasn't cached their runs."""
    with TemporaryDirectory() as folder, start_app(folder) as server:
        return asyncio.run(choose_together(server, urls))


async def choose_together(server: Server, urls: list[str]) -> Measurements:
    await Browser(server.port).request(f"{PAGE}?step=1")  # The class already has the page open.
    random = Random(1)
    before_ms = read_cpu_ms([server.process])
    waits_ms = await asyncio.gather(*(choose(server.port, url, random.uniform(0, WINDOW_S)) for url in urls))
    cpu_ms = read_cpu_ms([server.process]) - before_ms
    return {
        ("wait, median", "ms"): median(waits_ms),
        ("wait, 95th percentile", "ms"): percentile(waits_ms, 95),
        ("server CPU per student", "ms"): cpu_ms / len(urls),
    }


async def choose(port: int, url: str, delay_s: float) -> float:
    """Request a run's stage after a delay, and return the wait for it in ms, including any retries."""
    student = Browser(port)
    student.headers["HX-Request"] = "true"
    await asyncio.sleep(delay_s)
    started = time.perf_counter()
    await student.request(url)
    return 1_000 * (time.perf_counter() - started)
