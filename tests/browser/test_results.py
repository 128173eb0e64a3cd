"""A learner finds out how they did wherever they have scrolled to, and can then go on."""

import pytest
from browser_helpers import DESKTOP, LARGE_MONITOR, PHONE, delayed_network, wait_for_scrolling
from playwright.sync_api import expect

from lessons.catalog import contents


class HeldScene:
    """A scene whose runs stay on their first step until the test calls `finish_run`."""

    def __init__(self, open_page, path, id, viewport, **options):
        self.page = open_page(f"{path}?pace=20#{id}", viewport=viewport, **options)
        self.scene = self.page.locator(f".scene[data-scene={id}]")
        self.message = self.page.locator("#status")
        wait_for_scrolling(self.page)
        self.page.evaluate(
            """() => {
              const send = fetch;
              const released = new Promise((resolve) => { window.releaseStreams = resolve; });
              window.fetch = async (url, options) => {
                if (String(url).includes("/stream")) await released;
                return send(url, options);
              };
            }"""
        )

    def start_run(self, selector):
        self.scene.locator(f"{selector}:visible").first.click()
        wait_for_scrolling(self.page)
        expect(self.scene.get_by_test_id("play")).to_have_text("Pause")

    def finish_run(self):
        self.page.evaluate("releaseStreams()")

    def scroll_by(self, distance_px):
        self.page.mouse.move(5, 300)
        has_scrolled = f"() => scrollY !== {self.page.evaluate('scrollY')}"
        self.page.mouse.wheel(0, distance_px)
        self.page.wait_for_function(has_scrolled)
        wait_for_scrolling(self.page)

    def scroll_to(self, element):
        """Scroll until an element is near the top of the window, and return its position."""
        self.page.mouse.wheel(0, 1)  # so that a click is no longer the learner's last input
        element.evaluate("element => scrollBy(0, element.getBoundingClientRect().top - 110)")
        self.page.wait_for_timeout(300)  # longer than the page's own SETTLE_MS
        return element.bounding_box()["y"]

    def press_continue(self):
        self.scene.get_by_role("link", name="Continue").click()


ANSWER = ".question button:has-text('One')"
CRASH_POINT = "[data-testid=crash-before-ack]"


@pytest.mark.sample("question-250", "question--1200", "goal-1200", "puzzle-250")
@pytest.mark.parametrize("distance_px", [250, 1200, -1200])
@pytest.mark.parametrize(
    ("path", "id", "control", "result"),
    [
        ("/redelivery", "slow-jobs", ANSWER, "Not quite."),
        ("/redelivery", "break-this-worker", CRASH_POINT, "Goal reached."),
        ("/outbox", "fix-it", ".check a", "crashes"),
    ],
    ids=["question", "goal", "puzzle"],
)
def test_on_a_phone_a_result_off_the_screen_is_repeated_and_not_scrolled_to(
    open_page, path, id, control, result, distance_px
):
    held = HeldScene(open_page, path, id, PHONE)
    held.start_run(control)
    held.scroll_by(distance_px)

    held.finish_run()

    expect(held.message).to_contain_text(result)
    expect(held.message).to_contain_text(f"In “{held.scene.locator('h2').first.text_content().strip()}”:")
    expect(held.scene.locator(".feedback strong, .goal-feedback strong")).not_to_be_in_viewport()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("id", "control", "result"),
    [("slow-jobs", ANSWER, "Not quite."), ("break-this-worker", CRASH_POINT, "Goal reached.")],
    ids=["question", "goal"],
)
def test_on_a_laptop_a_result_that_arrives_during_scrolling_is_repeated_and_not_scrolled_to(
    open_page, id, control, result
):
    held = HeldScene(open_page, "/redelivery", id, DESKTOP)
    held.start_run(control)
    # The stage moves to another scene only when scrolling stops, so it never does here.
    held.page.evaluate("setInterval(() => dispatchEvent(new Event('scroll')), 20)")
    held.scroll_by(900)

    held.finish_run()

    expect(held.message).to_contain_text(result)
    expect(held.scene.locator(".feedback strong, .goal-feedback strong")).not_to_be_in_viewport()


