"""The run on a page, as a person uses it."""

import json
import re
import signal

import pytest
from playwright.sync_api import Page, Route, expect
from screens import on_each_screen
from shapes import new_shapes

from lessons import contents
from webapp import create_app
from webapp.moment import PARTIAL, as_event

SPEED = "pace=150"


def step(page: Page) -> int:
    return int(page.locator("#transport").get_attribute("data-step") or 0)


def at_step(page: Page, number: int | str) -> None:
    expect(page.locator("#transport")).to_have_attribute("data-step", str(number))


def change_the_run(page: Page) -> None:
    """Open the form that lies over the stage."""
    page.locator("#change > summary").click()


def past_step(page: Page, number: int) -> None:
    """Wait for a playing run: on a slow machine a single step may come and go unseen."""
    page.wait_for_function("number => transport.dataset.step >= number", arg=number, timeout=60_000)


def paused(page: Page) -> None:
    """Wait until nothing plays: what has no tape stays as it is."""
    expect(page.locator("#t-play")).to_have_text("Play")
    expect(page.locator(".tape")).to_have_count(0)


def test_steps_forward_and_back_without_javascript(open_page) -> None:
    page = open_page("/retries", js=False)
    page.get_by_role("link", name="Step", exact=True).click()
    page.get_by_role("link", name="Step", exact=True).click()

    at_step(page, 3)
    assert page.url.endswith("/retries?step=3")
    page.get_by_role("link", name="Back", exact=True).click()
    at_step(page, 2)
    page.get_by_role("link", name="Last", exact=True).click()
    at_step(page, page.locator("#transport").get_attribute("data-total"))


def test_form_and_slider_work_without_javascript(open_page) -> None:
    page = open_page("/retries", js=False)
    change_the_run(page)
    page.get_by_label("Max attempts").fill("2")
    page.get_by_role("button", name="Run with these").click()

    assert "max_attempts=2" in page.url
    page.locator(".all-steps summary").click()
    page.get_by_role("link", name="The list on a page of its own").click()
    expect(page.locator("#steps")).to_contain_text("it goes to the dead letters")
    page.go_back()
    page.get_by_role("button", name="Go", exact=True).click()
    at_step(page, 1)


def test_plays_to_the_end_and_stops_and_no_button_moves(open_page) -> None:
    page = open_page(f"/redelivery?{SPEED}&open=1", viewport={"width": 768, "height": 1024})
    places = []
    for words in ("Play", "Pause", "Replay"):
        expect(page.locator("#t-play")).to_have_text(words)
        places.append(page.locator("#t-next").bounding_box())
        if words == "Play":
            page.locator("#t-play").click()

    assert places[0] == places[1] == places[2]
    total = page.locator("#transport").get_attribute("data-total")
    at_step(page, total)
    assert page.locator(".picture-scroll").evaluate("one => one.scrollHeight <= one.clientHeight"), "a row is cut"
    assert f"step={total}" in page.url
    assert "play" not in page.url


def test_every_step_of_a_play_is_shown_in_order(open_page) -> None:
    page = open_page(f"/redelivery?{SPEED}&open=1&each=1")
    page.evaluate("""() => {
        window.seen = [1];
        new MutationObserver(() => {
            const step = Number(document.querySelector("#transport").dataset.step);
            if (step !== seen.at(-1)) seen.push(step);
        }).observe(document.body, {subtree: true, childList: true, attributes: true});
    }""")
    page.get_by_role("link", name="Play", exact=True).click()
    total = int(page.locator("#transport").get_attribute("data-total") or 0)
    at_step(page, total)

    assert list(range(1, total + 1)) == page.evaluate("seen")


def test_pause_stays_and_play_goes_on_from_there(open_page) -> None:
    page = open_page("/retries?pace=400&play=1&open=1")
    past_step(page, 4)
    page.get_by_role("link", name="Pause", exact=True).click()
    paused(page)

    at = step(page)
    assert at < 28
    page.get_by_role("link", name="Play", exact=True).click()
    past_step(page, at + 2)


def test_a_tab_in_the_background_holds_no_stream_and_goes_on_when_it_is_looked_at(open_page) -> None:
    """A browser has six connections to a site: six tabs that play would leave none for the seventh."""
    page = open_page("/retries?pace=400&open=1&each=1")
    ended: list[str] = []
    for event in ("requestfinished", "requestfailed"):
        page.on(event, lambda request: "/stream" in request.url and ended.append(request.url))
    page.evaluate("Object.defineProperty(document, 'hidden', { get: () => window.away, configurable: true })")
    page.get_by_role("link", name="Play", exact=True).click()
    past_step(page, 3)
    look = "away => { window.away = away; document.dispatchEvent(new Event('visibilitychange')); }"
    page.evaluate(look, True)
    while not ended:
        page.wait_for_timeout(50)
    at = step(page)
    page.evaluate(look, False)
    past_step(page, at + 2)


def test_back_while_playing_pauses(open_page) -> None:
    page = open_page("/retries?pace=2000&play=1&open=1&step=5")
    past_step(page, 6)
    page.get_by_role("link", name="Back", exact=True).click()

    paused(page)


@on_each_screen()
def test_keys(open_page) -> None:
    page = open_page("/retries?view=present")
    for key, expected in (
        ("ArrowRight", 2),
        ("PageDown", 3),
        ("Space", 5),
        ("ArrowLeft", 3),
        ("PageUp", 2),
        ("End", 28),
        ("Home", 1),
    ):
        page.keyboard.press(key)
        at_step(page, expected)
    page.keyboard.press("?")
    expect(page.get_by_role("dialog")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.get_by_role("dialog")).to_be_hidden()
    # Until the next frame the button of the closed list still has the focus.
    page.keyboard.press("?")
    page.evaluate("""() => {
      const button = document.activeElement;
      document.querySelector("#keys").close();
      button.dispatchEvent(new KeyboardEvent("keydown", { key: "k", bubbles: true, cancelable: true }));
    }""")
    past_step(page, 2)
    page.keyboard.press("k")
    expect(page.locator("#t-play")).to_have_text("Play")
    page.keyboard.press("Escape")
    expect(page.locator("#status")).to_contain_text("once more")
    page.keyboard.press("Escape")
    expect(page.locator(".lede")).to_be_visible()


