"""A link from the playground only carries a run's numbers if the form's value removes the cause from that run."""

import math
import re
from collections import Counter
from random import Random
from urllib.parse import parse_qsl, urlsplit

import pytest

from lessons.authoring import params
from lessons.extras.playground.calculators import CALCULATORS
from lessons.extras.playground.cause_runs import compare
from lessons.extras.playground.model.simulation import TooManyEventsError, simulate
from lessons.extras.troubleshoot import causes
from tests.lessons.extras.playground.helpers import Report

MAX_EVENTS = 30_000
# Each word is one setting, with the values to choose from. An empty value leaves the default.
STARTS = {
    "lease-too-short": "preset=|sqs duration=31s|45s|4m lease=10s|30s jobs=1|3|12",
    "delayed-job-outlasts-lease": "preset=|celery hold_delayed=yes delay=40s|3m lease=30s jobs=1|4|30 duration=1s|9s",
    "lease-expires-in-prefetch": "preset=|sqs duration=4s|11s|25s lease=30s prefetch=3|9 jobs=12|30",
    "job-timeout": "duration=5s|40s timeout=2s|4s jobs=1|6",
    "retries-end-before-outage": "preset=|sqs|celery|bullmq|sidekiq outage_for=2m|20m attempts=2|3 jobs=1|8",
    "too-few-workers": "preset=||sqs|celery rate=20/m|40/m duration=7s|12s|25s run_for=3m|6m",
    "retries-use-capacity": "preset=||sqs rate=20/m|25/m duration=4s|5s failure_rate=30|60 run_for=3m|6m",
}
COMPLICATIONS = (
    *("workers=1|3", "slots=2|4", "prefetch=1|6", "prefetch=4 batch=whole|items", "ack=start|fetch", "ordered=yes"),
    *("jobs=40", "rate=6/m|30/m run_for=3m", "every=20s", "arrivals=random", "durations=random", "delay=20s|5m"),
    *("failure_rate=10|30|50", "fail_first=1|3", "attempts=2|12", "retry=fixed|lease|polynomial", "jitter=full|equal"),
    *("backoff=100ms|20s", "hold_delayed=yes", "blocks_heartbeat=yes", "heartbeat=5s", "lease=6s|2m", "timeout=8s|1m"),
    *("lease_check=20s", "expiry=90s", "redeliveries=1|unlimited", "late_ack=rejected", "enqueue_again=2s|1m"),
    *("outage_at=10s|1m outage_for=20s|3m", "rate_limit=10/m", "data_lag=3s", "crash_at=3s|50s", "deploy_at=2s|50s"),
    *("crash_at=5s restart_after=never", "b.jobs=2|20 b.duration=1s|2m", "b.rate=6/m b.duration=3s run_for=3m"),
    *("extra.workers=1", "b.jobs=1 b.kills_worker=yes", "drop_prefetched=yes prefetch=2", "protection=key|check"),
)


def simulate_small(settings):
    """Simulate a form's run, unless it's large. The form then answers from its formula."""
    if settings.expected_jobs() > 50:
        raise params.ValidationError(())
    return simulate(settings, MAX_EVENTS)


def draw_run(slug, seed):
    random = Random(f"{slug} {seed}")
    words = " ".join([STARTS[slug], *random.sample(COMPLICATIONS, random.randint(0, 3))]).split()
    pairs = (word.split("=") for word in words)
    return {name: random.choice(values.split("|")) for name, values in pairs} | {"seed": str(seed)}


def follow(advice):
    numbers = dict(parse_qsl(urlsplit(advice.url).query))
    product = causes.stacks().get(numbers.pop("with", ""))
    return compare(causes.cause(advice.slug), product, numbers, simulate_small)


