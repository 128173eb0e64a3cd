"""Every chapter, and one page of each other kind, passes axe and fits the screen."""

import pytest
from browser_helpers import DESKTOP, NARROWEST, SIDEWAYS_PHONE, first_picture_url
from playwright.sync_api import expect

from lessons.catalog import contents

CHAPTERS = [first_picture_url(page.slug) if page.scenes else f"/{page.slug}" for page in contents.pages()]
PATHS = [*CHAPTERS, "/redelivery", "/", "/practice/sms-consumer?crash=once", "/progress", "/glossary", "/teach"]


@pytest.mark.parametrize(
    ("viewport", "color_scheme"),
    [
        pytest.param(NARROWEST, "dark", id="narrow-dark"),
        pytest.param(DESKTOP, "light", id="desktop-light", marks=pytest.mark.slow),
    ],
)
def test_pages_pass_axe_and_do_not_scroll_sideways(open_page, violations, viewport, color_scheme):
    page = open_page("/healthz", viewport=viewport, color_scheme=color_scheme)
    problems = []
    for path in PATHS:
        page.goto(path)
        problems += [f"{path}: {violation}" for violation in violations(page)]
        if page.evaluate("document.documentElement.scrollWidth") > viewport["width"]:
            problems.append(f"{path}: wider than the screen")

    assert problems == []


def test_axe_ignores_a_card_that_is_fading_in_but_reports_faint_text(open_page, violations):
    page = open_page("/dead-letters?step=first-claim")
    page.locator("#stage .fresh").first.evaluate(
        """(card) => {
          card.replaceWith(card.cloneNode(true)); // This restarts the card's animation.
          for (const animation of document.getAnimations()) {
            animation.pause();
            animation.currentTime = 450;
          }
        }"""
    )
    assert violations(page) == []

    page.locator("h1").evaluate("heading => heading.style.opacity = 0.2")
    assert violations(page)[0].startswith("color-contrast: <h1")


def test_the_buttons_of_a_review_do_not_cover_the_line_that_has_the_focus(open_page):
    page = open_page("/build?review=1", viewport=SIDEWAYS_PHONE, reduced_motion="reduce")
    lines = page.locator("label.diff-line")
    lines.first.locator("input").focus()

    for line in lines.all()[1:]:
        page.keyboard.press("ArrowDown")
        assert line.bounding_box()["y"] < page.locator(".review-actions").bounding_box()["y"]


def test_forced_colors_keep_the_current_tab_and_log_row_marked(open_page):
    page = open_page("/redelivery?step=3", forced_colors="active")

    for marked, other in (("#tab-log", "#tab-code"), ("#log li:last-child", "#log li:first-child")):
        expect(page.locator(marked)).to_have_css("outline-style", "solid")
        expect(page.locator(other)).to_have_css("outline-style", "none")


def test_the_theme_switches_without_an_error_when_storage_is_blocked(open_page):
    page = open_page("/glossary")
    page.evaluate("Object.defineProperty(window, 'localStorage', {get() { throw new DOMException('Blocked'); }})")

    page.locator("#theme").click()

    expect(page.locator("html")).to_have_css("color-scheme", "dark")


def test_the_dark_theme_prints_in_the_light_colors(open_page):
    page = open_page("/recap")
    read_colors = "[getComputedStyle(document.body).color, getComputedStyle(document.body).colorScheme]"
    light = page.evaluate(read_colors)
    page.locator("#theme").click()
    assert page.evaluate(read_colors) != light

    page.emulate_media(media="print")
    assert page.evaluate(read_colors) == light
