"""The built-in server, running a tiny application in a subprocess."""

import os
import re
import signal
import socket
import struct
import subprocess
import sys
import threading
from contextlib import ExitStack, suppress

import pytest

pytestmark = [
    pytest.mark.integration,
    pytest.mark.skipif(os.name != "posix", reason="uses POSIX signals and resource limits"),
]

PROGRAM = """
from gevent import monkey; monkey.patch_all()
import resource, sys, time
from flask import Flask
from webapp import server

app = Flask("test")

@app.get("/<float:delay_s>")
def slow(delay_s):
    yield "started "
    time.sleep(delay_s)
    yield "finished"

server.SHUTDOWN_GRACE_S = 50
{setup}
sys.exit(server.serve(app, "127.0.0.1", 0))
"""


@pytest.fixture
def start_server():
    """start_server(setup_code) returns the process and its port."""
    processes = []

    def start(setup=""):
        command = [sys.executable, "-c", PROGRAM.format(setup=setup)]
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        processes.append(process)
        return process, int(re.search(r":(\d+)/", process.stdout.readline())[1])

    yield start
    for process in processes:
        process.kill()
        process.communicate()


def send(port, data, ip="127.0.0.1"):
    connection = socket.create_connection(("127.0.0.1", port), timeout=20, source_address=(ip, 0))
    connection.sendall(data)
    return connection


def request(port, delay_s, headers="", ip="127.0.0.1"):
    return send(port, f"GET /{delay_s:.1f} HTTP/1.1\r\nHost: x\r\n{headers}Connection: close\r\n\r\n".encode(), ip)


def read_all(connection):
    with connection, connection.makefile("rb") as file:
        return file.read()


def test_first_signal_lets_requests_finish_and_second_stops_at_once(start_server):
    process, port = start_server()
    endless = request(port, 60)
    short = request(port, 0.5)
    endless.recv(1)
    short.recv(1)

    process.send_signal(signal.SIGTERM)
    assert b"finished" in read_all(short)
    assert process.poll() is None

    process.send_signal(signal.SIGINT)
    assert process.wait(timeout=20) == 0
    assert b"finished" not in read_all(endless)
    assert process.stderr.read() == ""


@pytest.mark.parametrize(("action", "stops"), [("SIG_DFL", True), ("SIG_IGN", False)], ids=["terminal", "nohup"])
def test_sighup_stops_the_server_once_requests_finish_unless_it_was_ignored(start_server, action, stops):
    process, port = start_server(f"import signal; signal.signal(signal.SIGHUP, signal.{action})")
    connections = [request(port, 0.5), request(port, 1)]
    for connection in connections:
        connection.recv(1)

    for connection in connections:  # Closing a terminal can send the signal twice.
        process.send_signal(signal.SIGHUP)
        assert b"finished" in read_all(connection)

    if stops:
        assert process.wait(timeout=20) == 0
    else:
        assert b"finished" in read_all(request(port, 0))


def test_misbehaving_clients_cause_no_errors(start_server):
    process, port = start_server("server.IDLE_TIMEOUT_S = 0.5")
    for connection in (send(port, b""), send(port, b"GET / HTTP/1.1\r\nHo"), request(port, 0.1)):
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.close()  # Sends a TCP reset.

    with send(port, b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 500 + b"\r\n") as too_many_headers:
        assert b" 400 " in too_many_headers.recv(100)
    assert read_all(send(port, b"")) == b"", "an idle connection is closed"
    assert b"finished" in read_all(request(port, 0.7)), "a slow response is not an idle connection"
    process.terminate()
    assert process.stderr.read() == ""


def test_large_headers_are_rejected(start_server):
    _, port = start_server()
    line = f"Accept: {'a/b,' * 2_500}\r\n"

    assert b"finished" in read_all(request(port, 0, line))
    with request(port, 0, line * 4) as connection:
        assert b" 431 " in connection.recv(100)


def test_idle_connections_make_way_for_requests(start_server):
    process, port = start_server("resource.setrlimit(resource.RLIMIT_NOFILE, (40, 40))")
    with ExitStack() as stack:
        in_progress = request(port, 0.5)
        in_progress.recv(1)
        for _ in range(60):
            stack.enter_context(send(port, b"GET / HT"))

        assert b"finished" in read_all(request(port, 0))
        assert b"finished" in read_all(in_progress)
    process.terminate()
    assert "Traceback" not in process.stderr.read()


@pytest.mark.skipif(sys.platform != "linux", reason="uses several loopback addresses")
def test_client_with_the_most_streams_makes_way_for_others(start_server):
    process, port = start_server("server.MAX_CONNECTIONS = 20")
    with ExitStack() as stack:
        bystander = request(port, 1, ip="127.0.0.2")
        bystander.recv(1)
        for _ in range(40):
            stack.enter_context(request(port, 60, ip="127.0.0.1")).recv(1)

        assert b"finished" in read_all(request(port, 0, ip="127.0.0.3"))
        assert b"finished" in read_all(bystander)
    process.kill()
    assert process.stderr.read() == ""


def test_a_flood_from_one_address_closes_neither_a_class_members_stream_nor_a_new_connection(start_server):
    setup = (
        "server.MAX_CONNECTIONS = 20\nfrom flask import request\nfrom webapp.http.connection import mark_connection\n"
    )
    _, port = start_server(setup + "app.before_request(lambda: mark_connection(request.headers.get('Member', '')))")
    with ExitStack() as stack:
        member = request(port, 2, "Member: Ada\r\n")
        member.recv(1)
        for _ in range(40):
            stack.enter_context(request(port, 60)).recv(1)

        assert b"finished" in read_all(request(port, 0))
        assert b"finished" in read_all(member)


def test_an_endless_body_does_not_block_other_connections(start_server):
    _, port = start_server()
    chunks = b"1\r\na\r\n" * 50_000
    endless = send(port, b"POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks)

    def keep_sending():
        with suppress(OSError):
            while True:
                endless.sendall(chunks)

    threading.Thread(target=keep_sending, daemon=True).start()
    with endless:
        assert b"finished" in read_all(request(port, 0.1))
