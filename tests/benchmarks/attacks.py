"""A student votes while a client at the same address attacks the server. The baseline is the idle server."""

import asyncio
import itertools
import time
from collections.abc import Iterator
from contextlib import suppress
from statistics import median
from tempfile import TemporaryDirectory
from typing import NamedTuple

from tests.benchmarks.client import CONNECTION_ERRORS, Browser
from tests.benchmarks.harness import Comparison, Measurements, pair_up
from tests.benchmarks.lecture import Student, open_lecture
from tests.benchmarks.servers import Server, start_app

HUGE_RUN = "/playground?jobs=50000&workers=1000&slots=1000&failure_rate=100&attempts=1000&jitter=full&seed={}"
DURATION_S = 4
VOTE_INTERVAL_S = 0.1

_seeds = itertools.count(2)


class Attack(NamedTuple):
    """Many requests at once. Each puts a different number in the URL, so that no run is cached."""

    url: str
    requests: int
    abandon: bool = False


ATTACKS = {
    "200 abandoned runs": Attack("/playground?jobs=1000&workers=10&seed={}", 200, abandon=True),
    "16 huge runs": Attack(HUGE_RUN, 16),
    "16 huge retry storms": Attack("/retries/crowd?jobs=3000&queue=hardened&max_attempts=10&seed={}", 16),
    "200 chapter pages": Attack("/retries?seed={}", 200),
}


def run(rounds: int = 3) -> Iterator[Comparison]:
    for name, attack in ATTACKS.items():
        with TemporaryDirectory() as directory, start_app(directory) as app:
            idle, attacked = zip(*asyncio.run(measure_rounds(app, attack, rounds)), strict=True)
        yield from pair_up(attacked, idle, f"{name}: ")


async def measure_rounds(app: Server, attack: Attack, rounds: int) -> list[tuple[Measurements, Measurements]]:
    """Return the measurements without and with the attack, for each round."""
    results = []
    async with open_lecture(app.port) as lecture:
        await lecture.admit(1, app.port)
        await lecture.advance("showing", step=1)
        await lecture.advance("voting")
        (student,) = lecture.students
        await student.browser.request(attack.url.partition("?")[0])  # Compiles the templates.
        for _ in range(rounds):
            idle = await keep_voting(app, student)
            requests = start(app, attack)
            results.append((idle, await keep_voting(app, student)))
            await stop(requests)
            await student.browser.request(attack.url.partition("?")[0])  # Waits behind what is left of the attack.
    return results


async def keep_voting(app: Server, student: Student) -> Measurements:
    times_ms, memory_mb = [], []
    deadline = time.monotonic() + DURATION_S
    while time.monotonic() < deadline:
        await asyncio.sleep(VOTE_INTERVAL_S)
        started_at = time.monotonic()
        await student.vote(item=0)
        times_ms.append((time.monotonic() - started_at) * 1_000)
        memory_mb.append(app.read_memory_mb())
    return {
        ("median vote", "ms"): median(times_ms),
        ("slowest vote", "ms"): max(times_ms),
        ("peak memory, with workers", "MB"): max(memory_mb),
    }


def start(app: Server, attack: Attack) -> list[asyncio.Task[None]]:
    """Send an attack's requests in the background."""

    async def request() -> None:
        with suppress(TimeoutError, *CONNECTION_ERRORS):
            async with asyncio.timeout(0.5 if attack.abandon else None):
                async with Browser(app.port).open(attack.url.format(next(_seeds))) as response:
                    await response.body.read()

    return [asyncio.create_task(request()) for _ in range(attack.requests)]


async def stop(requests: list[asyncio.Task[None]]) -> None:
    """Close the connections of an attack."""
    for request in requests:
        request.cancel()
    await asyncio.gather(*requests, return_exceptions=True)
