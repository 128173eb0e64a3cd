"""The HTML parser for all tests."""

import re

from bs4 import BeautifulSoup, Tag

VOID_ELEMENTS = ("img", "input", "link", "meta")
ANY_ATTRIBUTES = r"""(?:\s+[^\s=>]+(?:="[^"]*"|='[^']*')?)*?"""


def parse_html(html: str) -> BeautifulSoup:
    """Parse a page or a fragment."""
    return BeautifulSoup(html, "html.parser")


def parse_element(html: str, attributes: dict[str, str]) -> Tag | None:
    """Return the first element that has these attributes, without its parents and siblings, or None.

    Parsing a whole chapter takes several times longer than serving it, so use this in a test that reads many pages.
    It only parses the text from the element's start tag to its end tag.
    """
    wanted = "".join(rf'(?={ANY_ATTRIBUTES}\s+{name}="{re.escape(value)}")' for name, value in attributes.items())
    start = re.search(rf"<(\w+){wanted}[^>]*>", html)
    if start is None:
        return None
    depth = 0
    end = start.end() if start[1] in VOID_ELEMENTS else len(html)
    for tag in re.compile(rf"<(/?){start[1]}[\s>]").finditer(html, start.start()):
        depth += -1 if tag[1] else 1
        if depth == 0:
            end = tag.end()
            break
    return parse_html(html[start.start() : end]).find()


def parse_main(html: str) -> Tag:
    """Return a page's <main> element. This saves parsing its head, its header and its icons."""
    main = parse_element(html, {"id": "main"})
    assert main, "The page has no <main> element."
    return main
