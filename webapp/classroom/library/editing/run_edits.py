"""Add a run to a plan's text: one from the editor's list, or the one at a pasted address."""

from dataclasses import dataclass, replace
from functools import cache

from markupsafe import Markup

from webapp.classroom.library import plan_library
from webapp.classroom.library.editing import slide_edits
from webapp.classroom.library.editing.slide_edits import Change, Draft, Edit, EditError, NewSlide, Offer
from webapp.classroom.limits import MAX_TEXT_BESIDE_RUN
from webapp.classroom.plans import locations
from webapp.classroom.plans.locations import InvalidLocationError, Location
from webapp.classroom.slides.plan_directives import PAGE_MINUTES, Directive
from webapp.classroom.slides.plan_syntax import split_blocks


@dataclass(frozen=True)
class ListedRun:
    """A run from a chapter's plan. `slide` is its text for another plan, with its notes."""

    title: str
    summary: str
    directive: Directive
    slide: NewSlide


@cache
def list_runs() -> dict[str, dict[str, ListedRun]]:
    """Return the runs that each chapter's plan plays, by the chapter's title and then by a name for the run."""
    chapters: dict[str, dict[str, ListedRun]] = {}
    for slug, text in plan_library.read_chapter_plans().items():
        opening, blocks = split_blocks(text)
        runs = chapters[opening.title] = {}
        for block in blocks:
            directive = block.directive
            if directive.url and not {"work", "optional"}.intersection(directive.flags):
                screen = f"## {block.heading}\n{directive}\n{block.screen_text}".strip()
                slide = NewSlide(f"{screen}\n\nNote:\n{block.notes_text}" if block.notes_text else screen)
                summary = Markup(block.html.partition("</p>")[0]).striptags()
                runs[f"{slug}-{len(runs) + 1}"] = ListedRun(block.title, summary, directive, slide)
    return chapters


def add_run(draft: Draft, index: int, run: str) -> Edit:
    """Return the edit that adds a run after a slide, by its name in the list or its address. Raises EditError."""
    for runs in list_runs().values():
        if run in runs:
            return slide_edits.add_slide(draft, index, runs[run].slide)
    try:
        location = locations.resolve(run.strip())
    except InvalidLocationError as error:
        raise EditError(str(error)) from error
    edit = slide_edits.add_slide(draft, index, _write_slide(location))
    return _offer_step(edit, location)


def convert_address(draft: Draft, offset: int, address: str) -> Edit:
    """Return the edit that makes a run of an address that was just pasted at `offset`, on a line of its own.

    The run joins the slide there if that has room for it, and otherwise follows it. In a directive, the address only
    loses its host and its step. Anywhere else, or if it isn't a run's, the edit is empty. Raises EditError.
    """
    try:
        location = locations.resolve(address)
    except InvalidLocationError:
        return Edit()
    if not draft.text.startswith(address, offset):
        return Edit()
    line_number = draft.find_line(offset)
    index = draft.find_slide(line_number)
    slide = draft.slides[index]
    removal = Change(offset, offset + len(address), "")
    if line_number == slide.directive_line_number:
        return _offer_step(Edit((replace(removal, text=location.url),)), location)
    is_code = any(line.is_code and line.number == line_number for line in slide.screen + slide.notes)
    if is_code or draft.lines[line_number - 1].strip() != address:
        return Edit()

    without = draft.after(removal)
    in_place = replace(removal, text=str(Directive(PAGE_MINUTES, url=location.url)))
    if _joins_slide(without, draft.after(in_place), line_number):
        return _offer_step(Edit((in_place,)), location)
    [addition] = slide_edits.add_slide(without, without.find_slide(line_number), _write_slide(location)).changes
    move = Change(offset, offset, address).then_instead(addition, without.text)
    return _offer_step(Edit((move,)), location)


def _write_slide(location: Location) -> NewSlide:
    title = location.run.scenario.title if location.run else location.title
    return NewSlide(f"## {title}\n{Directive(PAGE_MINUTES, url=location.url)}")


def _joins_slide(before: Draft, after: Draft, line_number: int) -> bool:
    """Return whether a directive on a line gives a run to a slide with room for it, or is a new slide by itself."""
    index = after.find_slide(line_number)
    slide = after.slides[index]
    if slide.directive_line_number != line_number or slide.mistakes:
        return False
    others = after.contents[:index] + after.contents[index + 1 :]
    has_room = len(Markup(slide.html).striptags()) <= MAX_TEXT_BESIDE_RUN and not slide.images
    is_same_slide = index == before.find_slide(line_number) and before.differs_only_at(after, index)
    # A run would show all that the slide's pauses hold back.
    return others == before.contents or (has_room and is_same_slide and not before.slides[index].pauses)


def _offer_step(edit: Edit, location: Location) -> Edit:
    """Return an edit that offers to put back the step that its address had."""
    if location.step <= 1:
        return edit
    [change] = edit.changes
    start = change.start + change.text.rindex(location.url)
    step = "its last step" if location.step == location.stops[-1] else f"step {location.step}"
    restoration = Change(start, start + len(location.url), location.url_at(location.step))
    return replace(edit, offer=Offer("The run will play from its start.", f"Open it at {step} instead", restoration))
