"""Teaching from a PDF, from its upload to the projector."""

import pytest
from browser_helpers import INSTRUCTOR_KEY, PROJECTOR
from playwright.sync_api import expect

from tests.pdfs import make_pdf


@pytest.fixture
def server(hosted_server):
    return hosted_server


def as_file(*pages):
    return {"name": "Q&A 3.pdf", "mimeType": "application/pdf", "buffer": make_pdf(*pages)}


def test_pdf_gets_a_question_and_notes_between_its_pages_and_is_replaced(open_page, violations):
    page = open_page("/teach")
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})
    page.reload()
    expect(page.get_by_role("button", name="Upload")).to_be_in_viewport()
    page.get_by_label("Plan file").set_input_files(as_file("Queues", "Acks", "Retries"))
    page.get_by_role("button", name="Upload").click()
    titles = page.locator(".preview-items > li > header h2")
    cards = page.locator(".preview-items > li")

    cards.filter(has_text="Queues").get_by_role("button", name="Add notes").click()
    expect(page.locator(".preview-notes")).to_be_visible()
    page.keyboard.type("Say hello.")
    expect(page.locator(".preview-notes")).to_contain_text("Say hello.")
    cards.filter(has_text="Acks").get_by_role("button", name="Question").click()
    page.get_by_role("button", name="On a slide of its own").click()
    first_titles = ["Q&A 3", "Page 1 · Queues", "Page 2 · Acks", "A question", "Page 3 · Retries"]
    expect(titles).to_have_text(first_titles)
    expect(page.locator("h1")).to_have_text("Q&A 3")

    def replace_pdf():
        with page.expect_file_chooser() as chooser:
            page.get_by_role("button", name="Replace the PDF").click()
        chooser.value.set_files(as_file("Hi", "Queues", "Nacks", "Retries"))
        pages = ["Page 1 · Hi", "Page 2 · Queues", "Page 3 · Nacks", "A question", "Page 4 · Retries"]
        expect(titles).to_have_text(["Q&A 3", *pages])

    replace_pdf()
    assert violations(page) == []
    page.get_by_role("button", name="Restore the earlier text").click()
    expect(titles).to_have_text(first_titles)
    replace_pdf()
    flag = page.locator(".check-page")
    flag.get_by_role("button", name="Leave out").click()
    expect(titles).to_have_count(5)
    page.keyboard.press("Control+z")
    expect(cards.filter(has_text="Nacks")).to_be_focused()
    assert page.locator("#plan").evaluate("text => text.selectionStart === text.selectionEnd")
    flag.get_by_role("button", name="Yes").click()
    expect(flag).to_have_count(0)
    page.get_by_role("button", name="Undo").click()
    expect(cards.filter(has=flag)).to_be_focused()
    flag.get_by_role("button", name="Yes").click()
    expect(flag).to_have_count(0)
    expect(page.get_by_role("link", name="to check")).to_be_hidden()

    cards.filter(has_text="Retries").get_by_role("button", name="Leave out").press("Enter")
    expect(cards.last).to_contain_text("A question")
    expect(cards.last).to_be_focused()
    cards.last.get_by_role("button", name="Move").press("Enter")
    page.keyboard.type("1\n")
    expect(titles).to_have_text(["Q&A 3", "Page 1 · Hi", "A question", "Page 2 · Queues", "Page 3 · Nacks"])
    assert violations(page) == []
    page.get_by_role("button", name="Put back").click()
    expect(titles.last).to_have_text("Page 4 · Retries")
    page.get_by_role("button", name="Undo").click()
    expect(titles.last).to_have_text("Page 3 · Nacks")

    page.get_by_role("button", name="Present").click()
    page.set_viewport_size(PROJECTOR)
    page.get_by_role("link", name="Next").click()
    picture = page.get_by_alt_text("Hi", exact=True)
    expect(picture).not_to_have_js_property("naturalWidth", 0)
    assert picture.bounding_box() == page.locator("main").bounding_box()
    assert violations(page) == []