@pytest.mark.sample("phone, question")
@pytest.mark.parametrize(
    ("viewport", "id", "control", "reading"),
    [
        (PHONE, "slow-jobs", ANSWER, "#keep-the-lease-alive"),
        (PHONE, "break-this-worker", CRASH_POINT, "#slow-jobs"),
        (DESKTOP, "slow-jobs", ANSWER, "#keep-the-lease-alive"),
        (DESKTOP, "slow-jobs", ANSWER, "#takeaway"),
    ],
    ids=["phone, question", "phone, goal", "laptop, next scene", "laptop, further on"],
)
def test_a_late_result_does_not_move_the_text_being_read(open_page, viewport, id, control, reading):
    held = HeldScene(open_page, "/redelivery", id, viewport)
    held.page.evaluate("document.body.style.overflowAnchor = 'none'")  # like Safari
    held.start_run(control)
    heading = held.page.locator(reading)
    with delayed_network(held.page):
        top = held.scroll_to(heading)
    held.finish_run()

    expect(held.message).not_to_be_empty()
    assert heading.bounding_box()["y"] == pytest.approx(top, abs=2)


def test_on_a_phone_the_text_below_a_playing_run_stays_still_with_scroll_anchoring(open_page):
    held = HeldScene(open_page, "/redelivery", "slow-jobs", PHONE)
    held.start_run(ANSWER)
    scene = held.scene.locator("+ .scene")
    top = held.scroll_to(scene)  # The end of the log is still on the screen.

    held.finish_run()

    expect(held.message).not_to_be_empty()
    assert scene.bounding_box()["y"] == pytest.approx(top, abs=2)


def test_an_answer_that_arrives_late_does_not_move_the_text_being_read(open_page):
    held = HeldScene(open_page, "/redelivery", "slow-jobs", PHONE)
    held.page.evaluate("document.body.style.overflowAnchor = 'none'")  # like Safari
    heading = held.page.locator("#keep-the-lease-alive")
    with delayed_network(held.page):
        held.scene.locator(ANSWER).first.click()
        top = held.scroll_to(heading)
    held.finish_run()

    expect(held.message).not_to_be_empty()
    assert heading.bounding_box()["y"] == pytest.approx(top, abs=2)


@pytest.mark.slow
@pytest.mark.parametrize("late_request", ["**/retries?*play=1*", "**/questions/*"], ids=["run", "answer"])
def test_a_slow_question_neither_hides_nor_hurries_the_verdict_of_the_next_one(open_page, late_request):
    held = HeldScene(open_page, "/retries", "wait-then-retry", DESKTOP, intercept=True)
    late = []
    held.page.route(late_request, lambda route: late.append(route), times=1)
    with held.page.expect_request(late_request):
        held.scene.locator(".question button").first.click()
    held.press_continue()
    wait_for_scrolling(held.page)
    held.scene = held.page.locator(".scene[data-scene=when-many-jobs-fail-together]")
    held.start_run(".question button")

    late[0].continue_()

    expect(held.message).to_contain_text("In “Wait, then retry”:")
    expect(held.scene.get_by_test_id("feedback")).to_be_hidden()
    held.finish_run()
    expect(held.scene.get_by_test_id("feedback")).to_be_visible()


def test_on_a_phone_a_verdict_does_not_pull_the_learner_back_from_the_next_question(open_page):
    held = HeldScene(open_page, "/retries", "wait-then-retry", PHONE)
    held.start_run(".question button")
    # A phone rests on a run's last frame before it scrolls to the verdict. Answer the next question in that time.
    held.scene.locator(".verdict").evaluate(
        """(verdict) => {
          const option = document.querySelector("[data-scene=when-many-jobs-fail-together] .question button");
          new MutationObserver(() => option.click()).observe(verdict, { attributeFilter: ["hidden"] });
        }"""
    )

    held.scene.get_by_role("link", name="skip to the answer").dispatch_event("click")

    expect(held.message).to_contain_text("In “Wait, then retry”:")
    expect(held.scene.get_by_test_id("feedback")).not_to_be_in_viewport()


