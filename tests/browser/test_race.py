from browser_helpers import PHONE
from playwright.sync_api import expect


def button(page, consumer, statement):
    return page.get_by_role("link", name=f"Consumer {consumer}: Run {statement}", exact=True)


def test_the_focus_moves_to_the_other_consumer_when_one_has_to_wait(open_page, violations):
    page = open_page("/idempotent-consumer/race?order=AABB", reduced_motion="reduce")
    button(page, "A", "UPDATE").press("Enter")
    expect(button(page, "A", "INSERT")).to_be_focused()
    button(page, "B", "UPDATE").press("Enter")
    expect(page.locator("#announcer")).to_contain_text("Consumer B has to wait")

    for consumer, statement in (("A", "INSERT"), ("A", "COMMIT"), ("B", "INSERT"), ("B", "COMMIT")):
        expect(button(page, consumer, statement)).to_be_focused()
        page.keyboard.press("Enter")
    expect(page.locator("#announcer")).to_contain_text("Goal reached. Both consumers checked")
    assert violations(page) == []


def test_on_a_phone_the_first_tap_on_the_picture_runs_a_statement(open_page):
    page = open_page("/idempotent-consumer", viewport=PHONE, has_touch=True, reduced_motion="reduce")
    scene = page.get_by_test_id("scene").filter(has_text="Race two consumers")
    button(scene, "B", "BEGIN").tap()

    expect(scene.get_by_test_id("caption")).to_have_text("Consumer B begins a transaction.")
    expect(button(scene, "B", "SELECT")).to_be_in_viewport()
