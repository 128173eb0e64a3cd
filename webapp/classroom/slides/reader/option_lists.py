"""Which lines of the list below a question explain it, and so are no part of its options.

An option is a bullet and the lines that it wraps onto, so a paragraph or a bullet that is nested in it is an
explanation. So is everything below the first blank line after two options that have no blank line between them.
If that would leave out an "[x]", or leave only one option, the whole list is options.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from webapp.classroom.slides import plan_leaks
from webapp.classroom.slides.plan_lines import OPTION, Line
from webapp.classroom.slides.plan_notes import DECORATED_NOTES

PRIVATE_STARTS = ("<!--", "<aside", "<div", "???", ":::")
COMMENT = re.compile(r"\s*+(?:<!--|%%|[-*+•]\s*+%%.*%%$)")  # The last is an option that is commented out.
NESTING = 2  # As in Markdown, one stray space doesn't nest a bullet.


@dataclass
class Explanation:
    """The indexes of the lines that are `nested` in the options, and of those `below` the blank line that ends them.

    Both are empty if the question needs those lines as options. `kept` is then the index of the first.
    """

    nested: set[int] = field(default_factory=set)
    below: set[int] = field(default_factory=set)
    kept: int | None = None


def find_explanation(lines: list[Line], start: int) -> Explanation:
    """Sort the lines of the list that starts at an index."""
    found = Explanation()
    paragraph: int | None = None  # Where the first paragraph that is nested in the latest option starts.
    count = margin = 0
    is_tight = has_gap = is_nested = False
    for index, text in _read_list(lines, start):
        indent = len(text) - len(text.lstrip())
        if is_tight and has_gap:
            found.below.add(index)
        elif OPTION.fullmatch(text) and (not count or indent < margin + NESTING):
            is_tight |= bool(count) and not has_gap
            margin = margin if count else indent
            count += 1
            has_gap = is_nested = False
            paragraph = None
        else:
            has_gap |= not text
            is_nested |= bool(OPTION.fullmatch(text))
            if count and text and has_gap and not is_nested:
                paragraph, is_nested = index, True
            if is_nested:
                found.nested.add(index)
    if paragraph is not None:  # No option follows it, so it's ordinary text below the question.
        found.below = {index for index, _ in _read_list(lines, paragraph)}
    indexes = [index for index in found.nested | found.below if lines[index].text.strip()]
    if indexes and (count < 2 or any(plan_leaks.has_mark(lines[index].text) for index in indexes)):
        return Explanation(kept=min(indexes))
    return found


def is_wrapped(text: str) -> bool:
    """Return whether a line could go on with the bullet above it."""
    is_private = DECORATED_NOTES.match(text) or text.lstrip().lower().startswith(PRIVATE_STARTS)
    return text[:1].isspace() and not is_private


def _read_list(lines: list[Line], start: int) -> Iterator[tuple[int, str]]:
    """Yield the index and text of each line of a list, other than its comments."""
    for index in range(start, len(lines)):
        text = lines[index].text.rstrip().expandtabs(4)
        if COMMENT.match(text):
            continue
        if lines[index].is_code or (text and not OPTION.fullmatch(text) and not is_wrapped(text)):
            return
        yield index, text
