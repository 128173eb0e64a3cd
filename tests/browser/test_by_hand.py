import re

import pytest
from browser_helpers import PHONE, wait_for_stage
from playwright.sync_api import expect


def button(page, name):
    return page.get_by_role("link", name=name, exact=True)


def test_learner_finishes_a_job_by_keyboard_undoes_with_back_and_keeps_the_goals(open_page, violations):
    page = open_page("/job-queue/by-hand", reduced_motion="reduce")
    reached = page.locator("[data-testid=goal].reached")

    button(page, "Checkout: Enqueue").press("Enter")
    expect(page).to_have_url(re.compile("ops=enqueue"))
    expect(button(page, "Checkout: Enqueue")).to_be_focused()
    button(page, "Worker A: Claim").press("Enter")
    expect(button(page, "Worker A: Send email")).to_be_focused()
    ack_position = button(page, "Worker A: Ack").bounding_box()
    page.keyboard.press("Enter")
    expect(button(page, "Worker A: Ack")).to_be_focused()
    assert button(page, "Worker A: Ack").bounding_box() == ack_position
    with page.expect_response(lambda response: "ack.A" in (response.request.post_data or "")):
        page.keyboard.press("Enter")
    expect(page.get_by_test_id("outcome")).to_have_attribute("data-status", "good")
    assert violations(page) == []

    page.go_back()
    expect(button(page, "Worker A: Ack")).to_be_visible()
    page.go_back()
    expect(button(page, "Worker A: Send email")).to_be_visible()
    page.go_forward()
    expect(button(page, "Worker A: Send email")).to_be_hidden()

    button(page, "Reset").press("Enter")
    expect(button(page, "Checkout: Enqueue")).to_be_focused()
    page.reload()
    expect(reached).to_have_count(1)


def test_a_later_crash_is_not_a_cause_of_losing_a_job(open_page):
    page = open_page("/job-queue/by-hand")
    for last_action in ("Ack", "Crash"):
        for name in ("Checkout: Enqueue", "Worker A: Claim", f"Worker A: {last_action}"):
            button(page.get_by_test_id("stage"), name).click()
            wait_for_stage(page)
    expect(page.get_by_test_id("caption")).to_contain_text("crashes")

    button(page.get_by_test_id("outcome"), "Why?").click()

    expect(page.get_by_test_id("causes").locator("li").last).to_contain_text("acks job-1")


@pytest.mark.parametrize("view", ["page", "embed"])
def test_the_buttons_work_on_a_phone_without_javascript(open_page, view):
    page = open_page(f"/job-queue/by-hand?view={view}", js=False, viewport=PHONE)
    for name in ("Checkout: Enqueue", "Worker B: Claim", "Worker B: Send email", "Worker B: Ack"):
        button(page.get_by_test_id("stage"), name).click()
    expect(page.get_by_test_id("outcome")).to_have_attribute("data-status", "good")


@pytest.mark.parametrize("path", ["/job-queue/by-hand", "/idempotent-consumer/race?order=none&skip=1"])
def test_the_first_move_leaves_play_where_it_was(open_page, path):
    page = open_page(path, reduced_motion="reduce")
    page.evaluate("document.fonts.ready")
    undo = button(page.get_by_test_id("stage"), "Undo")
    expect(undo).to_be_disabled()
    before = page.get_by_test_id("play").bounding_box()

    page.locator("#stage a.action:visible").first.click()

    expect(undo).to_be_enabled()
    assert page.get_by_test_id("play").bounding_box() == pytest.approx(before, abs=1)
