"""Work out the edits that the plan editor's buttons make. Offsets count the characters of the plan's text.

No rule of a plan's syntax is repeated here. An edit is tried, the plan is read again, and the edit is used only if it
had the intended effect and left every other slide as it was.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate
from textwrap import indent
from typing import NamedTuple

from webapp.classroom.limits import MAX_CHARACTERS, MAX_SLIDES
from webapp.classroom.slides.page_ranges import PageBlock, Pdfs, expand
from webapp.classroom.slides.plan_blocks import Block
from webapp.classroom.slides.plan_directives import Directive
from webapp.classroom.slides.plan_syntax import HEADINGS_FORMAT, find_place_for_format, read_outline
from webapp.http.urls import root


class EditError(ValueError):
    """An edit can't be made. The message tells the author why."""


@dataclass(frozen=True)
class Change:
    """Replaces the characters from `start` up to `end` with `text`. The cursor goes before the text's `rest`."""

    start: int
    end: int
    text: str
    rest: str = ""

    def apply(self, plan: str) -> str:
        return plan[: self.start] + self.text + plan[self.end :]

    def then_instead(self, other: "Change", plan: str) -> "Change":
        """Return the change that turns this one's result into the result of `other`."""
        start, end = min(self.start, other.start), max(self.end, other.end)
        growth = len(self.text) - (self.end - self.start)
        return Change(start, end + growth, plan[start : other.start] + other.text + plan[other.end : end])


@dataclass(frozen=True)
class Offer:
    """A button that makes another `change` after an edit, and the `message` beside it."""

    message: str
    label: str
    change: Change


@dataclass(frozen=True)
class Edit:
    """Changes to make, last place first. `placeholder` is the text in the last one that the author will type over."""

    changes: tuple[Change, ...] = ()
    placeholder: str = ""
    message: str = ""
    offer: Offer | None = None


class NewSlide(NamedTuple):
    text: str
    placeholder: str = ""


class Content(NamedTuple):
    """What a slide says and does, wherever its lines are."""

    heading: str
    directive: Directive
    screen: list[str]
    notes: list[str]
    questions: list[tuple[str, list[str]]]

    @classmethod
    def of(cls, slide: Block) -> "Content":
        questions = [(question.prompt, question.options) for question in slide.questions]
        return cls(slide.heading, slide.directive, slide.screen_text.split(), slide.notes_text.split(), questions)


NOTE_PLACEHOLDER = "Only you see this."
QUESTION = NewSlide("? Your question\n- An option\n- [x] The right option\n- Another option", "Your question")
TEMPLATES = {
    "question": NewSlide(f"## A question\n<!-- 2 min -->\n{QUESTION.text}", QUESTION.placeholder),
    "slide": NewSlide("## Your title\n<!-- 2 min -->\nText for the projector.\n\nNote: A speaker note.", "Your title"),
}


class Draft:
    """A plan's text and its `slides`. As in the preview, slide 0 is the opening screen. Raises EditError."""

    def __init__(self, text: str, pdfs: Pdfs | None = None) -> None:
        if len(text) > MAX_CHARACTERS:
            raise EditError(f"A plan can have at most {MAX_CHARACTERS:,} characters")
        self.pdfs = pdfs or {}
        outline = expand(read_outline(text, root()), self.pdfs)
        self.text = text
        self.slides = [outline.opening, *outline.blocks]
        self.contents = [Content.of(slide) for slide in self.slides]
        self.lines = text.split("\n")
        self._hidden_starts = [block.line_number for block in outline.hidden]

    @cached_property
    def _line_starts(self) -> list[int]:
        return [0, *accumulate(len(line) + 1 for line in self.lines)]

    def find_line(self, offset: int) -> int:
        """Return the number of the line that has an offset."""
        return self.text.count("\n", 0, offset) + 1

    def find_slide(self, line_number: int) -> int:
        """Return the index of the last slide that starts on or above a line."""
        return max((index for index, slide in enumerate(self.slides) if slide.line_number <= line_number), default=0)

    def find_last_line(self, index: int) -> int:
        """Return the number of a slide's last line."""
        next_start = self.slides[index + 1].line_number if self.slides[index + 1 :] else len(self.lines) + 1
        return (
            min([next_start, *(start for start in self._hidden_starts if start > self.slides[index].line_number)]) - 1
        )

    def skip_explanations(self, index: int) -> int:
        """Return the index of the slide with the text below this slide's question, if there is one, or else `index`."""
        return index + any(slide.is_below_page_question for slide in self.slides[index + 1 : index + 2])

    def is_hidden(self, line_number: int) -> bool:
        """Return whether a line is part of a hidden slide."""
        index = self.find_slide(line_number)
        is_outside = not self.slides[index].line_number <= line_number <= self.find_last_line(index)
        return is_outside and any(start <= line_number for start in self._hidden_starts)

    def insert_paragraph(self, line_number: int, paragraph: str) -> Change:
        """Return the change that puts a paragraph below a line, with a blank line on each side."""
        paragraph = self._indent(paragraph)
        start = len(self.text[: self._line_starts[line_number]].rstrip("\n"))
        rest = self.text[start:]
        if not start:
            return Change(0, 0, f"{paragraph}\n\n")
        ending = "" if rest == "\n" or rest.startswith("\n\n") else "\n"
        return Change(start, start, f"\n\n{paragraph}{ending}")

    def append_paragraph(self, index: int, paragraph: str) -> Change:
        """Return the change that puts a paragraph at the end of a slide. That splits a range of a PDF's pages."""
        slide = self.slides[index]
        if not isinstance(slide, PageBlock) or slide.is_last:
            return self.insert_paragraph(self.find_last_line(index), paragraph)
        start, end = self._line_starts[slide.pages.line_number - 1 : slide.pages.line_number + 1]
        before, rest = map(self._indent, slide.split_range())
        return Change(start, end - 1, f"{before}\n\n{self._indent(paragraph)}\n\n{rest}", rest)

    def replace_lines(self, first: int, last: int, text: str) -> Change:
        """Return the change that replaces the lines from `first` to `last`. An empty text removes them."""
        start, end = self._line_starts[first - 1], min(self._line_starts[last], len(self.text))
        return Change(start, end, text and f"{self._indent(text)}\n")

    def keeping_headings(self, changes: list[Change]) -> Iterable[Change]:
        """Yield some changes, and then each with the setting that keeps a deck's headings as slides beside "---"."""
        yield from changes
        if number := find_place_for_format(self.text):
            start = self._line_starts[number - 1]
            for change in changes:
                between = self.text[start : change.start]
                yield Change(start, change.end, f"{self._indent(HEADINGS_FORMAT)}\n{between}{change.text}", change.rest)

    def _indent(self, text: str) -> str:
        margins = (line.removesuffix(line.lstrip(" \t")) for line in self.lines if line.strip())
        return indent(text, min(margins, default=""))

    def differs_only_at(self, other: "Draft", index: int) -> bool:
        """Return whether another draft has the same slides, except perhaps for one."""
        ours, theirs = self.contents, other.contents
        return len(ours) == len(theirs) and ours[:index] + ours[index + 1 :] == theirs[:index] + theirs[index + 1 :]

    def after(self, change: Change) -> "Draft":
        return Draft(change.apply(self.text), self.pdfs)


