"""The links from a file to the lesson. They lead to a live server if there is one, and are otherwise plain text."""

import re
from urllib.parse import urlsplit

from markupsafe import Markup, escape

from lessons.authoring import params
from webapp.http.exceptions import BadRequestError
from webapp.http.urls import without_root

MAX_SITE_LENGTH = 200
_LINK = re.compile(r'<a (?P<before>(?:[\w-]+(?:="[^"]*")?\s+)*?)href="(?P<path>/(?!/)[^"]*)"(?: +target="_blank")?')


def parse_site(text: str, label: str = "") -> str:
    """Return a live server's address without its final slash, or "" for none. Raises BadRequestError."""
    site = text.strip().rstrip("/")
    if site and not _is_site(site):
        allowed = f"the http:// or https:// address of a Queue Lab server, of at most {MAX_SITE_LENGTH} characters"
        raise BadRequestError([params.invalid_value("site", text, allowed, label)])
    return site


def _is_site(site: str) -> bool:
    try:
        parts = urlsplit(site)
    except ValueError:
        return False
    is_plain = site.isprintable() and not re.search(r"[\s?#]", site) and len(site) <= MAX_SITE_LENGTH
    return is_plain and parts.scheme in ("http", "https") and bool(parts.hostname)


def point_at(site: str, html: str) -> Markup:
    """Return HTML whose links to the lesson's pages lead to `site`, or nowhere if that is empty."""

    def relink(match: re.Match[str]) -> str:
        target = f'href="{escape(site)}{without_root(match["path"])}" target="_blank"' if site else ""
        return f"<a {match['before']}{target}"

    return Markup(_LINK.sub(relink, html) if 'href="/' in html else html)
