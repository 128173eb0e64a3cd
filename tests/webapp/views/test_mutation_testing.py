import re

import pytest

from lessons.authoring import mutation
from lessons.chapters.c09_testing.mutants import MUTANTS, QUEUE_TESTS

LEASE_TEST = "test_job_is_redelivered_when_its_lease_expires"
PASSED = "test-badge is-good"


@pytest.fixture
def get_page(client):
    def get(query=""):
        response = client.get(f"/testing?{query}")
        assert response.status_code == 200
        return response.text

    return get


def verdict(html, element_id):
    match = re.search(rf'id="{element_id}"[^>]*data-correct="(\w+)"', html)
    return match and match[1]


def test_results_appear_only_after_a_run(get_page):
    assert get_page().count(PASSED) == 0
    assert get_page("run=1").count(PASSED) == 5


def test_text_report_lists_every_test(client):
    expected = [f"queue_tests.py::{test} PASSED" for test in mutation.list_tests(QUEUE_TESTS)]
    assert client.get("/testing/run.txt").text.splitlines() == [*expected, "5 passed"]


def test_text_and_json_locate_a_failure(client):
    report = client.get("/testing/run.txt?mutant=counted-late").text
    data = client.get("/testing/run.json?mutant=counted-late").json
    (failure,) = [test for test in data["tests"] if test["outcome"] == "failed"]
    assert (data["passed"], data["failed"], failure["test"]) == (4, 1, LEASE_TEST)
    assert f">   {failure['source']}\nE   AssertionError\nqueue_tests.py:{failure['line']}\n" in report
    assert report.endswith("1 failed, 4 passed\n")


@pytest.mark.parametrize(("headers", "counts"), [({}, [1, 2, 3, 4, 5]), ({"Last-Event-ID": "3"}, [4, 5])])
def test_stream_reveals_one_result_per_event_and_can_resume(client, headers, counts):
    events = client.get("/testing/stream?pace=0", headers=headers).text.strip().split("\n\n")
    assert [event.count(PASSED) for event in events if event.startswith("id:")] == counts
    assert events[-1].startswith("event: done")


def test_mutant_shows_its_diff_without_revealing_the_result(get_page):
    html = get_page("mutant=lease-late")
    assert (html.count("is-removed"), html.count("is-added"), verdict(html, "verdict")) == (1, 1, None)
    assert 'id="missing-test"' not in html


@pytest.mark.parametrize(
    ("query", "correct", "survives"),
    [
        (f"mutant=lease-late&catches={LEASE_TEST}", "true", False),
        (f"mutant=lease-late&catches={LEASE_TEST}&catches=test_duplicate_enqueue_is_ignored", "false", False),
        ("mutant=lease-late", "false", False),
        ("mutant=ack-keeps", "true", True),
    ],
)
def test_prediction_must_name_exactly_the_failing_tests(get_page, query, correct, survives):
    html = get_page(f"{query}&predicted=1")
    assert (verdict(html, "verdict"), 'id="missing-test"' in html) == (correct, survives)


@pytest.mark.parametrize(
    ("candidate", "correct"),
    [
        ("test_ack_empties_the_queue", "true"),
        ("test_acked_job_cannot_be_claimed_immediately", "false"),
        ("test_duplicate_is_ignored_after_the_ack", "false"),
    ],
)
def test_missing_test_must_pass_on_the_original_and_fail_on_the_mutant(get_page, candidate, correct):
    assert verdict(get_page(f"mutant=ack-keeps&candidate={candidate}"), "candidate-verdict") == correct


def test_table_marks_the_survivors(get_page):
    rows = dict(re.findall(r'data-mutant="([\w-]+)"\s+data-survived="(\w+)"', get_page("matrix=1")))
    assert list(rows) == list(MUTANTS)
    assert (rows["ack-keeps"], rows["lease-late"]) == ("true", "false")


@pytest.mark.parametrize(
    ("url", "field"),
    [
        ("/testing?mutant=unknown", "mutant"),
        ("/testing?mutant=no-jitter&catches=unknown", "catches"),
        ("/testing?mutant=no-jitter&candidate=make_queue", "candidate"),
        ("/testing?predicted=1", "predicted"),
        ("/testing/run.json?color=red", "color"),
        ("/testing/stream?pace=-1", "pace"),
        ("/testing/stream?pace=fast", "pace"),
    ],
)
def test_invalid_query_is_rejected_by_field_name(client, url, field):
    response = client.get(url)
    assert response.status_code == 400
    assert field in response.text
