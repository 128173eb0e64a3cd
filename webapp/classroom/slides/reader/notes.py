"""The lines that start, continue and end a slide's speaker notes."""

import re

from webapp.classroom.slides import quarto
from webapp.classroom.slides.plan_lines import CLOSING_COLONS, Line
from webapp.classroom.slides.plan_notes import DECORATED_NOTES, NOTES
from webapp.classroom.slides.reader.cursor import Cursor, Notes

# As in Pandoc and Quarto, up to a line of colons. The class may be among other attributes.
FENCED_NOTES = re.compile(
    r"\s*+:{3,}+\s*+(?:\{?\.?|\{[^{}]{0,200}\.)(?:notes|(?P<conditional>content-(?:hidden|visible)))"
    r"(?:\}|\s[^{}]{0,200}+\})?[\s:]*+(?(conditional)(?:<!--(?:(?!-->).)*+-->)?)",
    re.IGNORECASE,
)
PLAIN_FENCE = re.compile(r"\s*:{3,}\s*\{?\.?notes\}?")
CARET_NOTES = re.compile(r"\^(?![\^[{\d])(.*)")  # As in Deckset. The exceptions are footnotes and math.
CONDITIONAL = (
    'is read as "::: notes", so only you see its block. Conditional content shows only if it is ".content-visible" '
    'with just when-format="revealjs" or "html"'
)
UNASKED = "is part of a question in your notes, so it isn't asked"
READ_AS = 'is read as "{}", so only you see it and the text below it'


def take_note(cursor: Cursor, line: Line) -> bool:
    """Read a line that starts the notes or is in them."""
    text = line.text.rstrip()
    if opens_block := opens_block_of_notes(text):
        cursor.notes_end = max(cursor.notes_end, cursor.colon_blocks.get(cursor.next - 1, 0))
    if cursor.notes is Notes.FENCED and _closes_notes(cursor):
        cursor.notes = None
    elif cursor.notes:
        _continue(cursor, line)
    elif notes := NOTES.fullmatch(text):
        _start(cursor, Notes.PLAIN, line.number, notes[1])
        if cursor.dialect.shows_note_lines:
            cursor.report(
                line.number, "starts your notes, although Marp and Slidev would show it and the text below it"
            )
    elif notes := DECORATED_NOTES.fullmatch(text) or CARET_NOTES.fullmatch(text):
        _start(cursor, Notes.DECORATED, line.number, notes[1])
        cursor.report(line.number, READ_AS.format("Note:"))
    elif text.lstrip().startswith("???"):
        _start(cursor, Notes.REMARK, line.number, text.lstrip(" \t?"))
        if text.strip() != "???":
            cursor.report(line.number, READ_AS.format("???"))
    elif opens_block:
        _start(cursor, Notes.FENCED, line.number, "")
        cursor.is_plain_fence = bool(PLAIN_FENCE.fullmatch(text))
        cursor.is_closed_fence = cursor.next - 1 in cursor.colon_blocks
        if quarto.is_withheld(text):
            cursor.is_conditional = cursor.has_withheld = cursor.block.has_text = True
            cursor.report(line.number, CONDITIONAL)
    else:
        return False
    return True


def opens_block_of_notes(text: str) -> bool:
    """Return whether a line starts a ":::" block that only the instructor sees."""
    fence = FENCED_NOTES.fullmatch(text)
    return fence is not None and (not fence["conditional"] or ".notes" in text or quarto.is_withheld(text))


def add_text(cursor: Cursor, number: int, text: str) -> None:
    """Add a whole note, such as a comment, that starts at a line."""
    if text.strip():
        cursor.block.notes += [Line(number + offset, line) for offset, line in enumerate(text.split("\n"))]


def _closes_notes(cursor: Cursor) -> bool:
    """Count a line that opens or closes a ":::" block, and return whether that closes the notes themselves."""
    typed = cursor.lines[cursor.next - 1].text.strip()  # With its classes, which tell an opening from a closing.
    if CLOSING_COLONS.fullmatch(typed):
        cursor.fence_depth -= 1
    elif typed.startswith(":::") and (
        cursor.is_in_colons or not opens_block_of_notes(typed) or quarto.is_withheld(typed)
    ):
        cursor.fence_depth += 1  # Notes that are never closed end with the next notes.
    return not cursor.fence_depth


def _starts_notes(text: str) -> bool:
    return text.lstrip().startswith("???") or any(each.match(text) for each in (NOTES, DECORATED_NOTES, CARET_NOTES))


def _start(cursor: Cursor, kind: Notes, number: int, text: str) -> None:
    cursor.notes = kind
    cursor.fence_depth = 1
    cursor.is_conditional = False
    cursor.block.notes.append(Line(number, text))


def _continue(cursor: Cursor, line: Line) -> None:
    notes = cursor.block.notes
    notes.append(line)
    if NOTES.match(line.text) and cursor.notes is Notes.DECORATED:
        cursor.notes = Notes.PLAIN
    if cursor.is_conditional and PLAIN_FENCE.fullmatch(line.text.rstrip()):
        cursor.inner_notes_end = max(cursor.inner_notes_end, cursor.colon_blocks.get(cursor.next - 1, 0))
    is_in_plain_fence = cursor.is_plain_fence or cursor.next <= cursor.inner_notes_end
    if cursor.notes is Notes.FENCED and not is_in_plain_fence and _starts_notes(line.text.rstrip()):
        # Its author may count on this line, and not on the block, to keep the rest private.
        is_decorated = cursor.is_conditional and not (NOTES.match(line.text) or "???" in line.text)
        cursor.notes = Notes.DECORATED if is_decorated else Notes.PLAIN
    if not (line.text.startswith("- [x]") and any(note.text.startswith("?") for note in notes[-20:])):
        return
    if cursor.is_only_a_note:
        cursor.report(line.number, UNASKED)
    else:
        cursor.block.mistakes[line.number] = 'is part of a question in the notes. Move the question above "Note:"'
