"""Quarto's `incremental: true`, which makes a deck's lists appear one bullet at a time."""

import re

from webapp.classroom.slides.plan_blocks import Block
from webapp.classroom.slides.plan_lines import LIST_ITEM
from webapp.classroom.slides.reader.cursor import Cursor

NONINCREMENTAL = re.compile(r"(?<![\w-])nonincremental(?![\w-])")


def mark_bullets(cursor: Cursor, blocks: list[Block]) -> None:
    """Put a pause before each bullet of the slides, except above a question, which may refer to them."""
    exempt = _find_nonincremental_lines(cursor)
    for block in (block for block in blocks if not block.directive.url):
        asked_at = block.asked_at
        for index, line in enumerate(block.screen):
            is_bullet = not line.is_code and LIST_ITEM.match(line.text) and line.text.strip("*- ")  # "* * *" is a rule.
            if is_bullet and line.number > asked_at and line.number not in exempt:
                block.screen[index] = line.with_pause()


def _find_nonincremental_lines(cursor: Cursor) -> set[int]:
    numbers = set()
    end = 0
    for index, line in enumerate(cursor.lines):
        if index in cursor.colon_blocks and NONINCREMENTAL.search(line.text):
            end = max(end, cursor.colon_blocks[index])
        if index < end:
            numbers.add(line.number)
    return numbers
