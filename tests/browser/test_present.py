"""The presenter view, as somebody with a clicker uses it."""

import re

import pytest
from playwright.sync_api import Page, expect
from screens import CALM, KEYBOARD, NO_SCRIPT, WAYS, on_each_screen

from lessons import quiz


def at_step(page: Page, number: int) -> None:
    expect(page.locator("#transport")).to_have_attribute("data-step", str(number))


# Of a run with more than a window has room for: what is cut, what is too small for the last row, what was left out
# though the step is about it, and times on the axis that touch.
WRONG = """async () => {
  await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));  // a new size is fitted then
  const boxes = [...moment.querySelectorAll(".narration, .panel, .scroll, .picture-scroll, .lines")];
  const letters = (one) => parseFloat(getComputedStyle(one).fontSize) * one.currentCSSZoom;
  const told = ".sentence, .job, .line, td, #log li, #effects li, h2 code, .picture-row .name, .nth, .drawn .times";
  const shown = [...moment.querySelectorAll(told)];
  const edge = (one) => one.getBoundingClientRect();
  const drawing = edge(picture.querySelector(".picture-scroll"));
  return [
    ...moment.querySelectorAll(".left-out:is(.altered, .latest)"),
    ...(log.querySelectorAll(".current").length > 3 ? [] : log.querySelectorAll(".current.left-out")),
    ...boxes.filter((one) => one.clientWidth)
      .filter((one) => one.scrollHeight > one.clientHeight + 1 || one.scrollWidth > one.clientWidth + 1),
    ...shown.filter((one) => one.getClientRects().length && letters(one) < 0.0219 * innerHeight),
    ...[...picture.querySelectorAll("text")].filter((one) => edge(one).right > drawing.right + 1),
    ...[...picture.querySelectorAll(".axis-labels text + text")]
      .filter((one) => edge(one).left < edge(one.previousElementSibling).right + 1),
  ].map((one) => one.id || one.getAttribute("class") || one.textContent);
}"""


@pytest.mark.parametrize(
    "run",
    [
        "/retries?receipts=50&step=672",
        "/retries/crowd?step=last",
        "/outbox?rows=150&step=last",
        "/fan-out?orders=3&warehouse_ms=20000&step=last",
        "/fan-out?publish_when_done=yes&step=32",
        "/outbox?step=30",
        "/outbox?step=34",
        "/retries?receipts=50&step=112",
        "/redelivery/short-lease?visibility_ms=360000&work_ms=784000&workers=4&step=last",
    ],
)
def test_a_large_run_is_shown_in_whole_things_for_the_last_row(open_page, run) -> None:
    page = open_page(f"{run}&view=present")
    for width, height in ((2560, 1440), (1024, 768), (1024, 635), (1280, 587), (768, 1024), (390, 844)):
        page.set_viewport_size({"width": width, "height": height})
        assert page.evaluate(WRONG) == [], (width, height)
    for panel in page.locator(".table:has(th.left-out)").all():
        left_out = panel.locator("th.left-out").count()
        expect(panel.locator("[data-columns]")).to_have_text(f"columns not shown: {left_out}")


def test_a_printed_line_is_large_enough_as_a_sentence_after_a_longer_one_has_made_them_smaller(open_page) -> None:
    page = open_page("/redelivery?view=present&step=8", viewport={"width": 1024, "height": 768})
    for step in (10, 11, 12):
        page.keyboard.press("PageDown")
        at_step(page, step)

    expect(page.locator(".kind-print .sentence")).to_be_visible()
    assert [] == page.evaluate(WRONG)


@on_each_screen()
def test_the_browsers_own_zoom_enlarges(open_page, screen) -> None:
    letters = []
    for zoom in (1, 1.1, 1.25):
        window = {side: round(length / zoom) for side, length in screen.window.items()}
        page = open_page("/redelivery?step=13&view=present", viewport=window, device_scale_factor=zoom)
        size = "parseFloat(getComputedStyle(document.querySelector('#now .sentence')).fontSize)"
        letters.append(page.evaluate(size) * zoom)

    assert letters[0] * 1.02 < letters[1] < letters[2] / 1.02


