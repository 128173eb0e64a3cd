"""A presentation's Notes window."""

import re

import pytest
from playwright.sync_api import expect

TALK = "/teach/plans/30-minutes/present"
FIRST_RUN = f"{TALK}?screen=3"
FIRST_RUN_NOTE = "The charge succeeds, but the email fails"
FIRST_SLIDE_NOTE = "We'll follow this one shop"


def open_notes(page):
    with page.context.expect_page() as opened:
        page.get_by_role("link", name="Notes window").click()
    expect(opened.value.locator("#class-notes p").first).to_be_visible()
    return opened.value


def expect_screen(page, number):
    """Wait for a screen, which must have no notes."""
    expect(page).to_have_url(re.compile(rf"screen={number}$"))
    expect(page.locator("#notes-panel *")).to_have_count(0)


def test_a_clicker_works_in_either_window_and_the_notes_follow(open_page, violations):
    page = open_page(f"{TALK}?screen=2")
    notes = open_notes(page)
    expect(notes.locator("#class-notes")).to_contain_text(FIRST_SLIDE_NOTE)
    expect(notes.locator("#next-slide")).to_have_text("Ada is charged twice")

    page.keyboard.press("PageDown")
    expect(notes.locator("#class-notes")).to_contain_text(FIRST_RUN_NOTE)
    for key in ("PageDown", "Space", "ArrowRight", "PageUp"):
        notes.keyboard.press(key)
    notes.get_by_role("button", name="Next").click()
    notes.keyboard.press("Space")

    expect_screen(page, 7)
    expect(notes.locator("#place")).to_have_text(re.compile("^7 of"))
    expect(notes.locator("#next-slide")).to_have_text("Move the receipt to a queue")
    assert violations(notes) == []


def test_opening_it_closes_the_panel_and_n_does_nothing_until_it_is_closed(open_page):
    page = open_page(f"{FIRST_RUN}&panel=notes")
    notes = open_notes(page)
    expect_screen(page, 3)

    notes.keyboard.press("n")
    page.keyboard.press("n")
    page.get_by_role("link", name="Notes here").click()
    page.get_by_role("link", name="Notes window").click()
    page.keyboard.press("PageDown")

    expect_screen(page, 4)
    assert page.context.pages == [page, notes]
    notes.evaluate("() => { opener.notesWindow = window; }")
    notes.close()
    page.wait_for_function("() => notesWindow.closed")
    page.keyboard.press("n")
    expect(page.locator("#notes-panel")).to_contain_text(FIRST_RUN_NOTE)


def test_it_survives_reloads_and_ignores_another_presentation(open_page):
    page = open_page(FIRST_RUN)
    notes = open_notes(page)
    other = page.context.new_page()
    other.goto(f"{TALK}?screen=2&panel=notes")

    page.goto(f"{FIRST_RUN}&panel=notes")
    expect_screen(page, 3)
    notes.reload()
    expect(notes.locator("#class-notes")).to_contain_text(FIRST_RUN_NOTE)
    notes.keyboard.press("PageDown")

    expect_screen(page, 4)
    expect(other.locator("#notes-panel")).to_contain_text(FIRST_SLIDE_NOTE)


def test_a_reloaded_presentation_never_shows_notes_even_if_the_notes_window_has_no_timers(open_page):
    page = open_page(FIRST_RUN)
    notes = open_notes(page)
    notes.add_init_script("window.setInterval = () => {}")
    notes.reload()
    page.add_init_script("addEventListener('message', () => { window.hasHeard = true; })")
    page.reload()
    page.wait_for_function("() => window.hasHeard")
    requested = []
    page.on("request", lambda request: requested.append(request.url))

    page.keyboard.press("n")
    page.keyboard.press("PageDown")

    expect_screen(page, 4)
    assert not any("panel=notes" in url for url in requested)


def test_the_button_brings_back_a_notes_window_that_was_used_for_another_page(open_page):
    page = open_page(FIRST_RUN)
    notes = open_notes(page)
    notes.goto("/glossary")

    page.get_by_role("link", name="Notes window").click()

    expect(notes.get_by_text(FIRST_RUN_NOTE)).to_be_visible()


