"""A queue driven by hand, goal by goal, as a person does it: with and without JavaScript, by keyboard, on a phone."""

import pytest
from places import COVERED
from playwright.sync_api import Locator, Page, Route, expect
from screens import NO_SCRIPT, SIZES, WAYS, on_each_screen
from telling import KNOWN

from lessons import contents
from lessons.s02_job_queue.demo import MOST_OPERATIONS

SLUG = next(section.slug for section in contents.sections() if section.controls)
EMPTY = f"/{SLUG}?ops=none"
EVERY = f"{EMPTY}&every=1"
STALE = f"/{SLUG}?ops=enqueue+claim.A+advance.30000+claim.B+ack.A+fail.B"
PHONE = {"viewport": {"width": 390, "height": 844}}
with_and_without_script = pytest.mark.parametrize("js", [True, False], ids=["script", "no script"])
# What is pressed is the same at each size and only lies elsewhere: beside the text, or in a strip above it.
each_way = on_each_screen(*WAYS, always="desktop phone phone-no-script")
beside_and_above = on_each_screen(always="desktop phone")
FIRST_GOALS = [
    ("enqueue-receipt", [("enqueue-receipt", "The checkout enqueues job-1")]),
    ("claim-a", [("claim-a", "Worker A claims job-1"), ("ack-a", "Worker A acks job-1")]),
    (
        "fail-a",
        [
            ("again", "an empty queue"),
            ("enqueue-receipt", "The checkout enqueues job-1"),
            ("claim-a", "Worker A claims job-1"),
            ("fail-a", "due again at t=1s"),
            ("due", "The clock moves on 1s"),
            ("claim-a", "attempt 2"),
            ("ack-a", "Worker A acks job-1"),
        ],
    ),
    (
        "crash-a",
        [
            ("again", "an empty queue"),
            ("enqueue-receipt", "The checkout enqueues job-1"),
            ("claim-a", "Worker A claims job-1"),
            ("crash-a", "Worker A dies"),
            ("lease", "lease on job-1 ended"),
            ("claim-b", "Worker B claims job-1"),
            ("ack-b", "Worker B acks job-1"),
        ],
    ),
]
PRESSES = [
    ("enqueue-receipt", "The checkout enqueues job-1"),
    ("claim-a", "Worker A claims job-1"),
    ("lease", "lease on job-1 ended"),
    ("claim-b", "Worker B claims job-1"),
    ("ack-a", "although worker B holds it now"),
    ("fail-b", "the queue has no such job"),
]


def press(page: Page, id: str, sentence: str, by=Locator.click) -> None:
    by(page.locator(f"#d-{id}"))
    expect(page.locator(".sentence")).to_contain_text(sentence)


def window(size):
    return {"viewport": {"width": size[0], "height": size[1]}}


def goal(page: Page, number: int) -> None:
    expect(page.locator("#h-goal .nth")).to_contain_text(f"Goal {number} of 12")


def choose(page: Page, id: str) -> None:
    page.locator("#d-goals > summary").click()
    page.locator(f"#d-goal-{id}").click()
    expect(page.locator("#d-goals")).not_to_have_attribute("open", "")


# Goals

TITLES = [one.title for one in contents.section(SLUG).goals]
HEIGHTS = """(goal, titles) => titles.map((title) => {
  goal.querySelector(".title").textContent = title;
  return goal.offsetHeight;
})"""
MIDDLE = "one => (({ x, y, width, height }) => [x + width / 2, y + height / 2])(one.getBoundingClientRect())"


@with_and_without_script
def test_it_opens_with_an_empty_queue_and_the_first_goal_above_the_board_and_all_of_it_in_view(open_page, js) -> None:
    page = open_page(f"/{SLUG}", js=js)

    goal(page, 1)
    expect(page.locator(".job")).to_have_count(0)
    expect(page.locator(".drive-buttons .button")).to_have_count(3)
    expect(page.locator("#t-play")).to_have_attribute("aria-disabled", "true")  # one step is no run
    for name, (width, height) in SIZES.items():
        page.set_viewport_size({"width": width, "height": height})
        assert page.locator("#h-goal, .lane, .drive-buttons .button").evaluate_all(COVERED) == [], name
        tops = page.locator("#goal, #board, #d-enqueue-receipt").evaluate_all(TOPS)
        assert tops[0] < tops[1] and tops[0] < tops[2], name
        assert len(set(page.locator("#goal").evaluate(HEIGHTS, TITLES))) == 1, name
    there = page.locator("#d-undo").evaluate(MIDDLE)
    press(page, *PRESSES[0])
    goal(page, 2)
    assert page.evaluate("at => document.elementFromPoint(...at).closest('a')?.id ?? 'd-undo'", there) == "d-undo"


