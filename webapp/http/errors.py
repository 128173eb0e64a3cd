"""Error responses in the format that the client asked for: HTML, JSON or plain text."""

import re
from typing import Any
from urllib.parse import quote

from flask import Flask, Response, current_app, g, jsonify, redirect, render_template, request
from flask.typing import ResponseReturnValue
from werkzeug.exceptions import (
    BadRequest,
    HTTPException,
    NotFound,
    RequestEntityTooLarge,
    RequestURITooLarge,
    SecurityError,
)

from webapp.http import embeds
from webapp.http.exceptions import BadRequestError, NotFoundError
from webapp.http.urls import link

MAX_URL_BYTES = 8_000
MAX_QUERY_FIELDS = 200


def install(app: Flask) -> None:
    """Register the error handlers, and the checks that reject malformed URLs."""
    app.before_request(_validate_url)
    app.before_request(_redirect_extra_slashes)
    app.register_error_handler(BadRequestError, handle_bad_request)
    app.register_error_handler(NotFoundError, _handle_not_found)
    app.register_error_handler(HTTPException, _handle_http_error)


def error_response(
    status: int,
    title: str,
    message: str,
    data: dict[str, Any] | None = None,
    template: str = "error.html",
    context: dict[str, Any] | None = None,
) -> Response:
    """Build an error response. `data` adds fields to the JSON format, and `context` is passed to the HTML template."""
    match _preferred_mimetype():
        case "application/json":
            response = jsonify({"error": title, "message": message, **(data or {})})
        case "text/plain":
            response = Response(message + "\n", mimetype="text/plain")
        case _:
            # A stage that shows the problems in its Settings form is already an embed.
            if embeds.is_requested() and not g.get("may_be_framed", False):
                g.may_be_framed = True
                template = "embed_error.html"
            response = Response(render_template(template, title=title, message=message, **(context or {})))
    response.status_code = status
    response.vary.add("Accept")
    return response


def _preferred_mimetype() -> str:
    if request.path.endswith(".json"):
        return "application/json"
    if request.path.endswith((".txt", "/stream", "/healthz")):
        return "text/plain"
    return request.accept_mimetypes.best_match(["text/html", "application/json", "text/plain"], default="text/html")


def _validate_url() -> None:
    # Measure the URL as it was sent, if the server provides it: %41 is three bytes but decodes to one.
    raw_url = request.environ.get("RAW_URI") or request.environ.get("REQUEST_URI") or quote(request.path)
    raw_path = raw_url.partition("?")[0]
    if len(raw_path) + len("?") + len(request.query_string) > MAX_URL_BYTES:
        raise RequestURITooLarge(f"The URL must be at most {MAX_URL_BYTES:,} bytes long.")
    if request.query_string.count(b"&") >= MAX_QUERY_FIELDS:
        raise RequestURITooLarge(f"The URL can have at most {MAX_QUERY_FIELDS} fields.")
    try:
        request.query_string.decode()
    except UnicodeDecodeError:
        raise BadRequest("The query string must be valid UTF-8.") from None


def _redirect_extra_slashes() -> ResponseReturnValue | None:
    """Redirect a path with repeated slashes or a trailing slash to the same path without them."""
    # Werkzeug's own redirect uses an absolute URL, which would echo the untrusted Host header.
    path = "/" + re.sub("/+", "/", request.path).strip("/")
    if path == request.path:
        return None
    if any(segment in (".", "..") for segment in path.split("/")):
        # A browser sends dot segments only if they are encoded, as in "..%2f". A redirect would decode them, and the
        # browser would then follow them to another route.
        raise NotFound
    query = request.query_string.decode("latin-1")
    return redirect(link(quote(path)) + (f"?{query}" if query else ""), 308)


def handle_bad_request(error: BadRequestError) -> Response:
    """Build the response for invalid fields."""
    data = {"problems": [problem.to_dict() for problem in error.problems]}
    context = {**error.page, "problems": error.problems}
    return error_response(error.status, error.title, str(error), data, error.template, context)


def _handle_not_found(error: NotFoundError) -> Response:
    return error_response(404, "Page not found", str(error), {"back": error.back}, context={"back": error.back})


def _handle_http_error(error: HTTPException) -> ResponseReturnValue:
    status = error.code or 500
    if status < 400:
        return error.get_response(request.environ)
    title = "Page not found" if status == 404 else error.name
    response = error_response(status, title, _describe(error), {"back": link("/")})
    for name, value in error.get_headers(request.environ):
        if name.lower() in ("allow", "retry-after"):
            response.headers[name] = value
    return response


def _describe(error: HTTPException) -> str:
    if error.description == NotFound.description:
        return "There is no page at this URL."
    if isinstance(error, SecurityError):  # Werkzeug's message would echo the Host header.
        return "The Host header doesn't match any of this server's names."
    if isinstance(error, RequestEntityTooLarge) and error.description == RequestEntityTooLarge.description:
        config = current_app.config  # Werkzeug doesn't say which limit was exceeded.
        return (
            f"The request is too large. A form can have at most {config['MAX_FORM_PARTS']:,} fields "
            f"and {config['MAX_CONTENT_LENGTH']:,} bytes in total."
        )
    return error.description or error.name
