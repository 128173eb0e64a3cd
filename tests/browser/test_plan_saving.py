"""The plan editor never loses work in Chromium. test_other_browsers.py has the journeys for Firefox and WebKit."""

import re

import pytest
from browser_helpers import INSTRUCTOR_KEY, PHONE, delayed_files, delayed_network
from playwright.sync_api import expect

OTHER_TEXT = "# From another tab\n\n## A slide\n"


@pytest.fixture
def server(hosted_server):
    return hosted_server


@pytest.fixture
def teach_page(open_page):
    """Open the Teach page as an instructor who always agrees to leave unsaved text."""
    page = open_page("/teach", errors=("400", "403", "404", "409", "net::ERR_"), intercept=True)
    page.on("dialog", lambda dialog: dialog.accept())
    sign_in(page)
    page.reload()
    return page


@pytest.fixture
def page(teach_page):
    """Open the editor with a plan that has just been saved."""
    teach_page.goto("/teach/plans/new?copy=redelivery")
    save(teach_page)
    return teach_page


def sign_in(page):
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})


def button(page, name):
    return page.get_by_role("button", name=name, exact=True)


def press(page, name):
    with page.expect_event("load"):
        button(page, name).click()


def save(page, name="Save"):
    button(page, name).click()
    expect(page.locator("#save-state")).to_have_text("Saved")


def type_at_the_end(page, keys):
    """Type in the editor, and return its whole text."""
    text = page.locator("#plan")
    text.press("Control+End")
    page.keyboard.type(keys)
    return text.input_value()


def leave(page):
    with page.expect_event("load"):
        page.locator(".kicker").get_by_role("link", name="Teach").click()


def open_tab(page, url):
    other = page.context.new_page()
    other.on("dialog", lambda dialog: dialog.accept())
    other.goto(url)
    return other


def save_from_another_computer(page, url):
    """Replace the plan without going through this browser's editor, which would open the draft."""
    version = re.search(r'data-version="(\d+)"', page.request.get(url).text())[1]
    assert page.request.post(url, form={"plan": OTHER_TEXT, "version": version}).ok


def drafts(page):
    return page.locator("#drafts li")


def sign_out(page, computer):
    button(page, "Sign out").click()
    page.get_by_label(computer).check()
    press(page, "Continue")


def read_stored_text(page):
    return page.request.get(f"{page.url}/plan.md").text()


def expect_editor(page, text, label):
    expect(page.locator("#plan")).to_have_value(text)
    expect(page.locator("#save-state")).to_have_text(label)


def expect_a_warning_on_save(page):
    button(page, "Save").dblclick()
    expect(page.locator("#save-state")).to_have_text("Unsaved changes")
    expect(page.get_by_role("alert")).to_contain_text("changed in another window")
    assert read_stored_text(page) == OTHER_TEXT


def reopen_by_reloading(page):
    page.reload()
    return page


def reopen_from_teach(page):
    leave(page)
    with page.expect_event("load"):
        page.get_by_role("link", name="Edit", exact=True).click()
    return page


def reopen_in_a_new_tab(page):
    page.close()
    return open_tab(page, page.url)


def reopen_after_signing_in_again(page):
    page.context.clear_cookies(name=re.compile("sign_in"))
    open_tab(page, "/teach")
    page.reload()
    page.locator("#key").fill(INSTRUCTOR_KEY)
    press(page, "Sign in")
    return page


@pytest.mark.parametrize(
    "reopen", [reopen_by_reloading, reopen_from_teach, reopen_in_a_new_tab, reopen_after_signing_in_again]
)
def test_unsaved_text_comes_back_until_it_is_saved(page, reopen):
    draft = type_at_the_end(page, "\n## My own slide")

    page = reopen(page)

    expect_editor(page, draft, "Unsaved changes")
    expect(page.locator("#preview")).to_contain_text("My own slide")
    save(page)
    assert read_stored_text(page) == draft
    leave(page)
    expect(drafts(page)).to_have_count(0)


