"""The long faults, and the stories that are easy to get wrong, give the same result in the browser's Python."""

import pytest
from browser_helpers import run_code, write_code
from playwright.sync_api import expect

from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from tests.lessons.build_it.designs import WRONG, source_of


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        "compare and swap with three tries",
        "enqueue in the transaction, and retry until saved",
        "processed IDs deleted after 12 hours",
        "processed IDs deleted after a job",
        "new key for the receipt on the last attempt",
        "new key after three failed charges",
        "marked as paid on the second failed click",
        "balance overwritten",
        "bad address corrected",
        "`with db:` as the transaction",
    ],
)
def test_page_tells_the_same_story_as_the_command(open_page, name):
    number, _, design = WRONG[name]
    report = check(source_of(design), ROUNDS[number - 1])
    page = open_page(f"/build?round={number}")
    write_code(page, source_of(design))

    run_code(page)

    expect(page.locator("#headline")).to_have_text(report.headline)
    expect(page.locator("#story")).to_have_text(report.story)
    expect(page.locator("#notes")).to_have_text("".join(report.notes).replace("`", ""))
