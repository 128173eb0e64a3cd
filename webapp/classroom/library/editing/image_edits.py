"""Put an uploaded image into a plan's text: in place of a missing one with its name, or else at the cursor."""

import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from html import escape
from itertools import islice
from urllib.parse import unquote

from markupsafe import Markup

from webapp.classroom.library.deck_files import normalize_path
from webapp.classroom.library.editing.slide_edits import Change, Draft, Edit, EditError, NewSlide, Offer, add_slide
from webapp.classroom.library.images import image_lookup
from webapp.classroom.plans import locations
from webapp.classroom.slides.page_ranges import PageBlock
from webapp.classroom.slides.plan_blocks import Block, Image

MAX_TRIES = 12  # Each one reads the whole plan.
OFFER_NOTES = ("The image is on the slide, where the class will see it.", "Move it to the notes")
OFFER_BELOW = ("The image is above the question, so the class sees it during the vote.", "Show it after the results")
ADDED = "Image added. Type what it shows, as its alt text."
AFTER_RESULTS = "Image added below the question, so it appears after the results."
WITH_WORK = "Image added below the question, so it appears when the work starts."
AS_NOTE = "Image added below the question, which makes it a note at this address. Only you see it."
BEFORE_PATH = r"""(?:\]\( *<?|src *= *["']?|url\(["']?|(?:\]|image): *["'<]?|background(?:-image)?=["'])"""


def fill_in_missing(draft: Draft, offset: int, file_name: str, path: str, *plan_names: str) -> Edit | None:
    """Return the edit that gives `path` to the missing image with this file name, or None if there is none.

    If several paths end in the name, the cursor at `offset` must be on the line of one. Raises EditError otherwise.
    """
    namesakes: dict[str, list[Image]] = {}
    for image in (image for slide in draft.slides for image in slide.images):
        if (old_path := normalize_path(image.source)) and posixpath.basename(old_path) == normalize_path(file_name):
            namesakes.setdefault(old_path, []).append(image)
    found = image_lookup.find(set(namesakes), *plan_names) if namesakes else {}
    missing = chosen = [old_path for old_path in namesakes if old_path not in found]
    if len(missing) > 1:
        line_number = draft.find_line(offset)
        chosen = [old for old in missing if any(image.line_number == line_number for image in namesakes[old])]
        if len(chosen) != 1:
            places = " or ".join(f"{old} (line {namesakes[old][0].line_number})" for old in missing[:5])
            raise EditError(f"It could be {places}. Put the cursor on the right one's line, and add it again")
    changes = _replace_sources(draft, {image.source for image in namesakes[chosen[0]]}, path) if chosen else ()
    return Edit(changes, message=f"Added the missing {file_name}.") if changes else None


def _replace_sources(draft: Draft, sources: set[str], path: str) -> tuple[Change, ...]:
    spellings = {spelling for source in sources for spelling in (source, unquote(source), escape(source))}
    pattern = rf"""{BEFORE_PATH}({"|".join(map(re.escape, spellings))})(?![^\s)>"'])"""
    code = {line.number for slide in draft.slides for line in slide.screen + slide.notes if line.is_code}
    matches = [match for match in re.finditer(pattern, draft.text) if draft.find_line(match.start()) not in code]
    return tuple(Change(*match.span(1), path) for match in reversed(matches))


