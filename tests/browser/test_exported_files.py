"""Exported files, opened from disk with the network off."""

import re
import urllib.request
from html import escape

import pypdfium2
import pytest
from browser_helpers import PHONE, expect_newest_log_row
from playwright.sync_api import expect

from lessons.catalog import contents
from tests.decks import picture
from tests.markup import parse_element, parse_html
from tests.tiers import require_package
from webapp.cli import main

CRASH = "/redelivery?crash=before-ack"
SECTIONS = [f"/{chapter.slug}" for chapter in contents.lesson() if chapter.scenarios]
PLAN = """# Leases `</script>`

## A picture
![A red box](red.png) `<!--<script></script><script>alert(1)</script>`

Note: Only the speaker reads this.

## The same picture
![w:20 The box again](red.png)

## Acks
? When should a worker ack?
- Before the work
- [x] After the work

## A crash
<!-- /redelivery?crash=before-ack -->
"""


@pytest.fixture
def export(tmp_path):
    def export(source, *options):
        file = tmp_path / "exported.html"
        assert main(["export", str(source), "-o", str(file), *options]) == 0
        return file

    return export


@pytest.fixture
def plan(tmp_path):
    (tmp_path / "red.png").write_bytes(picture())
    (tmp_path / "plan.md").write_text(PLAN)
    return tmp_path / "plan.md"


@pytest.fixture
def open_file(open_page):
    """open_file(path) opens a file with the network off. The test fails if the file asks for anything."""
    requests = []

    def open_file(file, fragment="", **options):
        page = open_page("about:blank", offline=True, **options)
        page.on("request", lambda request: requests.append(request.url))
        page.goto(file.as_uri() + fragment)
        return page

    yield open_file
    assert [url for url in requests if not url.startswith("data:") and ".html" not in url] == []


def read_stage(html):
    """Return what a stage shows, without the buttons and links that only a server can offer."""
    stage = parse_element(html, {"id": "stage"})
    for control in stage.select(".diagram .action, .side .pill a"):
        control.decompose()
    names = ("caption", "clock", "outcome", "diagram", "panel", "running-line", "position", "side")
    texts = {name: [part.get_text().split() for part in stage.select(f"[data-testid={name}]")] for name in names}
    shapes = [(shape.name, shape.attrs) for shape in stage.select(".diagram > svg *")]
    return texts, shapes, [line["data-line"] for line in stage.select(".line.current")]


def fetch(url):
    with urllib.request.urlopen(url) as response:
        return response.read().decode()


@pytest.mark.parametrize(
    "address",
    [
        CRASH,
        "/retries/crowd",
        "/redelivery/compare",
        *(pytest.param(section, marks=() if section == "/outbox" else pytest.mark.slow) for section in SECTIONS),
    ],
)
def test_every_step_of_a_file_is_the_same_as_on_the_live_page(address, export, open_file, server):
    page = open_file(export(address))
    live = fetch(server.url + address)
    assert read_stage(page.content())[1] == read_stage(live)[1], "It opens at the same picture."
    run_url = parse_html(live).select_one("#stage [data-url]")["data-url"].partition("#")[0]
    path, _, query = run_url.partition("?")
    settings = [field for field in query.split("&") if field.partition("=")[0] not in ("", "step", "scene")]
    total = int(page.locator("#seek").get_attribute("max"))

    for tab in ("log", "code") if page.locator("#tab-code").count() else ("log",):
        tabs = [] if "compare" in address else [f"tab={tab}"]
        if tabs:
            page.click(f"#tab-{tab}")
        page.locator("#seek").fill("1")
        for position in range(1, total + 1):
            expect(page.locator("#step-number")).to_have_text(str(position))
            fields = "&".join([*settings, *tabs, "view=embed", "step=1", f"move={position - 1}"])
            shown = page.locator("#stage").evaluate("stage => stage.outerHTML")
            live = fetch(f"{server.url}{path}?{fields}")
            if position == 1:  # Only a live page says that Python runs on the server.
                live = re.sub(r"<code>Python runs .*?</a>", "", live, flags=re.DOTALL)
            assert read_stage(shown) == read_stage(live), (tab, position)
            page.keyboard.press("PageDown")


def test_a_runs_controls_work_and_each_step_has_an_address(export, open_file, violations):
    file = export(CRASH)
    page = open_file(file, "#step=crash")
    position = page.get_by_test_id("position")
    expect(page.get_by_test_id("caption")).to_contain_text("crashes before it can ack")
    page.get_by_test_id("forward").click()
    expect(page).to_have_url(f"{file.as_uri()}#step=6")
    expect(page.get_by_test_id("announcer")).to_contain_text(page.get_by_test_id("caption").inner_text())
    page.get_by_test_id("back").click()
    expect(page).to_have_url(f"{file.as_uri()}#step=crash")

    page.get_by_test_id("play").click()
    expect(position).not_to_have_text("Step 5 of 13")
    page.get_by_role("link", name="Pause").click()  # At Fast, the run could end before this click.
    page.get_by_label("More options").click()
    page.get_by_role("link", name="Fast").click()
    page.get_by_role("link", name="Play", exact=True).click()
    expect(page.get_by_test_id("play")).to_have_text("Play again")
    expect_newest_log_row(page)
    assert violations(page) == []

    page.get_by_role("link", name="Why?").click()
    page.get_by_test_id("causes").get_by_text("crashes before").click()
    expect(page).to_have_url(f"{file.as_uri()}#step=crash&tab=why")
    page.reload()
    expect(position).to_have_text("Step 5 of 13")