@pytest.mark.slow
@pytest.mark.parametrize("viewport", [DESKTOP, LARGE_MONITOR], ids=["laptop", "large monitor"])
def test_continue_during_an_answers_run_gives_the_verdict_and_lands_on_the_next_scene(open_page, viewport):
    held = HeldScene(open_page, "/redelivery", "slow-jobs", viewport)
    held.page.evaluate("document.body.style.overflowAnchor = 'none'")  # like Safari
    held.start_run(ANSWER)

    held.press_continue()

    expect(held.message).to_contain_text("In “Slow jobs”: Not quite.")
    wait_for_scrolling(held.page)
    expect(held.page.get_by_test_id("stage")).to_have_attribute("data-scene", "keep-the-lease-alive")
    expect(held.scene.get_by_test_id("question")).not_to_be_in_viewport()


@pytest.mark.parametrize("viewport", [DESKTOP, PHONE], ids=["laptop", "phone"])
def test_a_goal_is_reached_and_saved_when_the_learner_moves_on_during_its_run(open_page, viewport):
    held = HeldScene(open_page, "/dead-letters", "you-re-on-call", viewport)
    for action in ("Fix the template", "Correct the address", "Replay"):
        held.start_run(f".controls a:has-text('{action}')")

    with held.page.expect_response(lambda response: "step%3Dlast" in (response.request.post_data or "")):
        if viewport is PHONE:
            held.scene.locator("+ .scene a.start").click()
        else:
            held.press_continue()

    expect(held.message).to_contain_text("Goal reached.")
    expect(held.scene.get_by_test_id("goal")).to_have_class("reached")
    expect(held.page.get_by_test_id("stage")).to_have_attribute("data-scene", "which-errors-are-permanent")
    held.page.reload()
    expect(held.scene.get_by_test_id("goal")).to_have_class("reached")


@pytest.mark.slow
def test_a_miss_is_reported_when_the_learner_moves_on_during_its_run(open_page):
    held = HeldScene(open_page, "/redelivery", "break-this-worker", DESKTOP)
    held.start_run(".crash-listing a.gap")

    held.press_continue()

    expect(held.message).to_contain_text("Not yet.")
    expect(held.scene.get_by_test_id("goal")).not_to_have_class("reached")


@pytest.mark.slow
@pytest.mark.parametrize("has_run_ended", [False, True])
def test_a_phone_reports_a_puzzles_verdict_when_the_learner_starts_the_next_scene(open_page, has_run_ended):
    held = HeldScene(open_page, "/outbox", "fix-it", PHONE)
    held.start_run(".check a")
    held.scroll_by(250)
    if has_run_ended:
        held.finish_run()
        expect(held.scene.get_by_test_id("play")).to_have_text("Play again")

    held.scene.locator("+ .scene a.start").click()

    expect(held.message).to_contain_text("crashes")


def test_a_phone_reports_a_puzzles_verdict_when_the_learner_moves_on_before_it_loads(open_page):
    held = HeldScene(open_page, "/outbox", "fix-it", PHONE)
    with delayed_network(held.page):
        held.scene.get_by_role("link", name="Try to break it").click()
        held.scene.locator("+ .scene a.start").click()

    expect(held.message).to_contain_text("In “Fix it”: Checkout crashes")


@pytest.mark.sample("pause")
@pytest.mark.parametrize("control", ["#play", "+ .scene a.start"], ids=["pause", "next scene"])
def test_on_a_phone_a_message_leaves_the_caption_readable(open_page, control):
    held = HeldScene(open_page, "/redelivery", "slow-jobs", PHONE)
    held.start_run(ANSWER)
    held.scene.locator(control).click()

    expect(held.message).to_contain_text("Not quite.")
    caption = held.page.get_by_test_id("caption").bounding_box()
    assert held.message.bounding_box()["y"] >= caption["y"] + caption["height"]


@pytest.mark.sample("log")
@pytest.mark.parametrize("choice", ["diagram", "log"])
def test_on_a_phone_a_message_leaves_run_in_sight(open_page, choice):
    held = HeldScene(open_page, "/redelivery", "slow-jobs", PHONE)
    held.start_run(ANSWER)
    held.page.get_by_test_id(f"show-{choice}").click()
    held.page.locator("#tab-settings").click()
    held.page.locator(".settings select").select_option(index=1)
    wait_for_scrolling(held.page)
    if choice == "diagram":
        held.page.get_by_test_id("settings").evaluate("(form) => form.scrollIntoView()")

    held.finish_run()

    expect(held.message).to_contain_text("Not quite.")
    expect(held.message).to_be_in_viewport(ratio=0.99)
    buttons = held.page.locator(".settings .form-actions")
    expect(buttons).to_be_in_viewport(ratio=0.99)
    box = buttons.bounding_box()
    assert held.message.bounding_box()["y"] >= box["y"] + box["height"]


