"""The text beside the stage: what is read, clicked or asked for by a key is shown there, in place."""

import re

import pytest
from places import ARRIVED, BEGINS_IN_VIEW, SHIFTS
from playwright.sync_api import Page, expect
from screens import CALM, KEYBOARD, NO_SCRIPT, SIZES, on_each_screen

# Frames are counted: on a busy machine time passes though no scrolling is drawn.
STILL = """async () => {
  for (let frames = 0, from = scrollY; frames < 12; frames++) {
    await new Promise(requestAnimationFrame);
    if (from !== scrollY || document.getAnimations().length) [frames, from] = [0, scrollY];
  }
  return scrollY;
}"""
MOVES = """() => {
  window.moves = [];
  const animate = Element.prototype.animate;
  Element.prototype.animate = function (frames, timing) {
    moves.push([this.dataset.job, timing.duration]);
    return animate.call(this, frames, timing);
  };
}"""


def step(page: Page) -> str | None:
    return page.locator("#transport").get_attribute("data-step")


def still(page: Page) -> float:
    """How far the page is scrolled, once it is at rest."""
    return page.evaluate(STILL)


def at(page: Page, address: str, marked: str | None) -> None:
    """The stage is at this moment, and the text marks the stop that speaks of it, or none."""
    expect(page.locator("#transport")).to_have_attribute("data-address", address)
    if marked:
        moment = address.removeprefix("/outbox")
        expect(page.locator(f"#{marked}.at [aria-current=true]")).to_have_attribute("href", f"{moment}#{marked}")
    expect(page.locator(".stop.at")).to_have_count(1 if marked else 0)
    page.evaluate(ARRIVED)


def begins_in_view(page: Page, words: str) -> None:
    """In the window, and not behind the strip."""
    expect(page.locator(words)).to_be_in_viewport()
    assert page.locator(words).evaluate(BEGINS_IN_VIEW), words


def read_on(page: Page) -> None:
    """Scrolls by the mouse until the text marks another stop."""
    marked = "document.querySelector('.words .at')?.id"
    was = page.evaluate(marked)
    page.mouse.move(100, page.viewport_size["height"] - 60)  # type: ignore[index]
    for _ in range(40):
        page.mouse.wheel(0, 150)
        still(page)
        if page.evaluate(marked) not in (was, None):
            return
    raise AssertionError("the stage does not follow")


@on_each_screen(always="desktop tablet phone")
def test_the_stage_follows_the_text_and_nothing_else_moves(open_page, screen) -> None:
    width, height = SIZES[screen.name]
    page = open_page("/outbox")
    expect(page.locator(".stop.at")).to_have_count(0)
    still(page)  # the copy buttons of the text's listings are there
    page.evaluate(SHIFTS)

    # The next stop, by key and by button; stepping frees the stage, and one click brings it back.
    page.keyboard.press("n")
    at(page, "/outbox?step=2", "stop-1")
    expect(page.locator("#stop-1")).to_be_in_viewport()
    read_at = still(page)
    page.keyboard.press("ArrowRight")
    at(page, "/outbox?step=4", None)
    assert read_at == still(page)
    page.locator("#stop-rejoin").click()
    at(page, "/outbox?step=2", "stop-1")
    page.locator("#stop-next").click()
    at(page, "/outbox?step=8", "stop-2")
    page.keyboard.press("Shift+N")
    at(page, "/outbox?step=2", "stop-1")

    # A link shows its own moment and leaves the text where it is; back goes back.
    link = page.locator("#stop-1 a[data-go]").nth(1)
    link.scroll_into_view_if_needed()
    read_at = still(page)
    link.click()
    expect(page.locator("#transport")).to_have_attribute("data-step", "3")
    assert read_at == still(page)
    assert [] == page.evaluate("shifts")
    page.go_back()
    at(page, "/outbox?step=2", "stop-1")
    still(page)
    page.evaluate(SHIFTS)

    # Reading on brings the moment of what is read, and the words stay where they are.
    page.mouse.move(width / 4, height - 60)
    for _ in range(60):
        page.mouse.wheel(0, 120)
        still(page)
        if step(page) != "2":
            break
    assert "2" != step(page)
    expect(page.locator(".words .at")).to_be_in_viewport()
    assert [] == page.evaluate("shifts")

    # Who switches that off reads in peace, on the next page, too.
    page.get_by_label("Follow the text").uncheck()
    page.goto("/redelivery")
    expect(page.get_by_label("Follow the text")).not_to_be_checked()
    page.locator("#what-it-means").scroll_into_view_if_needed()
    page.mouse.wheel(0, 3000)
    still(page)
    assert ("1", 0) == (step(page), page.locator(".words .at").count())


