"""Split the text of a lesson plan into its parts, without looking anything up in the lesson.

The first line is the title. Each line that starts with a digit or a URL begins an item:

    MINUTES [optional] slide [QUESTION]
    [MINUTES] [optional] [work] [goals=COUNT] [rounds=COUNT] [steps=STEP,STEP] URL [QUESTION]

QUESTION is the name of one of the lesson's questions. The lines below an item are:

    # The item's title
    > Markdown for the projector
    ? The instructor's own question
    - One of its options
    - [x] A correct option
    Anything else is a speaker note.
"""

import re
from dataclasses import dataclass, field, replace

import mistune
from mistune.plugins.table import render_table_cell

from webapp.stage import highlight

ITEM_SYNTAX = 'Write the minutes, then "slide" or a URL, as in "5 /redelivery"'
DEFAULT_MINUTES = 3  # For a URL that was pasted on a line of its own.
MAX_SCREEN_CHARACTERS = 1_000
URL_STARTS = ("/", "http://", "https://")


class _SlideRenderer(mistune.HTMLRenderer):
    def block_code(self, code: str, info: str | None = None) -> str:
        if info != "python":
            return super().block_code(code, info)
        return "<pre><code>{}</code></pre>\n".format("\n".join(line.html for line in highlight.of_text(code)))

    def table_cell(self, text: str, align: str | None = None, head: bool = False) -> str:
        return render_table_cell(self, text, head=head)  # Alignment is an inline style, which our CSP forbids.


# The lesson's own renderer isn't used here, because its directives read source files.
_render_markdown = mistune.create_markdown(renderer=_SlideRenderer(escape=True), plugins=["table"])


class InvalidItemError(ValueError):
    """An item is malformed. The message says why."""


@dataclass(frozen=True)
class ItemLine:
    """The first line of an item. `target` is a URL or "slide"."""

    minutes: int
    flags: tuple[str, ...]
    target: str
    question: str = ""

    def __str__(self) -> str:
        return " ".join([str(self.minutes), *self.flags, self.target, self.question]).rstrip()

    def with_steps(self, steps: list[str]) -> "ItemLine":
        """Return the line with `steps=` set to these names or numbers."""
        others = (flag for flag in self.flags if not flag.startswith("steps="))
        return replace(self, flags=(*others, f"steps={','.join(steps)}"))


@dataclass
class OwnQuestion:
    """A question that the instructor wrote. `options` are its lines without their bullets."""

    line_number: int
    prompt: str
    options: list[str] = field(default_factory=list)


@dataclass
class Block:
    """The opening of a plan or one of its items: a first line, and the lines below it."""

    line_number: int
    line: str = ""
    title: str = ""
    screen: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    questions: list[OwnQuestion] = field(default_factory=list)

    @property
    def minutes(self) -> int | None:
        if self.line.startswith(URL_STARTS):
            return DEFAULT_MINUTES
        word = self.line.split()[0]
        return int(word) if word.isdecimal() and len(word) <= 3 else None

    @property
    def screen_text(self) -> str:
        return "\n".join(self.screen)

    @property
    def html(self) -> str:
        return str(_render_markdown(self.screen_text[:MAX_SCREEN_CHARACTERS]))

    @property
    def notes_text(self) -> str:
        return "\n".join(self.notes).strip()

    def parse_line(self) -> ItemLine:
        """Return the parts of an item's first line. Raises InvalidItemError."""
        words = self.line.split()
        index = next((index for index, word in enumerate(words) if "/" in word or word == "slide"), None)
        if index is None or self.minutes is None:
            raise InvalidItemError(f"{ITEM_SYNTAX}. Indent a note that starts with a digit")
        flags = tuple(word for word in words[1:index] if word != "min")
        return ItemLine(self.minutes, flags, words[index], " ".join(words[index + 1 :]))


def split_blocks(text: str) -> tuple[Block, list[Block]]:
    """Return the opening and the items of a plan."""
    opening = block = Block(1)
    items = []
    question = None  # The question whose options may come next.
    for line_number, line in enumerate(re.split("\r\n?|\n", text), start=1):
        expects_title = block is opening and not opening.title
        if question and (option := re.fullmatch(r"\s*(?:[-*](?:\s(.*))?)?", line)):
            question.options += [(option[1] or "").strip()] if line.strip() else []
            continue
        question = None
        if _starts_item(line, expects_title):
            line, question = _split_off_question(line, line_number)
            block = Block(line_number, line)
            items.append(block)
        elif expects_title or line.startswith("#"):
            block.title = line.strip("# \t")
        elif line.startswith(">"):
            block.screen.append(line[1:].removeprefix(" "))
        elif line.startswith("?"):
            question = OwnQuestion(line_number, line[1:].strip())
        else:
            block.notes.append(line.strip())
        if question:
            block.questions.append(question)
    return replace(opening, title=opening.title or "Untitled class"), items


def _starts_item(line: str, expects_title: bool) -> bool:
    if not line[:1].isdigit():
        return line.startswith(URL_STARTS)
    words = line.split()
    # A title may start with a digit too.
    return not expects_title or words[-1] == "slide" or any(word.startswith(URL_STARTS) for word in words)


def _split_off_question(line: str, line_number: int) -> tuple[str, OwnQuestion | None]:
    """Accept the instructor's own question in place of a question's name, if it ends in a question mark."""
    words = line.split()
    index = next((index for index, word in enumerate(words, start=1) if "/" in word or word == "slide"), len(words))
    if words[index:] and words[-1].endswith("?"):
        return " ".join(words[:index]), OwnQuestion(line_number, " ".join(words[index:]))
    return line, None
