"""The preview's Delete, for a run, a question or a slide. A page of a PDF is left out instead: see `page_edits`."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from webapp.classroom.library.editing import page_edits
from webapp.classroom.library.editing.slide_edits import Change, Draft, Edit, EditError
from webapp.classroom.library.editing.undoable_edits import UNSAFE, rewrite
from webapp.classroom.slides.dialects import DECK_MARKER, PLAN_MARKER
from webapp.classroom.slides.page_ranges import PageBlock
from webapp.classroom.slides.pdf_stops import find_question
from webapp.classroom.slides.plan_blocks import Block
from webapp.classroom.slides.plan_lines import read_lines
from webapp.classroom.slides.plan_syntax import find_place_for_format


def delete(draft: Draft, index: int) -> Edit:
    """Return the edit that deletes the slide at `index`, or only its question if it's a page. Raises EditError."""
    slide, expected = draft.slides[index], list(draft.slides)
    if not index:
        raise EditError("The opening screen can't be deleted")
    if not isinstance(slide, PageBlock):
        del expected[index]
        message = f"“{slide.title}” is deleted." if slide.title else "The slide is deleted."
        return _choose(draft, index, list(_list_slide_cuts(draft, index)), expected, message)
    if slide.questions:
        expected[index] = replace(slide, questions=slide.questions[:-1])
        change = _cut_question(draft, index)
    elif slide.directive.question:
        expected[index] = replace(slide, directive=replace(slide.directive, question=""))
        number = slide.directive_line_number
        change = draft.replace_lines(number, number, str(expected[index].directive))
    else:
        raise EditError(f"Page {slide.number} has no question to delete")
    return _choose(draft, index, [change], expected, f"The question on page {slide.number} is deleted.")


def _choose(draft: Draft, index: int, changes: list[Change], expected: list[Block], message: str) -> Edit:
    """Return the edit for the first change that leaves the expected slides. It also joins a split range."""
    for change in draft.keeping_headings(changes):
        try:
            edit = rewrite(draft, change.apply(draft.text), expected, message)
        except EditError:
            continue
        if draft.pdfs:
            with suppress(EditError):  # The ranges can also stay apart.
                return rewrite(draft, page_edits.join_ranges(draft.after(change), index - 1), expected, message)
        return edit
    raise EditError(UNSAFE)


def _list_slide_cuts(draft: Draft, index: int) -> Iterator[Change]:
    """Yield ways to delete a slide's lines, starting with the one that deletes the least."""
    slide, last = draft.slides[index], draft.find_last_line(index)
    # A deck's first slide starts with the lines that make it a deck.
    has_marker = draft.lines[0].strip() in (DECK_MARKER, PLAN_MARKER)
    first = max(slide.line_number, find_place_for_format(draft.text) + 1, 2 if has_marker else 1)
    # A slide that shows nothing may follow, such as one that names another file. The preview has no card for it.
    own = [line.number for line in slide.screen + slide.notes if line.number <= last]
    below = range(max([first, *own]), last)
    before_dashes = next((number for number in below if draft.lines[number].lstrip().startswith("---")), last)
    for end in sorted({before_dashes, last}):
        yield draft.replace_lines(first, end, "")
        yield draft.replace_lines(first, end, "---\n")  # The next slide may rely on this one's separator.


def _cut_question(draft: Draft, index: int) -> Change:
    page = draft.slides[index]
    lines = find_question(page, read_lines(draft.text), page.line_number, draft.find_last_line(index) + 1)
    return draft.replace_lines(lines[0], lines[-1], "")
