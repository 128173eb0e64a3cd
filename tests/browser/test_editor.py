from browser_helpers import PYTHON_TIMEOUT_MS, Stage, run_code, write_code
from playwright.sync_api import expect


def test_learner_fixes_the_program_plays_it_and_sees_an_error(open_page, violations):
    page = open_page("/redelivery/edit?pace=50")
    note, outcome = page.get_by_test_id("run-note"), page.get_by_test_id("outcome")
    original = page.locator("textarea").input_value()
    send, ack = "mailer.send_receipt(job.payload)", "queue.ack(job.token)"
    write_code(page, original.replace(f"{send}\n        {ack}", f"{ack}\n        {send}", 1))

    run_code(page)  # The crash is still just before the ack, which now comes before the email.
    expect(outcome).to_have_attribute("data-status", "good")
    expect(page.locator(".diagram svg").first).to_be_visible()
    assert violations(page) == []

    note.get_by_role("link").click()
    expect(page.get_by_test_id("caption")).to_contain_text("crashes")
    page.get_by_test_id("play").click()
    expect(outcome).to_have_attribute("data-status", "good")
    page.get_by_label("Step", exact=True).fill("2")
    expect(page.locator(Stage.at_step(2))).to_be_visible()

    page.get_by_role("link", name="Settings").click()
    page.get_by_label("Worker A crashes").select_option("before-send-receipt")
    page.get_by_test_id("settings").get_by_role("button", name="Run").click()
    expect(page.get_by_test_id("caption")).to_contain_text("never sent", timeout=PYTHON_TIMEOUT_MS)
    page.get_by_role("link", name="Log").click()

    write_code(page, original.replace("queue.claim()", "queue.claim().oops", 1))
    run_code(page, "error")
    expect(page.locator(".cm-errorLine")).to_contain_text("oops")
    expect(page.get_by_test_id("log")).to_contain_text("claims")