@each_way
def test_each_of_the_first_goals_brings_the_buttons_that_it_needs(open_page, screen) -> None:
    page = open_page(f"/{SLUG}")
    for number, (first, presses) in enumerate(FIRST_GOALS, start=1):
        if not screen.js and number > 2:  # nothing is kept, so each session stands for itself
            page.goto(f"/{SLUG}?ops=none&goal={['tried-again', 'back-after-a-crash'][number - 3]}")
        goal(page, number)
        expect(page.locator(f"#d-{first}")).to_be_visible()
        needed = {f"#d-{id}" for id, _ in presses} - {"#d-again"}
        assert page.locator(", ".join(needed)).evaluate_all(COVERED) == []
        for id, sentence in presses[0 if screen.js or number < 3 else 1 :]:
            press(page, id, sentence, screen.press)
    goal(page, 5)


def test_a_button_is_there_once_its_goal_is_and_stays(open_page) -> None:
    page = open_page(f"/{SLUG}")
    expect(page.locator("#d-claim-a")).to_have_count(0)
    press(page, *PRESSES[0])
    expect(page.locator("#d-claim-a")).to_be_visible()
    press(page, "again", "an empty queue")

    goal(page, 2)
    expect(page.locator("#d-claim-a")).to_be_visible()
    page.reload()
    goal(page, 2)


@each_way
def test_a_hint_says_what_to_press_and_stays_beside_the_play(open_page, screen) -> None:
    page = open_page(f"/{SLUG}?ops=enqueue")
    screen.press(page.locator(".goal-hint > summary"))

    expect(page.locator(".goal-hint p")).to_contain_text("Press “Claim” of worker A, then “Ack”")
    assert page.locator(".goal-hint p, .sentence, .lane, #d-claim-a").evaluate_all(COVERED) == []
    if screen.js:
        press(page, "claim-a", "Worker A claims job-1")
        expect(page.locator(".goal-hint p")).to_be_visible()
        press(page, "ack-a", "Worker A acks job-1")
        expect(page.locator(".goal-hint p")).to_be_hidden()  # it is the next goal's


@pytest.mark.parametrize("size", [SIZES["laptop"], SIZES["tablet"]], ids=["laptop", "tablet"])
def test_an_open_hint_leaves_the_buttons_that_it_names_in_view(open_page, size) -> None:
    page = open_page(f"{EMPTY}&goal=back-after-a-crash", **window(size))
    page.locator(".goal-hint > summary").click()

    assert page.locator("#d-enqueue-receipt, #d-crash-a, #g-clock .button").evaluate_all(COVERED) == []


@each_way
def test_one_switch_shows_all_buttons(open_page, screen) -> None:
    page = open_page(f"/{SLUG}")
    screen.press(page.get_by_role("link", name="All buttons"))
    expect(page.locator("#d-renew-b")).to_be_visible()
    expect(page.locator("#f-producer")).to_be_visible()
    press(page, "enqueue-invoice", "render-invoice")
    expect(page.locator("#d-renew-b")).to_be_visible()
    screen.press(page.get_by_role("link", name="Fewer buttons"))

    expect(page.locator("#d-renew-b")).to_have_count(0)
    expect(page.locator("#d-enqueue-invoice")).to_be_visible()  # what was pressed stays


