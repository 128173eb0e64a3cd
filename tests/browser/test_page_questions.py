"""A question about a page of a PDF, from the preview's buttons to the projector."""

import pytest
from browser_helpers import INSTRUCTOR_KEY, PROJECTOR
from playwright.sync_api import expect

from tests.pdfs import make_pdf


@pytest.fixture
def server(hosted_server):
    return hosted_server


@pytest.fixture
def editor(open_page):
    page = open_page("/teach")
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})
    page.reload()
    file = {"name": "talk.pdf", "mimeType": "application/pdf", "buffer": make_pdf("Acks", "Retries")}
    page.get_by_label("Plan file").set_input_files(file)
    page.get_by_role("button", name="Upload").click()
    return page


def ask(page, place):
    page.locator('[data-page="1"]').get_by_role("button", name="Question", exact=True).press("Enter")
    page.get_by_role("button", name=place).press("Enter")
    expect(page.locator(".preview-question")).to_be_visible()


@pytest.mark.parametrize(
    ("place", "label", "card_count"),
    [("About this page", "Delete the question", 3), ("On a slide of its own", "Delete", 4)],
)
def test_a_question_is_added_and_deleted_and_undo_brings_it_back(editor, violations, place, label, card_count):
    text, cards = editor.locator("#plan"), editor.locator(".preview-items > li")
    uploaded = text.input_value()
    cards.nth(1).get_by_role("button", name="Question").click()
    expect(editor.get_by_role("dialog")).to_be_visible()
    assert violations(editor) == []
    editor.keyboard.press("Escape")
    expect(text).to_have_value(uploaded)

    ask(editor, place)
    editor.keyboard.type("Who acks?")
    expect(editor.locator(".preview-question")).to_contain_text("Who acks?")
    expect(cards).to_have_count(card_count)
    asked = text.input_value()

    cards.get_by_role("button", name=label, exact=True).press("Enter")
    expect(text).to_have_value(uploaded)
    expect(cards.nth(card_count - 2)).to_be_focused()
    editor.get_by_role("button", name="Undo").click()
    expect(text).to_have_value(asked)


def test_the_page_stays_large_beside_the_longest_options(editor):
    ask(editor, "About this page")
    text = editor.locator("#plan")
    options = "\n".join(f"- {number} {'a long option ' * 8}" for number in range(5))
    text.fill(text.input_value().replace("- An option", options).replace("- Another option\n", ""))
    editor.get_by_role("button", name="Present").click()
    editor.set_viewport_size(PROJECTOR)
    editor.get_by_role("link", name="Next").click()
    expect(editor.locator("#class-screen")).to_have_attribute("data-phase", "showing")

    for phase in ("voting", "results"):
        editor.get_by_role("link", name="Next").click()
        expect(editor.locator("#class-screen")).to_have_attribute("data-phase", phase)
        expect(editor.get_by_test_id("option").last).to_be_in_viewport(ratio=1)
        picture = editor.get_by_alt_text("Acks").bounding_box()
        assert picture["width"] == pytest.approx(0.6 * PROJECTOR["width"], abs=2)
        assert editor.locator(".choices").bounding_box()["x"] > picture["x"] + picture["width"]
