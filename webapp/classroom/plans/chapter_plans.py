"""Write a chapter's main path as the text of a plan, which an instructor can present as it is or copy and change.

A scene becomes a run that starts at the beginning, and stops at its crash and the steps that its text links to, unless
its `steps` directive names others. Its `slide` sentence is on the screen, and its text becomes the speaker notes.
Questions and crash goals become votes, and other goals become work periods.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import takewhile
from textwrap import dedent
from typing import Any

from lessons.authoring import params
from lessons.authoring.address import Address, build_url
from lessons.authoring.blocks import Block
from lessons.authoring.goals import Goal
from lessons.authoring.mistakes import located
from lessons.authoring.scenario import Run
from lessons.authoring.scenes import Scene, Section
from lessons.catalog import excerpts
from lessons.catalog.contents import Chapter
from lessons.simulation import facts
from webapp.classroom.limits import MAX_SCREEN_CHARACTERS
from webapp.classroom.plans import crash_votes
from webapp.classroom.slides.plan_notes import AFTER_THE_VOTE
from webapp.runs.cache import get_run

SCENE_MINUTES = 1
VOTE_MINUTES = 3
WORK_MINUTES = 4
MAX_WORK_GOALS = 4
MAX_CODE_LINES = 14  # A scene's listings share one slide if they have at most this many lines in total.
LINK = re.compile(r"\[([^\]]*)\]\(([^)]*)\)")
# A sentence with one of these phrases is about the chapter's page, so it's left out of the speaker notes.
PAGE_CONTROLS = re.compile(
    "Press Play|the Play button|play on|(?:under|below) the diagram|as you read|Select a link|puzzle below|by hand"
)
MARKDOWN_MARKS = re.compile(r"[*`]|^> ?")  # Emphasis, code and the start of a block quote.
SPACE_BETWEEN_SENTENCES = re.compile(r"(?<=[.?]) (?=[A-Z])")
LONG_FENCE = "~" * 8  # It can hold a list that has fences of its own.
OPENING_NOTES = "The notes are the chapter's own text. Press Next to begin."


def write_plan(chapter: Chapter) -> str:
    """Return the plan for a chapter that has a stage. Raises ContentError for a step that its run doesn't have."""
    items = [f"# {chapter.title}\n{chapter.summary}\n\nNote: {OPENING_NOTES}"]
    previous: Scene | None = None
    for section in chapter.sections:
        if section.advanced:
            continue
        if isinstance(section, Scene):
            is_same_scenario = previous is not None and previous.scenario is section.scenario
            with located(section.place):
                items += _write_scene(chapter, section, previous if is_same_scenario else None)
            previous = section
        else:
            items.append(_write_slide(section))
    return "\n\n".join(items) + "\n"


def _write_scene(chapter: Chapter, scene: Scene, previous: Scene | None) -> Iterator[str]:
    """Yield a scene's items. `previous` is the scene just before it, if that ran the same scenario."""
    blocks = scene.blocks
    if _ends_with_its_code(scene):  # The class watches the run first, and then reads the code that explains it.
        *story, lead_in, quote = _without_blanks(blocks)
        yield _write_item(SCENE_MINUTES, scene.title, _to_notes(story), scene.slide, _write_run(scene))
        yield from _write_code(scene.title, [_read_quote(quote.argument, chapter)], _to_notes([lead_in]))
        return
    quotes = [block for block in blocks if block.is_directive("code")]
    if quotes:
        introduction = blocks[: blocks.index(quotes[0])]
        notes = _to_notes(introduction)
        listings = [_read_quote(quote.argument, chapter) for quote in quotes]
        yield from _write_code(scene.title, listings, notes)
        if notes and not _linked_steps(introduction, scene):
            blocks = blocks[len(introduction) :]  # The code slide now has the introduction as its notes.
    elif scene.prediction:
        # A run's own text stays hidden until its vote is over, so the class needs the setup on a slide before it.
        setup = takewhile(lambda block: not block.is_directive("question"), blocks)
        if paragraphs := _list_paragraphs(setup):
            yield _write_item(SCENE_MINUTES, scene.title, "Read this aloud to set up the run.", paragraphs[0])

    notes = _to_notes(blocks).removesuffix(AFTER_THE_VOTE)
    idea = scene.slide
    screen = f"{idea}{_describe_changes(previous, scene.params)}"
    if scene.offers_crashes:
        yield from _write_crash_votes(scene, notes)
        return
    if scene.prediction:
        target = f"{_write_run(scene, scene.prediction.shown_at)} {scene.prediction.name}"
        yield _write_item(VOTE_MINUTES, scene.title, notes, screen, target)
    elif previous and _replays_vote(scene, previous):
        yield _write_item(SCENE_MINUTES, scene.title, notes, idea)
    elif not scene.goals or scene.slide_steps or _linked_steps(blocks, scene):
        yield _write_item(SCENE_MINUTES, scene.title, notes, screen, _write_run(scene))
    if scene.goals:
        yield from _write_work_period(scene, notes, idea)


