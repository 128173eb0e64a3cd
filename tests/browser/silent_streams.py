"""Counts the stream connections that a page keeps open."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Condition, Thread

from browser_helpers import TIMEOUT_MS
from playwright.sync_api import Locator, Page

STREAM_URL = "**/stream?*"


class SilentStreamServer(ThreadingHTTPServer):
    """Opens streams but sends no messages. A message would make htmx close a leaked stream, and so hide the leak."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), StreamHandler)
        self._open_count = 0
        self._count_changed = Condition()

    def change_count(self, difference: int) -> None:
        with self._count_changed:
            self._open_count += difference
            self._count_changed.notify_all()

    def expect_open(self, count: int) -> None:
        """Wait until exactly this many connections are open."""
        with self._count_changed:
            self._count_changed.wait_for(lambda: self._open_count == count, TIMEOUT_MS / 1000)
            assert self._open_count == count, f"Open streams: {self._open_count}, expected {count}"


class StreamHandler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.server.change_count(+1)
        with suppress(ConnectionError):
            self.send_response(200)
            self.send_header("Content-Type", "text/event-stream")
            self.end_headers()
            self.rfile.read()  # This returns when the browser closes the connection.
        self.server.change_count(-1)


@contextmanager
def silent_streams(page: Page) -> Iterator[SilentStreamServer]:
    """Send a page's streams to a SilentStreamServer. Open the page with `intercept=True`."""
    with SilentStreamServer() as server:
        url = f"http://127.0.0.1:{server.server_port}/stream?silent"
        page.route(STREAM_URL, lambda route: route.continue_(url=url))
        Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        try:
            yield server
        finally:
            server.shutdown()


def start_stream(control: Locator) -> None:
    """Click a control that plays a run, and wait for its stream to open."""
    with control.page.expect_response(STREAM_URL):
        control.click()
