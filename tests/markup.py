"""The HTML parser for all tests."""

from bs4 import BeautifulSoup


def parse_html(html: str) -> BeautifulSoup:
    """Parse a page or a fragment."""
    return BeautifulSoup(html, "html.parser")
