"""A real server and a real browser. Every page of a test must stay free of console errors."""

import os
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Literal

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Browser, Error, Page, ViewportSize, expect, sync_playwright
from screens import CALM, Screen
from telling import KNOWN

ROOT = Path(__file__).resolve().parents[2]
NO_CHROMIUM = "no Chromium: install one, or name it in QUEUE_LAB_CHROMIUM"
PATIENCE_MS = 15_000  # for an answer on a machine that has much else to do
QUIET = [
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]
LAPTOP = Screen()
expect.set_options(timeout=PATIENCE_MS)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if item.path.is_relative_to(Path(__file__).parent):
            item.add_marker(pytest.mark.browser)


def chromium() -> str | None:
    names = (
        "chromium-headless-shell",
        "chromium",
        "chromium-browser",
        "google-chrome",
    )  # the first takes half the time
    return os.environ.get("QUEUE_LAB_CHROMIUM") or next(filter(None, map(shutil.which, names)), None)


class Server:
    """`queue-lab` in a process of its own, on a port that stays the same when it is started again."""

    def __init__(self, *options: str) -> None:
        self.options = options
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.port = probe.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        self.data = tempfile.TemporaryDirectory()  # progress is kept here, and not in the home of whoever tests
        self.start()

    def start(self) -> None:
        command = [sys.executable, "-m", "webapp.cli", "--port", str(self.port), "--data", self.data.name]
        command += self.options
        self.process = subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout is not None
        assert "http://" in self.process.stdout.readline(), "the server did not start"

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()


@pytest.fixture(scope="session")
def server() -> Iterator[Server]:
    server = Server()
    yield server
    server.kill()
    server.data.cleanup()


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    path = chromium()
    if not path:
        required = os.environ.get("CI") or os.environ.get("QUEUE_LAB_BROWSER") == "required"
        (pytest.fail if required else pytest.skip)(NO_CHROMIUM)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=path, args=QUIET)
        yield browser
        browser.close()


class Tabs:
    """Pages that are used again: a new one costs more than most tests do with it, and in a new context Python is loaded
    and compiled anew. A test finds them as new, as somebody whom the server does not know."""

    def __init__(self, browser: Browser) -> None:
        self.browser = browser
        self.kept: dict[str, Page] = {}
        self.names: dict[Page, int] = {}
        self.expected: tuple[str, ...] | None = None
        self.problems: list[str] = []

    def page(self, nth: int, context: dict[str, object]) -> Page:
        """The test's nth page, in a context with these options that no other page of the test has."""
        key = repr((nth, sorted(context.items())))
        if key not in self.kept:
            made = self.browser.new_context(**context)  # type: ignore[arg-type]
            made.set_default_timeout(PATIENCE_MS)
            made.on("console", lambda said: said.type in ("error", "warning") and self.note(said.page, said.text))
            made.on("weberror", lambda raised: self.note(raised.page, str(raised.error)))
            page = self.kept[key] = made.new_page()
            page.goto("/healthz")
            self.names[page] = page.evaluate(NAMES)
            page.on("crash", self.forget)
        return self.kept[key]

    def forget(self, page: Page) -> None:
        """The next test gets a new one."""
        self.kept = {key: one for key, one in self.kept.items() if one is not page}

    def note(self, page: Page | None, text: str) -> None:
        if self.expected is not None and not any(expected in text for expected in self.expected):
            self.problems.append(f"{page and page.url}: {text}")

    def leave(self, page: Page) -> None:
        """What the test has done is over, and what it has kept is gone, but for files: Python is large."""
        if page not in self.kept.values():  # it has crashed
            return page.context.close()
        for other in page.context.pages:
            if other is not page:
                other.close()
        page.context.set_offline(False)
        page.unroute_all()
        with suppress(Error):  # it may be on its way to another page
            page.evaluate(KNOWN)
        while True:
            try:
                page.goto("/healthz")
                break
            except Error as error:
                if "interrupted by another navigation" not in error.message:
                    raise
        page.evaluate("localStorage.clear(); sessionStorage.clear()")
        page.mouse.move(-1, -1)
        page.context.clear_cookies()
        if page.evaluate(NAMES) != self.names[page]:  # an init script or a clock of the test's own would stay
            self.forget(page)
            page.context.close()


NAMES = "Object.getOwnPropertyNames(globalThis).length"


