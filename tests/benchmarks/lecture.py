"""A simulated instructor and students, who use the classroom's HTTP API as their pages do."""

import asyncio
import csv
import gzip
import json
import re
import time
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress

from tests.benchmarks.client import CONNECTION_ERRORS, RETRY_DELAY_S, Browser, wait_until
from tests.benchmarks.servers import INSTRUCTOR_KEY

# Each item opens on its question. Next then opens the vote, closes it, shows the results and steps through the run.
PLAN = """A simulated class
<!-- 5 min steps=all /redelivery?step=1 -->
? What happens first?
- One
- Two
- Three
- Four
<!-- 5 min steps=all /redelivery?step=4 -->
? What happens next?
- One
- Two
- Three
- Four
"""
JOINING_AT_ONCE = 20


class Student:
    """A student who always votes for `answer`. `phase` and `step` are what their page last showed."""

    def __init__(self, port: int, room_id: str, answer: str) -> None:
        self.browser = Browser(port)
        self.url = f"/class/{room_id}"
        self.answer = answer
        self.phase = ""
        self.step = 0
        self.updated_at = 0.0
        self.instance = ""  # Behind nginx, the address of the instance that the stream comes from.
        self.connections = 0
        self.confirmed_votes: dict[int, str] = {}  # By plan item.

    async def join(self) -> None:
        """Join the class and load its page."""
        await self.browser.request(f"{self.url}/join", {})
        await self.browser.request(self.url)

    async def follow(self) -> None:
        """Read the class's stream until canceled, and reconnect whenever it breaks."""
        while True:
            with suppress(*CONNECTION_ERRORS):
                async with self.browser.open(f"{self.url}/stream") as response:
                    self.instance = response.headers.get("x-instance", "").split(", ")[-1]
                    self.connections += 1
                    async for event in response.events():
                        self._show(event)
            await asyncio.sleep(RETRY_DELAY_S)

    async def vote(self, item: int) -> None:
        """Vote in the poll of a plan item, and return once the server has confirmed the vote."""
        form = {"item": item, "round": 1, "answer": self.answer, "sequence": time.time_ns() // 1_000}
        body = await self.browser.request(f"{self.url}/vote", form)
        self.confirmed_votes[item] = json.loads(body)["answer"]

    async def check_in(self) -> None:
        await self.browser.request(f"{self.url}/check-in", {})

    def _show(self, event: bytes) -> None:
        if phase := re.search(rb'data-phase="(\w+)"', event):
            self.phase = phase[1].decode()
            self.updated_at = time.monotonic()
        if step := re.search(rb'data-step="(\d+)"', event):
            self.step = int(step[1])
            self.updated_at = time.monotonic()


class Lecture:
    """A class, controlled by its instructor. Create one with `open_lecture`."""

    def __init__(self, instructor: Browser, room_id: str, tasks: asyncio.TaskGroup) -> None:
        self.students: list[Student] = []
        self.streams: list[asyncio.Task[None]] = []
        self._instructor = instructor
        self._room_id = room_id
        self._tasks = tasks
        self._version = 1

    async def admit(self, count: int, port: int) -> None:
        """Have students join through a port, and wait until they all see the opening screen."""
        door = asyncio.Semaphore(JOINING_AT_ONCE)

        async def enter(student: Student) -> None:
            async with door:
                await student.join()
                self.streams.append(self._tasks.create_task(student.follow()))
                await wait_until(lambda: student.phase == "lobby")

        self.students = [Student(port, self._room_id, "ABCD"[number % 7 % 4]) for number in range(count)]
        await asyncio.gather(*map(enter, self.students))

    async def advance(self, phase: str, step: int | None = None) -> list[float]:
        """Press Next, and wait until every student sees `phase` and `step`. Returns each one's latency in ms."""
        return await self._move({"command": "next"}, phase, step)

    async def jump(self, item: int, step: int) -> None:
        """Go to a plan item, and wait until every student sees its first `step`."""
        await self._move({"item": item}, "showing", step)

    async def count_votes(self, item: int) -> Counter[str]:
        """Return the votes per option that the class report lists for a plan item."""
        body = await self._instructor.request(f"/teach/{self._room_id}/report.csv")
        with suppress(gzip.BadGzipFile):  # The server doesn't compress a short response.
            body = gzip.decompress(body)
        lines = body.decode("utf-8-sig").splitlines()
        rows = [row for row in csv.DictReader(lines) if row["item"] == str(item + 1)]
        return +Counter({row["option"]: int(row["first vote"] or 0) for row in rows})

    def count_confirmed_votes(self, item: int) -> Counter[str]:
        """Return the votes per option that the server has confirmed to students for a plan item."""
        return Counter(student.confirmed_votes[item] for student in self.students if item in student.confirmed_votes)

    async def _move(self, form: dict[str, object], phase: str, step: int | None) -> list[float]:
        clicked_at = time.monotonic()
        body = await self._instructor.request(f"/teach/{self._room_id}/move", form | {"version": self._version})
        self._version = json.loads(body)["version"]
        try:
            await wait_until(
                lambda: all(student.phase == phase and step in (None, student.step) for student in self.students)
            )
        except TimeoutError:
            seen = Counter((student.phase, student.step) for student in self.students)
            raise AssertionError(f"expected every student to see {(phase, step)}, but they see {seen}") from None
        return [(student.updated_at - clicked_at) * 1_000 for student in self.students]


@asynccontextmanager
async def open_lecture(port: int, plan: str = PLAN) -> AsyncIterator[Lecture]:
    """Sign in as an instructor and open a class. The students' streams close when the block ends."""
    instructor = Browser(port)
    await instructor.request("/teach/sign-in", {"key": INSTRUCTOR_KEY})
    room_id = json.loads(await instructor.request("/teach", {"plan": plan}))["id"]
    async with asyncio.TaskGroup() as tasks:
        lecture = Lecture(instructor, room_id, tasks)
        yield lecture
        for stream in lecture.streams:
            stream.cancel()


async def vote_at_once(students: Sequence[Student], item: int) -> None:
    """Send every student's vote at the same moment, and return once all are confirmed."""
    await asyncio.gather(*(student.vote(item) for student in students))
