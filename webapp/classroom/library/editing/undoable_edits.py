"""Make an edit of a plan's whole new text. It's used only if it has exactly the slides that were intended."""

from webapp.classroom.library.editing.slide_edits import Change, Content, Draft, Edit, EditError, Offer
from webapp.classroom.slides.plan_blocks import Block

CONTEXT_CHARACTERS = 20  # Undo is offered only while a change's text is intact, so even a deletion needs some text.
UNDO = "Undo"
UNSAFE = "That would also change another slide. Fix any mistakes that the preview lists, or edit the text instead"


def require_slides(draft: Draft, expected: list[Block]) -> None:
    """Raise EditError unless a draft's slides say and do the same as these."""

    def describe(slide: Block) -> tuple[Content, int, int]:
        return Content.of(slide), sum(len(line.pauses) for line in slide.screen), len(slide.mistakes)

    if list(map(describe, draft.slides)) != list(map(describe, expected)):
        raise EditError(UNSAFE)


def rewrite(draft: Draft, text: str, expected: list[Block], message: str) -> Edit:
    """Return the edit that gives a draft this text, with an Undo. Raises EditError unless its slides are `expected`."""
    require_slides(Draft(text, draft.pdfs), expected)
    old = draft.text
    start = max(_count_shared(old, text) - CONTEXT_CHARACTERS, 0)
    tail = max(_count_shared(old[start:][::-1], text[start:][::-1]) - CONTEXT_CHARACTERS, 0)
    change = Change(start, len(old) - tail, text[start : len(text) - tail])
    undo = Change(start, len(text) - tail, old[start : len(old) - tail])
    return Edit((change,), offer=Offer(message, UNDO, undo))


def _count_shared(first: str, second: str) -> int:
    """Return how many characters two texts have before their first difference."""
    length = min(len(first), len(second))
    return next((index for index in range(length) if first[index] != second[index]), length)
