"""Journeys in Firefox and in WebKitGTK, which has Safari's engine.

They differ from Chromium in layout, in scrolling and in the Content Security Policy of workers.
"""

import sys
from contextlib import closing
from itertools import cycle
from unittest.mock import Mock

import pytest
from browser_helpers import DESKTOP, INSTRUCTOR_KEY, PYTHON_TIMEOUT_MS, TIMEOUT_MS, Server, Stage
from classroom_helpers import find_screen

from lessons.build_it.rounds import ROUNDS
from lessons.catalog import excerpts, exercises
from tests.tiers import require_package

# The last round of Build it tries over 2,000 schedules, which can take minutes in WebKit on a busy machine.
CHECK_TIMEOUT_MS = 600_000
BACKOFF_SCREEN = find_screen("/retries?step=second-retry")


@pytest.fixture(scope="module")
def firefox():
    require_package("selenium")
    from webdrivers import SharedFirefox

    with closing(SharedFirefox()) as firefox:
        yield firefox


@pytest.fixture(params=["firefox", "webkit"])
def driver(request, firefox):
    from webdrivers import start_webkit

    start = firefox.borrow if request.param == "firefox" else start_webkit
    with start() as driver:
        driver.set_window_size(**DESKTOP)
        yield driver


def find(driver, selector, timeout_ms=TIMEOUT_MS):
    """Wait for an element to appear, and return it. Raises TimeoutException if it doesn't appear in time."""
    from selenium.common import NoSuchFrameException, StaleElementReferenceException
    from selenium.webdriver.support.wait import WebDriverWait

    # WebKitWebDriver raises an error if, during a search, the page unloads or a playing run replaces the element.
    interruptions = [NoSuchFrameException, StaleElementReferenceException]
    wait = WebDriverWait(driver, timeout_ms / 1000, poll_frequency=0.1, ignored_exceptions=interruptions)
    return wait.until(lambda _: driver.find_element("css selector", selector), f"No element matches {selector}")


def test_find_looks_again_until_the_element_appears_or_its_time_is_up():
    require_package("selenium")
    from selenium.common import (
        NoSuchElementException,
        NoSuchFrameException,
        StaleElementReferenceException,
        TimeoutException,
    )

    errors = [StaleElementReferenceException, NoSuchFrameException, NoSuchElementException]
    driver = Mock()

    driver.find_element.side_effect = [*errors, *errors, "the diagram"]
    assert find(driver, ".diagram") == "the diagram"

    driver.find_element.side_effect = cycle(errors)
    with pytest.raises(TimeoutException, match="No element matches"):
        find(driver, ".diagram", timeout_ms=300)


def test_the_shared_firefox_keeps_nothing_from_the_test_before(firefox, server):
    leave_traces = """document.cookie = "left=1; max-age=600; path=/teach";
      localStorage.left = sessionStorage.left = 1;
      addEventListener("pagehide", () => { localStorage.late = 1; });"""
    with firefox.borrow() as first:
        for _ in range(2):
            first.switch_to.new_window("window")
            first.get(f"{server.url}/glossary")
            first.execute_script(leave_traces)

    with firefox.borrow() as second:
        assert second is first
        assert len(second.window_handles) == 1
        assert second.execute_script("return history.length") <= 1
        second.get(f"{server.url}/teach")
        assert second.get_cookie("left") is None
        assert second.execute_script("return [localStorage.left, localStorage.late, sessionStorage.left]") == [None] * 3


def test_the_shared_firefox_is_replaced_if_a_test_breaks_it(firefox, server):
    with firefox.borrow() as driver:
        driver.quit()

    with firefox.borrow() as driver:
        driver.get(f"{server.url}/glossary")
        find(driver, "#lease")


def test_an_answer_waits_while_the_server_is_down_and_another_page_sends_it(driver):
    with Server() as server:
        driver.get(f"{server.url}/redelivery/short-lease")
        server.kill()
        find(driver, Stage.QUESTION_OPTION).click()
        find(driver, "#save-waiting:not([hidden])")
        driver.get("about:blank")

        server.start()
        driver.get(f"{server.url}/progress")

        find(driver, "[aria-labelledby=h-predictions] .is-done")


