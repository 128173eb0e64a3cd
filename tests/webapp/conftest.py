"""Fixtures for web tests: applications, clients and parsed pages."""

from functools import cache

import pytest

from tests.benchmarks.servers import find_nginx
from tests.markup import parse_html
from tests.tiers import skip_or_fail
from tests.webapp.links import LinkChecker
from webapp import create_app


@pytest.fixture(scope="session")
def make_app(tmp_path_factory):
    """make_app(**settings) creates an application with its own empty database."""

    def make(**settings):
        return create_app({"TESTING": True, "DATABASE": tmp_path_factory.mktemp("data"), **settings})

    return make


@pytest.fixture(scope="session")
def app(make_app):
    """The application with default settings, shared by all tests."""
    return make_app()


@pytest.fixture
def client(app):
    """A new visitor, without cookies."""
    return app.test_client()


@pytest.fixture(scope="module")
def soup(app):
    """soup(url) returns the parsed page that a new visitor gets. Pages are cached, so don't modify them."""

    @cache
    def get(url):
        response = app.test_client().get(url, follow_redirects=True)
        assert (response.status_code, response.mimetype) == (200, "text/html"), url
        return parse_html(response.text)

    return get


@pytest.fixture(scope="module")
def link_checker(app):
    return LinkChecker(app)


@pytest.fixture
def require_nginx():
    if not find_nginx():
        skip_or_fail("needs nginx (apt install nginx-light)")
