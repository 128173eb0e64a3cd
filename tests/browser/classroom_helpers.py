"""Helpers for the tests of a live class."""

from playwright.sync_api import expect

from webapp.classroom.library import plan_library
from webapp.classroom.plans import lesson_plans
from webapp.classroom.rooms import presentation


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


def find_screen(address, plan="30-minutes"):
    """Return the number of the screen at which a ready-made plan presents a run, such as "/retries?step=first-retry".

    Without a step, it's the run's first screen. A vote's address, which has "crash=none", gives the vote's screen.
    """
    parsed = lesson_plans.parse((plan_library.read_bundled_plans() | plan_library.read_chapter_plans())[plan])
    for number, state in enumerate(presentation.list_screens(parsed), start=1):
        item = state.find_item(parsed)
        if state.is_in_item and address in (item.url, item.url_at(state.step)):
            return number
    raise LookupError(f"{plan} doesn't show {address}")
