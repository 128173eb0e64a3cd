"""Runs as text, JSON and server-sent events."""

import re

import pytest

from lessons.catalog import excerpts
from webapp.http import limits
from webapp.runs import exports


def event_ids(response):
    return [int(number) for number in re.findall(r"^id: (\d+)$", response.text, re.MULTILINE)]


def test_text_is_the_programs_output(client):
    assert client.get("/redelivery/run.txt").text == excerpts.read_source("chapters/c05_redelivery/expected.txt")


def test_text_can_include_every_step(client):
    lines = client.get("/redelivery/run.txt?steps=1").text.splitlines()
    assert [int(line.split()[0]) for line in lines if not line.lstrip().startswith(">")] == list(range(1, 14))


def test_json_has_the_outcome_and_its_chain_of_causes(client):
    run = client.get("/redelivery/run.json").json
    kinds = [run["steps"][number - 1]["kind"] for number in run["outcome"]["causes"]]
    assert run["outcome"]["status"] == "bad"
    assert kinds == ["enqueue", "claim", "side effect", "crash", "lease expired", "claim", "side effect"]


def test_json_for_one_step_has_the_state(client):
    step = client.get("/redelivery/run.json?step=crash").json
    (job,) = step["state"]["queues"][0]["jobs"]
    assert (step["kind"], job["lane"], job["holder"]) == ("crash", "leased", "worker A")


def test_stream_plays_from_a_step_to_a_step(client):
    response = client.get("/redelivery/stream?step=first-claim&to=lease-expires&pace=0")
    assert event_ids(response) == [4, 5, 7, 9]  # Steps 6 and 8 only move the clock.
    assert response.text.count('hx-target="#log"') == 3
    assert response.text.count('hx-target="#stage"') == 1
    assert "event: done" in response.text


def test_stream_resumes_after_the_last_event_id(client):
    assert event_ids(client.get("/redelivery/stream?pace=0", headers={"Last-Event-ID": "11"})) == [12, 13]


def test_stream_sends_only_the_requested_layout_until_its_last_event(client):
    response = client.get("/redelivery/stream?pace=0&layout=tall")
    assert (response.text.count('<svg class="tall"'), response.text.count('<svg class="wide"')) == (10, 1)


@pytest.mark.parametrize(
    "url",
    [
        "/redelivery/stream?pace=0",
        "/job-queue/stream?pace=0",
        "/testing/stream?pace=0",
    ],
)
def test_playback_never_reads_a_cookie_because_all_viewers_share_its_events(app, client, monkeypatch, url):
    app.extensions["event_cache"].clear()
    monkeypatch.setattr(app.request_class, "cookies", property(lambda _: pytest.fail("read a cookie")))

    assert event_ids(client.get(url))


@pytest.mark.parametrize("url", ["/redelivery/run.json", "/redelivery/run.txt?steps=1"])
def test_export_lets_other_requests_run_between_its_parts(client, monkeypatch, url):
    monkeypatch.setattr(exports, "EXPORT_STEPS_PER_TURN", 2)
    events = []

    with client.get(url) as response:
        monkeypatch.setattr(limits, "yield_to_others", lambda: events.append("others"))
        for _ in response.response:
            events.append("part")

    assert events[:5] == ["part", "others", "part", "others", "part"]
