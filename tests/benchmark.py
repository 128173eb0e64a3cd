"""How long a run, a page, a queue and many streams take on this machine, and how long others wait meanwhile:
`python tests/benchmark.py`. It is no test.

Machines differ, so each figure has another one beside it. CPU times are also told in yardsticks, one of which
is a fixed loop of plain Python. Streams are also played by a bare server: the same listener and settings, and
an application that does nothing but send events and pages of the same sizes at the same pace.
Everything stays on 127.0.0.1 and ends by itself, as does each of its parts.
"""

import argparse
import functools
import gc
import json
import math
import operator
import os
import platform
import random
import re
import selectors
import shutil
import socket
import statistics
import subprocess
import sys
import time
import tracemalloc
from collections import Counter, deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from heapq import heappop, heappush
from itertools import pairwise, product
from pathlib import Path
from tempfile import TemporaryDirectory
from types import FunctionType
from typing import Any, NamedTuple
from urllib.parse import urlencode
from urllib.request import Request, urlopen

ROOT = Path(__file__).resolve().parent.parent
PARTS = ("runs", "pages", "queues", "crowds", "events", "waits", "keys", "shifts", "votes", "streams")
SECTION = "redelivery"  # whose run the streams play
DIFFERENT = "first_look_ms={}"  # makes it a run that nobody has asked for before, of the same length
MAX_STREAMS = 2_500  # above it the application paces no more
MAX_PACE_MS = 2_000
OPENING_S = 3.0  # streams open one after another, so their events are not all due at once
PAGE_CONNECTIONS = 4
SPARE_FILES = 100
PAGES_FOR_S = 2.0
GRACE_S = 20  # how much longer than planned a part may take
# Together the dearest that the bounds allow; "{wasm}" is the largest file of Pyodide.
DEAR = (
    "/outbox/stream?rows=150&pace=0",
    "/outbox?rows=150&relay_crashes=yes&queue=hardened",
    "/outbox/run.json?rows=150&relay_crashes=yes",
    "/outbox/run.txt?rows=149&steps=1",
    "/retries/stream?receipts=50&provider_up_at_ms=3600000&max_attempts=100&pace=0",
    "/fan-out?publishes=10&orders=5&failing=email&failures=10&queue=hardened",
    "/job-queue",
    "/retries/crowd?jobs=10000&jitter=full&takes=100&queue=hardened&max_attempts=10",
    "/retries/crowd/run.json?jobs=10000&jitter=full&takes=100&queue=hardened&max_attempts=10&state=80000",
    "/retries/crowd?jobs=10000&jitter=full&base_ms=60000&max_attempts=10&queue=hardened",
    "/testing?matrix=1",
    "/testing/stream?pace=0",
    "/",
    "{wasm}",
)
MOST_WAIT_MS = 100
IDLE_S = 2.0  # so long a wait is measured with nothing asked
VOTERS, VOTING_S = 300, 10.0  # a whole class that answers one question
VOTE_MS = 500
YARDSTICK_MS = 3.5  # on the machine that aims in ms or s of computing are for
REPEATS, REPEAT_S = 200, 0.4  # a thing is measured that often, or for that long


# A run and a page: CPU time in this process


def yardstick() -> int:
    """A fixed piece of work: whole numbers, a dict, strings and calls, as in the lesson's own code."""
    counts: dict[str, int] = {}
    for number in range(20_000):
        key = f"job-{number % 97}"
        counts[key] = counts.get(key, 0) + number * 7 % 13
    return sum(sorted(counts.values()))


class Cpu(NamedTuple):
    """CPU times of many calls, in ms."""

    best: float
    median: float
    scaled: float
    """The median on the machine that the aims are for: each call beside a yardstick, for the speed of a machine changes
    while one measures."""


def cpu_ms(work: Callable[[], object], before: Callable[[], object] | None = None) -> Cpu:
    """What a call takes, each after a call of `before` that does not count."""
    times: list[float] = []
    yardsticks: list[float] = []
    until = time.monotonic() + REPEAT_S
    while len(times) < 3 or (len(times) < REPEATS and time.monotonic() < until):
        if before:
            before()
        times.append(_cpu_ms(work))
        yardsticks.append(_cpu_ms(yardstick))
    scaled = statistics.median(map(operator.truediv, times, yardsticks)) * YARDSTICK_MS
    return Cpu(min(times), statistics.median(times), scaled)


def _cpu_ms(work: Callable[[], object]) -> float:
    began = time.process_time()
    work()
    return (time.process_time() - began) * 1_000


def in_turn(measure: Callable[[Any], float], both: tuple[Any, Any], repeats: int) -> tuple[float, float, float]:
    """The medians of one thing, of the other, and of how many times the other's the first one's is."""
    pairs = []
    for _ in range(repeats):
        gc.collect()
        pairs.append([measure(one) for one in both])
    ours, theirs = zip(*pairs, strict=True)
    return *map(statistics.median, (ours, theirs)), statistics.median(map(operator.truediv, ours, theirs))


def chapters() -> list[Any]:
    """The sections whose default run one walks through: an experiment may be of any length."""
    from lessons import contents

    return [section for section in contents.sections() if not section.is_experiment]


def measure_runs() -> list[dict[str, Any]]:
    """Each section's default run, recorded anew each time."""
    rows = []
    for section in chapters():
        params = section.Params()
        cpu = cpu_ms(lambda section=section, params=params: section.record(params))
        row = {"section": section.slug, "steps": len(section.record(params).steps)}
        rows.append(row | cpu._asdict())
    return rows


def measure_pages() -> list[dict[str, Any]]:
    """Each section's page at the middle of its default run, gzipped, through Flask's test client.

    `first` is the first page of a new process, `new run` the first one with these parameters, and `warm`
    one whose run is known, as when somebody steps.
    """
    from webapp import create_app

    client = create_app().test_client()
    rows = []
    for section in chapters():
        address = f"/{section.slug}?step={(len(section.record(section.Params()).steps) + 1) // 2}"

        def page(address: str = address) -> bytes:
            response = client.get(address, headers={"Accept-Encoding": "gzip"})
            assert response.status_code == 200, f"{address}: {response.status}"
            return response.data

        first = cpu_ms(page, lambda: forget(all_of_it=True))
        page()
        new_run, warm = cpu_ms(page, lambda: forget(all_of_it=False)), cpu_ms(page)
        rows.append(
            {
                "section": section.slug,
                "KB": len(client.get(address).data) / 1_000,
                "gzipped KB": len(page()) / 1_000,
                "first": first.median,
                "new run": new_run.median,
                "warm": warm.median,
                "new run scaled": new_run.scaled,
                "warm scaled": warm.scaled,
            }
        )
    return rows


