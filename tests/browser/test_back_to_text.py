"""On a narrow screen, a link in the text scrolls to its run, and the reader can return to the link."""

import re

import pytest
from browser_helpers import (
    DESKTOP,
    PHONE,
    SIDEWAYS_PHONE,
    SIDEWAYS_TABLET,
    UPRIGHT_TABLET,
    ZOOMED_200,
    delayed_network,
    wait_for_scrolling,
    wait_for_stage,
)
from playwright.sync_api import expect
from saving_helpers import wait_until_saved

from lessons.catalog import contents

FIRST_LINK = "tries to send the receipt"
LINK_IN_ANOTHER_SCENARIO = "used up in 15 s"
LINK_OUTSIDE_ANY_SCENE = "From 1 s, full jitter"


def back_button(page):
    return page.get_by_role("button", name="Back to the text")


def press_button(page):
    back_button(page).click()


def press_back(page):
    page.go_back()


WAYS_BACK = pytest.mark.parametrize("go_back", [press_button, press_back], ids=["button", "Back"])


@pytest.fixture
def open_chapter(open_page):
    """Return a function that opens a chapter on a phone, with the glossary as the page before it."""

    def open_chapter(path, viewport=PHONE, **options):
        page = open_page("/glossary", viewport=viewport, **options)
        page.goto(path)
        page.evaluate("document.fonts.ready")
        return page

    return open_chapter


def find_link(page, name):
    return page.get_by_role("link", name=name, exact=True)


def tap(page, control):
    control.click()
    wait_for_stage(page)


def follow(page, name):
    """Tap a link in the text, and return the link."""
    link = find_link(page, name)
    tap(page, link)
    expect(back_button(page)).to_be_visible()
    link.blur()  # Otherwise, the link would have the focus after Back even if nothing returned it.
    return link


def expect_return_to(page, link):
    expect(link).to_be_focused()
    expect(link).to_be_in_viewport(ratio=0.9)
    expect(back_button(page)).to_be_hidden()


def expect_back_to_leave_the_chapter(page):
    page.go_back()
    expect(page).to_have_url("/glossary")


@pytest.mark.sample("tries to send the receipt-button", "used up in 15 s-Back", "From 1 s, full jitter-button")
@WAYS_BACK
@pytest.mark.parametrize("name", [FIRST_LINK, LINK_IN_ANOTHER_SCENARIO, LINK_OUTSIDE_ANY_SCENE])
def test_going_back_restores_the_place_and_leaves_no_extra_history_entry(open_chapter, name, go_back):
    page = open_chapter("/retries")
    link = find_link(page, name)
    # Have the run cached. A large one is made at low priority, which can outlast `expect` on a busy machine.
    page.request.get(link.get_attribute("href"), timeout=60_000)
    link.evaluate("link => link.scrollIntoView({ block: 'center' })")
    place = link.bounding_box()

    for _ in range(2):
        follow(page, name)
        expect(link).not_to_be_in_viewport()
        run_url = page.url
        go_back(page)
        expect_return_to(page, link)
        assert link.bounding_box() == pytest.approx(place, abs=2)
        assert page.url == run_url

    expect_back_to_leave_the_chapter(page)


@pytest.mark.slow
@pytest.mark.parametrize("chapter", contents.chapters_with_stage(), ids=lambda chapter: chapter.slug)
def test_every_link_in_a_chapters_text_has_a_way_back(open_chapter, chapter):
    page = open_chapter(f"/{chapter.slug}")
    for summary in page.get_by_text("Skip to the explanation").all():
        tap(page, summary)
    links = page.locator(".prose :is(p, li, td) a[data-stage]:not(.puzzle a)").all()
    assert links

    for link in links:
        tap(page, link)
        expect(back_button(page)).to_be_in_viewport(ratio=0.95)
        press_button(page)
        expect_return_to(page, link)


@pytest.mark.slow
@pytest.mark.parametrize(("path", "name"), [("/recap", "her parcel"), ("/retries", "The next request succeeds")])
def test_play_stays_on_the_screen_with_the_button_above_the_tallest_runs(open_chapter, violations, path, name):
    page = open_chapter(path)
    follow(page, name)

    expect(back_button(page)).to_be_in_viewport(ratio=0.95)
    expect(page.get_by_test_id("play")).to_be_in_viewport(ratio=0.99)
    assert violations(page) == []


@pytest.mark.slow
@pytest.mark.parametrize("viewport", [SIDEWAYS_PHONE, ZOOMED_200], ids=["sideways phone", "zoomed laptop"])
def test_the_button_is_on_the_screen_in_a_window_that_is_too_short_for_the_run(open_chapter, viewport):
    page = open_chapter("/retries", viewport)
    follow(page, LINK_OUTSIDE_ANY_SCENE)

    expect(back_button(page)).to_be_in_viewport(ratio=0.95)
    expect(page.get_by_test_id("caption")).to_be_in_viewport(ratio=0.99)


