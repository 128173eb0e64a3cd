"""A run that asks before it tells, as a person meets it: by keyboard, by touch, with JavaScript and without."""

import pytest
from places import BEGINS_IN_VIEW, COVERED
from playwright.sync_api import Locator, Page, expect
from screens import CALM, KEYBOARD, NO_SCRIPT, SIZES, on_each_screen

from lessons import contents

SECTION = contents.section("redelivery")
WHEN, HOW_MANY, SLOW = SECTION.predictions
ASKING = f"/redelivery?pace=100&step={WHEN.asked_at}"
WRONG = next(option for option in WHEN.options if not option.right)


def at_step(page: Page, number: int) -> None:
    expect(page.locator("#transport")).to_have_attribute("data-step", str(number))


def gate(page: Page, name: str = WHEN.name) -> Locator:
    return page.locator(f"#ask-{name}")


def is_folded(page: Page, folded: bool, name: str = WHEN.name) -> None:
    expect(gate(page, name)).to_have_class("gate folded" if folded else "gate")


@on_each_screen(CALM)
def test_asked_and_answered_by_keyboard_alone(open_page) -> None:
    page = open_page(ASKING)
    is_folded(page, True)
    page.evaluate("window.same = true")
    for _ in range(60):
        page.keyboard.press("Tab")
        if page.evaluate("document.activeElement.name") == "answer":
            break
    page.keyboard.press("Space")
    for _ in range([option.key for option in WHEN.options].index(WRONG.key)):
        page.keyboard.press("ArrowDown")
    at_step(page, WHEN.asked_at)  # the arrows have chosen, not stepped
    page.keyboard.press("Enter")

    expect(page.locator(".outcome")).to_contain_text(WRONG.reply)
    at_step(page, WHEN.shown_at)
    expect(page.locator("#verdict-said")).to_contain_text(WRONG.reply)
    assert page.evaluate("document.activeElement.id") == "ask"
    is_folded(page, False)
    assert page.evaluate("window.same")
    page.keyboard.press("ArrowRight")
    at_step(page, WHEN.shown_at + 1)
    expect(page.locator(".outcome")).to_have_count(0)


@on_each_screen()
def test_the_run_plays_on_from_the_question_to_its_answer_and_no_further(open_page) -> None:
    page = open_page(f"{ASKING}&each=1")
    page.evaluate("""() => {
        window.seen = [];
        new MutationObserver(() => {
            const step = Number(document.querySelector("#transport").dataset.step);
            if (step !== seen.at(-1)) seen.push(step);
        }).observe(document.body, {subtree: true, childList: true, attributes: true});
    }""")
    sent: list[str] = []
    page.on("request", lambda request: "/predictions/" in request.url and sent.append(request.url))
    page.get_by_label(WHEN.right.text).check()
    page.get_by_role("button", name="Answer", exact=True).dblclick()
    expect(page.locator(".outcome.right")).to_be_visible()

    assert len(sent) == 1
    assert list(range(WHEN.asked_at, WHEN.shown_at + 1)) == page.evaluate("seen")
    expect(page.locator("#t-play")).to_have_text("Play")
    assert "play" not in page.url


def test_question_run_and_answer_are_seen_together_on_each_screen(open_page) -> None:
    page = open_page("/healthz", reduced_motion="reduce")
    screens = ((1440, 900), "retries"), ((768, 1024), "redelivery"), ((390, 844), "sync-checkout")
    for (width, height), section in screens:
        asked = contents.section(section).predictions[0]
        page.set_viewport_size({"width": width, "height": height})
        page.goto(f"/{section}/predictions/{asked.name}")
        if asked.kind == "number":
            page.locator("form.predict input[name=answer]").fill(asked.right.key)
        else:
            page.get_by_label(asked.right.text).check()
        for one in (page.locator("#now .sentence"), page.get_by_role("button", name="Answer", exact=True)):
            expect(one).to_be_in_viewport(ratio=1)
        page.keyboard.press("Enter")

        at_step(page, asked.shown_at)
        expect(page.locator(".outcome.right")).to_be_in_viewport(ratio=0.5)
        expect(page.locator("#now .sentence")).to_be_in_viewport(ratio=1)
        is_folded(page, False, asked.name)
    page.mouse.wheel(0, 600)  # on a phone it lies over the text
    expect(page.locator(".outcome")).to_be_hidden()


