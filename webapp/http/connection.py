"""The current request's socket. WSGI has no standard way to reach it, but each of our servers provides it."""

import socket
import ssl
import sys

from flask import request

SOCKET_KEYS = ("queue_lab.socket", "gunicorn.socket", "werkzeug.socket")
SEND_TIMEOUT_S = 10.0
SEND_BUFFER_BYTES = 65_536
TCP_ESTABLISHED = 1  # Linux's number for the state of an open connection.


def has_client_left() -> bool:
    """Return whether the client has closed the connection. This neither waits nor consumes any data."""
    if not (connection := _find_socket()):
        return False
    if isinstance(connection, ssl.SSLSocket):
        return _is_closed_under_tls(connection)
    timeout_s = connection.gettimeout()
    try:
        connection.settimeout(0)
        return connection.recv(1, socket.MSG_PEEK) == b""
    except BlockingIOError:  # The connection is open, and the client has sent nothing more.
        return False
    except OSError:
        return True
    finally:
        connection.settimeout(timeout_s)


def disconnect_when_stalled() -> None:
    """Make the connection close if the client stops reading from it."""
    if connection := _find_socket():
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, SEND_BUFFER_BYTES)
        connection.settimeout(SEND_TIMEOUT_S)


def mark_connection(member: str) -> None:
    """Tell the built-in server which class member is using the connection, so that it closes other ones first."""
    if member and (handler := request.environ.get("queue_lab.handler")):
        handler.member = member


def _is_closed_under_tls(connection: socket.socket) -> bool:
    """Ask the kernel, because a TLS socket can't be peeked at. If it can't say, the client is taken to be there."""
    if sys.platform == "linux" and connection.family != socket.AF_UNIX:
        [state] = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)
        return state != TCP_ESTABLISHED
    return False


def _find_socket() -> socket.socket | None:
    return next((request.environ[key] for key in SOCKET_KEYS if key in request.environ), None)