def test_saving_keeps_the_page_the_cursor_and_undo(page):
    before = page.locator("#plan").input_value()
    typed = type_at_the_end(page, "A")
    save(page)

    page.locator("#plan").focus()
    page.keyboard.press("Control+Z")
    expect_editor(page, before, "Unsaved changes")
    page.keyboard.type("A")
    expect_editor(page, typed, "Saved")


def test_teach_lists_a_plan_that_was_never_saved_but_only_after_sign_in(teach_page, violations):
    page = teach_page
    page.goto("/teach/plans/new?copy=redelivery")
    page.locator("#plan").fill("# <b>Monday</b>")
    page.close()
    page.context.clear_cookies()
    page = open_tab(page, "/teach")
    expect(page.locator("main")).not_to_contain_text("Monday")
    sign_in(page)
    page.reload()
    expect(drafts(page)).to_contain_text(["<b>Monday</b>"])
    assert violations(page) == []

    page.get_by_role("link", name="Open", exact=True).click()

    expect_editor(page, "# <b>Monday</b>", "Unsaved changes")
    assert violations(page) == []
    page.reload()
    save(page)
    leave(page)
    expect(drafts(page)).to_have_count(0)


def test_a_draft_can_be_discarded_in_the_editor_and_on_teach(page):
    saved = page.locator("#plan").input_value()
    type_at_the_end(page, "A")
    page.reload()
    press(page, "Discard the draft")
    expect_editor(page, saved, "Saved")

    type_at_the_end(page, "B")
    leave(page)
    button(page, "Discard").click()
    expect(drafts(page)).to_have_count(0)
    page.go_back()
    expect_editor(page, saved, "Saved")


def test_deleting_progress_leaves_a_plans_draft(page):
    url = page.url
    draft = type_at_the_end(page, "A")
    page.goto("/progress")
    page.get_by_role("link", name="Delete progress").click()
    press(page, "Delete my progress")

    page.goto(url)

    expect_editor(page, draft, "Unsaved changes")


def test_back_shows_the_latest_text_in_an_earlier_visit_to_the_editor(page):
    type_at_the_end(page, "A")
    press(page, "Present")
    with page.expect_event("load"):
        page.get_by_role("link", name="Exit").click()
    with page.expect_event("load"):
        page.get_by_role("link", name="Edit", exact=True).click()
    latest = type_at_the_end(page, "B")
    save(page)

    page.go_back()
    page.go_back()
    page.go_back()

    expect_editor(page, latest, "Saved")


@pytest.mark.parametrize("name", ["Present", "Start a class"])
def test_back_shows_what_another_computer_has_saved(page, name):
    url = page.url
    type_at_the_end(page, "A")
    press(page, name)
    save_from_another_computer(page, url)

    page.go_back()

    expect_editor(page, OTHER_TEXT, "Saved")


@pytest.fixture
def outdated_draft(page):
    """Leave unsaved text, save the plan from another computer, and go back. Return the unsaved text."""
    url = page.url
    draft = type_at_the_end(page, "\n## My own slide")
    leave(page)
    save_from_another_computer(page, url)
    page.go_back()
    return draft


def test_an_outdated_draft_replaces_a_newer_version_only_after_a_warning(page, outdated_draft, violations):
    expect_editor(page, outdated_draft, "Unsaved changes")
    expect(page.get_by_text("The plan has been changed since")).to_be_visible()

    expect_a_warning_on_save(page)
    assert violations(page) == []
    with page.context.expect_page() as opened:
        page.get_by_role("link", name="Open the saved version").click()
    expect_editor(opened.value, OTHER_TEXT, "Saved")
    expect(drafts(opened.value)).to_have_count(1)
    save(page, "Replace it with my text")

    expect(page.get_by_role("alert")).to_be_hidden()
    assert read_stored_text(page) == outdated_draft


def test_a_draft_that_is_restored_after_a_conflict_gets_the_warning_again(page, outdated_draft):
    expect_a_warning_on_save(page)

    page.reload()

    expect_editor(page, outdated_draft, "Unsaved changes")
    expect_a_warning_on_save(page)
    press(page, "Discard my text")
    expect_editor(page, OTHER_TEXT, "Saved")


