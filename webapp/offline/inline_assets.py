"""Turn the site's stylesheets, fonts and scripts into text that can stand inside a page."""

import base64
import re

from flask import current_app

from webapp.http.assets import Asset
from webapp.http.scripts import RELATIVE_REFERENCE, resolve_reference


def to_data_url(media_type: str, data: bytes) -> str:
    """Return a URL that holds the data itself."""
    return f"data:{media_type};base64,{base64.b64encode(data).decode()}"


def get_asset(name: str) -> Asset:
    """Return a file by its path in static/."""
    return current_app.extensions["assets"][name]


def read_text(name: str) -> str:
    """Return a file's text with the line ends that a browser gives it, which are what its hash must cover."""
    return _decode(get_asset(name))


def inline_stylesheet(name: str) -> str:
    """Return a stylesheet with its fonts in it."""
    sheet = get_asset(name)

    def embed(reference: re.Match[str]) -> str:
        font = _follow(sheet, reference[0])
        return to_data_url(font.mimetype, font.body)

    return RELATIVE_REFERENCE.sub(embed, _decode(sheet))


def _decode(asset: Asset) -> str:
    return asset.body.decode().replace("\r\n", "\n")


def _follow(source: Asset, reference: str) -> Asset:
    path = resolve_reference(reference, source.path)
    return next(asset for asset in current_app.extensions["assets"].values() if asset.path == path)
