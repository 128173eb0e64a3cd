"""Rewrite a plan's ranges for a new version of its PDF, once the instructor has answered for every page in doubt.

A new page is shown only if it surely matches a page that was shown, or if an answer shows it. Leaving out always wins.
"""

import re
from collections import Counter
from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass, replace
from itertools import pairwise

from webapp.classroom.slides import page_matching, pdf_stops
from webapp.classroom.slides.page_matching import Match
from webapp.classroom.slides.page_ranges import Page, PageRange, read_range
from webapp.classroom.slides.pdf_stops import Stop, join
from webapp.classroom.slides.plan_directives import Directive
from webapp.classroom.slides.plan_notes import NOTES
from webapp.classroom.slides.plan_syntax import split_blocks

GONE = 0
UNSAFE = (
    "That would also change another slide. Cancel, and first move what you added to the gone pages, "
    "or fix any mistakes that the preview lists"
)


class AnswerError(ValueError):
    """The answers can't be used. The message says why, and `field` names the part of `Answers` to change."""

    def __init__(self, field: str, message: str) -> None:
        super().__init__(message)
        self.field = field


@dataclass(frozen=True)
class Answers:
    """`places` has the new number of each old page that was asked about, or GONE. The sets have new pages' numbers."""

    places: Mapping[int, int]
    show: Set[int]
    leave_out: Set[int]


class Replacement:
    """A plan's text, its ranges of one PDF, and that PDF's two versions. Raises `pdf_stops.RangeError`.

    `old` is empty if that version is missing. `asked` has the old pages that are `left_out` or have additions, which
    need a place. `settled` has the new pages that need no answer.
    """

    def __init__(self, text: str, ranges: Sequence[PageRange], old: Sequence[Page], new: Sequence[Page]) -> None:
        self.text, self.old, self.new = text, old, new
        numbers = range(1, len(old or new) + 1)
        self._head, self._stops, self._tail = pdf_stops.read(text, ranges, len(numbers))
        self.left_out = set(numbers) - {stop.number for stop in self._stops}
        self.asked = self.left_out | {stop.number for stop in self._stops if stop.has_additions}
        self.matches = page_matching.match(old, new, self.left_out) if old else {n: Match(n) for n in numbers}
        unchecked = {stop.number for stop in self._stops if stop.needs_check}
        self.may_leave_out = bool(self.left_out or unchecked)
        self.sure = {n: match.number for n, match in self.matches.items() if match.is_sure and n not in unchecked}
        self.settled = {self.sure[number] for number in self.sure.keys() - self.asked}

    def write(self, source: str, answers: Answers) -> str:
        """Return the plan's text with the pages of the new PDF, whose path is `source`. Raises AnswerError."""
        shown = self._decide(answers)
        places = self._locate(answers.places)
        stops = [replace(stop, needs_check=False) for stop in self._stops]
        was_in_order = all(first.number < second.number for first, second in pairwise(stops))
        start = Stop(0)  # It collects what was added to gone pages that have no page before them.
        kept = [start]
        for stop, following in pairwise([*stops, Stop(0)]):
            if places.get(stop.number) in shown:
                kept.append(replace(stop, number=places[stop.number]))
                continue
            if stop.directive and following.directive == stop.shared:  # It has the minutes of its whole range.
                following.directive = replace(stop.directive, question="")
                stop.directive = replace(stop.directive, minutes=0)
            _hand_over(stop, kept[-1])
        placed = _sort(kept[1:]) if was_in_order else kept[1:]
        for number in sorted(shown - {stop.number for stop in placed}):
            pdf_stops.insert(placed, number)
        _hand_over(replace(start, after=[]), placed[0])
        text = pdf_stops.write(join(self._head, start.after), placed, self._tail, source)
        if _take_stock(self.text) - _take_stock(text):
            raise AnswerError("places", UNSAFE)
        return text

    def _decide(self, answers: Answers) -> set[int]:
        """Return the new pages to show."""
        places, numbers = answers.places, set(range(1, len(self.new) + 1))
        if missing := self.asked - places.keys():
            raise AnswerError("places", f"Say what became of page {min(missing)}")
        if extra := places.keys() - self.asked:
            raise AnswerError("places", f"Page {min(extra)} needs no answer, because it isn't left out or added to")
        placed = set(places.values()) - {GONE}
        for field, named in (("places", placed), ("show", answers.show), ("leave_out", answers.leave_out)):
            if unknown := named - numbers:
                raise AnswerError(field, f"The new PDF has no page {min(unknown)}")
        hidden = {places[number] for number in self.left_out}.union(answers.leave_out) - {GONE}
        if old := min((number for number in self.asked - self.left_out if places[number] in hidden), default=0):
            message = f"New page {places[old]} can't be left out and also have your additions to old page {old}"
            raise AnswerError("places", message)
        shown = self.settled.union(placed, answers.show) - hidden
        if missing := numbers - shown - hidden:
            raise AnswerError("show", f"Choose Show or Leave out for new page {min(missing)}")
        if not shown:
            raise AnswerError("show", "The plan must show at least one page of the PDF")
        return shown

    def _locate(self, answered: Mapping[int, int]) -> dict[int, int]:
        """Return the old pages' new numbers. A guess counts only if it lies between the pages that are known."""
        known = {old: new for old, new in (self.sure | dict(answered)).items() if new != GONE}
        places = dict(known)
        previous = 0
        for old, (guess, _) in sorted(self.matches.items()):
            following = known.get(min((other for other in known if other > old), default=0), len(self.new) + 1)
            if old not in answered and previous < guess < following and guess not in places.values():
                places[old] = guess
            previous = places.get(old, previous)
        return places