def delete(page):
    page.locator(".delete-slot").get_by_text("Delete", exact=True).click()
    button(page, "Delete this plan for good").click()


def test_delete_from_an_outdated_draft_keeps_the_newer_version_and_the_draft(page, outdated_draft):
    delete(page)

    expect(page.get_by_role("alert")).to_contain_text("changed in another window")
    page.reload()
    expect_editor(page, outdated_draft, "Unsaved changes")
    assert read_stored_text(page) == OTHER_TEXT


def test_deleting_a_plan_deletes_its_draft(page):
    type_at_the_end(page, "A")
    save(page)
    type_at_the_end(page, "B")

    with page.expect_event("load"):
        delete(page)

    expect(page).to_have_url(re.compile("/teach$"))
    expect(drafts(page)).to_have_count(0)


@pytest.mark.parametrize("is_reloaded", [False, True], ids=["still open", "reloaded"])
def test_the_draft_of_a_deleted_plan_can_be_saved_as_a_new_plan(page, is_reloaded):
    url = page.url
    draft = type_at_the_end(page, "A")
    page.request.post(f"{url}/delete", form={"version": 1})

    if is_reloaded:
        page.reload()
        expect(page.locator("main")).to_contain_text("has been deleted")
        with page.expect_event("load"):
            page.get_by_role("link", name="Open", exact=True).click()
        save(page)
    else:
        button(page, "Save").click()
        expect(page.get_by_role("alert")).to_contain_text("It has been deleted")
        press(page, "Save as a new plan")

    expect_editor(page, draft, "Saved")
    assert page.url != url
    assert read_stored_text(page) == draft
    leave(page)
    expect(drafts(page)).to_have_count(0)


def test_unchanged_text_becomes_a_draft_when_a_save_finds_its_plan_deleted(page):
    page.request.post(f"{page.url}/delete", form={"version": 1})

    button(page, "Save").click()

    expect(page.locator("#save-state")).to_have_text("Unsaved changes")
    leave(page)
    expect(drafts(page)).to_have_count(1)


@pytest.mark.parametrize("name", ["Present", "Save"])
def test_an_outdated_tab_makes_no_draft_of_text_that_nobody_edited(page, name):
    url = page.url
    save_from_another_computer(page, url)

    button(page, name).click()

    expect(page.locator("main")).to_contain_text("From another tab" if name == "Present" else "Out of date")
    reopened = open_tab(page, url)
    expect_editor(reopened, OTHER_TEXT, "Saved")
    expect(drafts(reopened)).to_have_count(0)


def test_a_colleagues_edits_make_one_copy_even_if_a_response_is_lost(page, violations):
    url = page.url
    original = read_stored_text(page)
    page.context.clear_cookies()
    sign_in(page)
    page.reload()
    expect(page.get_by_text("This plan isn't in your list")).to_be_visible()
    assert violations(page) == []
    type_at_the_end(page, "A")
    save_and_lose_the_response(page)
    page.context.clear_cookies(name=re.compile("^instructor_[0-9a-f]+$"))
    latest = type_at_the_end(page, "B")

    save(page)

    expect(page.get_by_text("The original is unchanged")).to_be_visible()
    expect(page.locator("#plan-link")).to_have_js_property("href", page.url)
    assert url.rpartition("/")[2] not in page.content(), "A control still uses the original"
    assert (read_stored_text(page), page.request.get(f"{url}/plan.md").text()) == (latest, original)
    leave(page)
    expect(page.get_by_role("link", name="Edit", exact=True)).to_have_count(1)
    expect(drafts(page)).to_have_count(0)


def test_two_tabs_on_one_plan_each_keep_their_text(page):
    type_at_the_end(page, "A")
    other = open_tab(page, page.url)
    theirs = type_at_the_end(other, "B")
    mine = type_at_the_end(page, "C")

    for tab, text in ((page, mine), (other, theirs)):
        tab.reload()
        expect_editor(tab, text, "Unsaved changes")
        expect(drafts(tab)).to_have_count(1)


