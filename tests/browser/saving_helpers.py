"""Helpers for the tests of saved progress and code."""

from pathlib import Path

import pytest
from playwright.sync_api import expect

FAILURES = ("ERR_FAILED", "ERR_CONNECTION", "ERR_EMPTY_RESPONSE", "status of 4", "status of 5")
WITHOUT_PYTHON = "Object.defineProperty(navigator, 'connection', { value: { saveData: true } })"
LIST_SAVES = "Object.keys(localStorage).filter((key) => key.includes(':save:'))"
# A chapter makes its first save when its IntersectionObserver reports, which can be after the page has loaded.
# One task notifies all of a frame's observers, so the page's has reported before the next call to the page.
AFTER_OBSERVERS = """() => new Promise((resolve) => {
  new IntersectionObserver((_, observer) => {
    observer.disconnect();
    resolve(true);
  }).observe(document.documentElement);
})"""


class Network:
    """Decides what happens to a browser's saves: `fate()` returns "sent", "dropped", "unanswered" or "held"."""

    def __init__(self, context):
        self.fate = lambda: "sent"
        self.held = []
        context.route(lambda url: "/static/" not in url, self._handle)

    def _handle(self, route):
        is_save = "save-owner" in route.request.headers or "/progress/place/" in route.request.url
        fate = self.fate() if is_save else "sent"
        if fate == "sent":
            route.continue_()
        elif fate == "held":
            self.held.append(route)
        else:
            if fate == "unanswered":
                route.fetch()
            route.abort()

    def go_down(self):
        self.fate = lambda: "dropped"

    def recover(self):
        self.fate = lambda: "sent"


def open_tab(page, path):
    tab = page.context.new_page()
    tab.goto(path)
    return tab


def wait_until_saved(page):
    page.wait_for_function(AFTER_OBSERVERS)
    for _ in range(300):
        if not page.evaluate(LIST_SAVES):
            return
        page.evaluate("dispatchEvent(new Event('online'))")  # Skip the backoff.
        page.wait_for_timeout(100)
    pytest.fail("The outbox never emptied.")


def saved(page, root=""):
    wait_until_saved(page)
    return page.request.get(f"{root}/progress/export.json").json()


def delete_progress(page):
    page.goto("/progress/delete")
    page.get_by_role("button", name="Delete my progress").click()
    expect(page.get_by_text("Your progress was deleted.")).to_be_visible()


def export_file(page, path="/progress"):
    page.goto(path)
    with page.expect_download() as download:
        page.get_by_text("Export progress").filter(visible=True).click()
    return Path(download.value.path()).read_bytes()


def import_file(page, content):
    page.goto("/progress")
    page.get_by_label("Import a progress file").set_input_files(
        {"name": "progress.json", "mimeType": "application/json", "buffer": content}
    )
    page.get_by_role("button", name="Import", exact=True).click()


def use_working_start(page, round):
    page.goto(f"/build?round={round}")
    page.get_by_role("button", name="Use a working start").click()
    page.get_by_role("button", name="Replace").click()