# Chromium can lose a key that is pressed while the page still scrolls, so a test waits for the end.
SCROLLED = """() => {
  window.scrolled = new Promise((ended) => {
    addEventListener("scrollend", () => ended(true), { once: true });
    setTimeout(ended, 15_000, false);
  });
}"""


def test_keys_that_scroll_a_page_step_only_from_the_buttons_of_the_run(open_page) -> None:
    page = open_page("/retries?step=5")
    page.keyboard.press("ArrowRight")
    at_step(page, 7)
    for key in ("PageDown", "PageUp", "Space", "End", "Home"):
        page.evaluate(SCROLLED)
        page.keyboard.press(key)
        assert page.evaluate("window.scrolled"), key
    at_step(page, 7)
    page.locator("#t-next").focus()
    for key, expected in (("PageDown", 9), ("PageUp", 7), ("Space", 9), ("End", 28), ("Home", 1)):
        page.keyboard.press(key)
        at_step(page, expected)


def test_fast_keys_lose_no_step(open_page) -> None:
    page = open_page("/retries?open=1")
    for _ in range(12):
        page.keyboard.press("ArrowRight")
    at_step(page, 20)
    for _ in range(5):
        page.keyboard.press("ArrowLeft")
    at_step(page, 12)


def test_each_key_is_one_step_when_every_step_is_asked_for(open_page) -> None:
    page = open_page("/retries?open=1")
    page.get_by_role("link", name="Every step").click()
    expect(page).to_have_url(re.compile("each=1"))
    for _ in range(12):
        page.keyboard.press("ArrowRight")
    at_step(page, 13)
    page.get_by_role("link", name="Only what matters").click()
    expect(page).not_to_have_url(re.compile("each=1"))
    at_step(page, 13)
    page.keyboard.press("ArrowRight")
    at_step(page, 14)
    page.keyboard.press("ArrowRight")
    page.keyboard.press("ArrowRight")
    at_step(page, 17)


def test_after_an_answer_that_failed_no_step_is_left_out_and_the_address_is_what_is_shown(open_page) -> None:
    page = open_page("/retries?step=3", errors=("500",))
    address = "**/retries?step=3&move=1"
    page.route(address, lambda route: route.fulfill(status=500, body="broken"))
    page.keyboard.press("ArrowRight")
    expect(page.locator("#status")).to_contain_text("The server had a problem")
    page.unroute(address)

    at_step(page, 3)
    assert page.url.endswith("/retries?step=3")
    page.keyboard.press("ArrowRight")
    at_step(page, 5)
    assert page.url.endswith("/retries?step=5")


def test_the_next_step_is_there_when_it_is_pressed_for_unless_it_tells_an_answer(open_page) -> None:
    question = contents.section("redelivery").predictions[0]
    page = open_page(f"/redelivery?each=1&step={question.asked_at - 2}")
    asked: list[str] = []
    page.on("request", lambda request: asked.append(request.url))
    with page.expect_request_finished(lambda request: f"step={question.asked_at - 1}&" in request.url):
        page.keyboard.press("ArrowRight")
    page.context.set_offline(True)
    page.keyboard.press("ArrowRight")

    expect(page.locator("#ask form")).to_be_visible()
    at_step(page, question.asked_at)
    assert 2 == len([url for url in asked if "&move=" in url])


@pytest.mark.parametrize("view", ["page", "present"])
def test_a_step_has_only_what_it_changes_styled_anew(open_page, browser, view) -> None:
    """One rule such as `.a:has(.b) > *` makes Chromium look at every element again, whatever has changed."""
    page = open_page(f"/outbox?step=20&each=1&view={view}")
    page.keyboard.press("ArrowRight")
    at_step(page, 21)
    browser.start_tracing(page=page, categories=["devtools.timeline"])
    page.keyboard.press("ArrowRight")
    at_step(page, 22)
    events = json.loads(browser.stop_tracing())["traceEvents"]
    styled = [one["args"].get("elementCount", 0) for one in events if one["name"] == "UpdateLayoutTree"]

    assert 0 < max(styled) < page.locator("#moment *").count(), styled


def test_a_crowd_comes_back_within_a_few_steps(open_page) -> None:
    page = open_page("/retries/crowd?jobs=400")
    expect(page.locator(".sentence")).to_contain_text("claims job-1 ")
    for lane in ("waiting", "leased"):  # where it was, and where it is
        expect(page.locator(f"#board [data-lane={lane}] .count")).to_be_in_viewport()
    at = step(page)
    page.keyboard.press("ArrowRight")
    expect(page.locator(".joined")).to_contain_text(re.compile(r"\d+ other steps\."))
    page.keyboard.press("ArrowLeft")
    at_step(page, at)
    for _ in range(12):
        page.keyboard.press("ArrowRight")

    expect(page.locator(".time")).to_have_text("t = 3s")


def test_a_changed_column_is_in_view(open_page) -> None:
    page = open_page("/outbox?step=24", viewport={"width": 1280, "height": 720})
    page.keyboard.press("ArrowRight")

    expect(page.locator("[data-table=outbox] td.altered").last).to_be_in_viewport(ratio=0.9)


@on_each_screen()
def test_who_has_asked_for_whole_runs_gets_them_where_nothing_is_asked(open_page, screen) -> None:
    page = open_page("/redelivery")
    screen.unfold(page)
    page.get_by_role("link", name="Show the whole run").click()
    expect(page).to_have_url(re.compile("future=1"))
    page.goto("/retries")
    screen.unfold(page)
    expect(page.get_by_role("link", name="Show the whole run")).to_be_visible()
    page.goto("/fan-out/old-update")
    screen.unfold(page)
    page.get_by_role("link", name="Only up to now").click()
    expect(page.get_by_role("link", name="Show the whole run")).to_be_visible()
    page.reload()
    screen.unfold(page)

    expect(page.get_by_role("link", name="Show the whole run")).to_be_visible()


def test_a_browser_that_keeps_nothing_steps_all_the_same(open_page) -> None:
    page = open_page("/healthz")
    page.add_init_script("""
        globalThis.refused = () => { throw new Error("refused"); };
        Storage.prototype.getItem = Storage.prototype.setItem = refused;
    """)
    page.goto("/retries")
    page.keyboard.press("ArrowRight")

    expect(page).to_have_url(re.compile(r"/retries\?step=2$"))


def test_keys_leave_a_field_that_is_typed_in_alone(open_page) -> None:
    page = open_page("/dead-letters")
    change_the_run(page)
    field = page.get_by_label("E-mail")
    field.fill("")
    field.press_sequentially("a p?k")

    at_step(page, 1)
    expect(field).to_have_value("a p?k")