def test_the_switch_is_remembered_for_the_next_page(open_page) -> None:
    page = open_page(f"/{SLUG}")
    page.get_by_role("link", name="All buttons").click()
    expect(page.get_by_role("link", name="Fewer buttons")).to_be_visible()
    page.goto(f"/{SLUG}?ops=enqueue")
    expect(page.locator("#d-renew-b")).to_be_visible()
    page.get_by_role("link", name="Fewer buttons").click()
    expect(page.get_by_role("link", name="All buttons")).to_be_visible()
    page.reload()
    page.wait_for_load_state("networkidle")

    expect(page.locator("#d-renew-b")).to_have_count(0)


@pytest.mark.parametrize("size", [SIZES["tablet"], SIZES["phone"]], ids=["tablet", "phone"])
@pytest.mark.parametrize("address", [f"{EMPTY}&goal=given-back", f"{STALE}&every=1"], ids=["last goal", "all"])
@with_and_without_script
def test_goal_board_and_buttons_stay_in_view_together_while_the_text_is_read(open_page, size, address, js) -> None:
    page = open_page(address, js=js, **window(size))
    for share in (0, 0.4, 1):
        page.evaluate(
            f"scrollTo({{ top: {share} * (document.body.scrollHeight - innerHeight) - 200, behavior: 'instant' }})"
        )
        bar = page.locator("#h-goal, #board, #d-enqueue-receipt")
        assert bar.evaluate_all(COVERED) == []
        assert page.locator("#lab").bounding_box()["height"] <= 0.8 * size[1]
    last = page.locator("#d-again")
    last.scroll_into_view_if_needed()  # in the strip: the board does not move
    assert page.locator("#h-goal, #board, #d-again").evaluate_all(COVERED) == []


def test_on_a_phone_on_its_side_the_strip_does_not_cover_the_text(open_page) -> None:
    page = open_page(STALE, viewport={"width": 844, "height": 390})

    assert "static" == page.locator("#lab").evaluate("one => getComputedStyle(one).position")


@with_and_without_script
def test_the_text_goes_through_its_own_session_and_one_link_begins_anew(open_page, js) -> None:
    page = open_page(f"/{SLUG}?step=5", js=js)
    goal(page, 1)
    expect(page.locator(".drive-buttons")).to_have_count(0)
    page.get_by_role("link", name="Begin with an empty queue").click()

    expect(page.locator(".sentence")).to_contain_text("an empty queue")
    goal(page, 1)
    press(page, *PRESSES[0])


def test_what_the_text_leads_to_reaches_no_goal_and_whoever_goes_on_from_there_does(open_page) -> None:
    page = open_page(f"/{SLUG}?open=1", **window((1440, 900)))
    page.get_by_role("link", name="at 30 s", exact=True).click()
    expect(page.locator(".sentence")).to_contain_text("Worker B claims job-1")
    page.wait_for_load_state("networkidle")
    page.goto("/progress")
    expect(page.locator("main")).not_to_contain_text("Put a job into the queue")
    page.goto(f"/{SLUG}?open=1")
    page.get_by_role("link", name="at 30 s", exact=True).click()
    press(page, "again", "an empty queue")
    press(page, *PRESSES[0])
    page.wait_for_load_state("networkidle")
    page.goto("/progress")

    expect(page.locator("main")).to_contain_text("Put a job into the queue")


@pytest.mark.parametrize("then", ["reload", "step", "back", "goal", "question"])
def test_a_run_of_the_text_is_not_the_readers_however_it_is_looked_at(open_page, then) -> None:
    page = open_page(f"/{SLUG}", reduced_motion="reduce", **window((1440, 900)))
    page.get_by_role("link", name="what becomes of the job").click()
    expect(page.locator(".sentence")).to_contain_text("dead letters")
    match then:
        case "reload":
            page.reload()
        case "step":
            page.locator("#t-back").click()
            expect(page.locator(".sentence")).to_contain_text("claims")
        case "back":
            press(page, "again", "an empty queue")
            page.go_back()
            expect(page.locator(".sentence")).to_contain_text("dead letters")
        case "goal":
            page.locator("#d-goals > summary").click()
            page.locator(".goal .title").nth(2).click()
            goal(page, 3)
        case "question":
            press(page, "again", "an empty queue")
            page.locator("a[data-ask][href*='fail.A+enqueue.invoice']").first.click()
            page.locator("#ask").get_by_role("button", name="Skip").click()
            expect(page.locator(".outcome")).to_be_visible()
    page.wait_for_load_state()
    page.evaluate(KNOWN)
    page.goto("/progress")

    expect(page.locator("main")).not_to_contain_text("Put a job into the queue")