def add_slide(draft: Draft, index: int, slide: NewSlide) -> Edit:
    """Return the edit that adds a slide after the one at `index`. Raises EditError."""
    if len(draft.slides) > MAX_SLIDES:
        raise EditError(f"A plan can have at most {MAX_SLIDES} slides")
    for change in draft.keeping_headings(list(_list_slide_changes(draft, index, slide.text))):
        if _adds_only_a_slide(draft, draft.after(change), index, slide.text):
            return Edit((change,), slide.placeholder)
    raise EditError(
        f"A slide added below line {draft.find_last_line(index)} would be hidden, or would change the slides around "
        'it. Fix any mistakes that the preview lists, or type it below a line of "---"'
    )


def add_page_question(draft: Draft, index: int) -> Edit:
    """Return the edit that asks a question on the page at `index`, above its notes. Raises EditError."""
    page = draft.slides[index]
    if not isinstance(page, PageBlock) or page.has_question:
        raise EditError("Only a page of a PDF that has no question can get one. Put this one on a slide of its own")
    if page.is_last:  # A list below the range would become more options, unless dashes come between them.
        texts = (QUESTION.text, f"{QUESTION.text}\n\n---")
        changes = [draft.insert_paragraph(page.pages.line_number, text) for text in texts]
    else:
        changes = [draft.append_paragraph(index, QUESTION.text)]
    expected = draft.contents[index]._replace(questions=Draft(QUESTION.text).contents[0].questions)
    for change in draft.keeping_headings(changes):
        changed = draft.after(change)
        if draft.differs_only_at(changed, index) and changed.contents[index] == expected:
            return Edit((change,), QUESTION.placeholder)
    raise EditError(f'Type this page\'s question after "?", below line {page.pages.line_number}')


def add_note(draft: Draft, index: int) -> Edit:
    """Return the edit that starts the notes of the slide at `index`. Raises EditError."""
    changes = [draft.append_paragraph(index, f"Note: {NOTE_PLACEHOLDER}{ending}") for ending in ("", "\n\n---")]
    for change in draft.keeping_headings(changes):
        changed = draft.after(change)
        expected = draft.contents[index]._replace(notes=NOTE_PLACEHOLDER.split())
        if draft.differs_only_at(changed, index) and changed.contents[index] == expected:
            return Edit((change,), NOTE_PLACEHOLDER)
    raise EditError(f'Type this slide\'s notes after "Note:", below line {draft.find_last_line(index)}')


def _list_slide_changes(draft: Draft, index: int, text: str) -> Iterable[Change]:
    if not draft.slides[index].is_in_deck:
        yield draft.append_paragraph(index, text)
    yield draft.append_paragraph(index, f"---\n\n{text}")
    yield draft.append_paragraph(index, f"---\n\n{text}\n\n---")  # A range needs no dashes above it until now.


def _adds_only_a_slide(before: Draft, after: Draft, index: int, text: str) -> bool:
    front_matter = "---\nmarp: true\n---\n" if before.slides[index].is_in_deck else ""
    alone = Draft(f"{front_matter}# Title\n\n---\n\n{text}")
    return after.contents == [*before.contents[: index + 1], *alone.contents[1:], *before.contents[index + 1 :]]
