"""Which lines of the list below a question explain it, and so are no part of its options.

An option is a bullet and the lines that it wraps onto, so a paragraph, list or quotation that is nested in it is an
explanation. Once two options have no blank line between them, so are the bullets below a later blank line, unless that
line only sets off an option's paragraph. Lines are options anyway if, without them, the question would lose an "[x]",
or have an empty option or only one.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from webapp.classroom.slides import plan_leaks
from webapp.classroom.slides.plan_lines import OPTION, Line
from webapp.classroom.slides.plan_notes import DECORATED_NOTES

PRIVATE_STARTS = ("<!--", "<aside", "<div", "???", ":::")
COMMENT = re.compile(r"\s*+(?:<!--|%%|[-*+•]\s*+%%.*%%$)")  # The last is an option that is commented out.
BLOCK_START = re.compile(r"\s+(?:>(?!=)|1[.)]\s)")  # In Markdown, neither of these goes on with the line above it.
MARKERS = re.compile(r"\s*[-*+•?]\s*(?:\[[ xX]?\]\s*)?")
NESTING = 2  # As in Markdown, one stray space doesn't nest a bullet.


@dataclass
class Explanation:
    """The indexes of the lines that are `nested` in the options, and of those `below` the blank line that ends them.

    If the question needs such lines as options, they are in neither, and `kept` is the index of the first.
    """

    nested: set[int] = field(default_factory=set)
    below: set[int] = field(default_factory=set)
    kept: int | None = None


@dataclass
class _Bullet:
    """A bullet that isn't nested in another. `start`, `nested` and `paragraph` are indexes of lines."""

    start: int
    nested: list[int] = field(default_factory=list)
    has_blank_line: bool = False
    """Whether there is one anywhere between it and the next bullet."""
    paragraph: int | None = None
    """Where the first paragraph starts, if that comes before any other nested line."""


def find_explanation(lines: list[Line], start: int) -> Explanation:
    """Sort the lines of the list that starts at an index."""
    texts = dict(_read_list(lines, start))
    bullets = _read_bullets(texts)
    options = bullets[: _count_options(bullets)]
    found = Explanation()
    if rest := bullets[len(options) :]:
        found.below = {index for index in texts if index >= rest[0].start}
        if any(plan_leaks.has_mark(texts[index]) for index in found.below):
            options, found = bullets, Explanation(kept=rest[0].start)
    found.nested = {index for option in options for index in option.nested}
    has_mark = any(plan_leaks.has_mark(texts[index]) for index in found.nested)
    has_empty_option = any(option.nested and MARKERS.fullmatch(texts[option.start]) for option in options)
    if found.nested and (has_mark or has_empty_option or len(options) < 2):
        return Explanation(kept=min(found.nested))
    if options and options[-1].paragraph:  # No option follows it, so it's ordinary text below the question.
        found.below = {index for index in texts if index >= options[-1].paragraph}
    return found


def is_wrapped(text: str) -> bool:
    """Return whether a line could go on with the bullet above it."""
    is_private = DECORATED_NOTES.match(text) or text.lstrip().lower().startswith(PRIVATE_STARTS)
    return text[:1].isspace() and not is_private


def _read_bullets(texts: dict[int, str]) -> list[_Bullet]:
    bullets: list[_Bullet] = []
    margin = 0
    for index, text in texts.items():
        indent = len(text) - len(text.lstrip())
        is_bullet = bool(OPTION.fullmatch(text))
        if is_bullet and (not bullets or indent < margin + NESTING):
            margin = margin if bullets else indent
            bullets.append(_Bullet(index))
        elif bullets:
            last = bullets[-1]
            last.has_blank_line |= not text
            if text and not is_bullet and last.has_blank_line and not last.nested:
                last.paragraph = index
            if is_bullet or BLOCK_START.match(text) or last.paragraph or last.nested:
                last.nested.append(index)
    return bullets


def _count_options(bullets: list[_Bullet]) -> int:
    is_tight = False
    for count, bullet in enumerate(bullets, start=1):
        if is_tight and bullet.has_blank_line and not bullet.paragraph:  # A paragraph needs its blank lines.
            return count
        is_tight |= not bullet.has_blank_line
    return len(bullets)


def _read_list(lines: list[Line], start: int) -> Iterator[tuple[int, str]]:
    """Yield the index and text of each line of a list, other than its comments."""
    for index in range(start, len(lines)):
        text = lines[index].text.rstrip().expandtabs(4)
        if COMMENT.match(text):
            continue
        if lines[index].is_code or (text and not OPTION.fullmatch(text) and not is_wrapped(text)):
            return
        yield index, text