def test_code_is_saved_on_leaving_and_opens_again_without_storage(driver, server):
    from selenium.webdriver.support.wait import WebDriverWait

    url = f"{server.url}/practice/sms-consumer"
    driver.get(url)
    find(driver, ".code-editor")
    driver.execute_script(
        "const area = document.querySelector('[data-area]');"
        " area.value = 'mine = 1'; area.dispatchEvent(new Event('input'));"
    )
    driver.get(f"{server.url}/glossary")
    is_saved = "return !Object.keys(localStorage).some((key) => key.includes(':save:'))"
    WebDriverWait(driver, TIMEOUT_MS / 1000).until(lambda _: driver.execute_script(is_saved))
    driver.execute_script("localStorage.clear()")

    driver.get(url)

    find(driver, ".code-editor")
    assert find(driver, "[data-area]").get_property("value") == "mine = 1"


def test_learner_steps_crashes_answers_and_solves_an_exercise(driver, server):
    from selenium.common import WebDriverException
    from selenium.webdriver.support.wait import WebDriverWait

    driver.get(f"{server.url}{Stage.URL}?pace=100")
    find(driver, Stage.at_step(1))
    find(driver, Stage.NEXT).click()
    find(driver, Stage.at_step(2))

    find(driver, Stage.PLAY).click()
    find(driver, Stage.at_step(10))  # the last step, since the others pass too quickly to be sure of seeing them

    find(driver, Stage.CRASH_POINT).click()
    find(driver, Stage.GOAL_REACHED)

    find(driver, Stage.QUESTION_OPTION).click()
    find(driver, Stage.QUESTION_FEEDBACK)

    # Save the solution as a draft, because typing it would trigger the editor's automatic indentation.
    draft = ("queue-lab:draft:exercise/full-jitter/exercise.py", exercises.exercise("full-jitter").code.solution)
    driver.execute_script("localStorage.setItem(...arguments)", *draft)
    driver.get(f"{server.url}/practice/full-jitter")
    find(driver, ".code-editor")
    find(driver, "[data-run]").click()
    find(driver, "[data-outcome], [data-python=failed]", PYTHON_TIMEOUT_MS)
    assert find(driver, "#passed").is_displayed(), find(driver, "[data-status]").text

    # The page stays in the back/forward cache, but Back mustn't show the code once it's deleted.
    driver.get(f"{server.url}/progress/delete")
    find(driver, "#delete-progress button").click()
    find(driver, ".notice.good")
    driver.execute_script("history.go(-2)")
    starter = exercises.exercise("full-jitter").code.starter
    wait = WebDriverWait(driver, TIMEOUT_MS / 1000, ignored_exceptions=[WebDriverException])  # The page may reload.
    wait.until(lambda _: driver.execute_script("return document.querySelector('textarea').value") == starter)


def test_other_windows_and_cached_pages_follow_the_theme_switch(driver, server):
    driver.get(f"{server.url}/glossary")
    find(driver, 'header.site a[href="/"]').click()
    find(driver, "[data-testid=demo-crash]")
    first_window = driver.current_window_handle
    driver.switch_to.new_window("window")
    driver.get(f"{server.url}/glossary")

    find(driver, "#theme").click()

    theme = find(driver, "html").get_attribute("data-theme")
    driver.switch_to.window(first_window)
    find(driver, f"[data-theme={theme}]")

    driver.execute_script("history.back()")  # The glossary comes out of the back/forward cache.
    find(driver, f"[data-theme={theme}] #lease")


