"""Finds the runs that the lesson itself links to. These get a reserved worker, so no visitor can delay them."""

import re
from functools import cache

from lessons.authoring.address import Address
from lessons.catalog.excerpts import LESSONS, read_text

URL = re.compile(r"/[\w/-]+\?[^\s)#]+")


def linked_settings(path: str) -> list[dict[str, str]]:
    """Return the settings in each link to a path, such as "/retries/crowd", from the lesson's text and plans."""
    return [
        # A scene's link can also name the step to play from.
        {name: text for name, text in address.settings.items() if name != "from"}
        for address in _find_links()
        if address.path == path
    ]


@cache
def _find_links() -> list[Address]:
    """Return the address of every link in the lesson's Markdown files that has a query."""
    links: list[Address] = []
    for file in LESSONS.rglob("*.md"):
        links += map(Address.parse, URL.findall(read_text(file.relative_to(LESSONS).as_posix())))
    return links
