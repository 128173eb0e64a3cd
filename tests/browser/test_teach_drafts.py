"""Teach asks before it uses a saved plan that has a draft."""

import re

import pytest
from browser_helpers import INSTRUCTOR_KEY
from playwright.sync_api import expect

SAVED = "# Monday\n\n## Exercise\n\n## Solution\n"
DRAFT = "# Monday\n\n## A secret change\n"


@pytest.fixture
def server(hosted_server):
    return hosted_server


@pytest.fixture
def editor(open_page):
    page = open_page("/teach")
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})
    page.goto("/teach/plans/new")
    page.locator("#plan").fill(SAVED)
    page.get_by_role("button", name="Save", exact=True).click()
    expect(page.locator("#save-state")).to_have_text("Saved")
    return page


@pytest.fixture
def teach(editor):
    """Open Teach in a second tab, before there is a draft."""
    page = editor.context.new_page()
    page.goto("/teach")
    return page


def row(teach):
    return teach.locator("li:has(.saved-plan)")


def write_draft(editor, teach):
    editor.locator("#plan").fill(DRAFT)
    expect(row(teach).get_by_text("Unsaved changes")).to_be_visible()


@pytest.mark.parametrize(("name", "end"), [("Present", "present"), ("Start a class", "speaker"), ("Export", "export")])
def test_each_press_asks_before_it_uses_the_saved_plan(editor, teach, name, end):
    write_draft(editor, teach)
    dialog = teach.get_by_role("dialog")

    row(teach).get_by_text(name).press("Enter")
    dialog.get_by_role("button", name="Cancel").press("Enter")
    row(teach).get_by_text(name).click()

    expect(dialog.get_by_role("heading")).to_have_text("“Monday” has unsaved changes")
    assert "secret" not in teach.content()
    assert len(teach.context.pages) == 2
    dialog.get_by_role("button", name="Use the saved plan").click()
    expect(teach).to_have_url(re.compile(f"/{end}$"))


def test_question_says_if_the_draft_is_older_and_opens_it(editor, teach, violations):
    write_draft(editor, teach)
    older = teach.get_by_text("older than the saved plan")
    with teach.expect_request_finished():
        row(teach).get_by_text("Present").click(button="middle")
    expect(teach.get_by_role("dialog")).to_be_visible()
    expect(older).to_be_hidden()
    teach.keyboard.press("Escape")

    assert editor.request.post(editor.url, form={"plan": f"{SAVED}\n## More\n", "version": 1}).ok
    row(teach).get_by_text("Present").click()

    expect(older).to_be_visible()
    assert violations(teach) == []
    teach.get_by_role("link", name="Open my changes").click()
    expect(teach.locator("#plan")).to_have_value(DRAFT)


@pytest.mark.parametrize("name", ["Save", "Discard"])
def test_nothing_is_asked_once_the_draft_is_gone(editor, teach, name):
    write_draft(editor, teach)
    teach.on("dialog", lambda dialog: dialog.accept())

    (editor if name == "Save" else teach).get_by_role("button", name=name, exact=True).click()

    expect(row(teach).get_by_text("Unsaved changes")).to_be_hidden()
    row(teach).get_by_text("Present").click()
    expect(teach).to_have_url(re.compile("/present$"))


def test_long_plans_are_marked_after_the_page_has_loaded(editor, teach):
    for number in range(3):
        text = f"# Long {number}\n\n## One\n<!-- 2 min /nowhere -->\nNote: {'word ' * 11_000}"
        assert editor.request.post("/teach/plans/upload", multipart={"file": as_file(text)}).ok

    teach.reload()

    expect(teach.get_by_role("link", name="Fix 1 mistake to start a class")).to_have_count(3)


def as_file(text):
    return {"name": "plan.md", "mimeType": "text/markdown", "buffer": text.encode()}