@on_each_screen(CALM)
def test_the_buttons_come_with_the_mouse_and_go_when_it_rests(open_page, screen) -> None:
    page = open_page("/retries?step=3&view=present")
    assert screen.window["height"] == page.evaluate("document.documentElement.scrollHeight"), "the window scrolls"
    buttons = page.locator("#transport")
    expect(buttons).to_have_css("opacity", "0")
    page.mouse.move(300, 300)
    expect(buttons).to_have_css("opacity", "1")
    page.locator("#t-next").click()
    at_step(page, 5)
    page.mouse.move(300, 300)
    expect(buttons).to_have_css("opacity", "0")
    for is_full in ("true", "false"):
        page.locator("#t-full").click()
        page.wait_for_function(f"() => !!document.fullscreenElement === {is_full}")


@pytest.mark.parametrize(
    ("run", "button", "bar"),
    [("/redelivery?step=2", "#t-full", "#transport"), ("/job-queue?ops=enqueue&step=1", "#d-undo", "#drive")],
)
def test_a_button_that_was_clicked_does_not_come_back_with_the_clicker(open_page, run, button, bar) -> None:
    page = open_page(f"{run}&view=present")
    page.mouse.move(300, 300)
    page.locator(button).click()
    page.keyboard.press("z")

    expect(page.locator(bar)).to_have_css("opacity", "0")
    page.locator(f"{bar} a").first.focus()
    page.keyboard.press("Tab")
    page.keyboard.press("z")
    expect(page.locator(f"{bar} :focus")).to_have_count(1)
    expect(page.locator(bar)).to_have_css("opacity", "1")


def test_a_menu_that_was_clicked_keeps_its_arrows(open_page) -> None:
    page = open_page("/job-queue?ops=enqueue&view=present")
    page.mouse.click(300, 60)
    page.locator("#m-producer").focus()
    page.keyboard.press("ArrowDown")

    expect(page.locator("#m-producer")).to_be_focused()


def test_escape_leaves_only_when_it_is_pressed_twice_in_a_row(open_page) -> None:
    page = open_page("/redelivery?step=2&view=present")
    page.locator("#t-view").evaluate("""one => {
      performance.now = () => 0; // however slow the machine is, the next press comes in time
      window.left = 0;
      one.addEventListener("click", (event) => (event.preventDefault(), left++)); // another page would forget it
    }""")
    for key in ("Escape", "PageDown"):
        page.keyboard.press(key)
    page.keyboard.press("Escape")
    page.mouse.click(300, 60)
    for _ in range(3):  # held
        page.keyboard.down("Escape")
    page.keyboard.up("Escape")

    at_step(page, 3)
    assert 0 == page.evaluate("left")
    page.keyboard.press("Escape")
    assert 1 == page.evaluate("left")


@pytest.mark.parametrize(("play", "keys"), [("&play=1", "b"), ("&play=1", "kb"), ("", "kb")])
def test_a_play_waits_behind_the_black_screen(open_page, play, keys) -> None:
    page = open_page(f"/retries?receipts=50&step=3&view=present&pace=2000{play}")
    page.evaluate(
        """keys => new Promise((paused) => {
          document.addEventListener("htmx:finally:swap", () => document.querySelector(".tape") || paused());
          for (const key of keys) document.body.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
        })""",
        keys,
    )

    expect(page.locator("#t-play")).to_contain_text("Play")
    expect(page.locator(".tape")).to_have_count(0)


@pytest.mark.parametrize(("width", "height"), [(1920, 1080), (1024, 768), (1280, 587), (390, 844)])
def test_the_list_of_keys_opens_at_its_beginning_and_is_whole_on_a_projector(open_page, width, height) -> None:
    page = open_page("/redelivery?view=present", viewport={"width": width, "height": height})
    page.keyboard.press("?")

    expect(page.locator("#h-keys")).to_be_in_viewport(ratio=1)
    assert width < height or page.locator("#keys").evaluate("one => one.scrollHeight <= one.clientHeight")


