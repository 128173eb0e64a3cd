"""CSV files that a spreadsheet opens as text and numbers, and never as formulas."""

import csv
import io
import re
from collections.abc import Iterable

# A spreadsheet that separates cells with semicolons or tabs doesn't recognize our quotes. It starts a new cell after
# each of those characters, and after a line break, so a formula can start there too.
FORMULA_START = re.compile(r'(?:^|(?<=[;\t\r\n]))(?=(?:"|[^\S\t\r\n])*[=+\-@＝＋－＠])')


def to_csv(rows: Iterable[Iterable[str | int]]) -> bytes:
    """Return the rows as CSV, with an apostrophe before any text that could start a formula.

    The file starts with a byte order mark, which tells a spreadsheet that it is UTF-8.
    """
    output = io.StringIO()
    csv.writer(output).writerows(map(_escape_formulas, row) for row in rows)
    return output.getvalue().encode("utf-8-sig", "backslashreplace")  # A file's name may not be valid Unicode.


def _escape_formulas(cell: str | int) -> str | int:
    return FORMULA_START.sub("'", cell) if isinstance(cell, str) else cell
