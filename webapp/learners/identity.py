"""The current request's learner: the cookie that identifies them, and transactions on their progress."""

import math
import os
from collections.abc import Callable
from contextlib import suppress
from typing import TypeVar

from flask import Response, after_this_request, g, request
from werkzeug.exceptions import Gone, TooManyRequests

from webapp.db import DatabaseUnavailable
from webapp.db.cookies import read_scoped_cookie, scope_cookie_name
from webapp.db.extension import get_database
from webapp.db.rate_limit import SharedRateLimit
from webapp.db.sqlite import SQLiteDatabase
from webapp.http.rate_limit import client_network
from webapp.http.urls import link
from webapp.learners import outbox
from webapp.learners.repository import Learner, create_learner, find_learner, find_learner_for_update

COOKIE = "learner"
COOKIE_MAX_AGE_S = 400 * 24 * 3600  # As long as `queue-lab prune` keeps a learner, and the most that browsers allow.

# A class of 300 behind one IP address, with two browsers each, must fit.
NEW_LEARNERS = SharedRateLimit("new learners", period_s=3600, per_client=2_000, total=20_000)

T = TypeVar("T")


def token() -> str:
    """Return the token from the learner's cookie, or "" if the request has none. Raises DatabaseUnavailable."""
    return read_scoped_cookie(COOKIE)


def read(query: Callable[[Learner], T]) -> T | None:
    """Return `query(learner)`, or None if the request has no known learner. Raises DatabaseUnavailable.

    The response is marked as private, because it now depends on the cookie.
    """
    if not (cookie := token()):
        return None
    after_this_request(private)
    g.learner_token = cookie  # `owner()` has to trust the cookie if the database can't be read.
    with get_database().transaction() as connection:
        if learner := find_learner(connection, cookie):
            return query(learner)
    g.learner_token = ""
    return None


def owner() -> str:
    """Return the owner of the saves that the page being rendered will make. See `outbox`."""
    database = get_database()
    if isinstance(database, SQLiteDatabase) and not os.path.exists(database.path):
        return outbox.name_owner("", "")  # Reading the lesson doesn't create the file.
    try:
        database_id = database.public_id()
    except DatabaseUnavailable:
        return outbox.name_owner("", "")
    if "learner_token" not in g:
        with suppress(DatabaseUnavailable):
            read(lambda learner: None)
    return outbox.name_owner(database_id, g.get("learner_token", ""))


def write(update: Callable[[Learner], T]) -> tuple[Learner, T]:
    """Run `update(learner)` in one transaction, and return the learner and the result.

    A request without a known token gets a new learner, so pass the response to `remember()`. A new learner always gets
    a new token, so an attacker can't plant one that they know (session fixation).

    Raises DatabaseUnavailable, TooManyRequests, and Gone for a save whose learner has been deleted.
    """
    database = get_database()
    database.public_id()  # `remember()` needs it, and mustn't fail after the progress has been saved.
    if cookie := token():
        with database.transaction(write=True) as connection:
            if learner := find_learner_for_update(connection, cookie):
                return learner, update(learner)
    if outbox.names_learner():
        raise Gone(outbox.LEARNER_GONE)
    enforce_limit(NEW_LEARNERS, client_network(request))
    with database.transaction(write=True) as connection:
        learner = create_learner(connection)
        return learner, update(learner)


def enforce_limit(limit: SharedRateLimit, client: str, cost: int = 1) -> None:
    """Charge `cost` to the client under an hourly limit. Raises TooManyRequests if that exceeds it."""
    if wait_s := limit.try_spend(get_database(), client, cost):
        wait = f"{wait_s} seconds" if wait_s < 120 else f"{math.ceil(wait_s / 60)} minutes"
        message = f"There were too many {limit.name} in the last hour, so nothing was saved. Try again in {wait}."
        raise TooManyRequests(message, retry_after=wait_s)


def remember(response: Response, learner: Learner) -> Response:
    """Set or renew the learner's cookie on the response, and return the response."""
    # Behind a proxy that isn't configured as trusted, only the Origin header shows that the page uses HTTPS.
    secure = request.is_secure or request.headers.get("Origin", "").startswith("https:")
    name = scope_cookie_name(COOKIE)
    response.set_cookie(
        name, learner.token, COOKIE_MAX_AGE_S, path=link("/"), httponly=True, samesite="Lax", secure=secure
    )
    return response


def confirm(learner: Learner) -> Response:
    """Return the response that tells a script that its save is stored."""
    return remember(outbox.confirm(learner.token), learner)


def forget(response: Response) -> Response:
    """Delete the learner's cookie, and return the response."""
    response.delete_cookie(scope_cookie_name(COOKIE), link("/"), httponly=True, samesite="Lax")
    return response


def private(response: Response) -> Response:
    """Forbid caching, including the back/forward cache, and return the response."""
    response.headers["Cache-Control"] = "private, no-store"
    response.vary.add("Cookie")
    return response
