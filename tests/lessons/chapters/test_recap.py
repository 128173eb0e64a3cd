"""The recap's whole shop, and its table of every place that a design can crash."""

import pytest

from lessons.catalog import contents
from lessons.chapters.c98_recap.designs import CRASH_POINTS, DESIGNS
from lessons.chapters.c98_recap.scenarios import crash_table
from lessons.chapters.c98_recap.settings import PROCESSES, SERVICES
from lessons.simulation import facts
from lessons.simulation.services import Service
from webapp.stage.svg import render_diagram


def test_only_both_patterns_together_survive_every_crash():
    failures = {design: {} for design in DESIGNS}
    for (crash, design), result in crash_table().items():
        if result in ("lost", "twice"):
            failures[design][crash] = result

    assert failures == {
        "inline": {"after-commit": "lost"},
        "enqueue-after-commit": {"after-commit": "lost", "after-claim": "lost", "during-credit": "lost"},
        "early-ack": {"after-commit": "lost", "during-credit": "lost"},
        "lease": {"after-commit": "lost", "after-credit": "twice"},
        "idempotent-consumer": {"after-commit": "lost"},
        "outbox": {"after-publish": "twice", "after-credit": "twice"},
        "both": {},
    }


def test_a_crash_before_the_commit_leaves_no_order():
    assert {crash_table()["before-commit", design] for design in DESIGNS} == {"no order"}


def test_a_crash_happens_wherever_the_design_has_that_process():
    for (crash, name), result in crash_table().items():
        design = DESIGNS[name]
        exists = {"checkout": True, "the relay": design.has_outbox, "the worker": design.has_queue}
        assert (result != "no crash") == exists[CRASH_POINTS[crash].process], (crash, name)


@pytest.mark.parametrize("design", DESIGNS)
def test_every_design_works_when_nothing_crashes(design):
    assert contents.scenario("recap/crash").play(design=design, crash="none").outcome().label == "204 points"


def test_uncommitted_points_do_not_count():
    run = contents.scenario("recap/crash").play(design="lease", crash="during-credit")
    assert run.outcome("crash").label.startswith("0 points")


@pytest.mark.parametrize("design", DESIGNS)
def test_every_step_has_a_caption_an_outcome_and_a_diagram(design):
    run = contents.scenario("recap/crash").play(design=design, crash="after-credit")
    for number in run.recording.stops:
        assert run.caption(number).endswith(".")
        assert run.outcome(number).label
        assert render_diagram(run.scenario.diagram(run.at(number)))


def count_effects(run):
    """Return Ada's charges, receipts, parcels and points, without the outcome's own functions."""
    kinds = [effect.kind for effect in run.end.facts(facts.SideEffect)]
    [(_, points)] = run.end.state.by_table["database", "loyalty"].rows
    return kinds.count("charge"), kinds.count("receipt"), kinds.count("parcel"), points


def play_every_crash(**settings):
    shop = contents.scenario("recap")
    for process in PROCESSES:
        points = shop.crash_points(shop.Params(process=process, **settings))
        yield from (shop.play(process=process, crash=point.name, **settings) for point in points)


@pytest.mark.parametrize("outage", ["none", *(pytest.param(name, marks=pytest.mark.slow) for name in SERVICES)])
def test_the_whole_shop_survives_every_crash_and_a_short_outage(outage):
    runs = list(play_every_crash(outage=outage))

    assert {run.end.facts(facts.Crashed)[0].actor for run in runs} == set(PROCESSES.values())
    assert {(count_effects(run), run.outcome().status) for run in runs} == {((1, 1, 1, 204), "good")}


@pytest.mark.parametrize(
    ("settings", "effects", "status", "label"),
    [
        ({"double_click": True}, (1, 1, 1, 204), "good", "4 of 4 done"),
        ({"address": "bad"}, (1, 0, 1, 204), "bad", "1 dead letter"),
        ({"outage": "card"}, (1, 1, 1, 204), "good", "4 of 4 done"),
        ({"outage": "card", "duration_ms": 60_000}, (1, 1, 1, 204), "good", "4 of 4 done"),
        ({"outage": "queue", "duration_ms": 60_000}, (1, 1, 1, 204), "good", "4 of 4 done"),
        ({"outage": "email"}, (1, 1, 1, 204), "good", "4 of 4 done"),
        ({"outage": "email", "duration_ms": 60_000}, (1, 0, 1, 204), "bad", "1 dead letter"),
        ({"outage": "warehouse", "duration_ms": 60_000, "address": "bad"}, (1, 0, 0, 204), "bad", "2 dead letters"),
    ],
)
def test_the_whole_shops_outcome_says_what_ada_got(settings, effects, status, label):
    run = contents.scenario("recap").play(**settings)
    assert (count_effects(run), run.outcome().status, run.outcome().label) == (effects, status, label)


def test_the_outcome_notices_a_duplicate(monkeypatch):
    monkeypatch.setattr(Service, "is_repeat", lambda self, key: False)
    run = contents.scenario("recap").play(process="email", crash="before-ack")
    assert (run.outcome().status, run.outcome().label) == ("bad", "Duplicate")