def test_it_blanks_the_screen_and_takes_over_a_run(open_page):
    page = open_page(FIRST_RUN)
    notes = open_notes(page)

    notes.keyboard.press("b")
    expect(page.locator("[data-blank]")).to_have_count(1)
    expect(notes.get_by_role("status")).to_contain_text("The screen is blank")
    notes.keyboard.press("PageDown")
    expect(notes.get_by_role("status")).to_be_empty()

    notes.keyboard.press("w")
    expect(page.locator("#detour iframe")).to_be_visible()
    expect(notes.get_by_role("status")).to_contain_text("You have taken over the run")
    step = page.frame_locator("#detour iframe").locator("#step-number")
    first = int(step.inner_text())
    notes.keyboard.press("PageDown")
    expect(step).to_have_text(str(first + 1))
    notes.keyboard.press("Escape")
    expect(page.locator("#detour")).to_be_hidden()
    expect_screen(page, 3)


def test_answers_start_folded_and_stay_as_the_presenter_leaves_them(open_page):
    page = open_page(TALK)
    notes = open_notes(page)
    page.keyboard.press("g")
    page.get_by_role("link", name="Break this worker").click()
    answers = notes.locator("details")
    expect(answers).to_have_js_property("open", False)
    expect(notes.locator("#class-notes")).to_contain_text("After the vote")
    place = notes.locator("#place").inner_text()

    notes.get_by_text("Answers and feedback").click()
    notes.keyboard.press("PageDown")

    expect(notes.locator("#place")).not_to_have_text(place)
    expect(answers).to_have_js_property("open", True)


@pytest.mark.parametrize("leave", [lambda page: page.close(), lambda page: page.get_by_text("Exit").click()])
def test_it_says_when_the_presentation_has_gone(open_page, leave):
    page = open_page(FIRST_RUN)
    notes = open_notes(page)

    leave(page)

    expect(notes.get_by_role("status")).to_contain_text("The presentation has gone")
    expect(notes.get_by_text(FIRST_RUN_NOTE)).to_be_hidden()


def test_it_hides_outdated_notes_until_a_failed_request_succeeds(open_page):
    page = open_page(f"{TALK}?screen=2", errors=("403",), intercept=True)
    notes = open_notes(page)
    notes.route("**/*panel=notes", lambda route: route.fulfill(status=403, body="Sign in"))

    notes.keyboard.press("PageDown")

    expect(notes.get_by_role("status")).to_contain_text("can't be loaded")
    expect(notes.get_by_text(FIRST_SLIDE_NOTE)).to_be_hidden()
    notes.unroute_all()
    expect(notes.get_by_text(FIRST_RUN_NOTE)).to_be_visible()


def test_it_repeats_the_presentations_error(open_page):
    page = open_page(FIRST_RUN, errors=("502",), intercept=True)
    notes = open_notes(page)
    page.route("**/present?*", lambda route: route.fulfill(status=502, body=""))

    notes.keyboard.press("PageDown")

    expect(notes.get_by_role("status")).to_contain_text("Can't reach the server")


def test_a_reload_of_the_presentation_brings_edited_notes(open_page):
    page = open_page(FIRST_RUN, intercept=True)
    notes = open_notes(page)
    notes.add_init_script("window.setInterval = () => {}")
    notes.reload()
    expect(notes.get_by_text(FIRST_RUN_NOTE)).to_be_visible()
    edited = page.request.get(f"{FIRST_RUN}&panel=notes").text().replace(FIRST_RUN_NOTE, "An edited note")
    notes.route("**/*panel=notes", lambda route: route.fulfill(body=edited))

    page.reload()

    expect(notes.get_by_text("An edited note")).to_be_visible()


def test_a_blocked_pop_up_opens_as_a_tab(open_page):
    page = open_page(f"{FIRST_RUN}&panel=notes")
    page.evaluate("() => { window.open = () => null; }")

    notes = open_notes(page)
    notes.keyboard.press("PageDown")

    expect_screen(page, 4)