def test_back_and_reload_return_to_the_readers_place_in_a_narrow_window(driver, server):
    from selenium.webdriver.support.wait import WebDriverWait

    driver.set_window_size(960, 800)
    driver.get(f"{server.url}/outbox?ada=alone&step=1")
    find(driver, Stage.NEXT).click()
    find(driver, Stage.at_step(2))
    link = '.main-path p a[href="/reference/outbox.py"]'
    find(driver, link).click()
    find(driver, "[data-testid=source]")

    driver.back()

    is_in_view = "const box = arguments[0].getBoundingClientRect(); return box.bottom > 0 && box.top < innerHeight"
    WebDriverWait(driver, TIMEOUT_MS / 1000).until(lambda _: driver.execute_script(is_in_view, find(driver, link)))

    # WebDriver's own refresh is a hard reload, after which Firefox doesn't restore the scroll position.
    driver.execute_script("document.body.id = 'old'; location.reload()")
    find(driver, "body:not(#old)")
    WebDriverWait(driver, TIMEOUT_MS / 1000).until(
        lambda _: driver.execute_script("return document.readyState === 'complete'")
    )
    WebDriverWait(driver, TIMEOUT_MS / 1000).until(lambda _: driver.execute_script(is_in_view, find(driver, link)))


@pytest.mark.sample("webkit")
def test_the_button_and_back_return_from_a_run_to_its_link_in_a_narrow_window(driver, server):
    from selenium.webdriver.support.wait import WebDriverWait

    def follow(selector):
        link = find(driver, selector)
        driver.execute_script("arguments[0].scrollIntoView({ block: 'center' })", link)
        link.click()
        find(driver, f"#stage:not([aria-busy]) [data-url*='{link.get_property('pathname')}?']")
        find(driver, "#back-to-text:not([hidden])")
        return link

    def wait_for_return_to(link):
        has_returned = """const box = arguments[0].getBoundingClientRect();
          return box.top >= 0 && box.bottom <= innerHeight && arguments[0] === document.activeElement;"""
        WebDriverWait(driver, TIMEOUT_MS / 1000).until(lambda _: driver.execute_script(has_returned, link))

    driver.set_window_size(500, 800)
    driver.get(f"{server.url}/retries")
    first = follow(".prose a[href*='step=first-failure']")
    second = follow(".prose a[href*='long-outage?step=dead-letter']")

    find(driver, "#back-to-text").click()
    wait_for_return_to(second)

    driver.set_window_size(850, 560)
    driver.execute_script("history.back()")
    wait_for_return_to(first)
    assert "/retries/long-outage?" in driver.current_url


@pytest.mark.slow
def test_learner_fails_and_then_passes_every_round_of_build_it(driver, server):
    driver.get(f"{server.url}/healthz")
    for round in ROUNDS:
        for version, status in ((round.start, "failed"), (round.solution, "passed")):
            draft = ("queue-lab:draft:build-it/checkout.py", excerpts.read_source(f"build_it/versions/{version}.py"))
            driver.execute_script("localStorage.setItem(...arguments)", *draft)
            driver.get(f"{server.url}/build?round={round.number}")
            find(driver, ".code-editor")
            find(driver, "[data-run]").click()
            find(driver, "[data-outcome], [data-python=failed]", CHECK_TIMEOUT_MS)
            status_message = find(driver, "[role=status][data-status]").text
            assert find(driver, "#result").get_attribute("data-status") == status, status_message
            find(driver, "#stage .diagram svg")


def test_a_pass_is_chosen_by_keyboard_and_put_in_the_editor(driver, server):
    from selenium.webdriver import ActionChains, Keys

    driver.get(f"{server.url}/healthz")
    driver.execute_script("localStorage.setItem('queue-lab:draft:passed/build-1/ada/1700000000000.py', 'mine = 1')")
    driver.get(f"{server.url}/build")
    find(driver, ".code-editor")
    find(driver, "[data-testid=download-code]").click()

    ActionChains(driver).send_keys(Keys.ARROW_DOWN).perform()
    assert find(driver, "[data-testid=pass-preview]").text == "mine = 1"
    find(driver, "[data-answer=restore]").click()

    assert find(driver, "[data-area]").get_property("value") == "mine = 1"
    assert not find(driver, "[data-testid=pass-question]").is_displayed()


