"""A learner's work is credited, and Continue leads to where they were."""

from browser_helpers import PHONE, Stage, wait_for_scrolling, wait_for_stage
from playwright.sync_api import expect
from saving_helpers import open_tab, saved

from lessons.catalog import contents

CRASHES = "/redelivery?scene=break-this-worker&pace=20"


def test_checking_a_puzzle_that_was_arranged_before_a_reload_earns_its_goal(visit):
    scene = next(scene for scene in contents.chapter("idempotent-consumer").scenes if scene.scenario.puzzle)
    code = scene.scenario.puzzle.format(scene.goals[0].solution["code"])
    page, _ = visit(f"/idempotent-consumer/fix-it?code={code}&pace=20")

    page.get_by_role("link", name="Try to break it").click()

    expect(page.locator(Stage.GOAL_REACHED)).to_be_visible()
    assert [goal["name"] for goal in saved(page)["goals"]] == ["fix-the-consumer"]


def test_playing_a_linked_run_to_its_goal_earns_it(visit):
    page, _ = visit(f"{CRASHES}&crash=before-ack&step=2")

    page.locator(Stage.PLAY).click()

    expect(page.locator(Stage.GOAL_REACHED)).to_be_visible()
    assert len(saved(page)["goals"]) == 1


def test_a_ticked_goal_is_earned_only_by_picking_a_run_that_reaches_it(visit):
    page, _ = visit(f"{CRASHES}&tried=before-ack")
    note = page.locator(".scene.current .unearned")
    page.locator(".scene.current .crash-listing a.gap").first.click()
    expect(page.locator(".scene.current .goal-feedback p")).to_be_visible()
    expect(note).to_be_visible()
    assert saved(page)["goals"] == []

    page.goto(f"{CRASHES}&crash=before-ack&step=last")
    page.locator(Stage.CRASH_POINT).click()

    expect(note).to_be_hidden()
    assert len(saved(page)["goals"]) == 1


def test_the_place_is_saved_for_another_scene_or_run_but_not_for_a_step(visit):
    page, _ = visit("/redelivery?pace=20")
    page.locator(".scene[data-scene=ack-first-instead]").evaluate("(scene) => scene.scrollIntoView()")
    expect(page.locator("#stage")).to_have_attribute("data-scene", "ack-first-instead")
    assert "scene=ack-first-instead" in saved(page)["place"]

    page.locator(".scene.current .crash-listing a.gap").first.click()
    expect(page.locator(".scene.current .goal-feedback p")).to_be_visible()
    place = saved(page)["place"]
    assert "crash=" in place

    page.get_by_test_id("back").click()
    wait_for_stage(page)
    assert saved(page)["place"] == place


def test_reading_on_a_phone_moves_the_place_forward_and_only_a_tap_moves_it_back(visit):
    page, _ = visit("/redelivery", viewport=PHONE)
    scenes = page.get_by_test_id("scene")
    first, later = (f"scene={scenes.nth(index).get_attribute('data-scene')}" for index in (0, 3))

    def read(index):
        scenes.nth(index).evaluate("(scene) => scene.scrollIntoView()")
        wait_for_scrolling(page)

    read(3)
    assert later in saved(page)["place"]
    read(0)
    page.reload()
    wait_for_scrolling(page)
    read(1)
    page.evaluate("dispatchEvent(new Event('pagehide')); dispatchEvent(new Event('online'))")
    assert later in saved(page)["place"]

    page.get_by_test_id("forward").click()
    wait_for_scrolling(page)
    assert first in saved(page)["place"]


def test_continue_leads_to_the_tab_that_was_used_last_even_if_its_save_arrives_late(visit):
    page, network = visit(CRASHES)
    saved(page)
    other = open_tab(page, "/retries")
    wait_for_scrolling(other)
    assert saved(other)["place"] == "/retries"
    other.close()
    page.evaluate("dispatchEvent(new Event('blur'))")  # Playwright keeps every tab focused.
    network.go_down()

    page.locator("header.site a").first.click()
    link = page.get_by_role("link", name="Continue:")
    expect(link).to_have_attribute("href", "/retries")
    network.recover()

    assert "break-this-worker" in saved(page)["place"]
    expect(link).to_have_attribute("href", saved(page)["place"])


def test_a_sign_in_page_in_place_of_a_verdict_counts_as_a_lost_connection(visit):
    page, _ = visit("/redelivery/short-lease?pace=20")
    question = page.locator(".scene.current .question")
    page.route("**/questions/*", lambda route: route.fulfill(content_type="text/html", body="<h1>Guest Wi-Fi</h1>"))

    question.get_by_role("button", name="still alive").click()

    expect(question).to_contain_text("Your answer is kept")
    page.unroute("**/questions/*")
    expect(question.get_by_test_id("feedback")).to_be_visible()
    assert len(saved(page)["predictions"]) == 1