def forget(all_of_it: bool) -> None:
    """Empty the caches that hold runs (they have a size); with `all_of_it` those of source and texts too."""
    from webapp.turns import Kept

    types = functools._lru_cache_wrapper, FunctionType, Kept
    for name, module in list(sys.modules.items()):
        if not name.startswith(("lessons.", "webapp.")) or name == "webapp.assets":
            continue
        for thing in vars(module).values():
            keeps = isinstance(thing, types) and hasattr(thing, "cache_clear")
            if keeps and (all_of_it or thing.cache_parameters()["maxsize"]):
                thing.cache_clear()


# The hardened queue, and two heaps that promise nothing: CPU time in this process

LIVES = ((10_000, 0), (100_000, 20))  # (jobs, % of them that fail once)
TIMES_THE_HEAPS, BYTES_A_JOB = 2.5, 500


class Record:
    """A job of TwoHeaps."""

    __slots__ = ("attempts", "id", "leased_until_ms", "payload", "place", "run_at_ms", "type")

    def __init__(self, id: str, type: str, payload: Any, place: int, run_at_ms: int) -> None:
        self.id, self.type, self.payload, self.place, self.run_at_ms = id, type, payload, place, run_at_ms
        self.attempts = self.leased_until_ms = 0

    @property
    def token(self) -> str:
        return self.id


class TwoHeaps:
    """The least that gives out jobs in the same order: no tokens, no copies, no ids to remember, no limit."""

    def __init__(self, clock: Any, options: Any) -> None:
        self.clock, self.options = clock, options
        self.jobs: dict[str, Record] = {}
        self.due: list[tuple[int, int, Record]] = []  # (place, claimable_at_ms, job)
        self.later: list[tuple[int, int, Record]] = []  # (claimable_at_ms, place, job)
        self.place = 0

    def enqueue(self, type: str, payload: Any) -> str:
        self.place += 1
        id = f"job-{self.place}"
        self.jobs[id] = job = Record(id, type, payload, self.place, self.clock.now())
        heappush(self.due, (self.place, 0, job))
        return id

    def claim(self) -> Record | None:
        now = self.clock.now()
        while self.later and self.later[0][0] <= now:
            claimable_at_ms, place, job = heappop(self.later)
            heappush(self.due, (place, claimable_at_ms, job))
        while self.due:
            place, claimable_at_ms, job = heappop(self.due)
            if job.id in self.jobs and job.leased_until_ms in (0, claimable_at_ms):
                job.attempts += 1
                job.leased_until_ms = now + self.options.visibility_ms
                heappush(self.later, (job.leased_until_ms, place, job))
                return job
        return None

    def ack(self, token: str) -> None:
        del self.jobs[token]

    def fail(self, token: str, error: str) -> None:
        job = self.jobs[token]
        job.run_at_ms, job.leased_until_ms = self.clock.now() + self.options.backoff(job.attempts), 0
        heappush(self.later, (job.run_at_ms, job.place, job))

    @property
    def pending(self) -> int:
        return len(self.jobs)


def new_queue(kind: Callable[..., Any]) -> tuple[Any, Any]:
    from lessons.reference.clock import ManualClock
    from lessons.reference.job_queue import QueueOptions

    clock = ManualClock()
    return kind(clock, QueueOptions(max_attempts=5, visibility_ms=30_000, backoff=lambda attempt: 1_000)), clock


def life_us(kind: Callable[..., Any], jobs: int, failing: int) -> float:
    """CPU microseconds a job: all are enqueued, then claimed and acked, `failing` % of them at the second attempt."""
    queue, clock = new_queue(kind)
    gc.collect()
    began = time.process_time()
    for order_id in range(jobs):
        queue.enqueue("render-invoice", {"order_id": order_id})
    claims = 0
    while queue.pending:
        while (job := queue.claim()) is not None:
            claims += 1
            if job.attempts == 1 and claims % 100 < failing:
                queue.fail(job.token, "503")
            else:
                queue.ack(job.token)
        clock.advance(1_000)
    return (time.process_time() - began) * 1e6 / jobs


def bytes_a_job(kind: Callable[..., Any], jobs: int) -> float:
    """What a waiting job takes up, with its payload and its id."""
    queue, _ = new_queue(kind)
    tracemalloc.start()
    for order_id in range(jobs):
        queue.enqueue("render-invoice", {"order_id": order_id})
    taken = tracemalloc.get_traced_memory()[0]
    tracemalloc.stop()
    return taken / jobs


