"""A student votes while strangers at the same address flood the server. The baseline is the idle server."""

import asyncio
import itertools
import re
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
from webapp import create_app

HUGE_STORM = "/retries/crowd?jobs=3000&queue=hardened&max_attempts=10&seed={}"
VOTE_INTERVAL_S = 0.05
ATTACK_S = 3
ROUTE_FLOOD_S = 0.4
ROUTE_FLOOD_REQUESTS = 200
# A value for each variable of a route, or "1" for any other.
ROUTE_VALUES = {
    "/<scenario:path>": "/retries",
    "/<scenario:slug>": "/redelivery",
    "/real/<system>/<name>": "/real/rq/retries",  # extras
    "/practice/<name>": "/practice/full-jitter",
    "/plans/<name>": "/plans/90-minutes",
    "/troubleshoot/<slug>": "/troubleshoot/too-few-workers",  # extras
    "<any(speaker, projector, remote):view>": "speaker",
    "<string(length=32):plan_id>": "0" * 32,
}

_seeds = itertools.count(2)


class Attack(NamedTuple):
    """Many requests at once. Each puts the next of `numbers` in the URL's "{}", to avoid the cache of runs."""

    url: str
    requests: int
    abandon: bool = False
    method: str = "GET"
    numbers: Iterator[int] = _seeds


ATTACKS = {
    # begin extras
    "200 abandoned runs": Attack("/playground?jobs=1000&workers=10&seed={}", 200, abandon=True),
    "16 huge runs": Attack(
        "/playground?jobs=50000&workers=1000&slots=1000&failure_rate=100&attempts=1000&jitter=full&seed={}", 16
    ),
    # end extras
    "16 huge retry storms": Attack(HUGE_STORM, 16),
    "200 long sales": Attack("/job-queue/add-workers?sale=long&workers={}", 200, numbers=itertools.cycle(range(5, 12))),
    "200 exported runs": Attack("/retries/run.html?seed={}", 200),
    "200 exported workshops": Attack("/teach/plans/90-minutes/plan.html?site=https://lab{}.example", 200),
    "400 abandoned HEAD /teach": Attack("/teach", 400, abandon=True, method="HEAD"),
    "2,100 chapter pages": Attack("/retries?seed={}", 2_100),
}


def run() -> Iterator[Comparison]:
    with TemporaryDirectory() as directory, start_app(directory) as app:
        yield from asyncio.run(measure(app))


async def measure(app: Server) -> list[Comparison]:
    """Vote during each of the ATTACKS, and during a flood of every route. A refused vote raises RuntimeError."""
    comparisons = []
    async with open_lecture(app.port) as lecture:
        await lecture.admit(1, app.port)
        await lecture.advance("showing", step=1)
        await lecture.advance("voting")
        (student,) = lecture.students
        idle = summarize(await keep_voting(student, ATTACK_S))
        for name, attack in ATTACKS.items():
            comparisons += pair_up([summarize(await flood(app, student, attack, ATTACK_S))], [idle], f"{name}: ")
        room_id = student.url.rpartition("/")[2]
        urls = list_routes(room_id)
        for method in ("GET", "HEAD"):
            attacks = {url: Attack(url, ROUTE_FLOOD_REQUESTS, method=method) for url in urls}
            times_ms = {url: await flood(app, student, attack, ROUTE_FLOOD_S) for url, attack in attacks.items()}
            worst = max(urls, key=lambda url: max(times_ms[url]))
            every_vote = summarize(list(itertools.chain(*times_ms.values())))
            label = f"{method} of {len(urls)} routes (worst `{worst.replace(room_id, 'ID')}`): "
            comparisons += pair_up([every_vote], [idle], label)
    return comparisons


def list_routes(room_id: str) -> list[str]:
    """Return a URL for each of the application's GET routes, including those that refuse a stranger."""
    app = create_app()
    urls = []
    values = ROUTE_VALUES | {"<room_id>": room_id, "<path:path>": app.extensions["assets"]["css/stage.css"].path}
    for rule in app.url_map.iter_rules():
        url = rule.rule
        for variable, value in values.items():
            url = url.replace(variable, value)
        urls += [re.sub("<.*?>", "1", url)] if "GET" in rule.methods else []
    return urls


async def flood(app: Server, student: Student, attack: Attack, duration_s: float) -> list[float]:
    """Return the times of the votes during an attack, and wait until the server has recovered."""

    async def wait_in_line() -> None:
        async with Browser(app.port).open(attack.url.partition("?")[0], method="HEAD"):
            pass

    await wait_in_line()  # Compiles the templates.
    requests = start(app, attack)
    times_ms = await keep_voting(student, duration_s)
    await stop(requests)
    await wait_in_line()
    return times_ms


async def keep_voting(student: Student, duration_s: float) -> list[float]:
    times_ms: list[float] = []
    deadline = time.monotonic() + duration_s
    while time.monotonic() < deadline:
        await asyncio.sleep(VOTE_INTERVAL_S)
        started_at = time.monotonic()
        await student.vote(item=0)
        times_ms.append((time.monotonic() - started_at) * 1_000)
    return times_ms


def summarize(times_ms: list[float]) -> Measurements:
    return {("median vote", "ms"): median(times_ms), ("slowest vote", "ms"): max(times_ms)}


def start(app: Server, attack: Attack) -> list[asyncio.Task[None]]:
    """Send an attack's requests in the background."""

    async def request() -> None:
        url = attack.url.format(next(attack.numbers))
        with suppress(TimeoutError, *CONNECTION_ERRORS):
            async with asyncio.timeout(0.5 if attack.abandon else None):
                async with Browser(app.port).open(url, method=attack.method) as response:
                    await response.body.read()

    return [asyncio.create_task(request()) for _ in range(attack.requests)]


async def stop(requests: list[asyncio.Task[None]]) -> None:
    """Close the connections of an attack."""
    for request in requests:
        request.cancel()
    await asyncio.gather(*requests, return_exceptions=True)
