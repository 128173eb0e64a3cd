"""Going to any slide of a presentation, and blanking its screen."""

import re
from string import ascii_letters

import pytest
from browser_helpers import PHONE, PROJECTOR, delayed_network
from classroom_helpers import find_screen
from playwright.sync_api import expect

TALK = "/teach/plans/30-minutes/present"
FIRST = find_screen("/sync-checkout/pay-again")
BACKOFF = find_screen("/retries?step=recovery", "90-minutes")
WORKER_VOTE = find_screen("/redelivery?crash=none")
FIRST_RUN = f"{TALK}?screen={FIRST}"
BACKOFF_RUN = f"/teach/plans/90-minutes/present?screen={BACKOFF}"
# For each character on a line's later rows, how far it is to the right of the line's first character.
INDENTS_OF_WRAPPED_ROWS = """(lines) => lines.flatMap((line) => {
  const boxes = [];
  const texts = document.createTreeWalker(line, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    for (const { index } of texts.currentNode.data.matchAll(/\\S/g)) {
      const range = new Range();
      range.setStart(texts.currentNode, index);
      range.setEnd(texts.currentNode, index + 1);
      boxes.push(range.getBoundingClientRect());
    }
  }
  return boxes.filter((box) => box.top > boxes[0].top + 1).map((box) => box.left - boxes[0].left);
})"""
CLICKER_MOVES = {
    "Space": 1,
    "PageDown": 1,
    "ArrowDown": 1,
    "ArrowRight": 1,
    "PageUp": -1,
    "ArrowUp": -1,
    "ArrowLeft": -1,
}


def slides(page):
    return page.get_by_role("list", name="Slides")


def press(page, *keys):
    for key in keys:
        page.keyboard.press(key)


def expect_screen(page, number):
    expect(page).to_have_url(re.compile(rf"screen={number}\b"))
    expect(page.locator("#position")).to_have_text(re.compile(f"^{number} of"))


def find_slide(page, number):
    """Return the list's link to the slide that starts at this screen."""
    return slides(page).get_by_role("link", name=re.compile(rf"^{number} "))


def jump(page, number):
    press(page, "g")
    link = find_slide(page, number)
    url = link.get_attribute("href")
    link.click()
    expect(page).to_have_url(url)


def take_over_run(page):
    """Open "What if?", put the focus inside its frame, and return the frame."""
    press(page, "w")
    expect(page.locator("#detour iframe")).to_be_visible()
    run = page.frame_locator("#detour iframe")
    run.get_by_test_id("caption").click()
    return run


def is_blank(page):
    return page.evaluate("getComputedStyle(document.body, '::after').backgroundColor") == "rgb(0, 0, 0)"


def test_a_jump_keeps_full_screen_the_notes_and_the_chosen_crash(open_page, violations):
    page = open_page(f"{TALK}?panel=notes")
    press(page, "f")
    page.wait_for_function("() => document.fullscreenElement")
    jump(page, WORKER_VOTE)
    page.locator("#crash-A").click()
    expect(page.locator(".run-title")).to_contain_text("Crash A")
    expect(page).to_have_url(re.compile("crash="))
    crash = re.search(r"crash=\d+A", page.url)[0]
    outbox = find_screen("/outbox/one-transaction")

    jump(page, outbox)

    expect_screen(page, outbox)
    expect(page.locator("#class-notes")).to_be_visible()
    assert crash in page.url
    assert page.evaluate("document.fullscreenElement !== null")
    press(page, "g")
    assert violations(page) == []
    page.evaluate("document.exitFullscreen()")  # This is all that Escape does in full screen.
    expect(slides(page)).to_be_hidden()


@pytest.mark.sample("Escape")
@pytest.mark.parametrize(
    "keys", [["Escape"], ["g"], ["Enter"], ["Space"], ["End", "Home", "ArrowDown", "Enter"]], ids="-".join
)
def test_every_clicker_key_works_after_the_list_closes(open_page, keys):
    page = open_page(FIRST_RUN)
    page.locator("#position").click()
    expect(find_slide(page, FIRST)).to_be_focused()

    press(page, *keys)

    expect(slides(page)).to_be_hidden()
    number = FIRST
    for key, move in CLICKER_MOVES.items():
        press(page, key)
        number += move
        expect_screen(page, number)