def test_a_late_verdict_does_not_undo_scrolling_after_continue(open_page):
    held = HeldScene(open_page, "/redelivery", "slow-jobs", DESKTOP)
    held.start_run(ANSWER)
    with delayed_network(held.page):
        held.press_continue()
        held.page.locator("#takeaway").evaluate("heading => heading.scrollIntoView()")  # like the scrollbar

    expect(held.message).to_contain_text("Not quite.")
    wait_for_scrolling(held.page)
    expect(held.page.locator("#keep-the-lease-alive")).not_to_be_in_viewport()


@pytest.mark.slow
def test_the_foot_of_a_chapter_leads_to_the_next_one(open_page):
    page = open_page("/redelivery")
    page.keyboard.press("End")
    onward = page.get_by_role("link", name=f"Next: {contents.chapter('idempotent-consumer').title}").last
    wait_for_scrolling(page)
    expect(onward).to_be_in_viewport()

    onward.click()

    page.wait_for_url("**/idempotent-consumer*")


@pytest.mark.parametrize("view", ["log", "diagram"])
def test_on_a_phone_a_goals_message_leaves_the_clock_and_the_outcome_in_view(open_page, view):
    held = HeldScene(open_page, "/redelivery", "break-this-worker", PHONE)
    held.start_run(CRASH_POINT)
    held.scene.get_by_test_id(f"show-{view}").check()
    held.finish_run()
    expect(held.scene.get_by_test_id("goal-feedback")).to_contain_text("Goal reached")
    row = held.scene.locator("#stage .caption-row")
    row.evaluate("row => scrollBy(0, row.getBoundingClientRect().top - 10)")
    wait_for_scrolling(held.page)

    # The same message as for feedback that arrives above the screen. Set like this, it doesn't time out.
    held.message.evaluate("message => { message.textContent = document.querySelector('p.reached').textContent; }")

    for name in ("clock", "outcome"):
        part = held.scene.get_by_test_id(name).bounding_box()
        assert 0 <= part["y"] < part["y"] + part["height"] <= held.message.bounding_box()["y"]


def test_on_a_phone_a_tap_closes_a_message_and_leaves_the_run_alone(open_page):
    page = open_page("/redelivery/short-lease?step=last", viewport=PHONE, reduced_motion="reduce")
    page.get_by_test_id("show-log").check()
    page.locator("#stage").evaluate("stage => stage.scrollIntoView()")
    wait_for_scrolling(page)
    message = page.locator("#status")
    message.evaluate("message => { message.textContent = 'Goal reached. '.repeat(9); }")
    caption = page.get_by_test_id("caption").text_content()

    message.click()

    expect(message).to_be_empty()
    expect(page.get_by_test_id("caption")).to_have_text(caption)


@pytest.mark.parametrize("view", ["log", "diagram"])
def test_on_a_phone_a_goals_message_covers_no_button_or_tab(open_page, view):
    path = "/job-queue/by-hand?scene=drive-the-queue&ops=enqueue+claim.A+send.A+ack.A&step=last"
    page = open_page(path, viewport=PHONE, reduced_motion="reduce")
    page.get_by_test_id(f"show-{view}").check()
    page.locator("#stage").evaluate("stage => scrollBy(0, stage.getBoundingClientRect().top - 60)")
    wait_for_scrolling(page)
    message = page.locator("#status")

    message.evaluate("message => { message.textContent = 'Goal reached. '.repeat(9); }")

    expect(message).to_be_in_viewport(ratio=0.99)
    box = message.bounding_box()
    parts = page.locator("#stage :is(.clock, a.action, .tabs a, .button):visible").all()
    assert parts
    for part in (part.bounding_box() for part in parts):
        assert part["y"] + part["height"] <= box["y"] or part["y"] >= box["y"] + box["height"]