def test_each_question_is_seen_whole_below_its_step_on_each_screen(open_page) -> None:
    page = open_page("/healthz", reduced_motion="reduce")
    cut = []
    for section in contents.sections():
        for one in section.predictions:
            page.goto(f"/{section.slug}/predictions/{one.name}")
            for size in ((1280, 587), *SIZES.values()):
                page.set_viewport_size({"width": size[0], "height": size[1]})
                parts = page.locator("#now .sentence, form.predict :is(legend, #ask-question, .option, button)")
                assert parts.count() > 4
                cut += [(one.name, size, covered) for covered in parts.evaluate_all(COVERED)]
                if section.controls:
                    assert page.locator("#board .lane:not(.empty)").evaluate_all(COVERED) == []
    assert cut == []


def test_a_question_after_an_answer_begins_anew_and_whole_and_after_the_last_one_the_buttons_are_back(
    open_page,
) -> None:
    page = open_page("/healthz", reduced_motion="reduce")
    first, second, last = contents.section("job-queue").predictions
    page.goto("/job-queue")
    gate(page, first.name).get_by_role("link").click()
    page.get_by_label(first.right.text).check()
    page.keyboard.press("Enter")
    expect(page.locator(".outcome.right")).to_be_visible()
    form = page.locator(f"#predict-{second.name}")
    expect(form.locator(":checked")).to_have_count(0)
    for width, height in SIZES.values():
        page.set_viewport_size({"width": width, "height": height})
        assert form.locator("legend, p, .option, button").evaluate_all(COVERED) == []
    page.locator("#stop-rejoin").click()  # what stood behind the question is no stop any more
    expect(page.locator("#stop-rejoin")).to_be_hidden()

    page.goto(f"/job-queue/predictions/{last.name}")
    page.get_by_role("radio", name=last.right.text).check()
    page.keyboard.press("Enter")
    expect(page.locator(".outcome.right")).to_be_visible()
    page.locator("#d-ack-b").click()
    expect(page.locator("#now .sentence")).to_contain_text("Worker B acks")


@on_each_screen()
def test_a_play_waits_at_the_question_and_says_so(open_page) -> None:
    page = open_page("/redelivery?pace=100")
    page.locator("#t-play").click()

    expect(page.locator("form.predict")).to_be_visible()
    at_step(page, WHEN.asked_at)
    expect(page.locator("#verdict-said")).to_contain_text(WHEN.title)
    expect(page.locator("#t-play")).to_have_text("Play")
    page.locator("#t-play").click()
    expect(page.locator("#status")).to_contain_text("waits with this question")
    page.locator("#t-play").click()  # on without an answer
    expect(page.locator(".outcome.skipped")).to_be_visible()
    page.locator("#t-play").click()
    at_step(page, HOW_MANY.asked_at)
    expect(page.locator("form.predict")).to_contain_text(HOW_MANY.title)
    page.locator("#t-back").click()
    expect(page.locator("form.predict")).to_have_count(0)


@on_each_screen(CALM)
def test_who_steps_comes_to_the_question_and_skips_it_only_by_a_second_step(open_page) -> None:
    page = open_page("/redelivery?step=2&pace=40")
    page.evaluate("for (let press = 0; press < 20; press++) document.querySelector('#t-next').click()")
    expect(page.locator("form.predict")).to_be_visible()
    at_step(page, WHEN.asked_at)
    is_folded(page, True)

    page.keyboard.press("ArrowRight")
    expect(page.locator("#ask")).to_be_focused()
    expect(page.locator("#status")).to_contain_text("waits with this question")
    at_step(page, WHEN.asked_at)
    page.keyboard.press("ArrowRight")

    expect(page.locator(".outcome.skipped")).to_contain_text(WHEN.right.text)
    expect(page.locator("#status")).to_be_empty()
    at_step(page, WHEN.shown_at)
    is_folded(page, False)


