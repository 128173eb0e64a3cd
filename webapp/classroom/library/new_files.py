"""What an upload or a command asks and says about a plan's file, before the preview has shown it."""

from lessons.authoring.params import truncate
from webapp.classroom.library.editing import preview
from webapp.classroom.limits import MAX_CHARACTERS
from webapp.classroom.slides.dialects import DECK_MARKER, PLAN_MARKER, VERTICAL_SEPARATOR
from webapp.classroom.slides.plan_lines import read_lines
from webapp.classroom.slides.plan_syntax import add_format, read_outline
from webapp.http.urls import root

MARKERS = {"dashes": DECK_MARKER, "headings": PLAN_MARKER}
"""The first line that answers `ask_what_starts_a_slide`, by the answer's name."""


def ask_what_starts_a_slide(text: str) -> str:
    """Return a question if the file may be a reveal.js deck whose notes end elsewhere, or an empty string."""
    if not (number := read_outline(text[:MAX_CHARACTERS], root()).doubtful_line):
        return ""
    line = next(line.text.strip() for line in read_lines(text) if line.number == number)
    if VERTICAL_SEPARATOR.fullmatch(line):
        doubt = f'has "{truncate(line)}" below "Note:", where reveal.js would end the note and start a slide'
    else:
        doubt = 'would start a slide below "Note:", but it may be private'
    return f"Line {number} {doubt}. Do only dashes start slides in this file?"


def keep_heading_slides(text: str) -> str:
    """Return an uploaded deck whose headings go on starting slides once its author has typed a separator."""
    formatted = add_format(text, root())
    return formatted if len(formatted) <= MAX_CHARACTERS else text


def require_answer(text: str, path: str) -> None:
    """Raise ValueError, with the line to add for each answer, if there is a question about a command's file."""
    if question := ask_what_starts_a_slide(text):
        raise ValueError(
            f"{path}: {question}\n"
            f"If so, as in reveal.js, add this as its first line: {DECK_MARKER}\n"
            f"If not, and headings also end its notes, add:       {PLAN_MARKER}"
        )


def describe_omissions(text: str, *plan_names: str) -> str:
    """Return the preview's list of what a plan leaves out as lines of text, or an empty string."""
    lines = []
    for message, (first, *others) in preview.list_omissions(text, *plan_names).items():
        also = f" Also {', '.join(map(str, others))}." if others else ""
        lines.append(f"  Line {first} {message}.{also}\n")
    return "".join(["Left out, or shown differently:\n", *lines]) if lines else ""
