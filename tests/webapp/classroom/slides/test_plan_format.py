"""A release doesn't change what a saved plan shows. See "Saved plans" in CONTRIBUTING.md before you change a file.

A run's captions, the wording of the lesson's questions and all but a message's first sentence can change freely.
"""

import re
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path

import pytest

from tests.markup import parse_html
from webapp.classroom.plans import lesson_plans
from webapp.classroom.plans.models import Plan, PlanItem
from webapp.classroom.rooms import flow, presentation
from webapp.classroom.rooms.shown_items import shows_last_html
from webapp.classroom.slides.page_ranges import Page

PLANS = sorted((Path(__file__).parent / "saved_plans").glob("*.md"))
MANUAL = Path(__file__).parents[4] / "docs" / "plans.md"
PDFS = {
    "lecture.pdf": [Page(f"lecture.pdf/{number}", f"Topic {number}") for number in range(1, 8)],
    "links.pdf": [Page("links.pdf/1", "Small\nLarge", title="Large", links=("https://example.org/",))],
}


def describe(text: str) -> Iterator[str]:
    """Yield the lines of a plan's expected file: its mistakes, or else its screens and what the preview lists."""
    review = lesson_plans.review(text, PDFS)
    if review.problems:
        yield from (f"Refused: {problem.message.partition('. ')[0]}" for problem in review.problems)
        return
    plan = lesson_plans.parse(text, PDFS)
    yield f"Opening: {plan.title}"
    yield from write("Shows", plan.html)
    yield from write("Notes", plan.notes)
    screens = (state for state in presentation.list_screens(plan) if state.is_in_item)
    for index, states in groupby(screens, lambda state: state.item):
        item = plan.items[index]
        yield f"\n{describe_item(item)}"
        for state in states:
            yield from describe_screen(plan, state, is_own_question=bool(review.entries[index].block.questions))
        yield from write("Notes", item.notes)
    listed = sorted({omission.line_number for omission in review.left_out})
    yield f"\nListed lines: {', '.join(map(str, listed)) or 'none'}"


def describe_item(item: PlanItem) -> str:
    details = [
        f"{item.minutes} min",
        "title not shown" * (not item.is_title_shown),
        "optional" * item.is_optional,
        item.url,
        f"goals={len(item.goals)} rounds={len(item.rounds)}" * item.is_activity,
    ]
    return f"Item: {item.title} ({', '.join(filter(None, details))})"


def describe_screen(plan: Plan, state: flow.State, is_own_question: bool) -> Iterator[str]:
    item = state.find_item(plan)
    question = item.question
    html = "" if question and item.html == question.html else item.html
    if state.pause:
        yield from write("Next adds", item.pauses[state.pause - 1].html)
    elif question and state.phase == "voting":
        yield from write("Vote", question.html if is_own_question else "one of the lesson's questions")
        for option in question.options if is_own_question else ():
            yield f"    {option.letter}. {option.text}{' (right)' * option.correct}"
    elif state.phase == "results":
        yield "  Results"
    elif state.phase == "working":
        yield f"  Work: {flatten(item.whole_html)}"
    elif state.step:
        names = {item.last_step: "last", 1: "first"} | {step: name for name, step in item.key_steps.items()}
        is_held_back = item.is_activity or (question and not flow.shows_answer(plan, state))
        text = item.last_html if shows_last_html(plan, state) else html * (not is_held_back)
        yield f"  Step {names.get(state.step, 'without a name')}: {flatten(text) or 'no text'}"
    else:
        yield f"  Shows: {flatten(html) or 'no text'}"


def write(label: str, text: str) -> Iterator[str]:
    if text.strip():
        yield f"  {label}: {flatten(text)}"


def flatten(text: str) -> str:
    """Return HTML or notes on one line, with "¶" for each line break that isn't just between two tags."""
    return re.sub(r"(?<=>)\n+(?=<)", "", text.strip()).replace("\n", "¶")


def list_examples() -> list[tuple[str, str]]:
    """Return each of the manual's examples of options, and the paragraph below it."""
    section = MANUAL.read_text(encoding="utf-8").partition("### Options and explanations")[2].partition("\n#")[0]
    return re.findall(r"```markdown\n(.*?)```\n\n(.*?)(?:\n\n|\Z)", section, re.DOTALL)


@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_a_saved_plan_shows_what_it_did(path: Path) -> None:
    expected = path.with_suffix(".txt").read_text(encoding="utf-8")

    assert "\n".join(describe(path.read_text(encoding="utf-8"))) + "\n" == expected


@pytest.mark.parametrize(("example", "result"), list_examples(), ids=lambda _: "")
def test_an_example_in_the_manual_has_the_result_that_it_states(example: str, result: str) -> None:
    review = lesson_plans.review(f"## Acks\n{example}")
    if refusal := re.match(r"This is refused at lines ([^.]+)", result):
        numbers = [int(problem.message.split()[1]) - 1 for problem in review.problems]
        assert numbers == list(map(int, re.findall(r"\d+", refusal[1])))
        return
    (item,) = lesson_plans.parse(f"## Acks\n{example}").items
    vote, _, after = result.partition("After the results")

    assert item.question
    assert [option.text for option in item.question.options[:-1]] == re.findall('"(.*?)"', vote)
    assert item.html == item.question.html
    assert [text for pause in item.pauses for text in parse_html(pause.html).stripped_strings] == re.findall(
        '"(.*?)"', after
    )


def test_no_plan_or_example_has_gone_missing() -> None:
    assert PLANS
    assert [path.with_suffix(".txt") for path in PLANS] == sorted(PLANS[0].parent.glob("*.txt"))
    assert len(list_examples()) >= 4
