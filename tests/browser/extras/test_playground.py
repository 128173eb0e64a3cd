"""The playground and the troubleshooting guide in a browser."""

import re

import pytest
from browser_helpers import (
    SIDEWAYS_TABLET,
    SMALL_PHONE,
    delayed_network,
    expect_newest_log_row,
    scroll_log_up,
    too_small,
)
from playwright.sync_api import expect
from silent_streams import silent_streams, start_stream


@pytest.mark.parametrize("js", [True, False])
def test_visitor_reproduces_a_duplicate_and_fixes_it(open_page, js):
    page = open_page("/playground?jobs=1", js=js)
    outcome = page.get_by_test_id("outcome")
    page.locator("#setting-duration").fill("45s")
    page.keyboard.press("Enter")
    expect(outcome).to_have_attribute("data-status", "bad")
    expect(page).to_have_url(re.compile(r"/playground\?jobs=1&duration=45s(#stage)?$"))

    page.get_by_test_id("cause").click()
    expect(page.get_by_test_id("answer")).to_contain_text("Set the lease to 70 s")
    page.get_by_role("link", name="Open the fixed run").click()
    expect(outcome).to_have_attribute("data-status", "good")


@pytest.mark.parametrize("js", [True, False])
def test_developer_goes_from_a_symptom_to_the_value_to_set(open_page, violations, js):
    page = open_page("/troubleshoot", js=js)
    page.get_by_role("link", name="A job failed or never ran").click()
    page.get_by_label("Your stack").select_option("RQ")
    page.get_by_label("A timeout").check()
    page.get_by_label("Slow or large jobs").check()
    if not js:
        page.get_by_role("button", name="Sort the causes").click()
    expect(page).to_have_url(re.compile(r"\?with=rq&logs=timeout&jobs=slow"))
    assert not js or violations(page) == []

    page.locator(".causes a").first.click()
    page.get_by_label("Job duration").fill("10 min")
    page.keyboard.press("Enter")
    expect(page.get_by_test_id("answer")).to_contain_text("job_timeout = 900")
    assert not js or violations(page) == []


def test_search_keeps_the_product_that_was_just_chosen(open_page):
    page = open_page("/troubleshoot/never-ran")
    page.get_by_label("Your stack").select_option("Celery")
    expect(page).to_have_url(re.compile("with=celery"))
    expect(page.get_by_label("Breadcrumb").get_by_role("link")).to_have_attribute("href", "/troubleshoot?with=celery")

    page.locator("header").get_by_role("link", name="Search").click()
    expect(page.locator(".search-form [name=with]")).to_have_value("celery")


@pytest.mark.parametrize("js", [True, False])
def test_run_apply_and_enter_each_keep_the_stack_and_the_numbers(open_page, js):
    page = open_page("/troubleshoot/lease-too-short", js=js)
    duration, stack, answer = (
        page.get_by_label("Job duration"),
        page.get_by_label("Your stack"),
        page.locator(".answer"),
    )
    stack.select_option("SQS")
    duration.fill("10 min")
    page.get_by_role("button", name="Run", exact=True).click()
    expect(answer).to_contain_text("VisibilityTimeout = 900")

    duration.fill("20 min")
    for title in ("Celery", "Laravel"):  # Celery has no form here.
        stack.select_option(title)
        page.get_by_role("button", name="Apply").click()
        expect(page.locator(".chosen dt")).to_have_text(title)
    expect(answer).to_contain_text("retry_after = 1800")

    duration.fill("30 min")
    duration.press("Enter")
    expect(answer).to_contain_text("retry_after = 2700")
    expect(page).to_have_url(re.compile("#numbers$"))


def test_comparison_keeps_the_question_and_the_ticked_queues(open_page, violations):
    page = open_page("/in-your-stack?about=commit")
    page.get_by_label("Celery", exact=True).check()
    page.get_by_role("button", name="Show answers").click()
    expect(page).to_have_url(re.compile(r"\?with=celery&about=commit#commit$"))

    page.get_by_label("SQS", exact=True).check()
    page.locator("button[value=ack]").click()
    expect(page.locator("#ack h3")).to_have_text(["Celery", "SQS"])
    assert violations(page) == []


def test_visitor_corrects_a_mistake_and_replays_the_run(open_page, violations):
    page = open_page("/playground?duration=45s&pace=20", errors=("400",))
    page.get_by_test_id("play").click()
    expect(page.get_by_test_id("play")).to_have_text("Play again")
    expect(page.get_by_test_id("charts")).to_have_count(1)
    expect(page.get_by_test_id("log").locator("li")).to_have_count(9)
    expect(page.get_by_test_id("advice")).to_have_count(1)
    assert violations(page) == []

    page.locator("#setting-workers").fill("many")
    page.locator("#run").click()
    expect(page.locator("#setting-workers")).to_be_focused()
    expect(page.get_by_test_id("outcome")).to_have_count(0)
    assert violations(page) == []

    page.locator("#setting-workers").fill("3")
    page.locator("#setting-lease").fill("")
    page.locator("#setting-lease").fill("30s")
    page.locator("#preset-celery").click()
    expect(page.get_by_test_id("outcome")).to_have_attribute("data-status", "good")
    expect(page.get_by_label("visibility_timeout")).to_have_value("30s")