def _ends_with_its_code(scene: Scene) -> bool:
    """Return whether a scene's text follows its run, and then ends by introducing its only listing."""
    blocks = _without_blanks(scene.blocks)
    directives = [block for block in blocks if block.is_directive("code", "goals", "crash-here", "question")]
    return directives == [blocks[-1]] and blocks[-1].is_directive("code") and bool(_linked_steps(blocks[:-2], scene))


def _without_blanks(blocks: Sequence[Block]) -> list[Block]:
    return [block for block in blocks if block.kind != "blank"]


def _read_quote(argument: str, chapter: Chapter) -> str:
    """Return the code that a `code` directive quotes. A function's body gets its `def` back, but not its docstring."""
    _file, _name, *options = argument.split()
    quoted = excerpts.find_quoted(argument, chapter.folder)
    if options == ["body"]:
        signature = excerpts.find_signature(quoted.file, quoted.name)
        return dedent(f"{signature.text}\n{quoted.text}")
    return dedent(quoted.text)


def _write_code(title: str, listings: list[str], notes: str) -> Iterator[str]:
    """Yield the slides for a scene's listings, skipping any that is too long. The first slide gets the notes."""
    together = "\n\n".join(listings)
    if len(together.splitlines()) <= MAX_CODE_LINES:
        listings = [together]
    for listing in listings:
        code = f"```python\n{listing}\n```"
        if len(code) + len(title) <= MAX_SCREEN_CHARACTERS:
            yield _write_item(SCENE_MINUTES, title, f"{notes}\nRead the code aloud.", code)
            notes = ""


def _replays_vote(scene: Scene, previous: Scene) -> bool:
    """Return whether the class has just watched the scene's run, as the answer to a crash vote."""
    if not previous.offers_crashes:
        return False
    answers = [replace(previous.params, **goal.solution) for goal in previous.goals]
    return scene.params in answers


def _describe_changes(previous: Scene | None, settings: Any) -> str:
    """Return a paragraph of the `settings` that differ from an earlier scene's of the same scenario, or ""."""
    if previous is None:
        return ""
    changes = [
        f"{field.label}: **{field.kind.display_name(field.format_from(settings))}**"
        for field in params.fields(type(settings))
        if isinstance(field.kind, params.Integer | params.Duration | params.Choice | params.Flag)
        and field.format_from(settings) != field.format_from(previous.params)
    ]
    return f"\n\n{' · '.join(changes)}" if changes else ""


def _write_run(scene: Scene, last_step: int | None = None) -> str:
    """Return the `steps=` flag and the URL that play a scene's run, at least as far as `last_step` and its verdict."""
    if scene.slide_steps:
        return _write_named_steps(scene)
    run = get_run(scene.scenario, scene.params)
    names = [scene.step, *_linked_steps(scene.blocks, scene)]
    if len(set(names)) == 1:  # The text links to no other steps, so stop at the run's key steps instead.
        start = 1 if scene.step == "last" else run.step_number(scene.step)
        end = last_step or run.last
        steps = {**run.key_steps, "last": run.last}
        names += [name for name, number in steps.items() if start < number <= end]
    # A scene can rest on a late step, but the class has to see how the run got there.
    names = [*_opening_steps(run), scene.first_step, *names]
    last_stop = max(run.step_number(name) for name in names)
    # The outcome changes after the last stop, so add the last step to let the class see how the run turns out.
    if run.outcome(last_stop).status != run.outcome().status:
        names.append("last")
    names_by_number = {run.step_number(name): name for name in names}  # This keeps one name for each step.
    first, *others = (names_by_number[number] for number in sorted(names_by_number))
    url = _url(scene, step=first)
    if run.step_number(first) == run.last:
        return url
    stops = others or [first]  # Without a `steps=` flag, Next would visit every key step.
    return f"steps={','.join(stops)} {url}"


def _write_named_steps(scene: Scene) -> str:
    return f"steps={','.join(scene.slide_steps)} {_url(scene)}"


def _opening_steps(run: Run) -> list[str]:
    """Return a run's first step, its first crash if any, and the key step just before that crash."""
    numbers = [1]
    crashes = [step.number for step in run.end.steps(facts.Crashed)]
    if crashes:
        earlier = [number for number in run.key_steps.values() if number < crashes[0]]
        numbers += [max(earlier, default=1), crashes[0]]
    return [run.step_name(number) for number in numbers]


def _write_crash_votes(scene: Scene, notes: str) -> Iterator[str]:
    """Yield a vote for each goal that one crash can reach. If there are none, yield a vote on any harmful crash."""
    ideas = {goal.id: goal.explanation for goal in scene.goals if crash_votes.is_reached_by_one_crash(goal)}
    if not ideas:
        ideas = {crash_votes.ANY_FAILURE: scene.slide}
    run = _write_named_steps(scene) if scene.slide_steps else _url(scene)
    for name, idea in ideas.items():
        yield _write_item(VOTE_MINUTES, scene.title, notes, idea, f"{run} {name}")


