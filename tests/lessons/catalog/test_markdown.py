"""Splitting the lesson's Markdown at its headings."""

import pytest

from lessons.catalog.markdown import split_sections


@pytest.mark.parametrize("above", ["Text", "> A quote", "> ```\n> ## Code\n> ```", "- A list", "```\n## Code\n```"])
def test_a_heading_needs_no_blank_line_above_it(above):
    text = f"{above}\n## Next\nMore\n```\n## Code\n```\n"

    assert split_sections(text) == (above, [("Next", "More\n```\n## Code\n```")])
