"""Find the text of a slide that may be a note or an answer, but isn't written as one."""

import re

from webapp.classroom.slides.plan_blocks import Block
from webapp.classroom.slides.plan_lines import Line, Omission, without_code
from webapp.classroom.slides.plan_notes import DECORATED_NOTES

LATE_NOTE = re.compile(r"(?<=\s)Notes?:")  # Older versions of reveal.js start the notes here.
LINE_MARKER = re.compile(r"(?:\s*+(?:[-*+•>]|#++|\d++[.)]))++")
MARK = r"[\[［]\s*[xXｘＸхХ×✓✔]\s*[\]］]"
MARKED_OPTION = re.compile(rf"\s*{MARK}\s*(?P<after>.*)|(?P<before>.*\S)\s+{MARK}")
MARKED_LINE = re.compile(
    rf"\s*+(?:[-*+•–—]|\d+[.)]|[A-Fa-f][.)])(?:[\s*_]*+{MARK}(?![(\[])|.*\s{MARK}\s*$)|\s*{MARK}\s"
)
STRAY_MARK = re.compile(rf"(?<![^\s*_]){MARK}(?![(\[])")
QUESTION_MARK = re.compile(r"\?(?![\w-]+=)|[？؟]")  # But not the one that starts a URL's query.
SHOWN_ANSWER = (
    'would show the answer on the screen. To ask it as a vote, put "? Your question" directly above a list of '
    'options that start with "-"'
)
SHOWN_LATE_NOTE = 'is shown to the class. A private "Note:" must start its line'
SHOWN_NOTE = 'may be a note about the question, but would be shown. Start the line with "Note:", or reword it'


def normalize_option(option: str) -> str:
    """Return an option with its mark, if it has one at either end, as "[x]" at its start."""
    marked = MARKED_OPTION.fullmatch(option)
    return f"[x] {marked['before'] or marked['after']}" if marked else option


def resembles_note(text: str) -> bool:
    """Return whether a bullet, a quotation or a heading starts with "Note:"."""
    marker = LINE_MARKER.match(text)
    return bool(marker and DECORATED_NOTES.match(text, marker.end()))


def check(block: Block) -> list[Omission]:
    """Add a block's leaks to its mistakes, and return the doubtful lines that are shown anyway."""
    doubts = []
    heading = Line(block.line_number, f"# {block.heading}")
    # In a deck, a slide that asks nothing can have a checklist.
    prose = (without_code(line.text) for line in block.screen if not line.is_code)
    may_ask = not block.is_in_deck or block.has_question or any(map(QUESTION_MARK.search, prose))
    for line in (heading, *block.screen):
        if line.is_code:
            continue
        if MARKED_LINE.match(without_code(line.text)):
            if may_ask:
                block.mistakes.setdefault(line.number, SHOWN_ANSWER)
            else:
                doubts.append(Omission(line.number, 'has "[x]", which is shown, because its slide asks no question'))
        elif resembles_note(line.text):
            if block.has_question:
                block.mistakes[line.number] = SHOWN_NOTE
            else:
                doubts.append(Omission(line.number, 'is shown to the class. To make it private, start it with "Note:"'))
        elif LATE_NOTE.search(without_code(line.text)):
            doubts.append(Omission(line.number, SHOWN_LATE_NOTE))
    for question in block.questions:
        texts = [without_code(text) for text in (question.prompt, *question.options)]
        if any(map(LATE_NOTE.search, texts)):
            doubts.append(Omission(question.line_number, SHOWN_LATE_NOTE))
        if any("![" in text or "<img " in text for text in texts):
            doubts.append(
                Omission(question.line_number, "has an image in a question. Move the image above the question")
            )
        if any(STRAY_MARK.search(without_code(option.removeprefix("[x]"))) for option in question.options):
            block.mistakes[question.line_number] = 'has an option that would show its "[x]". Write it as "- [x] Text"'
    return doubts
