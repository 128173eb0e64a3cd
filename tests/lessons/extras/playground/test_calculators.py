"""The troubleshooting forms' formulas, against answers that were worked out by hand."""

from urllib.parse import parse_qsl

import pytest

from lessons.extras.playground.calculators import CALCULATORS
from lessons.extras.playground.model.simulation import simulate
from lessons.extras.playground.settings_parser import parse_setup
from lessons.simulation.durations import parse_duration


def settings_of(query):
    return parse_setup(dict(parse_qsl(query))).settings


def need(slug, query):
    """Return the least value that is enough and the recommended one, or None."""
    return CALCULATORS[slug].formula(settings_of(query))


@pytest.mark.parametrize(
    ("duration", "lease"),
    [
        ("7s", "11s"),  # 10.5 s
        ("10500ms", "20s"),  # 15.75 s, and over 15 of a unit, the step is 5
        ("75s", "115s"),  # 112.5 s
        ("81s", "3m"),  # 121.5 s
        ("11m", "20m"),  # 16.5 min
        ("110m", "165m"),
        ("125m", "4h"),  # 187.5 min
    ],
)
def test_lease_is_one_and_a_half_times_the_job_rounded_up(duration, lease):
    assert need("lease-too-short", f"duration={duration}") == (parse_duration(duration) + 1, parse_duration(lease))


def test_lease_of_delayed_jobs_covers_the_delay_and_every_job_that_is_due_with_it():
    # 10 min + 20 × 30 s = 20 min
    assert need("delayed-job-outlasts-lease", "delay=10m&jobs=20&duration=30s") == (1_200_001, 1_800_000)


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("duration=10s", (0, 3)),  # Four jobs fit in 40 s, and one of them is the running job.
        ("duration=11s", (0, 2)),
        ("duration=59s&ack=after", (0, 0)),
        ("duration=1m&ack=after", None),
        ("duration=1m&ack=start", (0, 0)),  # The running job has no lease left to outlast.
    ],
)
def test_prefetched_jobs_finish_in_two_thirds_of_the_lease(query, expected):
    assert need("lease-expires-in-prefetch", f"lease=1m&{query}") == expected


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("outage_for=10m&retry=fixed&backoff=1m&jitter=none", (11, 16)),
        # The first ten delays add up to 1,023 s. It takes 5 more of 600 s to reach 3,600 s, and 8 to reach 5,400 s.
        ("outage_for=1h&retry=exponential&backoff=1s&backoff_cap=10m&jitter=none", (16, 19)),
        # With n more, an unlucky job waits 511.5 + 300n - 3√(29,127 + 30,000n) s: 3,409 s and 3,648 s for n = 17 and
        # 18, and 5,363 s and 5,613 s for n = 25 and 26.
        ("outage_for=1h&retry=exponential&backoff=1s&backoff_cap=10m&jitter=full", (29, 37)),
        # 45n - 3√(75n) s is 3,585 s for 85 delays, and 5,378 s for 126. Each is one delay short.
        ("outage_for=1h&retry=fixed&backoff=1m&jitter=equal", (87, 128)),
        # 15 + 16 + 31 + 96 + 271 + 640 + 1,311 + 2,416 = 4,796 s, and the next delay is 4,111 s.
        ("outage_for=1h&retry=polynomial&backoff=15s&jitter=none", (9, 10)),
        ("outage_for=10m&retry=lease&lease=1m&jitter=full", (11, 16)),  # A lease has no jitter.
        ("outage_for=10m&retry=lease&lease=1m&expiry=11m", (11, 16)),
        ("outage_for=10m&retry=lease&lease=1m&expiry=659s", None),  # It may expire before the retry that would work.
        ("outage_for=10s&retry=exponential&backoff=1s&jitter=none&expiry=11s", (5, 5)),  # 1 + 2 + 4 + 8 = 15 s
        ("outage_for=999s&retry=fixed&backoff=1s&jitter=none", (1_000, 1_001)),  # 1,001 stands for too many.
    ],
)
def test_attempts_outlast_the_outage_even_with_short_random_delays(query, expected):
    assert need("retries-end-before-outage", query) == expected


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("rate=12/s&duration=1s", (13, 15)),
        ("rate=19/s&duration=1s", (21, 24)),  # 20 slots would be 95% full.
        ("rate=4/s&duration=1s&failure_rate=40", (8, 9)),  # 4 ÷ 0.6 = 6.67 busy slots
        ("rate=1/s&duration=1s&failure_rate=99", (106, 125)),
        ("rate=1/h&duration=1ms", (1, 1)),
        ("rate=1/s&duration=1s&failure_rate=100", None),
    ],
)
def test_slots_must_be_under_95_percent_full_and_should_be_80(query, expected):
    assert need("retries-use-capacity", query) == expected


@pytest.mark.parametrize(
    ("slug", "query", "value", "says"),
    [
        ("retries-end-before-outage", "retry=exponential&backoff=1s", 5, "about 15 s,"),  # 1 + 2 + 4 + 8
        ("too-few-workers", "rate=12/s&duration=1s", 15, "idle 20% of the time"),
    ],
)
def test_cost_of_the_recommended_value(slug, query, value, says):
    assert says in CALCULATORS[slug].cost(settings_of(query), value)


@pytest.mark.parametrize(
    ("slug", "query", "numbers"),
    [
        (
            "lease-expires-in-prefetch",
            "workers=2&slots=4&prefetch=9&duration=20s",
            {"workers": 8, "prefetch": 3},
        ),  # for each slot
        ("job-timeout", "duration=2s&prefetch=3&timeout=1m", {"duration": 2_000, "timeout": 60_000}),
        ("job-timeout", "duration=2s&prefetch=3&timeout=1m&batch=whole", {"duration": 8_000}),
        ("delayed-job-outlasts-lease", "delay=1m&jobs=2&workers=3", {"jobs": 1}),
        ("delayed-job-outlasts-lease", "delay=1m&jobs=7&workers=1", {"jobs": 7}),
        ("delayed-job-outlasts-lease", "delay=1m&jobs=7&workers=3", {"delay": 60_000, "jobs": 3}),
        (
            "retries-end-before-outage",
            "retry=exponential&backoff=2s&backoff_cap=1m",
            {"backoff": 2_000, "backoff_cap": 60_000},
        ),
        ("retries-end-before-outage", "retry=fixed&backoff=2s", {"retry": "fixed", "backoff": 2_000}),
    ],
)
def test_numbers_that_a_form_takes_from_a_playground_run(slug, query, numbers):
    read = CALCULATORS[slug].read(simulate(settings_of(query)))
    assert {name: read[name] for name in numbers} == numbers