def test_what_is_changed_is_said_in_whole_things_and_the_rest_is_counted(open_page) -> None:
    run = "/retries?view=present&max_attempts=3&base_ms=2000&jitter=full"
    page = open_page(run, viewport={"width": 1024, "height": 768})
    changed = page.locator(".changed > span")
    is_whole = "one => one.scrollHeight <= one.clientHeight + 3 && one.scrollWidth <= one.clientWidth"

    expect(changed).to_have_text(re.compile("Jitter Full: all random$"))
    assert changed.evaluate(is_whole)
    page.goto(f"{run}&queue=hardened&receipts=2&cap_ms=9000")
    expect(changed.locator(".rest")).to_have_text(f"; {6 - changed.locator('.one:visible').count()} more")
    assert changed.evaluate(is_whole)
    page.set_viewport_size({"width": 2560, "height": 720})
    expect(changed.locator(".one:visible")).to_have_count(6)
    expect(changed.locator(".rest")).to_be_empty()


@on_each_screen(CALM)
def test_each_key_does_what_it_says_whatever_has_the_focus(open_page, screen) -> None:
    page = open_page("/retries?view=present&step=3", errors=("404",))  # a step that there is not may be asked for
    press, root, curtain = page.keyboard.press, page.locator("html"), page.locator("#curtain")
    page.locator("#t-each" if screen.narrow else "#pace").focus()  # there the speed has no room
    for key, step in (("ArrowRight", 5), ("PageDown", 7), ("ArrowLeft", 5), ("PageUp", 3)):
        press(key)
        at_step(page, step)
    for key, colour in ((".", "black"), ("b", "black"), ("w", "white")):
        press(key)
        expect(curtain).to_have_class(colour)
        press("PageDown")  # only wakes
        expect(curtain).to_be_hidden()
        at_step(page, 3)
    press("1")
    expect(page.locator("#status")).to_contain_text("Step 1:")
    press("Escape")  # what was typed by mistake is no part of the next number
    press("5")
    press("Enter")
    at_step(page, 5)
    press("ArrowLeft")
    at_step(page, 3)
    for key, size in (("+", "1"), ("+", "2"), ("+", "2"), ("0", "0"), ("-", "-1")):
        press(key)
        expect(root).to_have_attribute("data-size", size)
    page.reload()
    expect(root).to_have_attribute("data-size", "-1")
    for theme in ("dark", "light"):
        press("d")
        expect(root).to_have_attribute("data-theme", theme)
        page.reload()
        expect(root).to_have_css("color-scheme", theme)

    press("z")
    expect(page.locator("#board")).to_have_class(re.compile("large"))
    press("z")
    expect(page.locator("#picture")).to_have_class(re.compile("large"))
    press("Escape")
    expect(page.locator(".large")).to_have_count(0)
    for keys, step in (("14", 14), ("999", 28), ("14", 14)):
        for key in keys:
            press(key)
        press("Enter")
        at_step(page, step)

    press("e")
    page.locator("#p-max_attempts").fill("3")
    press("Enter")
    expect(page).to_have_url(re.compile("max_attempts=3"))
    expect(page.locator("#change")).not_to_have_attribute("open", "")
    at_step(page, 14)
    press("f")
    expect(page).to_have_url(re.compile("future=1"))


@on_each_screen()
def test_after_the_end_a_second_press_leads_to_the_next_chapter_within_the_view(open_page) -> None:
    page = open_page("/retries?view=present&step=last")
    page.evaluate("window.same = true")
    page.keyboard.press("PageDown")
    expect(page.locator("#status")).to_contain_text("Next: Poison messages and dead letters")
    page.keyboard.press("PageDown")
    expect(page).to_have_url(re.compile(r"/dead-letters\?view=present"))
    at_step(page, 1)
    page.keyboard.press("N")
    expect(page).to_have_url(re.compile(r"/retries\?view=present"))
    page.keyboard.press("n")
    expect(page).to_have_url(re.compile(r"/dead-letters\?view=present"))
    assert page.evaluate("window.same")  # a new page would end full screen

    page.keyboard.press("Escape")
    expect(page.locator("#status")).to_contain_text("once more")
    page.keyboard.press("Escape")
    expect(page.locator("body")).not_to_have_class("present")


