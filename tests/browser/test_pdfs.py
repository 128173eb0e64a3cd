"""Teaching from a PDF, from its upload to the projector."""

import re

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

    dialog = page.get_by_role("dialog", name="Replace the PDF")
    text = page.locator("#plan")
    first_text = text.input_value()

    def choose_pdf():
        with page.expect_file_chooser() as chooser:
            page.get_by_role("button", name="Replace the PDF").click()
        chooser.value.set_files(as_file("Hi", "Queues", "Nacks", "Retries"))
        expect(dialog).to_contain_text("1 page needs an answer", timeout=30_000)

    def confirm():
        dialog.get_by_role("group", name="Page 2 has").get_by_label("It's now page").check()
        dialog.get_by_role("button", name="Confirm").click()
        pages = ["Page 1 · Hi", "Page 2 · Queues", "Page 3 · Nacks", "A question", "Page 4 · Retries"]
        expect(titles).to_have_text(["Q&A 3", *pages])

    choose_pdf()
    assert violations(page) == []
    dialog.get_by_role("button", name="Confirm").click()
    expect(dialog.get_by_label("It's gone").first).to_be_focused()
    dialog.get_by_role("button", name="Cancel").click()
    expect(text).to_have_value(first_text)
    choose_pdf()
    confirm()
    new_text = text.input_value()
    page.keyboard.press("Control+z")
    expect(text).to_have_value(first_text)
    expect(page.get_by_role("button", name="Restore the earlier text")).to_be_hidden()
    assert text.evaluate("text => text.selectionStart === text.selectionEnd")
    page.keyboard.press("Control+Shift+z")
    expect(text).to_have_value(new_text)
    page.get_by_role("button", name="Restore the earlier text").click()
    expect(titles).to_have_text(first_titles)
    choose_pdf()
    confirm()
    cards.filter(has_text="Nacks").get_by_role("button", name="Leave out").click()
    expect(titles).to_have_count(5)
    page.keyboard.press("Control+z")
    expect(cards.filter(has_text="Nacks")).to_be_focused()
    assert text.evaluate("text => text.selectionStart === text.selectionEnd")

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


def test_notes_block_neither_move_nor_leave_out_and_put_back_says_where_the_page_went(open_page):
    page = open_page("/teach")
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})
    page.reload()
    page.get_by_label("Plan file").set_input_files(as_file("Queues", "Acks", "Retries"))
    page.get_by_role("button", name="Upload").click()
    first, second = (page.locator(f"li[data-page='{number}']") for number in (1, 2))
    for card, note in ((first, "Say hello."), (second, "Pause here.")):
        card.get_by_role("button", name="Add notes").click()
        expect(card.locator(".preview-notes")).to_be_visible()
        page.keyboard.type(note)
        expect(card).to_contain_text(note)
    second.get_by_role("button", name="Question").click()
    page.get_by_role("button", name="On a slide of its own").click()
    expect(page.locator(".preview-question")).to_be_visible()

    first.get_by_role("button", name="Move").click()
    page.keyboard.type("2\n")
    expect(second).to_contain_text(re.compile(r"Pause here\.\s+Say hello\."))
    second.get_by_role("button", name="Leave out").click()
    expect(page.get_by_text("Its notes are now on page 1.").first).to_be_visible()
    expect(first).to_contain_text(re.compile(r"From the left-out page .*Pause here\.\s+Say hello\.", re.DOTALL))
    page.get_by_role("button", name="Undo").click()
    expect(second).to_contain_text("Say hello.")
    second.get_by_role("button", name="Leave out").click()
    page.get_by_role("button", name="Put back").click()
    expect(page.get_by_text("Page 2 is back. It comes after “A question”.").first).to_be_visible()


def test_left_out_page_returns_only_with_an_answer(open_page):
    page = open_page("/teach")
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})
    page.reload()
    page.get_by_label("Plan file").set_input_files(as_file("Exercise", "Solution", "Summary"))
    page.get_by_role("button", name="Upload").click()
    page.locator("li[data-page='2']").get_by_role("button", name="Leave out").click()
    expect(page.get_by_role("button", name="Put back")).to_be_visible()
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Replace the PDF").click()
    chooser.value.set_files(as_file("Exercise", "Hint", "Answer", "Summary", "Homework"))
    dialog = page.get_by_role("dialog", name="Replace the PDF")
    expect(dialog).to_contain_text("3 pages need an answer", timeout=30_000)

    dialog.get_by_label("New number of page 2").fill("3")
    expect(dialog.get_by_role("group", name="Page 2 is left out").get_by_alt_text("Answer")).to_be_visible()
    expect(dialog.get_by_role("group", name="New page").locator("legend")).to_have_text(
        [f"New page {number}" for number in (2, 5)]
    )
    dialog.get_by_role("group", name="New page 5").get_by_label("Leave out").check()
    dialog.get_by_role("button", name="Show the rest").click()
    dialog.get_by_role("button", name="Confirm").click()

    expect(page.locator("li[data-page] h2")).to_have_text(["Page 1 · Exercise", "Page 2 · Hint", "Page 4 · Summary"])


def test_page_with_additions_can_be_kept_out_and_no_slip_loses_the_answers(open_page):
    page = open_page("/teach", errors=("status of 400",))
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})
    page.reload()
    exercise = "Exercise\nHow many workers does the shop need"
    page.get_by_label("Plan file").set_input_files(as_file("Intro", exercise, "Solution\nTwenty"))
    page.get_by_role("button", name="Upload").click()
    text = page.locator("#plan")
    source = re.search(r"\((.*)#", text.input_value())[1]
    first_text = f"# T\n\n---\n![]({source}#page=1-2)\n\nNote: Wait"
    text.fill(first_text)
    expect(page.get_by_role("button", name="Put back")).to_be_visible()
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Replace the PDF").click()
    chooser.value.set_files(as_file("Intro", f"{exercise}\nTwenty"))
    dialog = page.get_by_role("dialog", name="Replace the PDF")
    noted, solution = (dialog.get_by_role("group", name=name) for name in ("Page 2 has", "Page 3 is left out"))
    expect(noted).to_contain_text("may now have something that you left out", timeout=30_000)

    noted.get_by_label("It's now page").check()
    solution.get_by_label("It's now page").check()
    dialog.get_by_role("button", name="Confirm").click()
    expect(dialog.get_by_role("alert")).to_contain_text("To show it, choose “It's gone” for old page 3")
    expect(noted.get_by_label("It's now page")).to_be_focused()

    noted.get_by_label("Leave the new page out").check()
    solution.get_by_label("New number").fill("1")
    with page.expect_request("**/replace-pdf*") as request:
        page.keyboard.press("Enter")
        for _ in range(2):
            with page.expect_event("dialog") as question:
                page.once("dialog", lambda question: question.dismiss())
                page.keyboard.press("Escape")
            assert "Discard your answers" in question.value.message
        solution.get_by_label("New number").fill("")
        solution.get_by_label("It's gone").check()
        dialog.get_by_role("button", name="Confirm").click()
    assert "2:0 3:0" in request.value.post_data

    expect(page.locator("li[data-page] h2")).to_have_text(["Page 1 · Intro"])
    expect(page.locator(".preview-notes")).to_contain_text("Wait")
    new_text = text.input_value()
    page.get_by_role("button", name="Restore the earlier text").click()
    expect(text).to_have_value(first_text)
    page.keyboard.press("Control+z")
    expect(text).to_have_value(new_text)