@pytest.mark.parametrize("kind", ["run", "plan"])
def test_a_file_plays_in_a_sandbox_and_hands_the_keys_back_at_either_end(kind, export, plan, open_file, tmp_path):
    file = export(CRASH if kind == "run" else plan)
    host = tmp_path / "host.html"
    host.write_text(
        f'<iframe sandbox="allow-scripts" src="{escape(file.name)}" width="900" height="520"></iframe>'
        '<output></output><script>onmessage = ({ data }) => document.querySelector("output").append(data)</script>'
    )
    page = open_file(host)
    frame = page.frame_locator("iframe")
    number = frame.locator("#step-number, #screen-number")
    total = int(frame.locator(".position, #position > :first-child").inner_text().split()[-1])
    expect(frame.get_by_role("button", name="Print")).to_be_hidden()
    frame.locator("main").click(position={"x": 5, "y": 5})
    page.keyboard.press("PageUp")
    expect(page.locator("output")).to_have_text("queue-lab:back")

    frame.locator("main").click(position={"x": 5, "y": 5})
    for _ in range(total - 1):
        page.keyboard.press("PageDown")
    expect(number).to_have_text(str(total))
    expect(page.locator("output")).to_have_text("queue-lab:back")
    page.keyboard.press("PageDown")
    expect(page.locator("output")).to_have_text("queue-lab:backqueue-lab:next")


@pytest.mark.parametrize("options", [{}, {"viewport": PHONE, "color_scheme": "dark"}])
def test_a_plans_file_shows_its_slides_images_answers_and_runs(options, export, plan, open_file, violations):
    page = open_file(export(plan, "--notes"), **options)
    screen = page.locator("#class-screen")
    expect(screen).to_contain_text("</script>")
    for alt in ("A red box", "The box again"):
        page.click("#next")
        expect(screen.get_by_alt_text(alt)).to_have_js_property("naturalWidth", 40)
    page.keyboard.press("PageUp")
    expect(screen).to_contain_text("<!--<script></script><script>alert(1)</script>")
    page.keyboard.press("n")
    expect(page.locator("#notes-panel")).to_contain_text("Only the speaker reads this.")
    expect(page.get_by_text("Notes window")).to_have_count(0)

    page.keyboard.press("g")
    page.get_by_role("link", name="Acks").click()
    expect(screen).to_contain_text("When should a worker ack?")
    expect(screen.locator(".correct")).to_have_count(0)
    page.keyboard.press("PageDown")
    expect(screen.locator(".correct")).to_contain_text("After the work")
    page.keyboard.press("PageDown")
    page.keyboard.press("l")
    expect(page.locator("#class-stage .log li")).to_have_count(1)
    expect(page.get_by_test_id("caption")).to_contain_text("Ada has paid")
    assert violations(page) == []


def test_a_plans_file_can_be_read_with_a_thumb_on_a_phone(export, open_file, tmp_path):
    (tmp_path / "plan.md").write_text("# Crashes\n## Break it\n<!-- /redelivery?crash=none two-receipts -->\n")
    page = open_file(export(tmp_path / "plan.md"), viewport=PHONE)
    assert page.locator("#next").bounding_box()["height"] >= 44
    assert page.evaluate("document.documentElement.scrollHeight") == PHONE["height"]
    page.click("#next")
    label = page.locator("#class-stage .vote-listing small").first
    assert label.evaluate("(label) => parseFloat(getComputedStyle(label).fontSize)") >= 12
    page.click("#next")
    page.click("#show-code")
    assert page.locator("#class-stage .panel").bounding_box()["width"] > PHONE["width"] * 0.8


def test_a_plans_file_is_a_handout_on_paper_and_without_javascript(export, plan, open_file):
    file = export(plan)
    printed = open_file(file)
    expect(printed.locator(".paper")).to_be_hidden()
    printed.emulate_media(media="print")
    for page in (printed, open_file(file, js=False)):
        expect(page.locator(".projector")).to_be_hidden()
        for alt, width in (("A red box", 40), ("The box again", 20)):
            assert page.locator(".paper").get_by_alt_text(alt).bounding_box()["width"] == width
        expect(page.locator(".paper-answers + section")).to_contain_text("B. After the work")