def test_a_tab_keeps_its_text_when_another_tab_saves_over_their_draft(page):
    mine = type_at_the_end(page, "A")
    other = open_tab(page, page.url)
    other.locator("#plan").fill(OTHER_TEXT)
    save(other)

    page.reload()

    expect_editor(page, mine, "Unsaved changes")
    expect_a_warning_on_save(page)


def test_a_draft_that_an_older_release_left_in_the_history_opens_with_its_version(page):
    url = page.url
    page.evaluate("history.replaceState({planDraft: {text: '# Old draft', version: '1', wasAsked: true}}, '')")
    save_from_another_computer(page, url)

    page.reload()

    expect_editor(page, "# Old draft", "Unsaved changes")
    expect_a_warning_on_save(page)
    expect_editor(open_tab(page, url), "# Old draft", "Unsaved changes")


BROKEN_STORAGE = {
    "blocked": """for (const name of ["localStorage", "sessionStorage"]) {
      Object.defineProperty(window, name, { get() { throw new Error("Blocked"); } });
    }""",
    "full": "Storage.prototype.setItem = () => { throw new Error('Full'); }",
}


@pytest.mark.parametrize("storage", BROKEN_STORAGE)
def test_without_storage_the_draft_survives_back_and_a_reload(page, storage):
    page.add_init_script(BROKEN_STORAGE[storage])
    page.reload()
    draft = type_at_the_end(page, "A")

    leave(page)
    page.go_back()
    expect_editor(page, draft, "Unsaved changes")
    page.reload()
    expect_editor(page, draft, "Unsaved changes")

    latest = type_at_the_end(page, "B")
    save(page)
    page.reload()
    expect_editor(page, latest, "Saved")


def test_the_draft_survives_the_skip_link(page):
    draft = type_at_the_end(page, "\nMy own words.")
    page.get_by_role("link", name="Skip to content").press("Enter")
    leave(page)

    page.go_back()

    expect_editor(page, draft, "Unsaved changes")


def test_signing_in_again_in_another_tab_leaves_the_refused_text_ready_to_save(page):
    draft = type_at_the_end(page, "A")
    page.context.clear_cookies()
    button(page, "Save").click()
    expect(page.get_by_role("alert")).to_contain_text("Sign in on the Teach page in another tab, then save again here.")
    other = open_tab(page, "/teach")
    other.locator("#key").fill(INSTRUCTOR_KEY)
    press(other, "Sign in")

    save(page)

    assert read_stored_text(page) == draft


def test_signing_out_of_your_own_computer_closes_the_editor_and_keeps_its_draft(page, violations):
    draft = type_at_the_end(page, "A")
    other = open_tab(page, "/teach/sign-out")
    assert violations(other) == []
    expect(other.locator("[name=computer]:checked")).to_have_count(0)
    other.goto("/teach")

    sign_out(other, "My own computer")

    page.locator("#key").fill(INSTRUCTOR_KEY)
    press(page, "Sign in")
    expect_editor(page, draft, "Unsaved changes")


def test_a_shared_computer_forgets_plans_and_drafts_and_its_link_restores_the_plans(page, open_page, violations):
    page.locator("#plan").fill("# Saved secret")
    save(page)
    page.locator("#plan").fill("# Unsaved secret")
    other = open_tab(page, "/teach")
    sign_out(other, "A shared computer")
    link = other.locator("#restore-link").inner_text()
    expect(drafts(other)).to_contain_text(["Unsaved secret"])
    assert violations(other) == []

    press(other, "Forget my work here and sign out")

    expect(page.locator("#key")).to_be_visible()
    assert "secret" not in page.evaluate("JSON.stringify([localStorage, sessionStorage, history.state])")
    other.go_back()
    expect(other.locator("main")).to_contain_text("no link to keep")
    sign_in(page)
    page.goto("/teach")
    expect(page.locator("main")).not_to_contain_text("secret")

    home = open_page(link)
    assert violations(home) == []
    home.get_by_label("Instructor key").fill(INSTRUCTOR_KEY)
    press(home, "Restore")
    expect(home.locator("main")).to_contain_text("Saved secret")
    home.go_back()
    expect(home).to_have_url(re.compile("/teach/restore$"))


