"""The plan editor never loses work in Chromium. test_other_browsers.py has the journeys for Firefox and WebKit."""

import re
from contextlib import contextmanager

import pytest
from browser_helpers import PHONE, Server, delayed_network
from playwright.sync_api import expect

KEY = "the-instructor-key-of-these-tests"
OTHER_TEXT = "# From another tab\n\n## A slide\n"


@pytest.fixture(scope="module")
def server():
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("QUEUE_LAB_INSTRUCTOR_KEY", KEY)
        server = Server()
    with server:
        yield server


@pytest.fixture
def teach_page(open_page):
    """Open the Teach page as an instructor who always agrees to leave unsaved text."""
    page = open_page("/teach", errors=("400", "403", "409", "net::ERR_"), intercept=True)
    page.on("dialog", lambda dialog: dialog.accept())
    sign_in(page)
    page.reload()
    return page


@pytest.fixture
def page(teach_page):
    """Open the editor with a plan that has just been saved."""
    teach_page.goto("/teach/plans/new?copy=redelivery")
    press(teach_page, "Save")
    return teach_page


def sign_in(page):
    page.request.post("/teach/sign-in", form={"key": KEY})


def button(page, name):
    return page.get_by_role("button", name=name, exact=True)


def press(page, name):
    with page.expect_event("load"):
        button(page, name).click()


def type_at_the_end(page, keys):
    """Type in the editor, and return its whole text."""
    text = page.locator("#plan")
    text.press("Control+End")
    page.keyboard.type(keys)
    return text.input_value()


def leave(page):
    with page.expect_event("load"):
        page.locator(".kicker").get_by_role("link", name="Teach").click()


def save_from_another_tab(page, url):
    other = page.context.new_page()
    other.goto(url)
    other.locator("#plan").fill(OTHER_TEXT)
    press(other, "Save")
    other.close()


def read_stored_text(page):
    return page.request.get(f"{page.url}/plan.md").text()


def expect_editor(page, text, label):
    expect(page.locator("#plan")).to_have_value(text)
    expect(page.locator("#save-state")).to_have_text(label)


def expect_a_warning_on_save(page):
    press(page, "Save")
    expect(page.get_by_role("alert")).to_contain_text("changed in another window")
    assert read_stored_text(page) == OTHER_TEXT


@contextmanager
def delayed_files(page, pattern):
    """Hold back the files that match a pattern until the block ends, and then wait for the page to load."""
    held = []
    page.route(pattern, lambda route: held.append(route))
    with page.expect_event("load"):
        yield
        assert held
        page.unroute(pattern)  # This also sends the requests that are waiting.


def test_back_shows_the_latest_text_in_an_earlier_visit_to_the_editor(page):
    type_at_the_end(page, "A")
    press(page, "Present")
    with page.expect_event("load"):
        page.get_by_role("link", name="Exit").click()
    latest = type_at_the_end(page, "B")
    press(page, "Save")

    page.go_back()
    page.go_back()

    expect_editor(page, latest, "Saved")


@pytest.mark.parametrize("name", ["Present", "Start a class"])
def test_back_shows_what_another_tab_has_saved(page, name):
    url = page.url
    type_at_the_end(page, "A")
    press(page, name)
    save_from_another_tab(page, url)

    page.go_back()

    expect_editor(page, OTHER_TEXT, "Saved")


@pytest.fixture
def outdated_draft(page):
    """Leave unsaved text, save the plan from another tab, and go back. Return the unsaved text."""
    url = page.url
    draft = type_at_the_end(page, "\n## My own slide")
    leave(page)
    save_from_another_tab(page, url)
    page.go_back()
    return draft


def test_back_restores_unsaved_text_which_replaces_a_newer_version_only_after_a_warning(page, outdated_draft):
    expect_editor(page, outdated_draft, "Unsaved changes")
    expect(page.locator("#preview")).to_contain_text("My own slide")

    expect_a_warning_on_save(page)
    press(page, "Save")

    expect_editor(page, outdated_draft, "Saved")
    assert read_stored_text(page) == outdated_draft


