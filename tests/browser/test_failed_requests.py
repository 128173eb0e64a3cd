"""A failed import, or a Wi-Fi sign-in page that answers for the server, is reported and can be tried again."""

import json

import pytest
from playwright.sync_api import expect
from saving_helpers import import_file, saved


def test_a_failed_import_removes_the_report_of_the_one_before(visit):
    page, _ = visit()
    import_file(page, json.dumps(saved(page)).encode())
    report = page.get_by_text("Your progress was imported")
    expect(report).to_be_visible()

    page.get_by_label("Import a progress file").set_input_files(
        {"name": "notes.json", "mimeType": "application/json", "buffer": b"{}"}
    )
    page.get_by_role("button", name="Import", exact=True).click()

    expect(page.locator("#e-file")).to_contain_text("Import failed")
    expect(page.locator("#e-file")).not_to_have_css("background-color", "rgba(0, 0, 0, 0)")
    expect(report).to_have_count(0)
    page.reload()
    expect(report).to_have_count(0)


@pytest.mark.parametrize("status", [200, 511])
def test_a_sign_in_page_that_answers_the_upload_leaves_the_form_ready_to_try_again(visit, status):
    page, _ = visit()
    page.route("**/progress/import", lambda route: route.fulfill(status=status, body="<h1>Guest Wi-Fi</h1>"))

    import_file(page, json.dumps(saved(page)).encode())

    expect(page.locator("#e-file")).to_contain_text("Import failed: Can't reach the server")
    page.unroute("**/progress/import")
    page.get_by_role("button", name="Import", exact=True).click()
    expect(page.get_by_text("Your progress was imported")).to_be_visible()


def test_a_sign_in_page_is_not_kept_as_the_glossary(open_page):
    page = open_page("/sync-checkout", intercept=True)
    page.route("**/glossary", lambda route: route.fulfill(body="<h1>Guest Wi-Fi</h1>"), times=1)
    term = page.locator("main a.term").first
    term.click()
    expect(page.locator("#status")).to_contain_text("Can't reach the server")

    term.click()

    expect(page.locator(":popover-open")).to_be_visible()