def test_stepping_keeps_focus_and_scroll(open_page) -> None:
    page = open_page("/retries", viewport={"width": 900, "height": 500})
    page.evaluate("scrollTo(0, 150)")
    before = page.evaluate("scrollY")
    button = page.locator("#t-next")
    button.focus()
    page.keyboard.press("Enter")
    at_step(page, 2)
    page.keyboard.press("Enter")
    at_step(page, 3)

    expect(button).to_be_focused()
    assert abs(before - page.evaluate("scrollY")) <= 2  # browsers round


def test_scrubbing_shows_the_step_under_the_thumb(open_page) -> None:
    page = open_page("/retries")
    slider = page.locator("#step")
    slider.focus()
    slider.press("End")
    at_step(page, 28)
    slider.press("ArrowLeft")
    at_step(page, 27)
    expect(slider).to_be_focused()
    expect(slider).to_have_value("27")
    page.locator("#t-first").click()
    at_step(page, 1)
    expect(slider).to_have_value("1")


def test_address_is_the_moment(open_page) -> None:
    page = open_page("/retries?max_attempts=2&step=4&each=1")
    sentence = page.locator(".sentence").inner_text()
    page.get_by_role("link", name="Step", exact=True).click()
    at_step(page, 5)
    page.get_by_role("link", name="Back", exact=True).click()
    at_step(page, 4)
    again = open_page(page.url)

    assert sentence == again.locator(".sentence").inner_text()
    assert page.url.endswith("/retries?max_attempts=2&step=4&each=1")


def test_link_to_this_step_is_copied(open_page, server) -> None:
    page = open_page("/retries?step=7", permissions=["clipboard-read", "clipboard-write"])
    page.locator("#t-link").click()
    expect(page.locator("#status")).to_contain_text("copied")

    assert f"{server.url}/retries?step=7" == page.evaluate("navigator.clipboard.readText()")


def test_link_to_a_step_of_the_presenter_view_leads_to_the_page(open_page, server) -> None:
    page = open_page("/retries?step=7&view=present", permissions=["clipboard-read", "clipboard-write"])
    page.locator("#t-link").click()
    expect(page.locator("#status")).to_contain_text("copied")

    assert f"{server.url}/retries?step=7" == page.evaluate("navigator.clipboard.readText()")


def test_without_a_clipboard_the_link_is_selected_in_a_field(open_page, server) -> None:
    page = open_page("/retries?step=7&view=present")
    page.evaluate("Object.defineProperty(navigator, 'clipboard', { value: undefined })")
    page.locator("#t-link").focus()
    page.keyboard.press("Enter")
    field = page.get_by_role("textbox", name="Link to this step")

    expect(field).to_be_focused()
    assert f"{server.url}/retries?step=7" == page.evaluate("getSelection().toString()")
    page.keyboard.press("PageDown")
    page.keyboard.press("Escape")
    expect(field).to_be_hidden()
    expect(page.locator("#t-link")).to_be_focused()
    assert "view=present" in page.url
    at_step(page, 7)


def test_whoever_serves_for_others_gives_them_an_address_that_they_can_open(open_page, server) -> None:
    page = open_page("/retries?step=7", permissions=["clipboard-read", "clipboard-write"])
    page.evaluate("document.documentElement.dataset.origin = 'http://192.168.1.20:8000'")  # as with --host 0.0.0.0
    page.locator("#t-link").click()
    expect(page.locator("#status")).to_contain_text("copied")

    assert "http://192.168.1.20:8000/retries?step=7" == page.evaluate("navigator.clipboard.readText()")


CUT_ROWS = """() => {
  const cut = [];
  const rows = document.querySelectorAll("#log li, #effects li, .table tbody tr, .joined p");
  for (const row of rows) {
    const box = row.closest(".scroll, .panel, .narration").getBoundingClientRect();
    const above = row.closest(".scroll, .panel")?.querySelector(":scope > h2, thead");
    const { top, bottom } = row.getBoundingClientRect();
    const edges = [above?.getBoundingClientRect().bottom ?? box.top, box.bottom];
    if (edges.some((edge) => top < edge - 1 && bottom > edge + 1)) cut.push(row.textContent);
  }
  for (const row of document.querySelectorAll(".picture-row")) {
    const [bars, marks] = [...row.querySelectorAll(".bars, .marks")].map((one) => one.getBoundingClientRect().top);
    if (bars !== marks) cut.push(`marks of ${row.dataset.row}`);
  }
  return cut;
}"""


@pytest.mark.parametrize("path", ["/redelivery?step=13", "/redelivery?step=last", "/outbox?step=8", "/outbox?step=18"])
def test_no_row_is_cut_off_where_a_panel_has_more_than_it_can_show(open_page, path) -> None:
    page = open_page(path, viewport={"width": 1440, "height": 900})
    assert [] == page.evaluate(CUT_ROWS)

    if path.startswith("/redelivery"):
        expect(page.locator(".of-party .mark").last).to_be_in_viewport(ratio=1)


@pytest.mark.parametrize("slug", ["retries", "redelivery", "outbox"])
def test_nor_by_a_later_step_that_adds_no_row(open_page, slug) -> None:
    page = open_page(f"/{slug}?step=1&open=1", viewport={"width": 1440, "height": 900}, reduced_motion="reduce")
    cut = {}
    while page.get_attribute("#t-next", "aria-disabled") != "true":
        before = step(page)
        page.keyboard.press("ArrowRight")
        past_step(page, before + 1)
        cut[step(page)] = page.evaluate(CUT_ROWS)

    assert len(cut) > 5
    assert {} == {number: rows for number, rows in cut.items() if rows}


def test_mark_of_the_picture_leads_to_its_step(open_page) -> None:
    page = open_page("/retries?step=last")
    mark = page.locator(".mark.kind-retry").last
    number = mark.get_attribute("data-step")
    mark.locator("a").click()

    at_step(page, number or "")


def test_mark_of_the_picture_on_the_start_page_leads_to_its_step(open_page) -> None:
    page = open_page("/")
    mark = page.locator(".showcase .mark.kind-retry").last
    number = mark.get_attribute("data-step") or ""
    mark.locator("a").click()

    at_step(page, number)