@on_each_screen()
def test_a_page_without_a_run_is_stepped_through_with_the_same_keys(open_page) -> None:
    page = open_page("/testing?view=present&part=promises")
    expect(page.locator(".answer")).to_have_count(0)
    page.keyboard.press("PageDown")
    expect(page.locator(".answer")).to_be_visible()
    page.keyboard.press("PageDown")
    expect(page.locator("h1")).not_to_have_text("The five promises")
    page.keyboard.press("PageUp")
    expect(page.locator(".answer")).to_be_visible()
    page.keyboard.press("1")
    page.keyboard.press("Enter")
    expect(page.locator("h1")).to_have_text("Testing queues")


def fetched(page: Page, press: str) -> None:
    """Presses keys that lead to another run, or another look at it, until all of it is there."""
    with page.expect_event("requestfinished", lambda request: "still=1" in request.url):
        for key in press.split():
            page.keyboard.press(key)
    page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done)))")


def contents(page: Page) -> list[str]:
    """Of a listing all lines: it scrolls only when it must, so which are in sight depends on the way there."""
    seen = page.locator("#moment > :not(.panels), #moment .pane > :not(#listings), #moment .line.acts")
    return seen.filter(visible=True).all_inner_texts() + page.locator("#listings .panel").all_text_contents()


# Another look at the run, or another run, and where one steps to from there
@on_each_screen()
@pytest.mark.parametrize(
    ("run", "press", "steps"),
    [
        ("/redelivery?step=8", "", (10, 11, 12, 13, 15)),
        ("/redelivery?step=8", "f", (10, 11, 12, 13, 15)),
        ("/retries?step=3", "e 2 Enter", (5, 7, 9, 10)),
        ("/retries?receipts=50&step=3", "", (4, 5)),
    ],
)
def test_a_run_that_is_shown_goes_on_and_back_while_the_server_is_away(open_page, run, press, steps) -> None:
    page = open_page(f"{run}&view=present", errors=("ERR_", "Failed to fetch"))
    page.wait_for_load_state("networkidle")
    if press:
        fetched(page, press)
    begin = int(page.locator("#transport").get_attribute("data-step") or 0)
    shown = {begin: contents(page)}
    page.context.set_offline(True)
    for step in steps:
        page.keyboard.press("PageDown")
        at_step(page, step)
        shown[step] = contents(page)
    for step in [*reversed([begin, *steps[:-1]]), *steps]:
        page.keyboard.press(
            "PageUp" if step < int(page.locator("#transport").get_attribute("data-step") or 0) else "PageDown"
        )
        at_step(page, step)
        assert shown[step] == contents(page)
    page.keyboard.press("End")
    expect(page.locator("#t-next")).to_have_attribute("aria-disabled", "true")
    page.mouse.move(300, 300)
    page.click("#t-back")
    expect(page.locator("#t-next")).not_to_have_attribute("aria-disabled", "true")
    expect(page.locator("#unreached")).to_contain_text("can be shown")
    page.context.set_offline(False)
    expect(page.locator("#unreached")).to_have_text("")


def test_the_press_that_ends_a_play_counts_though_the_server_is_away(open_page) -> None:
    page = open_page("/retries?step=3&view=present&pace=2000", errors=("ERR_", "Failed to fetch", "network error"))
    page.wait_for_load_state("networkidle")
    page.route(re.compile(r"/stream\?(?!.*still=1)"), lambda route: route.abort())
    page.keyboard.press("k")
    expect(page.locator(".tape")).to_be_attached()
    page.context.set_offline(True)
    page.keyboard.press("PageDown")

    at_step(page, 5)


