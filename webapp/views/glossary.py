"""The glossary page, built from the `## Term` sections of `lessons/glossary.md`."""

from dataclasses import dataclass
from functools import cache

from flask import Blueprint, render_template
from markupsafe import Markup

from lessons.catalog import contents, excerpts
from lessons.catalog.contents import Chapter
from lessons.catalog.markdown import split_sections
from webapp.content import markdown
from webapp.http.urls import root
from webapp.http.validation import validate_query

bp = Blueprint("glossary", __name__)


@dataclass(frozen=True)
class GlossaryEntry:
    """A term, its definition as HTML, and the chapters that link to it."""

    term: str
    anchor: str
    meaning: Markup
    chapters: tuple[Chapter, ...]


@bp.get("/glossary")
def page() -> str:
    """Show every term."""
    validate_query({})
    return render_template("pages/glossary.html", entries=entries())


def entries() -> tuple[GlossaryEntry, ...]:
    """Return all glossary entries in alphabetical order."""
    return _load_entries(root())


@cache
def _load_entries(url_prefix: str) -> tuple[GlossaryEntry, ...]:
    # Rendered links contain the URL prefix, so it has to be part of the cache key.
    _, sections = split_sections(excerpts.read_source("glossary.md"))
    unsorted = [_build_entry(term, definition) for term, definition in sections]
    return tuple(sorted(unsorted, key=lambda entry: entry.term.lower()))


def _build_entry(term: str, definition: str) -> GlossaryEntry:
    anchor = markdown.anchor(term)
    chapters = tuple(chapter for chapter in contents.pages() if f"/glossary#{anchor}" in chapter.links)
    return GlossaryEntry(term, anchor, markdown.render(definition), chapters)
