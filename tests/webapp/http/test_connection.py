"""Noticing that a client has left, with and without TLS."""

import asyncio
import socket
import ssl
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPSConnection
from urllib.parse import urlencode

import pytest

from tests.benchmarks.client import wait_until
from tests.benchmarks.servers import GUNICORN, INSTRUCTOR_KEY, _environment, _start
from webapp.http.connection import has_client_left

pytestmark = pytest.mark.integration


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    """The path of a file with a certificate for 127.0.0.1 and its key."""
    path = tmp_path_factory.mktemp("tls") / "server.pem"
    options = ["-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"]
    subprocess.run(["openssl", "req", *options, "-keyout", path, "-out", path], check=True, capture_output=True)
    return path


@pytest.fixture
def client_context(certificate):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(certificate)
    return context


def test_an_instructor_can_sign_in_when_gunicorn_serves_tls(certificate, client_context, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        command = [*GUNICORN, "--bind", f"fd://{listener.fileno()}", "--certfile", str(certificate)]
        with (
            _start(command, env=_environment(DATABASE=str(tmp_path)), pass_fds=[listener.fileno()]),
            closing(HTTPSConnection(*listener.getsockname(), timeout=60, context=client_context)) as connection,
        ):
            headers = {"Content-Type": "application/x-www-form-urlencoded"}
            connection.request("POST", "/teach/sign-in", urlencode({"key": INSTRUCTOR_KEY}), headers)

            assert connection.getresponse().status == 303


@pytest.mark.skipif(sys.platform != "linux", reason="Only Linux reports the state of a connection under TLS")
def test_a_client_that_closes_a_tls_connection_has_left(app, certificate, client_context):
    server_context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server_context.load_cert_chain(certificate)
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as threads:
        accepted = threads.submit(lambda: server_context.wrap_socket(listener.accept()[0], server_side=True))
        client = client_context.wrap_socket(
            socket.create_connection(listener.getsockname()), server_hostname="127.0.0.1"
        )
        with accepted.result() as connection, app.test_request_context(environ_base={"gunicorn.socket": connection}):
            assert not has_client_left()
            client.close()
            asyncio.run(wait_until(has_client_left))
