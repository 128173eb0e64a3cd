"""Which requests are for an embed, so that their errors can be shown in the frame."""

import re

from flask import Blueprint, Flask, current_app, request

# This reads the raw query, which may be too malformed to parse. A common mistake is a second "?" for an "&".
_EMBED_FIELD = re.compile(rb"(?:^|[&?])view=embed(?:$|[&?])")


def register(app: Flask, *blueprints: Blueprint) -> None:
    """Name the blueprints that have embeds. Other sites can frame their errors, which must not depend on a cookie."""
    app.extensions.setdefault("embed_blueprints", set()).update(blueprint.name for blueprint in blueprints)


def is_requested() -> bool:
    """Return whether the request loads an address with `view=embed` that belongs to an embed, or to no page at all."""
    if request.method not in ("GET", "HEAD") or "HX-Request" in request.headers:
        return False
    if request.endpoint and request.blueprint not in current_app.extensions["embed_blueprints"]:
        return False
    return bool(_EMBED_FIELD.search(request.query_string))
