"""Act on another tool's settings, at the top of a slide or in a comment. `slide_settings` recognizes them."""

import re

from webapp.classroom.slides import pause_tags, plan_markup, slide_settings
from webapp.classroom.slides.plan_blocks import Block
from webapp.classroom.slides.plan_lines import HEADING, OPTION, Line, Omission
from webapp.classroom.slides.reader import pauses
from webapp.classroom.slides.reader.cursor import IN_HIDDEN_SLIDE, Cursor
from webapp.classroom.slides.slide_settings import Settings

SKIPPED = "has another tool's settings, which are skipped"
INCLUDES_FILE = "includes another file, which is left out"
UNSHOWN_PICTURE = (
    'has a background picture, which is left out. To show it, write "![](path)" on the slide instead, '
    "and drop its file in the editor"
)


def read(cursor: Cursor) -> None:
    """Use the settings that start at the next line, if there are any."""
    use(
        cursor,
        slide_settings.read_slide_settings(
            cursor.lines, cursor.next, is_deck=cursor.dialect.is_deck, is_remark=cursor.dialect.has_open_settings
        ),
    )


def use(cursor: Cursor, settings: Settings) -> None:
    """Use the settings that start at the next line, and move past them."""
    lines = cursor.lines[cursor.next : settings.end]
    cursor.next = settings.end
    if not settings.values:
        return
    number = next(line.number for line in lines if line.text.strip())
    if _hides_slide(cursor, settings):
        _hide_slide(cursor, number)
    cursor.divider_levels = settings.divider_levels or cursor.divider_levels
    cursor.report(number, INCLUDES_FILE if "src" in settings.values else SKIPPED)
    if picture := settings.unshown_picture:
        cursor.report(next(line.number for line in lines if picture in line.text), UNSHOWN_PICTURE)
    if settings.image:
        number = next(line.number for line in lines if settings.image in line.text)
        _add_image(cursor.block, number, settings.image)


def use_comment(cursor: Cursor, number: int, text: str, settings: Settings) -> None:
    """Use a comment that is addressed to a slide tool."""
    cursor.divider_levels = settings.divider_levels or cursor.divider_levels
    target, _, attributes = re.sub(r"[:\s]+", " ", text.strip(), count=1).partition(" ")
    is_hidden = target in (".slide", ".element") and plan_markup.is_hidden(attributes, cursor.markup.hidden_selectors)
    if _hides_slide(cursor, settings) or (is_hidden and target == ".slide"):
        _hide_slide(cursor, number)
        if image := plan_markup.find_background_image(attributes):  # The plan keeps its file.
            _add_image(cursor.block, number, image)
    elif is_hidden:
        cursor.report(number, "hides the text before it, which stays hidden")
        removed = _remove_last_element(cursor, number)
        cursor.is_pausing |= any(line.pauses for line in removed)
    elif target == ".element" and pause_tags.is_fragment(plan_markup.parse_attributes(attributes)):
        pauses.hold_back_last_element(cursor, number)
    elif cursor.dialect.is_deck and target == ".slide" and (image := plan_markup.find_background_image(attributes)):
        if not cursor.notes:
            _add_image(cursor.block, number, image)
    else:
        cursor.report(number, UNSHOWN_PICTURE if settings.unshown_picture else SKIPPED)


def _add_image(block: Block, number: int, source: str) -> None:
    block.screen += [Line(number, ""), Line(number, f"![](<{source}>)"), Line(number, "")]


def _hides_slide(cursor: Cursor, settings: Settings) -> bool:
    return settings.hides_slide or cursor.markup.hides_any(settings.classes)


def _hide_slide(cursor: Cursor, line_number: int) -> None:
    cursor.report(line_number, 'hides its whole slide, and everything up to the next slide that "---" starts')
    if cursor.dialect.divides_at_headings:  # Its author may count all of this as one slide.
        for block in cursor.blocks[cursor.last_separated : -1]:
            block.is_hidden = True
            cursor.left_out.append(Omission(block.line_number, IN_HIDDEN_SLIDE))
        cursor.last_separated = len(cursor.blocks) - 1
    cursor.block.is_hidden = True
    cursor.hidden_level = 0


def _remove_last_element(cursor: Cursor, line_number: int) -> list[Line]:
    """Remove and return what a reveal.js `.element` comment applies to: its line's text, or the element above it."""
    block = cursor.block
    screen = block.screen
    if screen and screen[-1].number == line_number and OPTION.fullmatch(screen[-1].text):
        return [screen.pop()]
    while screen and not screen[-1].text.strip():
        screen.pop()
    if not screen:
        block.heading = ""
    start = len(screen)
    while start and (screen[start - 1].is_code or screen[start - 1].text.strip()):
        start -= 1
        if start and not screen[start - 1].is_code and HEADING.match(screen[start - 1].text):
            break
    start = pauses.find_container_start(cursor, start)
    removed = screen[start:]
    del screen[start:]
    return removed
