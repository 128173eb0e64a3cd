"""The queue of job_queue.py with its holes closed, for every place that one fits.

    hole                                                        closed by
    a worker that lost its lease settles another's delivery     a new token for every claim
    a job that kills its workers is delivered for ever          the limit on lost leases, checked by sweep
    jobs that kill their workers keep the innocents waiting     a pause after a second lost lease
    crashes use up the attempts meant for failures              a count for each, with the same limit
    work that outlasts the lease is done twice                  renew
    a worker that stops keeps its job until the lease ends      release, which gives the attempt back
    a dead letter comes back only as a new, unrelated job       replay, or discard
    a repeat counts as new once the first job is done           ids remembered for a stated time
    a new job under the id of a dead one is a second job        DeadId
    other content under a known id is dropped without a word    IdConflict
    an id of the queue's own making can meet one from outside   _unused_id
    the queue's own records are handed out                      FrozenJob
    claim looks at job after job                                a line of new jobs, two heaps of the others

    a retried job overtakes the jobs behind it                  not closed: the sequence is the same on purpose
    two threads claim the same job                              not closed: see job_queue.py

What an id stands for is decided by type and payload, compared with ==: a payload is plain data.
"""

from collections import deque
from collections.abc import Mapping
from copy import deepcopy
from dataclasses import dataclass
from heapq import heapify, heappop, heappush
from itertools import count
from math import inf
from types import MappingProxyType
from typing import Literal, NamedTuple

from lessons.reference.backoff import pause_ms
from lessons.reference.clock import Clock
from lessons.reference.job_queue import Payload, QueueOptions

DEAD_ID = ("refused", "free", "ignored")


@dataclass(frozen=True)
class Policy:
    """What real queues decide in different ways. The defaults are the safe ones.

    remember_ms: how long after its ack a job's id still counts as known.
    dead_id: an enqueue under the id of a dead letter is "refused" with DeadId; or the id is "free", and the new job
        takes the letter's place; or it is "ignored" as any other repeat.
    free_releases: so often a job can be given back without using up an attempt. Then each time uses up one, so that a
        job that is never finished ends all the same.
    pause_from: from which lost lease on a job pauses, for as long as a lease, before it comes back; None is never.
        One lost lease can be a deploy, a second one speaks against the job.
    one_limit: whether lost leases and failures share the limit on attempts, or each may reach it.
    """

    remember_ms: int = 300_000
    dead_id: str = "refused"
    free_releases: int = 20
    pause_from: int | None = 2
    one_limit: bool = False

    def __post_init__(self) -> None:
        for name, value, low in (
            ("remember_ms", self.remember_ms, 0),
            ("free_releases", self.free_releases, 0),
            ("pause_from", 1 if self.pause_from is None else self.pause_from, 1),
        ):
            if type(value) is not int or value < low:
                raise ValueError(f"{name} must be a whole number, {low} or more, not {value!r}")
        if self.dead_id not in DEAD_ID:
            raise ValueError(f"dead_id must be one of {', '.join(DEAD_ID)}, not {self.dead_id!r}")


class IdConflict(ValueError):
    """The id already stands for a job, and this one is no repeat of it: it has other content."""


class DeadId(IdConflict):
    """The id belongs to a dead letter, which somebody has to replay or discard first."""


class Repeat(str):
    """The id of a job that was known: the answer to an enqueue that added nothing."""

    answer: Literal["duplicate", "dead"]

    def __new__(cls, id: str, answer: Literal["duplicate", "dead"]) -> "Repeat":
        repeat = super().__new__(cls, id)
        repeat.answer = answer
        return repeat


class Past(NamedTuple):
    """What a job has been through since it was enqueued, or replayed."""

    lost: int = 0  # leases that ended without a word, of those before its last claim
    releases: int = 0
    replays: int = 0
    reported: str | None = None  # the last error that a worker told
    unreported: str | None = None  # how the job ended since, if nobody told that


NOTHING_YET = Past()