def test_text_that_is_typed_during_a_save_stays_unsaved_and_saves_without_a_conflict(page):
    sent = type_at_the_end(page, "A")
    with delayed_network(page):
        button(page, "Save").click()
        latest = type_at_the_end(page, "B")
        expect_editor(page, latest, "Saving…")

    expect_editor(page, latest, "Unsaved changes")
    assert read_stored_text(page) == sent
    page.reload()
    expect_editor(page, latest, "Unsaved changes")
    save(page)


def test_a_second_save_waits_for_the_first(page):
    with delayed_network(page):
        type_at_the_end(page, "A")
        button(page, "Save").click()
        latest = type_at_the_end(page, "B")
        button(page, "Save").click()

    expect_editor(page, latest, "Saved")
    assert read_stored_text(page) == latest


def test_the_save_button_stays_in_place_on_a_phone_while_the_label_changes(page):
    page.set_viewport_size(PHONE)
    position = "button => button.offsetTop"
    when_saved = button(page, "Save").evaluate(position)

    type_at_the_end(page, "A")
    assert button(page, "Save").evaluate(position) == when_saved
    with delayed_network(page):
        button(page, "Save").click()
        assert button(page, "Save").evaluate(position) == when_saved


def test_the_first_save_leaves_the_save_button_in_place(teach_page):
    teach_page.goto("/teach/plans/new")
    teach_page.evaluate("document.fonts.ready")
    place = button(teach_page, "Save").bounding_box()

    save(teach_page)

    expect(teach_page.locator(".delete-slot").get_by_text("Delete", exact=True)).to_be_visible()
    assert button(teach_page, "Save").bounding_box() == place


def test_a_failed_save_can_be_tried_again(page):
    sent = type_at_the_end(page, "A")
    page.context.set_offline(True)
    button(page, "Save").click()
    expect(page.get_by_role("alert")).to_contain_text("Can't reach the server")
    expect_editor(page, sent, "Unsaved changes")

    page.context.set_offline(False)
    save(page)

    assert read_stored_text(page) == sent


def save_and_lose_the_response(page):
    page.evaluate(
        """() => {
          const send = window.fetch;
          window.fetch = async (url, options) => {
            const response = await send(url, options);
            if (url !== location.pathname) return response;
            window.fetch = send;
            throw new TypeError("Failed to fetch");
          };
        }"""
    )
    button(page, "Save").click()
    expect(page.get_by_role("alert")).to_contain_text("Can't reach the server")


def test_a_save_that_lost_its_response_is_not_taken_for_another_windows(page):
    type_at_the_end(page, "A")
    save_and_lose_the_response(page)
    latest = type_at_the_end(page, "B")

    save(page)

    assert read_stored_text(page) == latest


def test_a_save_that_was_stored_but_not_flushed_is_not_taken_for_another_windows(page):
    page.evaluate(
        """() => {
          const send = window.fetch;
          window.fetch = async (url, options) => {
            const response = await send(url, options);
            if (url !== location.pathname) return response;
            window.fetch = send;
            return Response.json({ message: "The disk has failed" }, { status: 503 });
          };
        }"""
    )
    type_at_the_end(page, "A")
    button(page, "Save").click()
    expect(page.get_by_role("alert")).to_contain_text("The disk has failed")
    latest = type_at_the_end(page, "B")

    save(page)

    assert read_stored_text(page) == latest


def test_a_plan_can_be_deleted_after_a_save_lost_its_response(page):
    type_at_the_end(page, "A")
    save_and_lose_the_response(page)

    delete(page)

    expect(page).to_have_url(re.compile("/teach$"))