@beside_and_above
def test_a_goal_is_chosen_from_the_list_and_again_by_its_next_one(open_page) -> None:
    page = open_page(f"/{SLUG}")
    choose(page, "dead-in-three")
    goal(page, 5)
    expect(page.locator("#goal")).to_be_focused()
    for id, sentence in [*PRESSES[:2], ("fail-permanent-a", "dead letters")]:
        press(page, id, sentence)

    goal(page, 6)
    expect(page.locator("#status")).to_have_text(
        "Goal reached: Start again, and get a job into the dead letters in the fewest operations. "
        "Next: Deliver a job twice, and nobody crashes."
    )


@on_each_screen(NO_SCRIPT, always="laptop laptop-no-script")
def test_old_links_to_goals_and_holes_lead_to_what_there_is_now(open_page) -> None:
    page = open_page(f"/{SLUG}#goals")
    expect(page.locator("#goals")).to_be_in_viewport()
    page = open_page(f"/{SLUG}#six-holes")
    expect(page.locator("#six-holes")).to_be_in_viewport()
    assert [] == page.locator("#six-holes").evaluate_all(COVERED)
    page.get_by_role("link", name="the six holes").click()

    expect(page.locator("h1")).to_have_text("Six holes")
    expect(page.get_by_role("heading", name="4. An id is forgotten at the ack")).to_have_count(1)


@beside_and_above
def test_by_keyboard_alone_two_goals_are_reached_and_said(open_page) -> None:
    page = open_page(f"/{SLUG}")

    def reach(selector: str) -> None:
        for _ in range(80):
            if page.evaluate("one => document.activeElement.matches(one)", selector):
                return
            page.keyboard.press("Tab")
        raise AssertionError(selector)

    reach(".goal-hint > summary")
    page.keyboard.press("Enter")
    expect(page.locator(".goal-hint p")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator(".goal-hint p")).to_be_hidden()
    reach("#d-enqueue-receipt")
    page.keyboard.press("Enter")
    expect(page.locator("#status")).to_have_text(
        "Goal reached: Put a job into the queue. Next: Get a job done: a worker claims it and acks it."
    )
    reach("#d-claim-a")
    page.keyboard.press("Space")
    expect(page.locator(".sentence")).to_contain_text("Worker A claims")
    reach("#d-ack-a")
    page.keyboard.press("Enter")
    expect(page.locator("#status")).to_contain_text("Goal reached: Get a job done")
    goal(page, 3)


@beside_and_above
def test_the_list_of_goals_opens_over_the_stage_moves_nothing_and_closes_by_a_press_elsewhere(open_page) -> None:
    page = open_page(f"/{SLUG}?ops=enqueue")
    before = page.locator(".lane, .drive-buttons .button").evaluate_all(TOPS)
    page.locator("#d-goals > summary").click()
    expect(page.locator("#goals")).to_be_visible()
    assert before == page.locator(".lane, .drive-buttons .button").evaluate_all(TOPS)
    page.locator("#h-goal").click()

    expect(page.locator("#goals")).to_be_hidden()


@on_each_screen(always="desktop laptop tablet phone")
def test_nothing_shifts_while_a_goal_lasts(open_page) -> None:
    page = open_page(f"/{SLUG}?ops=enqueue+claim.A&goal=late-ack-loses-a-job")
    places = []
    for id, sentence in [("second", "The clock"), *PRESSES[2:4], ("ack-a", "although worker B holds it now")]:
        press(page, id, sentence)
        places.append(page.locator("#goal, #board, #drive, #d-claim-a, #d-claim-b").evaluate_all(TOPS_INSIDE))

    assert all(max(tops) - min(tops) <= 1 for tops in zip(*places, strict=True)), places  # rounded, each


