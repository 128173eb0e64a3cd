"""What pages have for their readers beside the stage: a run to play at the start, code to copy, keys, chapters seen."""

import re

import pytest
from playwright.sync_api import expect
from screens import on_each_screen


def test_the_run_of_the_start_page_plays_where_it_stands(open_page) -> None:
    page = open_page("/", reduced_motion="reduce")
    page.get_by_role("link", name="Play this run").click()
    expect(page.locator(".showcase .sentence")).to_contain_text("enqueues job-2")
    page.get_by_role("link", name="Stop").click()
    expect(page.get_by_role("link", name="Play this run")).to_be_visible()

    assert "/" == page.evaluate("location.pathname")


@on_each_screen(always="desktop phone")
def test_the_run_of_the_start_page_has_room_up_to_its_end_and_its_button_keeps_an_icon(open_page) -> None:
    page = open_page("/")
    button, figure = page.locator("#showcase-play"), page.locator(".showcase")
    figure.evaluate("""one => {
      globalThis.heights = new Set([one.scrollHeight]);
      new MutationObserver(() => heights.add(one.scrollHeight)).observe(one, { childList: true, subtree: true });
    }""")
    button.click()
    expect(button).to_have_text("Stop")
    expect(button.locator("svg")).to_be_visible()
    expect(button).to_have_text("Play this run", timeout=60_000)

    expect(button.locator("svg")).to_be_visible()
    expect(figure.locator(".sentence")).to_contain_text("acks job-1")  # as it was before
    assert [figure.evaluate("one => one.clientHeight")] == page.evaluate("[...heights]")


def test_the_button_of_the_start_page_has_the_icon_of_what_it_says(open_page) -> None:
    page = open_page("/")
    said = page.locator("#showcase-play").evaluate("""button => [1, 2].map(() => {
      button.click();
      return [button.textContent.trim(), button.querySelector("use").getAttribute("href")];
    })""")

    assert [["Stop", "#i-pause"], ["Play this run", "#i-play"]] == said


def test_a_page_that_fits_the_screen_is_seen_only_once_something_was_done_on_it(open_page) -> None:
    page = open_page("/quiz", viewport={"width": 1280, "height": 1600})
    expect(page.locator("#onward")).to_be_in_viewport()
    page.get_by_role("link", name="Your progress").click()
    page.goto("/")
    expect(page.locator("[data-section=quiz]")).not_to_contain_text("seen")

    page.goto("/quiz")
    page.get_by_role("button", name="Start").first.click()
    page.goto("/")
    expect(page.locator("[data-section=quiz]")).to_contain_text("seen")


def test_quoted_code_can_be_copied_as_it_is(open_page) -> None:
    page = open_page("/retries", permissions=["clipboard-read", "clipboard-write"])
    quote = page.locator(".quote").filter(has_text="ManualClock").first
    quote.get_by_role("button", name="Copy").click()
    expect(quote.get_by_role("button", name="Copied")).to_be_visible()

    assert page.evaluate("() => navigator.clipboard.readText()").startswith('class ManualClock:\n    """A clock')
    page.locator("#listings").get_by_role("button", name="Copy").last.click()  # all of it, with what is folded
    expect(page.locator("#listings").get_by_role("button", name="Copied")).to_be_visible()
    expect(quote.get_by_role("button")).to_have_text("Copy")
    assert "lab.watch_clock(ManualClock())" in page.evaluate("() => navigator.clipboard.readText()")


def test_so_can_code_that_has_no_caption(open_page) -> None:
    page = open_page("/outbox?open=1", reduced_motion="reduce", permissions=["clipboard-read", "clipboard-write"])
    page.locator(".copies:has(+ .plain:has-text('SKIP LOCKED'))").click()
    expect(page.get_by_role("button", name="Copied")).to_be_visible()
    assert "SKIP LOCKED" in page.evaluate("() => navigator.clipboard.readText()")

    page.keyboard.press("ArrowRight")
    expect(page.locator("#transport")).to_have_attribute("data-step", "2")
    for path in ("", "/testing", "/practice/full-jitter"):
        if path:
            page.goto(path)
        assert 0 < page.locator("pre:not(.diff) > code").count() == page.locator(".copies").count(), path


def test_keys_are_listed_by_a_button_and_told_with_what_they_press(open_page) -> None:
    page = open_page("/retries")
    expect(page.locator("#t-next")).to_have_attribute("aria-keyshortcuts", "ArrowRight PageDown Space")
    page.keyboard.press("ArrowRight")
    expect(page.locator("#transport")).to_have_attribute("data-step", "2")
    expect(page.locator("#t-next")).to_have_attribute("aria-keyshortcuts", "ArrowRight PageDown Space")
    page.get_by_role("button", name="List of the keys").click()
    expect(page.get_by_role("dialog", name="Keys")).to_be_visible()


