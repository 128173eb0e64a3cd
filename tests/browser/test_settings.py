"""The page runs the experiment that the learner set up in Settings or on Compare."""

import re

import pytest
from browser_helpers import DESKTOP, PHONE, SIDEWAYS_TABLET, delayed_network, wait_for_stage
from playwright.sync_api import expect

SLOW_JOB = "/redelivery/short-lease?step=3&tab=settings&skip=1"


def setting(page, name):
    return page.locator(f"form.settings [name='{name}']")


def click(page, selector):
    page.locator(selector).click()
    wait_for_stage(page)


def play(page):
    """Press Play, and return the URL of the stream that it opens."""
    with page.expect_request("**/stream?*") as stream:
        page.get_by_test_id("play").click()
    return stream.value.url


def expect_marks(page, names):
    """Check that exactly these fields say "Not run yet", both on the screen and in their accessible descriptions."""
    expect(page.get_by_text("Not run yet").filter(visible=True)).to_have_count(len(names))
    for field in page.locator(".settings .field :is(input, select)").all():
        if field.get_attribute("name") in names:
            expect(field).to_have_accessible_description(re.compile("^Not run yet"))
        else:
            expect(field).not_to_have_accessible_description(re.compile("Not run yet"))


def choose_speed(page, name):
    page.get_by_label("More options").click()
    page.get_by_role("link", name=name, exact=True).click()
    wait_for_stage(page)


@pytest.mark.sample("phone")
@pytest.mark.parametrize("viewport", [DESKTOP, PHONE], ids=["desktop", "phone"])
def test_play_runs_an_edit_from_the_first_step_and_shows_the_run(open_page, viewport):
    page = open_page("/dead-letters/poison?step=last&pace=20", viewport=viewport)
    click(page, "#tab-settings")
    setting(page, "queue").select_option(label="Hardened")

    assert "step=1&" in play(page)

    expect(page.get_by_test_id("outcome")).to_have_attribute("data-status", "good")
    expect(page.get_by_test_id("caption")).to_be_in_viewport()
    expect(setting(page, "queue")).to_have_value("hardened")


@pytest.mark.slow
def test_play_resumes_after_the_server_has_rewritten_a_value(open_page):
    page = open_page(SLOW_JOB)
    for text in ("60s", "60 s"):  # The second one leaves the run as it is.
        setting(page, "lease").fill(text)
        setting(page, "lease").press("Enter")
        expect(setting(page, "lease")).to_have_value("1m")
    click(page, "#step-back")

    assert "step=1&" not in play(page)


@pytest.mark.slow
def test_play_runs_an_edit_to_a_run_that_has_only_one_step(open_page):
    page = open_page("/job-queue/by-hand?step=1&tab=settings&pace=20")
    expect(page.get_by_test_id("play")).to_have_attribute("aria-disabled", "true")
    setting(page, "ops").fill("enqueue claim.A")

    play(page)

    expect(page.get_by_test_id("caption")).to_contain_text("claims")


@pytest.mark.sample("the same run")
@pytest.mark.parametrize(("lease", "status"), [("50s", "good"), ("30 s", "bad")], ids=["another run", "the same run"])
def test_skipping_a_question_plays_an_edit_to_the_end_and_opens_the_explanation(open_page, lease, status):
    page = open_page("/redelivery/short-lease?tab=settings&pace=20")
    setting(page, "lease").fill(lease)

    page.get_by_role("link", name="skip the question").click()

    expect(page.get_by_test_id("outcome")).to_have_attribute("data-status", status)
    expect(page.locator(".scene.current .question details[open]")).to_have_count(1)


def test_play_plays_nothing_until_a_refused_value_is_corrected(open_page):
    page = open_page(SLOW_JOB, errors=("400",), viewport=PHONE)
    setting(page, "lease").fill("soon")

    for earlier_press in ("#play", "#step-forward", ".settings [type=submit]"):
        click(page, earlier_press)
        click(page, "#play")
        expect(page.get_by_role("alert")).to_be_in_viewport()
        expect(setting(page, "lease")).to_have_value("soon")
        assert page.get_by_test_id("play").inner_text().strip() != "Pause"

    setting(page, "lease").fill("50s")
    assert "lease=50s" in play(page)


