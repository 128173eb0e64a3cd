from browser_helpers import PYTHON_TIMEOUT_MS, run_code, write_code
from playwright.sync_api import expect

from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source


def test_learner_watches_a_failure_fixes_it_and_carries_the_code_on(open_page, violations):
    page = open_page("/build")
    result, editor = page.get_by_role("region", name="Result"), page.locator("textarea")
    start = editor.input_value()
    assert violations(page) == []

    run_code(page)
    expect(result).to_contain_text("408 points, expected 204")
    expect(page.locator(".cm-label + .cm-line")).to_contain_text("queue.ack")
    expect(page.get_by_test_id("log")).to_contain_text("Worker A crashes")
    page.get_by_test_id("play").click()
    page.get_by_role("button", name="Hint").click()
    expect(result.get_by_role("link", name="Idempotent")).to_have_attribute("href", "/idempotent-consumer")
    expect(page.locator(".cm-label + .cm-line")).to_be_in_viewport()
    assert violations(page) == []

    page.get_by_role("button", name="Guide").click()
    write_code(page, start.replace("add_points(db, job.payload)", "while True: pass"))
    run_code(page)
    expect(result).to_contain_text("endless loop")
    expect(page.locator(".cm-errorLine")).to_contain_text("while True")
    expect(page.get_by_role("region", name="Guide")).to_be_visible()

    page.get_by_role("button", name="Reset").click()
    expect(result).to_be_hidden()

    own_code = read_source(f"build_it/versions/{ROUNDS[0].solution}.py") + "# mine\n"
    write_code(page, own_code)
    with page.expect_response("**/progress/solved/build-1"):
        run_code(page)
    expect(page.get_by_role("heading", name="Our solution")).to_be_visible()
    with page.expect_download() as download:
        page.get_by_role("link", name="Download", exact=True).click()
    assert download.value.path().read_text() == own_code

    result.get_by_role("link", name="Round 2").click()
    expect(page.locator(".chip.passed")).to_have_count(1)
    expect(editor).to_have_value(own_code)

    page.goto("/build?round=3#working-start")
    expect(editor).to_have_value(read_source(f"build_it/versions/{ROUNDS[2].start}.py"))
    expect(page.locator("p[data-status]")).to_have_text("This code passes round 2, but not round 3.")
    page.get_by_role("button", name="Undo").click()
    expect(editor).to_have_value(own_code)


def test_long_search_shows_its_progress_and_can_be_stopped(open_page):
    page = open_page("/build?round=4")
    # Each extra query adds fault points, so this search is still running when Stop is pressed.
    queries = "\nfirst = relay\ndef relay(db, queue):\n    first(db, queue)\n" + "    db.execute('SELECT 1')\n" * 5
    source = read_source(f"build_it/versions/{ROUNDS[3].solution}.py") + queries
    write_code(page, source)

    page.locator("[data-run]").click()
    expect(page.locator("#searching")).to_contain_text("schedules with", timeout=PYTHON_TIMEOUT_MS)
    page.get_by_role("button", name="Stop").click()

    expect(page.locator("[data-outcome]")).to_have_attribute("data-outcome", "stopped")
    expect(page.locator("#searching")).to_be_hidden()
    expect(page.locator("textarea")).to_have_value(source)
