"""Saved places: the URL, relative to the site root, at which a learner resumes."""

import re
from urllib.parse import parse_qs, parse_qsl, urlsplit

from webapp.learners import curriculum
from webapp.stage.view_state import VIEW_FIELDS

PLACE_PATTERN = re.compile(r"/[a-z0-9][a-z0-9/-]{0,80}(\?[!-~]{0,4000})?")


def is_in_chapter(url: str, slug: str) -> bool:
    """Return whether `url` is a well-formed URL of that chapter's page. The query string isn't interpreted."""
    return bool(PLACE_PATTERN.fullmatch(url)) and urlsplit(url).path.split("/")[1] == slug


def drop_retired_settings(url: str) -> str:
    """Return the URL, or only its path if the scenario no longer accepts the settings that it was saved with."""
    parts = urlsplit(url)
    settings = {name: value for name, value in parse_qsl(parts.query) if name not in VIEW_FIELDS}
    return parts.path if curriculum.rejects_settings(parts.path.strip("/"), settings) else url


def describe_place(url: str) -> str | None:
    """Return a label such as "Retries, step 3", or None if the URL doesn't belong to any chapter."""
    if not PLACE_PATTERN.fullmatch(url):
        return None
    parts = urlsplit(url)
    title = curriculum.chapter_titles().get(parts.path.split("/")[1])
    step = parse_qs(parts.query).get("step", [""])[0]
    return f"{title}, step {step}" if title and re.fullmatch(r"[0-9]{1,10}", step) else title