def measure_queues() -> list[dict[str, Any]]:
    """Several lives of each queue, one after the other: a busy machine is slow for both."""
    from lessons.reference.hardened_queue import HardenedQueue

    rows = []
    for jobs, failing in LIVES:
        ours, heaps, times = in_turn(
            lambda kind, jobs=jobs, failing=failing: life_us(kind, jobs, failing),
            (HardenedQueue, TwoHeaps),
            max(5, 150_000 // jobs),
        )
        row = {"jobs": jobs, "failing %": failing, "hardened us": ours, "two heaps us": heaps, "times": times}
        rows.append({**row, "B": bytes_a_job(HardenedQueue, jobs), "two heaps B": bytes_a_job(TwoHeaps, jobs)})
    return rows


# A crowd of jobs that fail together, recorded and not: CPU time in this process

CROWDS = (1_000, 10_000)
TIMES_UNWATCHED, CROWD_S, CROWD_MB = 8, 5, 120


def crowd(jobs: int, lab: Any) -> None:
    """All jobs are tried at once, with full jitter; the provider takes a hundredth of them per 100 ms."""
    from lessons.reference.backoff import full_jitter
    from lessons.reference.clock import ManualClock
    from lessons.reference.hardened_queue import HardenedQueue
    from lessons.reference.job_queue import QueueOptions

    clock = ManualClock()
    queue = HardenedQueue(clock, QueueOptions(10, 30_000, full_jitter(1_000, 60_000, random.Random(1).random)))
    if lab:
        lab.watch_clock(clock)
        lab.watch(queue)
    for number in range(jobs):
        queue.enqueue("send-receipt", {"order_id": number})
    while queue.pending:
        room = max(1, jobs // 100)
        while job := queue.claim():
            if room:
                room -= 1
                queue.ack(job.token)
            else:
                queue.fail(job.token, "429")
        clock.advance(100)


def measure_crowds() -> list[dict[str, Any]]:
    """The same run recorded and unwatched, one after the other; and what the recording keeps."""
    from lessons.run.recorder import record

    rows = []
    for jobs in CROWDS:
        works = (lambda jobs=jobs: record(crowd_of(jobs), None, 10**7), lambda jobs=jobs: crowd(jobs, None))
        recorded, bare, times = in_turn(_cpu_ms, works, max(3, 15_000 // jobs))
        tracemalloc.start()
        recording = record(crowd_of(jobs), None, 10**7)
        megabytes = tracemalloc.get_traced_memory()[0] / 1e6
        tracemalloc.stop()
        row = {"jobs": jobs, "steps": len(recording.steps), "unwatched s": bare / 1_000, "recorded s": recorded / 1_000}
        rows.append({**row, "times": times, "MB": megabytes})
    return rows


def crowd_of(jobs: int) -> Callable[[Any, Any], None]:
    return lambda _, lab: crowd(jobs, lab)


# One event of a stream that nobody else plays: CPU time in this process

EVENT_MS, RUN_JSON_MB = 0.7, 1.5
LONG_RUN = "/outbox/run.json?rows=150"


def measure_events() -> list[dict[str, Any]]:
    """All events of each section's default run, made anew while the run is known, and their mean size."""
    from webapp import asked, create_app, moment

    app = create_app()
    rows = []
    with app.test_request_context("/"):
        for section in chapters():
            here = asked.moment_of(section, section.Params())
            numbers = here.stops

            def events(here: Any = here, numbers: Sequence[int] = numbers) -> int:
                ways = pairwise([0, *numbers])
                return sum(len(moment.event(here.at(number, play=True), before)) for before, number in ways)

            def again() -> None:
                moment._events.cache_clear()
                moment._shown_last.cache_clear()

            size = events()
            cpu = Cpu(*(ms / len(numbers) for ms in cpu_ms(events, again)))
            rows.append({"section": section.slug, **cpu._asdict(), "KB": size / len(numbers) / 1_000})
    rows.append({"section": LONG_RUN, "MB": len(app.test_client().get(LONG_RUN).data) / 1e6})
    return rows


# Streams and pages, asked for by a process of its own (`benchmark.py --client`, its plan on standard input)


def play(plan: dict[str, Any]) -> dict[str, Any]:
    """Open the planned streams, ask for pages beside them, and tell what came and when."""
    raise_file_limit(plan["streams"] + SPARE_FILES)
    gc.disable()
    selector = selectors.DefaultSelector()
    began = time.perf_counter()
    play_s = plan["steps"] * plan["pace_ms"] / 1_000
    opening_s = min(OPENING_S, play_s * 2 / 3)
    starts = deque(began + opening_s * nth / plan["streams"] for nth in range(plan["streams"]))
    end = began + opening_s + play_s + GRACE_S
    # Pages are asked for while all streams are open; without streams, for a fixed time.
    pages_from = began + opening_s if plan["streams"] else began
    pages_until = began + play_s if plan["streams"] else began + PAGES_FOR_S
    streams: list[Stream] = []
    pages: list[Pages] = []
    started_pages = not plan["pages"]
    open_clients = 0
    while time.perf_counter() < end and (starts or open_clients or not started_pages):
        now = time.perf_counter()
        while starts and starts[0] <= now:
            starts.popleft()
            streams.append(Stream(plan, len(streams), selector))
            open_clients += 1
        if not started_pages and now >= pages_from:
            started_pages = True
            pages = [Pages(plan, pages_until, selector) for _ in range(PAGE_CONNECTIONS)]
            open_clients += PAGE_CONNECTIONS
        upcoming = starts[0] if starts else pages_from if not started_pages else now + 0.5
        for key, events in selector.select(max(0, min(upcoming - now, 0.5))):
            if not key.data.ready(events):
                selector.unregister(key.fileobj)
                key.data.socket.close()
                open_clients -= 1
    # Opening streams is work too: what is due before all are open and under way is counted apart.
    opened = max((stream.first for stream in streams), default=0) + plan["pace_ms"] / 1_000
    opening = sorted(late for stream in streams for due, late in stream.late_ms if due < opened)
    lateness = sorted(late for stream in streams for due, late in stream.late_ms if due >= opened)
    expected = list(range(1, plan["steps"] + 1))
    latencies = sorted(ms for page in pages for ms in page.latencies_ms)
    paged_s = max((page.last for page in pages), default=0) - min((page.began for page in pages), default=0)
    usage = os.times()
    return {
        "whole": sum(stream.done and stream.ids == expected for stream in streams),
        "lost": sum(plan["steps"] - len(set(stream.ids)) for stream in streams),
        "first byte p99 ms": percentile(sorted(stream.first_ms for stream in streams if stream.first), 99),
        "opening late p99 ms": percentile(opening, 99),
        "late p50 ms": percentile(lateness, 50),
        "late p99 ms": percentile(lateness, 99),
        "pages/s": len(latencies) / paged_s if latencies else None,
        "page p50 ms": percentile(latencies, 50),
        "page p99 ms": percentile(latencies, 99),
        "client CPU s": usage.user + usage.system,
    }


BUFFER = memoryview(bytearray(1 << 18))


class Client:
    """A connection of its own, which does not block."""

    def __init__(self, plan: dict[str, Any], selector: selectors.BaseSelector) -> None:
        self.socket = socket.socket()
        self.socket.setblocking(False)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.connect_ex(("127.0.0.1", plan["port"]))
        self.selector = selector
        self.connected = False
        self.began = time.perf_counter()
        selector.register(self.socket, selectors.EVENT_WRITE, self)

    def ready(self, events: int) -> bool:
        """Do what can be done now; False when this is the end of it."""
        try:
            if not self.connected:
                self.connected = True
                self.socket.sendall(self.request)
                self.selector.modify(self.socket, selectors.EVENT_READ, self)
                return True
            count = self.socket.recv_into(BUFFER)
        except OSError:
            return False
        return count > 0 and self.received(bytes(BUFFER[:count]), time.perf_counter())


class Stream(Client):
    """One stream: the ids that came, and how long after its due time each event was whole."""

    ID = re.compile(rb"\r\nid: (\d+)\n")

    def __init__(self, plan: dict[str, Any], nth: int, selector: selectors.BaseSelector) -> None:
        super().__init__(plan, selector)
        address = plan["stream"].format(plan["first"] + nth)
        self.request = f"GET {address} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".encode()
        self.pace_s = plan["pace_ms"] / 1_000
        self.first = 0.0
        self.ids: list[int] = []
        self.late_ms: list[tuple[float, float]] = []  # (due, how late)
        self.done = False
        self.rest = b""

    @property
    def first_ms(self) -> float:
        return (self.first - self.began) * 1_000

    def received(self, data: bytes, now: float) -> bool:
        self.first = self.first or now
        data = self.rest + data
        start = 0
        # An event ends with an empty line; its head may be anywhere, since chunks have heads of their own.
        while (end := data.find(b"\n\n", start)) >= 0:
            head = data[max(0, start - 2) : start + 80]
            if found := self.ID.search(head):
                number = int(found[1])
                self.ids.append(number)
                due = self.first + number * self.pace_s
                self.late_ms.append((due, max(0.0, (now - due) * 1_000)))
            elif b"event: done" in head:
                self.done = True
            start = end + 2
        self.rest = data[start:]
        return not self.done


class Pages(Client):
    """One browser's connection that asks for a page again as soon as it has it."""

    LENGTH = re.compile(rb"\r\ncontent-length: (\d+)\r\n", re.IGNORECASE)

    def __init__(self, plan: dict[str, Any], until: float, selector: selectors.BaseSelector) -> None:
        super().__init__(plan, selector)
        headers = "Host: localhost\r\nAccept-Encoding: gzip\r\n\r\n"
        self.request = f"GET {plan['page']} HTTP/1.1\r\n{headers}".encode()
        self.until = until
        self.asked = self.last = self.began
        self.latencies_ms: list[float] = []
        self.body = b""

    def received(self, data: bytes, now: float) -> bool:
        self.body += data
        head, empty_line, body = self.body.partition(b"\r\n\r\n")
        if not empty_line or len(body) < int(self.LENGTH.search(head + b"\r\n")[1]):  # type: ignore[index]
            return True
        assert head.startswith(b"HTTP/1.1 200 "), head[:60]
        self.latencies_ms.append((now - self.asked) * 1_000)
        self.body = b""
        self.asked = self.last = now
        if now < self.until:
            self.socket.sendall(self.request)
        return now < self.until


def percentile(ordered: list[float], percent: int) -> float | None:
    return ordered[max(0, math.ceil(len(ordered) * percent / 100) - 1)] if ordered else None


def raise_file_limit(wanted: int) -> int:
    """Allow that many open files if the machine does, and return how many there may be."""
    if os.name != "posix":
        return wanted
    import resource

    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if resource.RLIM_INFINITY == soft or soft >= wanted:
        return wanted
    soft = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    return soft


# What is asked while others wait, by a process of its own (`benchmark.py --ask`, its plan on standard input)


def ask(plan: dict[str, Any]) -> list[dict[str, Any]]:
    """Ask for each address on a connection of its own, all at once, and tell how much came."""

    def get(address: str) -> dict[str, Any]:
        url, headers = f"http://127.0.0.1:{plan['port']}{address}", {"Accept-Encoding": "gzip, br"}
        with urlopen(Request(url, headers=headers), timeout=10 * GRACE_S) as answer:
            return {"status": answer.status, "bytes": sum(map(len, iter(lambda: answer.read(1 << 18), b"")))}

    with ThreadPoolExecutor(len(plan["addresses"])) as pool:
        return list(pool.map(get, plan["addresses"]))


def waits_ms(port: int, goes_on: Callable[[], bool]) -> list[float]:
    """How long each of many requests for /healthz took, one after another, each on a connection of its own."""
    found = []
    while goes_on():
        began = time.perf_counter()
        with socket.create_connection(("127.0.0.1", port)) as connection:
            connection.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
            while connection.recv(1 << 12):
                pass
        found.append((time.perf_counter() - began) * 1_000)
        time.sleep(0.002)
    return found


def measure_waits() -> list[dict[str, Any]]:
    """How long others wait while a new process answers what is dear, and the bare server what takes as much CPU."""
    from webapp import create_app

    wasm = create_app().extensions["assets"]["vendor/pyodide/pyodide.asm.wasm"].href
    every = [address.format(wasm=wasm) for address in DEAR]
    bare = [sys.executable, "-c", BARE, "[[], 1]"]
    asks = [("bare, 3 s in slices", bare, ["/work?s=3"])]
    asks += [(address, APPLICATION, [address]) for address in every]
    asks += [("all of these at once", APPLICATION, every)]
    rows = []
    for name, command, addresses in asks:
        with running(command) as server:
            idle_until = time.monotonic() + IDLE_S
            idle = waits_ms(server.port, lambda until=idle_until: time.monotonic() < until)
            cpu_before = server.cpu_s
            client = subprocess.Popen(
                [sys.executable, __file__, "--ask"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
            )
            assert client.stdin and client.stdout
            client.stdin.write(json.dumps({"port": server.port, "addresses": addresses}))
            client.stdin.close()
            waits = sorted(waits_ms(server.port, lambda client=client: client.poll() is None))
            answers = json.loads(client.stdout.read())
            client.stdout.close()
            cpu_s = server.cpu_s
        assert all(answer["status"] == 200 for answer in answers), answers
        rows.append(
            {
                "asked": name,
                "server": "bare" if command is bare else "queue-lab",
                "MB": sum(answer["bytes"] for answer in answers) / 1e6,
                "CPU s": None if cpu_s is None or cpu_before is None else cpu_s - cpu_before,
                "others": len(waits),
                "wait p50 ms": percentile(waits, 50),
                "wait p99 ms": percentile(waits, 99),
                "longest ms": waits[-1],
                "longest of idle ms": max(idle),
            }
        )
    return rows


# The servers, each a process of its own

APPLICATION = [sys.executable, "-m", "webapp.cli", "--port", "0"]
SHARED = ["-k", "gevent", "--worker-connections", "2500", "--limit-request-line", "0", "--log-file", "/dev/stdout"]
PROCESSES = [
    sys.executable,
    "-m",
    "gunicorn",
    *SHARED,
    "-b",
    "127.0.0.1:0",
    "webapp:create_app()",
    "-w",
]  # as the README says
BARE = """
from gevent import monkey; monkey.patch_all()
import json, sys, time
from urllib.parse import parse_qs
from webapp.server import serve
from webapp.turns import SLICE_S

sizes, page_size = json.loads(sys.argv[1])
page = b"x" * page_size
events = []
for number, size in enumerate(sizes, start=1):
    head = b"id: %d\\ndata: " % number
    events.append(head + b"x" * (size - len(head) - 2) + b"\\n\\n")

def app(environ, start):
    if environ["PATH_INFO"] == "/work":
        start("200 OK", [("Content-Type", "text/plain")])
        return work(float(parse_qs(environ["QUERY_STRING"])["s"][0]))
    if environ["PATH_INFO"] != "/stream":
        start("200 OK", [("Content-Type", "text/html"), ("Content-Length", str(page_size))])
        return [page]
    start("200 OK", [("Content-Type", "text/event-stream")])
    return play(int(parse_qs(environ["QUERY_STRING"])["pace"][0]) / 1_000)

def play(pace_s):
    yield b": open\\n\\n"
    began = time.monotonic()
    for number, event in enumerate(events, start=1):
        time.sleep(max(0, began + number * pace_s - time.monotonic()))
        yield event
    yield b"event: done\\ndata: the run is over\\n\\n"

def work(for_s):
    until = time.process_time() + for_s
    while time.process_time() < until:
        slice_until = time.monotonic() + SLICE_S
        while time.monotonic() < slice_until:
            pass
        time.sleep(0.000_001)
    yield b"done"

sys.exit(serve(app, "127.0.0.1", 0))
"""


class Server:
    """A server on a free port."""

    def __init__(self, command: list[str]) -> None:
        self.process = subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout is not None
        said = [line := self.process.stdout.readline()]
        while line and not (found := re.search(r"http://.*:(\d+)", line)):
            said.append(line := self.process.stdout.readline())
        if not line:
            sys.exit(f"the server did not start: {''.join(said)}")
        self.port = int(found[1])

    def get(self, path: str) -> bytes:
        """An answer's body, as a browser gets it."""
        from http.client import HTTPConnection

        connection = HTTPConnection("127.0.0.1", self.port, timeout=GRACE_S)
        connection.request("GET", path, headers={"Accept-Encoding": "gzip"})
        response = connection.getresponse()
        body = response.read()
        connection.close()
        assert response.status == 200, f"{path}: {response.status}"
        return body

    @property
    def pids(self) -> list[int]:
        """Its process, and those that it has started."""
        pid = self.process.pid
        return [pid, *map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())]

    @property
    def cpu_s(self) -> float | None:
        """CPU time so far of the one busy thread of each process, where the system tells it."""
        try:
            return sum(int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1e9 for pid in self.pids)
        except OSError:
            return None

    @property
    def memory_mb(self) -> float | None:
        try:
            statuses = [Path(f"/proc/{pid}/status").read_text() for pid in self.pids]
        except OSError:
            return None
        found = [re.search(r"^VmRSS:\s+(\d+) kB", status, re.MULTILINE) for status in statuses]
        return sum(int(one[1]) for one in found if one) / 1_000


@contextmanager
def running(command: list[str]) -> Iterator[Server]:
    """The server of that command; of the application one that knows nothing of earlier runs."""
    with TemporaryDirectory() as data:
        os.environ["QUEUE_LAB_DATA"] = f"{data}/queue-lab.sqlite3"
        server = Server(command)
        try:
            yield server
        finally:
            server.process.terminate()
            server.process.communicate()


def asked_of(server: Server, plan: dict[str, Any]) -> dict[str, Any]:
    """What a client with this plan saw, and what the server needed for it."""
    cpu_before, busy_before, memory = server.cpu_s, busy_s(), 0.0
    client = subprocess.Popen(
        [sys.executable, __file__, "--client"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    assert client.stdin and client.stdout
    client.stdin.write(json.dumps({**plan, "port": server.port}))
    client.stdin.close()
    began = time.monotonic()
    while client.poll() is None:  # what it writes is short: it fits into the pipe
        memory = max(memory, server.memory_mb or 0)
        time.sleep(0.1)
        if time.monotonic() - began > 2 * GRACE_S + plan["steps"] * plan["pace_ms"] / 1_000:
            client.kill()
    answer = client.stdout.read()
    client.stdout.close()
    if client.returncode:
        sys.exit(f"the client ended with {client.returncode}")
    seen = json.loads(answer)
    taken_s = time.monotonic() - began
    if cpu_before is None or busy_before is None:
        return {**seen, "MB": memory or None}
    used = (server.cpu_s or 0) - cpu_before
    others = (busy_s() or 0) - busy_before - used - seen["client CPU s"]
    return {**seen, "MB": memory, "server CPU s": used, "others %": max(0.0, 100 * others / taken_s)}


def busy_s() -> float | None:
    """CPU time of the whole machine so far, where the system tells it."""
    try:
        fields = Path("/proc/stat").read_text().split("\n")[0].split()[1:]
    except OSError:
        return None
    user, nice, system, _, _, irq, softirq, steal = map(int, fields[:8])
    return (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")


def measure_votes() -> list[dict[str, Any]]:
    """A class of VOTERS browsers that answer one question, while the driver's window counts them."""
    from http.client import HTTPConnection, HTTPResponse

    def send(path: str, cookie: str, method: str = "POST", **form: str) -> HTTPResponse:
        connection = HTTPConnection("127.0.0.1", server.port, timeout=GRACE_S)
        headers = {"Cookie": cookie, "Content-Type": "application/x-www-form-urlencoded"}
        connection.request(method, path, urlencode(form), headers)
        return connection.getresponse()

    def vote(due_s: float) -> float:
        time.sleep(max(0.0, began + due_s - time.monotonic()))
        sent = time.monotonic()
        answer = send(f"/class/{code}/vote/1.1", "", answer=random.choice("ABCD?"))
        assert answer.status == 303, answer.read()
        return (time.monotonic() - sent) * 1_000

    with running(APPLICATION) as server:
        driver = (send("/class", "", address="/retries?step=10").getheader("Set-Cookie") or "").partition(";")[0]
        code = json.load(send("/class/driven.json", driver, "GET"))["room"]["code"]
        send("/class/vote", driver, action="open")
        counter = send("/class/stream?page=present", driver, "GET")
        cpu_before, began = server.cpu_s, time.monotonic()
        with ThreadPoolExecutor(VOTERS) as browsers:
            taken = sorted(browsers.map(vote, [random.uniform(0, VOTING_S) for _ in range(VOTERS)]))
        cpu_s = None if cpu_before is None else (server.cpu_s or 0) - cpu_before
        counter.close()
        shown = send("/class/vote", driver, "GET").read().decode()
    found = re.search(r"<b>(\d+)</b> answers", shown)
    return [
        {
            "browsers": VOTERS,
            "counted": int(found[1]) if found else 0,
            "p50 ms": percentile(taken, 50),
            "p99 ms": percentile(taken, 99),
            "longest ms": taken[-1],
            "CPU ms a vote": cpu_s and cpu_s * 1_000 / VOTERS,
        }
    ]


# Keys in a browser

LONG_WALK = "/retries?receipts=50&provider_up_at_ms=10000"  # more steps than presses
PRESSES, KEY_MS = 160, 60
LOOK_MS = 400  # at a step, before the next press: what glides has arrived, and the next step is fetched
BESIDE_PRESSES, BESIDE_MS = 40, 50  # in the speaker's window
JOINING, JOIN_MS = 5, 3_000  # phones that come to a class, one after the other
PAINTS = """() => {
  const step = () => document.querySelector("#transport").dataset.step;
  window.paints = [];
  addEventListener("keydown", ({ timeStamp }) => {
    const before = step();
    // A frame that finds the new step paints it; what is put off until then runs after that.
    const painted = () => paints.push([performance.now() - timeStamp, step()]);
    const look = () => (step() === before ? requestAnimationFrame(look) : setTimeout(painted));
    requestAnimationFrame(look);
  }, true);
}"""


def _chromium() -> str | None:
    names = ("chromium", "google-chrome", "chromium-headless-shell")
    return os.environ.get("QUEUE_LAB_CHROMIUM") or next(filter(None, map(shutil.which, names)), None)


def measure_keys() -> list[dict[str, Any]]:
    """From the press of an arrow key to the step on the screen, in ms, after a look at the step before and as soon as
    that is painted; and how many of as many presses without a wait are lost. Nothing where there is no Chromium."""
    from playwright.sync_api import TimeoutError, sync_playwright

    if not (path := _chromium()):
        return []
    with running(APPLICATION) as server, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=path, args=["--no-sandbox", "--disable-gpu"])
        page = browser.new_page(viewport={"width": 1440, "height": 900})
        # The yardstick can take twice as long from one minute to the next. Its best time flatters the keys least.
        yardsticks = [cpu_ms(yardstick).best]
        paints, steps = _walk(page, f"http://127.0.0.1:{server.port}{LONG_WALK}", 0)
        yardsticks.append(cpu_ms(yardstick).best)
        looked, _ = _walk(page, f"http://127.0.0.1:{server.port}{LONG_WALK}", LOOK_MS)
        yardsticks.append(cpu_ms(yardstick).best)

        page.goto(f"http://127.0.0.1:{server.port}{LONG_WALK}")
        for _ in range(PRESSES):
            page.keyboard.press("ArrowRight")
        at = "document.querySelector('#transport').dataset.step"
        with suppress(TimeoutError):
            page.wait_for_function(f"(last) => {at} === last", arg=steps[-1])
        lost = PRESSES - 1 - steps.index(page.evaluate(at))
        beside = sorted(_beside(browser.new_page(), f"http://127.0.0.1:{server.port}/teach"))
        joined = _joined(browser, f"http://127.0.0.1:{server.port}")
        browser.close()
    row = {"presses": PRESSES, "p50": percentile(paints, 50), "p95": percentile(paints, 95), "lost": lost}
    row |= {"looked p50": percentile(looked, 50), "looked p95": percentile(looked, 95)}
    row |= {"beside p50": percentile(beside, 50), "beside p95": percentile(beside, 95)}
    return [{**row, "longest join": max(joined), "yardstick ms": min(yardsticks)}]


def _walk(page: Any, address: str, pause_ms: int) -> tuple[list[float], tuple[str, ...]]:
    """The times from each press to its paint, sorted, and the steps that were shown."""
    page.goto(address)
    page.evaluate(PAINTS)
    for nth in range(1, PRESSES + 1):
        time.sleep(pause_ms / 1_000)
        page.keyboard.press("ArrowRight")
        page.wait_for_function("(count) => paints.length === count", arg=nth)
    paints, steps = zip(*page.evaluate("() => paints"), strict=True)
    return sorted(paints), steps


def _joined(browser: Any, site: str) -> list[float]:
    """From the address of a class to the driver's step on a phone that has nothing of it yet, in ms: four times as slow
    as the machine that the aims are for, behind 1.6 Mbit/s."""
    driver = browser.new_page()
    driver.request.post(f"{site}/class", form={"address": "/retries?step=3"})
    slowness = max(1, 4 * YARDSTICK_MS / cpu_ms(yardstick).best)
    times = []
    for _ in range(JOINING):
        phone = browser.new_context(viewport={"width": 390, "height": 844}, has_touch=True)
        page = phone.new_page()
        devtools = phone.new_cdp_session(page)
        line = {"offline": False, "latency": 150, "downloadThroughput": 200_000, "uploadThroughput": 93_750}
        devtools.send("Network.emulateNetworkConditions", line)
        devtools.send("Emulation.setCPUThrottlingRate", {"rate": slowness})
        began = time.perf_counter()
        page.goto(f"{site}/class", wait_until="commit")
        page.wait_for_selector("#transport[data-step='3'], #position")
        page.wait_for_selector(".sentence")
        times.append((time.perf_counter() - began) * 1_000)
        phone.close()
    return times


def _beside(speaker: Any, address: str) -> list[float]:
    """From a key in the speaker's window to its step in the projected one beside it, in ms."""
    speaker.goto(address)
    speaker.fill("#plan", f"A talk\n5 {LONG_WALK}")
    speaker.click("text=Open your plan")
    with speaker.expect_popup() as opened:
        speaker.click("#project")
    speaker.wait_for_selector("#step:not(:empty)")  # they know each other
    now = "performance.timeOrigin + performance.now()"
    speaker.evaluate(f"() => addEventListener('keydown', () => (window.pressed = {now}), true)")
    opened.value.evaluate(f"""() => {{
      window.seen = [];
      let before = transport.dataset.step;
      new MutationObserver(() => {{
        const now = document.querySelector("#transport").dataset.step;
        if (now !== before) seen.push({now});
        before = now;
      }}).observe(document.body, {{ subtree: true, childList: true, attributes: true }});
    }}""")
    times = []
    for nth in range(1, BESIDE_PRESSES + 1):
        speaker.keyboard.press("ArrowRight")
        opened.value.wait_for_function("(count) => seen.length >= count", arg=nth)
        times.append(opened.value.evaluate("seen.at(-1)") - speaker.evaluate("pressed"))
    return times


# Layout shifts where nothing glides. No test can hold Chromium's score (CLS), for it goes by the time since a press.

WINDOWS = ((1440, 900), (768, 1024), (390, 844))
# The key, the button that it presses, and the wish for motion. With no such wish it is held, so that nothing glides.
WITHOUT_GLIDING = {
    "steps, reduced motion": ("ArrowRight", "#t-next", "reduce"),
    "stops, reduced motion": ("n", "#stop-next", "reduce"),
    "steps, key held": ("ArrowRight", "#t-next", "no-preference"),
}
SCORE = """() => {
  window.shifted = { presses: 0, shifts: 0, score: 0 };
  const count = () => setTimeout(() => shifted.presses++);
  document.addEventListener("htmx:finally:swap", () => requestAnimationFrame(count));
  new PerformanceObserver((list) => {
    for (const { hadRecentInput, value } of list.getEntries()) {
      shifted.shifts++;
      shifted.score += hadRecentInput ? 0 : value;
    }
  }).observe({ type: "layout-shift" });
}"""


def measure_shifts() -> list[dict[str, Any]]:
    """For each way through the sections: the presses, the shifts that Chromium has seen, and their score, which leaves
    out what answers a press within 500 ms. Nothing where there is no Chromium."""
    from playwright.sync_api import sync_playwright

    from lessons import contents

    if not (path := _chromium()):
        return []
    slugs = [one.slug for one in contents.sections() if "/" not in one.slug]
    sums = {way: Counter[str]() for way in WITHOUT_GLIDING}
    with running(APPLICATION) as server, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=path, args=["--no-sandbox", "--disable-gpu"])
        for way, (width, height), slug in product(WITHOUT_GLIDING, WINDOWS, slugs):
            key, button, motion = WITHOUT_GLIDING[way]
            page = browser.new_page(viewport={"width": width, "height": height}, reduced_motion=motion)
            page.goto(f"http://127.0.0.1:{server.port}/{slug}?step=1&open=1", wait_until="networkidle")
            page.evaluate(SCORE)
            for nth in range(1, PRESSES):
                if page.get_attribute(button, "aria-disabled") == "true":
                    break
                page.keyboard.press(key) if motion == "reduce" else page.keyboard.down(key)
                page.wait_for_function("(count) => shifted.presses >= count", arg=nth)
            page.wait_for_timeout(600)  # what comes late would count
            sums[way].update(page.evaluate("() => shifted"))
            page.close()
        browser.close()
    return [{"way": way, **found} for way, found in sums.items()]


def measure_streams(counts: list[int], different: list[int], pace_ms: int, processes: int) -> list[dict[str, Any]]:
    """The application and the bare server with so many streams at once, alone and with pages beside them."""
    from lessons import contents

    section = contents.section(SECTION)
    steps = len(section.record(section.Params()).steps)
    page = f"/{SECTION}?step={(steps + 1) // 2}"
    stream = f"/{SECTION}/stream?each=1&pace={pace_ms}"
    phases = [(count, False) for count in counts] + [(count, True) for count in different]
    rows: list[dict[str, Any]] = []

    def measure(server: Server, name: str, stream: str, page: str, phases: list[tuple[int, bool]]) -> None:
        plan = {"steps": steps, "pace_ms": pace_ms, "page": page, "stream": stream, "first": 0}
        seen = asked_of(server, {**plan, "streams": 0, "pages": True})
        rows.append({"server": name, "streams": 0, "different": False, "alone": None, "with pages": seen})
        first = int(section.Params().first_look_ms)
        for count, different in phases:
            plan["stream"] = f"{stream}&{DIFFERENT}" if different else stream
            found = []
            for pages in (False, True):
                first += count  # the runs of one phase must not be known from the one before
                found.append(asked_of(server, {**plan, "first": first, "streams": count, "pages": pages}))
            alone, beside = found
            if "server CPU s" in alone:
                alone["CPU ms/event"] = 1_000 * alone["server CPU s"] / (count * steps)
            row = {"server": name, "streams": count, "different": different}
            rows.append({**row, "alone": alone, "with pages": beside})

    with running(APPLICATION if processes == 1 else [*PROCESSES, str(processes)]) as server:
        events = server.get(f"/{SECTION}/stream?each=1&pace=0").split(b"\n\n")[1:-2]
        page_size = len(server.get(page))
        measure(server, "queue-lab", stream, page, phases)
    assert len(events) == steps
    sizes = json.dumps([[len(event) + 2 for event in events], page_size])
    with running([sys.executable, "-c", BARE, sizes]) as server:
        bare_phases = [(count, False) for count in sorted({*counts, *different})]
        measure(server, "bare", f"/stream?pace={pace_ms}", "/page", bare_phases)
    return rows


# The report


def number(value: float | None) -> str:
    """With three digits, or a dash for what is not known."""
    if value is None:
        return "-"
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def table(heading: list[str], rows: list[list[str]]) -> str:
    """Columns of text: the first one to the left, the others to the right."""
    lines = [heading, *rows]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    text = ""
    for first, *others in lines:
        cells = [first.ljust(widths[0]), *map(str.rjust, others, widths[1:])]
        text += "  ".join(cells).rstrip() + "\n"
    return text


ALONE = {  # heading -> figure
    "late p50": "late p50 ms",
    "p99": "late p99 ms",
    "opening": "opening late p99 ms",
    "first": "first byte p99 ms",
    "CPU": "CPU ms/event",
    "MB": "MB",
    "others": "others %",
}
WITH_PAGES = {
    "late p99": "late p99 ms",
    "pages/s": "pages/s",
    "page p50": "page p50 ms",
    "p99": "page p99 ms",
}


def stream_table(rows: list[dict[str, Any]]) -> str:
    """Both servers' rows, and below each pair how many times the bare server's figure ours is."""
    heading = ["streams", "", "whole", "lost", *ALONE, "|", *WITH_PAGES]
    bare = {row["streams"]: row for row in rows if row["server"] == "bare"}
    lines = []
    for ours in (row for row in rows if row["server"] != "bare"):
        pair = ours, bare[ours["streams"]]
        for row in pair:
            alone, beside = row["alone"] or {}, row["with pages"]
            lines.append(
                [
                    f"{row['streams']:,}" + (" different" if row["different"] else ""),
                    row["server"],
                    *(str(alone.get(key, "-")) for key in ("whole", "lost")),
                    *(number(alone.get(key)) for key in ALONE.values()),
                    "|",
                    *(number(beside.get(key)) for key in WITH_PAGES.values()),
                ]
            )
        alone, beside = (
            ["" if key == "others %" else ratio(*((row[part] or {}).get(key) for row in pair)) for key in keys.values()]
            for part, keys in (("alone", ALONE), ("with pages", WITH_PAGES))
        )
        lines.append(["", "ratio", "", "", *alone, "|", *beside])
    return table(heading, lines)


def ratio(ours: float | None, bare: float | None) -> str:
    return f"{ours / bare:.2f}" if ours and bare else "-"


def report(found: dict[str, Any]) -> Iterator[str]:
    """The figures as text, part by part."""
    yield found["machine"]
    yield (
        f"yardstick: {number(found['yardstick ms'])} ms CPU. Aims for computing are for a machine on which one takes "
        f"{YARDSTICK_MS} ms,\nand what is compared with them is scaled to it\n"
    )
    if rows := found.get("runs"):
        keys = ["best", "median", "scaled"]
        cells = [[row["section"], str(row["steps"]), *(number(row[key]) for key in keys)] for row in rows]
        yield "the default run recorded, CPU ms\n" + table(["section", "steps", *keys], cells)
        yield aim("default run", max(row["scaled"] for row in rows), 3)
    if rows := found.get("pages"):
        keys = ["KB", "gzipped KB", "first", "new run", "warm", "new run scaled", "warm scaled"]
        cells = [[row["section"], *(number(row[key]) for key in keys)] for row in rows]
        yield (
            "a page in the middle of the default run, median CPU ms: the first of a process, "
            "the first of a run, of a run that is known\n" + table(["section", *keys], cells)
        )
        yield aim("page of a known run", max(row["warm scaled"] for row in rows), 4)
        yield aim("page of a new run", max(row["new run scaled"] for row in rows), 7)
    if rows := found.get("queues"):
        keys = ["hardened us", "two heaps us", "times", "B", "two heaps B"]
        cells = [[f"{row['jobs']:,}", str(row["failing %"]), *(number(row[key]) for key in keys)] for row in rows]
        yield (
            "the life of a job (enqueue, claim, ack), CPU us, and the bytes of one that waits; two heaps: with plain "
            "records\nand nothing that makes a queue safe\n" + table(["jobs", "failing once %", *keys], cells)
        )
        yield aim("the life of a job", max(row["times"] for row in rows), TIMES_THE_HEAPS, "times the two heaps")
        yield aim("a waiting job", max(row["B"] for row in rows), BYTES_A_JOB, "B")
    if rows := found.get("crowds"):
        keys = ["unwatched s", "recorded s", "times", "MB"]
        cells = [[f"{row['jobs']:,}", f"{row['steps']:,}", *(number(row[key]) for key in keys)] for row in rows]
        yield "a crowd that fails at once, CPU s: unwatched and recorded\n" + table(["jobs", "steps", *keys], cells)
        yield aim("a recorded crowd", max(row["times"] for row in rows), TIMES_UNWATCHED, "times the unwatched one")
        yield aim("the largest crowd", scaled(found, rows[-1]["recorded s"]), CROWD_S, "s")
        yield aim("the largest crowd", rows[-1]["MB"], CROWD_MB, "MB")
    if rows := found.get("events"):
        *events, long = rows
        keys = ["best", "median", "scaled", "KB"]
        cells = [[row["section"], *(number(row[key]) for key in keys)] for row in events]
        yield "an event of a stream that nobody else plays, CPU ms\n" + table(["section", *keys], cells)
        yield aim("an event", max(row["scaled"] for row in events), EVENT_MS)
        yield aim(long["section"], long["MB"], RUN_JSON_MB, "MB")
    if rows := found.get("waits"):
        keys = ["MB", "CPU s", "others", "wait p50 ms", "wait p99 ms", "longest ms", "longest of idle ms"]
        cells = [[row["asked"], *(number(row[key]) for key in keys)] for row in rows]
        yield (
            "how long /healthz takes, asked for again and again while a new process answers what is dear; CPU: of the "
            "server meanwhile;\nbare: a server that does nothing but compute in slices of 5 ms; idle: before "
            "anything is asked\n" + table(["asked", *keys], cells)
        )
        longest = max(row["longest ms"] for row in rows if row["server"] != "bare")
        yield aim("a wait", longest, MOST_WAIT_MS)
    if rows := found.get("votes"):
        keys = ["counted", "p50 ms", "p99 ms", "longest ms", "CPU ms a vote"]
        cells = [[f"{row['browsers']:,}", *(number(row[key]) for key in keys)] for row in rows]
        yield f"a class votes within {VOTING_S:.0f} s: until an answer is stored\n" + table(["browsers", *keys], cells)
        yield aim("a stored answer, p99", rows[0]["p99 ms"], VOTE_MS)
        yield aim("answers that are not counted", rows[0]["browsers"] - rows[0]["counted"], 1, "")
    for row in found.get("keys", ()):
        yield f"from a key to the painted step: p50 {number(row['p50'])} ms, p95 {number(row['p95'])} ms"
        yield f"the same after a look at each: p50 {number(row['looked p50'])} ms, p95 {number(row['looked p95'])} ms"
        yield f"the best yardstick meanwhile, by which keys are scaled: {number(row['yardstick ms'])} ms"
        yield aim("a key, p95", scaled(row, row["p95"]), KEY_MS)
        yield aim(f"of {row['presses']} quick presses lost", row["lost"], 1, "press")
        yield (
            "from a key in the speaker's window to the step in the projected one: "
            f"p50 {number(row['beside p50'])} ms, p95 {number(row['beside p95'])} ms"
        )
        yield aim("the speaker's key, p95", scaled(row, row["beside p95"]), BESIDE_MS)
        yield aim("a phone that joins a class", row["longest join"], JOIN_MS)
    if rows := found.get("shifts"):
        keys = ["presses", "shifts", "score"]
        cells = [[row["way"], *(f"{row[key]:g}" for key in keys)] for row in rows]
        yield f"layout shifts in all sections, in {len(WINDOWS)} windows\n" + table(["", *keys], cells)
        yield f"aim: a score of 0: {'MISSED' if any(row['score'] for row in rows) else 'met'}\n"
    if rows := found.get("streams"):
        yield (
            f"streams of {SECTION} at once, an event every {found['pace ms']} ms, times in ms\n"
            "late: how long after its due time an event was there; opening: the same, p99, while streams "
            "still open;\nfirst: p99 of the time to the first byte; CPU: of the server for one event; "
            "different: each plays a run of its own;\n"
            f"right of |: with {PAGE_CONNECTIONS} connections that ask for pages without a pause; "
            "ratio: queue-lab to bare;\n"
            "others: CPU of anything else on the machine, in % of a core; with much of it, lateness says little\n"
            + stream_table(rows)
        )
        ours = [row for row in rows if row["server"] != "bare" and row["alone"]]
        lost = sum(row[part]["lost"] for row in ours for part in ("alone", "with pages"))
        yield f"aim: no event lost. {lost} were: {'met' if not lost else 'MISSED'}\n"


def scaled(found: dict[str, Any], time: float) -> float:
    """That time on the machine that the aims are for, as far as both only compute."""
    return time * YARDSTICK_MS / found["yardstick ms"]


def aim(what: str, value: float, most: float, unit: str = "ms") -> str:
    met = "met" if value < most else "MISSED"
    return f"aim: {what} under {most} {unit}. The most is {number(value)} {unit}: {met}\n"


def main() -> None:
    parser = argparse.ArgumentParser(description="Measure the application on this machine.")
    option = parser.add_argument
    option("parts", nargs="*", metavar="PART", help=f"one of {', '.join(PARTS)}; all if none is named")
    option("--streams", type=counts, default="1,100,1000", metavar="N,N,..", help="at once (%(default)s)")
    option("--different", type=counts, default="20", metavar="N,N,..", help="runs at once (%(default)s)")
    option("--pace", type=int, default=300, metavar="MS", help="pause between events (%(default)s ms)")
    option(
        "--processes", type=int, default=1, metavar="N", help="that serve the streams (%(default)s); more by gunicorn"
    )
    option("--json", action="store_true", help="print JSON instead of tables")
    args = parser.parse_args()
    if unknown := set(args.parts) - set(PARTS):
        parser.error(f"there is no part {', '.join(unknown)}: choose from {', '.join(PARTS)}")
    if not 20 <= args.pace <= MAX_PACE_MS:
        parser.error(f"--pace must be from 20 to {MAX_PACE_MS} ms, not {args.pace}")
    wanted = max([*args.streams, *args.different], default=0) + SPARE_FILES
    if (allowed := raise_file_limit(wanted)) < wanted:
        parser.error(f"so many streams need {wanted} open files, and a process may have {allowed}")

    found: dict[str, Any] = {"machine": machine(), "yardstick ms": cpu_ms(yardstick).median, "pace ms": args.pace}
    measures = {
        "runs": measure_runs,
        "pages": measure_pages,
        "queues": measure_queues,
        "crowds": measure_crowds,
        "events": measure_events,
        "waits": measure_waits,
        "votes": measure_votes,
        "keys": measure_keys,
        "shifts": measure_shifts,
        "streams": lambda: measure_streams(args.streams, args.different, args.pace, args.processes),
    }
    for part in args.parts or PARTS:
        found[part] = measures[part]()
    print(json.dumps(found, indent=1) if args.json else "\n".join(report(found)), flush=True)


def counts(text: str) -> list[int]:
    numbers = sorted({int(part) for part in text.split(",")} - {0})
    if any(not 1 <= number <= MAX_STREAMS for number in numbers) or len(numbers) > 8:
        raise argparse.ArgumentTypeError(f"up to 8 numbers from 1 to {MAX_STREAMS}, or 0 for none, not {text}")
    return numbers


def machine() -> str:
    """What the figures depend on; with more at work than cores, the times of streams say little."""
    load = f", {os.getloadavg()[0]:.1f} processes at work before" if hasattr(os, "getloadavg") else ""
    return f"Python {platform.python_version()}, {platform.machine()}, {os.cpu_count()} cores{load}"


if __name__ == "__main__":
    if sys.argv[1:] == ["--client"]:
        print(json.dumps(play(json.load(sys.stdin))))
    elif sys.argv[1:] == ["--ask"]:
        print(json.dumps(ask(json.load(sys.stdin))))
    else:
        main()