def test_new_run_comes_into_view_with_the_focus(open_page) -> None:
    for path, key, number in (("/retries", "ArrowRight", 2), ("/job-queue?step=1", "ArrowLeft", 15)):
        page = open_page(path, viewport={"width": 1100, "height": 700})
        change_the_run(page)
        page.get_by_label("Max attempts").fill("2")
        page.get_by_role("button", name="Run with these").click()
        expect(page.locator(".changed")).to_contain_text("Max attempts 2")

        expect(page.locator("#transport")).to_be_focused()
        expect(page.locator("#transport")).to_be_in_viewport(ratio=1)
        expect(page.locator(".changed")).to_be_in_viewport(ratio=1)
        expect(page.locator("#status")).to_contain_text("The run has changed")
        page.keyboard.press(key)
        at_step(page, number)


def test_changed_run_replaces_the_old_one(open_page) -> None:
    page = open_page("/retries?step=9")
    change_the_run(page)
    page.get_by_label("Max attempts").fill("2")
    page.get_by_role("button", name="Run with these").click()
    page.locator(".all-steps summary").click()
    expect(page.locator(".all-steps")).to_contain_text("it goes to the dead letters")

    at_step(page, 1)
    assert page.url.endswith("/retries?max_attempts=2")
    page.go_back()
    page.locator(".all-steps summary").click()
    expect(page.locator(".all-steps")).to_contain_text("attempt 4")
    expect(page.locator(".all-steps")).not_to_contain_text("it goes to the dead letters")


def test_bad_value_is_said_beside_its_field(open_page) -> None:
    page = open_page("/retries", errors=("400",))
    change_the_run(page)
    page.get_by_label("Max attempts").fill("many")
    page.get_by_role("button", name="Run with these").click()

    expect(page.locator("#e-max_attempts")).to_contain_text("a whole number from 1 to 100")
    expect(page.get_by_label("Max attempts")).to_have_value("many")


def test_a_mistake_is_corrected_on_the_page_that_tells_it(open_page) -> None:
    page, asked = open_page("/retries", errors=("400",)), []
    page.on("request", lambda request: asked.append(request.url))
    change_the_run(page)
    field, run = page.get_by_label("Mail provider is back at"), page.get_by_role("button", name="Run with these")
    field.fill("5s")
    run.click()
    expect(page.get_by_role("heading", level=1)).to_have_text("This run cannot be made")
    expect(page).to_have_title("This run cannot be made · Queue Lab")
    bad = page.url
    assert 1 == asked.count(bad)
    field.fill("9000")
    run.click()
    expect(page.locator("h1")).to_have_text("Retries with backoff")

    expect(page.locator("#lab #moment")).to_be_visible()
    expect(page.locator(".problem, .problems")).to_have_count(0)
    assert page.url.endswith("9000")
    assert 1 == asked.count(bad)
    assert page.locator("#change").count() == 1
    page.go_back()
    expect(page.locator("h1")).to_have_text("This run cannot be made")
    page.go_back()
    expect(page.locator("h1")).to_have_text("Retries with backoff")


def test_play_goes_on_after_the_server_was_killed_and_started_again(open_page, server) -> None:
    page = open_page("/retries?pace=800&play=1&open=1&each=1", errors=("ERR_", "htmx:sse:error"))
    page.evaluate("""() => {
        window.seen = [];
        new MutationObserver(() => {
            const step = Number(document.querySelector("#transport").dataset.step);
            if (step !== seen.at(-1)) seen.push(step);
        }).observe(document.body, {subtree: true, childList: true, attributes: true});
    }""")
    past_step(page, 4)
    server.kill()
    cut_at = step(page)
    unreached = page.locator("#unreached")
    expect(unreached).to_have_text("The server does not answer. The run goes on by itself when it does.")
    expect(page.locator("#t-play")).to_have_text("Waiting")
    server.start()
    past_step(page, cut_at + 3)
    expect(unreached).to_be_empty()
    expect(page.locator("#t-play")).not_to_have_text("Waiting")

    seen = page.evaluate("seen")
    assert list(range(seen[0], seen[-1] + 1)) == seen  # nothing lost, nothing twice


def test_a_connection_that_dies_without_a_word_is_noticed_and_made_anew(open_page, server) -> None:
    page = open_page("/retries?pace=400&play=1&open=1&each=1", errors=("ERR_", "Failed to fetch", "htmx:sse:error"))
    past_step(page, 2)
    server.process.send_signal(signal.SIGSTOP)  # nothing is refused, and nothing is answered
    try:
        expect(page.locator("#unreached")).to_contain_text("goes on by itself")
    finally:
        server.process.send_signal(signal.SIGCONT)
    before = step(page)
    past_step(page, before + 2)

    expect(page.locator("#unreached")).to_be_empty()


def test_a_step_that_was_asked_for_in_vain_is_shown_when_the_server_is_back(open_page, server) -> None:
    page = open_page("/retries?step=4", errors=("ERR_", "Failed to fetch"))
    server.kill()
    page.keyboard.press("ArrowRight")
    expect(page.locator("#unreached")).to_have_text("The server does not answer. Your step is shown when it does.")
    server.start()

    at_step(page, 5)
    expect(page.locator("#unreached")).to_be_empty()


AWAY = ("ERR_", "Failed to fetch", "htmx:sse:error")


def test_an_answer_that_does_not_come_is_waited_for_aloud(open_page) -> None:
    page = open_page("/outbox?step=2")
    held: list[Route] = []
    page.route("**/outbox?*", held.append, times=1)
    page.locator("#t-last").click()  # the key would scroll, and the text then ask for more than one step
    expect(page.locator("#unreached")).to_contain_text("no answer yet")
    held.pop().continue_()

    expect(page.locator("#transport")).not_to_have_attribute("data-step", "2")
    expect(page.locator("#unreached")).to_be_empty()


@pytest.mark.parametrize("how", ["killed", "stopped"])
def test_all_steps_that_are_pressed_while_the_server_is_away_count(open_page, server, how) -> None:
    page = open_page("/retries?step=4", errors=AWAY)
    server.kill() if how == "killed" else server.process.send_signal(signal.SIGSTOP)
    for _ in range(3):
        page.keyboard.press("ArrowRight")
        page.wait_for_timeout(300)
    server.start() if how == "killed" else server.process.send_signal(signal.SIGCONT)

    at_step(page, 9)
    expect(page.locator("#unreached")).to_be_empty()


