"""Every action on a run except Pause brings a scrolled log back to its newest row. Playback leaves the log alone.

test_classroom.py, test_other_browsers.py and extras/test_playground.py have more tests of this rule.
"""

import pytest
from browser_helpers import (
    MONITOR,
    PHONE,
    PROJECTOR,
    SIDEWAYS_TABLET,
    expect_newest_log_row,
    find_chromium,
    run_code,
    scroll_log_up,
    wait_for_scrolling,
    wait_for_stage,
)
from classroom_helpers import find_screen
from playwright.sync_api import expect

PLAYBACK_TIMEOUT_MS = 60_000
DISTANCE_FROM_END = "(log) => log.scrollHeight - log.clientHeight - log.scrollTop"
FIRST_ROW_IN_VIEW = """(log) => {
  const { top } = log.getBoundingClientRect();
  return [...log.querySelectorAll("li")].findIndex((row) => row.getBoundingClientRect().top >= top);
}"""


def find_row_in_view(page):
    log = page.get_by_test_id("panel")
    return log.locator("li").nth(log.evaluate(FIRST_ROW_IN_VIEW))


def expect_log_to_stay_on(page, row):
    expect(row).to_be_in_viewport(ratio=0.9)
    expect(page.get_by_test_id("log").locator("li").last).not_to_be_in_viewport()


def answer_prediction(page):
    page.locator(".scene.current [data-testid=question] button").first.click()
    expect(page.locator(".scene.current [data-testid=feedback]")).to_be_visible()


def go_to_step(page, number):
    page.locator("#seek").fill(str(number))
    wait_for_stage(page)
    expect(page.locator("#step-number")).to_have_text(str(number))


ACTIONS = {
    "Next": lambda page: page.get_by_test_id("forward").click(),
    "Previous": lambda page: page.get_by_test_id("back").click(),
    "Play": lambda page: page.get_by_test_id("play").click(),
    "an arrow key": lambda page: page.keyboard.press("ArrowLeft"),
    "the slider": lambda page: go_to_step(page, 18),
    "a link in the text": lambda page: page.get_by_role("link", name="the delay doubles").click(),
    "an answer": answer_prediction,
}


@pytest.mark.sample("Next")
@pytest.mark.parametrize("action", ACTIONS)
def test_acting_on_a_chapters_run_brings_the_log_back(open_page, action):
    page = open_page("/retries?step=16&pace=20")
    scroll_log_up(page)

    ACTIONS[action](page)

    wait_for_stage(page)
    expect(page.locator("#step-number")).not_to_have_text("16")
    expect_newest_log_row(page)


def test_predict_brings_the_log_back(open_page):
    page = open_page("/retries?pace=20")
    play = page.get_by_test_id("play")
    play.click()
    expect(play).to_have_text("Predict")
    scroll_log_up(page)

    play.click()

    expect_newest_log_row(page)


@pytest.mark.slow
def test_bringing_the_log_back_does_not_scroll_the_page(open_page):
    page = open_page("/retries?step=16", viewport=PHONE)
    scroll_log_up(page)
    page.get_by_test_id("panel").evaluate("(log) => scrollBy(0, log.getBoundingClientRect().top - innerHeight)")
    wait_for_scrolling(page)
    position = page.evaluate("scrollY")

    page.keyboard.press("ArrowRight")

    expect(page.locator("#step-number")).to_have_text("17")
    wait_for_scrolling(page)
    assert page.evaluate("scrollY") == position
    assert page.get_by_test_id("panel").evaluate(DISTANCE_FROM_END) <= 1


@pytest.fixture
def chapter(open_page):
    return open_page("/redelivery?step=1&skip=1")


@pytest.fixture
def build_it(open_page):
    """Open Build it on the last step of a run that failed its check."""
    page = open_page("/build", reduced_motion="reduce")  # With reduced motion, the run doesn't start playing.
    run_code(page)
    expect_newest_log_row(page)
    return page


def play_and_scroll_log(page, first_step):
    """Play the run from a step, scroll its log up, and return a row that is then in view."""
    go_to_step(page, first_step)
    page.get_by_test_id("play").click()
    expect(page.get_by_test_id("play")).to_have_text("Pause")
    scroll_log_up(page)
    expect(page.get_by_test_id("play")).to_have_text("Pause")  # If the run had ended, the test would prove nothing.
    return find_row_in_view(page)


@pytest.mark.sample("chapter")
@pytest.mark.parametrize("place", ["chapter", "build_it"])
def test_playback_and_pause_leave_a_scrolled_log_alone(request, place):
    page = request.getfixturevalue(place)
    play = page.get_by_test_id("play")
    step = page.locator("#step-number")
    last_step = int(page.locator("#seek").get_attribute("max"))

    row = play_and_scroll_log(page, 7)
    expect(step).not_to_have_text(step.inner_text())
    expect_log_to_stay_on(page, row)

    play.click()
    expect(play).to_have_text("Play")
    wait_for_stage(page)
    expect_log_to_stay_on(page, row)

    row = play_and_scroll_log(page, last_step - 5)
    expect(play).to_have_text("Play again", timeout=PLAYBACK_TIMEOUT_MS)
    wait_for_stage(page)
    expect_log_to_stay_on(page, row)