@pytest.mark.sample("tries to send the receipt")
@pytest.mark.parametrize("name", [FIRST_LINK, LINK_IN_ANOTHER_SCENARIO])
def test_continue_keeps_a_setting_that_was_run_before_going_back(open_chapter, name):
    page = open_chapter("/retries")
    link = follow(page, name)
    tap(page, page.locator("#tab-settings"))
    page.get_by_role("textbox", name="Max attempts").fill("7")
    tap(page, page.get_by_role("button", name="Run", exact=True))
    expect(back_button(page)).to_be_in_viewport(ratio=0.95)

    page.go_back()
    expect_return_to(page, link)
    wait_for_scrolling(page)
    page.evaluate("dispatchEvent(new Event('pagehide'))")  # Playwright can't see a closing page's requests.
    wait_until_saved(page)

    page.goto("/")
    page.get_by_role("link", name="Continue").first.click()
    expect(page).to_have_url(re.compile("max_attempts=7"))


@pytest.mark.slow
def test_the_button_leads_to_the_last_link_and_back_goes_on_to_the_one_before(open_chapter):
    page = open_chapter("/retries")
    first = follow(page, FIRST_LINK)
    second = follow(page, LINK_IN_ANOTHER_SCENARIO)
    run_url = page.url

    press_button(page)
    expect_return_to(page, second)
    page.go_back()
    expect_return_to(page, first)

    assert page.url == run_url
    expect_back_to_leave_the_chapter(page)


@pytest.mark.sample("answer")
@pytest.mark.parametrize(
    ("path", "name", "control"),
    [
        pytest.param("/retries", FIRST_LINK, ".question button", id="answer"),
        pytest.param("/outbox", "saves her order", ".crash-listing .gap", id="crash point"),
        pytest.param("/job-queue", "Try those buttons", "#stage a.action:visible", id="by-hand action"),
        pytest.param("/retries", FIRST_LINK, "[data-scene=tune-the-retries] .still > .start", id="another path"),
        pytest.param("/retries", FIRST_LINK, "[data-scene=retries-change-the-order] .still > .start", id="same path"),
    ],
)
def test_the_button_goes_when_the_reader_moves_on(open_chapter, path, name, control):
    page = open_chapter(path)
    follow(page, name)

    tap(page, page.locator(control).first)

    expect(back_button(page)).to_be_hidden()


@pytest.mark.slow
def test_back_returns_to_a_later_run_rather_than_to_a_link_that_the_reader_has_finished_with(open_chapter):
    page = open_chapter("/retries")
    link = follow(page, FIRST_LINK)
    press_button(page)
    expect_return_to(page, link)
    for scene in ("retries-change-the-order", "why-jitter-works"):
        tap(page, page.locator(f"[data-scene={scene}] .still > .start"))

    page.go_back()

    expect(page.get_by_test_id("stage")).to_have_attribute("data-scene", "retries-change-the-order")
    expect(page.get_by_test_id("caption")).to_be_in_viewport()


@pytest.mark.slow
def test_back_undoes_a_by_hand_action_and_then_returns_to_the_link(open_chapter):
    page = open_chapter("/job-queue")
    link = follow(page, "Try those buttons")
    tap(page, find_link(page.get_by_test_id("stage"), "Checkout: Enqueue"))

    page.go_back()
    expect(page.get_by_test_id("caption")).to_contain_text("The queue is empty")
    page.go_back()
    expect_return_to(page, link)


@pytest.mark.slow
def test_a_double_click_on_a_link_adds_one_history_entry(open_chapter):
    page = open_chapter("/retries")
    link = follow(page, LINK_IN_ANOTHER_SCENARIO)
    page.mouse.down(click_count=2)
    page.mouse.up(click_count=2)
    wait_for_stage(page)

    press_button(page)

    expect_return_to(page, link)
    expect_back_to_leave_the_chapter(page)


@pytest.mark.slow
def test_two_quick_presses_of_the_button_go_back_once(open_chapter):
    page = open_chapter("/retries")
    first = follow(page, FIRST_LINK)
    second = follow(page, LINK_IN_ANOTHER_SCENARIO)

    back_button(page).evaluate("button => { button.click(); button.click(); }")

    expect_return_to(page, second)
    page.go_back()
    expect_return_to(page, first)


def test_a_second_tap_near_the_button_does_not_follow_the_link_that_has_taken_its_place(open_chapter):
    page = open_chapter("/retries", has_touch=True)
    page.evaluate("() => { window.nowMs = 0; performance.now = () => nowMs; }")
    link = follow(page, FIRST_LINK)
    press_button(page)
    expect_return_to(page, link)
    home = page.locator("header.site .brand")

    page.evaluate("nowMs += 600")
    home.tap()
    expect(link).to_be_focused()
    follow(page, FIRST_LINK)

    page.go_back()
    page.evaluate("nowMs += 600")
    home.tap()
    expect(page).to_have_url("/")