def test_after_a_key_that_was_held_a_click_counts_at_the_question(open_page) -> None:
    page = open_page(ASKING)
    page.keyboard.down("ArrowRight")
    page.keyboard.down("ArrowRight")  # as a key that is held does
    at_step(page, WHEN.asked_at)
    page.keyboard.up("ArrowRight")
    page.locator("#t-next").click()

    expect(page.locator(".outcome.skipped")).to_be_visible()


def test_whoever_goes_elsewhere_as_a_play_ends_at_a_question_comes_there(open_page) -> None:
    page = open_page("/redelivery")
    page.locator("#t-play").click()
    page.locator(".tape[data-then]").wait_for(state="attached")
    page.evaluate("""() => {
        document.querySelector("#t-last").click();
        document.querySelector(".tape").dispatchEvent(new Event("done", {bubbles: true}));
    }""")

    expect(page.locator("#t-play")).to_have_text("Replay")


@on_each_screen()
def test_without_javascript_too(open_page) -> None:
    page = open_page("/redelivery", js=False)
    gate(page).get_by_role("link", name="Predict first").click()
    at_step(page, WHEN.asked_at)
    expect(page.locator("#ask")).to_be_in_viewport()
    page.get_by_label(WRONG.text).check()
    page.get_by_role("button", name="Answer", exact=True).click()

    at_step(page, WHEN.shown_at)
    expect(page.locator(".outcome.wrong")).to_contain_text(WRONG.reply)
    is_folded(page, False)
    gate(page, HOW_MANY.name).get_by_role("button", name="Skip and read on").click()
    at_step(page, WHEN.shown_at)
    is_folded(page, False, HOW_MANY.name)
    expect(gate(page, HOW_MANY.name)).to_be_in_viewport()
    assert gate(page, HOW_MANY.name).evaluate(BEGINS_IN_VIEW)
    page.get_by_role("link", name="Show everything").click()
    expect(page.locator(".gate.folded")).to_have_count(0)
    page.get_by_role("link", name="Step", exact=True).click()
    expect(page.locator(".gate.folded")).to_have_count(0)


@on_each_screen(KEYBOARD)
def test_a_skip_in_the_text_unfolds_it_in_place(open_page, screen) -> None:
    page = open_page("/redelivery?step=3")
    screen.press(gate(page).get_by_role("button", name="Skip and read on"))

    is_folded(page, False)
    is_folded(page, True, HOW_MANY.name)
    assert page.evaluate("document.activeElement.id") == f"ask-{WHEN.name}"
    assert page.url.endswith("/redelivery?step=3")
    page.reload()
    is_folded(page, False)


@on_each_screen(NO_SCRIPT, KEYBOARD, always="laptop laptop-no-script")
def test_a_question_is_skipped_whatever_was_typed_or_chosen(open_page, screen) -> None:
    number = next(one for one in contents.section("retries").predictions if one.kind == "number")
    page = open_page(f"/retries?pace=100&step={number.asked_at}")
    page.get_by_label("Your answer").fill("12")
    screen.press(page.get_by_role("button", name="Skip", exact=True))
    expect(page.locator(".outcome.skipped")).to_contain_text(number.right.text)
    page.goto(ASKING)
    screen.press(page.get_by_label(WRONG.text))
    screen.press(page.get_by_role("button", name="Skip", exact=True))

    expect(page.locator(".outcome.skipped")).to_contain_text(WHEN.right.text)