@pytest.mark.parametrize("js", [True, False])
def test_a_typed_value_outlasts_a_product_whose_default_it_is(open_page, js):
    page = open_page("/playground?preset=celery&lease=30s", js=js)
    for product in ("sqs", "celery"):
        page.locator(f"#preset-{product}").click()
        expect(page.locator(f"#preset-{product}")).to_have_attribute("aria-current", "true")
        page.reload()
    expect(page.locator("#setting-lease")).to_have_value("30s")


def test_back_after_a_refused_run_shows_the_earlier_run(open_page):
    page = open_page("/playground?jobs=2", errors=("400",))
    jobs = page.locator("#setting-jobs")
    jobs.fill("3")
    jobs.press("Enter")
    expect(page).to_have_url(re.compile("jobs=3"))
    jobs.fill("many")
    jobs.press("Enter")
    expect(jobs).to_have_attribute("aria-invalid", "true")

    page.go_back()

    expect(jobs).to_have_value("2")
    expect(page.get_by_test_id("outcome")).to_be_visible()


def test_the_diagram_and_charts_are_readable_in_small_windows(open_page):
    page = open_page("/playground")
    for window in (SIDEWAYS_TABLET, SMALL_PHONE):
        page.set_viewport_size(window)
        assert too_small(page) == [], window


def test_pressing_run_again_keeps_the_answer_to_the_first_press(open_page):
    page = open_page("/playground?jobs=1", intercept=True)
    held = []
    page.route("**/playground/apply?*", lambda route: held.append(route))
    page.locator("#setting-duration").fill("45s")
    with page.expect_request("**/playground/apply?*"):
        page.keyboard.press("Enter")
    expect(page.locator("#run-progress:not([hidden])")).to_be_attached()
    page.keyboard.press("Enter")

    held[0].continue_()

    expect(page.get_by_test_id("outcome")).to_have_attribute("data-status", "bad")


def test_a_run_that_is_paused_or_replaced_closes_its_stream(open_page):
    page = open_page("/playground?jobs=1", intercept=True)
    play = page.get_by_test_id("play")
    with silent_streams(page) as streams:
        for control in (play, page.locator("#run")):
            start_stream(play)
            streams.expect_open(1)

            with delayed_network(page):
                control.click()
                streams.expect_open(0)

            expect(play).to_contain_text("Play")


def test_a_stream_that_opens_while_the_next_run_is_loading_is_closed_too(open_page):
    page = open_page("/playground?jobs=1", intercept=True)
    play = page.get_by_test_id("play")
    held = []
    page.route("**/playground/apply?*", lambda route: held.append(route))
    with silent_streams(page) as streams:
        page.locator("#run").click()
        start_stream(play)
        streams.expect_open(1)

        held[0].continue_()

        expect(play).to_contain_text("Play")
        streams.expect_open(0)


@pytest.mark.parametrize("jobs", ["3", "many"], ids=["another run", "an error"])
def test_space_pauses_a_run_and_scrolls_once_the_form_has_replaced_it(open_page, jobs):
    page = open_page("/playground?pace=5000", errors=("400",))
    play = page.get_by_test_id("play")
    play.click()
    expect(play).to_have_text("Pause")

    page.locator("#stage .charts").evaluate("(charts) => charts.scrollIntoView()")
    page.keyboard.press("Space")
    expect(play).to_have_text("Play")

    paused_stage = page.get_by_test_id("stage").element_handle()
    page.locator("#setting-jobs").fill(jobs)
    page.keyboard.press("Enter")
    paused_stage.wait_for_element_state("hidden")
    page.get_by_role("heading", level=1).click()
    position = page.evaluate("scrollY")
    page.keyboard.press("Space")
    page.wait_for_function("(position) => scrollY > position", arg=position)


def test_a_step_brings_the_log_back_to_its_newest_row(open_page):
    page = open_page("/playground?jobs=5&step=12")
    scroll_log_up(page)

    page.keyboard.press("ArrowRight")

    expect(page.locator("#step-number")).to_have_text("13")
    expect_newest_log_row(page)


def test_run_is_dimmed_until_its_run_arrives_even_after_a_second_click(open_page):
    page = open_page("/playground?jobs=1")
    run = page.locator("#run")
    with delayed_network(page):
        run.click()
        run.click()
        expect(run).to_have_css("opacity", "0.55")

    expect(run).to_have_css("opacity", "1")


def test_the_causes_stay_if_a_sign_in_page_answers_instead_of_the_server(open_page):
    page = open_page("/troubleshoot", intercept=True)
    page.get_by_role("link", name="A job failed or never ran").click()
    expect(page.locator("#causes")).to_be_visible()
    page.wait_for_load_state()
    page.route("**/troubleshoot/*", lambda route: route.fulfill(body="<h1>Guest Wi-Fi</h1>"))

    page.get_by_label("A timeout").check()

    expect(page.locator("#status")).to_contain_text("Can't reach the server")
    expect(page.locator("#causes")).to_be_visible()