@pytest.mark.parametrize("how", ["killed", "stopped"])
def test_a_pause_while_the_server_is_away_is_a_pause(open_page, server, how) -> None:
    page = open_page("/retries?pace=600&play=1&open=1&each=1", errors=AWAY)
    past_step(page, 3)
    server.kill() if how == "killed" else server.process.send_signal(signal.SIGSTOP)
    unreached = page.locator("#unreached")
    expect(unreached).to_contain_text("goes on by itself")
    page.keyboard.press("k")
    if how == "killed":
        expect(unreached).to_have_text("The server does not answer. Your step is shown when it does.")
        expect(page.locator("#t-play")).to_have_text("Play")
    before = step(page)
    server.start() if how == "killed" else server.process.send_signal(signal.SIGCONT)
    expect(unreached).to_be_empty()

    paused(page)
    at_step(page, before)


def test_a_run_without_pauses_leaves_the_browser_time_for_its_user(open_page) -> None:
    page = open_page("/retries/crowd?jobs=80&pace=0&step=1")
    page.route(re.compile("/stream"), lambda route: route.continue_(url=route.request.url.replace("pace=40", "pace=0")))
    page.evaluate("""() => {
        window.shown = []; // the step of each frame
        const frame = () => {
            shown.push(Number(document.querySelector("#transport").dataset.step));
            requestAnimationFrame(frame);
        };
        frame();
    }""")
    page.get_by_role("link", name="Play", exact=True).click()
    past_step(page, 5)
    page.get_by_role("link", name="Pause", exact=True).click()
    paused(page)

    assert step(page) < int(page.locator("#transport").get_attribute("data-total") or 0)
    shown = list(dict.fromkeys(page.evaluate("shown")))
    assert list(range(1, shown[-1] + 1)) == shown  # each step is painted


def test_the_title_says_the_step_that_is_shown(open_page) -> None:
    page = open_page(f"/redelivery?{SPEED}&play=1&open=1")
    expect(page.locator(".tape")).to_have_count(0)
    last = page.locator("#transport").get_attribute("data-total")
    expect(page).to_have_title(f"{page.locator('h1').inner_text()}, step {last} · Queue Lab")
    page.locator("#t-first").click()
    expect(page).to_have_title(f"{page.locator('h1').inner_text()} · Queue Lab")


@pytest.mark.parametrize(("control", "view"), [("#step", "page"), ("#pace", "page"), ("#pace", "present")])
def test_a_clicker_steps_on_though_the_slider_or_the_speed_has_the_focus(open_page, control, view) -> None:
    page = open_page(f"/retries?step=5&view={view}")
    page.locator(control).focus()
    page.keyboard.press("ArrowUp")  # what the control itself is for
    before, pace, told = (6, "800", "step=6") if control == "#step" else (5, "1600", "pace=1600")
    page.wait_for_url(re.compile(told))
    at_step(page, before)
    for number, key in ((7, "PageDown"), (9, "PageDown"), (7, "PageUp")):
        page.keyboard.press(key)
        at_step(page, number)

    assert pace == page.locator("#pace").input_value()


def test_a_speed_that_was_just_chosen_is_kept_by_the_next_step(open_page) -> None:
    page = open_page("/retries?step=5")
    page.locator("#pace").select_option("1600")
    page.keyboard.press("ArrowRight")
    at_step(page, 7)

    expect(page.locator("#pace")).to_have_value("1600")
    expect(page).to_have_url(re.compile("pace=1600"))


@on_each_screen()
def test_in_the_presenter_view_a_clicker_steps_whatever_has_the_focus(open_page) -> None:
    page = open_page("/job-queue?view=present&step=2")
    controls = page.locator(":is(a, button, input, select, summary):visible")
    kinds = controls.evaluate_all("all => all.map(({ localName, type }) => [localName, type].join())")
    assert len(set(kinds)) >= 3
    for kind in set(kinds):
        controls.nth(kinds.index(kind)).focus()
        page.keyboard.press("PageDown")
        at_step(page, 3)
        page.keyboard.press("PageUp")
        at_step(page, 2)


def test_first_connection_that_fails_is_tried_again(open_page) -> None:
    page = open_page(f"/redelivery?{SPEED}", errors=("ERR_", "Failed to fetch"))
    refused = []

    def refuse_once(route) -> None:
        if refused:
            route.continue_()
        else:
            refused.append(route.request.url)
            route.abort()

    page.route(re.compile("/stream"), refuse_once)
    page.get_by_role("link", name="Play", exact=True).click()

    past_step(page, 4)
    assert len(refused) == 1


