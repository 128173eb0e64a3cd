"""300 students download the workshop's file at once. The baseline is one student, whose request builds it."""

import asyncio
import json
import time
from collections.abc import Iterator
from tempfile import TemporaryDirectory

from tests.benchmarks.client import Browser
from tests.benchmarks.harness import Comparison, Measurements, pair_up
from tests.benchmarks.lecture import Student
from tests.benchmarks.servers import INSTRUCTOR_KEY, Server, read_cpu_ms, start_app

PROBE_PAUSE_S = 0.05


def run(rounds: int = 3) -> Iterator[Comparison]:
    results = [(measure(300), measure(1)) for _ in range(rounds)]
    yield from pair_up(*zip(*results, strict=True), "300 students against one: ")


def measure(students: int) -> Measurements:
    with TemporaryDirectory() as directory, start_app(directory) as app:
        return asyncio.run(download_at_once(app, students))


async def teach_workshop(port: int) -> str:
    """Open a class, press Next until its closing screen, and return its ID."""
    instructor = Browser(port)
    instructor.headers.clear()
    await instructor.request("/teach/sign-in", {"key": INSTRUCTOR_KEY})
    room_id: str = json.loads(await instructor.request("/teach", {"name": "90-minutes"}))["id"]
    version = 1
    while b'data-phase="wrap_up"' not in await instructor.request(f"/teach/{room_id}/projector"):
        body = await instructor.request(f"/teach/{room_id}/move", {"command": "next", "version": version})
        version = json.loads(body)["version"]
    return room_id


async def download_at_once(app: Server, count: int) -> Measurements:
    room_id = await teach_workshop(app.port)
    students = [Student(app.port, room_id, "A") for _ in range(count)]
    for student in students:
        await student.join()

    cpu_before_ms = read_cpu_ms([app.process])
    started_at = time.monotonic()
    downloads = asyncio.gather(*(student.browser.request(f"{student.url}/class.html") for student in students))
    waits_s = []
    while not downloads.done():
        asked_at = time.monotonic()
        await Browser(app.port).request("/redelivery?view=embed")
        waits_s.append(time.monotonic() - asked_at)
        await asyncio.wait([downloads], timeout=PROBE_PAUSE_S)
    files = set(await downloads)
    assert len(files) == 1, "the students got different files"
    return {
        ("time until the last student has the file", "s"): time.monotonic() - started_at,
        ("app CPU, with the visitor's pages", "ms"): read_cpu_ms([app.process]) - cpu_before_ms,
        ("a visitor's longest wait for a page", "ms"): 1_000 * max(waits_s),
        ("size as sent", "MB"): len(files.pop()) / 1e6,
    }
