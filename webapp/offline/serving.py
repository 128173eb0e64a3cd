"""Build files on the server without holding up other requests, and send them.

A file is built a frame at a time, between other requests. It's kept compressed, so a class shares one build.
"""

import gzip
import io
import threading
import zlib
from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager

from flask import Response, has_request_context, request

from webapp.http.connection import disconnect_when_stalled
from webapp.http.downloads import attach, make_file_stem
from webapp.http.limits import take_turn, yield_to_others
from webapp.http.rate_limit import client_network
from webapp.http.urls import root
from webapp.runs.workers import CLASS_BLUEPRINTS, POLL_S, check_waiting_request
from webapp.util.cache import KeyedLock, LRUCache

CACHE_BYTES = 64 * 2**20
CHUNK_BYTES = 2**17
SHARED_BUILDS = 2  # Classes have one more, so that they never wait for a visitor's file.

files = LRUCache[bytes](CACHE_BYTES, len, check_waiting_request)
_shared_builds = threading.Semaphore(SHARED_BUILDS)
_class_build = threading.Semaphore()
_client_builds = KeyedLock(check_waiting_request)


def send_file(key: Hashable, build: Callable[[], str], title: str) -> Response:
    """Return a download of the file that `key` stands for, calling `build` unless it's cached.

    `key` must cover all that the file depends on. Raises an HTTP error if the server is too busy.
    """

    def build_compressed() -> bytes:
        with _hold_build():
            return _compress(build())

    compressed = files.get((root(), key), build_compressed)
    disconnect_when_stalled()
    sends_gzip = bool(request.accept_encodings["gzip"])
    source = io.BytesIO(compressed)
    response = Response(
        _read_in_turns(source if sends_gzip else gzip.GzipFile(fileobj=source), _line()), mimetype="text/html"
    )
    response.vary.add("Accept-Encoding")
    if sends_gzip:
        response.content_encoding = "gzip"
        response.content_length = len(compressed)
    return attach(response, make_file_stem(title), "html")


def pause() -> None:
    """Let other requests run. Call this between frames. It raises an HTTP error if the build should be given up."""
    if has_request_context():
        yield_to_others()
        check_waiting_request()


def _line() -> Hashable:
    return (client_network(request), request.blueprint, "exports")


@contextmanager
def _hold_build() -> Iterator[None]:
    """Wait until this request may build. Each client builds one file at a time, so clients take turns."""
    builds = _class_build if request.blueprint in CLASS_BLUEPRINTS else _shared_builds
    with _client_builds.hold(_line()):
        while not builds.acquire(timeout=POLL_S):
            check_waiting_request()
        try:
            yield
        finally:
            builds.release()


def _compress(html: str) -> bytes:
    compressor = zlib.compressobj(wbits=zlib.MAX_WBITS + 16)  # Adding 16 selects the gzip format.
    chunks = []
    for start in range(0, len(html), CHUNK_BYTES):
        chunks.append(compressor.compress(html[start : start + CHUNK_BYTES].encode()))
        yield_to_others()
    return b"".join([*chunks, compressor.flush()])


def _read_in_turns(file: io.BufferedIOBase, line: Hashable) -> Iterator[bytes]:
    with file:
        while chunk := file.read(CHUNK_BYTES):
            yield chunk
            take_turn(line)