# Steps through a run by the events of its stream, and looks after each step, up to `count` of them, or `only` at some.
# What moves, lies outside of its room, is cut where it must not be, or is not where the eye looks for it, is told.
# Where the panels may `scroll` as one, their room goes on below the window.
LOOK = """async ({ count = 1, only = [transport.dataset.step], scroll = false }) => {
  const told = new Set(), places = {};
  const inside = (one, box) => one.top >= box.top - 2 && one.bottom <= box.bottom + 2 && one.left >= box.left - 2;
  const look = (step) => {
    const stage = lab.getBoundingClientRect();
    if (!inside(stage, { top: 0, bottom: innerHeight, left: 0 })) told.add("the stage is not in the window");
    const panels = moment.querySelector(".panels"), below = scroll ? panels.scrollHeight - panels.clientHeight : 0;
    stage.height += below;
    for (const part of moment.querySelectorAll(".panel, .narration, .source, #transport .button")) {
      const rect = part.getBoundingClientRect();
      const name = part.id || part.getAttribute("aria-labelledby") || part.className;
      if (!rect.width) continue;
      if (!inside(rect, stage)) told.add(`${name} is not in the stage`);
      if (part.matches(".source, .present .effects")) continue;
      (places[name] ??= []).push([rect.left - stage.left, rect.top - stage.top]);
    }
    const eye = [".line.acts", ".job.touched",
                 "tr.touched", "#log .current", "#effects li:last-child", ".sentence"];
    for (const one of moment.querySelectorAll(eye)) {
      if (!one.getClientRects().length) continue;
      const box = one.closest(".scroll, .source, .panel, .narration").getBoundingClientRect();
      const rect = one.getBoundingClientRect();
      const seen = Math.min(rect.bottom, box.bottom, innerHeight + below) - Math.max(rect.top, box.top);
      if (seen < Math.min(14, rect.height * 0.8)) told.add(`step ${step}: ${one.className || one.id} is out of sight`);
    }
    if (document.documentElement.scrollWidth > innerWidth) told.add("wider than the window");
    if (!document.body.matches(".present")) return lookBeside(step);
    // There nobody scrolls: what a panel shows it shows whole, and never without what the step is about.
    for (const box of moment.querySelectorAll(".narration, .panel, .scroll, .picture-scroll, .lines")) {
      const cut = box.scrollHeight > box.clientHeight + 1 || box.scrollWidth > box.clientWidth + 1;
      if (cut && box.clientWidth) told.add(`step ${step}: ${box.id || box.className} is cut`);
    }
    const letters = parseFloat(getComputedStyle(moment.querySelector(".sentence")).fontSize);
    if (letters < 0.0219 * innerHeight) told.add(`step ${step}: the sentence is too small`);
    const changed = innerWidth >= 1024 && moment.querySelector(".changed span");
    if (changed && changed.scrollHeight > changed.clientHeight + 3) told.add("what is changed is cut");
    for (const name of moment.querySelectorAll(".picture-row:not(.left-out) bdi")) {
      if (name.offsetWidth > name.parentElement.clientWidth) told.add(`${name.textContent} is no whole name`);
    }
    const acts = ":is(.touched, .altered, .current, [data-touched], #effects:has([data-hidden='0']) li)";
    for (const one of moment.querySelectorAll(`.left-out${acts}`)) {
      told.add(`step ${step}: ${one.className} of ${one.closest(".panel").id} is left out`);
    }
  };
  const lookAtStrip = (step) => {
    const box = moment.querySelector(".picture-scroll"), spared = box.querySelectorAll(".picture-row.unseen").length;
    const room = box.getBoundingClientRect().toJSON();
    room.top = box.querySelector(".axis-labels").getBoundingClientRect().bottom;
    for (const row of box.querySelectorAll(".picture-row:not(.unseen)")) {
      if (!inside(row.getBoundingClientRect(), room)) told.add(`step ${step}: ${row.dataset.row} is cut in the strip`);
    }
    if (box.querySelector("[data-touched]") && !box.querySelector("[data-touched]:not(.unseen)")) {
      told.add(`step ${step}: nothing of it is in the strip`);
    }
    if (spared !== parseInt(box.dataset.spared || 0)) told.add(`step ${step}: rows are not counted in the strip`);
  };
  const lookBeside = (step) => {
    if (innerWidth < 1024) return moment.querySelector(".drive") || lookAtStrip(step);
    for (const count of moment.querySelectorAll(".many:not(.several) .count")) {
      const rect = count.getBoundingClientRect(), end = count.parentElement.getBoundingClientRect().right;
      if (!inside(rect, board.getBoundingClientRect()) || rect.right > end + 1) told.add("a lane's count is not seen");
    }
    const whole = moment.querySelectorAll(".job").length > 2 ? [] : moment.querySelectorAll(".lane");
    // A run of many jobs has more rows than room: those in which something happens are seen.
    const many = moment.querySelectorAll(".of-job").length > 8;
    const rows = moment.querySelectorAll(many ? ".picture-row[data-touched]" : ".picture-row");
    for (const one of [...whole, ...rows, ...moment.querySelectorAll(".now:not(.kind-print) .sentence, .actor")]) {
      const box = one.closest(".picture-scroll, .panel, .narration, .now").getBoundingClientRect();
      const rect = one.getBoundingClientRect();
      if (rect.height && !inside(rect, box)) told.add(`step ${step}: ${one.className} is cut`);
    }
    for (const until of moment.querySelectorAll(".until")) {
      const [end, edge] = [until, until.closest(".job")].map((one) => one.getBoundingClientRect().right);
      if (end > edge) told.add(`step ${step}: "${until.textContent}" is cut`);
    }
  };
  const begun = async (step) => {
    const address = new URL(run.dataset.stream, location.href);
    const wanted = { still: 1, each: 1, from: 0, step }; // from 0 the first one has all panels
    if (count === 1) wanted.to = step;
    for (const [name, value] of Object.entries(wanted)) address.searchParams.set(name, value);
    const reader = (await fetch(address)).body.pipeThrough(new TextDecoderStream()).getReader();
    const parts = [""];
    while (parts.length <= count + 1) {
      const { done, value } = await reader.read();
      if (done) break;
      parts.push(...(parts.pop() + value).split("\\n\\n"));
    }
    reader.cancel();
    return parts.slice(0, count + 1).filter((one) => one.startsWith("id: ")); // the first one only opens the stream
  };
  if (!window.events) {
    window.events = [];
    for (const step of only) events.push(...await begun(step));
  }
  await new Promise(requestAnimationFrame); // the window may have another size than just now
  look(transport.dataset.step);
  for (const event of events) {
    const text = event.match(/(?<=^data: ).*/gm).join("\\n");
    await htmx.swap({ sourceElement: run, target: moment, text, swap: "outerMorph swapEmpty:false" });
    look(transport.dataset.step);
  }
  for (const [name, them] of Object.entries(places)) {
    const spread = (at) => Math.max(...them.map((one) => one[at])) - Math.min(...them.map((one) => one[at]));
    if (spread(0) > 2 || spread(1) > 2) told.add(`${name} moves`);
  }
  return [events.length, [...told]];
}"""
# Of the presenter view's windows the shape counts most: its type grows with them.
PRESENTED = ((1280, 720), (1024, 768), (1280, 587))
ALSO_PRESENTED = ((1920, 1080), (1920, 947), (1024, 635))
UPRIGHT = ((768, 1024), (390, 844))


@pytest.mark.parametrize("slug", [section.slug for section in contents.sections()])
def test_nothing_moves_or_is_cut_while_one_steps(open_page, slug) -> None:
    page = open_page("/", reduced_motion="reduce")  # a job on its way to its lane is nowhere yet
    for view, sizes in (("page", ((1440, 900), (1280, 720))), ("present", PRESENTED)):
        page.goto(f"/{slug}?step=1&view={view}")
        for width, height in sizes:
            page.set_viewport_size({"width": width, "height": height})

            steps, told = page.evaluate(LOOK, {"count": 60})
            assert (steps > 5, told) == (True, []), (slug, view, width, height)
        for width, height in UPRIGHT if view == "page" else ():  # where panels scroll
            page.set_viewport_size({"width": width, "height": height})
            _, told = page.evaluate(LOOK, {"count": 60})
            assert [] == [one for one in told if one.endswith(("moves", "strip"))], (slug, width)


