"""A polite crawler reaches every chapter and then stops, although every step and setting is a link."""

from urllib.parse import urldefrag, urljoin
from urllib.robotparser import RobotFileParser

import pytest
from protego import Protego

from lessons.catalog import contents
from tests.markup import parse_html

HOST = "http://localhost"
AGENT = "ExampleBot"
MAX_REQUESTS = 400


def crawl(client, start, robots_txt="", obeys_nofollow=False):
    """Follow links and redirects until none are left, and return the paths that responded with a page."""
    rules = Protego.parse(robots_txt)
    urls = [HOST + start]
    pages = set()
    for url in urls:  # The list grows as the crawler finds links.
        response = client.get(url, buffered=True)
        assert response.status_code < 400, url
        links = []
        if response.location:
            links = [response.location]
        elif response.mimetype == "text/html":
            pages.add(response.request.path)
            page = parse_html(response.text)
            if not (obeys_nofollow and says_nofollow(page)):
                links = [link["href"] for link in page.find_all("a", href=True)]
        for link in links:
            target = urldefrag(urljoin(url, link)).url
            if target.startswith(f"{HOST}/") and target not in urls and rules.can_fetch(target, AGENT):
                urls.append(target)
        assert len(urls) <= MAX_REQUESTS, f"{url} added too many links"
    return pages


def says_nofollow(page):
    return page.head.select_one("meta[name=robots][content=nofollow]") is not None


@pytest.mark.slow
def test_a_crawler_that_obeys_only_robots_txt_reaches_every_chapter_and_stops(client):
    pages = crawl(client, "/", robots_txt=client.get("/robots.txt").text)

    assert pages >= {f"/{chapter.slug}" for chapter in contents.pages()}


@pytest.mark.slow
def test_a_crawler_that_obeys_only_nofollow_reaches_every_chapter_and_stops(make_app):
    pages = crawl(make_app(PREFIX="/lab").test_client(), "/lab/", obeys_nofollow=True)

    assert pages >= {f"/lab/{chapter.slug}" for chapter in contents.pages()}


@pytest.mark.parametrize("prefix", ["", "/lab"])
def test_robots_txt_allows_where_each_chapter_opens_and_none_of_its_steps(make_app, prefix):
    client = make_app(PREFIX=prefix).test_client()
    response = client.get(f"{prefix}/robots.txt")
    rules = Protego.parse(response.text)

    assert (response.status_code, response.mimetype) == (200, "text/plain")
    for chapter in contents.chapters():
        path = f"{prefix}/{chapter.slug}"
        opening = client.get(path).location or path
        step = f"{opening}&step=2" if "?" in opening else f"{opening}?step=2"
        assert rules.can_fetch(HOST + path, AGENT)
        assert rules.can_fetch(HOST + opening, AGENT)
        assert not rules.can_fetch(HOST + step, AGENT)


@pytest.mark.parametrize("prefix", ["", "/lab"])
def test_a_crawler_that_arrives_anywhere_finds_every_chapter_in_the_sitemap(make_app, prefix):
    client = make_app(PREFIX=prefix).test_client()
    rules = Protego.parse(client.get("/robots.txt").text)
    [sitemap] = rules.sitemaps
    urls = client.get(sitemap).text.splitlines()

    assert all(rules.can_fetch(url, AGENT) for url in urls)
    assert {url.partition("?")[0] for url in urls} >= {f"{HOST}{prefix}/{page.slug}" for page in contents.pages()}


def test_the_rules_for_a_prefix_leave_the_rest_of_the_host_alone(make_app):
    rules = Protego.parse(make_app(PREFIX="/lab").test_client().get("/robots.txt").text)

    assert not rules.can_fetch(f"{HOST}/lab/retries?step=2", AGENT)
    assert rules.can_fetch(f"{HOST}/laboratory?page=2", AGENT)


def test_a_parser_that_predates_wildcards_is_not_kept_out_of_a_chapter(client):
    """Python 3.11's parser is one. It reads `Disallow: /retries?` as `Disallow: /retries`."""
    rules = RobotFileParser()
    rules.parse(client.get("/robots.txt").text.splitlines())

    assert [page.url for page in contents.pages() if not rules.can_fetch(AGENT, HOST + page.url)] == []


@pytest.mark.parametrize(("url", "expected"), [("/", False), ("/retries", True), ("/build?round=2", True)])
def test_chapters_and_pages_with_a_query_say_nofollow(soup, url, expected):
    assert says_nofollow(soup(url)) == expected


def test_the_first_screen_of_a_presentation_says_nofollow(soup):
    assert says_nofollow(soup("/teach/plans/retries/present"))
