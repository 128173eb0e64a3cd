"""One stage: beside the text, in a strip above it, beside the editor, and in somebody else's page."""

import re
from collections.abc import Callable, Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest
from places import COVERED
from playwright.sync_api import Page, expect
from screens import KEYBOARD, NO_SCRIPT, WAYS, on_each_screen

HARNESS = re.compile(r"lab\.\w+\(|which_queue")


@on_each_screen(*WAYS, always="phone")
def test_the_stage_stays_in_view_beside_the_text_or_above_it_and_has_all_panels(open_page, screen) -> None:
    page = open_page("/outbox?step=20")
    page.evaluate("scrollTo(0, document.body.scrollHeight / 2)")
    stage, words = page.locator("#lab").bounding_box(), page.locator(".words").bounding_box()

    assert [] == page.locator(".sentence, #picture, #t-back, #t-next").evaluate_all(COVERED)
    if screen.narrow:
        assert stage["y"] + stage["height"] < screen.window["height"] / 2
        expect(page.locator("#board")).to_be_hidden()
    else:
        assert words["x"] + words["width"] <= stage["x"]
    screen.unfold(page)
    for panel in ("#board", "#picture", "#code-1", "#tables", "#log", "#effects"):
        page.locator(panel).scroll_into_view_if_needed()
        expect(page.locator(panel)).to_be_in_viewport()


@pytest.mark.parametrize(("width", "is_beside"), [(1023, False), (1024, True)])
def test_the_text_is_beside_the_stage_from_1024_pixels(open_page, width, is_beside) -> None:
    page = open_page("/redelivery", viewport={"width": width, "height": 768})
    stage, words = page.locator("#lab").bounding_box(), page.locator(".words").bounding_box()

    assert is_beside == (words["x"] + words["width"] <= stage["x"])


@on_each_screen(NO_SCRIPT, KEYBOARD, always="tablet-keyboard")
def test_form_steps_in_words_and_formats_are_folded_into_the_stage(open_page, screen) -> None:
    page = open_page("/redelivery")
    screen.unfold(page)
    expect(page.locator("#steps li")).to_have_count(0)  # they tell the end
    steps = "Worker B acks job-1" if screen.js else "The list on a page of its own"
    for drawer, words in (("#change", "Run with these"), ("#all-steps", steps), ("#formats", "printed text")):
        inside = page.locator(f"#lab {drawer}").get_by_text(words)
        expect(inside).to_be_hidden()
        screen.press(page.locator(f"{drawer} > summary"))
        inside.scroll_into_view_if_needed()
        expect(inside).to_be_in_viewport()
        expect(page.locator(".drawer[open]")).to_have_count(1)


@on_each_screen(NO_SCRIPT, always="desktop")
def test_the_function_that_acts_comes_first_and_what_only_watches_the_program_is_folded(open_page, screen) -> None:
    page = open_page("/redelivery?step=2")
    screen.unfold(page)
    acting, program = (page.get_by_label(f"Source of {name}", exact=True) for name in ("JobQueue.claim", "run"))

    assert acting.bounding_box()["y"] < program.bounding_box()["y"]
    expect(acting.locator(".line.acts")).to_be_visible()
    expect(program.locator(".folded").first).to_be_visible()
    expect(program).to_contain_text(HARNESS)
    expect(program).not_to_contain_text(HARNESS, use_inner_text=True)


@on_each_screen(KEYBOARD, always="phone")
def test_the_editor_opens_at_run_and_unfolds_the_rest_when_asked(open_page, screen) -> None:
    page = open_page("/redelivery/edit")
    editor = page.locator(".cm-content")
    expect(editor.locator(".cm-line").nth(1)).to_contain_text("def run(")
    expect(editor).not_to_contain_text(HARNESS)
    expect(page.locator("[data-area]")).to_have_value(HARNESS)
    expect(editor).to_contain_text("⋯ this reaches the outside world")

    if screen.way == KEYBOARD:
        editor.press("Control+Alt+]")
    else:
        page.get_by_role("button", name="lines above run").click()
    expect(editor).to_contain_text("import ")


@on_each_screen(*WAYS, always="phone-no-script")
def test_what_only_prints_or_moves_the_clock_joins_its_step_unless_every_step_is_on(open_page, screen) -> None:
    page = open_page("/redelivery?step=5&open=1")
    screen.press(page.locator("#t-next"))
    expect(page.locator("#transport")).to_have_attribute("data-step", "8")
    expect(page.locator(".sentence")).to_contain_text("Worker B asks for a job")
    expect(page.locator(".joined")).to_contain_text(re.compile("Before it: The clock.*After it: The program prints"))

    screen.unfold(page)
    screen.press(page.get_by_role("link", name="Every step"))
    expect(page.locator(".sentence")).to_contain_text("claimable again?")
    screen.press(page.locator("#t-next"))
    expect(page.locator(".sentence")).to_contain_text("The clock moves on 20s")
    page.goto("/redelivery?step=6")  # a link to a step at which nobody stops
    expect(page.locator(".sentence")).to_contain_text("The clock moves on 10s")