def test_a_note_on_a_phone_takes_no_tap(open_page) -> None:
    page = open_page(f"{EMPTY}&goal=delivered-twice", has_touch=True, reduced_motion="reduce", **PHONE)
    for id, sentence in PRESSES[:4]:
        page.locator(f"#d-{id}").tap()
        expect(page.locator(".sentence")).to_contain_text(sentence)
    note = page.locator("#status")
    expect(note).to_contain_text("Goal reached")
    assert note.bounding_box()["height"] < 50, "one line: the rest is heard"
    assert "none" == note.evaluate("one => getComputedStyle(one).pointerEvents")
    page.locator(".prose p").last.scroll_into_view_if_needed()
    lab, said = page.locator("#lab").bounding_box(), note.bounding_box()
    assert lab and said and lab["y"] + lab["height"] <= said["y"], "the strip stays free"
    page.locator("#d-ack-b").tap()

    expect(page.locator(".sentence")).to_contain_text("Worker B acks")


@on_each_screen(*WAYS, always="tablet-keyboard")
def test_a_job_is_delivered_twice_though_nobody_crashes_with_goal_and_board_in_view(open_page, screen) -> None:
    page = open_page(f"{EMPTY}&goal=delivered-twice")
    for id, sentence in PRESSES[:4]:
        press(page, id, sentence, screen.press)
        for part in ("#h-goal", "#board"):
            expect(page.locator(part)).to_be_in_viewport(ratio=0.99)

    expect(page.locator(".goal:has(#d-goal-delivered-twice) .verdict")).to_have_text("reached")


# Buttons


@each_way
def test_a_job_is_lost_by_hand_and_undone(open_page, screen) -> None:
    page = open_page(EVERY)
    for id, sentence in PRESSES:
        press(page, id, sentence, screen.press)

    expect(page.locator("#d-goals > summary")).to_contain_text("4 reached")
    assert page.url.endswith(f"{STALE}&every=1")
    press(page, "undo", "although worker B holds it now")
    reached = 4 if screen.js else 3  # without a script none is kept
    expect(page.locator("#d-goals > summary")).to_contain_text(f"{reached} reached")
    press(page, "again", "an empty queue")
    assert page.url.startswith(page.url.partition("?")[0] + "?ops=none")


def test_a_press_keeps_focus_scroll_and_what_is_unfolded(open_page) -> None:
    page = open_page(f"{EMPTY}&goal=tried-again", viewport={"width": 900, "height": 800})
    page.locator(".goal-hint > summary").click()
    button = page.locator("#d-enqueue-receipt")
    button.scroll_into_view_if_needed()
    before = button.bounding_box()["y"]
    button.focus()
    page.keyboard.press("Enter")
    expect(page.locator(".sentence")).to_contain_text("job-1")
    page.keyboard.press("Enter")
    expect(page.locator(".sentence")).to_contain_text("job-2")

    expect(button).to_be_focused()
    expect(page.locator(".goal-hint")).to_have_attribute("open", "")
    assert abs(before - button.bounding_box()["y"]) <= 2


def test_the_other_queue_is_compared_in_a_drawer_and_one_link_goes_there(open_page) -> None:
    page = open_page(STALE, viewport={"width": 1440, "height": 900})
    page.locator("#d-comparison > summary").click()
    page.locator("#d-other").click()

    expect(page.locator("#d-choice-2")).to_have_attribute("aria-current", "true")
    expect(page.locator("#d-comparison")).to_have_attribute("open", "")


def test_without_javascript_it_says_how_the_goals_are_kept(open_page) -> None:
    page = open_page(STALE, js=False)
    words = "“Mark as read” at the end of the page keeps the goals"
    expect(page.locator("#d-goals .more")).to_contain_text(words)
    page.get_by_role("button", name="Mark as read").click()
    page.goto(STALE)
    expect(page.locator("#d-goals .more")).to_have_count(0)

    page = open_page(STALE)
    expect(page.get_by_text(words)).to_be_hidden()


def test_a_button_that_can_no_longer_be_used_keeps_the_focus(open_page) -> None:
    page = open_page(f"/{SLUG}?ops=enqueue")
    button = page.locator("#d-claim-a")
    button.focus()
    page.keyboard.press("Enter")
    expect(button).to_have_attribute("aria-disabled", "true")
    expect(button).to_be_focused()
    address = page.url
    page.keyboard.press("Enter")
    button.click(force=True)

    assert address == page.url