@pytest.mark.parametrize(
    "slug",
    [
        pytest.param(one.slug, marks=() if one.slug in ("outbox", "fan-out") else pytest.mark.thorough)
        for one in contents.sections()
    ],
)
def test_nor_in_an_upright_presenter_view(open_page, slug) -> None:
    page = open_page(f"/{slug}?step=1&view=present", reduced_motion="reduce")
    told = {}
    for width, height in UPRIGHT:
        page.set_viewport_size({"width": width, "height": height})
        steps, told[width] = page.evaluate(LOOK, {"count": 200, "scroll": width < 768})
        assert steps > 5

    assert {} == {width: faults[:4] for width, faults in told.items() if faults}


def test_the_whole_stage_has_the_rows_for_which_the_strip_has_no_room(open_page) -> None:
    page = open_page("/fan-out?step=last", viewport={"width": 390, "height": 844})
    spared = page.locator(".picture-row.unseen")
    expect(spared.first).to_be_attached()
    expect(page.locator(".of-party.unseen")).to_have_count(0)
    page.get_by_label("Whole stage").check()
    expect(spared).to_have_count(0)
    page.get_by_label("Whole stage").uncheck()
    expect(spared.first).to_be_attached()
    page.set_viewport_size({"width": 1440, "height": 900})
    expect(spared).to_have_count(0)


@pytest.mark.parametrize("width", [360, 390])
def test_the_strip_keeps_both_workers_of_a_redelivery_and_says_what_it_leaves_out(open_page, width) -> None:
    page = open_page("/redelivery?step=11", viewport={"width": width, "height": 800})
    expect(page.locator(".picture-row:not(.unseen) bdi")).to_contain_text(["worker A", "worker B", "Ada"])
    assert " row" in page.locator(".picture-scroll").evaluate("one => getComputedStyle(one, '::before').content")

    page.set_viewport_size({"width": 800, "height": width})
    assert page.locator("#lab").bounding_box()["height"] < 0.55 * width


@pytest.mark.parametrize(("query", "said"), [("step=3", "none"), ("max_attempts=3", '"Changed run"')])
def test_the_strip_says_that_a_run_is_changed(open_page, query, said) -> None:
    page = open_page(f"/retries?{query}", viewport={"width": 390, "height": 844})

    assert said == page.locator("#picture").evaluate("one => getComputedStyle(one, '::before').content")


def test_of_a_crowd_the_strip_shows_the_lanes_that_have_jobs(open_page) -> None:
    page = open_page("/retries/crowd?jobs=200&step=last", viewport={"width": 390, "height": 844})
    expect(page.locator(".picture-row:not(.unseen) .name")).to_contain_text(["attempts", "dead 200"])


def test_of_the_actors_the_strip_keeps_the_one_who_acted_last(open_page) -> None:
    page = open_page("/redelivery?step=last", viewport={"width": 390, "height": 700})

    expect(page.locator("#picture .of-actor:not(.unseen)")).to_have_attribute("data-row", "worker B")


def linked_runs() -> list[str]:
    """The default run of each section, and all that a text links to, each at its first step."""
    runs = {f"/{section.slug}": {"step=1"} for section in contents.sections()}
    for chapter in (*contents.chapters(), *contents.sections()):
        for path, query in re.findall(r"\]\(([\w/-]*)\?([^)#]*)", chapter.text):
            asked = [one for one in query.split("&") if not one.startswith(("step=", "view=", "play="))]
            runs.get(path or f"/{chapter.slug}", set()).add("&".join([*sorted(asked), "step=1"]))
    return sorted(f"{path}?{query}" for path, queries in runs.items() for query in queries)


ONCE_CUT = (
    "/fan-out?failing=warehouse&failures=1&orders=3&warehouse_ms=5000&step=1",
    "/idempotent-consumer?primary_key=no&step=1",
)


@pytest.mark.parametrize(
    "run", [*ONCE_CUT, *(pytest.param(run, marks=pytest.mark.thorough) for run in linked_runs() if run not in ONCE_CUT)]
)
def test_nor_in_the_presenter_view_of_the_runs_that_pages_link_to(open_page, pytestconfig, tmp_path, run) -> None:
    """At every step; of a crowd's thousands, at each that does not look like an earlier one with other digits."""
    page = open_page("/healthz", reduced_motion="reduce")
    page.goto(run, timeout=120_000)
    steps = int(page.locator("#transport").get_attribute("data-total"))
    page.goto(f"{run}&view=present")
    which, told = {"count": steps + 1}, {}
    if steps > 1500:
        client = create_app({"DATABASE": tmp_path}).test_client()
        with client.get(f"{run.replace('?', '/stream?')}&view=present&still=1&each=1&from=0") as stream:
            shapes = dict(new_shapes(stream.response))
        assert steps == len(shapes)
        which = {"only": [step for step, is_new in shapes.items() if is_new]}
        steps = len(which["only"])
    for width, height in PRESENTED + ALSO_PRESENTED * pytestconfig.getoption("thorough"):
        page.set_viewport_size({"width": width, "height": height})
        seen, told[width, height] = page.evaluate(LOOK, which)
        assert seen >= steps

    assert {} == {size: faults[:4] for size, faults in told.items() if faults}


def test_rows_that_change_together_have_room_in_a_low_window_and_are_counted_in_a_lower_one(open_page) -> None:
    page = open_page("/outbox?rows=150&step=608&each=1&view=present", viewport={"width": 1280, "height": 587})
    assert [1, []] == page.evaluate(LOOK, {})

    for _ in range(2):
        page.keyboard.press("+")
    page.set_viewport_size({"width": 1280, "height": 540})

    expect(page.locator("#tables tr.touched").first).to_be_hidden()
    expect(page.locator("#tables .altered").last).to_be_in_viewport(ratio=0.99)
    expect(page.locator("#tables [data-hidden]")).to_have_text(
        f"{150 - page.locator('tr.touched:visible').count()} more"
    )


def test_a_step_has_a_new_shape_by_longer_numbers_other_words_or_another_neighbour_in_its_room() -> None:
    steps = [
        ("printed", "job-1", True),
        ("printed", "job-2", False),
        ("printed", "job-10", True),
        ("effects", "sent", True),
        ("printed", "job-3", True),
        ("printed", "job-11", False),
        ("transport", "Pause", False),
    ]
    events = (as_event(nth, PARTIAL.format(panel, text)) for nth, (panel, text, _) in enumerate(steps))

    assert [is_new for *_, is_new in steps] == [is_new for _, is_new in new_shapes(events)]


