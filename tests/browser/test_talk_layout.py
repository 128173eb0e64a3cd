"""The talk on a projector."""

from collections import defaultdict

import pytest
from browser_helpers import PROJECTOR
from classroom_helpers import find_screen, screen
from playwright.sync_api import expect

TALK = "/teach/plans/30-minutes/present"


def test_the_diagram_stays_still_between_the_steps_of_each_run(open_page):
    page = open_page(TALK, viewport=PROJECTOR, reduced_motion="reduce")
    boxes, texts = defaultdict(list), defaultdict(list)
    number = 1
    while screen(page).get_attribute("data-phase") != "wrap_up":
        if page.locator(".run-text").count():
            slide = screen(page).get_attribute("data-slide")
            boxes[slide].append(page.locator("#class-stage").get_by_test_id("diagram").bounding_box())
            texts[slide].append(page.locator(".run-text").is_visible())
        number += 1
        page.keyboard.press("PageDown")
        expect(page.locator(f"#back[href*='screen={number - 1}']")).to_be_attached()

    assert len(boxes) > 7
    for first, *later in boxes.values():
        assert later == [pytest.approx(first, abs=0.5)] * len(later)
    assert all(shown == [False] * (len(shown) - 1) + [True] for shown in texts.values())


def test_the_longest_badge_fits_on_one_line(open_page):
    number = find_screen("/idempotent-consumer?deliveries=2&step=last")
    page = open_page(f"{TALK}?screen={number}", viewport=PROJECTOR)
    badge = page.locator(".caption-row .pill")

    expect(badge).to_contain_text("expected 204")
    assert badge.evaluate("pill => pill.offsetHeight < 2 * parseFloat(getComputedStyle(pill).lineHeight)")
