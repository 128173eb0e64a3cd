"""Decides by formula whether a form's value would remove a cause from a whole playground run.

A form asks for a few numbers, but a run may also have bursts, prefetching, failures and more. Each check here takes the
run and its settings with the value applied, and estimates cautiously: it bounds what is fixed, and allows for all but
`RARE` bad luck in what is random. If it can't estimate the effect of a setting, it says no. It never simulates, because
a page checks every link that it draws.
"""

import math

from lessons.extras.playground import capacity
from lessons.extras.playground.findings import LATE_MS, QUICK_FACTOR
from lessons.extras.playground.model.broker import FOREVER_MS
from lessons.extras.playground.model.results import SystemResult
from lessons.extras.playground.model.settings import MINUTE, JobType, Pool, SystemSettings

RARE = 0.01
"""The accepted chance that some job in a random run waits longer, or fails more often, than a formula says."""


def lease_covers_every_job(result: SystemResult, fixed: SystemSettings) -> bool:
    """Return whether every job is acked before its lease expires, including its wait in the worker."""
    return _longest_hold_ms(result, fixed) < (fixed.lease_ms or math.inf)


def timeout_covers_every_job(result: SystemResult, fixed: SystemSettings) -> bool:
    """Return whether every job, or every batch, ends before the timeout."""
    longest_ms = result.longest_job_ms if fixed.batch == "no" else _longest_hold_ms(result, fixed)
    return longest_ms < (fixed.timeout_ms or math.inf)


def only_the_outage_uses_attempts(result: SystemResult, fixed: SystemSettings) -> bool:
    """Return whether every job still has all its attempts when it meets the outage."""
    if fixed.retry == "lease" and (fixed.ack != "after" or _loses_workers(fixed)):
        return False  # An acked job never comes back, and a lease that a dead worker held counts as an attempt.
    has_other_errors = result.errors.keys() - {"outage"} or fixed.rate_limit or fixed.data_lag_ms
    if has_other_errors or any(each.failure_rate or each.fail_first for each in fixed.job_types):
        return False
    return timeout_covers_every_job(result, fixed) and lease_covers_every_job(result, fixed)


def slots_keep_up(result: SystemResult, fixed: SystemSettings) -> bool:
    """Return whether the slots have room for the one endless job type and its repeats, and start each job in time."""
    [steady] = [each for each in fixed.job_types if each.is_endless]
    pools = fixed.pools_serving(steady.queue)
    if not all(_can_use_every_slot(fixed, pool) for pool in pools):
        return False
    if result.reasons("lease-expired")["running"] and steady.duration_ms > (fixed.lease_ms or math.inf):
        return False  # Every job outlasts its lease, so more slots would also run more copies of it.
    slots = sum(pool.workers * pool.slots for pool in pools)
    if fixed.crash_at_ms is not None:
        slots -= pools[0].slots
    busy = _busy_slots(result, fixed, steady)
    if busy >= capacity.NEARLY_FULL * slots:
        return False
    wait_ms = _pause_ms(result, fixed) + _queueing_ms(result, fixed, slots)
    if result.counts.failures and wait_ms + _retrying_ms(result, fixed) > (fixed.expiry_ms or math.inf):
        return False  # Jobs could still expire between their attempts, however many slots there are.
    quickest_ms = min(each.duration_ms for each in fixed.job_types)
    return wait_ms <= max(MINUTE, min(LATE_MS, QUICK_FACTOR * quickest_ms))


def mean_runs(failure_rate: float, attempts: int) -> float:
    """Return how often a job runs on average, if a percentage of its runs fail and it has a number of attempts."""
    failing = failure_rate / 100
    return attempts if failing == 1 else (1 - failing**attempts) / (1 - failing)


def _can_use_every_slot(settings: SystemSettings, pool: Pool) -> bool:
    if settings.ordered or settings.drop_prefetched or any(each.kills_worker for each in settings.job_types):
        return False
    takes_turns = settings.batch != "no" or any(each.blocks_heartbeat for each in settings.job_types)
    return not (takes_turns and pool.slots > 1)


def _loses_workers(settings: SystemSettings) -> bool:
    has_stop = settings.crash_at_ms is not None or settings.deploy_at_ms is not None
    return has_stop or any(each.kills_worker for each in settings.job_types)


def _runs_per_job(result: SystemResult, settings: SystemSettings, job_type: JobType) -> float:
    """Return the runs that a job's failures lead to on average, or the runs that it took if those were more."""
    attempts_left = max(0, settings.max_attempts - job_type.fail_first)
    expected = min(job_type.fail_first, settings.max_attempts) + mean_runs(job_type.failure_rate, attempts_left)
    copies = 1 if settings.enqueue_again_ms is None else 2
    return max(copies * expected, capacity.totals_of(result, job_type).cost)


def _busy_slots(result: SystemResult, settings: SystemSettings, job_type: JobType) -> float:
    return job_type.arrivals_per_ms * job_type.duration_ms * _runs_per_job(result, settings, job_type)


