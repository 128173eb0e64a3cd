"""After any change of the window's size, a chapter has the same run and step, and the same text or controls in view."""

from collections.abc import Callable
from typing import Any

import pytest
from browser_helpers import (
    DESKTOP,
    MONITOR,
    PHONE,
    SIDEWAYS_PHONE,
    SIDEWAYS_TABLET,
    UPRIGHT_TABLET,
    ZOOMED_200,
    ZOOMED_400,
    wait_for_scrolling,
)
from playwright.sync_api import Locator, Page, ViewportSize, expect

OpenChapter = Callable[..., Page]

FULL_SCREEN = ViewportSize(width=1920, height=1080)
ZOOMED_125 = ViewportSize(width=1024, height=468)
HALF_SCREEN = ViewportSize(width=960, height=945)
TOUCH = {"has_touch": True, "is_mobile": True}
RUN = "/outbox?scene=break-the-relay&step=2"
PARAGRAPH = ".scene:nth-child(4 of .scene) > .prose > p:not(.kicker)"
PARAGRAPH_WITH_NO_SCENE = ".going-further > .prose > p"

TURN_OFF_SCROLL_ANCHORING = """() => {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync("* { overflow-anchor: none !important; }");
  document.adoptedStyleSheets.push(sheet);
}"""
SCROLL_TO_READ = """(element) => {
  const { top, height } = element.getBoundingClientRect();
  scrollBy(0, top + height / 2 - innerHeight * 0.4);
}"""
RECORD_SCROLLING = """() => {
  window.scrollCalls = [];
  for (const [owner, name] of [[window, "scrollTo"], [window, "scrollBy"], [Element.prototype, "scrollIntoView"]]) {
    const scroll = owner[name];
    owner[name] = function (...options) {
      scrollCalls.push(name);
      scroll.apply(this, options);
    };
  }
}"""


@pytest.fixture
def open_chapter(open_page: OpenChapter) -> OpenChapter:
    """Return a function that opens a chapter. Like Safari, it has no scroll anchoring, unless `anchors` is true."""

    def open_chapter(path: str, window: ViewportSize = DESKTOP, *, anchors: bool = False, **options: Any) -> Page:
        page = open_page(path, viewport=window, reduced_motion="reduce", **options)
        if not anchors:
            page.evaluate(TURN_OFF_SCROLL_ANCHORING)
        page.evaluate("document.fonts.ready")
        wait_for_scrolling(page)
        return page

    return open_chapter


def resize(page: Page, window: ViewportSize) -> None:
    page.set_viewport_size(window)
    wait_for_scrolling(page)


def read(page: Page, selector: str) -> Locator:
    """Scroll to the first element that matches, and return it."""
    element = page.locator(selector).first
    element.evaluate(SCROLL_TO_READ)
    wait_for_scrolling(page)
    return element


def run_and_step(page: Page) -> str | None:
    return page.locator("#stage [data-url]").first.get_attribute("data-url")


def top_of(element: Locator) -> float:
    return float(element.evaluate("(element) => element.getBoundingClientRect().top"))


def expect_on_screen(element: Locator) -> None:
    """Check that the middle of an element is in the window, and not behind the header."""
    middle, top, bottom = element.evaluate(
        """(element) => {
          const box = element.getBoundingClientRect();
          const header = document.querySelector("header.site").getBoundingClientRect();
          return [box.top + box.height / 2, Math.max(0, header.bottom), innerHeight];
        }"""
    )
    assert top < middle < bottom


@pytest.mark.sample("no anchoring")
@pytest.mark.parametrize("anchors", [True, False], ids=["anchoring", "no anchoring"])
def test_maximizing_after_continue_keeps_the_run_and_its_heading(open_chapter: OpenChapter, anchors: bool) -> None:
    page = open_chapter("/outbox", anchors=anchors)
    for _ in range(3):
        page.locator(".scene.current .continue a").click()
        wait_for_scrolling(page)
    heading = page.locator(".scene.current > .prose > :is(h2, h3)").first
    before = run_and_step(page)

    for window in (FULL_SCREEN, DESKTOP):
        resize(page, window)
        assert run_and_step(page) == before
        expect_on_screen(heading)


