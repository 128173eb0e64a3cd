"""Inputs from people's own systems that the playground once explained wrongly, or simulated wrongly."""

import pytest

from lessons.extras.playground.captions import describe_step
from lessons.extras.playground.charts import draw_chart
from lessons.extras.playground.model.settings import HOUR, SECOND
from tests.lessons.extras.playground.helpers import Report


@pytest.mark.parametrize(
    ("query", "label", "says", "cause"),
    [
        ("preset=sqs&failure_rate=100", "1 expired", "failed with an error 11,521 times", "permanent-errors-retried"),
        ("preset=sqs&duration=45s&timeout=30s&lease=3m", "1 expired", "timeout killed 1,921 runs", "job-timeout"),
        ("preset=celery&rate=1/s&duration=4m", "Overloaded", "needs 240 busy slots and has 2", "too-few-workers"),
        (
            "preset=sidekiq&rate=1/s&failure_rate=98",
            "368 dead-lettered",
            "Nearly every run of email fails",
            "permanent-errors-retried",
        ),
        (
            "preset=celery&data_lag=50ms",
            "1 dead-lettered",
            "If you enqueue inside a transaction",
            "enqueued-before-commit",
        ),
        (
            "preset=celery&jobs=200&duration=30s&delay=50m",
            "160 duplicated",
            "both the delay and the wait for a free slot",
            "delayed-job-outlasts-lease",
        ),
        ("rate=3/s&ordered=yes&workers=50", "Overloaded", "49 slots are idle", "blocked-ordered-queue"),
        (
            "duration=45s&blocks_heartbeat=yes",
            "Ran twice",
            "A heartbeat can't prevent that",
            "blocked-heartbeat",
        ),
        (
            "name=long&jobs=1&duration=30m&lease=never&b.name=quick&b.jobs=2&prefetch=8",
            "quick waited 30 min",
            "an idle worker couldn't take them",
            "prefetch-hoarding",
        ),
        pytest.param(
            "jobs=5204&duration=200ms&workers=20&rate_limit=10/s",
            "5,154 dead-lettered",
            "faster than it allows",
            "over-rate-limit",
            marks=pytest.mark.slow,
        ),
        ("jobs=1&duration=45m&lease=30m&run_for=5m", "Ran twice", "still running", "lease-too-short"),
        (
            "fail_first=3&attempts=4&effect=start",
            "Ran 4 times",
            "side effect and then failed",
            "retry-repeats-earlier-steps",
        ),
        (
            "enqueue_again=2s&again_as=new-id&protection=consumer",
            "Ran twice",
            "each copy has its own ID",
            "enqueued-twice",
        ),
        (
            "preset=celery&every=2h&schedulers=10&tick_ids=yes&dedup_window=2h",
            "5 duplicated",
            "“One ID per tick: Yes”, but Celery has no such setting",
            "two-schedulers",
        ),
        (
            "preset=sqs&jobs=50&workers=1&prefetch=49&timeout=30s&lease=60s",
            "30 duplicated",
            "including those that had finished",
            "job-timeout",
        ),
    ],
)
@pytest.mark.integration
def test_playground_names_the_problem_and_its_cause_first(query, label, says, cause):
    report = Report(query)
    assert report.diagnosis.status in ("bad", "warning")
    assert report.diagnosis.label == label
    assert says in report.text
    assert next(iter(report.causes), None) == cause