def test_changed_code_is_checked_by_a_python_that_starts_from_a_snapshot(driver, server):
    draft = ("queue-lab:draft:build-it/checkout.py", excerpts.read_source(f"build_it/versions/{ROUNDS[0].solution}.py"))
    driver.get(f"{server.url}/healthz")
    driver.execute_script("localStorage.setItem(...arguments)", *draft)
    driver.get(f"{server.url}/build")
    find(driver, ".code-editor")

    for buttons, status in ((["run"], "passed"), (["reset", "accept", "run"], "failed")):
        for name in buttons:
            driver.execute_script("arguments[0].click()", find(driver, f"[data-{name}]"))
        find(driver, "[data-outcome], [data-python=failed]", CHECK_TIMEOUT_MS)
        assert find(driver, "[data-outcome]").get_attribute("data-outcome") == "ok"
        assert find(driver, "#result").get_attribute("data-status") == status
    find(driver, "#stage .diagram svg")


def test_a_copied_reference_file_is_the_same_program(driver, server):
    from selenium.webdriver import ActionChains, Keys

    modifier = Keys.COMMAND if sys.platform == "darwin" else Keys.CONTROL
    driver.get(f"{server.url}/reference/clock.py")
    driver.execute_script("getSelection().selectAllChildren(arguments[0])", find(driver, "[data-testid=source]"))
    ActionChains(driver).key_down(modifier).send_keys("c").key_up(modifier).perform()
    driver.get("data:text/html,<textarea>")
    editor = find(driver, "textarea")
    editor.send_keys(modifier, "v")

    assert editor.get_property("value").strip() == excerpts.read_source("reference/clock.py").strip()


def test_presenter_changes_a_setting_of_a_slides_run_and_the_clicker_works_afterward(driver, server):
    from selenium.webdriver import ActionChains, Keys

    def press(key):
        ActionChains(driver).send_keys(key).perform()

    driver.set_window_size(1280, 800)  # Less the browser's own bars, this is about a 720p projector.
    driver.get(f"{server.url}/teach/plans/retries/present?screen={find_screen('/retries', 'retries')}")
    press("w")
    frame = find(driver, "#detour iframe:not(.loading)")
    bar_top = find(driver, ".detour-bar").rect["y"]
    driver.switch_to.frame(frame)
    find(driver, Stage.NEXT).click()
    find(driver, Stage.at_step(2))
    press(Keys.PAGE_DOWN)
    find(driver, Stage.at_step(3))

    tab = find(driver, "#tab-settings")
    # WebKitWebDriver's click can succeed on a tab that the detour's bar covers.
    assert driver.execute_script("return arguments[0].getBoundingClientRect().bottom", tab) <= bar_top
    tab.click()
    outage = find(driver, ".settings [name=outage]")
    outage.clear()
    outage.send_keys("45s")
    find(driver, ".settings [type=submit]").click()
    find(driver, "#stage:not([aria-busy]) [data-url*='outage=45s']")
    press(Keys.PAGE_DOWN)
    find(driver, Stage.at_step(1))

    driver.switch_to.default_content()
    press("w")
    find(driver, "#detour[hidden]")
    press(Keys.PAGE_DOWN)
    find(driver, ".run[data-step='5']")


@pytest.mark.sample("firefox")
def test_play_runs_what_settings_shows(driver, server):
    from selenium.webdriver.support.select import Select

    driver.set_window_size(1366, 800)
    driver.get(f"{server.url}/dead-letters/poison?step=last&tab=settings&pace=20")
    Select(find(driver, "#setting-queue")).select_by_value("hardened")
    assert find(driver, "#setting-queue-mark").text == "Not run yet"
    find(driver, Stage.PLAY).click()
    find(driver, "#stage:has(#step-forward[aria-disabled]) [data-testid=outcome][data-status=good]")
    find(driver, "#setting-queue-mark:empty")

    find(driver, "#reset-settings").click()
    find(driver, "#stage:not([aria-busy]) [data-url]:not([data-url*=hardened])")
    assert find(driver, "#setting-queue").get_property("value") == "basic"