@pytest.mark.sample("scene-zoom", "no scene-breakpoint")
@pytest.mark.parametrize(
    "windows",
    [
        pytest.param([DESKTOP, ZOOMED_125, ZOOMED_200, ZOOMED_400], id="zoom"),
        pytest.param([MONITOR, HALF_SCREEN, DESKTOP], id="breakpoint"),
        pytest.param([DESKTOP, ViewportSize(width=1280, height=1300)], id="taller"),
        pytest.param([HALF_SCREEN, ViewportSize(width=960, height=400)], id="narrow and shorter"),
        pytest.param([PHONE, SIDEWAYS_PHONE], id="phone"),
        pytest.param([SIDEWAYS_TABLET, UPRIGHT_TABLET], id="tablet"),
    ],
)
@pytest.mark.parametrize("selector", [PARAGRAPH, PARAGRAPH_WITH_NO_SCENE], ids=["scene", "no scene"])
def test_resizing_keeps_the_paragraph(open_chapter: OpenChapter, selector: str, windows: list[ViewportSize]) -> None:
    first, *others = windows
    page = open_chapter("/outbox", first)
    paragraph = read(page, f"{selector} + p")
    before, top = run_and_step(page), top_of(paragraph)

    for window in [*others, first]:
        resize(page, window)
        assert run_and_step(page) == before
        expect_on_screen(paragraph)
    assert top_of(paragraph) == pytest.approx(top, abs=1)


@pytest.mark.slow
def test_the_top_of_the_page_stays_at_the_top(open_chapter: OpenChapter) -> None:
    page = open_chapter("/outbox")
    before = run_and_step(page)

    for window in (FULL_SCREEN, HALF_SCREEN, ZOOMED_400, DESKTOP):
        resize(page, window)
        assert (page.evaluate("scrollY"), run_and_step(page)) == (0, before)


@pytest.mark.sample("phone")
@pytest.mark.parametrize(
    ("first", "second"),
    [
        (PHONE, SIDEWAYS_PHONE),
        (SIDEWAYS_PHONE, PHONE),
        (UPRIGHT_TABLET, SIDEWAYS_TABLET),
        (SIDEWAYS_TABLET, UPRIGHT_TABLET),
    ],
    ids=["phone", "sideways phone", "tablet", "sideways tablet"],
)
def test_turning_the_screen_keeps_play(open_chapter: OpenChapter, first: ViewportSize, second: ViewportSize) -> None:
    page = open_chapter(RUN, first, **TOUCH)
    page.get_by_test_id("forward").tap()
    wait_for_scrolling(page)
    before = run_and_step(page)

    for window in (second, first):
        resize(page, window)
        assert run_and_step(page) == before
        expect(page.get_by_test_id("play")).to_be_in_viewport(ratio=0.95)
        expect_on_screen(page.locator("#stage .diagram"))


@pytest.mark.sample("breakpoint")
@pytest.mark.parametrize(
    ("first", "second"),
    [(DESKTOP, FULL_SCREEN), (DESKTOP, PHONE), (PHONE, SIDEWAYS_PHONE), (PHONE, DESKTOP)],
    ids=["maximizing", "breakpoint", "phone", "widening"],
)
def test_a_run_plays_on_with_pause_in_view(
    open_chapter: OpenChapter, first: ViewportSize, second: ViewportSize
) -> None:
    page = open_chapter(f"{RUN}&pace=3000", first)
    play = page.get_by_test_id("play")
    play.click()
    expect(play).to_have_text("Pause")
    wait_for_scrolling(page)
    stream = page.locator("#stage [id^=stream-]")
    connection = stream.get_attribute("id")

    for window in (second, first):
        resize(page, window)
        assert stream.get_attribute("id") == connection
        expect(play).to_be_in_viewport(ratio=0.95)


@pytest.mark.slow
def test_neither_a_streamed_step_nor_rounding_is_a_new_place(open_chapter: OpenChapter) -> None:
    page = open_chapter(f"{RUN}&pace=3000")
    page.get_by_test_id("play").click()
    expect(page.get_by_test_id("play")).to_have_text("Pause")
    wait_for_scrolling(page)
    before = page.evaluate("scrollY")

    resize(page, PHONE)
    step = page.locator("#step-number")
    expect(step).not_to_have_text(step.inner_text())
    page.evaluate("scrollBy(0, 1)")  # as Firefox does by itself
    wait_for_scrolling(page)
    resize(page, DESKTOP)

    assert page.evaluate("scrollY") == before


@pytest.mark.sample("anchoring")
@pytest.mark.parametrize("anchors", [True, False], ids=["anchoring", "no anchoring"])
def test_a_slow_drag_out_and_back_ends_where_it_began(open_chapter: OpenChapter, anchors: bool) -> None:
    page = open_chapter("/outbox", anchors=anchors)
    read(page, PARAGRAPH)
    before = (page.evaluate("scrollY"), run_and_step(page))

    for width, height in [(1150, 640), (1010, 760), (900, 900), (700, 700), (990, 620), (1100, 600), (1280, 585)]:
        resize(page, ViewportSize(width=width, height=height))

    assert (page.evaluate("scrollY"), run_and_step(page)) == before


@pytest.mark.slow
def test_a_drag_ends_where_it_began_after_the_text_has_grown(open_chapter: OpenChapter) -> None:
    page = open_chapter("/retries")
    question = read(page, ".question")
    question.locator("details").evaluate("(details) => { details.open = true; }")
    wait_for_scrolling(page)
    before = page.evaluate("scrollY")

    for window in (MONITOR, DESKTOP):
        resize(page, window)

    assert page.evaluate("scrollY") == before