@pytest.mark.parametrize(
    ("query", "pressed", "then", "next"),
    [
        ("ops=enqueue+claim.A+ack.A&step=2", "#d-last", "#drive", "#d-enqueue-receipt"),
        ("ops=enqueue+claim.A+fail.A.permanent&every=1", "#d-replay-job-1", "#g-session", "#d-replay"),
        (
            f"ops={'+'.join(['enqueue'] * (MOST_OPERATIONS - 1))}&every=1",
            "#b-producer",
            "#g-producer",
            "#d-enqueue-receipt",
        ),
    ],
    ids=["last step", "replay", "menu"],
)
def test_a_control_that_is_gone_once_pressed_hands_the_focus_to_what_a_second_press_does_nothing_to(
    open_page, query, pressed, then, next
) -> None:
    page = open_page(f"/{SLUG}?{query}")
    page.locator(pressed).focus()
    page.keyboard.press("Enter")
    expect(page.locator(pressed)).to_be_hidden()

    expect(page.locator(then)).to_be_focused()
    address = page.url
    page.keyboard.press("Enter")
    page.keyboard.press("Space")
    page.wait_for_timeout(300)
    assert address == page.url
    expect(page.locator(then)).to_be_focused()
    page.keyboard.press("Tab")
    assert page.evaluate("next => document.activeElement.matches(next)", next)


@pytest.mark.parametrize("key", ["End", "k"])
def test_the_way_to_the_last_step_that_another_key_takes_away_hands_the_focus_on_too(open_page, key) -> None:
    page = open_page(f"{STALE}&view=present&pace=100&step=8")
    page.locator("#d-last").focus()
    page.keyboard.press(key)
    expect(page.locator("#d-last")).to_be_hidden()

    expect(page.locator("#drive")).to_be_focused()


def test_quick_presses_all_count(open_page) -> None:
    page = open_page(EMPTY)
    for _ in range(5):
        page.locator("#d-enqueue-receipt").click(no_wait_after=True)

    expect(page.locator(".sentence")).to_contain_text("job-5")
    assert page.url.endswith("ops=enqueue+enqueue+enqueue+enqueue+enqueue")


def test_a_step_that_is_pressed_before_the_answer_is_one_of_the_run_that_comes(open_page) -> None:
    page = open_page(EMPTY)
    held: list[Route] = []
    page.route(f"**/{SLUG}?*", held.append, times=1)
    page.locator("#d-enqueue-receipt").click()
    page.keyboard.press("ArrowLeft")
    expect(page.locator("#transport")).to_have_attribute("data-total", "1")
    held.pop().continue_()

    expect(page.locator("#transport")).to_have_attribute("data-total", "2")
    expect(page.locator("#transport")).to_have_attribute("data-step", "1")


def test_presses_and_steps_that_mix_all_count(open_page) -> None:
    page = open_page(f"/{SLUG}?ops=enqueue")
    for _ in range(3):
        page.locator("#d-enqueue-receipt").click(no_wait_after=True)
        page.keyboard.press("ArrowLeft")
        page.keyboard.press("ArrowRight")
    page.locator("#d-enqueue-receipt").click(no_wait_after=True)

    expect(page.locator(".sentence")).to_contain_text("job-5")
    assert page.url.endswith("ops=enqueue+enqueue+enqueue+enqueue+enqueue")


def test_a_press_counts_although_an_answer_has_moved_the_button_meanwhile(open_page) -> None:
    page = open_page(EMPTY)
    button = page.locator("#d-enqueue-receipt")
    button.hover()
    page.mouse.down()
    button.evaluate("button => button.replaceWith(button.cloneNode(true))")
    page.mouse.up()

    expect(page.locator(".sentence")).to_contain_text("job-1")


def test_form_and_steps_in_words_follow_a_press(open_page) -> None:
    page = open_page(EVERY)
    press(page, "enqueue-invoice", "render-invoice")

    expect(page.get_by_label("Operations", exact=True)).to_have_value("enqueue.invoice")
    page.locator(".all-steps summary").click()
    expect(page.locator(".all-steps")).to_contain_text("The checkout enqueues job-1 (render-invoice).")