@on_each_screen(KEYBOARD)
def test_predict_first_brings_the_question_of_another_run_in_place(open_page, screen) -> None:
    page = open_page("/redelivery?step=3")
    page.evaluate("window.same = true")
    screen.press(gate(page, SLOW.name).get_by_role("link"))

    expect(page.locator("form.predict")).to_contain_text(SLOW.title)
    expect(page.locator("#ask")).to_be_focused()
    expect(page.locator("form.predict legend")).to_be_in_viewport()
    expect(page.get_by_label("The work takes")).to_have_value("25000")
    assert page.evaluate("window.same")
    page.go_back()
    at_step(page, 3)


@on_each_screen()
def test_a_second_tab_and_a_reload_know_the_answer(open_page) -> None:
    page = open_page(ASKING)
    other = page.context.new_page()
    other.goto("/redelivery?step=2")
    is_folded(other, True)
    page.get_by_label(WHEN.right.text).check()
    page.get_by_role("button", name="Answer", exact=True).click()
    expect(page.locator(".outcome.right")).to_be_visible()
    page.reload()
    expect(page.locator(".outcome.right")).to_be_visible()
    is_folded(page, False)

    other.locator("#t-next").click()  # whatever it asks for next brings the text along
    is_folded(other, False)
    other.goto(f"/redelivery?step={WHEN.asked_at}")
    expect(other.locator("form.predict")).to_have_count(0)
    expect(other.locator("#ask")).to_contain_text(f"You said {WHEN.right.text} here.")


def test_on_a_phone_an_answer_stays_when_a_reload_scrolls_to_where_one_was(open_page) -> None:
    page = open_page(ASKING, reduced_motion="reduce", viewport={"width": 390, "height": 844})
    page.evaluate("scrollTo(0, 600)")
    page.get_by_role("button", name="Skip", exact=True).click()
    at_step(page, WHEN.shown_at)
    page.reload()
    page.wait_for_function("() => scrollY > innerHeight / 3")
    page.evaluate("dispatchEvent(new Event('scroll'))")  # the browser's own may come before the script, or later

    expect(page.locator(".outcome")).to_be_visible()


@on_each_screen()
def test_reduced_motion_goes_to_the_answer_at_once(open_page) -> None:
    page = open_page(ASKING, reduced_motion="reduce")
    streams: list[str] = []
    page.on("request", lambda request: "/stream" in request.url and streams.append(request.url))
    page.get_by_label(WHEN.right.text).check()
    page.get_by_role("button", name="Answer", exact=True).click()

    expect(page.locator(".outcome.right")).to_be_visible()
    at_step(page, WHEN.shown_at)
    assert streams == []


@on_each_screen(KEYBOARD)
def test_who_wants_everything_shown_has_it_on_each_page(open_page, screen) -> None:
    page = open_page("/redelivery?step=3")
    screen.press(page.get_by_role("link", name="Show everything"))
    expect(page.locator(".gate.folded")).to_have_count(0)
    assert page.url.endswith("open=1")
    page.goto("/retries")
    expect(page.locator(".gate.folded")).to_have_count(0)
    screen.press(page.get_by_role("link", name="Ask me first again"))
    expect(page.locator(".gate.folded")).not_to_have_count(0)
    page.goto("/redelivery")

    expect(page.get_by_role("link", name="Show everything")).to_be_visible()
    is_folded(page, True)


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_axe_finds_nothing_where_it_asks_and_where_it_has_told(open_page, violations, scheme) -> None:
    page = open_page(ASKING, color_scheme=scheme, viewport={"width": 390, "height": 844}, has_touch=True)
    assert violations(page) == []
    page.get_by_label(WRONG.text).tap()
    page.get_by_role("button", name="Answer", exact=True).tap()
    expect(page.locator(".outcome.wrong")).to_be_in_viewport()

    assert violations(page) == []
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
    page.goto("/retries?step=10")
    assert violations(page) == []
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


def test_an_answer_that_cannot_be_sent_can_be_sent_again(open_page) -> None:
    page = open_page(ASKING, errors=("ERR_FAILED",))
    page.route("**/predictions/**", lambda route: route.abort())
    page.get_by_label(WHEN.right.text).check()
    page.get_by_role("button", name="Answer", exact=True).click()
    expect(page.locator("#status")).to_contain_text("does not answer")
    at_step(page, WHEN.asked_at)
    page.unroute("**/predictions/**")
    page.get_by_role("button", name="Answer", exact=True).click()

    expect(page.locator(".outcome.right")).to_be_visible()