@pytest.mark.slow
@pytest.mark.parametrize("window", [SIDEWAYS_PHONE, DESKTOP], ids=["turning", "widening"])
def test_a_resize_keeps_the_scrolling_that_has_not_stopped_yet(open_chapter: OpenChapter, window: ViewportSize) -> None:
    page = open_chapter("/outbox", PHONE)
    paragraph = page.locator(PARAGRAPH).first
    page.clock.install()
    page.clock.pause_at(page.evaluate("Date.now() / 1000") + 60)  # The page can't tell that scrolling has stopped.
    page.evaluate("() => { window.scrolled = new Promise((resolve) => addEventListener('scroll', resolve)); }")
    paragraph.evaluate(SCROLL_TO_READ)
    page.evaluate("scrolled")
    page.set_viewport_size(window)
    page.clock.resume()
    wait_for_scrolling(page)

    expect_on_screen(paragraph)


@pytest.mark.sample("tablet")
@pytest.mark.parametrize("window", [PHONE, SIDEWAYS_TABLET], ids=["phone", "tablet"])
def test_an_address_bar_a_keyboard_and_a_pinch_never_scroll(open_chapter: OpenChapter, window: ViewportSize) -> None:
    page = open_chapter("/outbox", window, anchors=True, **TOUCH)
    read(page, PARAGRAPH)
    before = run_and_step(page)
    page.evaluate(RECORD_SCROLLING)

    for change_px in (80, 0, -350, 0):
        resize(page, ViewportSize(width=window["width"], height=window["height"] + change_px))
        assert run_and_step(page) == before
    page.context.new_cdp_session(page).send("Emulation.setPageScaleFactor", {"pageScaleFactor": 2})
    # Safari also reports a pinch as a smaller window.
    page.evaluate("innerWidth /= 2; innerHeight /= 2; dispatchEvent(new Event('resize'))")
    wait_for_scrolling(page)

    assert page.evaluate("visualViewport.scale") == 2
    assert (page.evaluate("scrollCalls"), run_and_step(page)) == ([], before)


@pytest.mark.sample("text")
@pytest.mark.parametrize("selector", [PARAGRAPH, ".scene:nth-child(4 of .scene) > .still"], ids=["text", "picture"])
def test_widening_past_the_stage_loads_the_scene_being_read(open_chapter: OpenChapter, selector: str) -> None:
    page = open_chapter("/outbox", UPRIGHT_TABLET)
    read(page, selector)
    scene = page.get_by_test_id("scene").nth(3)
    expect(scene.get_by_test_id("stage")).to_have_count(0)

    resize(page, SIDEWAYS_TABLET)

    expect(scene.get_by_test_id("stage")).to_be_visible()
    expect_on_screen(page.locator(PARAGRAPH).first)


@pytest.mark.slow
def test_the_stage_still_follows_the_reader_after_a_resize(open_chapter: OpenChapter) -> None:
    page = open_chapter("/outbox")
    resize(page, MONITOR)
    read(page, PARAGRAPH)

    expect(page.get_by_test_id("scene").nth(3).get_by_test_id("stage")).to_be_visible()


@pytest.mark.slow
def test_turning_a_tablet_upright_keeps_the_controls_of_a_first_scene(open_chapter: OpenChapter) -> None:
    page = open_chapter("/dead-letters", SIDEWAYS_TABLET, **TOUCH)
    page.get_by_test_id("forward").tap()
    wait_for_scrolling(page)

    resize(page, UPRIGHT_TABLET)

    expect(page.get_by_test_id("play")).to_be_in_viewport(ratio=0.95)


@pytest.mark.slow
@pytest.mark.parametrize(("top_px", "is_kept"), [(450, True), (1000, False)], ids=["in view", "out of view"])
def test_widening_above_the_stage_keeps_its_run_while_it_is_in_view(
    open_chapter: OpenChapter, top_px: int, is_kept: bool
) -> None:
    page = open_chapter("/redelivery?scene=redelivery", HALF_SCREEN)
    before = run_and_step(page)
    page.locator(".scene.current").evaluate(
        "(scene, px) => scrollBy(0, scene.getBoundingClientRect().top - px)", top_px
    )
    wait_for_scrolling(page)

    resize(page, MONITOR)

    assert (run_and_step(page) == before) == is_kept
    expect(page.locator(".receded")).to_have_count(0)