@pytest.mark.slow
def test_a_control_discards_an_edit_even_if_it_chooses_the_same_run(open_page):
    page = open_page("/redelivery/short-lease?step=last&tab=settings")
    setting(page, "lease").fill("50s")

    click(page, "#control-lease-30s")

    expect(setting(page, "lease")).to_have_value("30s")
    assert "lease=" not in play(page)


@pytest.mark.slow
def test_a_button_in_the_diagram_discards_edits(open_page):
    page = open_page("/job-queue/by-hand?step=1&tab=settings")
    setting(page, "queue").select_option("hardened")

    page.get_by_test_id("diagram").get_by_role("link", name="Enqueue").click()

    expect(setting(page, "ops")).to_have_value("enqueue")
    expect(setting(page, "queue")).to_have_value("basic")


@pytest.mark.slow
def test_another_scenario_does_not_inherit_edits(open_page):
    page = open_page("/retries?step=1&tab=settings")
    setting(page, "base").fill("9s")
    click(page, "#other-runs")

    with delayed_network(page):
        page.get_by_test_id("scenarios").locator("[href*=crowd]").click()
        setting(page, "jitter").select_option("equal")

    expect(page).to_have_url(re.compile("/crowd"))
    expect(setting(page, "base")).not_to_have_value("9s")
    expect(setting(page, "jitter")).to_have_value("none")


@pytest.mark.slow
def test_edits_survive_every_playback_control_and_the_end_of_the_stream(open_page):
    page = open_page(f"{SLOW_JOB}&play=1&pace=5000")
    setting(page, "lease").fill("50s")
    for selector in ("#play", "#step-forward", "#step-back", "#seek", "#tab-settings"):
        click(page, selector)
        expect(setting(page, "lease")).to_have_value("50s")
    assert "lease=50s" in play(page)

    setting(page, "lease").fill("55s")
    choose_speed(page, "Fast")
    expect(page.get_by_test_id("play")).to_have_text("Play from start")
    assert "lease=55s" in play(page)


def test_an_edit_made_during_a_slow_request_survives_it(open_page):
    page = open_page(SLOW_JOB)
    setting(page, "lease").fill("50s")

    with delayed_network(page):
        setting(page, "lease").press("Enter")
        setting(page, "lease").fill("30s")
        setting(page, "work").fill("5s")
        page.keyboard.press("Home")
    expect(page).to_have_url(re.compile("lease=50s"))
    page.keyboard.type("4")

    expect(setting(page, "lease")).to_have_value("30s")
    expect(setting(page, "work")).to_have_value("45s")


@pytest.mark.slow
def test_edits_survive_a_failed_request(open_page):
    page = open_page(SLOW_JOB, intercept=True, errors=("ERR_FAILED",))
    setting(page, "lease").fill("50s")

    page.route("**/short-lease?*", lambda route: route.abort())
    for selector in ("#play", "#control-lease-30s", "#reset-settings"):
        click(page, selector)
    page.unroute("**/short-lease?*")

    assert "lease=50s" in play(page)


@pytest.mark.slow
def test_edits_survive_a_stream_that_never_opens(open_page):
    page = open_page(SLOW_JOB, intercept=True, errors=("ERR_FAILED", "Failed to fetch"))
    page.route("**/stream?*", lambda route: route.abort())

    with page.expect_request("**/stream?*"), delayed_network(page):
        page.get_by_test_id("play").click()
        setting(page, "lease").fill("50s")

    expect(page.get_by_test_id("play")).to_have_text("Play from start")
    wait_for_stage(page)
    expect(setting(page, "lease")).to_have_value("50s")


