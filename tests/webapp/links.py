"""Follow the links in the content's Markdown files, and report a dead one with its file and line."""

import re
from collections.abc import Iterator
from functools import cache
from urllib.parse import urlsplit

import pytest
from flask import Flask

from lessons import ContentError
from lessons.authoring.mistakes import check_name
from lessons.authoring.scenario import Run
from lessons.catalog import contents, excerpts
from tests.markup import parse_main
from webapp.http.exceptions import BadRequestError, NotFoundError
from webapp.runs.query import parse_view_url

# A Markdown link, a quiz question's evidence, or a cause's chapter.
LINK = re.compile(r"(?:\]\(|^Evidence: |^chapter: )(?!https?://|#)([^)\s]+)")


def find_links(file: str) -> Iterator[tuple[str, str]]:
    """Yield the place and the URL of each of a file's links to this site."""
    for number, line in enumerate(excerpts.read_source(file).splitlines(), start=1):
        for url in LINK.findall(line):
            yield f"lessons/{file}:{number}", url


class LinkChecker:
    """Checks URLs against an application. It records large runs itself, because starting a worker takes seconds."""

    def __init__(self, app: Flask) -> None:
        self._app = app
        self._get_run = cache(lambda scenario, params: Run(scenario, params, scenario.record(params)))
        self._list_anchors = cache(self._fetch_anchors)

    def check(self, url: str) -> None:
        """Raise ContentError, with the message that a learner would get, if a URL leads nowhere."""
        if not url.startswith("/"):
            raise ContentError(f'a link must start with "/", "#" or "https://", not "{url}"')
        page, _, anchor = url.partition("#")
        is_run = urlsplit(url).path in [f"/{scenario.slug}" for scenario in contents.scenarios()]
        if is_run and not anchor:
            self._parse_run(url)  # This is much quicker than rendering the chapter.
            return
        anchors = self._list_anchors(page)
        if anchor:
            check_name(anchor, anchors, f"anchor on {page} named")

    def _parse_run(self, url: str) -> None:
        with self._app.test_request_context(), pytest.MonkeyPatch.context() as patch:
            patch.setattr("webapp.runs.query.get_run", self._get_run)
            try:
                parse_view_url(url)
            except (BadRequestError, NotFoundError) as error:
                raise ContentError(f"the link to {url} is dead. {error}") from None

    def _fetch_anchors(self, url: str) -> list[str]:
        response = self._app.test_client().get(url, headers={"Accept": "text/plain"}, follow_redirects=True)
        if response.status_code != 200:
            raise ContentError(f"the link to {url} is dead. {response.text}")
        if response.mimetype != "text/html":
            return []
        return [element["id"] for element in parse_main(response.text).select("[id]")]