def test_without_a_server_a_step_that_is_joined_to_another_leads_to_the_next_stop(open_page) -> None:
    page = open_page("/redelivery?step=2&view=present", errors=("ERR_", "Failed to fetch"))
    page.wait_for_load_state("networkidle")
    page.context.set_offline(True)
    for key in ("9", "Enter"):
        page.keyboard.press(key)

    at_step(page, 10)


@on_each_screen()
def test_so_does_a_page_in_parts(open_page) -> None:
    page = open_page("/testing?view=present&part=promises", errors=("ERR_", "Failed to fetch"))
    page.wait_for_load_state("networkidle")
    page.context.set_offline(True)
    for _ in range(2):
        page.keyboard.press("PageDown")
        expect(page.locator(".answer")).to_be_visible()
        page.keyboard.press("PageDown")
        expect(page.locator("h1")).not_to_have_text("The five promises")
        page.keyboard.press("PageUp")
        expect(page.locator(".answer")).to_be_visible()
        page.keyboard.press("PageUp")
        expect(page.locator(".answer")).to_have_count(0)
    page.keyboard.press("PageUp")
    expect(page.locator("h1")).not_to_have_text("The five promises")


SAID = "one => [getComputedStyle(one, '::after').content, getComputedStyle(one).opacity]"


@on_each_screen(NO_SCRIPT)
def test_paper_says_what_it_shows(open_page) -> None:
    page = open_page("/retries?view=present&step=14")
    page.emulate_media(media="print")
    said = page.locator("#transport").evaluate(SAID)

    assert said == ['"Retries with backoff, step 14 (/retries?step=14&view=present)"', "1"]
    page.goto("/retries?view=present&step=14&future=1")
    assert "step 14 of 28 (" in page.locator("#transport").evaluate(SAID)[0]
    page.goto("/redelivery?step=13")
    page.locator(".gate.folded b").first.scroll_into_view_if_needed()  # paper asks, too
    tops = [one.bounding_box()["y"] for one in page.locator("#board > h2, #board .lane").all()]
    assert len(tops) == 6 and tops == sorted(tops)


def test_paper_has_the_number_of_steps_which_the_screen_keeps_to_itself(open_page) -> None:
    page = open_page("/retries?view=present&step=14")
    page.wait_for_load_state("networkidle")
    expect(page.locator("#transport")).to_have_attribute("data-paper", "Retries with backoff, step 14")
    for _ in range(2):
        page.pdf()

    page.emulate_media(media="print")
    assert "step 14 of 28 (" in page.locator("#transport").evaluate(SAID)[0]


def test_a_slip_in_the_form_is_said_and_ends_nothing(open_page) -> None:
    page = open_page("/retries?view=present&step=14", errors=("400",))
    page.keyboard.press("e")
    page.keyboard.press("ControlOrMeta+a")
    page.keyboard.type("-4")
    page.keyboard.press("Enter")

    expect(page.locator("#status")).to_have_text(re.compile("back at” must be a whole number from 0 to 3,600,000"))
    page.keyboard.press("Escape")
    page.keyboard.press("ArrowLeft")
    at_step(page, 12)


def test_from_the_text_one_comes_back_to_where_the_run_was(open_page) -> None:
    page = open_page("/retries?view=present&max_attempts=2&step=5")
    page.keyboard.press("t")
    expect(page.locator(".part")).to_be_visible()
    page.keyboard.press("t")

    at_step(page, 5)
    assert "max_attempts=2" in page.url


