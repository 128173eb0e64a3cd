"""Permission to teach and to control a room, and the cookies that identify instructors and students.

Browsers are identified by random tokens. The database stores only their hashes.
"""

import hashlib
import hmac
import secrets

from flask import after_this_request, current_app, request
from werkzeug import Response

from webapp.classroom.repository.rooms import Room
from webapp.db.extension import get_database
from webapp.http.security import is_local_request
from webapp.http.urls import link
from webapp.logs import warn_once

SIGN_IN_COOKIE = "instructor_sign_in"  # Proves that the browser has entered the instructor key.
INSTRUCTOR_COOKIE = "instructor"  # Controls the rooms that were opened with it, and lists its plans.
REMOTE_COOKIE = "remote"  # Controls one room, and is sent only to that room's URLs.
STUDENT_COOKIE = "student"
COOKIE_LIFETIME_S = 30 * 24 * 3600
INSTRUCTOR_LIFETIME_S = 400 * 24 * 3600  # Next year's course still finds its plans. Browsers allow no longer.
# Sign-in is not rate limited, because a student on the same network could use the limit to lock the instructor out.
# The key has to be too long to guess instead.
MIN_KEY_LENGTH = 16


def is_class_laptop() -> bool:
    """Return whether the server runs with --class and this request comes from the same machine."""
    return bool(current_app.config["CLASS"]) and is_local_request()


def may_teach() -> bool:
    """Return whether this browser may read plans and open rooms."""
    proof = request.cookies.get(SIGN_IN_COOKIE, "")
    if is_class_laptop() or _is_proof_of_key(proof):
        return True
    if proof:
        warn_once("A browser signed in with another instructor key. Check that all instances have the same key.")
    return False


def sign_in(key: str) -> bool:
    """Sign this browser in if `key` is the instructor key, and return whether it is."""
    proof = _derive_proof(key)
    if not _is_proof_of_key(proof):
        return False
    set_cookie(SIGN_IN_COOKIE, proof)
    return True


def may_control(room: Room) -> bool:
    """Return whether this browser may control a room and see its notes and report."""
    is_owner = hmac.compare_digest(room.instructor_hash, read_identity(INSTRUCTOR_COOKIE))
    return is_owner or is_class_laptop() or is_paired(room)


def is_paired(room: Room) -> bool:
    """Return whether this browser has been given a room's remote token."""
    return _is_remote_token(room, request.cookies.get(REMOTE_COOKIE, ""))


def derive_remote_token(room: Room) -> str:
    """Return the token that lets a browser control this room, and no other. Resetting the room's access changes it."""
    message = f"remote {room.id} {room.invite}".encode()
    return hmac.new(get_database().secret_key(), message, "sha256").hexdigest()[:32]


def pair_remote(room: Room, token: str) -> bool:
    """Let this browser control a room if `token` is its remote token, and return whether it is."""
    if not _is_remote_token(room, token):
        return False
    set_cookie(REMOTE_COOKIE, token, f"/teach/{room.id}")
    return True


def read_identity(cookie: str) -> str:
    """Return the hash of this browser's token. Without the cookie, the result matches no stored hash."""
    return hash_token(request.cookies.get(cookie, ""))


def ensure_identity(cookie: str) -> str:
    """Return the hash of this browser's token, issuing a token if it has none."""
    token = request.cookies.get(cookie)
    return _remember(cookie, token) if token else issue_identity(cookie)


def issue_identity(cookie: str) -> str:
    """Give this browser a new token, and return its hash."""
    return _remember(cookie, secrets.token_urlsafe(24))


def hash_token(token: str) -> str:
    """Return the form in which a token is stored."""
    return hashlib.sha256(token.encode()).hexdigest()


def set_cookie(name: str, value: str, path: str = "/") -> None:
    """Set a cookie on the response to the current request. `path` excludes the application's prefix."""

    @after_this_request
    def add_cookie(response: Response) -> Response:
        secure = request.is_secure or request.headers.get("Origin", "").startswith("https:")
        lifetime_s = INSTRUCTOR_LIFETIME_S if name == INSTRUCTOR_COOKIE else COOKIE_LIFETIME_S
        response.set_cookie(name, value, lifetime_s, path=link(path), httponly=True, samesite="Lax", secure=secure)
        return response


def _remember(cookie: str, token: str) -> str:
    set_cookie(cookie, token)
    return hash_token(token)


def _is_remote_token(room: Room, token: str) -> bool:
    return bool(token) and hmac.compare_digest(token.encode(), derive_remote_token(room).encode())


def _derive_proof(key: str) -> str:
    return hmac.new(key.encode(), b"queue-lab instructor", "sha256").hexdigest()


def _is_proof_of_key(proof: str) -> bool:
    key = current_app.config["INSTRUCTOR_KEY"]
    return bool(key) and hmac.compare_digest(proof.encode(), _derive_proof(key).encode())
