"""Read the text of a plan as numbered lines, and find its fenced code."""

import re
from dataclasses import dataclass
from textwrap import dedent
from typing import Literal, NamedTuple

FENCE = re.compile(r"\s*(?:[-*+] +|\d+[.)] +)?(`{3,}+(?!.*`)|~{3,})(.*)")
CLOSING_COLONS = re.compile(r":[: ]*+(?:<!--.*)?")
HEADING = re.compile(r" {0,3}(?P<hashes>#{1,6}(?=[ \t])|##(?!#))[ \t]*(?P<title>\S.*)")
LIST_ITEM = re.compile(r"\s*(?:[-*+]|\d+[.)])\s")
OPTION = re.compile(r"\s*[-*+•](?:(?:\s|(?=[\[［]))(.*))?")
END_OF_HTML = re.compile(r"\s*(?:-->\s*$|</code>|</pre>)")
CODE_OR_ESCAPE = re.compile(r"\\.|``.*?``|`[^`]*`")
# An editor doesn't count these as the end of a line, but word processors write them as one.
OTHER_LINE_ENDS = re.compile("[\v\f\x85\u2028\u2029]")
INVISIBLE = "\u200b\u200c\u200d\u200e\u200f\u202a\u202b\u202c\u2060\u2066\u2067\u2068\u2069\u061c\ufeff"
SPACES = "\xa0\u2002\u2003\u2007\u2009\u202f\u3000"
# What other keyboards type for the marks that start a line.
PLAIN_MARKS = str.maketrans(f"＃？؟－＊{SPACES}", f"#??-*{' ' * len(SPACES)}", INVISIBLE)
LEADING_MARKS = re.compile(rf"[-#?*\s＃？؟－＊{INVISIBLE}]*")


class Line(NamedTuple):
    """A line of a plan. `number` counts from 1, and `is_code` says whether the line is in a fenced code block.

    `pauses` are the indexes in `text` at which its slide waits for a press of Next.
    """

    number: int
    text: str
    is_code: bool = False
    pauses: tuple[int, ...] = ()

    def with_pause(self) -> "Line":
        """Return the line with a pause at its start."""
        return self if 0 in self.pauses else self._replace(pauses=(0, *self.pauses))


@dataclass(frozen=True, order=True)
class Omission:
    """Something that a plan doesn't show as it was written. `message` follows "Line NUMBER", and has no period."""

    line_number: int
    message: str
    kind: Literal["", "past the end", "unshown PDF", "page"] = ""


def read_lines(text: str) -> list[Line]:
    """Return a plan's lines, without any margin that they all share.

    Outside code, the marks that start a line are in ASCII, however they were typed.
    """
    numbered = [
        (number, part)
        for number, line in enumerate(dedent(re.sub("\r\n?", "\n", text)).split("\n"), start=1)
        for part in OTHER_LINE_ENDS.split(line)
    ]
    plain = [_with_plain_marks(line) for _, line in numbered]
    code_indexes = _find_code(plain)
    return [
        Line(
            number,
            line if index in code_indexes and not FENCE.match(plain[index]) else plain[index],
            index in code_indexes,
        )
        for index, (number, line) in enumerate(numbered)
    ]


def find_colon_blocks(lines: list[Line]) -> dict[int, int]:
    """Return the index of the last line of each ":::" block that is closed, by the index of its first."""
    ends = {}
    starts: list[int] = []
    for index, line in enumerate(lines):
        text = "" if line.is_code else line.text.strip()
        if CLOSING_COLONS.fullmatch(text):
            if starts:
                ends[starts.pop()] = index
        elif text.startswith(":::"):
            starts.append(index)
    return ends


def measure_indent(text: str) -> int:
    return len(text.removesuffix(text.lstrip()).expandtabs(4))


def without_code(text: str) -> str:
    """Return a line without its inline code and its escaped characters."""
    return CODE_OR_ESCAPE.sub("", text)


def _with_plain_marks(text: str) -> str:
    if text.isascii():
        return text
    if not text[len(text.rstrip()) :].isascii():
        text = text.rstrip()
    rest = LEADING_MARKS.sub("", text, count=1)
    marks = text.removesuffix(rest)
    return marks.translate(PLAIN_MARKS) + rest if marks.strip() else text


def _find_code(lines: list[str]) -> set[int]:
    """Return the indexes of the lines that are in fenced code blocks, including the fences.

    A fence that is never closed is not code, so that it can't put the notes below it on the screen.
    """
    indexes: set[int] = set()
    opening_marker = ""
    opened_at = 0
    for index, line in enumerate(lines):
        if not (fence := FENCE.fullmatch(line)):
            continue
        marker, language = fence.groups()
        if not marker.startswith(opening_marker):
            continue  # A shorter or different marker is part of the code.
        if END_OF_HTML.match(language):  # The block was in a comment or a <pre>.
            opening_marker = ""
        elif opening_marker and not language.strip():
            indexes.update(range(opened_at, index + 1))
            opening_marker = ""
        else:  # A fence that names a language always opens a block, even if the previous block wasn't closed.
            opening_marker = marker
            opened_at = index
    return indexes
