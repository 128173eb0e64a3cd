"""A presentation's Notes window."""

import re
from datetime import UTC, datetime

import pytest
from browser_helpers import INSTRUCTOR_KEY
from classroom_helpers import find_screen
from playwright.sync_api import expect

TALK = "/teach/plans/30-minutes/present"
FIRST = find_screen("/sync-checkout/pay-again")
FIRST_RUN = f"{TALK}?screen={FIRST}"
SLIDE_BEFORE = f"{TALK}?screen={FIRST - 1}"
FIRST_RUN_NOTE = "The charge succeeds, but the email fails"
FIRST_SLIDE_NOTE = "We'll follow this one shop"


def open_notes(page):
    with page.context.expect_page() as opened:
        page.get_by_role("link", name="Notes window").click()
    expect(opened.value.locator("#class-notes p").first).to_be_visible()
    return opened.value


def cue(notes, name):
    return notes.get_by_role("region", name=name, exact=True)


def expect_screen(page, number):
    """Wait for a screen, which must have no notes."""
    expect(page).to_have_url(re.compile(rf"screen={number}$"))
    expect(page.locator("#notes-panel *")).to_have_count(0)


def test_a_clicker_works_in_either_window_and_the_notes_follow(open_page, violations):
    page = open_page(SLIDE_BEFORE)
    notes = open_notes(page)
    expect(notes.locator("#class-notes")).to_contain_text(FIRST_SLIDE_NOTE)
    expect(cue(notes, "Next")).to_contain_text("Continue to: ")

    page.keyboard.press("PageDown")
    expect(notes.locator("#class-notes")).to_contain_text(FIRST_RUN_NOTE)
    for key in ("PageDown", "Space", "ArrowRight", "PageUp"):
        notes.keyboard.press(key)
    notes.get_by_role("button", name="Next").click()
    notes.keyboard.press("Space")

    expect_screen(page, FIRST + 4)
    expect(notes.locator("#place")).to_have_text(re.compile(f"^{FIRST + 4} of"))
    expect(cue(notes, "Now")).to_contain_text("5 of 6")
    expect(cue(notes, "Now")).to_contain_text(page.get_by_test_id("caption").inner_text())
    assert violations(notes) == []


def test_opening_it_closes_the_panel_and_n_does_nothing_until_it_is_closed(open_page):
    page = open_page(f"{FIRST_RUN}&panel=notes")
    notes = open_notes(page)
    expect_screen(page, FIRST)

    notes.keyboard.press("n")
    page.keyboard.press("n")
    page.get_by_role("link", name="Notes here").click()
    page.get_by_role("link", name="Notes window").click()
    page.keyboard.press("PageDown")

    expect_screen(page, FIRST + 1)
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
    other.goto(f"{SLIDE_BEFORE}&panel=notes")

    page.goto(f"{FIRST_RUN}&panel=notes")
    expect_screen(page, FIRST)
    notes.reload()
    expect(notes.locator("#class-notes")).to_contain_text(FIRST_RUN_NOTE)
    notes.keyboard.press("PageDown")

    expect_screen(page, FIRST + 1)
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

    expect_screen(page, FIRST + 1)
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
    expect(notes.get_by_role("region", name="Now")).to_be_hidden()
    step = page.frame_locator("#detour iframe").locator("#step-number")
    first = int(step.inner_text())
    notes.keyboard.press("PageDown")
    expect(step).to_have_text(str(first + 1))
    notes.keyboard.press("Escape")
    expect(page.locator("#detour")).to_be_hidden()
    expect_screen(page, FIRST)
    expect(notes.get_by_role("region", name="Now")).to_be_visible()


def test_l_and_c_show_the_log_and_the_code_on_the_projector(open_page):
    page = open_page(FIRST_RUN)
    notes = open_notes(page)

    notes.keyboard.press("l")
    expect(page.locator(".panel-log")).to_be_visible()
    notes.keyboard.press("c")
    expect(page.locator(".panel-code")).to_be_visible()
    notes.keyboard.press("c")

    expect(page.get_by_test_id("panel")).to_have_count(0)
    expect(notes.get_by_text(FIRST_RUN_NOTE)).to_be_visible()


def test_the_timer_starts_and_resets_at_the_opening_screen_and_survives_reloads(open_page):
    page = open_page(TALK)
    notes = open_notes(page)

    def expect_minutes(shown, *, at):
        page.context.clock.set_fixed_time(datetime(2030, 1, 1, 9, at, tzinfo=UTC))
        expect(notes.get_by_role("timer")).to_have_text(f"{shown} of 30 min")

    expect_minutes(0, at=5)
    notes.keyboard.press("PageDown")
    expect_screen(page, 2)
    expect_minutes(12, at=17)

    page.reload()
    expect_minutes(13, at=18)
    notes.reload()
    expect_minutes(14, at=19)
    notes.close()
    notes = open_notes(page)
    expect_minutes(31, at=36)

    notes.keyboard.press("PageUp")
    expect_screen(page, 1)
    expect_minutes(0, at=40)
    notes.keyboard.press("PageDown")
    expect_screen(page, 2)
    expect_minutes(1, at=41)

    page.get_by_role("link", name="Exit").click()
    page.goto(f"{TALK}?screen=3")
    notes.close()
    notes = open_notes(page)
    expect_minutes(2, at=43)


def test_links_in_notes_are_text_and_exit_shows_no_notes(open_page, hosted_server):
    page = open_page(f"{hosted_server.url}/teach/plans/new")
    page.get_by_label("Instructor key").fill(INSTRUCTOR_KEY)
    page.keyboard.press("Enter")
    note = "SECRET [the **docs**](https://a.test/docs), <https://b.test>"
    page.locator("#plan").fill(f"---\nmarp: true\n---\n# Queues\n<!-- {note} -->\n\n---\n# Acks")
    page.get_by_role("button", name="Present").click()
    notes = open_notes(page)

    expect(notes.locator("#class-notes p")).to_have_text("SECRET the docs (https://a.test/docs), https://b.test")
    expect(notes.locator("#class-notes a")).to_have_count(0)
    assert "SECRET" not in page.content()

    page.get_by_role("link", name="Exit").click()

    expect(page.get_by_role("heading", name="Your plans")).to_be_visible()
    assert "SECRET" not in page.content()


def test_answers_start_folded_and_stay_as_the_presenter_leaves_them(open_page):
    page = open_page(f"{TALK}?screen={find_screen('/redelivery?crash=none')}")
    notes = open_notes(page)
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
    expect(notes.locator("#cues")).to_be_hidden()


def test_it_hides_outdated_notes_until_a_failed_request_succeeds(open_page):
    page = open_page(SLIDE_BEFORE, errors=("403",), intercept=True)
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

    expect_screen(page, FIRST + 1)