@pytest.mark.parametrize(
    ("query", "label", "cause"),
    [
        ("rate=6/m&duration=45s&workers=9&lease=2m&deploy_at=30m", "The deploy missed every job", None),
        ("jobs=5&outage_at=1m&outage_for=1h", "The outage missed every job", None),
        ("jobs=1&b.duration=2h", "No report jobs", None),
        ("rate=6/m&duration=15s&crash_at=9m&restart_after=never", "Overloaded", "workers-down"),
        ("rate=1/s&duration=2s&arrivals=random&run_for=1m", "100% load", "too-few-workers"),
        ("duration=30s&lease=30s", "The lease is at risk", "lease-too-short"),
        ("duration=45s&lease=30s&heartbeat=30s", "The lease is at risk", "lease-too-short"),
        ("duration=45s&lease=30s&lease_check=1m", "The lease is at risk", "lease-too-short"),
    ],
)
def test_run_that_only_went_well_by_luck_is_not_green(query, label, cause):
    report = Report(query)
    assert report.diagnosis.label == label
    assert next(iter(report.causes), None) == cause


@pytest.mark.parametrize(
    ("query", "says", "never_says"),
    [
        ("rate=6/m&b.jobs=2&b.duration=2h&lease=never", "Long jobs took up the slots", "due at once"),
        ("jobs=5&ordered=yes&duration=20s&workers=9&expiry=30s", "8 slots are idle", "for a slot"),
        ("jobs=5&deploy_at=0s&downtime=10m&expiry=1m", "Workers were down", "for a slot"),
        ("rate=3/s&run_for=1m&ordered=yes&b.jobs=1&b.queue=x", "so 1 slot is idle", "-1"),
        ("preset=sqs&jobs=30&prefetch=9&timeout=30s&lease=3m&failure_rate=10", "whole batch", "idle worker"),
        ("preset=sqs&jobs=30&prefetch=9&timeout=30s&lease=3m&failure_rate=10", "whole batch", "Expired leases"),
        ("hold_delayed=yes&delay=1h&crash_at=59m&workers=1&restart_after=never", "longer than the lease", "up to 0 s"),
    ],
)
def test_explanation_gives_the_real_reason(query, says, never_says):
    text = Report(query).text
    assert says in text
    assert never_says not in text


def test_late_record_names_the_setting_for_a_late_commit_and_links_both_causes():
    report = Report("preset=celery&data_lag=50ms")
    assert "delay_on_commit" in report.advice[0].product_line
    assert report.causes == ["enqueued-before-commit", "replica-lag"]


def test_business_key_stops_a_duplicate_with_a_new_message_id():
    assert Report("enqueue_again=2s&again_as=new-id&protection=key").result.counts.effects == 1


def test_celery_runs_a_task_twice_even_with_the_same_id():
    assert Report("preset=celery&delay=1m&enqueue_again=1s").result.counts.effects == 2


@pytest.mark.parametrize(("preset", "longest_s"), [("bullmq", 2_048), ("celery", 600)])
def test_backoff_has_the_products_own_cap(preset, longest_s):
    result = Report(f"preset={preset}&attempts=13&retry=exponential&backoff=1s&jitter=none&outage_for=1h").result
    assert result.peaks.retry_delay_ms == longest_s * SECOND


def test_bullmq_outlasts_an_hour_with_13_attempts():
    assert Report("preset=bullmq&attempts=13&retry=exponential&backoff=1s&outage_for=1h").diagnosis.status == "good"


def test_bullmq_renews_at_half_the_lock():
    assert Report("preset=bullmq&lease=10s&duration=25s").diagnosis.status == "good"


def test_blocking_jobs_stop_their_whole_bullmq_worker():
    # Real BullMQ duplicated 3 and failed 2. Here one of those ends in the very millisecond that its lock does.
    counts = Report("preset=bullmq&workers=1&slots=5&lease=6s&jobs=5&duration=3s&blocks_heartbeat=yes").result.counts
    assert (counts.duplicated, counts.dead) == (3, 1)


def test_lock_that_is_only_just_longer_than_a_block_is_not_safe():
    report = Report("preset=bullmq&lease=12s&duration=10s&blocks_heartbeat=yes")
    assert (report.diagnosis.status, report.causes) == ("warning", ["blocked-heartbeat"])


