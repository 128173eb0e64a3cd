"""The HTML parser for all tests."""

from bs4 import BeautifulSoup, SoupStrainer, Tag


def parse_html(html: str) -> BeautifulSoup:
    """Parse a page or a fragment."""
    return BeautifulSoup(html, "html.parser")


def parse_element(html: str, attributes: dict[str, str]) -> Tag | None:
    """Return the first element that has these attributes, without its parents and siblings, or None.

    Parsing a whole chapter takes several times longer than serving it, so use this in a test that reads many pages.
    """
    return BeautifulSoup(html, "html.parser", parse_only=SoupStrainer(attrs=attributes)).find()
