"""Parse the lesson's Markdown into blocks, with the parser that renders it."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import pairwise
from typing import Any

import mistune
from mistune.plugins.table import table

from lessons import ContentError
from lessons.authoring.blocks import Block, join, split_at_headings
from lessons.authoring.mistakes import located
from lessons.catalog import excerpts

PLUGINS = (table,)
DIRECTIVE = re.compile(r"^\{\{ (?P<name>[a-z-]+) ?(?P<argument>.*?) \}\}$\n?", re.MULTILINE)
HEADING = re.compile(r"^#{1,6} .*\n?", re.MULTILINE)

Token = dict[str, Any]


@dataclass(frozen=True)
class Page:
    """A Markdown file. `intro` has the blocks of its title and its summary, and `body` has the rest."""

    title: str
    summary: str
    intro: tuple[Block, ...]
    body: tuple[Block, ...]


class _PositionParser(mistune.BlockParser):
    """Notes where the top-level blocks are, because mistune's tree has no positions."""

    def parse_method(self, m: re.Match[str], state: mistune.BlockState) -> int | None:
        end = super().parse_method(m, state)
        if end and state.parent is None:
            if m.lastgroup in ("fenced_code", "atx_heading", "blank_line", "list", "block_quote"):
                state.env["cuts"] |= {m.start(), min(end, state.cursor_max)}
            if m.lastgroup in ("fenced_code", "atx_heading"):
                state.env["tokens_at"][m.start()] = state.last_token()
        return end


_find_blocks = mistune.Markdown(block=_PositionParser(), plugins=PLUGINS).block
_parse_tree = mistune.create_markdown(renderer=None, plugins=PLUGINS)


@lru_cache(256)
def parse(text: str) -> tuple[Block, ...]:
    """Return the blocks that make up a text whose lines end with "\\n". A directive also ends the block above it."""
    state = mistune.BlockState()
    state.env.update(cuts={0}, tokens_at={})
    state.process(text if text.endswith("\n") else f"{text}\n")
    _find_blocks.parse(state)
    blocks: list[Block] = []
    line = 1
    for start, end in pairwise(sorted({*state.env["cuts"], state.cursor_max})):
        token = state.env["tokens_at"].get(start)
        for source in [text[start:end]] if token else _split_prose(text[start:end]):
            blocks.append(_build_block(source, line, token))
            line += source.count("\n")
    return tuple(blocks)


def read_page(file: str) -> Page:
    """Parse a file in the lessons package. Raises ContentError without a title or summary, or for an open fence."""
    blocks = parse(excerpts.read_source(file))
    if [block.kind for block in blocks[:3]] != ["heading", "blank", "prose"] or blocks[0].level != 1:
        with located(f"lessons/{file}"):
            raise ContentError('the file must start with "# Title", a blank line and a summary paragraph')
    last = blocks[-1]
    if last.kind == "code" and parse(f"{last.source}\ntext")[-1].kind == "code":  # It would swallow any text.
        with located(f"lessons/{file}:{last.line}"):
            raise ContentError("this code block needs a closing fence")
    body_start = 4 if blocks[3:] and blocks[3].kind == "blank" else 3
    return Page(blocks[0].name, " ".join(blocks[2].source.split()), blocks[:body_start], blocks[body_start:])


def split_sections(text: str, level: int = 2) -> tuple[str, list[tuple[str, str]]]:
    """Return the Markdown before the first heading of this level, and a (heading, body) pair for each section."""
    intro, *sections = split_at_headings(parse(text), level)
    return join(intro).strip(), [(heading.name, join(body).strip()) for heading, *body in sections]


def _split_prose(source: str) -> list[str]:
    """Split at each directive, and at a heading directly below a quote, which mistune takes for more of the quote."""
    matches = [*DIRECTIVE.finditer(source), *(HEADING.finditer(source) if source.lstrip().startswith(">") else ())]
    cuts = {0, len(source), *(position for match in matches for position in match.span())}
    return [source[start:end] for start, end in pairwise(sorted(cuts))]


def _build_block(source: str, line: int, token: Token | None) -> Block:
    if token and token["type"] == "heading":
        return Block("heading", source, line, name=token["text"], level=token["attrs"]["level"])
    if token:
        return Block("code", source, line)
    if not source.strip():
        return Block("blank", source, line)
    if directive := DIRECTIVE.fullmatch(source):
        return Block("directive", source, line, directive["name"], directive["argument"])
    if HEADING.fullmatch(source):
        return replace(parse(source)[0], line=line)
    tree: Any = _parse_tree(source)
    nodes = list(_walk(tree))
    links = tuple(node["attrs"]["url"] for node in nodes if node["type"] == "link")
    code = "\n".join(node["raw"] for node in nodes if node["type"] == "block_code")
    return Block("prose", source, line, links=links, code_lines=frozenset(map(str.strip, code.splitlines())))


def _walk(tokens: list[Token]) -> Iterator[Token]:
    for token in tokens:
        yield token
        yield from _walk(token.get("children", []))