@pytest.fixture
def framed(open_page, server, tmp_path) -> Iterator[Callable[..., Page]]:
    """framed(path) -> a page of another origin with ours in a frame. The host is the same, so a cookie could be set."""
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as other:
        Thread(target=other.serve_forever, args=[0.01]).start()

        def framed(path: str, **options: object) -> Page:
            frame = f'<iframe src="{server.url}{path}" width="98%" height="560"></iframe>'
            (tmp_path / "index.html").write_text(f'<!doctype html><link rel="icon" href="data:,">{frame}')
            return open_page(f"http://127.0.0.1:{other.server_port}/", **options)

        yield framed
        other.shutdown()


@on_each_screen(*WAYS, always="tablet")
def test_in_somebody_elses_page_it_steps_keeps_nothing_and_leads_to_the_whole_page(framed, screen, server) -> None:
    page = framed("/redelivery?step=13&view=embed")
    stage, methods = page.frame_locator("iframe"), set()
    page.on("request", lambda request: methods.add(request.method))
    page.reload()
    screen.press(stage.locator("#t-next"))
    expect(stage.locator(".sentence")).to_contain_text("Worker B acks")
    page.frames[1].wait_for_load_state()

    assert [] == stage.locator(".sentence, #board, #t-back").evaluate_all(COVERED)
    assert stage.locator("html").evaluate("one => one.scrollWidth <= innerWidth && one.scrollHeight <= innerHeight")
    assert ({"GET"}, []) == (methods, page.context.cookies())
    with page.context.expect_page() as whole:
        screen.press(stage.get_by_role("link", name="The whole page"))
    expect(whole.value).to_have_url(f"{server.url}/redelivery?step=15")


def test_the_whole_page_refuses_to_be_framed(framed) -> None:
    page = framed("/redelivery?step=13", errors=("frame-ancestors",))

    assert page.frames[1].url.startswith("chrome-error:")


@on_each_screen(NO_SCRIPT)
@pytest.mark.parametrize("view", ["page", "present"])
def test_no_room_is_kept_for_what_is_to_come_and_no_band_is_blank_below_the_sentence(open_page, view) -> None:
    """Two runs that begin alike, of which one ends at once and one goes on for long."""
    page, rooms = open_page("/healthz"), []
    for attempts in (1, 9):
        page.goto(f"/retries?max_attempts={attempts}&step=2&view={view}")
        rooms.append(page.locator("#now, .moment .panel").evaluate_all("all => all.map(one => one.offsetHeight)"))
    sentence = page.locator(".sentence")
    line = sentence.evaluate("one => parseFloat(getComputedStyle(one).lineHeight)")

    assert rooms[0] == rooms[1]
    assert page.locator(".panels").bounding_box()["y"] - sentence.bounding_box()["y"] < 4 * line


@on_each_screen(*WAYS)
@pytest.mark.parametrize("moment", ["/job-queue?ops=enqueue+claim.A", "/outbox?step=30"])
def test_where_one_listing_has_room_the_program_comes_when_it_is_asked_for(open_page, screen, moment) -> None:
    page = open_page(moment)
    screen.unfold(page)
    shown, program = page.locator("#listings h2:visible"), page.get_by_role("checkbox", name="Program")
    expect(shown).to_contain_text("Inside")
    screen.press(program)
    expect(shown).to_contain_text("The program")
    if screen.js:
        page.locator("#listings").scroll_into_view_if_needed()
        expect(page.locator("#listings .line.acts:visible")).to_be_in_viewport()
        sentence = page.locator(".sentence").inner_text()
        page.keyboard.press("ArrowLeft")
        expect(page.locator(".sentence")).not_to_have_text(sentence)
        expect(shown).to_contain_text("The program")
    screen.press(program)
    expect(shown).to_contain_text("Inside")


def test_a_job_that_has_failed_shows_its_attempt_before_its_error(open_page) -> None:
    job = open_page("/retries?step=10", viewport={"width": 1440, "height": 900}).locator(".job.delayed")
    is_cut = "one => one.scrollWidth > one.clientWidth"

    assert [False, True] == [job.locator(part).evaluate(is_cut) for part in (".attempt", ".error")]
