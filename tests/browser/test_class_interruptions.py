"""A class goes on after a reopened vote, a bad network or a closed projector window."""

import pytest
from browser_helpers import INSTRUCTOR_KEY, PHONE
from classroom_helpers import press
from playwright.sync_api import expect

from tests.pdfs import make_pdf

QUESTIONS = "# Votes\n\n---\n\n? First?\n- Yes\n- No\n\n---\n\n? Second?\n- Yes\n- No\n"


@pytest.fixture
def server(hosted_server):
    return hosted_server


@pytest.fixture
def teach(open_page):
    page = open_page("/teach")
    page.request.post("/teach/sign-in", form={"key": INSTRUCTOR_KEY})
    page.reload()
    return page


def start(page):
    room = page.request.post("/teach", form={"plan": QUESTIONS}, headers={"Accept": "application/json"}).json()
    page.goto(f"/teach/{room['id']}/speaker")
    return page


def join(open_page, speaker, **options):
    student = open_page(f"/class/{speaker.url.split('/')[-2]}", viewport=PHONE, **options)
    expect(student.locator("#class-screen")).to_be_visible()
    return student


def press_until(speaker, key, label):
    """Press a key until the speaker window offers a button."""
    for _ in range(10):
        press(speaker, key)
        if speaker.get_by_role("button", name=label).count():
            return
    pytest.fail(f"{label} was never offered.")


@pytest.mark.sample("True")
@pytest.mark.parametrize("reloads", [False, True])
def test_reopened_vote_marks_the_earlier_choice(open_page, teach, reloads):
    speaker = start(teach)
    student = join(open_page, speaker)
    chosen = student.locator('#vote [aria-pressed="true"]')
    for question, letter in [("First?", "B"), ("Second?", "A")]:
        press_until(speaker, "PageDown", "Close the vote")
        expect(student.locator("#class-screen:has(#vote)")).to_contain_text(question)
        expect(chosen).to_have_count(0)
        student.locator(f'#vote [value="{letter}"]').click()
        expect(chosen).to_have_count(1)
    if reloads:
        student.reload()

    press_until(speaker, "PageUp", "Reopen the vote")
    speaker.get_by_role("button", name="Reopen the vote").click()

    expect(student.locator("#class-screen:has(#vote)")).to_contain_text("First?")
    expect(chosen).to_have_attribute("value", "B")


def test_phone_says_that_a_picture_is_loading_and_retries_it_if_it_fails(open_page, teach):
    pdf = {"name": "a.pdf", "mimeType": "application/pdf", "buffer": make_pdf("Queues", "Acks")}
    teach.get_by_label("Plan file").set_input_files(pdf)
    teach.get_by_role("button", name="Upload").click()
    expect(teach.locator("#plan")).to_be_visible()
    teach.get_by_role("button", name="Start a class").click()
    teach.wait_for_url("**/speaker")
    speaker = teach
    student = join(open_page, speaker, intercept=True, errors=("Failed to load",))
    speaker.keyboard.press("PageDown")
    expect(student.get_by_alt_text("Queues")).not_to_have_js_property("naturalWidth", 0)

    held = []
    student.route("**/images/**", lambda route: held.append(route) if not held else route.continue_())
    speaker.keyboard.press("PageDown")
    picture = student.get_by_alt_text("Acks")
    expect(student.get_by_text("Loading the picture")).to_be_in_viewport()
    expect(picture).to_have_css("opacity", "0")  # It would still show the previous page.

    with student.expect_response("**/images/**"):
        held[0].abort()
    expect(picture).not_to_have_js_property("naturalWidth", 0)
    expect(picture).to_have_css("opacity", "1")
    expect(student.get_by_text("Loading the picture")).to_be_hidden()


def test_speaker_window_warns_only_about_a_projector_window_that_it_saw_open(teach):
    speaker = start(teach)
    warning = speaker.locator("#projector-lost")
    press_until(speaker, "PageDown", "Open the vote")
    expect(speaker.locator(".notice:visible")).to_have_count(0)

    def open_projector(name):
        with speaker.expect_popup() as popup:
            speaker.get_by_role("link", name=name).click()
        expect(speaker.locator("#projector-open")).to_have_js_property("hidden", False)
        expect(warning).to_be_hidden()
        return popup.value

    open_projector("Projector window").close()
    expect(warning).to_be_in_viewport()
    open_projector("Open the projector").close()
    warning.get_by_role("button", name="Dismiss").click()
    expect(warning).to_be_hidden()