@pytest.mark.slow
@pytest.mark.parametrize("control", ["#panel select", "[data-testid=forward]"], ids=["setting", "step"])
def test_scrolling_on_from_the_stage_makes_the_paragraph_the_place(open_chapter: OpenChapter, control: str) -> None:
    page = open_chapter("/dead-letters?tab=settings")
    page.locator(control).first.click()
    page.keyboard.press("Escape")
    wait_for_scrolling(page)
    paragraph = read(page, ".scene.current > .prose > p:has-text('tells the worker')")

    resize(page, ViewportSize(width=640, height=585))

    expect_on_screen(paragraph)


@pytest.mark.slow
def test_a_resize_on_the_way_from_continue_ends_at_the_next_scene(open_page: OpenChapter) -> None:
    page = open_page("/outbox")
    # This glide stops after its first pixels, and keeps scrolling there until the window changes.
    page.evaluate(
        """() => {
          const scroll = Element.prototype.scrollIntoView;
          Element.prototype.scrollIntoView = function (options) {
            if (options?.behavior !== "smooth") return scroll.call(this, options);
            const width = innerWidth;
            const glide = (px) => innerWidth === width && (scrollBy(0, px), requestAnimationFrame(() => glide(-px)));
            glide(5);
          };
        }"""
    )
    page.locator(".scene.current .continue a").click()
    second = page.get_by_test_id("scene").nth(1)
    expect(second.get_by_test_id("stage")).to_be_visible()
    for _ in range(2):  # The first event can be for a move from before the scene was loaded.
        page.evaluate("new Promise((resolve) => addEventListener('scroll', () => resolve(), { once: true }))")

    resize(page, FULL_SCREEN)

    expect(second.get_by_test_id("stage")).to_be_visible()
    assert top_of(second) < FULL_SCREEN["height"] / 4


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "second"), [(HALF_SCREEN, MONITOR), (DESKTOP, ZOOMED_200)], ids=["widening", "narrowing"]
)
def test_crossing_the_breakpoint_keeps_a_setting_that_is_being_typed(
    open_chapter: OpenChapter, first: ViewportSize, second: ViewportSize
) -> None:
    page = open_chapter("/retries?step=5&tab=settings", first)
    field = page.locator("#panel input[name=outage]")
    if first == HALF_SCREEN:
        field.evaluate("(field) => scrollBy(0, field.getBoundingClientRect().top - 150)")
        wait_for_scrolling(page)
    field.fill("7s")

    resize(page, second)

    expect(field).to_have_value("7s")
    expect_on_screen(field)


@pytest.mark.slow
def test_turning_a_phone_during_playback_switches_the_diagram(open_chapter: OpenChapter) -> None:
    page = open_chapter("/retries?pace=2000", SIDEWAYS_PHONE, **TOUCH)
    page.get_by_role("link", name="Press Play").tap()
    expect(page.locator("#step-number")).not_to_have_text("1")

    resize(page, PHONE)

    expect(page.get_by_test_id("play")).to_have_text("Pause")
    expect(page.locator("#stage .diagram > svg.tall")).to_be_visible()
    expect(page.get_by_test_id("play")).to_be_in_viewport(ratio=0.95)


@pytest.mark.slow
def test_narrowing_keeps_the_controls_after_an_arrow_key_and_a_nudge(open_chapter: OpenChapter) -> None:
    page = open_chapter(RUN)
    page.keyboard.press("ArrowRight")
    expect(page.locator("#step-number")).not_to_have_text("2")
    page.evaluate("scrollBy(0, 40)")
    wait_for_scrolling(page)

    resize(page, ViewportSize(width=640, height=585))

    expect(page.get_by_test_id("play")).to_be_in_viewport(ratio=0.95)


def test_a_nudge_into_the_next_scene_leaves_the_stage_for_the_text(open_chapter: OpenChapter) -> None:
    page = open_chapter("/fan-out")
    scene = page.locator(".scene").nth(1)
    scene.evaluate("(scene) => scrollBy(0, scene.getBoundingClientRect().top - innerHeight)")
    for _ in range(10):
        page.keyboard.press("ArrowRight")
        wait_for_scrolling(page)
        page.evaluate("scrollBy(0, 80)")
        wait_for_scrolling(page)
        if scene.locator("#stage").count():
            break
    expect(scene.locator("#stage")).to_be_visible()

    resize(page, ViewportSize(width=640, height=585))

    expect_on_screen(scene.locator(".prose > p:not(.kicker)").first)


@pytest.mark.slow
def test_scrolling_that_a_resize_did_is_no_part_of_a_nudge(open_chapter: OpenChapter) -> None:
    page = open_chapter(RUN, MONITOR)
    page.get_by_role("link", name="Next step").click()
    expect(page.locator("#step-number")).not_to_have_text("2")
    resize(page, DESKTOP)
    page.evaluate("scrollBy(0, 10)")
    wait_for_scrolling(page)

    resize(page, ViewportSize(width=640, height=585))

    expect(page.get_by_test_id("play")).to_be_in_viewport(ratio=0.95)