def test_only_another_run_or_a_step_by_hand_frees_the_stage_and_a_reload_keeps_what_was(open_page) -> None:
    page = open_page("/dead-letters?open=1", viewport={"width": 1440, "height": 900})
    rejoin = page.get_by_role("button", name="Back to the text")
    read_on(page)
    expect(page.locator("#transport")).not_to_have_attribute("data-step", "1")

    page.get_by_role("link", name="Show the whole run").click()
    expect(page.get_by_role("link", name="Only up to now")).to_be_visible()
    page.get_by_role("link", name="Every step").click()
    expect(page.get_by_role("link", name="Only what matters")).to_be_visible()
    page.get_by_label("Speed").select_option("Fast")
    expect(page).to_have_url(re.compile("pace="))
    expect(rejoin).to_be_hidden()
    read_on(page)
    expect(page).to_have_url(re.compile("pace=.*future=1.*open=1.*each=1"))
    page.reload()
    expect(page.locator(".words .at")).to_have_count(1)
    read_on(page)

    page.locator("#t-back").click()
    expect(rejoin).to_be_visible()
    page.locator("#t-next").click()  # to a moment that the text speaks of, but by hand
    page.reload()
    expect(rejoin).to_be_visible()
    expect(page.locator(".words .at")).to_have_count(0)


@on_each_screen()
def test_a_job_moves_from_lane_to_lane_unless_a_key_is_held(open_page, screen) -> None:
    page = open_page("/retries?step=3&open=1")
    screen.unfold(page)  # its checkbox keeps the focus, and the arrows step all the same
    page.evaluate(MOVES)
    page.keyboard.press("ArrowRight")
    page.keyboard.press("ArrowRight")
    page.wait_for_function("() => moves.some(([job]) => job === 'job-1')")

    assert max(duration_ms for _, duration_ms in page.evaluate("moves")) <= 250

    page.keyboard.down("ArrowRight")  # the first press is one like others
    page.keyboard.down("ArrowRight")
    page.evaluate("moves.length = 0")
    for _ in range(12):
        page.keyboard.down("ArrowRight")
    expect(page.locator("#transport")).to_have_attribute("data-total", "28")
    page.wait_for_function("() => Number(document.querySelector('#transport').dataset.step) > 12")
    assert [] == page.evaluate("moves")
    page.keyboard.up("ArrowRight")


def test_a_checkbox_with_the_focus_takes_the_space_bar_and_leaves_the_arrows_to_the_run(open_page) -> None:
    page = open_page("/outbox?step=2")
    follow = page.get_by_label("Follow the text")
    follow.press("Space")
    expect(follow).not_to_be_checked()
    follow.press("ArrowRight")

    at(page, "/outbox?step=4", None)


@on_each_screen()
def test_with_reduced_motion_nothing_follows_and_nothing_moves(open_page) -> None:
    page = open_page("/retries?step=3", reduced_motion="reduce")
    page.evaluate(MOVES)
    expect(page.locator("#follow")).not_to_be_checked()
    page.keyboard.press("ArrowRight")
    page.keyboard.press("ArrowRight")
    expect(page.locator("#transport")).not_to_have_attribute("data-step", "3")
    page.keyboard.press("n")
    expect(page.locator(".at")).to_be_in_viewport()

    assert [] == page.evaluate("moves")


@on_each_screen(KEYBOARD, always="desktop")
def test_without_javascript_a_stop_is_a_link_to_the_same_place_with_the_stage_at_its_moment(open_page, screen) -> None:
    page = open_page("/outbox", js=False)
    screen.press(page.locator("#stop-2 a[data-go]"))

    page.wait_for_url("**/outbox?step=8#stop-2")
    assert "8" == step(page)
    begins_in_view(page, "#stop-2")
    expect(page.locator("#picture" if screen.narrow else "#board")).to_be_in_viewport(ratio=1)


def test_above_the_text_the_stage_is_where_it_was(open_page) -> None:
    page = open_page("/job-queue", viewport={"width": 1440, "height": 900})
    sentence = page.locator(".sentence").inner_text()
    page.mouse.move(200, 500)
    page.mouse.wheel(0, 1000)
    expect(page.locator(".sentence")).not_to_have_text(sentence)
    still(page)
    page.mouse.wheel(0, -2000)

    expect(page.locator(".sentence")).to_have_text(sentence)