def test_play_says_that_it_starts_over_for_as_long_as_there_is_an_edit(open_page):
    page = open_page("/redelivery/short-lease?step=3&tab=settings")
    play, lease = page.get_by_test_id("play"), setting(page, "lease")
    unedited, place = lease.input_value(), play.bounding_box()

    lease.fill("50s")
    expect(play).to_have_text("Play from start")
    assert play.bounding_box()["width"] == place["width"]

    page.get_by_test_id("forward").click()
    expect(page.get_by_test_id("position")).to_contain_text("Step 4 of")
    expect(play).to_have_text("Play from start")

    lease.fill(unedited)
    expect(play).to_have_text("Play")


def test_a_menu_drops_an_edit_that_the_new_run_does_not_offer(open_page):
    page = open_page("/redelivery/prefetch?step=last&tab=settings")

    with delayed_network(page):
        page.locator("#control-prefetch-1").click()
        setting(page, "crash").select_option("before-render-2")

    expect(setting(page, "crash")).to_have_value("before-render")


def test_a_field_is_marked_for_as_long_as_it_differs_from_the_run(open_page, violations):
    page = open_page(SLOW_JOB)
    expect_marks(page, [])

    setting(page, "lease").fill("50s")
    setting(page, "queue").select_option("hardened")
    expect_marks(page, ["lease", "queue"])
    assert violations(page) == []

    setting(page, "lease").fill("30s")
    expect_marks(page, ["queue"])


@pytest.mark.slow
@pytest.mark.parametrize("control", ["#step-forward", "#step-back", "#seek"])
def test_stepping_keeps_the_mark_and_the_run_on_the_stage(open_page, control):
    page = open_page(SLOW_JOB)
    setting(page, "lease").fill("50s")

    click(page, control)

    expect(page.locator("#step-number")).not_to_have_text("3")
    expect_marks(page, ["lease"])
    assert "lease=50s" not in page.url


@pytest.mark.sample("#reset-settings")
@pytest.mark.parametrize("control", ["#play", ".settings [type=submit]", "#reset-settings", "#control-lease-30s"])
def test_the_mark_goes_when_its_edit_is_run_or_discarded(open_page, control):
    page = open_page(SLOW_JOB)
    setting(page, "lease").fill("50s")
    expect_marks(page, ["lease"])

    click(page, control)

    expect_marks(page, [])


@pytest.mark.slow
def test_the_mark_survives_the_end_of_a_stream(open_page):
    page = open_page(f"{SLOW_JOB}&pace=20", intercept=True)
    held = []
    page.route("**/stream?*", lambda route: held.append(route))
    play(page)
    setting(page, "lease").fill("50s")

    held[0].continue_()

    expect(page.get_by_test_id("play")).to_have_text("Play from start")
    expect_marks(page, ["lease"])


@pytest.mark.slow
def test_a_refused_value_is_marked_after_run_and_when_it_comes_with_the_page(open_page):
    page = open_page(SLOW_JOB, errors=("400",))
    setting(page, "lease").fill("soon")
    with page.expect_request("**/short-lease?*") as refused:
        click(page, ".settings [type=submit]")
    expect_marks(page, ["lease"])

    page.goto(refused.value.url)
    expect_marks(page, ["lease"])


@pytest.mark.slow
def test_compare_marks_only_the_side_that_was_edited(open_page):
    page = open_page("/redelivery/compare")
    setting(page, "b.lease").fill("1m")

    click(page, "#step-forward")
    expect_marks(page, ["b.lease"])

    play(page)
    expect_marks(page, [])


@pytest.mark.slow
@pytest.mark.parametrize("path", ["/retries?tab=settings", "/retries?view=present&tab=settings", "/retries/compare"])
def test_marking_moves_nothing(open_page, path):
    page = open_page(path)
    page.evaluate("document.fonts.ready")
    parts = page.locator(".settings, .settings :is(.field, label, input, select, small, .button)")
    measure = "parts => parts.map((part) => [part.offsetLeft, part.offsetTop, part.offsetWidth, part.scrollHeight])"
    before = parts.evaluate_all(measure)

    inputs = page.locator(".settings .field input").all()
    for field in inputs:
        field.fill("77")

    expect(page.get_by_text("Not run yet")).to_have_count(len(inputs))
    assert parts.evaluate_all(measure) == before


