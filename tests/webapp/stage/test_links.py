"""The links and listings on a stage, which are drawn without simulating any other run."""

from dataclasses import replace

import pytest

from lessons.authoring.params import NO_CRASH
from lessons.authoring.scenario import Scenario
from lessons.catalog import contents
from lessons.simulation import facts
from webapp.runs.query import parse_view_url
from webapp.stage.tabs import running_line
from webapp.stage.templating import render
from webapp.stage.view_state import ViewState
from webapp.stage.your_turn import crash_listing

SCENES = [scene for page in contents.pages() for scene in page.scenes if scene.scenario.crashing_process]


@pytest.fixture
def simulated(monkeypatch):
    """The settings of every run that is simulated during the test."""
    settings = []
    record = Scenario.record

    def record_and_count(scenario, params):
        settings.append(params)
        return record(scenario, params)

    monkeypatch.setattr(Scenario, "record", record_and_count)
    return settings


@pytest.mark.parametrize("scene", SCENES, ids=lambda scene: scene.id)
def test_drawing_a_scene_simulates_nothing(scene, simulated):
    uncached = replace(scene.scenario)
    run = uncached.play(**vars(scene.params))
    view = ViewState(run=run, step=run.last, scene=scene)
    simulated.clear()

    render("stage.html", view=view)
    if scene.offers_crashes:
        render("_crash_listing.html", view=view)
    if uncached.puzzle:
        render("_puzzle.html", view=view)

    assert simulated == []


@pytest.mark.parametrize(
    ("query", "crashes"),
    [
        ("process=checkout", [NO_CRASH]),
        ("process=email", [NO_CRASH]),
        # The run without a crash finds the crash points.
        ("process=loyalty&crash=before-ack&step=last", [NO_CRASH, "before-ack"]),
    ],
)
def test_a_request_simulates_only_the_run_that_it_shows(client, simulated, query, crashes):
    client.get("/recap/any-process?step=1")  # The page's other scenes are simulated once, for all visitors.
    simulated.clear()

    response = client.get(f"/recap/any-process?outage=email&duration=11003ms&{query}")

    assert response.status_code == 200
    assert [settings.crash for settings in simulated] == crashes


@pytest.mark.parametrize(("prefetch", "crash"), [(3, "before-render-2"), (1, NO_CRASH)])
def test_a_control_keeps_the_crash_if_the_new_run_has_that_point(app, soup, prefetch, crash):
    page = soup("/redelivery/prefetch?prefetch=2&crash=before-render-2&step=last")
    link = page.select_one(f"#control-prefetch-{prefetch}")

    with app.test_request_context():
        view = parse_view_url(link["href"])

    assert view.run.params.crash == crash
    assert "optional_crash" not in view.url()


def test_a_crash_link_works_in_a_scenario_that_names_no_steps():
    scenario = replace(contents.scenario("redelivery"), key_steps={})

    for gap in crash_listing(ViewState(run=scenario.play(crash=NO_CRASH))).gaps:
        assert "step=crash" in gap.url
        assert isinstance(scenario.play(crash=gap.point.name).at("crash").fact, facts.Crashed)


def test_a_worker_is_listed_as_the_handler_that_its_scenario_declares():
    shop = contents.scenario("recap/any-process")
    declared = shop.play(process="email")
    undeclared = replace(shop, handlers=()).play(process="email")

    assert crash_listing(ViewState(run=declared)).excerpt.name == "send_receipt"
    assert crash_listing(ViewState(run=undeclared)).excerpt.name == "Worker.run_once"


def test_the_running_line_enters_only_the_functions_that_its_scenario_declares():
    def running_file(scenario):
        run = scenario.play()
        return running_line(ViewState(run=run, step=run.step_number("charge"))).place.file

    shop = contents.scenario("recap")

    assert running_file(shop) == "reference/shop.py"
    assert running_file(replace(shop, steps_into=())) == "chapters/c98_recap/programs.py"
