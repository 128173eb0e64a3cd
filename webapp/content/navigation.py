"""The template context that every chapter page shares."""

from typing import Any, NamedTuple

from lessons.catalog import contents
from lessons.catalog.contents import Chapter
from webapp.content import markdown


class Page(NamedTuple):
    slug: str
    title: str


BUILD_IT = Page("build", "Build it")
BUILD_IT_FOLLOWS = "fan-out"
"""The chapter that leads to the "Build it" page."""


def next_page(chapter: Chapter) -> Chapter | Page | None:
    """Return the page that a reader goes to after a chapter."""
    return BUILD_IT if chapter.slug == BUILD_IT_FOLLOWS else contents.neighbors(chapter)[1]


def chapter_context(chapter: Chapter) -> dict[str, Any]:
    """Return a chapter's place among the other chapters and, unless it has scenes, its rendered text."""
    return {
        "chapter": chapter,
        "chapters": contents.chapters(),
        "text": None if chapter.sections else markdown.render_chapter(chapter),
        "previous": contents.neighbors(chapter)[0],
        "following": next_page(chapter),
    }
