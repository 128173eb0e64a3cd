"""Saved places: the URL, relative to the site root, at which a learner resumes."""

import re

from lessons.authoring.address import Address
from lessons.authoring.params import ValidationError
from lessons.catalog import contents
from lessons.simulation.recorder import STEP_LIMIT
from webapp.http.exceptions import BadRequestError, NotFoundError
from webapp.learners import curriculum
from webapp.runs.query import list_query_fields, parse_view_url

PLACE_PATTERN = re.compile(r"/[a-z0-9][a-z0-9/-]{0,80}(\?[!-~]{0,4000})?")


def is_in_chapter(url: str, slug: str) -> bool:
    """Return whether `url` is a well-formed URL of that chapter's page. The query string isn't interpreted."""
    return bool(PLACE_PATTERN.fullmatch(url)) and Address.parse(url).chapter_slug == slug


def drop_unknown_fields(url: str, slug: str) -> str:
    """Return a chapter's URL without the query fields that it doesn't use, such as a newsletter's `ref`."""
    address = Address.parse(url).with_only(list_query_fields(contents.chapter(slug)))
    # Encoding the fields again can make the URL too long for a progress file.
    return str(address) if PLACE_PATTERN.fullmatch(str(address)) else address.path


def nearest_existing(url: str) -> str:
    """Return a saved URL if it still works. If the lesson has changed, return the URL of its scenario or chapter."""
    address = Address.parse(url)
    try:
        scenario = contents.scenario(address.slug)
    except KeyError:
        return f"/{address.chapter_slug}"
    try:
        if scenario.step_limit <= STEP_LIMIT:
            parse_view_url(url)
        else:
            # Check only the settings. Checking the step means recording the run, which is slow for this scenario, and
            # the learner may never follow the link.
            scenario.parse(address.settings)
    except (ValidationError, BadRequestError, NotFoundError):
        return address.path
    return url


def describe_place(url: str) -> str | None:
    """Return a label such as "Retries, step 3", or None if the URL doesn't belong to any chapter."""
    if not PLACE_PATTERN.fullmatch(url):
        return None
    address = Address.parse(url)
    title = curriculum.chapter_titles().get(address.chapter_slug)
    step = address.query.get("step", "")
    if title and re.fullmatch(r"[0-9]{1,10}", step):
        return f"{title}, step {step}"
    return title
