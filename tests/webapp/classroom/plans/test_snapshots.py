"""What each built-in plan shows: its items, its votes, and the caption at every stop.

After a deliberate change, run this file with `pytest --snapshot-update` and read the diff.
Check that each run still shows the steps that its text depends on.
"""

from collections.abc import Iterator

import pytest
from markupsafe import Markup

from lessons.authoring.mistakes import located
from lessons.catalog import contents, excerpts
from tests.lessons.chapters.test_snapshots import TextFile
from webapp.classroom.library import plan_library
from webapp.classroom.plans import lesson_plans
from webapp.classroom.plans.models import PlanItem
from webapp.runs.query import parse_view_url

PLANS = plan_library.read_bundled_plans() | plan_library.read_chapter_plans()


def describe_stops(item: PlanItem) -> Iterator[str]:
    for step in item.stops:
        if step and step >= item.first_step:
            yield f"{step:>5}  {parse_view_url(item.url).run.caption(step)}"


def describe_item(item: PlanItem) -> Iterator[str]:
    yield f"## {item.title}  {item.url}".rstrip()
    if item.has_run:
        yield Markup(item.last_html or item.html).striptags()
    yield from describe_stops(item)
    if question := item.question:
        yield f"Vote at step {question.asked_at}: {Markup(question.html).striptags()}"
        for option in question.options:
            if option.letter == "?":
                continue
            yield f"  {option.letter}. {option.text}{' (correct)' if option.correct else ''}"
            if question.crash_runs:
                yield from describe_stops(item.with_crash(option.letter))
    yield ""


def describe_source(name: str) -> str:
    """Return the file in which an author can fix a plan."""
    if name in plan_library.read_bundled_plans():
        return f"lessons/plans/{name}.md"
    folder = contents.chapter(name).folder
    if (excerpts.LESSONS / folder / "plan.md").exists():
        return f"lessons/{folder}/plan.md"
    return f"lessons/{folder}/text.md, in the plan that is made from it"


@pytest.mark.parametrize("name", PLANS)
def test_plan(name, snapshot):
    with located(describe_source(name)):
        plan = lesson_plans.parse(PLANS[name])
    lines = [line for item in plan.items for line in describe_item(item)]

    assert "\n".join(lines) == snapshot(extension_class=TextFile)