@pytest.mark.parametrize("js", [True, False])
def test_paper_has_every_use_of_an_image_whole_and_the_text_in_details(export, tmp_path, open_file, js):
    (tmp_path / "tall.png").write_bytes(picture("red", size=(300, 1_800)))
    slide = "## Tall\nText\n\n![w:300](tall.png)\n\n"
    (tmp_path / "plan.md").write_text(f"# Talk\n{slide * 2}<details><summary>More</summary>Folded</details>")
    file = export(tmp_path / "plan.md")

    assert file.read_text().count("data:image/png") == 1
    with pypdfium2.PdfDocument(open_file(file, js=js).pdf(format="A4")) as paper:
        colors = [dict(map(reversed, page.render(scale=0.2).to_pil().getcolors(10**6))) for page in paper]
        assert sum(each.get((255, 0, 0), 0) > 0 for each in colors) == 2
        assert "Folded" in paper[len(paper) - 1].get_textpage().get_text_bounded()


def test_a_lecture_has_test_ids_and_marks_the_right_option_once_it_is_revealed(export, plan, open_file):
    page = open_file(export(plan), "#screen=3")
    slide = page.get_by_test_id("slide")
    expect(slide).to_contain_text("The same picture")
    expect(slide.get_by_role("img")).to_have_js_property("naturalWidth", 40)
    page.get_by_test_id("forward").click()

    expect(slide.get_by_test_id("question")).to_have_text("When should a worker ack?")
    expect(page.get_by_test_id("option")).to_have_text(["A Before the work", "B After the work", "? I don't know"])
    expect(page.locator("[data-correct]")).to_have_count(0)
    page.get_by_test_id("forward").click()
    expect(page.locator("[data-testid=option][data-correct=true]")).to_contain_text("After the work")


@pytest.mark.parametrize("engine", ["firefox", "webkit"])
def test_files_work_in_the_other_browsers(engine, export, plan):
    require_package("selenium")
    from selenium.webdriver import ActionChains, Keys
    from selenium.webdriver.support.wait import WebDriverWait
    from webdrivers import start_firefox, start_webkit

    with start_firefox() if engine == "firefox" else start_webkit() as driver:
        driver.set_window_size(900, 600)

        def wait_for(selector, text):
            script = "return document.querySelector(arguments[0]).textContent"
            WebDriverWait(driver, 15).until(lambda _: text in driver.execute_script(script, selector))

        driver.get(export(CRASH).as_uri() + "#step=12")
        wait_for("#step-number", "12")
        driver.find_element("id", "play").click()
        wait_for("#play", "Play again")
        hidden_px = "return panel.scrollHeight - panel.clientHeight - panel.scrollTop"
        WebDriverWait(driver, 15).until(lambda _: driver.execute_script(hidden_px) <= 2)

        driver.get("about:blank")
        driver.get(export(plan).as_uri())
        ActionChains(driver).send_keys(Keys.PAGE_DOWN, Keys.PAGE_DOWN).perform()
        wait_for("#class-screen", "The same picture")
        width = "return document.querySelector('#class-screen img').naturalWidth"
        WebDriverWait(driver, 15).until(lambda _: driver.execute_script(width) == 40)


def test_a_lectures_runs_have_the_test_ids_of_the_stage(export, open_file, tmp_path):
    plan = tmp_path / "plan.md"
    plan.write_text(f"# Acks\n## One\n<!-- {CRASH}&step=last -->\n## Two\n<!-- /redelivery/compare?step=last -->\n")
    page = open_file(export(plan), "#screen=2&panel=log")
    stage = page.get_by_test_id("stage")
    expect(stage.get_by_test_id("outcome")).to_have_attribute("data-status", "bad")
    expect(stage.get_by_test_id("panel").get_by_test_id("log")).to_contain_text("crashes")

    page.get_by_test_id("forward").click()
    expect(page.get_by_test_id("position")).to_contain_text("3 of 4")
    expect(stage.get_by_test_id("side").get_by_test_id("side-outcome")).to_have_count(2)
    page.get_by_test_id("back").click()
    expect(page.get_by_test_id("position")).to_contain_text("2 of 4")


@pytest.mark.parametrize("path", ["/redelivery", "/outbox", "/fan-out"])
def test_a_runs_file_shows_three_rows_of_its_log_on_a_phone(export, open_file, path):
    page = open_file(export(f"{path}?step=last"), viewport={"width": 390, "height": 720})

    for row in page.get_by_test_id("log").locator("li").all()[-3:]:
        expect(row).to_be_in_viewport(ratio=0.95)


def test_an_explanation_is_closer_to_its_own_option_than_to_the_next(export, open_file, tmp_path):
    (tmp_path / "vote.md").write_text("# T\n\n## Acks\n? When?\n- Before\n  No\n- [x] After\n  Yes\n")
    page = open_file(export(tmp_path / "vote.md"), js=False)

    option, explanation, following, _ = (p.bounding_box()["y"] for p in page.locator(".paper .slide-text > p").all())

    assert following - explanation > explanation - option + 4
