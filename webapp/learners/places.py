"""Saved places: the URL, relative to the site root, at which a learner resumes."""

import re
from urllib.parse import parse_qs, parse_qsl, urlsplit

from lessons.authoring.address import VIEW_FIELDS
from lessons.authoring.params import ValidationError
from lessons.catalog import contents
from lessons.simulation.recorder import STEP_LIMIT
from webapp.http.exceptions import BadRequestError, NotFoundError
from webapp.learners import curriculum
from webapp.runs.query import list_query_fields, parse_view_url

PLACE_PATTERN = re.compile(r"/[a-z0-9][a-z0-9/-]{0,80}(\?[!-~]{0,4000})?")


def is_in_chapter(url: str, slug: str) -> bool:
    """Return whether `url` is a well-formed URL of that chapter's page. The query string isn't interpreted."""
    return bool(PLACE_PATTERN.fullmatch(url)) and _chapter_slug(url) == slug


def drop_unknown_fields(url: str, slug: str) -> str:
    """Return a chapter's URL without the query fields that it doesn't use, such as a newsletter's `ref`."""
    known = list_query_fields(contents.chapter(slug))
    path, _, query = url.partition("?")
    fields = [field for field in query.split("&") if field.partition("=")[0] in known]
    return f"{path}?{'&'.join(fields)}" if fields else path


def nearest_existing(url: str) -> str:
    """Return a saved URL if it still works. If the lesson has changed, return the URL of its scenario or chapter."""
    parts = urlsplit(url)
    try:
        scenario = contents.scenario(parts.path.strip("/"))
    except KeyError:
        return f"/{_chapter_slug(url)}"
    try:
        if scenario.step_limit <= STEP_LIMIT:
            parse_view_url(url)
        else:
            # Check only the settings. Checking the step means recording the run, which is slow for this scenario, and
            # the learner may never follow the link.
            scenario.parse({name: value for name, value in parse_qsl(parts.query) if name not in VIEW_FIELDS})
    except (ValidationError, BadRequestError, NotFoundError):
        return parts.path
    return url


def describe_place(url: str) -> str | None:
    """Return a label such as "Retries, step 3", or None if the URL doesn't belong to any chapter."""
    if not PLACE_PATTERN.fullmatch(url):
        return None
    title = curriculum.chapter_titles().get(_chapter_slug(url))
    step = parse_qs(urlsplit(url).query).get("step", [""])[0]
    if title and re.fullmatch(r"[0-9]{1,10}", step):
        return f"{title}, step {step}"
    return title


def _chapter_slug(url: str) -> str:
    """Return the first part of a URL's path, such as "retries" for "/retries/crowd?step=3"."""
    return urlsplit(url).path.removeprefix("/").partition("/")[0]