@pytest.mark.sample("/fan-out?tab=settings-queues")
@pytest.mark.parametrize(
    ("path", "name"),
    [
        ("/fan-out?tab=settings", "queues"),
        ("/idempotent-consumer?tab=settings", "consumer"),
        ("/dead-letters/compare", "a.replay"),
    ],
)
def test_a_menu_uses_the_spare_room_to_show_its_longest_option(open_page, path, name):
    page = open_page(path)
    page.evaluate("document.fonts.ready")
    menu = setting(page, name)
    width = menu.bounding_box()["width"]

    menu.evaluate("menu => { menu.style.width = 'max-content'; menu.style.maxWidth = 'none'; }")

    assert width >= menu.bounding_box()["width"]


@pytest.mark.slow
def test_back_does_not_restore_a_choice_that_was_never_run(open_page):
    page = open_page("/dead-letters/poison?step=last&tab=settings")
    setting(page, "queue").select_option("hardened")
    page.goto("/glossary")

    page.go_back()

    expect(setting(page, "queue")).to_have_value("basic")


@pytest.mark.slow
@pytest.mark.parametrize("viewport", [{"width": 640, "height": 360}, SIDEWAYS_TABLET, DESKTOP])
def test_run_stays_in_view_beside_the_fields(open_page, viewport):
    page = open_page("/retries?step=last", viewport=viewport)
    click(page, "#tab-settings")
    run = page.get_by_role("button", name="Run", exact=True)

    for field in page.locator(".settings .field").all():
        field.scroll_into_view_if_needed()
        expect(run).to_be_in_viewport(ratio=0.99)
        box = field.bounding_box()
        assert box["x"] + box["width"] <= run.bounding_box()["x"]


@pytest.mark.slow
def test_settings_opens_at_its_top_and_keeps_its_place_during_a_step(open_page):
    page = open_page("/retries?step=2&tab=code")
    panel = page.get_by_test_id("panel")
    panel.evaluate("panel => panel.scrollTo(0, 200)")

    click(page, "#tab-settings")
    expect(panel).to_have_js_property("scrollTop", 0)

    panel.evaluate("panel => panel.scrollTo(0, 20)")
    click(page, "#step-forward")
    expect(panel).not_to_have_js_property("scrollTop", 0)


@pytest.mark.sample("phone")
@pytest.mark.parametrize("viewport", [DESKTOP, PHONE], ids=["desktop", "phone"])
def test_play_on_compare_shows_both_sides_edits_at_the_chosen_speed(open_page, viewport):
    page = open_page("/redelivery/compare?step=7", viewport=viewport)
    setting(page, "a.lease").fill("1m")
    setting(page, "b.heartbeat").fill("never")
    choose_speed(page, "Slow")

    assert "step=1&pace=2800" in play(page)

    titles = page.locator(".side .caption")
    expect(titles).to_have_text(["Lease: 60 s", "Lease: 30 s"])
    expect(titles.first).to_be_in_viewport()
    page.wait_for_function(
        """() => {
          const box = (selector) => document.querySelector(selector).getBoundingClientRect();
          return box(".side .diagram").bottom <= box(".playback").top;
        }"""
    )


@pytest.mark.slow
def test_play_on_compare_explains_a_refused_value(open_page):
    page = open_page("/redelivery/compare", errors=("400",))
    setting(page, "b.lease").fill("soon")

    page.get_by_test_id("play").click()

    expect(page.get_by_role("main")).to_contain_text("b.lease must be a duration")


def test_an_embedded_comparison_that_plays_by_itself_does_not_scroll_its_host(open_page, server, tmp_path):
    embed = f"{server.url}/redelivery/compare?view=embed&play=1&pace=20"
    host = tmp_path / "host.html"
    host.write_text(f'<iframe src="{embed}" style="margin-top: 3000px"></iframe>')

    page = open_page(host.as_uri())

    expect(page.frame_locator("iframe").get_by_test_id("play")).to_have_text("Play again")
    assert page.evaluate("scrollY") == 0