@pytest.fixture(scope="session")
def tabs(browser: Browser) -> Tabs:
    return Tabs(browser)


@contextmanager
def pages(tabs: Tabs, server: Server, screen: Screen = LAPTOP) -> Iterator[Callable[..., Page]]:
    opened: list[Page] = []
    tabs.expected, tabs.problems = (), []

    def open_page(
        path: str,
        js: bool = screen.js,
        errors: tuple[str, ...] = (),
        viewport: ViewportSize = screen.window,
        color_scheme: Literal["light", "dark"] = "light",
        reduced_motion: Literal["reduce", "no-preference"] = "reduce" if screen.way == CALM else "no-preference",
        forced_colors: Literal["active", "none"] = "none",
        **context: object,
    ) -> Page:
        tabs.expected = (*(tabs.expected or ()), *errors)
        page = tabs.page(len(opened), {"base_url": server.url, "java_script_enabled": js, **context})
        opened.append(page)
        page.set_viewport_size(viewport)
        looks = {"color_scheme": color_scheme, "reduced_motion": reduced_motion, "forced_colors": forced_colors}
        page.emulate_media(media="screen", **looks)  # type: ignore[arg-type]
        page.goto(path)
        return page

    yield open_page
    problems, tabs.expected = tabs.problems, None
    for page in opened:
        tabs.leave(page)
    assert problems == []


@pytest.fixture
def screen() -> Screen:
    """Unless the test is `on_each_screen`."""
    return LAPTOP


@pytest.fixture
def open_page(tabs: Tabs, server: Server, screen: Screen) -> Iterator[Callable[..., Page]]:
    """open_page(path, js=True, errors=(), viewport=..., color_scheme=..., **context options) -> a page at that path;
    `errors` are texts to expect."""
    with pages(tabs, server, screen) as open_page:
        yield open_page


@pytest.fixture
def serve_and_open(browser: Browser) -> Iterator[Callable[..., tuple[Server, Callable[..., Page]]]]:
    """serve_and_open("--prefix", "/lab") -> a server of its own with these options, and open_page for it."""
    with ExitStack() as stack:

        def serve(*options: str) -> tuple[Server, Callable[..., Page]]:
            server = Server(*options)
            stack.callback(server.data.cleanup)
            stack.callback(server.kill)
            return server, stack.enter_context(pages(Tabs(browser), server))

        yield serve


@pytest.fixture(scope="module")
def open_shared_page(browser: Browser, server: Server) -> Iterator[Callable[..., Page]]:
    """The same for a page that several tests use, one after the other."""
    with pages(Tabs(browser), server) as open_page:
        yield open_page


# Two thirds of axe's time go into contrast, and text of the same colours has the same: one of each look is enough.
ONE_OF_EACH_LOOK = """
(() => {
  const looks = new Set(), nothing = ["rgba(0, 0, 0, 0)", "none", "1"];
  for (const one of document.querySelectorAll("body *")) {
    one.removeAttribute("data-look");
    const { width, height } = one.getBoundingClientRect();
    const text = [...one.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim());
    if (!text || width < 2 || height < 2) continue;
    const { color, fontSize, fontWeight } = getComputedStyle(one);
    const look = [color, fontSize, fontWeight, one.closest("[aria-disabled=true], :disabled") !== null];
    for (let around = one; around; around = around.parentElement) {
      const { backgroundColor, backgroundImage, opacity } = getComputedStyle(around);
      look.push(...[backgroundColor, backgroundImage, opacity].filter((part) => !nothing.includes(part)));
    }
    if (looks.size < looks.add(look.join()).size) one.setAttribute("data-look", "");
  }
  axe.configure({ rules: [{ id: "color-contrast", selector: "[data-look]" }] });
})()"""


@pytest.fixture(scope="session")
def violations() -> Callable[[Page], list[str]]:
    """violations(page) -> what axe-core finds wrong with the page as it is now, a line for each element; of text whose
    contrast is too low, one of each look."""
    axe = Axe(AXE_SCRIPT + ONE_OF_EACH_LOOK)

    def violations(page: Page) -> list[str]:
        # Without the passes, which it would describe one by one, it takes half the time.
        found = axe.run(page, options={"resultTypes": ["violations"]}).response["violations"]
        return [f"{one['id']}: {node['html'][:160]}" for one in found for node in one["nodes"]]

    return violations