def test_a_run_of_another_chapter_shows_itself_over_the_text(open_page) -> None:
    page = open_page("/recap")
    look, run = page.get_by_role("dialog", name="At-least-once delivery"), page.frame_locator("#look iframe")
    link = page.get_by_role("link", name="duplicates")

    def go_back_from_another_run() -> None:
        run.get_by_text("Change the run").click()
        run.get_by_role("button", name="Run with these").click()
        expect(run.locator("#transport")).to_have_attribute("data-step", "1")
        page.go_back()

    closing = (
        lambda: page.keyboard.press("Escape"),  # in the frame, where the keys step
        go_back_from_another_run,
        lambda: look.get_by_role("button", name="Close").click(),
    )
    for (width, height), close in zip([(1440, 900), (768, 1024), (390, 844)], closing, strict=True):
        page.set_viewport_size({"width": width, "height": height})
        link.scroll_into_view_if_needed()
        read_at = page.evaluate("scrollY")
        link.click()
        expect(run.locator("#transport")).to_have_attribute("data-step", "13")
        expect(run.locator("#t-next")).to_be_in_viewport()
        expect(page.locator("#look iframe")).to_be_focused()
        box = look.bounding_box()
        assert box and box["width"] <= width and box["height"] <= height
        page.keyboard.press("ArrowRight")
        expect(run.locator("#transport")).to_have_attribute("data-step", "15")
        close()
        expect(look).to_have_count(0)
        expect(link).to_be_focused()
        assert (read_at, "/recap") == (page.evaluate("scrollY"), page.evaluate("location.pathname + location.search"))

    # A reload closes it too, and then the way back leads away from the page.
    page.goto("/glossary")
    page.goto("/recap")
    link.click()
    expect(run.locator("#transport")).to_have_attribute("data-step", "13")
    page.reload()
    page.wait_for_function("() => !history.state.over")
    page.go_back()
    expect(page).to_have_url(re.compile("/glossary$"))
    page.go_forward()

    # In its place comes the whole page, at the step to which one has gone; the way back from there leads to the text.
    link.click()
    expect(run.locator("#transport")).to_have_attribute("data-step", "13")
    look.get_by_role("link", name="Whole page").click()
    expect(page).to_have_url(re.compile(r"/redelivery\?step=13$"))
    page.go_back()
    expect(page.get_by_role("heading", name="What to remember")).to_be_visible()
    with page.context.expect_page():
        link.click(modifiers=["ControlOrMeta"])
    expect(look).to_have_count(0)


def test_a_term_explains_itself_in_place(open_page) -> None:
    page = open_page("/redelivery")
    term, box = page.locator(".prose a[href='/glossary#lease']").first, page.locator("#term")
    for width, height in ((1440, 900), (768, 1024), (390, 844)):
        page.set_viewport_size({"width": width, "height": height})
        term.scroll_into_view_if_needed()
        read_at = page.evaluate("scrollY")
        term.press("Enter")
        expect(box).to_be_focused()
        assert box.bounding_box()["width"] <= 384, "its styles have come with it"
        expect(box).to_be_in_viewport(ratio=1)
        expect(box).to_contain_text("The time for which a claimed job belongs to its worker")
        page.keyboard.press("Escape")
        expect(term).to_be_focused()
        assert read_at == page.evaluate("scrollY")
    term.click()
    box.get_by_role("link", name="In the glossary").click()
    expect(page.locator("#lease")).to_be_in_viewport()


@on_each_screen()
def test_a_click_in_a_stops_text_brings_the_stage_there(open_page) -> None:
    page = open_page("/outbox", reduced_motion="reduce")
    stop = page.locator(".stop").nth(1)
    stop.scroll_into_view_if_needed()
    stop.click(position={"x": 3, "y": 5})

    expect(stop).to_have_class("stop at")
    step = stop.locator("[aria-current=true]").get_attribute("href").partition("step=")[2].partition("#")[0]
    expect(page.locator("#transport")).to_have_attribute("data-step", step)


def test_whoever_selects_words_of_a_stop_leaves_the_stage_where_it_is(open_page) -> None:
    page = open_page("/outbox", reduced_motion="reduce")
    stop = page.locator(".stop").nth(1)
    stop.select_text()
    stop.dispatch_event("click")  # as at the end of a drag

    expect(stop).to_have_class("stop")


def test_the_whole_run_and_the_whole_text_are_a_press_away_on_each_screen(open_page) -> None:
    for width, height in ((1440, 900), (768, 1024), (390, 844)):
        page = open_page("/redelivery?step=3", viewport={"width": width, "height": height})
        expect(page.locator(".gate.folded").first).to_be_attached()
        page.get_by_role("link", name="Show everything").click()
        expect(page.locator(".gate.folded")).to_have_count(0)

        page.goto("/retries/crowd")
        if width < 1024:
            page.get_by_label("Whole stage").check()
        page.get_by_role("link", name="Show the whole run").click()
        expect(page.get_by_role("group", name="The run as a picture as a whole")).to_be_visible()
        chart = page.locator("#picture svg.chart").first
        chart.scroll_into_view_if_needed()
        expect(chart).to_be_in_viewport()


