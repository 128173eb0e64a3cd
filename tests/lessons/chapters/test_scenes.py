"""The rules that keep a chapter's text and its stage in agreement. See docs/authoring.md."""

import re
from collections import Counter
from dataclasses import replace
from urllib.parse import parse_qsl, urlsplit

import pytest

from lessons.authoring.params import NO_CRASH
from lessons.catalog import contents
from lessons.simulation import facts
from tests.lessons.chapters.helpers import control_choices
from webapp.stage.svg import render_picture

CHAPTERS = contents.chapters_with_stage()
SCENES = [scene for chapter in CHAPTERS for scene in chapter.scenes]
MAIN_PATH = [scene for chapter in CHAPTERS if chapter.number for scene in chapter.scenes if not scene.advanced]


def each(scenes):
    return pytest.mark.parametrize("scene", scenes, ids=lambda scene: f"{scene.scenario.chapter_slug}#{scene.id}")


def play(scene, **changes):
    return scene.scenario.play(**vars(replace(scene.params, **changes)))


@pytest.mark.parametrize("chapter", CHAPTERS, ids=lambda chapter: chapter.slug)
def test_a_chapter_opens_with_its_first_scenario_and_has_a_scene_for_every_other(chapter):
    assert chapter.sections[0] is chapter.scenes[0]
    assert chapter.scenes[0].scenario is chapter.scenarios[0]
    assert chapter.scenes[0].first_step == "1"
    assert {scene.scenario for scene in chapter.scenes} == set(chapter.scenarios)
    assert len({section.id for section in chapter.sections}) == len(chapter.sections)


@each(MAIN_PATH)
def test_a_scene_rests_on_an_empty_diagram_only_if_it_asks_the_reader_to_act(scene):
    asks_to_play = "Press Play" in scene.text.replace("*", "")
    assert scene.step != "1" or scene.goals or asks_to_play


@each([scene for scene in MAIN_PATH if scene.scenario.controls])
def test_the_first_click_on_any_control_changes_the_last_frame(scene):
    """Someone who doesn't watch the run play only has its last frame to go by."""

    def last_frame(run):
        return run.caption("last"), render_picture(run.scenario.diagram(run.end), "tall")

    before = last_frame(play(scene))
    for setting, values in control_choices(scene.scenario).items():
        for value in set(values) - {getattr(scene.params, setting)}:
            assert last_frame(play(scene, **{setting: value})) != before, (setting, value)


def test_goal_ids_are_unique():
    ids = [goal.id for chapter in contents.pages() for goal in chapter.goals]
    assert len(ids) == len(set(ids))


def test_always_choosing_the_same_position_gets_fewer_than_half_of_the_predictions_right():
    asked = [scene.prediction for scene in SCENES if scene.prediction]
    positions = Counter([option.correct for option in question.options].index(True) for question in asked)
    assert max(positions.values()) < len(asked) / 2


@each(SCENES)
def test_links_in_a_scene_stay_within_its_run(scene):
    """Under "Going further" and on an optional page, a link may also change the scenario's settings."""
    assert play(scene).step_number(scene.step)
    for link in re.findall(rf"\]\((/{scene.scenario.chapter_slug}\b[^)#]*)\)", scene.text):
        url = urlsplit(link)
        settings = {name: value for name, value in parse_qsl(url.query) if name not in ("step", "tab", "play", "to")}
        assert url.path == f"/{scene.scenario.slug}", link
        is_optional = scene.advanced or contents.chapter_of(scene.scenario).number is None
        assert is_optional or scene.scenario.parse(settings) == scene.params, link


@each([scene for scene in SCENES if scene.prediction])
def test_a_scene_with_a_question_opens_before_the_answer_and_ends_with_it(scene):
    question = scene.prediction
    run = play(scene)
    assert (scene.scenario, scene.params) == (question.scenario, question.params)
    assert run.step_number(scene.step) == question.asked_at
    assert run.outcome(question.asked_at).status == "pending"
    assert scene.text.strip().endswith("{{ end }}")


@each([scene for scene in SCENES if scene.goals])
def test_every_goal_can_be_reached_but_not_without_doing_anything(scene):
    for goal in scene.goals:
        assert goal.is_reached(play(scene, **goal.solution).end), goal.id
        assert not goal.is_reached(play(scene).end), goal.id


@pytest.mark.parametrize(
    "scenario",
    [scenario for scenario in contents.scenarios() if scenario.crashing_process],
    ids=lambda scenario: scenario.slug,
)
def test_a_program_ends_well_when_nothing_crashes(scenario):
    run = scenario.play(crash=NO_CRASH)
    assert run.end.steps(facts.Crashed) == []
    assert run.outcome().status == "good"