def test_on_a_phone_the_next_question_has_its_buttons_below_a_long_reply(open_page) -> None:
    page = open_page("/job-queue", viewport={"width": 390, "height": 844}, reduced_motion="reduce")
    page.get_by_role("link", name="Predict first").first.click()
    page.get_by_label("at once, at").check()
    page.keyboard.press("Enter")
    expect(page.locator(".outcome.wrong")).to_be_visible()

    assert [] == page.locator("form.predict button").evaluate_all(COVERED)


def test_on_a_phone_an_answer_does_not_cover_the_heading_that_one_goes_to(open_page) -> None:
    asked = contents.section("redelivery").predictions[0]
    page = open_page(
        f"/redelivery?step={asked.shown_at}&said={asked.name}.skip", viewport={"width": 390, "height": 844}
    )
    expect(page.locator(".outcome")).to_be_visible()
    page.get_by_text("On this page").click()
    page.get_by_role("link", name="What it means").click()

    expect(page.locator(".outcome")).to_be_hidden()


@pytest.mark.parametrize("script", [True, False], ids=["script", "no-script"])
def test_on_a_phone_an_answer_gives_way_to_the_text_that_it_has_unfolded(open_page, script) -> None:
    phone = {"viewport": {"width": 390, "height": 844}, "reduced_motion": "reduce", "java_script_enabled": script}
    page = open_page("/redelivery", **phone)
    gate(page).get_by_role("link", name="Predict first").click()
    page.get_by_role("button", name="Skip", exact=True).click()
    page.get_by_role("link", name="Read on", exact=True).click()

    expect(page.locator(".outcome")).to_be_hidden()
    assert gate(page).locator("p, li").last.evaluate(BEGINS_IN_VIEW)


@pytest.mark.parametrize("height", [667, 844])
def test_reading_on_from_an_answer_leaves_the_text_where_it_is(open_page, height) -> None:
    page = open_page("/job-queue", viewport={"width": 390, "height": height}, reduced_motion="reduce")
    page.get_by_role("link", name="Predict first").first.click()
    for shown in ("form.predict", ".outcome + form.predict"):
        page.locator(shown).get_by_role("button", name="Skip", exact=True).click()
    read_on = page.get_by_role("link", name="Read on", exact=True)
    expect(read_on).to_be_in_viewport(ratio=0.99)
    expect(page.locator("#verdict-said")).not_to_contain_text("Read on")
    before = page.evaluate("scrollY")
    read_on.click()

    expect(page.locator(".outcome")).to_be_hidden()
    assert before == page.evaluate("scrollY")


def test_who_has_asked_for_everything_and_for_whole_runs_gets_both_on_the_next_page(open_page) -> None:
    page = open_page("/retries")
    page.get_by_role("link", name="Show everything").click()
    expect(page.locator(".gate.folded")).to_have_count(0)
    page.get_by_role("link", name="Show the whole run").click()
    expect(page.get_by_role("link", name="Only up to now")).to_be_visible()
    page.goto("/outbox")

    expect(page.locator(".gate.folded")).to_have_count(0)
    expect(page.get_by_role("link", name="Only up to now")).to_be_visible()


def test_who_reads_on_while_the_run_plays_to_the_answer_still_gets_the_verdict(open_page) -> None:
    page = open_page(f"/redelivery?pace=1500&each=1&step={WHEN.asked_at}")
    page.get_by_label(WRONG.text, exact=True).check()
    page.get_by_role("button", name="Answer", exact=True).click()
    expect(page.locator("#t-play")).to_have_text("Pause")
    page.mouse.move(200, 400)
    page.mouse.wheel(0, 600)

    expect(page.locator(".outcome")).to_contain_text(WRONG.reply)
