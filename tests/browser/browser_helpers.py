"""Helpers shared by the browser tests."""

import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Self

import pytest
from playwright.sync_api import Page, ViewportSize, expect

from lessons.authoring import params
from lessons.authoring.address import build_url
from lessons.catalog import contents

ROOT = Path(__file__).resolve().parents[2]
CHROMIUM_NAMES = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
INSTRUCTOR_KEY = "the-instructor-key-of-these-tests"
TIMEOUT_MS = 15_000
PYTHON_TIMEOUT_MS = 120_000  # Compiling Pyodide is slow on a busy machine.

# These are windows, not screens: a browser's bars take 140 to 180 px of a screen's height.
DESKTOP = ViewportSize(width=1280, height=585)  # a 1080p laptop at 150% scaling
LARGE_DESKTOP = ViewportSize(width=1536, height=730)  # the same laptop at 125%
MONITOR = ViewportSize(width=1920, height=945)
LARGE_MONITOR = ViewportSize(width=2560, height=1300)
PROJECTOR = ViewportSize(width=1280, height=720)  # in full screen
UPRIGHT_TABLET = ViewportSize(width=768, height=954)
SIDEWAYS_TABLET = ViewportSize(width=1024, height=698)
PHONE = ViewportSize(width=390, height=664)  # an iPhone 13
SMALL_PHONE = ViewportSize(width=360, height=640)
SIDEWAYS_PHONE = ViewportSize(width=667, height=331)
NARROWEST = ViewportSize(width=320, height=640)  # WCAG 1.4.10, Reflow
ZOOMED_200 = ViewportSize(width=683, height=312)  # a 768p laptop at 200% zoom
ZOOMED_400 = ViewportSize(width=320, height=256)
EMBED = ViewportSize(width=720, height=480)


class Stage:
    """The URL and CSS selectors that the Firefox, WebKit and path prefix journeys use to drive a chapter."""

    URL = "/redelivery"
    NEXT = "[data-testid=forward]"
    PLAY = "[data-testid=play]"
    CRASH_POINT = "[data-testid=crash-before-ack]"
    GOAL_REACHED = "[data-testid=goal].reached"
    QUESTION_OPTION = "[data-testid=question] button"
    QUESTION_FEEDBACK = "[data-testid=feedback]"

    @staticmethod
    def at_step(number: int) -> str:
        return f'#stage [data-step="{number}"]:not(li)'


class Server:
    """The application in a subprocess with a temporary data directory. Use it as a context manager."""

    def __init__(self, *options: str) -> None:
        self.options = options
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.port = probe.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        self.data = tempfile.TemporaryDirectory()
        self.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.kill()
        self.data.cleanup()

    def start(self) -> None:
        """Start the server and wait until it accepts connections. A restart keeps the port and the data."""
        command = [sys.executable, "-m", "webapp.cli", "--port", str(self.port), "--database", self.data.name]
        self.process = subprocess.Popen([*command, *self.options], cwd=ROOT, stdout=subprocess.PIPE, text=True)
        link = re.search(r"http://\S+", self.process.stdout.readline())
        if not link:
            self.kill()
            pytest.fail("The server did not start.")
        self.printed_link = link[0]

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()


def find_chromium() -> str | None:
    """Return the path in QUEUE_LAB_CHROMIUM, or else that of a Chromium on the PATH."""
    return os.environ.get("QUEUE_LAB_CHROMIUM") or next(filter(None, map(shutil.which, CHROMIUM_NAMES)), None)


def first_picture_url(slug: str) -> str:
    """Return the full address in a chapter's first `{{ scene }}`. The chapter's own address opens at step 1."""
    scene = contents.chapter(slug).scenes[0]
    return build_url(f"/{slug}", {**params.to_query(scene.params), "step": scene.step, "scene": scene.id})