def _write_work_period(scene: Scene, notes: str, idea: str) -> Iterator[str]:
    """Yield the task, which starts on the picture that students see on their own page, and then its solutions."""
    goals = scene.goals[:MAX_WORK_GOALS]
    task = "\n".join([idea, "", *(f"- {goal.title}" for goal in goals)]).strip()
    notes = "\n".join([notes, *(f"Hint: {goal.hint}" for goal in goals)])
    target = f"optional work goals={len(goals)} {_url(scene, scene=scene.id, step=scene.step)}"
    yield _write_item(WORK_MINUTES, scene.title, notes, task, target)
    if scene.scenario.interactive:  # The solutions would take too many clicks, so say what they show instead.
        screen = "\n".join(f"- {goal.explanation}" for goal in goals)
        yield _write_item(SCENE_MINUTES, "What happened", "", screen, "optional")
    elif not scene.scenario.puzzle:  # A puzzle needs no slide for its solution, because the next scene shows it.
        for goal in goals:
            screen = goal.explanation + _describe_changes(scene, replace(scene.params, **goal.solution))
            title = f"One solution: {goal.title.rstrip('.')}"
            yield _write_item(SCENE_MINUTES, title, goal.hint, screen, f"optional {_write_solution(scene, goal)}")


def _write_solution(scene: Scene, goal: Goal) -> str:
    """Return the URL of a goal's solution, with a `steps=` flag if it stops at any steps before its result."""
    first, *others = [*goal.solution_steps, "last"]
    url = _url(scene, goal.solution, step=first)
    return f"steps={','.join(others)} {url}" if others else url


def _write_slide(section: Section) -> str:
    """Put a section's block quote on the screen, or else its first paragraph."""
    paragraphs = _list_paragraphs(section.blocks) or [""]
    shown = next((paragraph for paragraph in paragraphs if paragraph.startswith(">")), paragraphs[0])
    screen = re.sub("^> ?", "", shown, flags=re.MULTILINE)[:MAX_SCREEN_CHARACTERS]
    return _write_item(SCENE_MINUTES, section.title, _to_notes(section.blocks), screen)


def _write_item(minutes: int, title: str, notes: str, screen: str, target: str = "") -> str:
    directive = f"<!-- {minutes} min {target}".rstrip() + " -->"
    note_lines = [note for note in notes.splitlines() if note]
    lines = [f"## {title}", directive, *screen.splitlines()]
    if note_lines:
        lines += ["", "Note:", *note_lines]
    return "\n".join(lines)


def _url(scene: Scene, changes: Mapping[str, Any] | None = None, /, **fields: str) -> str:
    """Return the URL of a scene's run, with `changes` to its settings, and with view `fields` such as `step`."""
    settings = replace(scene.params, **(changes or {}))
    query = params.to_query(settings) | fields
    if query.get("step") == "1":
        del query["step"]
    return build_url(f"/{scene.scenario.slug}", query)


def _linked_steps(blocks: Sequence[Block], scene: Scene) -> list[str]:
    """Return the steps of the scene's run that the text links to."""
    addresses = (Address.parse(url) for block in blocks for url in block.links)
    return [address.query["step"] for address in addresses if _is_run_of(address, scene) and "step" in address.query]


def _is_run_of(address: Address, scene: Scene) -> bool:
    return address.path == f"/{scene.scenario.slug}" and scene.scenario.parse(address.settings) == scene.params


def _list_paragraphs(blocks: Iterable[Block]) -> list[str]:
    """Return the Markdown of each block of prose that has no code in it, without its links."""
    return [LINK.sub(r"\1", block.source).strip() for block in blocks if block.kind == "prose" and not block.code_lines]


def _to_notes(blocks: Sequence[Block]) -> str:
    """Return a section as plain text. Code is fenced, so that the plan can't take it for a heading or a directive."""
    notes = []
    for block in blocks:
        if block.is_directive("question", "crash-here"):
            notes.append(AFTER_THE_VOTE)
        elif block.kind == "code":
            notes.append(block.source.rstrip())
        elif block.code_lines:
            notes += [LONG_FENCE, block.source.rstrip(), LONG_FENCE]
        elif block.kind == "prose":
            notes += map(_to_note_line, block.source.splitlines())
    return "\n".join(notes)


def _to_note_line(line: str) -> str:
    """Return a line as plain text, without the sentences about controls that the projector doesn't have."""
    plain = MARKDOWN_MARKS.sub("", LINK.sub(r"\1", line))
    if plain.startswith("|"):  # A table's row, or the rule below its heading.
        plain = "; ".join(cell.strip() for cell in plain.split("|") if cell.strip(" -:"))
    sentences = SPACE_BETWEEN_SENTENCES.split(plain)
    return " ".join(sentence for sentence in sentences if not PAGE_CONTROLS.search(sentence))
