import pytest

from lessons.simulation.durations import duration_to_text, format_duration, format_exact_duration, parse_duration


@pytest.mark.parametrize(
    ("text", "ms", "shown"),
    [
        ("0", 0, "0 s"),
        ("40ms", 40, "40 ms"),
        ("1.5s", 1_500, "1.5 s"),
        ("1.5 min", 90_000, "90 s"),
        ("130s", 130_000, "2 min 10 s"),
        ("90m", 5_400_000, "1 h 30 min"),
        ("3d", 259_200_000, "3 d"),
        ("1 hour", 3_600_000, "1 h"),
        ("1h58m", 7_080_000, "1 h 58 min"),
        ("1h 58min", 7_080_000, "1 h 58 min"),
        ("2 Days, 3 hrs and 0 secs", 183_600_000, "2 d 3 h"),
        ("1\N{NO-BREAK SPACE}min .5s", 60_500, "60.5 s"),
    ],
)
def test_durations_are_parsed_formatted_and_survive_a_round_trip(text, ms, shown):
    assert parse_duration(text) == ms
    assert format_duration(ms) == shown
    assert format_exact_duration(ms) == shown
    assert parse_duration(shown) == ms
    assert parse_duration(duration_to_text(ms)) == ms


@pytest.mark.parametrize("text", ["2 min 0.5 s", "1 h 1 s", "47 h 59 min 59.999 s", "2 d 1 min"])
def test_exact_duration_leaves_nothing_out(text):
    assert format_exact_duration(parse_duration(text)) == text


@pytest.mark.parametrize(
    "text", ["", "30", "-1s", "1h 30", "1 month", "1,500ms", "0.5ms", "1e3s", "٣s", "9" * 13 + "s"]
)
def test_malformed_duration_is_rejected(text):
    with pytest.raises(ValueError):
        parse_duration(text)