@pytest.mark.sample("webkit")
def test_presenter_jumps_between_slides_and_the_clicker_works_afterward(driver, server):
    from selenium.webdriver import ActionChains, Keys

    def press(*keys):
        ActionChains(driver).send_keys(*keys).perform()

    driver.get(f"{server.url}/teach/plans/30-minutes/present")
    find(driver, "#position").click()
    press(Keys.DOWN)
    assert find(driver, "#slide-2").value_of_css_property("outline-style") == "solid"
    link = find(driver, f"#slide-list a[href$='screen={find_screen('/redelivery?crash=none')}']")
    number = int(link.get_attribute("id").removeprefix("slide-"))
    link.click()
    find(driver, "#crash-A").click()
    find(driver, f"#next[href*='crash={number}A']")
    press("w")
    find(driver, "#detour iframe:not(.loading)")

    press("g", Keys.DOWN, Keys.RETURN)
    find(driver, f"#class-screen[data-slide='{number}']")
    find(driver, "#detour[hidden]")
    press("g", Keys.ESCAPE, Keys.SPACE)
    find(driver, f"#class-screen[data-slide='{number + 1}']")
    press("b")
    find(driver, "[data-blank]")
    press(Keys.PAGE_DOWN, Keys.PAGE_UP)
    find(driver, f"#class-screen[data-slide='{number}']")


def test_the_notes_window_drives_its_presentation_after_a_reload_of_both(driver, server):
    from selenium.webdriver import ActionChains, Keys

    driver.get(f"{server.url}/teach/plans/30-minutes/present?panel=notes")
    presentation = driver.current_window_handle
    find(driver, "#open-notes").click()
    find(driver, "#notes-panel:not(:has(*))")
    driver.refresh()
    (notes,) = set(driver.window_handles) - {presentation}
    driver.switch_to.window(notes)
    driver.refresh()
    find(driver, "#class-notes p")

    ActionChains(driver).send_keys(Keys.PAGE_DOWN).perform()

    driver.switch_to.window(presentation)
    find(driver, "#class-screen[data-slide='0']")
    assert "panel" not in driver.current_url


@pytest.mark.sample("webkit")
def test_space_is_next_after_a_click_but_presses_a_control_that_tab_has_reached(driver, server):
    from selenium.webdriver import ActionChains, Keys

    def press(*keys):
        ActionChains(driver).send_keys(*keys).perform()

    driver.get(f"{server.url}/teach/plans/30-minutes/present?screen={BACKOFF_SCREEN}&panel=code")
    find(driver, ".panel-code").click()
    press(Keys.SPACE)
    find(driver, f"#back[href*='screen={BACKOFF_SCREEN}']")

    find(driver, "#full-screen").click()
    find(driver, ":fullscreen")
    press("w")
    find(driver, "#detour iframe:not(.loading)")
    find(driver, "#end-detour").click()
    press(Keys.SPACE)
    find(driver, f":fullscreen #back[href*='screen={BACKOFF_SCREEN + 1}']")

    for _ in range(2):  # Two clicks leave the switch on and focused.
        find(driver, "#single-keys").click()
    press(Keys.TAB)
    ActionChains(driver).key_down(Keys.SHIFT).send_keys(Keys.TAB).key_up(Keys.SHIFT).perform()
    press(Keys.SPACE)
    find(driver, "#single-keys:not(:checked)")


def test_space_is_next_after_a_click_in_a_menu_that_the_keyboard_opened(driver, server):
    from selenium.webdriver import ActionChains, Keys

    driver.get(f"{server.url}/retries?view=present&step=3")
    find(driver, ".playback summary").send_keys(Keys.RETURN)
    find(driver, ".segments a[href*='pace=500']").click()
    find(driver, "#stage:not([aria-busy]) [data-url*='pace=500']")

    ActionChains(driver).send_keys(Keys.SPACE).perform()

    find(driver, Stage.at_step(4))


@pytest.mark.sample("firefox")
def test_narrow_window_keeps_a_by_hand_run_in_its_scene(driver, server):
    from selenium.webdriver import ActionChains, Keys

    def press(selector):
        driver.execute_script("arguments[0].focus()", find(driver, selector))
        ActionChains(driver).send_keys(Keys.RETURN).perform()

    scene = ".scene[data-scene=drive-the-queue]"
    driver.set_window_size(500, 800)
    driver.get(f"{server.url}/job-queue?pace=20")
    press(f"{scene} .still .tall [aria-label='Checkout: Enqueue']")
    assert find(driver, f"{scene} #on-stage") == driver.switch_to.active_element

    press(".scene[data-scene=the-worker-loop] .still > .start")
    press(f"{scene}:not(.current) .still .tall [aria-label='Worker A: Claim']")
    find(driver, "#stage [aria-label='Worker A: Send email']")


