"""The rules that keep a chapter's text and its stage in agreement. See docs/content-reference.md."""

import re
from collections import Counter
from dataclasses import replace
from urllib.parse import parse_qsl, urlsplit

import pytest

from lessons.authoring.blocks import join
from lessons.authoring.mistakes import located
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
    opening = chapter.sections[0]
    advice = f"{opening.place}: the first section needs a scene at /{chapter.slug}, without from="
    assert opening is chapter.scenes[0], advice
    assert (opening.scenario, opening.first_step) == (chapter.scenarios[0], "1"), advice
    shown = {scene.scenario for scene in chapter.scenes}
    for scenario in chapter.scenarios:
        assert scenario in shown, f"lessons/{chapter.folder}/text.md needs a scene at /{scenario.slug}"


@each(SCENES)
def test_a_scenes_run_has_the_steps_that_it_names(scene):
    """Loading a chapter only checks that the scenario has them, because recording every scene would slow the start."""
    with located(scene.place):
        run = play(scene)
        for step in (scene.step, scene.first_step):
            run.step_number(step)
        # A crash vote's steps belong to the run of its answer, so the test of the chapter's plan checks those.
        for step in () if scene.offers_crashes else scene.slide_steps:
            run.step_number(step)


@each(MAIN_PATH)
def test_a_scene_on_the_main_path_has_a_slide(scene):
    assert scene.slide or scene.offers_crashes, f"{scene.place}: add a {{{{ slide SENTENCE }}}}"


@each(MAIN_PATH)
def test_a_scene_rests_on_an_empty_diagram_only_if_it_asks_the_reader_to_act(scene):
    asks_to_play = "Press Play" in join(scene.blocks).replace("*", "")
    assert scene.step != "1" or scene.goals or asks_to_play, f'{scene.place}: add step= to its URL, or say "Press Play"'


@pytest.mark.sample("sync-checkout#break-this-checkout", "retries#wait-then-retry", "redelivery#slow-jobs")
@each([scene for scene in MAIN_PATH if scene.scenario.controls])
def test_the_first_click_on_any_control_changes_the_last_frame(scene):
    """Someone who doesn't watch the run play only has its last frame to go by."""

    def last_frame(run):
        return run.caption("last"), render_picture(run.scenario.diagram(run.end), "tall")

    before = last_frame(play(scene))
    for setting, values in control_choices(scene.scenario).items():
        for value in set(values) - {getattr(scene.params, setting)}:
            assert last_frame(play(scene, **{setting: value})) != before, (setting, value)


def test_always_choosing_the_same_position_gets_fewer_than_half_of_the_predictions_right():
    asked = [scene.prediction for scene in SCENES if scene.prediction]
    positions = Counter([option.correct for option in question.options].index(True) for question in asked)
    assert max(positions.values()) < len(asked) / 2, "move the correct choice of the question that you added"


@each(SCENES)
def test_links_in_a_scene_stay_within_its_run(scene):
    """Under "Going further" and on an optional page, a link may also change the scenario's settings."""
    for link in re.findall(rf"\]\((/{scene.scenario.chapter_slug}\b[^)#]*)\)", join(scene.blocks)):
        url = urlsplit(link)
        settings = {name: value for name, value in parse_qsl(url.query) if name not in ("step", "tab", "play", "to")}
        advice = f"{scene.place}: {link} must have the same scenario and settings as the scene"
        assert url.path == f"/{scene.scenario.slug}", advice
        is_optional = scene.advanced or contents.chapter_of(scene.scenario).number is None
        with located(scene.place):
            assert is_optional or scene.scenario.parse(settings) == scene.params, advice


@each([scene for scene in SCENES if scene.prediction])
def test_a_scene_with_a_question_opens_before_the_answer_and_ends_with_it(scene):
    question = scene.prediction
    run = play(scene)
    asked_at = run.step_name(question.asked_at)
    assert run.step_number(scene.step) == question.asked_at, f"{scene.place}: open it at step={asked_at}"
    assert run.outcome(asked_at).status == "pending", f"{scene.place}: the outcome at {asked_at} gives the answer away"
    assert join(scene.blocks).strip().endswith("{{ end }}"), f"{scene.place}: the question must come last"


@each([scene for scene in SCENES if scene.goals])
def test_every_goal_can_be_reached_but_not_without_doing_anything(scene):
    for goal in scene.goals:
        place = f'lessons/{contents.chapter_of(scene.scenario).folder}/goals.py, in "{goal.id}"'
        with located(place):
            assert goal.is_reached(play(scene, **goal.solution).end), f"{place}: the solution doesn't reach the goal"
        assert not goal.is_reached(play(scene).end), f"{place}: the scene's own run already reaches the goal"


@pytest.mark.parametrize(
    "scenario",
    [scenario for scenario in contents.scenarios() if scenario.crashing_process],
    ids=lambda scenario: scenario.slug,
)
def test_a_program_ends_well_when_nothing_crashes(scenario):
    run = scenario.play(crash=NO_CRASH)
    assert run.end.steps(facts.Crashed) == []
    assert run.outcome().status == "good"
