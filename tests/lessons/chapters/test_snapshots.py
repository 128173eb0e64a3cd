"""What every scenario says: its captions, its outcome, the text of its diagram and the goals that it reaches.

After a deliberate change, run `pytest tests/lessons/chapters/test_snapshots.py --snapshot-update` and read the diff.
"""

from collections.abc import Iterator
from dataclasses import replace
from urllib.parse import urlencode

import pytest
from syrupy.extensions.single_file import SingleFileSnapshotExtension, WriteMode

from lessons.authoring import params
from lessons.authoring.scenario import Run, Scenario
from lessons.catalog import contents
from lessons.simulation.durations import format_duration
from webapp.stage.svg import describe_box, describe_connections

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


def variants(scenario: Scenario) -> Iterator[object]:
    """Yield the settings of the scenario's scenes, and those that a learner can reach with one click."""
    default = scenario.Params()
    fields = {field.name: field for field in params.fields(scenario.Params)}
    for scene in contents.chapter(scenario.chapter_slug).scenes:
        if scene.scenario is scenario:
            yield scene.params
            yield from (replace(scene.params, **goal.solution) for goal in scene.goals)
            if scene.offers_crashes:
                yield from (replace(scene.params, crash=point.name) for point in scenario.crash_points(scene.params))
    if scenario.slug == "recap/crash":
        yield from (scenario.Params(design=design) for design, _ in fields["design"].kind.options)
    for control in scenario.controls:
        field = fields[control.setting]
        for text in control.values or dict(field.kind.options):
            yield replace(default, **{field.attribute: field.kind.parse(text)})


@pytest.mark.parametrize("scenario", contents.scenarios(), ids=lambda scenario: scenario.slug.replace("/", "."))
def test_scenario(scenario, snapshot):
    lines = []
    for settings in dict.fromkeys([scenario.Params(), *variants(scenario)]):
        lines += describe_run(scenario.play(**vars(settings)), with_diagrams=not lines)
    assert "\n".join(lines) == snapshot(extension_class=TextFile)
