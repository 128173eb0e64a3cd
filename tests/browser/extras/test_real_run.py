"""A recorded run on a real queue, in a browser."""

import pytest
from browser_helpers import DESKTOP, PHONE
from playwright.sync_api import expect


@pytest.mark.parametrize("window", [DESKTOP, PHONE], ids=["desktop", "phone"])
def test_why_opens_the_recording_at_its_answer(open_page, window):
    page = open_page("/real/postgres/crash-before-ack?step=last", viewport=window)
    page.get_by_role("link", name="Why?").first.click()

    expect(page.locator(".why-summary")).to_be_in_viewport(ratio=0.99)