@pytest.mark.sample("#full-screen")
@pytest.mark.parametrize("control", ["#full-screen", ".panel-code"])
def test_every_clicker_key_takes_the_focus_from_a_clicked_control(open_page, control):
    for key, move in CLICKER_MOVES.items():
        page = open_page(f"{BACKOFF_RUN}&panel=code")
        page.locator(control).click()
        press(page, key)
        expect_screen(page, BACKOFF + move)
        expect(page.locator(control)).not_to_be_focused()


@pytest.mark.slow
def test_space_is_next_after_a_click_on_the_single_keys_label_only_if_shortcuts_are_on(open_page):
    page = open_page(FIRST_RUN)
    label = page.get_by_text("Single-key shortcuts")
    label.click()
    press(page, "Space")
    expect(page.locator("#single-keys")).to_be_checked()

    label.click()
    label.click()
    press(page, "Space")

    expect_screen(page, FIRST + 1)
    expect(page.locator("#single-keys")).to_be_checked()


@pytest.mark.slow
def test_a_clicked_button_gives_up_space_after_what_if_has_focused_it_again(open_page):
    page = open_page(FIRST_RUN)
    page.locator("#full-screen").click()
    run = take_over_run(page)
    press(page, "Tab", "PageDown")  # Keys that are pressed elsewhere mustn't make the page forget the click.
    expect(run.locator("#step-number")).not_to_have_text("1")
    page.get_by_role("button", name="Back to the slide").click()
    expect(page.locator("#full-screen")).to_be_focused()

    press(page, "Space")

    expect_screen(page, FIRST + 1)
    assert page.evaluate("document.fullscreenElement !== null")


def test_space_steps_through_what_if_after_a_click_on_a_pane_or_a_menu(open_page):
    page = open_page(BACKOFF_RUN)
    run = take_over_run(page)
    press(page, "c")
    step = int(run.locator("#step-number").inner_text())

    for control in (".panel-code", "#other-runs"):
        run.locator(control).click()
        press(page, "Space")
        step += 1
        expect(run.locator("#step-number")).to_have_text(str(step))


@pytest.mark.slow
def test_a_clicked_button_takes_space_once_tab_has_reached_it(open_page):
    page = open_page(FIRST_RUN)
    page.locator("#full-screen").click()
    page.wait_for_function("() => document.fullscreenElement")
    page.locator("#next").focus()

    press(page, "Tab", "Space")

    page.wait_for_function("() => !document.fullscreenElement")
    expect_screen(page, FIRST)


@pytest.mark.slow
def test_a_clicked_pane_scrolls_once_tab_has_reached_it(open_page):
    page = open_page(f"{BACKOFF_RUN}&panel=log")
    log = page.locator(".panel-log")
    log.click()
    position = log.evaluate("log => log.scrollTop")

    press(page, "Shift+Tab", "Tab", "ArrowUp")

    expect(log).not_to_have_js_property("scrollTop", position)
    expect_screen(page, BACKOFF)


@pytest.mark.slow
def test_a_clicked_button_takes_space_once_tab_has_reached_it_from_the_what_if_frame(open_page):
    page = open_page(FIRST_RUN)
    button = page.get_by_role("button", name="Back to the slide")
    take_over_run(page)
    button.click()
    take_over_run(page).locator("#other-runs").press("Tab")
    expect(button).to_be_focused()

    press(page, "Space")

    expect(page.locator("#detour")).to_be_hidden()


@pytest.mark.slow
def test_a_slide_that_was_clicked_earlier_keeps_the_lists_keys(open_page):
    page = open_page(FIRST_RUN)
    jump(page, FIRST - 1)

    press(page, "g", "ArrowDown", "Space")

    expect_screen(page, FIRST)


def test_letters_other_than_g_do_nothing_while_the_list_is_open(open_page):
    page = open_page(FIRST_RUN)
    press(page, "g")

    for letter in sorted(set(ascii_letters) - set("gG")):
        press(page, letter)
        expect(find_slide(page, FIRST)).to_be_focused()
        assert not is_blank(page)

    press(page, "G")
    expect(slides(page)).to_be_hidden()
    press(page, "n")
    expect(page).to_have_url(f"{FIRST_RUN}&panel=notes")


