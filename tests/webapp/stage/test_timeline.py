"""What the Timeline tab draws. Positions are read back as step numbers, so the snapshots hold no pixels."""

from itertools import pairwise, permutations

import pytest

from lessons.catalog import contents
from tests.markup import parse_html
from webapp.stage import timeline
from webapp.stage.svg import SANS_CHAR_WIDTH
from webapp.stage.timeline import AXIS_HEIGHT, LABEL_WIDTH, ROW_HEIGHT, WIDTH, render_timeline, step_positions

RUNS = [
    ("sync-checkout/queued", {}, "last"),
    ("retries", {}, "third-retry"),
    ("dead-letters/poison", {"queue": "hardened"}, "last"),
    ("redelivery", {}, "empty-poll"),
    ("redelivery", {}, "last"),
    ("redelivery/blocked-renewal", {"renewal": "token"}, "last"),
    ("outbox", {}, "last"),
]


def describe(svg, positions):
    """Yield a line for each row name, bar, mark and label, in the order that they are drawn."""

    def step_at(x):
        return min(range(1, len(positions)), key=lambda number: abs(positions[number] - x))

    yield svg["aria-label"]
    for shape in svg.select("rect, text, path:not(.dashed)"):
        x = float(shape.get("x") or shape["d"].split()[0][1:])
        (tone, *style) = shape["class"]
        if "bold" in style:
            yield f"Row {int(float(shape['y']) - AXIS_HEIGHT) // ROW_HEIGHT + 1}: {shape.text}"
        elif "middle" in style:
            yield f"{shape.text} from step {step_at(x)}"
        elif shape.name == "text":
            yield f'    "{shape.text}"'
        elif "solid" in style or shape.name == "path":
            yield f"  {tone} mark at step {step_at(x)}"
        else:
            yield f"  {tone} bar over steps {step_at(x)} to {step_at(x + float(shape['width'])) - 1}"


@pytest.mark.parametrize(("slug", "settings", "step"), RUNS, ids=[f"{slug} at {step}" for slug, _, step in RUNS])
def test_timeline(slug, settings, step, snapshot):
    run = contents.scenario(slug).play(**settings)
    svg = parse_html(render_timeline(run.recording, run.step_number(step))).svg
    assert "\n".join(describe(svg, step_positions(run.recording))) == snapshot


def test_a_retried_job_is_described_as_ready_before_it_is_leased():
    run = contents.scenario("retries").play()
    svg = parse_html(render_timeline(run.recording, run.last)).svg

    assert "delayed, then ready, then leased to the worker, then acked" in svg["aria-label"]


@pytest.mark.parametrize("labels", list(permutations(["delayed", "ready", "acked"])), ids="-".join)
def test_states_that_begin_at_the_same_step_are_described_in_the_order_that_they_happened(monkeypatch, labels):
    row = timeline.Row(states=[(2, label, "plain") for label in labels])
    monkeypatch.setattr(timeline, "build_rows", lambda recording, number: {"job-1": row})
    run = contents.scenario("retries").play()

    svg = parse_html(render_timeline(run.recording, run.last)).svg

    assert svg["aria-label"].removeprefix("job-1: ").split(", then ") == list(labels)


def test_good_and_bad_marks_differ_in_shape_as_well_as_color():
    recording = contents.scenario("redelivery").play().recording
    svg = parse_html(render_timeline(recording, len(recording.steps)))
    good, bad = (svg.select_one(f"path.{tone}")["d"].partition("l")[2] for tone in ("good", "bad"))

    assert good != bad


def test_every_step_has_some_width_and_half_of_the_axis_goes_to_elapsed_time():
    run = contents.scenario("redelivery").play()
    positions = step_positions(run.recording)[1:]
    shares = [(right - left) / (WIDTH - LABEL_WIDTH) for left, right in pairwise(positions)]

    elapsed = {6: 1 / 3, 8: 2 / 3}  # The clock advances by 10 s and then by 20 s.
    assert positions[0] == LABEL_WIDTH
    assert shares == pytest.approx([(1 / run.last + elapsed.get(number, 0)) / 2 for number in range(1, run.last + 1)])


@pytest.mark.parametrize("max_attempts", range(1, 11))
def test_no_time_on_the_axis_is_cut_off(max_attempts):
    run = contents.scenario("dead-letters/poison").play(max_attempts=max_attempts)
    label = parse_html(render_timeline(run.recording, run.last)).select("text.middle")[-1]

    assert float(label["x"]) + len(label.text) * SANS_CHAR_WIDTH / 2 <= WIDTH


@pytest.mark.parametrize(("left_out", "note"), [(0, None), (1, "1 more row not shown"), (2, "2 more rows not shown")])
def test_the_picture_and_its_text_alternative_count_the_rows_that_are_left_out(monkeypatch, left_out, note):
    run = contents.scenario("redelivery").play()
    monkeypatch.setattr(timeline, "MAX_ROWS", len(timeline.build_rows(run.recording, run.last)) - left_out)

    svg = parse_html(render_timeline(run.recording, run.last)).svg

    for texts in ([text.text for text in svg.select("text")], svg["aria-label"].split("; ")):
        assert [text for text in texts if "not shown" in text] == ([note] if note else [])