def test_a_save_that_lost_its_response_hides_no_later_change(page):
    type_at_the_end(page, "A")
    save_and_lose_the_response(page)
    save_from_another_computer(page, page.url)
    type_at_the_end(page, "B")

    expect_a_warning_on_save(page)


def test_going_back_to_the_old_text_is_unsaved_after_a_save_lost_its_response(page):
    before = page.locator("#plan").input_value()
    type_at_the_end(page, "A")
    save_and_lose_the_response(page)

    page.locator("#plan").fill(before)

    expect_editor(page, before, "Unsaved changes")


def test_an_author_who_types_before_the_script_has_loaded_keeps_that_text_and_the_earlier_draft(page):
    text = page.locator("#plan")
    saved = text.input_value()
    draft = type_at_the_end(page, "Z")

    with delayed_files(page, "**/classroom/editor.*.js"):
        page.reload(wait_until="commit")
        text.click()
        text.press("Control+Home")
        page.keyboard.type("A")
    page.evaluate("document.fonts.ready")

    page.keyboard.type("B")
    expect_editor(page, f"AB{saved}", "Unsaved changes")
    assert text.evaluate("text => text.scrollTop < text.clientHeight")
    drafts(page).get_by_role("link").click()
    expect_editor(page, draft, "Unsaved changes")
    expect(drafts(page)).to_have_count(1)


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
    page.locator("#plan").fill("## A slide\n? No options")

    button(page, "Start a class").click()

    expect(page.get_by_role("alert")).to_contain_text("fix the mistakes")
    expect_editor(page, "## A slide\n? No options", "Saved")
    expect(page.locator("#preview")).to_contain_text("1 mistake")
    page.go_back()
    expect(page).to_have_url(re.compile("/teach$"))
    expect(drafts(page)).to_have_count(0)


def test_starting_a_class_from_the_teach_page_shows_the_plans_mistakes(page):
    name = page.url.split("/")[-1]
    page.locator("#plan").fill("## A slide\n? No options")
    save(page)
    leave(page)

    page.locator(f"#start-{name}").click()

    expect(page.locator("#plan")).to_have_value("## A slide\n? No options")
    expect(page.locator("#preview")).to_contain_text("1 mistake")


def test_saving_and_a_conflict_work_without_javascript(open_page):
    page = open_page("/teach/plans/new", js=False, errors=("409",))
    page.locator("#key").fill(INSTRUCTOR_KEY)
    press(page, "Sign in")
    press(page, "Save")
    save_from_another_computer(page, page.url)
    page.locator("#plan").fill("# Mine")

    press(page, "Save")
    expect(page.get_by_role("alert")).to_contain_text("changed in another window")
    press(page, "Replace it with my text")

    expect_editor(page, "# Mine", "Saved")


def test_a_presentation_whose_sign_in_has_run_out_asks_for_the_key_and_returns_to_the_slide(page):
    press(page, "Present")
    page.keyboard.press("PageDown")
    expect(page.locator("#position")).to_contain_text("2 of")
    page.context.clear_cookies()

    page.keyboard.press("PageDown")
    page.get_by_label("Instructor key").fill(INSTRUCTOR_KEY)
    press(page, "Sign in")

    expect(page.locator("#position")).to_contain_text("3 of")


def test_the_plan_editor_takes_no_sign_in_page_for_its_preview_its_runs_or_its_images(open_page):
    page = open_page("/teach", intercept=True)
    sign_in(page)
    page.goto("/teach/plans/new")
    page.route("**/teach/**", lambda route: route.fulfill(body="<h1>Guest Wi-Fi</h1>", content_type="text/html"))

    page.locator("#plan").fill("# Queues\n")
    expect(page.locator("#status")).to_contain_text("The preview can't be updated")

    with page.expect_download():
        page.get_by_text("Download", exact=True).click()
    expect(page.locator("#status")).to_contain_text("this download has only the text")

    page.get_by_role("button", name="Add a run", exact=True).click()
    expect(page.locator("#run-picker")).to_contain_text("Can't reach the server")
    expect(page.get_by_text("Guest Wi-Fi")).to_have_count(0)
