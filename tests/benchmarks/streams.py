"""Many viewers play the same few runs, or all different ones, against a bare server that replays one from memory."""

import asyncio
import itertools
import time
from collections.abc import Iterator
from pathlib import Path
from statistics import mean
from tempfile import TemporaryDirectory

from tests.benchmarks.client import Browser
from tests.benchmarks.harness import Comparison, Measurements, pair_up, percentile
from tests.benchmarks.servers import Server, read_cpu_ms, start_app, start_python

VIEWERS = 300
RUNS_PER_VIEWER = 3
PACE_MS = 300
SHARED_RUNS = 5
JOB_DURATIONS_MS = range(40_001, 49_000)  # All of these runs have the same number of steps.


def run(rounds: int = 3) -> Iterator[Comparison]:
    shared, different = itertools.cycle(JOB_DURATIONS_MS[:SHARED_RUNS]), iter(JOB_DURATIONS_MS[SHARED_RUNS:])
    with TemporaryDirectory() as directory, start_app(directory) as app:
        events = [event for event, _ in asyncio.run(play(app, next(different), 0))]  # This also compiles the templates.
        recording = Path(directory, "events")
        recording.write_bytes(b"".join(events))
        with start_python("tests.benchmarks.bare_server", str(recording), str(PACE_MS)) as bare:
            cases = [(app, shared), (app, different), (bare, shared)]
            results = [[asyncio.run(measure(*case, len(events))) for case in cases] for _ in range(rounds)]
    few, many, baseline = zip(*results, strict=True)
    yield from pair_up(few, baseline, f"{SHARED_RUNS} shared runs: ")
    yield from pair_up(many, baseline, "Every run different: ")


async def measure(server: Server, job_durations_ms: Iterator[int], events_per_run: int) -> Measurements:
    """Have every viewer play their runs back to back. The CPU time includes opening the streams."""

    async def watch(viewer: int) -> list[tuple[bytes, float]]:
        await asyncio.sleep(viewer / VIEWERS * events_per_run * PACE_MS / 1_000)  # Spreads the starts over one run.
        return [event for _ in range(RUNS_PER_VIEWER) for event in await play(server, next(job_durations_ms), PACE_MS)]

    cpu_before_ms = read_cpu_ms([server.process])
    events = list(itertools.chain(*await asyncio.gather(*map(watch, range(VIEWERS)))))
    cpu_ms = read_cpu_ms([server.process]) - cpu_before_ms
    assert len(events) == VIEWERS * RUNS_PER_VIEWER * events_per_run, "some events were lost"
    lateness_ms = [late_ms for _, late_ms in events]
    return {
        ("server CPU per event", "ms"): cpu_ms / len(events),
        ("mean event size", "KB"): mean(len(event) for event, _ in events) / 1_000,
        ("lateness, median", "ms"): percentile(lateness_ms, 50),
        ("lateness, 99th percentile", "ms"): percentile(lateness_ms, 99),
    }


async def play(server: Server, job_duration_ms: int, pace_ms: int) -> list[tuple[bytes, float]]:
    """Play a run, and return each step's event with its lateness in ms."""
    query = f"work={job_duration_ms}ms&pace={pace_ms}&layout=wide"
    events: list[tuple[bytes, float]] = []
    requested_at = time.monotonic()
    async with Browser(server.port).open(f"/redelivery/short-lease/stream?{query}") as response:
        assert response.status == 200
        async for event in response.events():
            if event.startswith(b"id:"):
                events.append((event, (time.monotonic() - requested_at) * 1_000 - (len(events) + 1) * pace_ms))
    return events
