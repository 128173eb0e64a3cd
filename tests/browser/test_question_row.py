"""The row that holds a question's links never moves the playback buttons or resizes the diagram."""

import pytest
from browser_helpers import PHONE, SMALL_PHONE, first_picture_url, wait_for_stage
from playwright.sync_api import ViewportSize, expect

from lessons.catalog import contents
from webapp.stage.view_state import ViewState

# On a short laptop, the row takes its height from the diagram. On a tall one or a phone, it pushes the buttons down.
TALL_LAPTOP = ViewportSize(width=1440, height=790)
SHORT_LAPTOP = ViewportSize(width=1366, height=641)
QUESTION_SCENES = [scene for chapter in contents.chapters_with_stage() for scene in chapter.scenes if scene.prediction]

in_each_window = pytest.mark.parametrize(
    "window", [TALL_LAPTOP, SHORT_LAPTOP, PHONE], ids=["tall laptop", "short laptop", "phone"]
)


def open_stage(open_page, url, window):
    """Open a page, and scroll so that the whole run is on the screen. Otherwise Play would scroll to it."""
    page = open_page(url, viewport=window, reduced_motion="reduce")
    page.evaluate("document.fonts.ready")
    page.locator("#stage .playback").evaluate("buttons => buttons.scrollIntoView({ block: 'nearest' })")
    return page


def measure_layout(page):
    """Return the diagram's height, and how far the playback buttons are below its top."""
    return page.evaluate(
        """() => {
          const diagram = document.querySelector("#stage .diagram").getBoundingClientRect();
          const buttons = document.querySelector("#stage .playback").getBoundingClientRect();
          return { diagram: diagram.height, buttons: buttons.top - diagram.top };
        }"""
    )


@pytest.mark.sample(
    "wait-then-retry-tall laptop",
    "jobs-that-can-t-succeed-short laptop",
    "two-consumers-at-once-short laptop",
    "leave-a-part-out-short laptop",
    "when-many-jobs-fail-together-phone",
    "leave-a-part-out-phone",
)
@in_each_window
@pytest.mark.parametrize("scene", QUESTION_SCENES, ids=lambda scene: scene.id)
def test_the_layout_is_the_same_on_the_steps_before_and_after_a_question(open_page, scene, window):
    run = scene.scenario.play(**vars(scene.params))
    at_question = ViewState(run=run, scene=scene, step=scene.prediction.asked_at)
    page = open_stage(open_page, at_question.url(), window)
    links = page.locator(".question-links")
    expect(links).to_be_visible()
    layout = measure_layout(page)

    for button, is_at_question in [("back", False), ("forward", True), ("forward", False)]:
        page.get_by_test_id(button).click()

        expect(links).to_be_visible(visible=is_at_question)
        assert measure_layout(page) == pytest.approx(layout, abs=0.5), (
            "The buttons moved or the diagram changed size. If the controls wrap, shorten their labels."
        )


@pytest.mark.sample("phone")
@in_each_window
def test_next_stays_under_the_pointer_when_the_controls_replace_the_links(open_page, window):
    page = open_stage(open_page, first_picture_url("retries"), window)
    expect(page.locator(".question-links")).to_be_visible()
    forward = page.get_by_test_id("forward")
    place = forward.bounding_box()

    forward.click()

    expect(page.locator("#control-outage-12s")).to_be_visible()
    assert forward.bounding_box() == pytest.approx(place, abs=0.5)


@pytest.mark.slow
@in_each_window
@pytest.mark.parametrize(
    "choice", [".options button", "#skip-question", "[data-skips-to]"], ids=["answer", "skip", "explanation"]
)
def test_answering_or_skipping_a_question_keeps_the_layout(open_page, choice, window):
    url = first_picture_url("dead-letters")  # This run has no controls to fill the row.
    page = open_stage(open_page, f"{url}&pace=20", window)
    links = page.locator(".question-links")
    expect(links).to_be_visible()
    layout = measure_layout(page)

    page.locator(".scene.current").locator(choice).first.click()

    expect(links).to_be_hidden()
    wait_for_stage(page)
    expect(page.get_by_test_id("play")).not_to_have_text("Pause")
    assert measure_layout(page) == pytest.approx(layout, abs=0.5)


@pytest.mark.slow
@in_each_window
@pytest.mark.parametrize(
    ("url", "label"),
    [
        ("/retries?scene=wait-then-retry", "Play"),
        ("/fan-out?scene=two-updates", "Play to here"),
        ("/redelivery?scene=redelivery", "Play from start"),
    ],
)
def test_pause_appears_in_the_place_of_play(open_page, url, label, window):
    page = open_stage(open_page, f"{url}&pace=5000", window)
    play = page.get_by_test_id("play")
    expect(play).to_have_text(label)
    place = play.bounding_box()

    play.click()

    expect(play).to_have_text("Pause")
    assert play.bounding_box() == pytest.approx(place, abs=1)


@pytest.mark.slow
def test_the_links_fit_in_the_row_on_a_small_phone(open_page):
    page = open_stage(open_page, first_picture_url("retries"), SMALL_PHONE)
    layout = measure_layout(page)

    page.get_by_test_id("back").click()

    expect(page.locator(".question-links")).to_be_hidden()
    assert measure_layout(page) == pytest.approx(layout, abs=0.5)