def test_on_a_phone_reading_on_brings_no_question_over_the_text(open_page) -> None:
    page = open_page("/redelivery", viewport={"width": 390, "height": 844})
    gate = page.locator(".gate.folded").first
    page.mouse.move(200, 600)
    for _ in range(20):
        page.mouse.wheel(0, 150)
        still(page)
        if gate.bounding_box()["y"] < 200:
            break

    assert step(page) != "1"
    expect(page.locator("#ask form")).to_have_count(0)
    gate.get_by_role("link", name="Predict first").click()
    expect(page.locator("#ask form")).to_be_in_viewport()


def test_whoever_changes_the_run_has_the_stage_for_themselves(open_page) -> None:
    page = open_page("/retries", viewport={"width": 1440, "height": 900})
    page.locator("#change > summary").click()
    page.get_by_label("Max attempts").fill("3")
    page.get_by_role("button", name="Run with these").click()
    expect(page.locator(".changed")).to_be_visible()
    page.mouse.move(200, 500)
    page.mouse.wheel(0, 1500)
    still(page)

    expect(page.get_by_role("button", name="Back to the text")).to_be_visible()
    expect(page.locator(".changed")).to_contain_text("Max attempts 3")


def test_the_buttons_that_come_with_another_run_say_at_once_how_things_stand(open_page) -> None:
    page = open_page("/retries", reduced_motion="reduce", viewport={"width": 1440, "height": 900})
    page.locator("#change > summary").click()
    page.get_by_label("Max attempts").fill("3")
    page.get_by_role("button", name="Run with these").click()
    expect(page.locator(".changed")).to_be_visible()

    expect(page.get_by_role("button", name="Back to the text")).to_be_visible()
    expect(page.get_by_label("Follow the text")).not_to_be_checked()


@on_each_screen(KEYBOARD, CALM, always="phone-keyboard")
def test_buttons_and_links_bring_the_stage_to_a_stop_though_it_does_not_follow(open_page, screen) -> None:
    page = open_page("/outbox")
    if screen.way != CALM:
        screen.press(page.get_by_label("Follow the text"))
    expect(page.get_by_label("Follow the text")).not_to_be_checked()
    for control, number, stop in (
        ("#stop-2 a[data-go]", 8, "stop-2"),
        ("#stop-back", 2, "stop-1"),
        ("#t-next", 4, None),
        ("#stop-rejoin", 2, "stop-1"),
        ("#stop-next", 8, "stop-2"),
    ):
        screen.press(page.locator(control))
        at(page, f"/outbox?step={number}", stop)
    page.wait_for_function(BEGINS_IN_VIEW, arg=page.locator("#stop-2").element_handle())


@on_each_screen(NO_SCRIPT, always="phone")
def test_neither_a_heading_that_is_linked_to_nor_the_focus_is_behind_the_strip(open_page) -> None:
    page = open_page("/redelivery?step=1&open=1#what-it-means")
    begins_in_view(page, "#what-it-means")
    page.locator(".prose a").last.focus()
    for _ in range(15):
        page.keyboard.press("Shift+Tab")
        assert page.locator("a:focus").evaluate_all(f"all => all.every({BEGINS_IN_VIEW})"), page.inner_text(":focus")


def test_reading_on_adds_nothing_to_the_way_back(open_page) -> None:
    page = open_page("/glossary")
    page.goto("/outbox")
    read_on(page)
    expect(page).to_have_url(re.compile("step="))
    page.go_back()

    expect(page).to_have_url("/glossary")


@pytest.mark.parametrize(("slug", "by"), [("redelivery", "wheel"), ("dead-letters", "key")])
def test_going_on_in_the_text_brings_no_later_question_while_one_is_open(open_page, slug, by) -> None:
    page = open_page(f"/{slug}")
    questions = page.locator(".gate:has(form)").evaluate_all("gates => gates.map((one) => one.id)")
    visited = []
    while questions[0] not in visited[:-1]:
        read_on(page) if by == "wheel" else page.keyboard.press("n")
        visited.append(page.locator(".words .at").get_attribute("id"))
        assert len(visited) < 6

    assert len(questions) > 1 and {questions[0]} == set(questions) & set(visited)


def test_a_skip_in_the_text_leaves_the_stage_at_its_step(open_page) -> None:
    page = open_page("/redelivery")
    page.get_by_role("link", name="Predict first").first.click()
    expect(page.locator("form.predict")).to_be_visible()
    asked_at = step(page)
    page.get_by_role("button", name="Skip and read on").first.click()

    expect(page.locator("#ask")).to_contain_text("You skipped")
    assert asked_at == step(page)