@pytest.mark.sample("Back")
@WAYS_BACK
def test_the_reader_can_return_while_the_run_plays(open_chapter, go_back):
    page = open_chapter("/sync-checkout?outage=none&pace=20", intercept=True)
    held = []
    page.route("**/stream?*", lambda route: held.append(route))
    with page.expect_request("**/stream?*"):
        link = follow(page, "Press Play")

    go_back(page)
    expect_return_to(page, link)
    held[0].continue_()

    expect(page.get_by_test_id("play")).to_have_text("Play again")
    expect(link).to_be_in_viewport()


@pytest.mark.slow
@pytest.mark.parametrize("scrolls_on", [False, True], ids=["at the link", "after scrolling on"])
@pytest.mark.parametrize(
    ("controls", "result"),
    [
        pytest.param([".settings [type=submit]"], "outage=20s", id="Run"),
        pytest.param(["#tab-code"], "tab=code", id="tab"),
        pytest.param(["#other-runs", "#stage [href*=retry-after]"], "/retry-after", id="Other runs"),
        pytest.param([".prose p [href*='long-outage?']"], "/long-outage", id="link"),
    ],
)
def test_a_run_that_arrives_after_back_moves_nothing_and_adds_no_entry(open_chapter, controls, result, scrolls_on):
    page = open_chapter("/retries", UPRIGHT_TABLET)
    link = follow(page, FIRST_LINK)
    tap(page, page.locator("#tab-settings"))
    page.get_by_role("textbox", name="Outage").fill("20s")

    with delayed_network(page):
        for control in controls:
            page.locator(control).click()
        page.go_back()
        expect_return_to(page, link)
        if scrolls_on:
            page.mouse.move(100, 100)
            page.mouse.wheel(0, 100)
            page.wait_for_function("() => scrollY >= 100")
        place = link.bounding_box()

    expect(page).to_have_url(re.compile(result))
    wait_for_scrolling(page)
    assert link.bounding_box() == pytest.approx(place, abs=2)
    expect_back_to_leave_the_chapter(page)


def test_a_run_that_arrives_after_back_and_forward_is_shown(open_chapter):
    page = open_chapter("/retries", UPRIGHT_TABLET)
    link = follow(page, FIRST_LINK)
    page.get_by_text("Other runs").click()

    with delayed_network(page):
        page.locator("#stage [href*=retry-after]").click()
        page.go_back()
        expect_return_to(page, link)
        page.go_forward()

    expect(page).to_have_url(re.compile("/retry-after"))
    expect(page.get_by_test_id("caption")).to_be_in_viewport()


def test_by_hand_actions_that_are_pending_at_back_add_no_history_entry(open_chapter):
    page = open_chapter("/job-queue")
    link = follow(page, "Try those buttons")

    with delayed_network(page):
        for _ in range(2):
            find_link(page.get_by_test_id("stage"), "Checkout: Enqueue").click()
        press_button(page)
        expect_return_to(page, link)

    expect(page).to_have_url(re.compile("ops=enqueue"))
    wait_for_stage(page)
    expect_back_to_leave_the_chapter(page)


@pytest.mark.sample("to sideways")
@pytest.mark.parametrize(
    ("before", "after"),
    [(PHONE, SIDEWAYS_PHONE), (SIDEWAYS_PHONE, PHONE), (UPRIGHT_TABLET, SIDEWAYS_TABLET)],
    ids=["to sideways", "to upright", "to side by side"],
)
def test_back_works_after_turning_the_screen_even_after_playing_and_going_forward(open_chapter, before, after):
    page = open_chapter("/retries?pace=20", before)
    link = follow(page, "The next request succeeds")
    page.go_back()
    expect_return_to(page, link)
    tap(page, page.get_by_test_id("play"))
    expect(page.get_by_test_id("play")).to_have_text("Play again")
    page.go_forward()
    page.set_viewport_size(after)

    page.go_back()

    expect_return_to(page, link)


@pytest.mark.slow
@pytest.mark.parametrize("name", [LINK_IN_ANOTHER_SCENARIO, "the receipt waits until 7 s"], ids=["text", "explanation"])
def test_a_reload_keeps_the_run_on_the_screen_and_back_still_works(open_chapter, name):
    page = open_chapter("/retries")
    tap(page, page.get_by_text("Skip to the explanation").first)
    link = follow(page, name)
    page.reload()
    expect(page.get_by_test_id("caption")).to_be_in_viewport(ratio=0.99)

    page.go_back()

    expect_return_to(page, link)


@pytest.mark.slow
def test_a_wide_window_gets_neither_the_button_nor_a_history_entry(open_chapter):
    page = open_chapter("/retries", DESKTOP)
    tap(page, find_link(page, FIRST_LINK))

    expect(back_button(page)).to_be_hidden()
    expect_back_to_leave_the_chapter(page)