def test_a_draft_that_is_restored_after_a_conflict_gets_the_warning_again(page, outdated_draft):
    expect_a_warning_on_save(page)
    leave(page)

    page.go_back()

    expect_editor(page, outdated_draft, "Unsaved changes")
    expect_a_warning_on_save(page)


def test_delete_from_an_outdated_draft_keeps_the_newer_version(page, outdated_draft):
    page.get_by_text("Delete", exact=True).click()
    press(page, "Delete this plan for good")

    expect(page.locator("main")).to_contain_text("changed in another window")


def test_a_confirmed_reload_discards_the_draft(page, outdated_draft):
    type_at_the_end(page, "A")

    page.reload()
    expect_editor(page, OTHER_TEXT, "Saved")

    leave(page)
    page.go_back()
    expect_editor(page, OTHER_TEXT, "Saved")


def test_a_reload_keeps_the_draft_on_an_unused_page_where_the_browser_might_not_ask_first(page, outdated_draft):
    expect_editor(page, outdated_draft, "Unsaved changes")
    page.reload()
    expect_editor(page, outdated_draft, "Unsaved changes")

    expect_a_warning_on_save(page)
    page.reload()
    expect_editor(page, outdated_draft, "Unsaved changes")


def test_the_draft_survives_the_skip_link(page):
    draft = type_at_the_end(page, "\nMy own words.")
    expect(page.locator("#preview")).to_contain_text("My own words.")  # The draft has been stored by now.
    page.get_by_role("link", name="Skip to content").press("Enter")
    leave(page)

    page.go_back()

    expect_editor(page, draft, "Unsaved changes")


def test_signing_in_again_in_another_tab_leaves_the_refused_text_ready_to_save(page):
    draft = type_at_the_end(page, "A")
    page.context.clear_cookies()
    press(page, "Save")
    expect(page.get_by_role("alert")).to_contain_text("Sign in on the Teach page in another tab, then save again here.")
    other = page.context.new_page()
    other.goto("/teach")
    other.locator("#key").fill(KEY)
    with other.expect_event("load"):
        other.locator("#key").press("Enter")

    press(page, "Save")

    assert read_stored_text(page) == draft


def test_signing_out_in_another_tab_closes_an_editor_with_unsaved_text(page):
    type_at_the_end(page, "A")
    other = page.context.new_page()
    other.goto("/teach")

    button(other, "Sign out").click()

    expect(page.locator("#key")).to_be_visible()


def test_back_restores_a_new_plan_that_the_server_refused(teach_page):
    page = teach_page
    page.goto("/teach/plans/new")
    page.context.clear_cookies()
    press(page, "Save")
    expect(page.get_by_role("alert")).to_contain_text("Only instructors can save plans")
    draft = type_at_the_end(page, "A")
    leave(page)
    sign_in(page)

    page.go_back()

    expect_editor(page, draft, "Unsaved changes")


def test_the_text_is_hidden_while_a_draft_is_about_to_replace_it(page):
    draft = type_at_the_end(page, "A")
    leave(page)

    with delayed_files(page, "**/classroom/editor.*.js"):
        page.go_back(wait_until="commit")
        expect(page.locator("#plan-help")).to_be_visible()
        expect(page.locator("#plan")).to_be_hidden()

    expect(page.locator("#plan")).to_be_visible()
    expect_editor(page, draft, "Unsaved changes")


@pytest.mark.parametrize("name", ["Save", "Present", "Start a class"])
def test_nothing_changes_the_text_while_it_is_being_saved(page, server, name):
    text = page.locator("#plan")
    url = page.url
    sent = type_at_the_end(page, "A\n")
    expect(page.locator("#preview:not(.stale)")).to_be_visible()
    page.context.grant_permissions(["clipboard-write"])
    page.evaluate("url => navigator.clipboard.writeText(url)", f"{server.url}/outbox")

    with page.expect_event("load"), delayed_network(page):
        button(page, name).click()
        type_at_the_end(page, "B")
        text.press("Control+V")
        button(page, "Add a slide").click()
        page.locator("#preview .chip").first.click()
        text.press("Control+A")

        expect_editor(page, sent, "Saving…")
        assert text.evaluate("text => text.selectionEnd - text.selectionStart") == len(sent)

    page.goto(url)
    expect_editor(page, sent, "Saved")