def test_the_back_button_takes_a_press_back(open_page) -> None:
    page = open_page(EMPTY)
    press(page, "enqueue-receipt", "job-1")
    press(page, "claim-a", "Worker A claims")
    page.go_back()
    expect(page.locator(".sentence")).to_contain_text("The checkout enqueues job-1")
    page.reload()

    expect(page.locator(".sentence")).to_contain_text("The checkout enqueues job-1")


@pytest.mark.parametrize("js", [True, False])
def test_an_id_is_chosen_from_a_list(open_page, js) -> None:
    page = open_page(f"/{SLUG}?ops=enqueue&queue=hardened&every=1", js=js)
    page.get_by_label("With a given id").select_option("job-1, render-invoice, again")
    page.get_by_role("button", name="Enqueue", exact=True).click()

    expect(page.locator(".sentence")).to_contain_text("refused")
    expect(page.locator(".sentence")).to_contain_text("job-1")
    assert "queue=hardened" in page.url


def test_stepping_back_leaves_the_session_as_it_is(open_page) -> None:
    page = open_page(STALE)
    page.locator("#t-back").click()
    expect(page.locator(".drive-behind")).to_contain_text("You look at step 8 of 9")
    expect(page.locator(".drive-moves [aria-current]")).to_have_text("ack.A")
    press(page, "claim-a", "the queue is empty")

    assert page.url.endswith("ack.A+fail.B+claim.A")


@pytest.mark.parametrize("js", [True, False])
def test_the_panel_says_that_the_board_is_behind_it_and_leads_to_the_end(open_page, violations, js) -> None:
    page = open_page(f"{STALE}&step=5", js=js)
    expect(page.locator(".drive-behind")).to_contain_text("You look at step 5 of 9")
    assert not js or violations(page) == []
    page.get_by_role("link", name="Go to the last step").click()

    expect(page.locator("#transport")).to_have_attribute("data-step", "9")
    expect(page.locator(".drive-behind")).to_be_hidden()


def test_the_panel_follows_a_play(open_page) -> None:
    page = open_page(f"{STALE}&pace=100&step=2")
    page.locator("#t-play").click()
    expect(page.locator("#t-play")).to_have_text("Replay")

    expect(page.locator(".drive-behind")).to_be_hidden()
    page.locator("#t-back").click()
    expect(page.locator(".drive-behind")).to_contain_text("You look at step 8 of 9")


@with_and_without_script
@pytest.mark.parametrize("id", ["first-job", "late-ack-refused"])
def test_a_folded_solution_reaches_its_goal(open_page, id, js) -> None:
    page = open_page(EMPTY, js=js)
    page.locator("#d-goals > summary").click()
    page.locator(f"#d-solution-{id} > summary").click()
    page.locator(f"#d-solve-{id}").click()
    expect(page.locator("#transport")).not_to_have_attribute("data-step", "1")
    page.locator("#d-goals > summary").click()

    expect(page.locator(f".goal:has(#d-goal-{id}) .verdict")).to_have_text("reached")


def test_goals_that_were_reached_in_other_sessions_count(open_page, violations) -> None:
    page = open_page(EVERY)
    for id, sentence in [
        *PRESSES[:2],
        ("fail-permanent-a", "dead letters"),
        ("again", "an empty queue"),
        *PRESSES[:4],
    ]:
        press(page, id, sentence)
    expect(page.locator("#status")).to_contain_text("Goal reached: Deliver a job twice, and nobody crashes.")
    expect(page.locator("#d-goals > summary")).to_contain_text("3 reached")
    page.reload()

    expect(page.locator("#d-goals > summary")).to_contain_text("3 reached")
    page.locator("#d-goals > summary").click()
    expect(page.locator(".goal:has(#d-goal-delivered-twice) .verdict")).to_have_text("reached")
    expect(page.locator(".goal:has(#d-goal-dead-in-three) .verdict")).to_have_text("reached before")
    expect(page.locator(".goal time")).to_have_count(1)
    assert violations(page) == []