@pytest.mark.slow
def test_log_stays_chosen_in_the_next_scene_and_chapter(driver, server):
    from selenium.webdriver import ActionChains, Keys

    diagram_height = "return document.querySelector('#now .diagram').offsetHeight"
    driver.set_window_size(1366, 800)
    driver.get(f"{server.url}/retries?step=1&pace=20")
    find(driver, "[data-testid=show-log]").click()
    ActionChains(driver).send_keys(Keys.RIGHT).perform()
    find(driver, Stage.at_step(2))
    find(driver, Stage.PLAY).click()
    find(driver, "#step-forward[aria-disabled]")
    assert driver.execute_script(diagram_height) == 0

    find(driver, ".scene.current .continue a").click()
    find(driver, ".scene + .scene #stage")
    assert driver.execute_script(diagram_height) == 0

    driver.get(f"{server.url}/outbox")
    find(driver, "[data-testid=show-log]:checked")


@pytest.mark.sample("webkit")
def test_in_a_narrow_window_log_takes_the_diagrams_place_and_leaves_the_switch_still(driver, server):
    driver.set_window_size(500, 800)
    driver.get(f"{server.url}/retries?step=last")
    switch = find(driver, "[data-testid=show-log]")
    driver.execute_script("arguments[0].scrollIntoView({ block: 'end' })", switch)
    read_top = "return arguments[0].getBoundingClientRect().top"
    top = driver.execute_script(read_top, switch)

    switch.click()

    assert driver.execute_script(read_top, switch) == pytest.approx(top, abs=1)
    assert not find(driver, "#now .diagram").is_displayed()
    assert 0 < driver.execute_script(read_top, find(driver, "#log li:nth-last-child(6)")) < top


@pytest.mark.sample("webkit")
def test_in_a_wide_window_the_switch_underlines_its_choice(driver, server):
    driver.set_window_size(1366, 800)
    driver.get(f"{server.url}/retries")

    assert find(driver, ".view-switch label:has(:checked)").value_of_css_property("text-decoration-line") == "underline"


@pytest.mark.sample("firefox")
def test_space_pauses_and_resumes_a_run_and_scrolls_once_it_has_ended(driver, server):
    from selenium.webdriver import ActionChains, Keys
    from selenium.webdriver.support.wait import WebDriverWait

    playing = "#stage:not([aria-busy]) [id^=stream-]"
    paused = "#stage:not([aria-busy]) [data-name=play]"
    driver.set_window_size(1366, 800)
    driver.get(f"{server.url}/outbox?pace=5000")
    find(driver, Stage.PLAY).click()
    find(driver, playing)
    for state in (paused, playing, paused):
        ActionChains(driver).send_keys(Keys.SPACE).perform()
        find(driver, state)
    assert driver.execute_script("return scrollY") == 0

    find(driver, "#seek").send_keys(Keys.END)
    find(driver, "#step-forward[aria-disabled]")
    find(driver, "#caption").click()
    ActionChains(driver).send_keys(Keys.SPACE).perform()
    WebDriverWait(driver, TIMEOUT_MS / 1000).until(lambda _: driver.execute_script("return scrollY > 0"))


@pytest.mark.sample("firefox-Next", "webkit-Next in Present")
@pytest.mark.parametrize(
    ("url", "control"),
    [
        ("/retries?step=16", Stage.NEXT),
        ("/retries?step=16", "#log li:nth-last-child(8) a"),
        (f"/teach/plans/30-minutes/present?screen={BACKOFF_SCREEN}&panel=log", "#next"),
    ],
    ids=["Next", "a row", "Next in Present"],
)
def test_another_step_brings_a_scrolled_log_back_to_its_newest_row(driver, server, url, control):
    from selenium.webdriver.support.wait import WebDriverWait

    def is_newest_row_in_view():
        return driver.execute_script("""const log = document.querySelector(".panel-log");
          const row = log.querySelector("li:last-child");
          return row.getBoundingClientRect().bottom <= log.getBoundingClientRect().bottom + 1;""")

    driver.set_window_size(1366, 800)
    driver.get(f"{server.url}{url}")
    step = find(driver, "[data-step]").get_attribute("data-step")
    driver.execute_script("arguments[0].scrollBy(0, -200)", find(driver, ".panel-log"))
    assert not is_newest_row_in_view()

    find(driver, control).click()

    find(driver, f"[data-step]:not(li, [data-step='{step}'])")
    WebDriverWait(driver, TIMEOUT_MS / 1000).until(lambda _: is_newest_row_in_view())


