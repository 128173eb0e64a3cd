"""Tests for the glossary page."""

import re

from lessons.authoring.blocks import join
from lessons.catalog import contents, excerpts
from webapp.views import glossary


def test_page_lists_every_term_alphabetically(soup):
    terms = re.findall(r"^## (.+)$", excerpts.read_source("glossary.md"), re.MULTILINE)
    shown = [heading.get_text(strip=True) for heading in soup("/glossary").select(".entry h2")]

    assert terms
    assert shown == sorted(set(terms), key=str.lower)


def test_every_link_to_a_term_has_a_target(soup):
    anchors = {entry["id"] for entry in soup("/glossary").select(".entry")}
    linked = set(re.findall(r"\]\(#([^)]+)\)", excerpts.read_source("glossary.md")))
    for path in excerpts.LESSONS.rglob("*.md"):
        linked.update(re.findall(r"\]\(/glossary#([^)]+)\)", path.read_text(encoding="utf-8")))

    assert linked
    assert linked - anchors == set()


def test_every_term_has_a_definition():
    assert [entry.term for entry in glossary.entries() if "<p>" not in entry.meaning] == []


def test_term_lists_the_chapters_that_link_to_it(soup):
    expected = [f"/{chapter.slug}" for chapter in contents.pages() if "](/glossary#lease)" in join(chapter.blocks)]
    links = soup("/glossary").select("#lease .source-note a")

    assert expected
    assert [link["href"] for link in links] == expected
