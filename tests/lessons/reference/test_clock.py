import pytest

from lessons.reference.clock import SystemClock, seconds


def test_manual_clock_starts_at_zero_and_moves_when_advanced(clock):
    assert clock.now() == 0
    clock.advance(500)
    clock.advance(250)
    assert clock.now() == 750


def test_system_clock_returns_milliseconds(monkeypatch):
    monkeypatch.setattr("time.time_ns", lambda: 1_800_000_000_123_999_999)
    assert SystemClock().now() == 1_800_000_000_123


@pytest.mark.parametrize(("ms", "text"), [(0, "0"), (1, "0.001"), (500, "0.5"), (30_000, "30")])
def test_seconds_have_no_trailing_zeros(ms, text):
    assert seconds(ms) == text
