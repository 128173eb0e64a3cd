"""A newcomer's first press in a chapter is on the first screen, and shows what the chapter is about."""

import pytest
from browser_helpers import DESKTOP, PHONE
from playwright.sync_api import expect

RESULTS = {
    "sync-checkout": ("outcome", "100 ms"),
    "job-queue": ("outcome", "1 receipt"),
    "retries": ("caption", "503"),
    "dead-letters": ("outcome", "1 dead letter"),
    "idempotent-consumer": ("outcome", "408"),
    "outbox": ("outcome", "0 receipts, expected 1"),
    "fan-out": ("outcome", "1 of 3"),
}


@pytest.mark.sample("dead-letters")
@pytest.mark.parametrize("slug", RESULTS)
def test_on_a_phone_press_play_is_a_button_on_the_first_screen_that_shows_the_chapters_subject(open_page, slug):
    page = open_page(f"/{slug}?pace=0", viewport=PHONE, has_touch=True, is_mobile=True)
    link = page.get_by_role("link", name="Press Play")
    expect(link).to_be_in_viewport(ratio=1)
    expect(link).not_to_have_css("background-color", "rgba(0, 0, 0, 0)")
    expect(page.get_by_test_id("stage")).to_be_visible()
    expect(page.get_by_test_id("position")).to_contain_text("Step 1 of")

    link.tap()
    test_id, text = RESULTS[slug]
    expect(page.get_by_test_id(test_id)).to_contain_text(text)
    expect(page.get_by_test_id(test_id)).to_be_in_viewport()


def test_on_a_laptop_the_crash_before_the_ack_is_on_the_first_screen(open_page):
    page = open_page("/redelivery?pace=0", viewport=DESKTOP)
    page.evaluate("document.fonts.ready")
    crash = page.get_by_test_id("crash-before-ack")
    expect(crash).to_be_in_viewport(ratio=1)

    crash.click()
    expect(page.get_by_test_id("outcome")).to_contain_text("2 receipts")


def test_the_line_under_the_log_opens_the_code_that_python_runs(open_page):
    page = open_page("/outbox")
    line = page.get_by_test_id("running-line")
    expect(line).to_contain_text("Python runs programs.py on the server")

    line.get_by_role("link").click()
    expect(page.locator("#panel .file-name").first).to_contain_text("programs.py")


def test_press_play_works_without_javascript(open_page):
    page = open_page("/dead-letters", js=False, viewport=PHONE)
    page.get_by_role("link", name="Press Play").click()

    expect(page.get_by_test_id("outcome")).to_contain_text("1 dead letter")


def test_paper_has_the_first_scenes_picture_until_the_reader_moves_the_stage(open_page):
    page = open_page("/fan-out")
    caption = page.get_by_test_id("scene").first.locator(".caption:visible")
    opening = caption.text_content()
    page.emulate_media(media="print")
    expect(page.get_by_test_id("stage")).to_be_hidden()
    expect(caption).not_to_have_text(opening)

    page.emulate_media(media="screen")
    page.get_by_test_id("forward").click()
    expect(page.get_by_test_id("position")).to_contain_text("Step 2 of")
    page.emulate_media(media="print")
    expect(caption).to_have_id("caption")
