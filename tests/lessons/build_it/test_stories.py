"""Stories agree with their runs. `test_designs.py` checks the claims of each design in the table in the same way."""

from dataclasses import replace
from functools import cache

import pytest

from lessons.build_it.report import check
from lessons.build_it.reviews import REVIEWS
from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source
from lessons.simulation import facts
from tests.lessons.build_it.designs import WRONG, source_of
from tests.lessons.build_it.story_claims import list_false_claims


@cache
def check_design(name):
    number, _, design = WRONG[name]
    return check(source_of(design), ROUNDS[number - 1])


@pytest.mark.parametrize("round", ROUNDS, ids=lambda round: round.slug)
def test_story_of_a_start_is_true(round):
    report = check(read_source(f"build_it/versions/{round.start}.py"), round)

    assert list_false_claims(report) == []


@pytest.mark.integration
@pytest.mark.parametrize("review", [review for review in REVIEWS if review.bug_lines], ids=lambda review: review.name)
def test_proof_of_a_review_is_true(review):
    assert list_false_claims(check(review.after, review.round)) == []


@pytest.mark.parametrize(
    ("name", "story"),
    [
        ("balance overwritten", "Ada never got the points for order 1003."),
        ("balance overwritten", "Worker B changed Ada's balance from 0 to 75."),
        ("balance overwritten", "Worker A changed Ada's balance from 75 to 40 and changed Ada's balance from 0 to 75."),
        ("balance overwritten", "Ada had 75 points instead of 115."),
        ("balance overwritten", "Ada was disappointed."),
        ("bad address corrected", "ada@example.com got a receipt for order 1001, but has no such saved order."),
        ("bad address corrected", "ada@example.com got a receipt for order 1001, which was never saved."),
        ("points doubled in one write", "Ada got the points for order 1001 twice, up to the cap."),
        ("ack first", "Worker A crashed before it could commit."),
    ],
)
def test_false_story_is_noticed(name, story):
    assert list_false_claims(replace(check_design(name), story=story))


@pytest.mark.integration
def test_race_that_repeats_shows_each_later_order_as_one_step(render_every_step):
    run = check_design("compare and swap with ten tries").run

    summaries = run.recording.by_kind[facts.Summarized]

    assert len(summaries) == 9
    assert run.caption(summaries[0].number).endswith("order 1012 too, and change Ada's balance from 10 to 20.")
    assert len(run.at(run.last).state.by_name["jobs"].done) == 11
    assert run.last < 100
    render_every_step(run)