def _sort(stops: list[Stop]) -> list[Stop]:
    """Return the stops in the new PDF's order. Pages that have become one page share it."""
    placed: list[Stop] = []
    for stop in sorted(stops, key=lambda stop: stop.number):
        if not placed or placed[-1].number != stop.number:
            placed.append(stop)
        elif stop.has_question and not placed[-1].has_question:  # The page has room for this question.
            placed[-1], other = replace(stop, after=join(placed[-1].after, stop.after)), placed[-1]
            _hand_over(replace(other, after=[]), placed[-1])
        else:
            _hand_over(stop, placed[-1])
    return placed


def _hand_over(stop: Stop, heir: Stop) -> None:
    """Give a page's notes to another. Its question becomes a slide, which follows the other's slides, as its own do."""
    heir.above = join(heir.above, stop.above)
    notes = stop.notes
    if notes and heir.notes and NOTES.match(heir.notes[0]) and (label := NOTES.match(notes[0])):
        notes = [label[1].strip(), *notes[1:]]  # A second "Note:" would be part of the notes.
    heir.below, heir.notes = join(heir.below, notes), join(heir.notes, notes)
    if stop.has_question:
        heir.after = join(heir.after, ["---", *join([str(stop.directive or "")], stop.question)])
    elif stop.directive and stop.directive.minutes:
        directive = heir.directive or Directive(minutes=0)
        heir.directive = replace(directive, minutes=directive.minutes + stop.directive.minutes)
    heir.after = join(heir.after, stop.after)


def _take_stock(text: str) -> Counter[tuple[str, str]]:
    """Return what a replacement must keep, wherever it goes: the slides' words, the notes, runs and questions."""
    opening, blocks = split_blocks(text)
    stock = Counter[tuple[str, str]]()
    for block in (opening, *blocks):
        screen = " ".join([block.heading, *(line.text for line in block.screen if not read_range(line))])
        stock.update(("opening" if block is opening else "slide", word) for word in screen.split())
        stock.update(("note", word) for word in re.findall(r"\w+", block.notes_text))
        stock.update(("question", "\n".join([each.prompt, *each.options])) for each in block.questions)
        stock.update(("directive", name) for name in (block.directive.url, block.directive.question) if name)
    return stock
