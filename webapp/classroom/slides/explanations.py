"""Say which option each explanation belongs to, because the options are off the screen by the time that it appears."""

import re
from itertools import groupby, takewhile

from webapp.classroom.slides.plan_blocks import OwnQuestion
from webapp.classroom.slides.plan_lines import LIST_ITEM, Line
from webapp.classroom.slides.plan_syntax import defines_link
from webapp.classroom.slides.slide_html import OPTION_LABEL
from webapp.classroom.slides.slide_pauses import BLOCK_STARTS

CHECKBOX = re.compile(r"^\[[ x]?\]\s*")
CODE_SPAN = re.compile("&#96;(?!&#96;)(.+?)&#96;")  # Once its backticks are escaped.
PUNCTUATION = re.compile(r"[!-/:-@\[-`{-~]")


def label(below: list[Line], question: OwnQuestion) -> list[Line]:
    """Return the lines below a question, with its option above each explanation, and a rule above the other text."""
    explained = zip(question.explanations, question.explained_options, strict=True)
    options = {number: index for numbers, index in explained for number in numbers}
    labeled: list[Line] = []
    for index, group in groupby(below, lambda line: options.get(line.number)):
        lines = list(group)
        first = next((line for line in lines if line.text.strip()), lines[0])
        if index is not None:
            lines = _lead(_write_label(index, question.options[index]), lines)
        elif labeled and first.number > question.last_line_number:
            lines = _lead("***", _outdent(lines, first))
        labeled += lines
    return labeled


def _write_label(index: int, option: str) -> str:
    """Return Markdown for a label such as "B. The worker". As in the vote, an option's only markup is backticks."""
    escaped = PUNCTUATION.sub(lambda sign: f"&#{ord(sign[0])};", CHECKBOX.sub("", option))
    text = CODE_SPAN.sub(r"<code>\1</code>", escaped)
    return f"{OPTION_LABEL}{chr(ord('A') + index)}. {text}</b>"


def _outdent(lines: list[Line], first: Line) -> list[Line]:
    """Remove the margin of text that is indented like the options, which would make it code below a rule."""
    if first.pauses and not LIST_ITEM.match(first.text):  # A pause has ended the options, so this may be meant as code.
        return lines
    margin = first.text.removesuffix(first.text.lstrip())
    indented = list(takewhile(lambda line: line.text.startswith(margin) or not line.text.strip(), lines))
    cut = len(margin)
    moved = [
        line._replace(text=line.text[cut:], pauses=tuple(max(at - cut, 0) for at in line.pauses)) for line in indented
    ]
    return moved + lines[len(moved) :]


def _lead(markdown: str, lines: list[Line]) -> list[Line]:
    """Return lines below some Markdown that appears with their first text, or unchanged if they show none."""
    moved = []
    for index, line in enumerate(lines):
        start = starts.end() if (starts := BLOCK_STARTS.match(line.text)) else 0
        moved.append(line._replace(pauses=tuple(pause for pause in line.pauses if pause > start)))
        if line.text[start:] and not defines_link(line):
            number = lines[0].number
            lead = Line(number, markdown, pauses=() if moved == lines[: index + 1] else (0,))
            return [Line(number, ""), lead, Line(number, ""), *moved, *lines[index + 1 :]]
    return lines
