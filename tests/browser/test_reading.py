"""A reader who stops between two scenes can tell which text the stage belongs to, and that there is more."""

from itertools import pairwise

import pytest
from browser_helpers import (
    DESKTOP,
    LARGE_DESKTOP,
    LARGE_MONITOR,
    MONITOR,
    delayed_network,
    first_picture_url,
    wait_for_scrolling,
)
from playwright.sync_api import expect

from lessons.catalog import contents


def lit_scenes(page):
    """Return the IDs of the scenes whose text has the page's ordinary color."""
    return page.get_by_test_id("scene").evaluate_all(
        """(scenes) => {
          const color = (element) => getComputedStyle(element).color;
          const lit = scenes.filter((scene) => color(scene.querySelector("h2, h3")) === color(document.body));
          return lit.map((scene) => scene.dataset.scene);
        }"""
    )


@pytest.mark.slow
@pytest.mark.parametrize("chapter", contents.chapters_with_stage(), ids=lambda chapter: chapter.slug)
def test_a_first_screen_shows_that_there_is_more_and_one_click_leads_there(open_page, chapter):
    page = open_page(chapter.url, reduced_motion="reduce")
    scene = page.get_by_test_id("scene").first
    onward = scene.get_by_role("link", name="Continue", exact=True)
    for window in (LARGE_DESKTOP, DESKTOP):
        page.set_viewport_size(window)
        room_below = scene.locator(".prose").evaluate("text => innerHeight - text.getBoundingClientRect().bottom")
        if room_below > 0:
            expect(onward).to_be_in_viewport()

    onward.click()

    heading = page.locator(f"#{chapter.sections[1].id}")
    expect(heading).to_be_in_viewport()
    expect(heading).to_be_focused()


def test_continue_leads_through_every_scene_of_a_chapter(open_page):
    page = open_page("/outbox")
    for scene in contents.chapter("outbox").scenes:
        if not scene.advanced:
            expect(page.get_by_test_id("stage")).to_have_attribute("data-scene", scene.id)
            page.locator(f".scene[data-scene={scene.id}]").get_by_role("link", name="Continue").click()
    expect(page.get_by_role("heading", name="Takeaway")).to_be_in_viewport()


@pytest.mark.sample("sync-checkout-large monitor", "job-queue-large monitor", "outbox-large monitor")
@pytest.mark.parametrize(
    "viewport",
    [
        pytest.param(LARGE_MONITOR, id="large monitor"),
        pytest.param(MONITOR, id="monitor", marks=pytest.mark.slow),
        pytest.param(DESKTOP, id="laptop", marks=pytest.mark.slow),
    ],
)
@pytest.mark.parametrize("chapter", contents.chapters_with_stage(), ids=lambda chapter: chapter.slug)
def test_every_continue_lands_on_the_next_section_and_lights_its_scene(open_page, chapter, viewport):
    page = open_page(chapter.url, viewport=viewport, reduced_motion="reduce")
    for section, following in pairwise(chapter.sections):
        if section not in chapter.scenes:
            continue
        page.locator(f".scene[data-scene={section.id}] .continue a").click()
        wait_for_scrolling(page)

        expect(page.locator(f"#{following.id}")).to_be_in_viewport()
        if following in chapter.scenes:
            assert lit_scenes(page) == [following.id]
            expect(page.get_by_test_id("stage")).to_have_attribute("data-scene", following.id)
            expect(page.get_by_test_id("stage")).to_have_css("filter", "none")


# These are the numbered chapters, without the recap and the quiz.
@pytest.mark.sample("sync-checkout", "outbox")
@pytest.mark.parametrize("chapter", contents.lesson()[:8], ids=lambda chapter: chapter.slug)
def test_the_last_continue_brings_the_next_chapters_link_into_view(open_page, chapter):
    page = open_page(chapter.url, reduced_motion="reduce")

    page.locator(".main-path .continue a").last.click()
    wait_for_scrolling(page)

    expect(page.locator("#onward [rel=next]")).to_be_in_viewport(ratio=0.99)


def test_only_the_scene_on_the_stage_is_lit_even_while_the_next_one_loads(open_page):
    page = open_page("/outbox")
    stage = page.get_by_test_id("stage")
    with delayed_network(page):
        page.locator("#break-checkout").evaluate("heading => heading.scrollIntoView()")
        expect(stage).to_have_attribute("aria-busy", "true")
        assert lit_scenes(page) == ["the-problem"]

    expect(page.locator(".scene[data-scene=break-checkout] #stage")).to_have_attribute("data-scene", "break-checkout")
    assert lit_scenes(page) == ["break-checkout"]


@pytest.mark.slow
def test_a_click_on_receded_text_puts_its_run_on_the_stage(open_page):
    page = open_page("/outbox", viewport=LARGE_DESKTOP)
    page.locator("#break-checkout").dispatch_event("click")
    expect(page.get_by_test_id("stage")).to_have_attribute("data-scene", "break-checkout")


@pytest.mark.slow
@pytest.mark.parametrize(("js", "media"), [(False, "screen"), (True, "print")])
def test_nothing_recedes_in_print_or_without_javascript(open_page, js, media):
    page = open_page("/outbox", js=js)
    page.emulate_media(media=media)
    assert lit_scenes(page) == [scene.id for scene in contents.chapter("outbox").scenes]


@pytest.mark.sample("dark")
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_receded_text_has_enough_contrast(open_page, violations, scheme):
    assert (
        violations(open_page(first_picture_url("idempotent-consumer"), color_scheme=scheme, reduced_motion="reduce"))
        == []
    )


@pytest.mark.slow
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_the_stage_recedes_beside_a_passage_without_a_run_until_it_is_used(open_page, violations, scheme):
    page = open_page("/retries#draining-a-backlog", color_scheme=scheme, reduced_motion="reduce")
    stage = page.get_by_test_id("stage")
    expect(stage).not_to_have_css("filter", "none")
    assert violations(page) == []

    page.get_by_test_id("back").click()
    expect(stage).to_have_css("filter", "none")


@pytest.mark.sample("/dead-letters-jobs-that-can-t-succeed")
@pytest.mark.parametrize(("path", "id"), [("/dead-letters", "jobs-that-can-t-succeed"), ("/fan-out", "two-updates")])
def test_answering_a_question_at_the_top_of_the_window_stays_in_its_scene(open_page, path, id):
    page = open_page(f"{path}?pace=100")
    question = page.locator(f".scene[data-scene={id}] .question")
    question.evaluate("question => scrollBy(0, question.getBoundingClientRect().top - 37)")
    question.get_by_role("button").first.click()

    expect(question.get_by_test_id("feedback")).to_be_in_viewport()
    expect(page.get_by_test_id("stage")).to_have_attribute("data-scene", id)


@pytest.mark.slow
def test_a_link_outside_the_scenes_shows_its_run_without_scrolling_away(open_page):
    page = open_page("/retries#draining-a-backlog")
    expect(page.locator(".receded")).to_have_count(1)
    row = page.get_by_role("link", name="From 60 s, full jitter")
    row.click()

    expect(page.locator(".receded")).to_have_count(0)
    expect(row).to_be_in_viewport()
