"""Cookies that only mean something to one database, so their names end with that database's ID.

Browsers share a host's cookies between its ports. With fixed names, a server with another database would replace them.
"""

from flask import request

from webapp.db.extension import get_database


def scope_cookie_name(name: str) -> str:
    """Return a cookie's name for the current database, such as "learner_3fa85f64". Raises DatabaseUnavailable."""
    return f"{name}_{get_database().public_id()}"


def read_scoped_cookie(name: str) -> str:
    """Return the request's cookie for the current database, or "" if it has none. Raises DatabaseUnavailable."""
    if not any(sent.startswith(f"{name}_") for sent in request.cookies):
        return ""  # A new visitor can read the lesson without the database being opened.
    return request.cookies.get(scope_cookie_name(name), "")
