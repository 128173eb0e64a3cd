"""The claims that captions and outcomes make, each with a check of that claim against the run's facts.

A claim is a pattern for a phrase. Its check gets the moment and the pattern's groups, and returns whether the phrase
is true. In a pattern, COUNT becomes an integer, TIME a duration as it is written, and JOBS a list of IDs.
"""

import re
from collections import Counter
from collections.abc import Iterator

from lessons.authoring.moment import Moment
from lessons.catalog import contents
from lessons.simulation import facts
from lessons.simulation.durations import format_duration as written
from lessons.simulation.facts import (
    Acked,
    CallFailed,
    Claimed,
    Crashed,
    DeadLettered,
    Enqueued,
    LeaseExpired,
    RetryScheduled,
    SideEffect,
)

WORDS = {"no": 0, "once": 1, "one": 1, "twice": 2}
JOB = r"(?:job|order|receipt)-[\w:-]+"
PARTS = {
    "COUNT": r"(\b(?:\d[\d,]*|no|once|one|twice)\b)(?: times)?",
    "TIME": r"([\d.]+ (?:ms|s|min|h)\b(?: \d+ (?:s|min)\b)?)",
    "JOBS": rf"({JOB}(?:(?:, | and ){JOB})*)(?: and \d[\d,]* more)?",
    "WORD": r"(\w+)",
}


def count(m, kind, /, **fields):
    return len(m.steps(kind, **fields))


def effects(m, kind):
    return count(m, SideEffect, kind=kind)


def jobs_in(m, lane):
    return [job.id for queue in m.state.queues for job in queue.jobs if job.lane == lane]


def own_attempt(m):
    """Return the number of the attempt that the step's actor claimed."""
    return m.facts(Claimed, actor=m.step.actor, job=m.step.job)[-1].attempt


def is_overtaken(m):
    """Return whether the step's job has been claimed or replayed since its actor claimed it."""
    claim = m.latest(Claimed, actor=m.step.actor, job=m.step.job)
    later = [*m.steps(Claimed, job=m.step.job), *m.steps(facts.Replayed, job=m.step.job)]
    return any(step.number > claim.number for step in later)


def record(m, back=0):
    """Return the queue's record of the step's job, as of this step or an earlier one."""
    return m.at(m.number - back).state.job(m.fact.job)


def comes_back(m):
    """Return whether the queue offers the step's job again, rather than dead-lettering it unclaimed."""
    later = (step.fact for step in m.recording.steps[m.number :] if facts.job_of(step.fact) == m.fact.job)
    fact = next(later, None)
    return not (isinstance(fact, DeadLettered) and fact.at != "fail")


def was_claimed_after(m, kind, job):
    setbacks = [step for step in m.steps(kind) if job in (None, step.job)]
    return any(m.latest(Claimed, job=step.job).number > step.number for step in setbacks)


def is_sent(m, job):
    order = m.facts(Enqueued, job=job)[0].payload["order_id"]
    return bool(m.steps(SideEffect, key=str(order)))


