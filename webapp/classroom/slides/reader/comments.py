"""A comment is a directive, another tool's setting, a deck's note, or else ignored."""

import re
from bisect import bisect_right

from webapp.classroom.slides import plan_directives, slide_settings
from webapp.classroom.slides.plan_lines import Line, without_code
from webapp.classroom.slides.reader import notes, separators, settings
from webapp.classroom.slides.reader.cursor import Cursor

COMMENT = re.compile(r"\s*<!--((?:(?!-->).)*)-->")
MISPLACED_DIRECTIVE = 'has a directive that would be lost. Put all of it, from "<!--" to "-->", on a line of its own'
COMMENTED_OUT_SLIDE = 'starts a comment, but a comment can\'t hide a slide. Delete everything from "<!--" to "-->"'


def take_comment(cursor: Cursor, line: Line) -> bool:
    """Read a line that has one comment and nothing else."""
    if comment := COMMENT.fullmatch(line.text.rstrip()):
        add(cursor, line.number, comment[1], is_alone=True)
    return bool(comment)


def add(cursor: Cursor, number: int, text: str, is_alone: bool) -> None:
    """Read the inside of a comment that starts at a line."""
    if tool_settings := slide_settings.read_comment(text):
        settings.use_comment(cursor, number, text, tool_settings)
    elif cursor.is_only_a_note:
        notes.add_text(cursor, number, text)
    elif cursor.dialect.is_deck:
        _add_to_deck(cursor, number, text, is_alone)
    else:
        _add_to_plan(cursor, number, text, is_alone)


def _add_to_deck(cursor: Cursor, number: int, text: str, is_alone: bool) -> None:
    words = text.split()
    if plan_directives.is_deck_directive(words, cursor.root) and "\n" not in text.strip():
        if is_alone:
            separators.divide_at_directive(cursor, number, has_run=bool(plan_directives.parse_directive(words).url))
        _add_directive(cursor, number, words, is_alone)
        return
    notes.add_text(cursor, number, text)
    if plan_directives.resembles_directive(words, cursor.root):
        cursor.report(number, 'is a note. A directive is one line, such as "<!-- 4 min /redelivery -->"')
    elif any(cursor.dialect.separator.fullmatch(line.rstrip()) for line in text.split("\n")):
        cursor.report(number, "starts a comment with slides in it, which are read as a note")


def _add_to_plan(cursor: Cursor, number: int, text: str, is_alone: bool) -> None:
    words = text.split()
    if any(
        cursor.dialect.separator.match(line) or separators.is_slide_heading(line) or COMMENT.match(line)
        for line in text.split("\n")[1:]
    ):
        cursor.block.mistakes[number] = COMMENTED_OUT_SLIDE
    elif plan_directives.is_directive(words):
        _add_directive(cursor, number, words, is_alone)
    else:
        cursor.report(number, "has a comment that isn't a directive, which is ignored")


def _add_directive(cursor: Cursor, number: int, words: list[str], is_alone: bool) -> None:
    cursor.question = None
    block = cursor.block
    if not is_alone:  # The editor's buttons replace a directive's whole line.
        block.mistakes[number] = MISPLACED_DIRECTIVE
        return
    if block.is_in_deck and block.directive_line_number:
        block.mistakes[number] = 'is a second directive on its slide. Put "---" on a line above it'
        return
    # A directive belongs at the top of an item. Anywhere else, it starts a new item.
    if not block.is_in_deck and (len(cursor.blocks) == 1 or block.directive_line_number or block.has_body):
        separators.start_item(cursor, number)
    cursor.block.directive = plan_directives.parse_directive(words)
    cursor.block.directive_line_number = number


def check_commented_out_slides(cursor: Cursor) -> None:
    """Record a mistake for each comment that starts in an item's notes, and ends in a later item.

    A comment of several lines ends with an unpaired "-->" at the start or end of a line. So neither a directive
    nor an arrow, as in "A --> B", ends it.
    """
    starts = [block.line_number for block in cursor.blocks]
    opened_at = []
    for line in cursor.lines:
        prose = "" if line.is_code or "--" not in line.text else without_code(line.text).strip()
        balance = prose.count("<!--") - prose.count("-->")
        if balance > 0:
            opened_at.append(line.number)
        elif balance < 0 and opened_at and (prose.startswith("-->") or prose.endswith("-->")):
            number = opened_at.pop()
            if (index := bisect_right(starts, number)) != bisect_right(starts, line.number):
                cursor.blocks[index - 1].mistakes[number] = COMMENTED_OUT_SLIDE
