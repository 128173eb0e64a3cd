"""On a narrow screen, a scene with goals, crash points or the crash table keeps an attempt in its still frame."""

import pytest
from browser_helpers import PHONE, UPRIGHT_TABLET, delayed_network, wait_for_stage
from playwright.sync_api import expect
from silent_streams import STREAM_URL

from lessons.catalog import contents

CHAPTERS = contents.chapters_with_stage()
SCENES = [scene for chapter in CHAPTERS for scene in chapter.scenes]
ATTEMPT_SCENES = [scene for scene in SCENES if scene.goals or scene.offers_crashes or scene.has_crash_table]


def for_each(scenes):
    """Run a test for each scene, with the path of its chapter and its ID."""
    return pytest.mark.parametrize(("path", "id"), [(f"/{scene.scenario.chapter_slug}", scene.id) for scene in scenes])


@pytest.fixture
def open_scene(open_page):
    """Return a function that opens a chapter on a phone, and returns one of its scenes."""

    def open_scene(path, id):
        page = open_page(f"{path}?pace=20", viewport=PHONE)
        return find_scene(page, id)

    return open_scene


def find_scene(page, id):
    return page.locator(f".scene[data-scene={id}]")


def find_link(scope, name):
    return scope.get_by_role("link", name=name)


def tap(control):
    """Tap a control, and wait until its run has played."""
    # Use the mouse, because Playwright scrolls each control to the same spot, where two touches make a double tap.
    control.click()
    wait_for_stage(control.page)
    expect(control.page.locator("[id^=stream-]")).to_have_count(0)


def make_move(scene):
    """Change a scene's run with the first control that can, whatever kind of scene it is."""
    controls = scene.locator(".gap, .edit[title='Move down'], .matrix a, a.action, .controls a")
    before = (read_picture(scene), read_text(scene))
    tap(controls.and_(scene.locator(":visible:not([aria-current], [aria-disabled])")).first)
    assert (read_picture(scene), read_text(scene)) != before


def leave(scene):
    """Play the first of the chapter's other scenes, which takes the stage away from this one."""
    tap(find_link(scene.page.locator(".scene:not(.current)").first, "Play this run"))
    expect(scene.get_by_test_id("still-frame")).to_be_visible()


def read_text(scene):
    return scene.locator(".prose").inner_text()


def read_picture(scene):
    """Return what a scene's stage or still frame shows, whichever is visible."""
    picture = scene.locator(".stage-main:visible, .still:visible")
    return {
        "caption": picture.locator(".caption").text_content(),
        "diagram": picture.locator("svg.tall text").all_text_contents(),
        "controls": picture.locator(".controls a").all_text_contents(),
        "choices": picture.locator(".controls [aria-current]").all_text_contents(),
    }


@pytest.mark.slow
@for_each(scene for scene in ATTEMPT_SCENES if not scene.scenario.interactive)
def test_still_frame_shows_the_attempt_and_plays_it_again(open_scene, path, id):
    scene = open_scene(path, id)
    make_move(scene)
    tap(scene.get_by_test_id("play"))
    picture = read_picture(scene)
    text = read_text(scene)
    url = scene.page.url

    leave(scene)
    assert read_picture(scene) == picture

    with scene.page.expect_request(STREAM_URL):
        tap(find_link(scene, "Play this run"))
    assert scene.page.url == url
    assert read_text(scene) == text


@pytest.mark.sample("/job-queue-drive-the-queue", "/idempotent-consumer-race-two-consumers")
@for_each(scene for scene in ATTEMPT_SCENES if scene.scenario.interactive)
def test_by_hand_run_goes_on_from_the_last_move(open_scene, path, id):
    scene = open_scene(path, id)
    make_move(scene)
    picture = read_picture(scene)
    url = scene.page.url

    leave(scene)
    assert read_picture(scene) == picture

    make_move(scene)
    tap(find_link(scene, "Undo"))
    assert scene.page.url == url


@pytest.mark.sample("/outbox-fix-it")
@for_each(scene for scene in SCENES if scene.scenario.puzzle)
def test_still_frame_plays_code_that_has_not_been_checked(open_scene, path, id):
    scene = open_scene(path, id)
    lines = scene.locator(".board .tile code")
    make_move(scene)
    code = lines.all_text_contents()

    leave(scene)
    tap(find_link(scene, "Play this run"))

    assert lines.all_text_contents() == code
    expect(scene.get_by_test_id("goal-feedback")).not_to_be_empty()


@pytest.mark.slow
def test_still_frame_cannot_be_played_until_an_empty_block_is_gone(open_scene, violations):
    scene = open_scene("/idempotent-consumer", "fix-it")
    tap(find_link(scene, "Add: with transaction(db)"))
    leave(scene)

    expect(find_link(scene, "Play this run")).to_be_disabled()
    tap(scene.get_by_test_id("still-frame"))
    expect(scene.get_by_test_id("stage")).to_have_count(0)
    assert violations(scene.page) == []

    tap(find_link(scene, "Remove: with transaction(db)"))
    leave(scene)
    tap(find_link(scene, "Play this run"))
    expect(scene.get_by_test_id("stage")).to_be_visible()


def test_attempt_on_the_stage_is_kept_after_a_reload(open_scene):
    scene = open_scene("/redelivery", "break-this-worker")
    tap(scene.get_by_test_id("crash-before-ack"))
    picture = read_picture(scene)

    scene.page.reload()
    leave(scene)

    assert read_picture(scene) == picture
    expect(scene.get_by_test_id("goal-feedback")).to_contain_text("Goal reached")


@pytest.mark.slow
def test_scene_with_a_question_returns_to_its_opening_picture(open_scene):
    scene = open_scene("/redelivery", "slow-jobs")
    opening = read_picture(scene)
    tap(find_link(scene, "Play this run"))
    tap(scene.get_by_test_id("back"))

    leave(scene)

    assert read_picture(scene) == opening


@pytest.mark.sample("Reset")
@pytest.mark.parametrize("name", ["Checkout: Enqueue", "Worker B: Crash", "Reset"])
def test_enter_on_a_still_frames_button_focuses_the_stage_even_if_the_move_removes_that_button(open_scene, name):
    scene = open_scene("/job-queue", "drive-the-queue")
    tap(find_link(scene, "Checkout: Enqueue"))
    tap(find_link(scene, "Worker B: Claim"))
    leave(scene)

    find_link(scene, name).press("Enter")

    expect(scene.locator("#on-stage")).to_be_focused()


@pytest.mark.slow
def test_slow_response_leaves_the_focus_on_another_still_frame(open_scene):
    scene = open_scene("/job-queue", "drive-the-queue")
    other_button = find_link(find_scene(scene.page, "retry-a-job-by-hand"), "Checkout: Enqueue")

    with delayed_network(scene.page):
        find_link(scene, "Checkout: Enqueue").press("Enter")
        other_button.focus()
    wait_for_stage(scene.page)

    expect(scene.get_by_test_id("stage")).to_be_visible()
    expect(other_button).to_be_focused()


@pytest.mark.slow
@pytest.mark.parametrize("chapter", CHAPTERS, ids=lambda chapter: chapter.slug)
def test_no_still_frame_hides_any_of_its_diagrams_text(open_page, chapter):
    page = open_page(f"/{chapter.slug}", viewport=PHONE)
    for viewport in (PHONE, UPRIGHT_TABLET):
        page.set_viewport_size(viewport)
        labels = page.locator(".still .diagram > svg:visible text")

        assert labels.count() > 0
        assert labels.filter(visible=False).all_text_contents() == []
