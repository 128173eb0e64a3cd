"""Everything below a question waits until after its results.

This applies to a finished slide, once `page_ranges` has given the text below a PDF's page a slide of its own.
"""

from dataclasses import replace
from itertools import takewhile

from webapp.classroom.slides import explanations, slide_html
from webapp.classroom.slides.plan_blocks import Block
from webapp.classroom.slides.plan_lines import Line, Omission, without_code
from webapp.classroom.slides.plan_syntax import defines_link

WAITS = "has a listing or a picture below a question, so it waits until after the results. If the vote needs it, {}"
MOVE_ABOVE = WAITS.format("move it above the question")
# A directive's question is at the top of its slide, and a work period shows no text during its vote.
MOVE_EARLIER = WAITS.format("show it on the slide before")
TO_NOTES = (
    "is below a question {}, so it and the text below it are notes. "
    "To show them after the results, give them a slide of their own"
)
IN_NOTES = TO_NOTES.format('at an address with neither a run nor "work"')
NO_ROOM = TO_NOTES.format("whose run has no room for this much text")


def hold_back(block: Block) -> tuple[Block, list[Omission]]:
    """Return a slide with a pause below its question, and the line of anything there that the vote may need."""
    above, below = _split(block)
    if not below or (block.questions and not block.questions[-1].options):  # That is a mistake, so nothing waits.
        return block, []
    # What follows the author's own pause is meant to wait.
    unpaused = takewhile(lambda line: not line.pauses, below)
    numbers = [line.number for line in unpaused if _has_listing_or_picture(line)]
    message = MOVE_ABOVE if block.questions and not block.directive.url else MOVE_EARLIER
    omissions = [Omission(number, message) for number in numbers[:1]]
    if block.questions and not block.directive.url:
        labeled = explanations.label(below, block.questions[-1])
        if not slide_html.is_too_long("\n".join(line.text for line in (*above, Line(0, ""), *labeled))):
            below = labeled
    first, *rest = below
    return replace(block, screen=[*above, Line(first.number, ""), first.with_pause(), *rest]), omissions


def move_to_notes(block: Block, message: str) -> tuple[Block, list[Omission]]:
    """Return an item whose text below its question is in its notes, and the line at which that text starts."""
    above, below = _split(block)
    links = list(filter(defines_link, below))  # These show nothing, and the text above may use them.
    texts = [line for line in below if line.text.strip() and not defines_link(line)]
    if not texts:
        return block, []
    screen = [*above, Line(below[0].number, ""), *links]
    return replace(block, screen=screen, notes=[*below, *block.notes]), [Omission(texts[0].number, message)]


def _split(block: Block) -> tuple[list[Line], list[Line]]:
    """Return the lines of the screen up to its first text below the question, and the rest.

    A definition from another slide goes with the line that first cites it.
    """
    asked_at = block.asked_at
    above: list[Line] = []
    below: list[Line] = []
    for line in block.screen:
        is_below = 0 < asked_at < block.cited_at.get(line.number, line.number)
        (below if is_below and (below or line.text.strip()) else above).append(line)
    return above, below


def _has_listing_or_picture(line: Line) -> bool:
    is_preformatted = "\n~~~" in line.text  # `plan_markup` has made a fenced block of a <pre>.
    return line.is_code or is_preformatted or any(start in without_code(line.text) for start in ("![", "<img "))