def take_advice(report, advice):
    """Follow a link, and run the playground again with the value that the page recommends."""
    comparison = follow(advice)
    assert comparison.verdict == "fix", report.setup.query
    name = CALCULATORS[advice.slug].setting
    text = re.search(r"\d.*?(?= jobs| attempts|$)", comparison.recommendation.instruction)[0]
    pools = report.setup.settings.pools
    changes = {name: text}
    if name == "workers":
        missing = int(text) - sum(pool.workers * pool.slots for pool in pools[1:])
        changes = {name: str(math.ceil(missing / pools[0].slots))}
    if name == "prefetch":
        changes = {name: str(int(text) * pools[0].slots)}
    return Report(report.setup.query | changes, MAX_EVENTS)


def check_links(query):
    """Check each link that has numbers, and return every cause with whether its link has them."""
    report = Report(query, MAX_EVENTS)
    for advice in report.advice:
        if advice.has_numbers:
            problems = take_advice(report, advice).diagnosis.problems
            assert [each.label for each in problems if advice.slug in each.causes] == [], (advice.slug, query)
    return [(advice.slug, advice.has_numbers) for advice in report.advice]


def check_seeds(slug, seeds):
    seen = Counter()
    for seed in seeds:
        try:
            seen.update(check_links(draw_run(slug, seed)))
        except TooManyEventsError:
            continue
    return seen


@pytest.mark.integration
@pytest.mark.parametrize("slug", CALCULATORS)
def test_fix_behind_a_link_with_numbers_removes_the_cause(slug):
    assert check_seeds(slug, range(4))[slug, True]


@pytest.mark.slow
@pytest.mark.parametrize("slug", CALCULATORS)
def test_fixes_behind_links_in_a_long_sweep(slug):
    assert check_seeds(slug, range(4, 300))[slug, True] > 60


def test_link_for_too_few_workers_carries_the_failures():
    report = Report("rate=10/s&duration=1s&failure_rate=30&workers=8&run_for=10s")
    advice = next(each for each in report.advice if each.slug == "too-few-workers")

    assert follow(advice).recommendation.instruction == "Run 18 jobs at a time"


@pytest.mark.parametrize(
    ("settings", "workers"),
    [
        ("preset=celery&failure_rate=30", 13),
        ("preset=bullmq&failure_rate=50", 13),
        ("attempts=1&failure_rate=95", 13),
        ("attempts=2&failure_rate=50", 19),
        ("attempts=2&failure_rate=80", 23),
        ("preset=sqs&failure_rate=1", 13),
        ("preset=sqs&failure_rate=30", 18),
        ("preset=sqs&failure_rate=4.4", 14),
    ],
)
def test_link_for_too_few_workers_counts_the_retries_that_the_run_has(settings, workers):
    report = Report(f"rate=10/s&duration=1s&workers=8&slots=1&run_for=10s&{settings}")
    advice = next(each for each in report.advice if each.slug == "too-few-workers")

    assert advice.has_numbers
    assert follow(advice).recommendation.instruction == f"Run {workers} jobs at a time"


@pytest.mark.parametrize(
    ("slug", "query"),
    [
        ("too-few-workers", "rate=1/s&duration=3s&fail_first=1&run_for=30s"),
        ("too-few-workers", "rate=6/m&duration=30s&jobs=60&run_for=2m"),
        ("too-few-workers", "rate=6/m&duration=45s&expiry=1h&run_for=1m"),
        ("lease-too-short", "duration=45s&jobs=4&workers=1&prefetch=3&lease=10s&redeliveries=0"),
        ("lease-too-short", "preset=sqs&duration=13h"),  # No allowed value is enough.
        (
            "delayed-job-outlasts-lease",
            "hold_delayed=yes&delay=1m&workers=1&b.jobs=5&b.duration=25s&b.delay=50s&jobs=1",
        ),
        ("retries-end-before-outage", "preset=sqs&outage_for=2m&attempts=3&ack=start"),
        ("retries-end-before-outage", "outage_for=10m&retry=lease&redeliveries=2"),  # It ignores the attempts.
    ],
)
def test_link_has_no_numbers_if_the_form_would_miss_part_of_the_cause(slug, query):
    assert (slug, False) in check_links(query)
