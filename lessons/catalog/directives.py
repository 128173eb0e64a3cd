"""Check the directives in a Markdown file, such as `{{ code FILE NAME }}`. See docs/content-reference.md."""

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from lessons import ContentError
from lessons.authoring.blocks import Block
from lessons.authoring.mistakes import located, look_up
from lessons.authoring.scenes import SCENE_DIRECTIVES, SECTION_LEVELS
from lessons.catalog import excerpts


class Form(NamedTuple):
    """How to write a directive: an example for authors, and a pattern for what follows its name."""

    example: str
    arguments: str = ""


FORMS = {
    "scene": Form("{{ scene URL }}", r" \S+"),
    "slide": Form("{{ slide SENTENCE }}", r" \S.*"),
    "steps": Form("{{ steps STEP STEP }}", r"( \S+)+"),
    "code": Form(
        "{{ code FILE NAME }}, {{ code FILE NAME body }} or {{ code FILE NAME untyped }}", r" \S+ \S+( body| untyped)?"
    ),
    "crash-here": Form("{{ crash-here }}"),
    "fix-it": Form("{{ fix-it }}"),
    "goals": Form("{{ goals ID ID }}", r"( \S+)+"),
    "question": Form("{{ question NAME }}", r" \S+"),
    "fold": Form("{{ fold TITLE }}", r" \S.*"),
    "end": Form("{{ end }}"),
    "crash-table": Form("{{ crash-table }}"),
    "here": Form("{{ here }}"),
}
LOOKS_LIKE_DIRECTIVE = re.compile(r"\{\{|^\{ [a-z].* \}\}$")  # The second form lacks one of its opening braces.
CODE_SPAN = re.compile("`[^`]*`")


def check_directives(file: str, blocks: Sequence[Block], has_stage: bool = False) -> None:
    """Raise ContentError, with the file and the line, for a directive that is unknown, malformed or unclosed."""
    unclosed: list[int] = []  # The line of each question or fold that is still open.
    for block, number, line in _read_prose(blocks):
        if has_stage and unclosed and block.level in SECTION_LEVELS:
            break  # Each section is rendered by itself, so a later section can't close the block.
        if not LOOKS_LIKE_DIRECTIVE.search(CODE_SPAN.sub("", line)):
            continue
        with located(f"lessons/{file}:{number}"):
            name = _parse_name(line)
            if name in SCENE_DIRECTIVES and not has_stage:
                raise ContentError(f"{line} needs a chapter with a scenarios.py")
            if name in ("question", "fold"):
                unclosed.append(number)
            elif name == "end":
                if not unclosed:
                    raise ContentError("{{ end }} needs a {{ question NAME }} or a {{ fold TITLE }} above it")
                unclosed.pop()
    if unclosed:
        with located(f"lessons/{file}:{unclosed[-1]}"):
            raise ContentError("this block needs an {{ end }} before its section ends")


def check_quotes(file: str, blocks: Sequence[Block]) -> None:
    """Raise ContentError, with the file and the line, for a `code` directive that names something unknown."""
    folder, _, _ = file.rpartition("/")
    for block in blocks:
        if block.is_directive("code"):
            with located(f"lessons/{file}:{block.line}"):
                excerpts.find_quoted(block.argument, folder)


def _read_prose(blocks: Sequence[Block]) -> Iterator[tuple[Block, int, str]]:
    """Yield the lines outside code, each after its block and its number."""
    for block in blocks:
        for number, line in enumerate(block.source.split("\n"), start=block.line):
            if not block.has_as_code(line):
                yield block, number, line


def _parse_name(line: str) -> str:
    """Return the name of the directive on a line. Raises ContentError if it's malformed."""
    _, _, inside = line.partition("{{")
    match = re.search(r"[^\s{}]+", inside or line)
    name = match[0] if match else ""
    form = look_up(FORMS, name, "directive")
    directive = re.fullmatch(rf"\{{\{{ {name}{form.arguments} \}}\}}", line)
    if not directive or line.count("{{") > 1:
        raise ContentError(f'write {form.example} on a line of its own, spaced exactly like that, not "{line}"')
    return name
