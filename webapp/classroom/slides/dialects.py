"""What differs between an ordinary plan and the decks of each slide tool, and how to tell which a file is."""

import re
from dataclasses import dataclass, replace
from enum import Enum, auto
from itertools import pairwise

from webapp.classroom.slides.plan_lines import Line
from webapp.classroom.slides.plan_notes import NOTES
from webapp.classroom.slides.slide_settings import Settings

# As a file's first line, each of these says how to read it.
DECK_MARKER = "<!-- Only --- starts a slide -->"
PLAN_MARKER = "<!-- Headings start slides too -->"
REMARK_SETTING = re.compile(r"(?:class|name|template):\s*[\w, -]+|layout:\s*true\s*")
# The settings in the front matter that tell the tools apart.
MARP_NAMES = {"headingdivider", "paginate"}
SLIDEV_NAMES = {
    "theme",
    "layout",
    "class",
    "background",
    "transition",
    "highlighter",
    "drawings",
    "fonts",
    "info",
    "mdc",
}
REVEAL_NAMES = {"revealoptions", "slideoptions", "separator", "verticalseparator", "highlighttheme", "format"}
REVEAL_THEMES = {"beige", "black", "blood", "league", "moon", "night", "serif", "simple", "sky", "solarized", "white"}


class Kind(Enum):
    """Whether a plan is a deck, and why."""

    PLAN = auto()
    FRONT_MATTER = auto()
    REMARK = auto()
    CHOSEN = auto()


@dataclass(frozen=True)
class Dialect:
    """The rules that a file is read by."""

    separator: re.Pattern[str]  # Starts a slide, which can have settings at its top.
    own_separator: re.Pattern[str] | None = None  # Also starts one, but doesn't end a hidden slide.
    is_deck: bool = True  # Its titles are part of its text, its comments are notes, and it has components and classes.
    has_open_settings: bool = False  # No dashes close a slide's settings, and they can also follow "--".
    pauses_at_dashes: bool = False
    pausing_bullet: re.Pattern[str] | None = None
    keeps_line_breaks: bool = False
    shows_note_lines: bool = False  # The deck's own tool shows a line that starts with "Note:".
    divides_at_headings: bool = False  # As in Quarto, "#" and "##" start a deck's slides, but never end a note.
    divides_only_at_dashes: bool = False  # The deck would otherwise have too many slides.


_DASHES = re.compile(r" {0,3}-{3,4}")
_VERTICAL = r"(?i:-v-|--+ ?v-*)"  # The usual choices for reveal.js's vertical slides, besides "--".
VERTICAL_SEPARATOR = re.compile(f"--|{_VERTICAL}")

PLAN = Dialect(re.compile(r" {0,3}-{3,}"), is_deck=False, pauses_at_dashes=True)
REVEAL = Dialect(_DASHES, own_separator=VERTICAL_SEPARATOR)
SLIDEV = replace(REVEAL, shows_note_lines=True)
REMARK = Dialect(_DASHES, own_separator=re.compile(_VERTICAL), pauses_at_dashes=True)
MARP = Dialect(
    _DASHES,
    own_separator=re.compile(r" {0,3}([-*_])(?:[ \t]*+\1){2,}+"),
    pausing_bullet=re.compile(r"[\s>]*+(?:\*|\d+\))\s"),
    keeps_line_breaks=True,
    shows_note_lines=True,
)


def indent_marker(marker: str, text: str) -> str:
    """Return a marker with the margin that all of a text's lines share, so that the reader still removes it."""
    margins = (line.removesuffix(line.lstrip(" \t")) for line in text.split("\n") if line.strip())
    return min(margins, default="") + marker


def detect(lines: list[Line], front_matter: Settings | None) -> tuple[Kind, Dialect]:
    """Return why a file is a deck, if it is one, and its rules."""
    if _has_remark_notes(lines):
        tool = MARP if front_matter and _find_tool(front_matter) is MARP else REMARK
        kind = Kind.FRONT_MATTER if front_matter else Kind.REMARK
        return kind, replace(tool, has_open_settings=True, pauses_at_dashes=True)
    if front_matter:
        return Kind.FRONT_MATTER, _find_tool(front_matter)
    if lines[0].text.strip() == DECK_MARKER:
        return Kind.CHOSEN, REMARK if _has_remark_settings(lines) else REVEAL
    return Kind.PLAN, PLAN


def is_marp_or_slidev(front_matter: Settings) -> bool:
    return _find_tool(front_matter) in (MARP, SLIDEV)


def _find_tool(front_matter: Settings) -> Dialect:
    values = front_matter.values
    if front_matter.is_on("marp") or MARP_NAMES & values.keys():
        return MARP
    is_reveal = REVEAL_NAMES & values.keys() or values.get("theme") in REVEAL_THEMES
    return SLIDEV if SLIDEV_NAMES & values.keys() and not is_reveal else REVEAL


def _has_remark_settings(lines: list[Line]) -> bool:
    """Return whether a slide starts with a line such as "class: center, middle"."""
    texts = ["---", *(line.text for line in lines if line.text.strip() and not line.is_code)]
    starts = ("---", DECK_MARKER)
    return any(REMARK_SETTING.fullmatch(text) for above, text in pairwise(texts) if above.strip() in starts)


def _has_remark_notes(lines: list[Line]) -> bool:
    """Return whether a line is "???", other than in the notes of an ordinary plan."""
    is_in_notes = False
    for text in (line.text.strip() for line in lines if not line.is_code):
        if text == "???" and not is_in_notes:
            return True
        is_in_notes = bool(NOTES.match(text)) or (is_in_notes and not text.startswith(("---", "# ", "## ")))
    return False