def test_killed_celery_worker_leaves_its_prefetched_tasks_to_the_visibility_timeout():
    result = Report("preset=celery&jobs=5&workers=1&duration=5s&deploy_at=1s&grace=2s&downtime=2s").result
    assert (result.counts.lost, result.counts.done, result.waits.p50_ms) == (1, 4, HOUR + 5 * SECOND)


def test_celery_does_not_retry_after_the_hard_time_limit():
    report = Report("preset=celery&duration=10s&timeout=5s&attempts=3")
    assert report.result.counts.starts == 1
    assert "isn't retried" in report.text


@pytest.mark.parametrize(
    "query",
    [
        "preset=celery&ack=after&duration=4h",
        "preset=celery&ack=after&duration=4h&workers=1",
        "preset=celery&ack=after&duration=4h&jobs=2",
        "duration=2m&workers=1&prefetch=2",
    ],
)
def test_copy_of_a_slow_job_that_waits_in_a_prefetch_is_blamed_on_the_lease(query):
    assert Report(query).causes == ["lease-too-short"]


def test_timeout_is_not_upstaged_by_a_lease_that_nobody_entered():
    report = Report("duration=4m&timeout=180s&attempts=1")
    assert "timeout killed the only run" in report.text
    assert report.causes == ["job-timeout"]


@pytest.mark.parametrize(
    ("query", "default"),
    [
        ("duration=45s", "“Lease: 30 s” is the playground's default"),
        ("preset=celery&delay=2h", "“Lease: 1 h” is the playground's default for Celery"),
        ("outage_for=1h", "“Attempts: 5” is the playground's default"),
        ("duration=2m&lease=1h&deploy_at=1s", "“Grace period: 30 s” is the playground's default"),
        ("kills_worker=yes", "“Redelivery limit: 10” is the playground's default"),
        ("retry=lease&outage_for=1h", "“Redelivery limit: 10” is the playground's default"),
        ("preset=bullmq&jobs=40&slots=5&rate_limit=2/s", "“Attempts: 1” is the playground's default"),
        ("preset=sqs&failure_rate=100&lease=12h", "“Job expiry: 4 d” is the playground's default"),
        ("duration=45s&lease=30s", None),
        ("preset=sqs&attempts=1&crash_at=500ms", None),
    ],
)
def test_default_is_never_blamed_silently(query, default):
    text = Report(query).text
    assert default in text if default else "default" not in text


@pytest.mark.parametrize(
    ("query", "fix", "setting"),
    [
        ("preset=bullmq&duration=10s&crash_at=5s&workers=2&redeliveries=0", "one redelivery", "maxStalledCount"),
        ("preset=sqs&attempts=3&outage_for=2h", "allow more attempts", "Raise `maxReceiveCount`"),
        ("preset=sqs&jobs=50&workers=1&prefetch=49&timeout=30s&lease=60s&attempts=3", "Raise the timeout", "BatchSize"),
        ("preset=sidekiq&duration=2m&deploy_at=10s&grace=30s&after_grace=kill", "requeue", "Keep `-t`"),
        ("preset=sidekiq&duration=2m&deploy_at=10s", "below your platform's limit", "Keep `-t`"),
    ],
)
def test_first_advice_is_the_real_fix_in_the_products_words(query, fix, setting):
    advice = Report(query).advice[0]
    assert fix in advice.fix
    assert setting in advice.product_line


@pytest.mark.parametrize(
    "query", ["preset=celery&jobs=22&duration=90m&workers=1&prefetch=3", "jobs=20&enqueue_again=0s&again_as=new-id"]
)
def test_count_that_exceeds_the_number_of_jobs_says_that_it_counts_copies(query):
    result = Report(query).result
    crowded = [
        number for number, frame in enumerate(result.steps, 1) if frame.waiting > frame.counts.jobs and not frame.event
    ]
    assert crowded
    assert all("each copy" in describe_step(result, number).caption for number in crowded)
    assert "copies" in draw_chart(result, "backlog", 0).boxes[0].title
