"""Helpers for the tests of a live class."""

from playwright.sync_api import expect


def screen(page):
    return page.locator("#class-screen")


def press(page, key, *followers):
    """Press a key, and wait until this page and its followers show the result, and the page takes another press."""
    version = int(screen(page).get_attribute("data-version")) + 1
    # The stream can show a move before its request is answered. While that answer is late, the page drops presses.
    with page.expect_request_finished(lambda request: request.url.endswith(("/move", "/settings"))):
        page.keyboard.press(key)
    for window in (page, *followers):
        expect(screen(window)).to_have_attribute("data-version", str(version))
    expect(page.locator("#connection")).not_to_contain_text("Waiting for the server")
