"""What a student takes home from a class on a laptop, and how a presentation ends."""

import json
from pathlib import Path

import pytest
from browser_helpers import PHONE, Server, write_code
from playwright.sync_api import expect
from saving_helpers import WITHOUT_PYTHON, import_file, open_tab


@pytest.fixture(scope="module")
def laptop():
    with Server("--class", "--host", "127.0.0.1") as server:
        yield server


def test_a_student_exports_their_code_and_opens_it_on_another_server(open_page, laptop, violations):
    speaker = open_page(laptop.printed_link)
    speaker.get_by_role("link", name="start with an empty plan").click()
    speaker.locator("#plan").fill("# Queues\n\n## Welcome\nA queue holds jobs.")
    speaker.get_by_role("button", name="Start a class").click()
    speaker.wait_for_url("**/speaker")
    student = open_page(f"{laptop.url}/class/{speaker.url.split('/')[-2]}", viewport=PHONE)
    student.context.add_init_script(WITHOUT_PYTHON)
    write_code(open_tab(student, f"{laptop.url}/build"), "mine = 1")
    speaker.keyboard.press("PageDown")
    expect(speaker.locator("#class-screen")).to_contain_text("A queue holds jobs.")
    speaker.keyboard.press("PageDown")
    expect(student.locator("#class-screen")).to_contain_text("import the file")
    expect(student.locator("#class-screen h2")).to_have_text("Try it yourself")

    note = student.get_by_text("Insecure download blocked")
    expect(note).to_be_hidden()
    student.evaluate("document.documentElement.toggleAttribute('data-downloads-blocked')")
    expect(note).to_be_visible()
    assert violations(student) == []
    with student.expect_download() as download:
        student.get_by_role("button", name="Export progress").click()
    content = Path(download.value.path()).read_bytes()
    assert [file["text"] for file in json.loads(content)["code"]] == ["mine = 1"]

    at_home = open_page("/glossary")
    at_home.context.add_init_script(WITHOUT_PYTHON)
    import_file(at_home, content)
    expect(at_home.locator(".notice.good")).to_contain_text("Your code was added to 1 editor")
    at_home.goto("/build")
    expect(at_home.locator("textarea")).to_have_value("mine = 1")


def test_a_presentation_ends_with_questions_because_the_room_has_no_address_to_try(open_page):
    page = open_page("/teach/plans/30-minutes/present")

    for key in ("g", "End", "Enter", "PageDown"):
        page.keyboard.press(key)

    expect(page.locator("#class-screen h2")).to_have_text("Questions?")


def test_each_link_to_a_zip_explains_a_blocked_download(open_page):
    page = open_page("/reference")
    page.evaluate("document.documentElement.toggleAttribute('data-downloads-blocked')")

    links = page.locator("a[href$='.zip']")
    notes = links.evaluate_all("links => links.map((link) => getComputedStyle(link, '::after').content)")

    assert ["Insecure download blocked" in note for note in notes] == [True, True]
