"""The chapter on testing in a real browser."""


def test_results_stream_in_on_every_run(open_page):
    page = open_page("/testing")
    for _ in range(2):
        with page.expect_response("**/testing/stream"):
            page.click("#run-tests")
        page.locator(".test-summary", has_text="5 passed").wait_for()


def test_learner_predicts_a_survivor_and_finds_the_missing_test(open_page, violations):
    page = open_page("/testing?mutant=ack-keeps", viewport={"width": 390, "height": 844})
    page.click("[name=predicted]")
    page.check("[value=test_ack_empties_the_queue]")
    page.click("#missing-test button.primary")

    assert page.locator("#candidate-verdict").get_attribute("data-correct") == "true"
    assert violations(page) == []


def test_whole_change_is_visible_on_a_phone(open_page):
    diff = open_page("/testing?mutant=lease-late", viewport={"width": 390, "height": 844}).locator(".mutant-diff pre")

    assert diff.evaluate("pre => pre.scrollWidth <= pre.clientWidth")