@pytest.mark.sample("webkit-at its end", "webkit-scrolled up")
@pytest.mark.parametrize("scrolled_to_px", [None, 250], ids=["at its end", "scrolled up"])
def test_playing_follows_the_log_unless_the_reader_has_scrolled_it_up(driver, server, scrolled_to_px):
    driver.set_window_size(1366, 800)
    driver.get(f"{server.url}/retries?step=15&skip=1&pace=300")
    log = find(driver, ".follows-logs .panel-log")
    find(driver, Stage.PLAY).click()
    find(driver, "#log [data-step='17']")
    driver.execute_script("if (arguments[1]) arguments[0].scrollTop = arguments[1]", log, scrolled_to_px)

    find(driver, "#step-forward[aria-disabled]")

    end = log.get_property("scrollHeight") - log.get_property("clientHeight")
    assert log.get_property("scrollTop") == pytest.approx(scrolled_to_px or end, abs=2)


def test_an_announcement_does_not_undo_a_scroll_whose_event_is_still_to_come(driver, server):
    driver.set_window_size(1366, 800)
    driver.get(f"{server.url}/retries?step=last")
    log = find(driver, ".follows-logs .panel-log")

    driver.execute_script("arguments[0].scrollTop = 100; document.getElementById('announcer').append('Done.')", log)

    assert log.get_property("scrollTop") == pytest.approx(100, abs=2)


@pytest.mark.sample("firefox")
def test_selenium_reads_every_row_of_a_scrolled_log(driver, server):
    driver.set_window_size(1366, 800)
    for url in (
        "/retries?step=last",
        "/retries?step=last&view=present&tab=log",
        "/retries?step=last&view=embed",
        f"/teach/plans/30-minutes/present?screen={BACKOFF_SCREEN}&panel=log",
    ):
        driver.get(f"{server.url}{url}")
        log = find(driver, ".panel-log")

        texts = [row.text for row in log.find_elements("css selector", "li")]

        assert log.get_property("scrollHeight") > log.get_property("clientHeight"), url
        assert [number for number, text in enumerate(texts, 1) if not text] == [], url