def _pause_ms(result: SystemResult, settings: SystemSettings) -> float:
    """Return the time for which work piles up because of an outage or a deploy."""
    if settings.deploy_at_ms is None:
        return settings.outage_for_ms
    return settings.outage_for_ms + min(settings.grace_ms, result.longest_job_ms) + settings.downtime_ms


def _retrying_ms(result: SystemResult, settings: SystemSettings) -> int:
    """Return the longest time that a job can spend on its attempts and on the delays between them."""
    delay_ms = (settings.lease_ms or 0) if settings.retry == "lease" else _longest_delay_ms(result, settings)
    return _most_attempts(result, settings) * (result.longest_job_ms + delay_ms)


def _most_attempts(result: SystemResult, settings: SystemSettings) -> int:
    """Return the attempts that the unluckiest job uses, not counting the time of an outage, which `_pause_ms` has."""
    failing = max(each.failure_rate for each in settings.job_types) / 100
    if failing == 1 or result.errors.keys() - {"error", "outage"}:
        return settings.max_attempts
    by_chance = math.ceil(math.log(RARE / max(1, result.counts.jobs), failing)) if failing else 0
    return min(settings.max_attempts, max(each.fail_first for each in settings.job_types) + by_chance + 1)


def _queueing_ms(result: SystemResult, settings: SystemSettings, slots: int) -> float:
    """Return the longest wait for one of some slots, behind bursts and behind arrivals that happen to bunch up."""
    spare = slots - sum(_busy_slots(result, settings, each) for each in settings.job_types if each.is_endless)
    if spare <= 0:
        return math.inf
    wait_ms = 0.0
    for job_type in settings.job_types:
        totals = capacity.totals_of(result, job_type)
        runs = _runs_per_job(result, settings, job_type)
        burst = job_type.jobs if job_type.is_endless else totals.jobs
        wait_ms += math.ceil(burst / slots) * runs * totals.longest_ms
        if job_type.is_endless:
            # In an M/M/c queue, the chance of waiting longer than t is at most exp(-spare slots × t ÷ duration).
            tail_ms = runs * job_type.duration_ms * math.log(max(1, totals.jobs) / RARE) / spare
            wait_ms += _variability(job_type) * tail_ms
    return wait_ms


def _variability(job_type: JobType) -> float:
    """Return how a job type's waits compare with an M/M/c queue's, by the Allen-Cunneen approximation.

    That is the mean of the squared coefficients of variation of the gaps between jobs and of the work for each job.
    """
    failing = job_type.failure_rate / 100
    gaps = 1 if job_type.arrivals == "random" else 0
    work = 1 + 2 * failing if job_type.durations == "random" else failing
    return (gaps + work) / 2


def _longest_hold_ms(result: SystemResult, settings: SystemSettings) -> float:
    """Return the longest time from a claim until its ack, which is infinite if the settings don't limit it."""
    if result.cut_short and any(each.durations == "random" for each in settings.job_types):
        return math.inf  # A job that hadn't arrived yet may be the longest.
    rounds = max((_count_rounds(result, settings, pool) for pool in settings.pools), default=1)
    hold_ms = rounds * result.longest_job_ms
    delay_ms = _longest_delay_ms(result, settings) if settings.hold_delayed else 0
    if not delay_ms:
        return hold_ms
    # Held jobs don't count as prefetched, so only an even share among the workers limits how many wait in each.
    is_shared_evenly = len(settings.pools) == 1 and not (_loses_workers(settings) and settings.pools[0].workers > 1)
    if not is_shared_evenly or not all(_can_use_every_slot(settings, pool) for pool in settings.pools):
        return math.inf
    wait_ms: float = settings.outage_for_ms if any(each.is_endless for each in settings.job_types) else 0
    wait_ms += _queueing_ms(result, settings, settings.slots)
    if len(settings.job_types) == 1 and not settings.job_types[0].is_continuous:
        return delay_ms + wait_ms  # The wait for a burst already includes each of its jobs.
    return delay_ms + wait_ms + hold_ms


def _count_rounds(result: SystemResult, settings: SystemSettings, pool: Pool) -> int:
    """Return how many jobs a worker may run one after the other before it has finished all that it has fetched."""
    copies = 1 if settings.enqueue_again_ms is None else 2
    fetched = min(pool.slots + pool.prefetch, copies * settings.schedulers * result.counts.jobs)
    if any(each.blocks_heartbeat for each in settings.job_types):
        return fetched
    return math.ceil(fetched / pool.slots)


def _longest_delay_ms(result: SystemResult, settings: SystemSettings) -> int:
    """Return the longest delay of a new job or of a retry."""
    delays_ms = [each.delay_ms for each in settings.job_types]
    if result.counts.failures and settings.attempts > 1:
        failures = settings.attempts - 1
        if result.errors.keys() == {"error"} and not any(each.failure_rate for each in settings.job_types):
            failures = min(failures, max(each.fail_first for each in settings.job_types))
        delays_ms.append(settings.retry_delay_ms(failures))
    return min(max(delays_ms), FOREVER_MS)  # Doubling soon overflows a float.
