"""The template context that every chapter page shares."""

from typing import Any

from lessons.catalog import contents
from lessons.catalog.contents import Chapter
from webapp.content import markdown


def chapter_context(chapter: Chapter) -> dict[str, Any]:
    """Return a chapter's place among the other chapters and, unless it has scenes, its rendered text."""
    previous, following = contents.neighbors(chapter)
    return {
        "chapter": chapter,
        "chapters": contents.chapters(),
        "text": None if chapter.sections else markdown.render_chapter(chapter),
        "previous": previous,
        "following": following,
    }