def requests_now(m, kinds=(SideEffect, CallFailed), **fields):
    return sum(step.at_ms // 1_000 == m.now_ms // 1_000 for kind in kinds for step in m.steps(kind, **fields))


def retry_peak(m):
    seconds = Counter(step.at_ms // 1_000 for kind in (SideEffect, CallFailed) for step in m.steps(kind))
    return max(requests for second, requests in seconds.items() if second)


def waits_ms(m):
    enqueued_ms = {step.job: step.at_ms for step in m.steps(Enqueued)}
    return [step.at_ms - enqueued_ms[step.job] for step in m.steps(Claimed)]


def balances(m):
    return [row["points"] for row in m.rows("loyalty").values()]


def receipt_ms(m):
    return m.latest(SideEffect, kind="receipt").at_ms


def is_cap_unused(m):
    """Return whether the same run with the highest cap has its retries at the same times."""
    uncapped = contents.scenario("retries/long-outage").play(**vars(m.params) | {"cap_ms": 3_600_000})
    return uncapped.end.facts(RetryScheduled) == m.facts(RetryScheduled)


ATTEMPTS = {
    r"for attempt COUNT": lambda m, n: n == record(m, back=1).attempts + 1,
    r"[Aa]ttempt COUNT(?: of \d+)? failed": lambda m, n: n == own_attempt(m) > 0 and not is_overtaken(m),
    r"attempt COUNT of COUNT failed": lambda m, n, limit: n == limit == m.fact.max_attempts,
    r"it has no retries left": lambda m: m.fact.failures >= m.fact.max_attempts,
    r"Attempt COUNT was the last": lambda m, n: n == record(m, back=1).attempts,
    r"expired on attempt COUNT": lambda m, n: n == m.facts(Claimed, job=m.step.job)[-1].attempt,
    r"reports its failure late": is_overtaken,
    r"at TIME, on attempt COUNT": lambda m, at, n: any(
        (at, n) == (written(step.at_ms), m.facts(Claimed, job=step.job)[-1].attempt) for step in m.steps(SideEffect)
    ),
    r"after COUNT attempts?\b": lambda m, n: n == count(m, Claimed, job=m.latest(DeadLettered).job),
    r"^COUNT attempts?, limit COUNT": lambda m, n, limit: (n, limit) == (count(m, Claimed), m.params.max_attempts),
    r"the invoice \(COUNT failed attempt": lambda m, n: n == m.facts(Claimed, job="job-2")[-1].attempt,
    r"which uses up an attempt": lambda m: record(m).attempts == record(m, back=1).attempts,
}

JOB_STATES = {
    r"and JOBS (?:is|are) ready to run": lambda m, jobs: not Counter(jobs) - Counter(set(jobs_in(m, "waiting"))),
    r"COUNT jobs are ready to run": lambda m, n: n == len(m.fact.due) <= len(jobs_in(m, "waiting")),
    r"the queue is empty\.$": lambda m: not m.state.by_name[getattr(m.fact, "queue", "jobs")].by_id,
    r"JOBS is still leased to (.+)\.": lambda m, jobs, holder: m.state.job(m.fact.next_job).holder == holder,
    r"JOBS won't be ready for TIME": lambda m, jobs, wait: (
        wait == written(m.state.by_name[m.fact.queue].by_id[jobs[0]].run_at_ms - m.now_ms)
    ),
    r"even though (.+) now holds the lease": lambda m, holder: record(m, back=1).holder == holder != m.step.actor,
    r"will retry \S+(?: job)? in TIME": lambda m, wait: wait == written(record(m).run_at_ms - m.now_ms),
    r"with a lease of TIME": lambda m, lease: lease == written(record(m).leased_until_ms - m.now_ms),
    r"the job is visible again|can be claimed again right away": lambda m: (
        record(m).lane == "waiting" and comes_back(m)
    ),
    r"has already left the queue": lambda m: record(m) is None,
    r"[Tt]he queue deletes it": lambda m: record(m) is None and m.step.job in jobs_in(m, "done"),
    r"queue dead-letters": lambda m: m.step.job in jobs_in(m, "dead"),
    r"JOBS went to the dead-letter queue": lambda m, jobs: jobs[0] in jobs_in(m, "dead") and not is_sent(m, jobs[0]),
    r"was sent, but JOBS is in the dead": lambda m, jobs: jobs[0] in jobs_in(m, "dead") and is_sent(m, jobs[0]),
    r"^Dead-lettered$": lambda m: bool(jobs_in(m, "dead")),
    r"JOBS was dead-lettered and then discarded": lambda m, jobs: bool(m.steps(facts.Discarded, job=jobs[0])),
    r"deleted JOBS before": lambda m, jobs: all(job in jobs_in(m, "done") and not is_sent(m, job) for job in jobs),
    r"The queue retried (?:the job|JOBS)": lambda m, jobs: was_claimed_after(m, RetryScheduled, jobs and jobs[0]),
    r"The job (?:JOBS )?came back when": lambda m, jobs: was_claimed_after(m, LeaseExpired, jobs and jobs[0]),
    r"redelivered JOBS": lambda m, jobs: all(count(m, Claimed, job=job) > 1 for job in jobs),
    r"is still in the queue|it's still queued": lambda m: any(queue.by_id for queue in m.state.queues),
    r"was never sent|were never sent": lambda m: m.finished,
}

COUNTS = {
    r"clicked Pay COUNT": lambda m, n: n == count(m, facts.Noted, topic="click"),
    r"was charged COUNT": lambda m, n: n == effects(m, "charge"),
    r"(?:got|sent|rendered|has|card and) COUNT (receipt|invoice|charge|parcel)s?\b(?! for order)": lambda m, n, kind: (
        n == effects(m, kind)
    ),
    r"got COUNT receipts for order WORD": lambda m, n, order: n == count(m, SideEffect, kind="receipt", key=order),
    r"receipt for order WORD COUNT": lambda m, order, n: n == count(m, SideEffect, kind="receipt", key=order),
    r"^COUNT (?:of \d[\d,]* )?(receipt|invoice|charge)s?(?:$|, expected| so far)": lambda m, n, kind: (
        n == effects(m, kind)
    ),
    r"COUNT of COUNT receipts? (?:was|were) never sent": lambda m, n, jobs: (
        (n, jobs) == (len(jobs_in(m, "dead")), count(m, Enqueued))
    ),
    r"has sent COUNT of COUNT": lambda m, n, jobs: (n, jobs) == (effects(m, "receipt"), count(m, Enqueued)),
    r"^COUNT receipts? never sent|COUNT dead letters?\b": lambda m, a, b: (a or b) == len(jobs_in(m, "dead")),
    r"^COUNT jobs? lost": lambda m, n: 0 < n <= sum(not is_sent(m, step.job) for step in m.steps(Acked)),
    r"worker crashed COUNT": lambda m, n: n == count(m, Crashed),
    r"(?:message|job) was delivered COUNT": lambda m, n: n == count(m, Claimed),
    r"After COUNT deliver": lambda m, n: n == count(m, facts.Noted, topic="delivery"),
    r"renewed the TIME lease COUNT": lambda m, lease, n: (
        (lease, n) == (written(m.params.lease_ms), count(m, facts.LeaseRenewed))
    ),
    r"was released COUNT": lambda m, n: n == count(m, facts.Released),
    r"Ada has (?:her )?COUNT points(?! so far)": lambda m, n: n == balances(m)[0],
    r"balance (?:goes )?from COUNT to COUNT": lambda m, old, new: (
        (old, new) in zip(balances(m.at(m.number - 1)), balances(m), strict=True) and old != new
    ),
    r"provider gets COUNT request": lambda m, n: n == requests_now(m),
    r"accepts COUNT and rejects COUNT": lambda m, accepted, rejected: (
        (accepted, rejected) == (requests_now(m, [SideEffect]), requests_now(m, [CallFailed]))
    ),
    r"this second: COUNT without jitter, COUNT with equal jitter, COUNT": lambda m, *counts: (
        counts == tuple(requests_now(m, actor=f"the {kind}-jitter worker") for kind in ("no", "equal", "full"))
    ),
    r"Retries peaked at COUNT": lambda m, n: n == retry_peak(m),
    r"backlog (?:grows to|peaks at|falls to) COUNT": lambda m, n: n == len(jobs_in(m, "waiting")),
    r"COUNT waited more than 60 s": lambda m, n: n == sum(wait > 60_000 for wait in waits_ms(m)),
    r"COUNT receipts? missed the 20 s": lambda m, n: n == sum(step.at_ms > 20_000 for step in m.steps(SideEffect)),
}

TIMES_AND_CAUSES = {
    r"(?:receipt was sent (?:at|by)|last one was sent at|receipt followed at) TIME": lambda m, at: (
        at == written(receipt_ms(m))
    ),
    r"longest wait was TIME": lambda m, wait: wait == written(max(waits_ms(m))),
    r"gave up at TIME": lambda m, at: at == written(m.latest(DeadLettered).at_ms),
    r"(?:provider|renderer) is (?:still )?down|provider still down": lambda m: (
        "down" in m.at(m.number - (not isinstance(m.fact, facts.RunStarted))).state.statuses.values()
    ),
    r"outage lasts TIME": lambda m, length: length == written(m.params.outage_ms),
    r"takes TIME to prepare": lambda m, length: length == written(m.params.work_ms),
    r"fetches COUNT jobs?": lambda m, n: n == m.params.prefetch,
    r"A higher cap can't help": is_cap_unused,
    r"first retries still came together": lambda m: len({step.at_ms for step in m.steps(Claimed, attempt=2)}) == 1,
}


def _compile(pattern):
    return re.compile(re.sub("|".join(PARTS), lambda part: PARTS[part[0]], pattern))


def _convert(text, part):
    if text is None:
        return None
    if part == "COUNT":
        return WORDS[text] if text in WORDS else int(text.replace(",", ""))
    return re.findall(JOB, text) if part == "JOBS" else text


CLAIMS = ATTEMPTS | JOB_STATES | COUNTS | TIMES_AND_CAUSES
PATTERNS = {pattern: _compile(pattern) for pattern in CLAIMS}
GROUPS = {pattern: re.findall(rf"{'|'.join(PARTS)}|(?<!\\)\((?!\?)", pattern) for pattern in CLAIMS}


def judge(moment: Moment, text: str) -> Iterator[tuple[str, bool]]:
    """Yield the pattern of each claim in a text, and whether the claim is true at this moment."""
    for pattern, compiled in PATTERNS.items():
        for match in compiled.finditer(text):
            values = [_convert(*pair) for pair in zip(match.groups(), GROUPS[pattern], strict=True)]
            yield pattern, bool(CLAIMS[pattern](moment, *values))
