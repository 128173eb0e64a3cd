import csv
import io

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from webapp.util.spreadsheet import to_csv


def read(data, delimiter=","):
    return list(csv.reader(io.StringIO(data.decode("utf-8-sig"), newline=""), delimiter=delimiter))


@pytest.mark.parametrize("delimiter", [",", ";", "\t"])
@given(st.lists(st.text(alphabet='x=+-@;,"\t\r\n ', max_size=8), min_size=1, max_size=3))
@example(["1", "x;=1+2"])
@example(["1", 'x;"=1+2"'])
@example(["1", "x\n=1+2"])
@example(["1", "x\t @SUM(1)"])
def test_no_cell_is_a_formula_whatever_separates_the_cells(delimiter, cells):
    found = [cell for row in read(to_csv([cells]), delimiter) for cell in row]

    assert [cell for cell in found if cell.lstrip().startswith(("=", "+", "-", "@"))] == []


def test_other_text_and_numbers_are_unchanged():
    cells = ["José; 队列", 'a "quote", a-b = c', "two\nlines", ""]

    assert read(to_csv([[*cells, -1]])) == [[*cells, "-1"]]