# Of each part whose name has that in it, and of each answer: what has to be scrolled, or is too small for the last row.
SCROLLED = """async (sign) => {
  const wrong = [], families = [...part.options].map((one) => one.value).filter((name) => name.includes(sign));
  const smallest = (all) => Math.min(...all.map((one) => parseFloat(getComputedStyle(one).fontSize))) / innerHeight;
  for (const address of families.flatMap((name) => [name, `${name}&answer=1`])) {
    const text = await (await fetch(`${parts.action}?view=present&part=${address}`)).text();
    run.replaceWith(new DOMParser().parseFromString(text, "text/html").querySelector("#run"));
    dispatchEvent(new Event("resize"));
    const shown = document.querySelector(".part"), all = (what) => [...shown.querySelectorAll(what)];
    const scrolls = (one) => one.scrollHeight > one.clientHeight + 1 || one.scrollWidth > one.clientWidth + 1;
    if (all("pre").some(scrolls) || shown.scrollWidth > shown.clientWidth + 1) wrong.push(`${address} is cut`);
    if (scrolls(shown) && innerWidth > innerHeight) wrong.push(address); // upright, a clicker reads on
    if (smallest(all("p, li")) < 0.0219 || smallest(all(".line")) < 0.0179) wrong.push(`${address} is small`);
  }
  return [families.length, wrong];
}"""


@on_each_screen(always="laptop phone")
def test_each_question_of_the_quiz_is_seen_whole_from_the_last_row(open_page) -> None:
    page = open_page("/quiz?view=present&part=oldest-job.1")

    assert page.evaluate(SCROLLED, ".") == [len(quiz.families()), []]


def test_a_clicker_reads_a_long_part_to_its_end_before_it_goes_on(open_page) -> None:
    page = open_page("/practice/full-jitter?view=present", viewport={"width": 390, "height": 844})
    part, rest = page.locator(".part"), "one => one.scrollHeight - one.clientHeight - one.scrollTop"
    while part.evaluate(rest) <= 2:
        words = part.text_content()
        page.keyboard.press("PageDown")
        expect(part).not_to_have_text(words)
    words = part.text_content()
    while (left := part.evaluate(rest)) > 2:
        page.keyboard.press("PageDown")
        assert part.evaluate(rest) < left

    assert words == part.text_content()
    page.keyboard.press("PageDown")
    expect(part).not_to_have_text(words)


@on_each_screen()
def test_the_comparison_of_real_queues_is_read_from_the_last_row_question_after_question(open_page) -> None:
    page = open_page("/in-your-stack?about=order&with=celery&with=sqs")
    page.keyboard.press("p")
    expect(page.locator("h1")).to_have_text("Where does a retried job stand?")
    page.keyboard.press("PageUp")
    expect(page.locator("h1")).to_have_text("What recognises a repeat, and for how long?")
    page.keyboard.press("p")
    expect(page).to_have_url(re.compile(r"/in-your-stack\?with=celery&with=sqs&about=repeat$"))

    count, wrong = open_page("/in-your-stack?view=present").evaluate(SCROLLED, "")
    assert (count > 9, wrong) == (True, [])


def test_the_heading_of_a_quiz_question_does_not_answer_it(open_page) -> None:
    page = open_page("/quiz?part=crash-uses-up-an-attempt.1")

    expect(page.get_by_role("heading", name="A question")).to_be_visible()
    expect(page.get_by_role("heading", name="Crash uses up an attempt")).to_have_count(0)


@on_each_screen(*WAYS, always="desktop")
def test_nothing_tells_how_the_run_goes_on_until_the_whole_run_is_asked_for(open_page, screen) -> None:
    page = open_page("/redelivery?view=present")
    screen.press(page.locator("#t-next"))
    at_step(page, 2)
    later = page.locator("#picture :is([data-row='worker B'], [data-row=Ada], .kind-crash, .kind-again, .bar.done)")

    expect(later).to_have_count(0)  # nor in the legend
    expect(page.locator("#lab")).not_to_contain_text(re.compile("of 15|15 steps"))
    expect(page.locator("#effects").get_by_text("Nothing has happened yet.")).to_be_visible()
    screen.press(page.get_by_role("link", name="Show the whole run"))
    expect(page.locator(".mark.kind-again")).to_be_visible()
    at_step(page, 2)