def test_keys_that_scroll_the_locked_text_do_not_change_the_authors_place(page):
    text = page.locator("#plan")

    with page.expect_event("load"), delayed_network(page):
        button(page, "Save").click()
        text.press("Space")
        page.wait_for_function("() => document.querySelector('#plan').scrollTop > 0")
    page.evaluate("document.fonts.ready")

    expect(text).to_have_js_property("scrollTop", 0)


def test_the_save_button_stays_in_place_on_a_phone_while_the_label_changes(page):
    page.set_viewport_size(PHONE)
    position = "button => button.offsetTop"
    when_saved = button(page, "Save").evaluate(position)

    type_at_the_end(page, "A")
    assert button(page, "Save").evaluate(position) == when_saved
    with delayed_network(page):
        button(page, "Save").click()
        assert button(page, "Save").evaluate(position) == when_saved


def test_a_failed_save_unlocks_the_text(page):
    sent = type_at_the_end(page, "A")
    with delayed_network(page):
        button(page, "Save").click()
        expect(page.locator("#plan")).not_to_be_editable()
        page.context.set_offline(True)

    expect_editor(page, sent, "Unsaved changes")
    assert type_at_the_end(page, "B") == f"{sent}B"


def test_an_earlier_press_that_fails_does_not_unlock_the_text_that_a_later_press_is_saving(page):
    sent = type_at_the_end(page, "A")
    expect(page.locator("#preview:not(.stale)")).to_be_visible()
    page.evaluate("() => { window.failures = []; window.fetch = () => new Promise((_, fail) => failures.push(fail)); }")
    button(page, "Save").click()
    button(page, "Save").click()

    page.evaluate("failures[0]()")
    expect_editor(page, sent, "Saving…")
    page.evaluate("failures[1]()")
    expect_editor(page, sent, "Unsaved changes")


@pytest.mark.parametrize(
    ("slow_files", "load_state"),
    [("**/classroom/editor.*.js", "commit"), ("**/*.woff2", "domcontentloaded")],
    ids=["script", "fonts"],
)
def test_an_author_who_starts_typing_before_the_page_has_loaded_keeps_their_cursor(page, slow_files, load_state):
    text = page.locator("#plan")
    saved = text.input_value()
    text.press("Control+End")
    text.press("Shift+ArrowUp")

    with delayed_files(page, slow_files):
        with page.expect_navigation(wait_until=load_state):
            button(page, "Save").click()
        text.click()
        text.press("Control+Home")
        page.keyboard.type("A")
    page.evaluate("document.fonts.ready")

    expect_editor(page, f"A{saved}", "Unsaved changes")
    assert text.evaluate("text => text.scrollTop < text.clientHeight")
    page.keyboard.type("B")
    expect(text).to_have_value(f"AB{saved}")


def test_back_from_presenting_a_copy_shows_the_plan_that_was_saved(teach_page):
    page = teach_page
    with page.expect_event("load"):
        page.locator("#copy-redelivery").click()
    saved = type_at_the_end(page, "A")
    press(page, "Present")

    page.go_back()

    expect_editor(page, saved, "Saved")
    assert read_stored_text(page) == saved


def test_a_plan_with_mistakes_is_saved_but_starts_no_class_and_leaves_no_draft(teach_page):
    page = teach_page
    page.goto("/teach/plans/new")
    page.locator("#plan").fill("## A slide\n<b>")

    press(page, "Start a class")

    expect_editor(page, "## A slide\n<b>", "Saved")
    expect(page.locator("#preview")).to_contain_text("1 mistake")
    page.go_back()
    expect(page).to_have_url(re.compile("/teach$"))


def test_starting_a_class_from_the_teach_page_shows_the_plans_mistakes(page):
    name = page.url.split("/")[-1]
    page.locator("#plan").fill("## A slide\n<b>")
    press(page, "Save")
    leave(page)

    page.locator(f"#start-{name}").click()

    expect(page.locator("#plan")).to_have_value("## A slide\n<b>")
    expect(page.locator("#preview")).to_contain_text("1 mistake")