class FrozenJob(NamedTuple):
    """A job as it is at one moment. Each change makes a new value, so what was handed out stays true.

    As tuples they sort by place, which is their rank in the heaps. Two values of one job differ in one of the
    numbers that follow, or not at all.
    """

    place: int
    run_at_ms: int  # not before, even if its lease is lost earlier
    leased_until_ms: int
    attempts: int
    id: str
    type: str
    content: Payload  # the queue's own: for everybody else there is `payload`
    enqueued_at_ms: int
    token: str = ""
    past: Past = NOTHING_YET

    @property
    def payload(self) -> Payload:
        """A copy for whoever asks: changing it changes no job."""
        return _copied(self.content)

    @property
    def last_error(self) -> str | None:
        """The error that was reported last; if the job then ended without a report, how it ended comes first."""
        reported, unreported = self.past.reported, self.past.unreported
        if unreported and reported is not None:
            return f"{unreported}; before that: {reported}"
        return unreported or reported

    @property
    def claimable_at_ms(self) -> int:
        return max(self.run_at_ms, self.leased_until_ms)

    @property
    def lost(self) -> int:
        """How many of its leases were lost, if the last one was, too."""
        return self.past.lost + (self.leased_until_ms > 0)

    def leased(self, until_ms: int, token: str) -> "FrozenJob":
        """The job after a claim. Most jobs come by here, and _replace takes three times as long."""
        place, run_at_ms, _, attempts, id, type, content, enqueued_at_ms, _, past = self
        now = place, run_at_ms, until_ms, attempts + 1, id, type, content, enqueued_at_ms, token, past
        return tuple.__new__(FrozenJob, now)

    def back(self, run_at_ms: int, attempts: int, past: Past) -> "FrozenJob":
        """The job when its worker has failed or given it back."""
        place, _, _, _, id, type, content, enqueued_at_ms, token, _ = self
        now = place, run_at_ms, 0, attempts, id, type, content, enqueued_at_ms, token, past
        return tuple.__new__(FrozenJob, now)


class Ages(NamedTuple):
    """For two alarms: when the first one grows, workers are missing; when only the second does, some job is stuck."""

    waiting_ms: int  # how long the job has waited that could have been claimed the longest time ago
    oldest_ms: int  # the time since the oldest job that is not finished was enqueued, leased and delayed ones too


