"""Finds the runs that the lesson itself links to. These get a reserved worker, so no visitor can delay them."""

import re
from functools import cache
from urllib.parse import parse_qsl

from lessons.catalog.excerpts import LESSONS, read_text
from webapp.stage.view_state import VIEW_FIELDS

URL = re.compile(r"(/[\w/-]+)\?([^\s)#]+)")
NOT_SETTINGS = {*VIEW_FIELDS, "from"}  # A scene's link can also name the step to play from.


def linked_settings(path: str) -> list[dict[str, str]]:
    """Return the settings in each link to a path, such as "/retries/crowd", from the lesson's text and plans."""
    return [
        {name: text for name, text in parse_qsl(query) if name not in NOT_SETTINGS}
        for linked_path, query in _find_links()
        if linked_path == path
    ]


@cache
def _find_links() -> list[tuple[str, str]]:
    """Return the path and the query string of every link in the lesson's Markdown files that has a query."""
    links = []
    for file in LESSONS.rglob("*.md"):
        links += URL.findall(read_text(file.relative_to(LESSONS).as_posix()))
    return links