@pytest.mark.slow
def test_pause_by_space_leaves_a_scrolled_log_alone(chapter):
    page = chapter
    row = play_and_scroll_log(page, 7)

    page.keyboard.press("Space")

    expect(page.get_by_test_id("play")).to_have_text("Play")
    wait_for_stage(page)
    expect_log_to_stay_on(page, row)


@pytest.mark.slow
def test_pause_keeps_the_log_on_a_phones_screen(open_page):
    page = open_page("/retries?step=12&skip=1&play=1&pace=5000", viewport=PHONE)
    play = page.get_by_test_id("play")
    play.evaluate("(button) => button.scrollIntoView({ block: 'center' })")
    wait_for_scrolling(page)
    scroll_log_up(page)
    row = find_row_in_view(page)

    play.click()

    expect(play).to_have_text("Play")
    wait_for_scrolling(page)
    expect_log_to_stay_on(page, row)


@pytest.mark.slow
@pytest.mark.parametrize("action", ["Watch it", "check again"])
def test_build_it_brings_back_a_log_that_was_behind_the_guide(build_it, action):
    page = build_it
    scroll_log_up(page)
    page.get_by_role("button", name="Guide").click()

    if action == "Watch it":
        page.get_by_role("button", name="Watch it").click()
    else:
        run_code(page)

    expect(page.get_by_test_id("panel")).to_be_visible()
    expect_newest_log_row(page)


@pytest.mark.slow
def test_build_it_brings_back_a_log_that_was_behind_the_hint(build_it):
    page = build_it
    scroll_log_up(page)
    page.locator("#show-hint").click()
    expect(page.get_by_test_id("panel")).to_be_hidden()

    page.get_by_test_id("back").click()
    wait_for_stage(page)
    page.locator("#show-hint").click()

    expect_newest_log_row(page)


@pytest.mark.slow
def test_the_clicker_brings_back_a_slides_log_in_present(open_page):
    number = find_screen("/retries?step=second-retry")
    page = open_page(f"/teach/plans/30-minutes/present?screen={number}&panel=log", viewport=PROJECTOR)
    caption = page.get_by_test_id("caption")
    before = caption.inner_text()
    scroll_log_up(page)

    page.keyboard.press("PageDown")

    expect(caption).not_to_have_text(before)
    expect_newest_log_row(page)


@pytest.mark.sample("JavaScript")
@pytest.mark.parametrize("js", [True, False], ids=["JavaScript", "no JavaScript"])
def test_a_long_log_opens_at_its_newest_row(open_page, js):
    page = open_page("/retries?step=last", js=js)

    expect_newest_log_row(page)
    expect(page.get_by_test_id("panel")).to_have_css("flex-direction", "column" if js else "column-reverse")


@pytest.mark.slow
def test_the_log_follows_playback_again_once_it_is_scrolled_back_to_its_end(chapter):
    page = chapter
    play_and_scroll_log(page, 7)

    page.mouse.wheel(0, 5000)

    rows = page.get_by_test_id("log").locator("li")
    expect(rows.nth(rows.count() + 1)).to_be_in_viewport(ratio=0.9)


@pytest.mark.slow
def test_the_log_keeps_its_newest_row_when_the_window_changes(open_page):
    page = open_page("/retries?step=last", viewport=MONITOR)

    for window in (SIDEWAYS_TABLET, MONITOR, PROJECTOR):
        page.set_viewport_size(window)
        expect_newest_log_row(page)


@pytest.mark.slow
def test_another_tab_opens_at_its_top_and_the_log_at_its_end(open_page):
    page = open_page("/retries?step=last")
    expect_newest_log_row(page)

    page.locator("#tab-output").click()
    expect(page.get_by_test_id("output")).to_be_visible()
    assert page.get_by_test_id("panel").evaluate("(panel) => panel.scrollHeight > panel.clientHeight")
    expect(page.get_by_test_id("panel")).to_have_js_property("scrollTop", 0)

    page.locator("#tab-log").click()
    expect_newest_log_row(page)


@pytest.mark.slow
def test_the_scrollbar_does_not_rewrap_the_rows_when_it_appears(browser, server):
    # Playwright hides scrollbars unless it's told not to.
    options = {"args": ["--disable-gpu"], "ignore_default_args": ["--hide-scrollbars"]}
    with browser.browser_type.launch(executable_path=find_chromium(), **options) as browser_with_scrollbars:
        page = browser_with_scrollbars.new_page(viewport=SIDEWAYS_TABLET)
        page.goto(f"{server.url}/retries?step=1&skip=1")
        first_row = page.get_by_test_id("log").locator("li").first
        width = first_row.bounding_box()["width"]

        go_to_step(page, 20)

        assert page.get_by_test_id("panel").evaluate("(log) => log.offsetWidth > log.clientWidth")
        assert first_row.bounding_box()["width"] == width


def test_a_log_that_is_scrolled_up_while_the_page_loads_stays_there(open_page):
    page = open_page("/healthz", intercept=True)
    page.route("**/*.woff2*", lambda route: None)  # The fonts wait.
    page.goto("/retries?step=last", wait_until="domcontentloaded")
    panel = page.get_by_test_id("panel")
    panel.hover()
    page.mouse.wheel(0, -200)
    expect(panel).to_have_js_property("scrollTop", -200)

    page.unroute("**/*.woff2*")  # This sends the requests that are waiting, and holds back no later one.

    expect(panel).to_have_css("flex-direction", "column")
    assert panel.evaluate(DISTANCE_FROM_END) == pytest.approx(200, abs=30)