@on_each_screen(NO_SCRIPT, always="tablet")
def test_the_axis_grows_with_the_run(open_page) -> None:
    page, ends = open_page("/healthz"), []
    for step in (12, 17, "last"):
        page.goto(f"/retries?view=present&step={step}")
        ends.append(page.locator(".axis-labels text").last.text_content())

    assert ["1s", "5s", "10s"] == ends


@on_each_screen(NO_SCRIPT, always="desktop")
def test_title_and_clock_share_a_line_and_all_effects_are_shown_in_large_type(open_page, screen) -> None:
    page = open_page("/fan-out?view=present&step=last")
    expect(page.locator(".where")).to_contain_text("8 of 13")
    clock, title = (page.locator(f".clock {part}").bounding_box() for part in (".time", ".where"))
    assert clock["y"] < title["y"] + title["height"] / 2 < clock["y"] + clock["height"]

    effects = page.locator("#effects li:visible")
    expect(effects).to_have_count(3)
    if screen.name == "phone":  # one panel is below the other
        effects.last.scroll_into_view_if_needed()
    for effect in effects.all():
        expect(effect).to_be_in_viewport(ratio=0.95)
    if not screen.js:
        panels = page.locator(".panels").bounding_box()
        assert panels["y"] + panels["height"] <= page.locator("#transport").bounding_box()["y"], "it covers nothing"
    least = 0.0219 * screen.window["height"]
    smallest = "(all, part) => Math.min(...all.map((one) => parseFloat(getComputedStyle(one, part).fontSize)))"
    assert least <= page.locator(".sentence, .job, .line, #log li, #effects li").evaluate_all(smallest)
    assert least * 1.8 / 2.2 <= page.locator(".line").evaluate_all(smallest, "::before")
    assert least * 1.8 / 2.2 <= page.locator(".code h2 small").evaluate_all(smallest)


@on_each_screen(NO_SCRIPT, KEYBOARD, always="phone-no-script")
def test_each_kind_of_page_fills_the_window_and_is_stepped_through(open_page, screen) -> None:
    page = open_page("/healthz")
    for path in (
        "/redelivery/short-lease?",
        "/redelivery?part=title&",
        "/testing?part=promises&",
        "/quiz?part=oldest-job.7&",
        "/practice/full-jitter?",
        "/recap?",
    ):
        page.goto(f"{path}view=present")
        size = page.locator("html").evaluate("one => ({ width: one.scrollWidth, height: one.scrollHeight })")
        assert screen.window == size, path
        expect(page.locator(".answer, .is-right")).to_have_count(0)
        shown = page.locator(".part, #narration")
        before = shown.text_content()
        screen.press(page.locator("#t-next"))
        expect(shown).not_to_have_text(before)


@on_each_screen(always="tablet")
def test_the_letters_have_five_sizes(open_page) -> None:
    page, sizes = open_page("/redelivery?view=present"), []
    for key in "---+++++":
        page.keyboard.press(key)
        sizes.append(page.locator(".sentence").evaluate("one => parseFloat(getComputedStyle(one).fontSize)"))

    assert sizes[1] == sizes[2] < sizes[3] < sizes[4] < sizes[5] < sizes[6] == sizes[7]


def test_black_and_white_cover_the_window_in_their_colour(open_page, screen) -> None:
    page = open_page("/retries?view=present")
    for key, colour in (("b", "rgb(0, 0, 0)"), ("w", "rgb(255, 255, 255)")):
        page.keyboard.press(key)
        expect(page.locator("#curtain")).to_have_css("background-color", colour)
        assert {"x": 0, "y": 0, **screen.window} == page.locator("#curtain").bounding_box()
        page.keyboard.press("PageDown")


def test_a_key_that_is_held_at_the_end_does_not_lead_to_the_next_chapter(open_page) -> None:
    page = open_page("/retries?view=present&step=last")
    page.locator("#t-onward").evaluate("one => one.addEventListener('click', () => (window.left = true))")
    for _ in range(3):
        page.keyboard.down("PageDown")
    page.keyboard.up("PageDown")

    assert not page.evaluate("window.left")
    expect(page.locator("#status")).to_contain_text("The run is over")