def test_a_goal_that_an_opened_address_reaches_is_kept_before_the_first_press(open_page) -> None:
    page = open_page("/healthz")
    held: list[Route] = []
    page.route("**/progress/place/*", lambda route: held.append(route), times=1)
    page.goto(STALE)
    page.locator("#d-again").click()
    held[0].continue_()

    expect(page.locator(".sentence")).to_contain_text("an empty queue")
    expect(page.locator("#d-goals > summary")).to_contain_text("4 reached")


def test_a_goal_that_could_not_be_told_is_told_when_it_is_reached_again(open_page) -> None:
    page = open_page(EMPTY, errors=("ERR_FAILED",))
    page.route("**/progress/place/*", lambda route: route.abort())
    press(page, *PRESSES[0])
    press(page, "undo", "an empty queue")
    expect(page.locator("#d-goals > summary")).to_contain_text("0 reached")
    page.unroute("**/progress/place/*")
    press(page, *PRESSES[0])
    press(page, "again", "an empty queue")

    expect(page.locator("#d-goals > summary")).to_contain_text("1 reached")


@pytest.mark.parametrize(("scheme", "widths"), [("light", (320, 768, 1440)), ("dark", (1440, 390))])
def test_axe_finds_nothing_and_nothing_overflows(open_page, violations, scheme, widths) -> None:
    page = open_page(f"{STALE}&every=1", color_scheme=scheme)
    for opened in (".goal-hint", "#d-goals"):
        page.locator(f"{opened} > summary").click()
        for width in widths:
            page.set_viewport_size({"width": width, "height": 844})
            assert width == page.evaluate("document.documentElement.scrollWidth")
        assert violations(page) == []


@pytest.mark.parametrize(
    ("width", "height", "scheme", "js"),
    [(1280, 720, "light", False), (1920, 1080, "dark", True), (390, 844, "light", True)],
)
def test_the_presenter_drives_the_queue_beside_its_board_and_sees_the_life_of_a_job(
    open_page, violations, width, height, scheme, js
) -> None:
    page = open_page(f"{EMPTY}&view=present", js=js, color_scheme=scheme, viewport={"width": width, "height": height})
    for id, sentence in [
        ("choice-2", "an empty queue"),
        *PRESSES[:3],
        ("claim-b", "Worker B claims job-1"),
        ("fail-permanent-b", "dead letters"),
        ("replay-job-1", "out of the dead letters"),
        ("undo", "dead letters"),
        ("again", "an empty queue"),
        ("enqueue-invoice", "render-invoice"),
    ]:
        press(page, id, sentence)
        assert "view=present" in page.url
    page.get_by_role("button", name="Enqueue", exact=True).click()
    expect(page.locator(".sentence")).to_contain_text("refused")
    assert "view=present" in page.url

    assert width == page.evaluate("document.documentElement.scrollWidth")
    lanes = page.locator(".lane")
    lanes.last.scroll_into_view_if_needed()
    assert lanes.evaluate_all(COVERED) == []
    expect(page.locator(".lifecycle .place.here")).to_contain_text("waiting")
    if width >= 960:
        page.locator("#drive .button").first.focus()  # with the focus in them the buttons stay
        for one in page.locator("#drive .button").all():
            one.scroll_into_view_if_needed()
            assert page.locator(f"#{one.get_attribute('id')}, .lane").evaluate_all(COVERED) == []
    if js and width >= 960:
        for _ in range(3):  # after the board and the picture
            page.keyboard.press("z")
        letters = "one => parseFloat(getComputedStyle(one).fontSize) * one.getScreenCTM().a"
        assert page.locator(".lifecycle text").first.evaluate(letters) > height / 50
        page.keyboard.press("Escape")
    if js:
        assert violations(page) == []
    page.locator("#t-view").click()
    expect(page.locator(".lede")).to_be_visible()


# Of what scrolls in the panel of the buttons, its place there.
TOPS_INSIDE = """all => all.map(one => {
  const panel = one.parentElement.closest("#drive");
  const above = panel ? panel.getBoundingClientRect().top - panel.scrollTop : 0;
  return Math.round(one.getBoundingClientRect().top - above);
})"""
TOPS = "all => all.map(one => Math.round(one.getBoundingClientRect().top))"