class HardenedQueue:
    def __init__(self, clock: Clock, options: QueueOptions, policy: Policy = Policy()) -> None:
        self.clock = clock
        self.options = options
        self.policy = policy
        self._forgiven = inf if policy.pause_from is None else policy.pause_from - 1  # so many lost leases

        self._jobs: dict[str, FrozenJob] = {}
        self._dead: dict[str, FrozenJob] = {}
        self._done: dict[str, FrozenJob] = {}
        self._forget_at: list[tuple[int, FrozenJob]] = []  # a heap: (time, job) for each of _done

        # A job's place is its turn among the due ones. New jobs are sorted by it as they come, and nothing changes
        # them before their claim; the others need heaps. Heaps cannot be searched, so a value stays when its job
        # changes or goes: whoever meets it later throws it away.
        self._new: deque[FrozenJob] = deque()
        self._due: list[FrozenJob] = []
        self._later: list[tuple[int, FrozenJob]] = []  # (claimable_at_ms, job)

        self._places = count(1)
        self._tokens = count(1)
        self._numbers = count(1)

    def enqueue(self, type: str, payload: Payload, id: str | None = None, delay_ms: int = 0) -> str:
        """The job's id: a Repeat if the job was known, and nothing is added.

        With other content under a known id it is an IdConflict, and a dead letter's id is a DeadId unless the policy
        says otherwise. ValueError for an id that is not text.
        """
        self._forget()
        if id is None:
            id = self._unused_id()
        elif not isinstance(id, str):
            raise ValueError(f"an id must be text, not {id!r}")
        elif (repeat := self._repeat(type, payload, id)) is not None:
            return repeat
        now = self.clock.now()
        fields = next(self._places), now + delay_ms, 0, 0, id, type, _copied(payload), now, "", NOTHING_YET
        job: FrozenJob = tuple.__new__(FrozenJob, fields)
        if delay_ms > 0:
            self._put(job)
        else:
            self._jobs[id] = job
            self._new.append(job)
        return id

    def claim(self) -> FrozenJob | None:
        """The first job that is due, now leased and with one more attempt; None when nothing is due.

        O(log n), averaged over many calls.
        """
        now = self.clock.now()
        if self._later and self._later[0][0] <= now:
            self.sweep()
        while self._new or self._due:
            new_first = self._new and (not self._due or self._new[0] < self._due[0])
            job = self._new.popleft() if new_first else heappop(self._due)
            if self._jobs.get(job.id) is not job:
                continue  # its job has changed since, or is gone
            if job.run_at_ms > now or job.leased_until_ms > now:  # the clock was set back
                heappush(self._later, (job.claimable_at_ms, job))
                continue
            if job.leased_until_ms:
                job = job._replace(past=job.past._replace(lost=job.lost))
            back_at_ms = now + self.options.visibility_ms
            leased = job.leased(back_at_ms, f"{job.id}#{next(self._tokens)}")
            if leased.past.lost >= self._forgiven:
                leased = self._pausing(leased)
                back_at_ms = leased.claimable_at_ms
            self._jobs[job.id] = leased
            heappush(self._later, (back_at_ms, leased))
            return leased
        return None

    def sweep(self) -> int:
        """Bury each job that is due without an attempt left, and say how many there were.

        claim does it, too. But where nobody claims, only a sweep with a time of its own makes them dead letters.
        """
        now, buried = self.clock.now(), 0
        while self._later and self._later[0][0] <= now:
            _, job = heappop(self._later)
            if self._jobs.get(job.id) is not job:
                continue
            if job.attempts >= self.options.max_attempts and self.is_spent(job):
                self._bury(job, unreported="lease expired" if job.leased_until_ms else "released")
                buried += 1
            else:
                heappush(self._due, job)
        return buried

    def ack(self, token: str) -> Literal["done", "lost"]:
        """Remove the job for good; "lost" if the token no longer counts."""
        job = self._held(token)
        if job is None:
            return "lost"
        del self._jobs[job.id]
        self._done[job.id] = job
        heappush(self._forget_at, (self.clock.now() + self.policy.remember_ms, job))
        self._tidy_up()
        return "done"

    def fail(self, token: str, error: str, permanent: bool = False) -> Literal["retry", "dead", "lost"]:
        """Whether the job is tried again or went to the dead letters; "lost" as for ack."""
        job = self._held(token)
        if job is None:
            return "lost"
        lost, releases, replays, _, _ = job.past
        past = Past(lost, releases, replays, error)
        failures = job.attempts if self.policy.one_limit else job.attempts - lost
        if permanent or failures >= self.options.max_attempts:
            self._bury(job._replace(past=past))
            return "dead"
        run_at_ms = self.clock.now() + pause_ms(self.options.backoff, failures)
        self._put(job.back(run_at_ms, job.attempts, past))
        return "retry"

    def renew(self, token: str) -> bool:
        """Start the lease anew, as a long job does while it works; False means stop, the job is not yours."""
        job = self._held(token)
        if job is None:
            return False
        self._put(self._pausing(job._replace(leased_until_ms=self.clock.now() + self.options.visibility_ms)))
        return True

    def release(self, token: str, for_ms: int = 0) -> bool:
        """Give the job back, due at once or after a pause; False if the token no longer counts.

        Nothing has failed, so its attempt counts only after policy.free_releases.
        """
        job = self._held(token)
        if job is None:
            return False
        attempts = job.attempts - (job.past.releases < self.policy.free_releases)
        past = job.past._replace(releases=job.past.releases + 1)
        self._put(job.back(self.clock.now() + for_ms, attempts, past))
        return True

    def replay(self, id: str) -> bool:
        """Put a dead letter back, at the end and with a new budget of attempts; False if there is none."""
        job = self._dead.pop(id, None)
        if job is None:
            return False
        past = job.past._replace(lost=0, releases=0, replays=job.past.replays + 1)
        self._put(job._replace(place=next(self._places), run_at_ms=self.clock.now(), attempts=0, past=past))
        return True

    def discard(self, id: str) -> bool:
        """Delete a dead letter, whose id is then free; False if there is none."""
        return self._dead.pop(id, None) is not None

    def ages(self) -> Ages:
        """How old the jobs in the queue are, all 0 when there are none. It looks at each: O(jobs)."""
        now, jobs = self.clock.now(), self._jobs.values()
        return Ages(
            max((now - job.claimable_at_ms for job in jobs if job.claimable_at_ms <= now), default=0),
            max((now - job.enqueued_at_ms for job in jobs), default=0),
        )

    @property
    def jobs(self) -> Mapping[str, FrozenJob]:
        """The jobs in the queue by id, to look at and not to change."""
        return MappingProxyType(self._jobs)

    @property
    def dead(self) -> list[FrozenJob]:
        """The dead letters, newest last: a new list each time, so O(dead letters)."""
        return list(self._dead.values())

    @property
    def pending(self) -> int:
        """How many jobs are in the queue: waiting, delayed or leased."""
        return len(self._jobs)

    def _held(self, token: str) -> FrozenJob | None:
        """The job of this token, unless it was settled, given back or claimed again since."""
        id, _, _ = token.rpartition("#")
        job = self._jobs.get(id)
        if job is not None and job.leased_until_ms and job.token == token:
            return job
        return None

    def is_spent(self, job: FrozenJob) -> bool:
        """Whether it has no attempt left, counting a lease that it is under as lost."""
        failures = job.attempts - job.lost
        used = job.attempts if self.policy.one_limit else max(failures, job.lost)
        return used >= self.options.max_attempts

    def _pausing(self, job: FrozenJob) -> FrozenJob:
        """The leased job. If it loses this lease as it lost others, it comes back after a pause, if at all."""
        if job.past.lost < self._forgiven or self.is_spent(job):
            return job
        return job._replace(run_at_ms=job.leased_until_ms + self.options.visibility_ms)

    def _put(self, job: FrozenJob) -> None:
        """Keep a job's newest value, and put it where claim finds it."""
        self._jobs[job.id] = job
        heappush(self._later, (job.claimable_at_ms, job))
        self._tidy_up()

    def _tidy_up(self) -> None:
        """Throw out what is outdated, once that is more than half: O(n), but only once in n calls."""
        if len(self._due) + len(self._later) > 2 * len(self._jobs) + 10:
            self._due = [job for job in self._due if self._jobs.get(job.id) is job]
            self._later = [(at_ms, job) for at_ms, job in self._later if self._jobs.get(job.id) is job]
            heapify(self._due)
            heapify(self._later)

    def _bury(self, job: FrozenJob, unreported: str | None = None) -> None:
        del self._jobs[job.id]
        self._dead[job.id] = job._replace(leased_until_ms=0, past=job.past._replace(unreported=unreported))

    def _repeat(self, type: str, payload: Payload, id: str) -> Repeat | None:
        """The answer to an enqueue under an id that is known; None if it makes a new job."""
        known = self._jobs.get(id) or self._dead.get(id) or self._done.get(id)
        if known is None:
            return None
        is_dead = id in self._dead
        if is_dead and self.policy.dead_id == "refused":
            raise DeadId(f"the id {id!r} belongs to a dead letter, to be replayed or discarded first")
        if is_dead and self.policy.dead_id == "free":
            self.discard(id)
            return None
        if (known.type, known.content) != (type, payload):
            raise IdConflict(f"the id {id!r} belongs to a {known.type} job with other content")
        return Repeat(id, "dead" if is_dead else "duplicate")

    def _forget(self) -> None:
        """Drop the ids that were remembered long enough."""
        while self._forget_at and self._forget_at[0][0] <= self.clock.now():
            _, job = heappop(self._forget_at)
            del self._done[job.id]

    def _unused_id(self) -> str:
        """job-1, job-2 ... without those that somebody else has given to a job."""
        while True:
            id = f"job-{next(self._numbers)}"
            if id not in self._jobs and id not in self._dead and id not in self._done:
                return id


FLAT = frozenset({str, int, float, bool, type(None)})


def _copied(payload: Payload) -> Payload:
    """deepcopy, with a short way for the usual payload: a dict whose values cannot change."""
    if type(payload) is not dict:
        return deepcopy(payload)
    for value in payload.values():
        if type(value) not in FLAT:
            return deepcopy(payload)
    return payload.copy()
