"""What the chapters say and show.

- `test_scenario` has each run's captions, outcome and diagram text.
- `test_scenes` has each scene's text, next to the frame that it rests on and the frames that it links to.
- `test_goals` has the combinations of a scene's controls, crash points and buttons, and the goals that they reach.

After a deliberate change, run `pytest tests/lessons/chapters/test_snapshots.py --snapshot-update` and read the diff.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from urllib.parse import parse_qsl, urlencode, urlsplit

import pytest
from syrupy.extensions.single_file import SingleFileSnapshotExtension, WriteMode

from lessons.authoring import params
from lessons.authoring.address import VIEW_FIELDS
from lessons.authoring.blocks import join
from lessons.authoring.scenario import Run
from lessons.authoring.scenes import Scene
from lessons.catalog import contents
from lessons.simulation.durations import format_duration
from tests.lessons.chapters.helpers import button_presses, combinations, variants
from webapp.stage.svg import describe_box, describe_connections

LINK = re.compile(r"\[([^\]]*)\]\(([^)]*)\)")
MAX_LISTED_STEPS = 60
"""The snapshot of a longer run has only its named steps."""


class TextFile(SingleFileSnapshotExtension):
    file_extension = "txt"
    _write_mode = WriteMode.TEXT


def describe_run(run: Run, with_diagrams: bool) -> Iterator[str]:
    query = urlencode(params.to_query(run.params))
    yield f"## /{run.scenario.slug}{'?' if query else ''}{query}"
    for step in run.recording.steps:
        names = [name for name, number in run.key_steps.items() if number == step.number]
        is_last = step.number == run.last
        if names or is_last or run.last <= MAX_LISTED_STEPS:
            tag = f"  [{', '.join(names)}]" if names else ""
            yield f"{step.number:>3} {format_duration(step.at_ms):>7}  {run.caption(step.number)}{tag}"
            yield from (f"{'':13}> {line}" for line in step.output)
        if is_last or (names and with_diagrams):
            outcome = run.outcome(step.number)
            yield f"{'':13}| Outcome ({outcome.status}): {outcome.label}"
            diagram = run.scenario.diagram(run.at(step.number))
            yield from (f"{'':13}| {describe_box(box)}" for box in diagram.boxes)
            if with_diagrams:  # The other arrows and the zones are the same at every step.
                yield from (f"{'':13}| {text}" for text in describe_connections(diagram) if is_last or "(" in text)
    scenes = [scene for scene in contents.chapter(run.scenario.chapter_slug).scenes if scene.scenario is run.scenario]
    goals = [goal for scene in scenes for goal in scene.goals]
    yield from (f"{'':13}| Goal reached: {goal.title}" for goal in goals if goal.is_reached(run.end))
    yield ""


@pytest.mark.parametrize("scenario", contents.scenarios(), ids=lambda scenario: scenario.slug.replace("/", "."))
def test_scenario(scenario, snapshot):
    lines = []
    for settings in dict.fromkeys(variants(scenario)):
        lines += describe_run(scenario.play(**vars(settings)), with_diagrams=not lines)
    assert "\n".join(lines) == snapshot(extension_class=TextFile)


def describe_frame(title: str, run: Run, step: int | str) -> Iterator[str]:
    moment = run.at(step)
    outcome = run.outcome(step)
    diagram = run.scenario.diagram(moment)
    yield f"{title} ({format_duration(moment.now_ms)}): {run.caption(step)}"
    yield f"    | Outcome ({outcome.status}): {outcome.label}"
    yield from (f"    | {describe_box(box)}" for box in diagram.boxes)
    # Only an arrow that is active or broken has a note in parentheses.
    yield from (f"    | {text}" for text in describe_connections(diagram) if "(" in text)


def describe_scene(scene: Scene) -> Iterator[str]:
    scenario = scene.scenario
    yield from (line for line in LINK.sub(r"\1", join(scene.blocks)).splitlines() if line)
    yield from (f"Goal: {goal.title}" for goal in scene.goals)
    if scene.prediction:
        yield f"Question: {scene.prediction.prompt}"
    yield ""

    run = scenario.play(**vars(scene.params))
    yield from describe_frame("At rest", run, scene.step)
    if scene.prediction:
        yield from describe_frame("Once answered", run, scene.prediction.shown_at)
    for text, link in LINK.findall(join(scene.blocks)):
        url = urlsplit(link)
        query = dict(parse_qsl(url.query))
        if url.path == f"/{scenario.slug}" and "step" in query:
            settings = scenario.parse({name: value for name, value in query.items() if name not in VIEW_FIELDS})
            linked_run = run if settings == scene.params else scenario.play(**vars(settings))
            yield from describe_frame(f"Link [{text}]", linked_run, query["step"])
    yield ""


def has_listable_attempts(scene: Scene) -> bool:
    """Puzzles and interactive runs allow too many attempts to list, so they have tests of their own."""
    return bool(scene.goals) and not scene.scenario.puzzle and not scene.scenario.interactive


def describe_attempts(scene: Scene) -> Iterator[str]:
    fields = params.fields(scene.scenario.Params)
    for changes in [*combinations(scene), *button_presses(scene.scenario, scene.params)]:
        run = scene.scenario.play(**vars(replace(scene.params, **changes)))
        choices = [f"{field.name}={field.format_from(run.params)}" for field in fields if field.attribute in changes]
        reached = [f"  [reaches {goal.id}]" for goal in scene.goals if goal.is_reached(run.end)]
        yield f"{' '.join(choices)}: {run.outcome().label}{''.join(reached)}"


@pytest.mark.parametrize("chapter", contents.chapters_with_stage(), ids=lambda chapter: chapter.slug)
def test_scenes(chapter, snapshot):
    lines = [line for scene in chapter.scenes for line in describe_scene(scene)]
    assert "\n".join(lines) == snapshot(extension_class=TextFile)


@pytest.mark.sample("sync-checkout.break-this-checkout")
@pytest.mark.parametrize(
    "scene",
    [scene for page in contents.pages() for scene in page.scenes if has_listable_attempts(scene)],
    ids=lambda scene: f"{scene.scenario.chapter_slug}.{scene.id}",
)
def test_goals(scene, snapshot):
    goals = [f"Goal {goal.id}: {goal.title}" for goal in scene.goals]
    lines = [*goals, "", *describe_attempts(scene), ""]
    assert "\n".join(lines) == snapshot(extension_class=TextFile)