@on_each_screen(always="phone")
def test_without_javascript_a_term_is_a_link_to_the_glossary(open_page) -> None:
    page = open_page("/redelivery", js=False)
    page.locator(".prose a[href='/glossary#lease']").first.click()

    expect(page.locator("#lease")).to_be_in_viewport()


@pytest.mark.parametrize(
    ("path", "link", "shown", "used_before"),
    [
        ("/redelivery", ".prose a[href='/glossary#lease']", "#term, #lease", False),
        ("/recap", "a[data-over]", "#look, #lab", False),
        ("/recap", "a[data-over]", "#look", True),
        ("/", "#showcase-play", "#showcase-play:text('Stop')", False),
    ],
)
def test_what_opens_in_place_does_not_cost_the_page_while_the_server_is_away(open_page, path, link, shown, used_before):
    page = open_page(path, errors=("ERR_INTERNET_DISCONNECTED",), reduced_motion="reduce")
    if used_before:
        page.locator(link).first.click()
        page.get_by_role("button", name="Close").click()
    page.context.set_offline(True)
    page.locator(link).first.click()
    expect(page.locator("#status")).to_contain_text("The server does not answer")
    expect(page.locator(shown)).to_have_count(0)

    page.context.set_offline(False)
    page.locator(link).first.click()
    expect(page.locator(shown)).to_be_visible()


@on_each_screen()
def test_what_explains_a_term_goes_with_it_and_closes_when_it_is_out_of_sight(open_page) -> None:
    page = open_page("/redelivery?open=1", reduced_motion="reduce")
    term, box = page.locator(".prose a[href='/glossary#lease']").first, page.locator("#term")
    term.evaluate("one => scrollBy(0, one.getBoundingClientRect().top - 0.55 * innerHeight)")
    term.click()
    expect(box).to_be_focused()
    top = box.bounding_box()["y"]
    page.evaluate("scrollBy(0, 30)")
    page.wait_for_function("top => Math.abs(term.getBoundingClientRect().top - top) < 1", arg=top - 30)
    read_at = term.evaluate("one => (scrollBy(0, one.getBoundingClientRect().top - 5), scrollY)")  # behind what sticks

    expect(box).to_be_hidden()
    assert read_at == page.evaluate("scrollY")


@pytest.mark.parametrize("path", ["/redelivery", "/job-queue", "/outbox/edit"])
def test_at_the_end_of_a_text_the_stage_is_where_it_was_and_covers_no_footer(open_page, path) -> None:
    page = open_page(path, reduced_motion="reduce")
    stage = page.locator("#lab").bounding_box()
    page.evaluate("scrollTo(0, 1e6)")
    footer = page.locator("footer.site").bounding_box()

    assert stage == pytest.approx(page.locator("#lab").bounding_box(), abs=1)
    assert footer["x"] + footer["width"] <= stage["x"]


@on_each_screen(always="phone")
def test_a_field_that_gets_the_focus_is_not_behind_the_buttons_of_its_drawer(open_page) -> None:
    page = open_page("/retries?view=present")
    for key in "++e":
        page.keyboard.press(key)
    fields = page.locator("#parameters .field :is(input, select)").all()
    assert len(fields) > 5
    for field in fields:
        expect(field).to_be_focused()
        box = field.bounding_box()
        assert box["y"] + box["height"] <= page.locator("#parameters .actions").bounding_box()["y"] + 1
        page.keyboard.press("Tab")


def test_the_bar_of_a_changed_row_covers_no_letter(open_page) -> None:
    expect(open_page("/outbox?step=8").locator("tr.touched td").first).to_have_css("padding-left", "8px")


def test_the_focus_goes_back_to_the_term_that_was_explained_last(open_page) -> None:
    page = open_page("/redelivery")
    for name in ("worker", "claim"):
        term = page.locator(f".prose a[href='/glossary#{name}']").first
        term.press("Enter")
        expect(page.locator("#term")).to_be_focused()
    page.keyboard.press("Escape")

    expect(term).to_be_focused()


def test_the_run_of_the_start_page_plays_once_however_quickly_it_is_begun_anew(open_page) -> None:
    page = open_page("/")
    page.evaluate("for (const _ of [1, 2, 3]) document.querySelector('#showcase-play').click()")
    fetched = "performance.getEntriesByType('resource').map((one) => one.name).filter((one) => one.includes('step='))"
    page.wait_for_function(f"() => new Set({fetched}).size > 2")
    first, *steps = page.evaluate(fetched)

    assert all(steps.count(one) == 1 for one in steps if one != first)


@pytest.mark.parametrize("width", [390, 1024])
def test_a_narrow_board_says_in_full_who_holds_which_job(open_page, width) -> None:
    page = open_page("/redelivery?step=4", viewport={"width": width, "height": 844})
    page.locator("#whole").evaluate("one => one.checked = true")
    words = page.locator(".job.leased :is(.id, .until > *)")

    assert [True] * 3 == words.evaluate_all("all => all.map((one) => one.scrollWidth <= one.clientWidth)")
