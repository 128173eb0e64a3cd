"""The top-level blocks of the lesson's Markdown, as `lessons.catalog.markdown` parses them.

Whatever looks for a heading, a directive or a link reads these, and not the text, in which it would also find code.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Literal

Kind = Literal["heading", "directive", "code", "prose", "blank"]


@dataclass(frozen=True)
class Block:
    """Whole lines of Markdown, starting at line number `line`. Prose is a paragraph, a list, a quote or a table."""

    kind: Kind
    source: str
    line: int
    name: str = ""
    """A directive's name, or a heading's title."""
    argument: str = ""
    """What follows a directive's name."""
    level: int = 0
    """A heading's level, from 1 to 6."""
    links: tuple[str, ...] = ()
    """The URLs that it links to."""
    code_lines: frozenset[str] = frozenset()
    """The lines of any code inside prose, such as a fence in a list item, without their indentation."""

    def is_directive(self, *names: str) -> bool:
        """Return whether this is a directive with one of these names."""
        return self.kind == "directive" and self.name in names

    def has_as_code(self, line: str) -> bool:
        """Return whether one of its lines is code."""
        if self.kind == "code":
            return True
        is_nested = line.startswith((" ", "\t", ">"))
        return is_nested and not self.code_lines.isdisjoint((line.strip(), line.lstrip("> ").strip()))


def join(blocks: Iterable[Block]) -> str:
    """Return the blocks' Markdown."""
    return "".join(block.source for block in blocks)


def split_at_headings(blocks: Sequence[Block], *levels: int) -> list[tuple[Block, ...]]:
    """Return the blocks before the first heading at one of these levels, and then each such heading with its blocks."""
    starts = [index for index, block in enumerate(blocks) if block.level in levels]
    return [tuple(blocks[start:end]) for start, end in zip([0, *starts], [*starts, len(blocks)], strict=True)]