@pytest.mark.parametrize(
    "moment", ["/retries/crowd?step=last", "/retries?receipts=50&step=784", "/outbox?rows=150&step=1048"]
)
def test_six_effects_and_all_that_a_step_prints_have_room_in_the_smallest_window(open_page, moment) -> None:
    page = open_page(f"{moment}&view=present", viewport={"width": 1024, "height": 768})

    assert 5 <= page.locator("#effects li, #log .current").count()
    expect(page.locator("#effects .left-out, #log .current.left-out")).to_have_count(0)


@pytest.mark.parametrize(
    ("path", "panel", "row", "all_rows"),
    [
        ("/retries?receipts=50&step=last", "#effects", "#effects li", 50),
        ("/fan-out?step=last", "#picture", ".picture-row", 10),
        ("/outbox?rows=20&step=last", "#tables", "tbody tr", 20),
    ],
)
def test_presenter_view_counts_what_it_leaves_out(open_page, path, panel, row, all_rows) -> None:
    page = open_page(f"{path}&view=present", viewport={"width": 1024, "height": 768})
    shown = page.locator(f"{row}:not(.left-out)").count()
    left_out = int(page.locator(f"{panel} .more span").first.inner_text())

    assert 0 < shown < all_rows == shown + left_out


def test_presenter_view_is_big_and_steps_by_clicker(open_page) -> None:
    page = open_page("/retries?step=13&view=present", viewport={"width": 1920, "height": 1080})
    assert page.evaluate("parseFloat(getComputedStyle(document.querySelector('.sentence')).fontSize)") >= 36
    page.keyboard.press("PageDown")
    at_step(page, 14)
    assert "view=present" in page.url
    page.keyboard.press("p")
    expect(page.locator("body")).not_to_have_class(re.compile("present"))
    at_step(page, 14)


SIZES = """() => Object.fromEntries(
  [".sentence", ".lane h3", ".job", ".source", "#log li", ".panel td", ".panel h2", ".legend", ".axis-labels text",
   ".what"].map((one) => [one, parseFloat(getComputedStyle(document.querySelector("#moment " + one)).fontSize)])
)"""


@pytest.mark.parametrize("height", [720, 800])
def test_presenter_view_is_nowhere_smaller_than_the_page(open_page, height) -> None:
    address = "/outbox?step=30"
    page = open_page(address, viewport={"width": 1280, "height": height})
    before = page.evaluate(SIZES)
    page.goto(f"{address}&view=present")
    after = page.evaluate(SIZES)

    assert {} == {name: size for name, size in after.items() if size < before[name]}
    assert min(after[".sentence"], after[".job"], after[".source"], after["#log li"]) >= 0.022 * height


CUT = """async () => {
  const cut = [], last = Number(transport.dataset.total);
  for (let step = 1; step <= last; step++) {
    const text = await (await fetch(`${location.pathname}?view=present&step=${step}`)).text();
    moment.replaceWith(new DOMParser().parseFromString(text, "text/html").querySelector("#moment"));
    for (const until of moment.querySelectorAll(".job .until")) {
      const [inner, card] = [until, until.closest(".job")].map(one => one.getBoundingClientRect());
      const whole = until.scrollWidth <= until.clientWidth && inner.right <= card.right && inner.bottom <= card.bottom;
      if (!whole) cut.push([step, until.textContent]);
    }
  }
  return cut;
}"""


@pytest.mark.parametrize("slug", ["redelivery", "retries", "fan-out", "outbox"])
def test_presenter_view_never_cuts_who_holds_a_lease_and_until_when(open_page, slug) -> None:
    page = open_page(f"/{slug}?view=present&step=last", viewport={"width": 1280, "height": 720})

    assert page.evaluate(CUT) == []


def test_space_steps_after_a_click_and_keys_work_after_scrubbing(open_page) -> None:
    page = open_page("/retries", viewport={"width": 1280, "height": 500})
    page.locator("#t-next").click()
    at_step(page, 2)
    page.keyboard.press("Space")
    at_step(page, 3)
    assert page.evaluate("scrollY") == 0
    page.locator("#step").press("End")
    at_step(page, 28)
    page.keyboard.press("k")
    past_step(page, 1)
    expect(page.locator("#t-play")).to_have_text("Pause")


def test_phone_can_step_and_play(open_page) -> None:
    page = open_page(f"/redelivery?{SPEED}&open=1", viewport={"width": 390, "height": 844}, has_touch=True)
    page.locator("#t-next").tap()
    at_step(page, 2)
    page.locator("#t-play").tap()
    at_step(page, page.locator("#transport").get_attribute("data-total"))
    page.locator(".whole").tap()
    page.locator("#t-view").tap()
    expect(page.locator("body")).to_have_class(re.compile("present"))


@pytest.mark.parametrize(
    ("path", "change", "number"),
    [
        (
            "/idempotent-consumer",
            "document.querySelector('[name=crash]').value = 'between', parameters.requestSubmit()",
            2,
        ),
        ("/outbox", "document.querySelector('.words a[href*=\"refused=parked&step=46\"]').click()", 47),
    ],
)
def test_who_steps_while_another_run_is_on_its_way_steps_in_that_run(open_page, path, change, number) -> None:
    page = open_page(path)
    asked = []

    def late(route) -> None:
        asked.append(route.request.url)
        if len(asked) < 3:  # what is fetched ahead need not wait
            page.wait_for_timeout(150)
        route.continue_()

    page.route(re.compile("crash=between|refused=parked"), late)
    page.evaluate(change)
    page.keyboard.press("ArrowRight")

    at_step(page, number)
    expect(page.locator(".changed")).to_be_visible()
    assert re.search("crash=between|refused=parked", page.url) and len(asked) >= 2


def test_held_key_never_leaves_the_page(open_page) -> None:
    page = open_page("/retries")
    page.evaluate("window.same = true")
    for _ in range(6):
        for _ in range(8):
            page.keyboard.press("ArrowRight")
        for _ in range(8):
            page.keyboard.press("ArrowLeft")
        page.wait_for_timeout(30)
    page.locator("#t-last").click()
    at_step(page, 28)

    assert page.evaluate("window.same")
