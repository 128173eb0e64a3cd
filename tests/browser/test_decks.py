"""Writing a deck in the editor, and fitting its long slides on a projector."""

import pytest
from browser_helpers import PROJECTOR, Server
from playwright.sync_api import expect


@pytest.fixture
def editor(open_page):
    with Server("--class", "--host", "127.0.0.1") as server:
        page = open_page(f"{server.url}/teach", viewport=PROJECTOR)
        page.goto(server.printed_link, wait_until="commit")
        page.wait_for_url("**/teach")
        page.goto(f"{server.url}/teach/plans/new")
        yield page


def test_the_editor_makes_a_plan_a_deck_adds_a_slide_to_it_and_undoes_the_choice(editor):
    plan = "# Talk\n## Week 7\n\n---\n\n# One\n"
    total = editor.locator(".preview-total")
    editor.locator("#plan").fill(plan)
    expect(total).to_contain_text("2 slides")

    editor.locator("#deck-toggle").click()
    expect(total).to_contain_text("1 slide")
    editor.locator("#deck-toggle").click()
    expect(editor.locator("#plan")).to_have_value(plan)
    expect(total).to_contain_text("2 slides")

    editor.locator("#deck-toggle").click()
    expect(total).to_contain_text("1 slide")
    editor.get_by_role("button", name="Add a question").click()
    expect(total).to_contain_text("2 slides")
    expect(editor.locator("h1")).to_have_text("Talk")


def test_the_editor_names_a_plan_as_its_preview_does(editor):
    for plan, name in [
        ("---\ntitle: Ada's <b> queues # draft\n---\n\n## Acks\nText", "Ada's <b> queues"),
        ("---\nformat: revealjs\n---\n\n## Acks {transition=fade}\nText", "Acks"),
        ("word " * 60_001, "Untitled class"),
        ("# Talk", "Talk"),
        ("", "Untitled class"),
    ]:
        editor.locator("#plan").fill(plan)

        expect(editor.locator("h1")).to_have_text(name)
        expect(editor).to_have_title(f"Edit: {name} · Queue Lab")


def test_a_long_slide_fits_or_says_that_it_scrolls(editor):
    slides = ["- A point\n" * 45, "```\n" + "A line\n" * 45 + "word " * 70 + "\n```", "- A point\n" * 200, "Short"]
    editor.locator("#plan").fill("".join(f"## Slide\n{slide}\n" for slide in slides))
    editor.get_by_role("button", name="Present").click()
    editor.wait_for_url("**/present")
    main = editor.locator("main")

    for index in range(2):
        editor.keyboard.press("PageDown")
        expect(editor.locator("#class-screen")).to_have_attribute("data-slide", str(index))
        assert main.evaluate(
            "main => [main.scrollHeight - main.clientHeight, main.scrollWidth - main.clientWidth]"
        ) == [0, 0]

    editor.keyboard.press("PageDown")
    expect(main).to_have_attribute("data-more", "")
    main.hover()
    editor.mouse.wheel(0, 100_000)
    expect(editor.locator(".slide-text li").last).to_be_in_viewport()
    expect(main).not_to_have_attribute("data-more", "")


def test_a_slides_text_stays_where_it_is_when_a_pause_adds_to_it(editor):
    editor.locator("#plan").fill("## Slide\nFirst.\n\n--\n\nSecond.\n")
    editor.get_by_role("button", name="Present").click()
    editor.wait_for_url("**/present")
    text = editor.locator("#class-screen .slide-text")

    tops = []
    for word in ("First.", "Second."):
        editor.keyboard.press("PageDown")
        expect(text).to_contain_text(word)
        tops.append(text.bounding_box()["y"])

    assert tops[0] == tops[1]