def too_small(page: Page) -> list[str]:
    """Return the labels under 11 px and the buttons under 24 px (WCAG 2.5.8) in the diagrams that a page shows."""
    labels, buttons = page.evaluate(
        """() => {
          const height = (element) => element.getBoundingClientRect().height;
          const fontSize = (text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a;
          const shown = (selector) => [...document.querySelectorAll(selector)].filter(height);
          return [
            shown(".diagram text").map((text) => [text.textContent, fontSize(text)]),
            shown(".diagram .action rect").map((face) => [face.parentElement.textContent, height(face)]),
          ];
        }"""
    )
    assert labels, "The page shows no diagram."
    problems = [f"label {text}: {size:.1f} px" for text, size in labels if size < 11]
    problems += [f"button {text}: {size:.1f} px" for text, size in buttons if size < 24]
    return problems


def write_code(page: Page, source: str) -> None:
    """Replace the editor's contents. Pasting avoids the automatic indentation that typing would trigger."""
    editor = page.locator(".code-editor .cm-content")
    editor.focus()
    page.keyboard.press("ControlOrMeta+a")
    editor.evaluate(
        """(editor, text) => {
          const clipboardData = new DataTransfer();
          clipboardData.setData("text/plain", text);
          editor.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
        }""",
        source,
    )


def run_code(page: Page, outcome: str = "ok") -> None:
    """Press the run button and wait for the run to end with this outcome."""
    page.locator("[data-run]").click()
    expect(page.locator("[data-outcome]")).to_have_attribute("data-outcome", outcome, timeout=PYTHON_TIMEOUT_MS)


def run_code_and_edit_it(page: Page) -> None:
    """Press the run button, and paste a comment into the editor as soon as the run has started."""
    page.locator(".code-editor .cm-content").evaluate(
        """(editor) => {
          const root = document.querySelector("[data-python]");
          const observer = new MutationObserver(() => {
            if (root.dataset.python !== "running") return;
            observer.disconnect();
            const clipboardData = new DataTransfer();
            clipboardData.setData("text/plain", "# edited");
            editor.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
          });
          observer.observe(root, { attributeFilter: ["data-python"] });
        }"""
    )
    page.locator("[data-run]").click()


@contextmanager
def delayed_network(page: Page) -> Iterator[None]:
    """Hold back every request that the page's scripts make, until the block ends."""
    page.evaluate(
        """() => {
          const send = window.fetch;
          const released = new Promise((resolve) => { window.releaseRequests = resolve; });
          window.fetch = (...request) => released.then(() => send(...request));
        }"""
    )
    yield
    page.evaluate("releaseRequests()")


def wait_for_stage(page: Page) -> None:
    """Wait until the stage has loaded, and no press is waiting for its turn."""
    expect(page.locator("#stage[aria-busy], a.pressed")).to_have_count(0)


def wait_for_scrolling(page: Page) -> None:
    """Wait until the page has stopped scrolling, and the stage has followed it."""
    page.evaluate(
        """async () => {
          let before;
          do {
            before = scrollY;
            await new Promise(requestAnimationFrame);
            await new Promise((resolve) => setTimeout(resolve, 150)); // longer than the page's own SETTLE_MS
          } while (scrollY !== before);
        }"""
    )
    expect(page.locator("#stage[aria-busy]")).to_have_count(0)


def scroll_log_up(page: Page) -> None:
    """Turn the wheel over the log, and wait until the log has stopped with its newest row out of view."""
    log = page.locator(".panel-log").first
    log.hover()
    page.mouse.wheel(0, -100)
    log.evaluate(
        """async (log) => {
          let before;
          do {
            before = log.scrollTop;
            await new Promise((resolve) => setTimeout(resolve, 100));
          } while (log.scrollTop !== before);
        }"""
    )
    expect(log.locator("li").last).not_to_be_in_viewport(ratio=0.9)


def expect_newest_log_row(page: Page) -> None:
    """Wait until the log shows its newest row."""
    expect(page.locator(".panel-log").first.locator("li").last).to_be_in_viewport(ratio=0.9)


@contextmanager
def delayed_files(page, pattern):
    """Hold back the files that match a pattern until the block ends, and then wait for the page to load."""
    held = []
    page.route(pattern, lambda route: held.append(route))
    with page.expect_event("load"):
        yield
        assert held
        page.unroute(pattern)  # This also sends the requests that are waiting.