def add_image(draft: Draft, offset: int, file_name: str, path: str) -> Edit:
    """Return the edit that shows an image on the slide at `offset`, as near to it as possible. Raises EditError.

    It goes outside the slide's notes, and above its question unless the cursor is in text that waits.
    If that moves it, the edit offers the cursor's place.
    """
    alt = " ".join(re.findall(r"[^\s!-/:-@[-`{-~]+", posixpath.splitext(file_name)[0])) or "image"
    markdown = f"![{alt}]({path})"
    line_number = draft.find_line(max(offset - 1, 0))  # From the start of a line, an image goes above that line.
    index = draft.find_slide(line_number)
    if draft.is_hidden(line_number):
        change = draft.insert_paragraph(line_number, markdown)
        if draft.after(change).contents != draft.contents:
            raise EditError("It would bring a hidden slide into view. Put the cursor in that slide's text")
        return Edit((change,), alt, "Image added to a hidden slide.")
    if isinstance(draft.slides[index], PageBlock):  # A page fills its slide, so the image gets the next one.
        return add_slide(draft, index, NewSlide(markdown, alt))
    slide = draft.slides[index]
    below_message = _describe_wait(slide)
    is_in_answer = _is_in_answer(slide, draft.find_line(offset))
    goes_above = bool(slide.questions and below_message and not is_in_answer)
    places = _list_places(draft, index, line_number, goes_above)
    at_cursor = None  # The change that the cursor asked for, and the texts of the offer to make it.
    for place in islice(
        dict.fromkeys(each for each in places if not is_in_answer or each >= slide.asked_at), MAX_TRIES
    ):
        change = draft.insert_paragraph(place, markdown)
        changed = draft.after(change)
        if not _adds_only_an_image(draft, changed, index):
            continue
        message = below_message if below_message and place >= slide.asked_at else ADDED
        if changed.contents[index].notes != draft.contents[index].notes:
            at_cursor = at_cursor or (change, OFFER_NOTES)
        elif goes_above and place >= slide.asked_at:
            if not slide.directive.url:  # An item with an address shows none of its text during the vote.
                at_cursor = at_cursor or (change, OFFER_BELOW)
        elif at_cursor and message != AS_NOTE:  # On a phone, a second message would cover the offer.
            asked, texts = at_cursor
            return Edit((change,), alt, offer=Offer(*texts, change.then_instead(asked, draft.text)))
        else:
            return Edit((change,), alt, message)
    raise EditError(f"The slide at line {line_number} has no place for it. Put the cursor in a slide's text")


def _describe_wait(slide: Block) -> str:
    """Return what to say of an image below a slide's question, or nothing if it shows there as it does above."""
    if not slide.has_question:
        return ""
    if not slide.directive.url:
        return AFTER_RESULTS
    if "work" in slide.directive.flags:
        return WITH_WORK
    with suppress(locations.InvalidLocationError):
        if not locations.resolve(slide.directive.url).step:
            return AS_NOTE
    return ""


def _is_in_answer(slide: Block, line_number: int) -> bool:
    """Return whether a line is below a question, and in or below text that waits."""
    waiting = (line for line in slide.screen if line.pauses or (line.number > slide.asked_at and line.text.strip()))
    return 0 < slide.asked_at <= line_number and any(line.number <= line_number for line in waiting)


def _list_places(draft: Draft, index: int, line_number: int, goes_above: bool) -> Iterator[int]:
    """Yield the lines of a slide that an image could follow, best first."""
    slide = draft.slides[index]
    first = max(slide.line_number, slide.directive_line_number)
    lines = range(first, draft.find_last_line(index) + 1)
    line_number = max(line_number, first)
    yield line_number
    if goes_above and line_number >= slide.asked_at:
        yield slide.asked_at - 1
    code = {line.number for line in slide.screen + slide.notes if line.is_code}
    text = sorted({line.number for line in slide.screen if line.text.strip() and line.number in lines})
    # These are the ends of paragraphs, tables and code blocks.
    ends = [number for number in text if number + 1 not in code and number + 1 not in text]
    yield from [number for number in ends if number > line_number][:2]
    yield from [number for number in reversed(ends) if number < line_number][:2]
    yield from lines


def _adds_only_an_image(before: Draft, after: Draft, index: int) -> bool:
    if not before.differs_only_at(after, index):
        return False
    old, new = before.slides[index], after.slides[index]
    return _describe(old) == _describe(new) and len(new.images) == len(old.images) + 1


def _describe(slide: Block) -> tuple[object, ...]:
    """Return what an image must leave as it is. One that splits a table or a code block changes the text."""
    options = [question.options for question in slide.questions]
    return slide.title, slide.directive, options, "".join(Markup(slide.html).striptags().split())
