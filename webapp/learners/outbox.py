"""The server's side of the browser's outbox (static/js/lib/saving.js).

A page names its *owner*, such as "3fa85f64.9b2e0c11d4a7f350": an ID of the database and one of the learner. Either is
empty if it doesn't exist yet. Each save from that page carries the owner, and is accepted only for that owner.
"""

import hashlib
import re

from flask import Response, abort, jsonify, request
from werkzeug.exceptions import Gone

from lessons.authoring import params
from webapp.db.extension import get_database
from webapp.http.exceptions import BadRequestError

OWNER_HEADER = "Save-Owner"
MADE_AT_HEADER = "Save-Made-At"
LEARNER_GONE = "It belongs to progress that was deleted, or whose cookie this browser no longer has. Reload the page."


def is_save() -> bool:
    """Return whether the request comes from the outbox."""
    return OWNER_HEADER in request.headers


def name_owner(database_id: str, token: str) -> str:
    """Return the owner's name. Scripts can read it, so it must not reveal the token."""
    learner_id = hashlib.sha256(f"owner {token}".encode()).hexdigest()[:16] if token else ""
    return f"{database_id}.{learner_id}"


def names_learner() -> bool:
    """Return whether the request is a save for an existing learner, which must never create a new one."""
    return bool(request.headers.get(OWNER_HEADER, "").partition(".")[2])


def check_owner(token: str) -> None:
    """Refuse a save for another database or another learner than the one with `token`. Raises DatabaseUnavailable."""
    owner = request.headers[OWNER_HEADER]
    database_id = get_database().public_id()
    if owner.partition(".")[0] not in ("", database_id):
        # The browser keeps this save, because the other database may be served at this address again.
        response = jsonify(saved=False, other_database=True, message="This save belongs to another database.")
        response.status_code = 409
        abort(response)
    if names_learner() and owner != name_owner(database_id, token):
        raise Gone(LEARNER_GONE)


def made_at_ms() -> int | None:
    """Return when the save was made, by the browser's clock, or None if the request doesn't say."""
    text = request.headers.get(MADE_AT_HEADER)
    if text is None:
        return None
    if not re.fullmatch(r"[0-9]{1,15}", text):
        raise BadRequestError([params.invalid_value(MADE_AT_HEADER, text, "a Unix time in milliseconds")])
    return int(text)


def confirm(token: str) -> Response:
    """Return the response that tells a script that its save is stored, and the outbox for whom."""
    if not is_save():
        return jsonify(saved=True)
    return jsonify(saved=True, owner=name_owner(get_database().public_id(), token))