def test_reading_on_from_an_answer_does_not_lead_back_to_a_stop_above_its_question(open_page) -> None:
    page = open_page("/retries")
    gate = page.locator("#ask-how-many-come-back-at-once")
    gate.get_by_role("link", name="Predict first").click()
    page.get_by_role("button", name="Skip", exact=True).click()
    expect(page.locator(".outcome")).to_be_visible(timeout=60_000)
    page.evaluate("document.addEventListener('stage:go', () => (window.gone = true))")
    before = page.evaluate("scrollY")
    page.mouse.move(200, 400)
    page.mouse.wheel(0, 450)
    page.wait_for_function("before => scrollY >= before + 440", arg=before)
    page.evaluate(
        "new Promise((done) => requestAnimationFrame(() => setTimeout(done, 300)))"
    )  # it follows after 120 ms

    assert not page.evaluate("window.gone")


def test_a_link_that_is_clicked_as_the_page_comes_to_rest_keeps_the_stage(open_page) -> None:
    page = open_page("/retries?open=1")
    page.get_by_role("link", name="Three attempts").evaluate("""async (link) => {
      link.scrollIntoView({ block: "end" });
      link.dispatchEvent(new PointerEvent("pointerdown", { bubbles: true }));
      link.click();  // the browser tells of the scrolling only in the next frame
      await new Promise((done) => requestAnimationFrame(() => setTimeout(done, 300)));  // it follows after 120 ms
    }""")

    expect(page.locator(".words .at")).to_contain_text("Three attempts")
    expect(page).to_have_url(re.compile("max_attempts=3"))


def test_below_the_last_stop_the_one_before_is_that_one(open_page) -> None:
    page = open_page("/redelivery?open=1", reduced_motion="reduce", viewport={"width": 1280, "height": 600})
    page.evaluate("scrollTo(0, 1e6)")
    expect(page.locator("#stop-next")).to_be_disabled()
    page.keyboard.press("N")

    expect(page.locator(".stop").last).to_have_class("stop at")


def test_on_a_phone_a_question_below_an_answer_leaves_the_text_with_it_until_one_steps(open_page) -> None:
    page = open_page("/job-queue", reduced_motion="reduce", viewport={"width": 390, "height": 844})
    page.get_by_label("Room to read").check()
    page.get_by_role("link", name="Predict first").first.click()
    answer_the_first_question(page)
    expect(page.locator("form.predict")).to_be_visible()
    page.evaluate("scrollBy(0, 400)")
    expect(page.locator("#ask")).to_be_hidden()
    page.locator("#t-next").click()
    page.evaluate("scrollBy(0, 10)")
    still(page)

    expect(page.locator("form.predict")).to_be_visible()


def answer_the_first_question(page: Page) -> None:
    page.locator("form.predict [type=radio]").first.check()
    page.get_by_role("button", name="Answer", exact=True).click()
    expect(page.locator(".outcome")).to_be_visible()
    still(page)


@on_each_screen()
def test_an_answer_stays_until_one_reads_on_and_then_the_stage_follows_again(open_page, screen) -> None:
    page = open_page("/redelivery?pace=100")
    page.get_by_role("link", name="Predict first").first.click()
    answer_the_first_question(page)
    page.evaluate("scrollBy(0, 40)")
    still(page)
    expect(page.locator(".words .at")).to_have_count(0)
    read_on(page)

    expect(page.locator("#stop-rejoin")).to_be_hidden()


def test_after_an_answer_the_next_stop_is_the_first_that_stood_behind_it(open_page) -> None:
    page = open_page("/redelivery", reduced_motion="reduce")
    page.get_by_role("link", name="Predict first").first.click()
    answer_the_first_question(page)
    page.keyboard.press("n")

    expect(page.locator(".words .at")).to_contain_text("At 10 s worker B gets nothing")


@pytest.mark.parametrize("js", [True, False])
def test_on_a_phone_the_queue_by_hand_makes_room_to_read(open_page, js) -> None:
    page = open_page("/job-queue?ops=enqueue+claim.A", js=js, viewport={"width": 390, "height": 844})
    page.get_by_label("Room to read").check()
    if js:
        for key in ("ArrowLeft", "n"):
            address = page.url
            page.keyboard.press(key)
            expect(page).not_to_have_url(address)
    expect(page.locator("#picture")).to_be_visible()
    assert page.locator("#lab").bounding_box()["height"] < 844 * 0.45

    page.get_by_label("Room to read").uncheck()
    expect(page.locator("#goal")).to_be_visible()
