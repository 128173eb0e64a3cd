"""A CSV file whose cells can be replaced, while every other byte stays as it is.

Writing the rows again would change their quotes, which an LMS's import depends on: Blackboard asks for quotes around
every cell, and Canvas reads a quoted empty cell differently from a bare one.
"""

import codecs
import csv
import io
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple

SEPARATOR = re.compile(r"[,;\t]")
UTF_16 = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}
BYTE_ORDER_MARK = "\ufeff"


class UnreadableSheet(Exception):
    """The message is a clause that says why."""


class Row(NamedTuple):
    start: int
    """Where the row starts in its sheet's `text`."""
    line: int
    cells: list[str]

    def read(self, column: int) -> str:
        """Return a cell without the spaces around it. A spreadsheet may leave out the empty cells at a row's end."""
        return self.cells[column].strip() if column < len(self.cells) else ""


@dataclass(frozen=True)
class Sheet:
    text: str
    encoding: str
    separator: str
    header: list[str]
    rows: list[Row]
    """The rows below the header, except empty ones."""

    def write(self, column: int, numbers: Mapping[int, int]) -> bytes:
        """Return the file with some cells of a column replaced. The keys of `numbers` are the `start` of their rows."""
        pieces = []
        copied = 0
        for row in self.rows:
            if row.start in numbers:
                start, end = self._locate(row, column)
                padding = self.separator * (column + 1 - len(row.cells))
                quote = '"' if self.text.startswith('"', start, end) else ""
                pieces += [self.text[copied:start], f"{padding}{quote}{numbers[row.start]}{quote}"]
                copied = end
        return "".join([*pieces, self.text[copied:]]).encode(self.encoding)

    def _locate(self, row: Row, column: int) -> tuple[int, int]:
        """Return where a cell starts and ends in `text`. If the row stops before that cell, both are the row's end."""
        start = end = row.start - 1
        for cell in row.cells[: column + 1]:
            start = end + 1
            quotes = 2 + cell.count('"') if self.text.startswith('"', start) else 0
            end = start + len(cell) + quotes
        return start if column < len(row.cells) else end, end


def read_sheet(data: bytes) -> Sheet:
    """Read UTF-8, or UTF-16 with a byte order mark. The first separator is the file's. Raises UnreadableSheet."""
    encoding = UTF_16.get(data[:2], "utf-8")
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError:
        text = None
    if text is None or "\0" in text:
        raise UnreadableSheet("it isn't a CSV file in UTF-8, or in UTF-16 with a byte order mark")
    first = SEPARATOR.search(text)  # No export has a separator in its first title.
    separator = first[0] if first else ","
    rows = [row for row in _split_rows(text, separator) if any(map(str.strip, row.cells))]
    if not rows:
        raise UnreadableSheet("it's empty")
    return Sheet(text, encoding, separator, [cell.strip() for cell in rows[0].cells], rows[1:])


def _split_rows(text: str, separator: str) -> Iterator[Row]:
    start = 1 if text.startswith(BYTE_ORDER_MARK) else 0
    lines = io.StringIO(text, newline="")
    lines.seek(start)
    csv.field_size_limit(max(csv.field_size_limit(), len(text)))  # Moodle's worksheet has each student's whole essay.
    reader = csv.reader(lines, delimiter=separator, strict=True)
    line = 1
    try:
        for cells in reader:
            yield Row(start, line, cells)
            start, line = lines.tell(), reader.line_num + 1
    except csv.Error:
        raise UnreadableSheet(f"a quotation mark is missing or out of place in the row on line {line}") from None
