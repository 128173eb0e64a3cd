import re
import socket
from types import SimpleNamespace

import pytest
from flask import Flask, request

from webapp.http import connection, limits, rate_limit, sse


@pytest.fixture
def clock(monkeypatch):
    clock = SimpleNamespace(now=0.0)
    clock.monotonic = lambda: clock.now
    clock.sleep = lambda seconds: setattr(clock, "now", clock.now + seconds)
    monkeypatch.setattr(sse, "time", clock)
    return clock


@pytest.fixture
def app(clock):
    """Streams five events of about 1 KB, two seconds apart."""
    app = Flask(__name__)
    app.config["MAX_STREAMS"] = 10
    sse.install(app)

    app.rendered = []

    @app.get("/")
    def stream():
        text = request.args.get("text", "x")
        return sse.send_paced(0, range(1, 6), 2_000, lambda number: app.rendered.append(number) or text * 1_000)

    @app.get("/uneven")
    def uneven():
        return sse.send_paced(0, range(1, 5), 2_000, lambda number: f"at {clock.now:g} s", {1: 5_000, 3: 500})

    return app


def event_ids(response):
    return [int(line.removeprefix("id: ")) for line in response.text.splitlines() if line.startswith("id: ")]


def test_events_are_paced_with_heartbeats_and_end_with_done(client, clock):
    response = client.get("/")

    assert event_ids(response) == [1, 2, 3, 4, 5]
    assert clock.now == 10
    assert response.text.split("\n\n").count("event: ping") == 5  # A heartbeat has no ID and no data.
    assert "event: done" in response.text


def test_each_event_lasts_for_its_own_duration(client):
    assert re.findall(r"at (\S+) s", client.get("/uneven").text) == ["2", "7", "9", "9.5"]


@pytest.mark.parametrize(("last_id", "expected"), [("3", [4, 5]), ("nonsense", [1, 2, 3, 4, 5])])
def test_reconnecting_client_resumes_after_its_last_event(client, last_id, expected):
    assert event_ids(client.get("/", headers={"Last-Event-ID": last_id})) == expected


def test_events_are_rendered_once_for_each_url(app, client):
    first, again, other = (client.get(url).text for url in ("/", "/", "/?text=y"))

    assert app.rendered == [1, 2, 3, 4, 5] * 2
    assert first.count("x") == again.count("x") == 5_000
    assert "x" not in other


def test_streams_beyond_the_limit_are_sent_without_pauses(app, client, clock):
    app.config["MAX_STREAMS"] = 0

    assert event_ids(client.get("/uneven")) == [1, 2, 3, 4]
    assert clock.now == 0


def test_stream_ends_at_its_size_limit(client, monkeypatch):
    monkeypatch.setattr(sse, "MAX_STREAM_BYTES", 2_500)
    response = client.get("/")

    assert event_ids(response) == [1, 2]
    assert "event: done" in response.text


def test_long_streams_share_one_allowance_per_client(app, client, monkeypatch):
    monkeypatch.setattr(sse, "FREE_STREAM_BYTES", 2_500)
    monkeypatch.setattr(sse, "CLIENT_BYTES_PER_MINUTE", 3_500)
    monkeypatch.setattr(rate_limit, "time", SimpleNamespace(monotonic=lambda: 0))  # The allowance never refills.
    sse.install(app)

    assert event_ids(client.get("/")) == [1, 2, 3, 4, 5]
    assert event_ids(client.get("/")) == [1, 2]
    assert event_ids(client.get("/", environ_base={"REMOTE_ADDR": "192.0.2.1"})) == [1, 2, 3, 4, 5]


def test_sending_to_a_client_that_has_stopped_reading_times_out(client, monkeypatch):
    monkeypatch.setattr(connection, "SEND_TIMEOUT_S", 0.01)
    browser, server = socket.socketpair()

    with browser, server, client.get("/", environ_base={"queue_lab.socket": server}):
        assert server.gettimeout(), "Sending would block forever."
        with pytest.raises(TimeoutError):
            server.sendall(bytes(1_000_000))


def test_stream_without_pauses_lets_other_requests_run_before_each_event(app, client, monkeypatch):
    app.config["MAX_STREAMS"] = 0
    rendered_at_each_turn = []
    monkeypatch.setattr(limits, "yield_to_others", lambda: rendered_at_each_turn.append(len(app.rendered)))

    client.get("/", buffered=True)

    assert rendered_at_each_turn == [0, 1, 2, 3, 4]
