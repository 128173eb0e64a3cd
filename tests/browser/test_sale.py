from browser_helpers import PHONE
from playwright.sync_api import expect


def test_on_a_phone_the_goal_message_leaves_the_controls_free_for_the_next_goal(open_page, violations):
    page = open_page("/job-queue/add-workers?step=last", viewport=PHONE)
    message = page.locator(".scene.current").get_by_test_id("goal-feedback")
    long_sale = page.locator("#control-sale-long")

    page.locator("#control-workers-7").click()
    expect(message).to_contain_text("Goal reached")
    expect(message).to_be_in_viewport(ratio=0.99)
    expect(long_sale).to_be_in_viewport(ratio=1)
    assert page.locator("#status").text_content() == ""

    long_sale.click()
    expect(page.get_by_test_id("outcome")).to_have_attribute("data-status", "bad")
    page.locator("#control-workers-10").click()
    expect(page.locator("[data-testid=goal].reached")).to_have_count(2)
    assert violations(page) == []