def test_the_space_after_a_word_does_not_choose_a_slide(open_page):
    page = open_page(FIRST_RUN)
    press(page, "g")

    page.keyboard.type("chapter 7, the outbox")

    expect(slides(page)).to_be_visible()
    press(page, "ArrowUp", "Space")
    expect_screen(page, FIRST - 1)
    press(page, "g", "x", "Escape", "g", "Space")  # Space also works again in a reopened list.
    expect(slides(page)).to_be_hidden()


@pytest.mark.slow
def test_the_list_treats_the_letters_of_a_russian_keyboard_the_same_way(open_page):
    page = open_page(FIRST_RUN)
    press(page, "g")

    for key, code in [("т", "KeyN"), ("и", "KeyB"), ("ю", "Period")]:
        page.dispatch_event(":focus", "keydown", {"key": key, "code": code})
        expect(slides(page)).to_be_visible()

    page.dispatch_event(":focus", "keydown", {"key": "п", "code": "KeyG"})
    expect(slides(page)).to_be_hidden()


def test_tabbing_out_of_the_list_closes_it(open_page):
    page = open_page(FIRST_RUN)

    press(page, "g", "End", "Tab")

    expect(page.locator("#next")).to_be_focused()
    expect(slides(page)).to_be_hidden()


@pytest.mark.sample("#crash-C")
@pytest.mark.parametrize("target", ["#crash-C", ".kicker"])
def test_a_double_click_on_a_slide_does_not_click_or_select_what_appears_under_it(open_page, target):
    page = open_page(FIRST_RUN)
    jump(page, WORKER_VOTE)
    vote_url = page.url

    page.locator(target).hover()
    page.mouse.down(click_count=2)
    page.mouse.up(click_count=2)

    press(page, "n")
    expect(page).to_have_url(f"{vote_url}&panel=notes")
    assert page.evaluate("getSelection().type") != "Range"


@pytest.mark.slow
def test_next_closes_the_list_and_moves_on(open_page):
    page = open_page(FIRST_RUN)

    press(page, "g")
    expect(slides(page)).to_be_visible()
    press(page, "PageDown")

    expect_screen(page, FIRST + 1)
    expect(slides(page)).to_be_hidden()


@pytest.mark.slow
def test_a_jump_waits_its_turn_and_a_late_screen_leaves_the_list_open(open_page):
    page = open_page(FIRST_RUN)
    with delayed_network(page):
        press(page, "PageDown", "g", "ArrowUp", "Enter", "PageUp", "g", "End")

    expect_screen(page, FIRST - 2)
    expect(slides(page).get_by_role("link").last).to_be_focused()


@pytest.mark.sample("another slide")
@pytest.mark.parametrize("number", [FIRST - 1, FIRST], ids=["another slide", "the same slide"])
def test_a_jump_ends_what_if_but_closing_the_list_does_not(open_page, number):
    page = open_page(FIRST_RUN)
    take_over_run(page)
    press(page, "g")
    expect(slides(page)).to_be_visible()
    press(page, "Escape")
    expect(slides(page)).to_be_hidden()
    expect(page.locator("#detour")).to_be_visible()

    jump(page, number)

    expect(page.locator("#detour")).to_be_hidden()
    press(page, "Space")
    expect_screen(page, number + 1)


@pytest.mark.slow
@pytest.mark.parametrize("js", [True, False], ids=["JavaScript", "no JavaScript"])
@pytest.mark.parametrize("viewport", [{"width": 800, "height": 600}, PHONE], ids=["projector", "phone"])
def test_a_mouse_can_close_the_list_and_reach_its_last_slide(open_page, viewport, js):
    page = open_page("/teach/plans/90-minutes/present", viewport=viewport, js=js)
    page.locator("#position").click()
    expect(slides(page)).to_be_in_viewport(ratio=0.999)
    page.mouse.click(2, 2)
    expect(slides(page)).to_be_hidden()

    page.locator("#position").click()
    last = slides(page).get_by_role("link").last
    number, title = last.inner_text().split(maxsplit=1)
    last.click()

    expect_screen(page, number)
    expect(page.locator("main h2")).to_have_text(title)
    expect(slides(page)).to_be_hidden()


def test_a_key_or_a_click_on_a_blank_screen_only_brings_it_back(open_page):
    page = open_page(FIRST_RUN)
    for number, key in enumerate(["b", ".", "g", "w", "Escape", *CLICKER_MOVES], start=FIRST + 1):
        press(page, "b")
        assert is_blank(page)
        press(page, key)
        assert not is_blank(page)
        press(page, "PageDown")
        expect_screen(page, number)

    press(page, ".")
    assert is_blank(page)
    page.mouse.click(2, 2)
    assert not is_blank(page)