@pytest.mark.parametrize("is_evicted", [False, True], ids=["straight back", "evicted from the cache"])
def test_back_to_the_plan_editor_shows_the_saved_plan_or_the_unsaved_text(driver, hosted_server, is_evicted):
    from selenium.common import WebDriverException
    from selenium.webdriver import ActionChains, Keys
    from selenium.webdriver.support.wait import WebDriverWait

    def wait_for_editor(first_line, label):
        read = """const text = document.querySelector("#plan");
          if (document.readyState !== "complete" || text.readOnly) return null;
          return [text.value.split("\\n")[0], document.querySelector("#save-state").textContent];"""
        wait = WebDriverWait(driver, TIMEOUT_MS / 1000, ignored_exceptions=[WebDriverException])  # It may reload.
        wait.until(lambda _: driver.execute_script(read) == [first_line, label], f"{first_line} isn't {label}")

    def type_in_title(keys):
        driver.execute_script("arguments[0].focus(); arguments[0].setSelectionRange(2, 2)", find(driver, "#plan"))
        ActionChains(driver).send_keys(keys).perform()

    def go_back():
        # The back/forward cache holds only a few pages.
        other_pages = ["glossary", "progress"] * 3 if is_evicted else []
        for path in other_pages:
            driver.get(f"{hosted_server.url}/{path}")
        driver.execute_script("history.go(arguments[0])", -1 - len(other_pages))

    def present_and_go_back():
        find(driver, "[value=present]").click()
        find(driver, "#class-screen")
        go_back()

    def leave_and_go_back():
        find(driver, ".kicker a").click()  # WebDriver agrees to leave.
        find(driver, "#copy-redelivery")
        go_back()

    def save_from_elsewhere():
        send = """const form = document.querySelector("#plan-form");
          const body = new URLSearchParams({ action: "save", plan: "# Newer", version: form.dataset.version });
          return fetch(form.getAttribute("action"), { method: "POST", body }).then((response) => response.ok);"""
        assert driver.execute_script(send)

    driver.get(f"{hosted_server.url}/teach/plans/new")
    find(driver, "#key").send_keys(INSTRUCTOR_KEY, Keys.RETURN)
    wait_for_editor("# My class", "Not saved yet")

    type_in_title("a")
    present_and_go_back()
    wait_for_editor("# aMy class", "Saved")

    type_in_title("b")
    find(driver, "[value=save]").click()
    wait_for_editor("# baMy class", "Saved")

    type_in_title("c")
    present_and_go_back()
    wait_for_editor("# cbaMy class", "Saved")

    leave_and_go_back()
    wait_for_editor("# cbaMy class", "Saved")
    assert find(driver, "#plan").get_property("selectionStart") == len("# c")

    type_in_title("d")
    save_from_elsewhere()
    leave_and_go_back()
    wait_for_editor("# dcbaMy class", "Unsaved changes")

    find(driver, "[value=save]").click()
    assert "changed in another window" in find(driver, "#save-problem:not([hidden])").text
    wait_for_editor("# dcbaMy class", "Unsaved changes")

    find(driver, "#replace").click()
    wait_for_editor("# dcbaMy class", "Saved")

    # A key that is typed while a slow link loads comes after the last chance to warn the author.
    type_in_title("")
    type_late = """addEventListener("beforeunload", () => {
      document.querySelector("#plan").focus();
      document.execCommand("insertText", false, "e");
    }, { once: true })"""
    driver.execute_script(type_late)
    leave_and_go_back()
    wait_for_editor("# edcbaMy class", "Unsaved changes")


def open_new_plan(driver, server):
    from selenium.webdriver import Keys

    driver.get(f"{server.url}/teach/plans/new")
    find(driver, "#key").send_keys(INSTRUCTOR_KEY, Keys.RETURN)
    find(driver, "#plan")
    driver.get(f"{server.url}/teach/plans/new")  # Unlike a form's submission, this waits for the page's scripts.


def test_back_does_not_show_the_restore_link_to_the_next_person(driver, hosted_server):
    open_new_plan(driver, hosted_server)
    find(driver, "[value=save]").click()
    find(driver, "#save-state.good")
    driver.get(f"{hosted_server.url}/teach/sign-out")
    find(driver, "[value=shared]").click()
    find(driver, "main .primary").click()
    find(driver, "#restore-link")
    find(driver, "main .primary").click()
    find(driver, "#signed-out")

    driver.execute_script("history.back()")

    assert "no link to keep" in find(driver, "h1 + p:has(~ form [name=list])").text


def test_the_plan_editor_keeps_its_draft_if_the_author_left_during_a_save(driver, hosted_server):
    open_new_plan(driver, hosted_server)
    find(driver, "#plan").send_keys("A")
    find(driver, "#plan-form[data-unsaved]")
    driver.execute_script("window.fetch = () => new Promise(() => {})")  # The server never answers.
    find(driver, "[value=save]").click()
    find(driver, ".kicker a").click()  # WebDriver agrees to leave.
    find(driver, "#copy-redelivery")

    driver.execute_script("history.back()")

    find(driver, "#restored-draft:not([hidden])")
    assert find(driver, "#save-state").text == "Unsaved changes"


def test_log_is_still_chosen_after_back(driver, server):
    driver.get(f"{server.url}/retries?step=3")
    find(driver, "[data-testid=show-log]").click()
    driver.get(f"{server.url}/healthz")

    driver.back()

    find(driver, Stage.at_step(3))
    driver.execute_async_script("setTimeout(arguments[0], 300)")  # WebKit resets fields after it shows the page.
    assert find(driver, "[data-testid=show-log]").is_selected()