@pytest.mark.parametrize("refusals", [0, 1], ids=["at once", "at the first key, as in Safari"])
def test_a_presentation_keeps_the_display_awake(open_page, refusals):
    page = open_page(FIRST_RUN)
    page.add_init_script(
        f"""window.requests = [];
        WakeLock.prototype.request = async (type) => {{
          if (requests.push(type) <= {refusals}) throw new DOMException("Permission was denied", "NotAllowedError");
          return {{}};
        }}"""
    )
    page.reload()

    press(page, "PageDown", "PageDown")

    expect_screen(page, FIRST + 2)
    assert page.evaluate("requests") == ["screen"] * (refusals + 1)


def test_blank_keeps_what_if_open(open_page):
    page = open_page(FIRST_RUN)
    run = take_over_run(page)

    press(page, "b")
    assert is_blank(page)
    press(page, "Escape")

    assert not is_blank(page)
    expect(run.get_by_test_id("caption")).to_be_visible()


def test_the_class_sees_that_an_edit_has_not_been_run_while_the_clicker_steps(open_page):
    page = open_page(BACKOFF_RUN)
    run = take_over_run(page)
    run.locator("#tab-settings").click()
    outage = run.get_by_role("textbox", name="Outage")
    outage.fill("20s")

    press(page, *["PageDown"] * 6)

    expect(run.get_by_test_id("outcome")).to_have_attribute("data-status", "good")
    expect(run.get_by_text("Not run yet")).to_be_in_viewport(ratio=0.99)
    expect(outage).to_have_accessible_description(re.compile("^Not run yet"))


@pytest.mark.slow
def test_scrolled_code_does_not_show_above_the_file_name(open_page):
    page = open_page(BACKOFF_RUN, viewport=PROJECTOR)
    press(page, "c")
    panel = page.locator(".panel-code")
    expect(panel).not_to_have_js_property("scrollTop", 0)

    name = panel.locator(".file-name").first
    assert name.bounding_box()["y"] == pytest.approx(panel.bounding_box()["y"], abs=1.5)  # The panel has a border.


@pytest.mark.sample("slide")
@pytest.mark.parametrize("in_detour", [False, True], ids=["slide", "What if?"])
def test_a_wrapped_line_of_code_continues_to_the_right_of_where_it_starts(open_page, in_detour):
    page = open_page(BACKOFF_RUN, viewport=PROJECTOR)
    screen = take_over_run(page) if in_detour else page
    press(page, "c")
    expect(screen.locator(".panel-code")).to_be_visible()

    indents = screen.locator(".panel-code .line").evaluate_all(INDENTS_OF_WRAPPED_ROWS)

    assert indents
    assert min(indents) > 0


def test_zooming_in_does_not_squeeze_the_text_around_a_diagram(open_page):
    def measure_caption(zoom):
        window = {name: round(size / zoom) for name, size in PROJECTOR.items()}
        page = open_page(BACKOFF_RUN, viewport=window)
        press(page, "c")
        expect(page.locator(".panel-code")).to_be_visible()
        expect(page.get_by_test_id("diagram")).to_be_in_viewport(ratio=0.99)
        font_size = "(caption) => parseFloat(getComputedStyle(caption).fontSize)"
        return zoom * page.get_by_test_id("caption").evaluate(font_size)

    assert measure_caption(1.5) == pytest.approx(measure_caption(1), rel=0.1)


@pytest.mark.slow
def test_the_slides_on_dead_letters_show_the_problem_the_fixes_and_the_replay(open_page):
    on_call = find_screen("/dead-letters/operator?scene=you-re-on-call", "dead-letters")
    page = open_page(f"/teach/plans/dead-letters/present?screen={on_call}", viewport=PROJECTOR)
    expect(page.get_by_test_id("outcome")).to_have_text("2 dead letters")

    press(page, "PageDown")
    expect(page.get_by_text("Both jobs wait there")).to_be_visible()

    for caption in ("changes the address", "deploys a fix", "replays job-1", "After the replay"):
        press(page, "PageDown")
        expect(page.get_by_test_id("caption")).to_contain_text(caption)
