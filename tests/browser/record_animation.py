"""Record the README's animation and the docs' screenshots from real runs. Run it with `nox -s animation`."""

import io
import shutil
from pathlib import Path

from browser_helpers import DESKTOP, LARGE_DESKTOP, ROOT, Server, run_code
from PIL import Image
from playwright.sync_api import Page, expect, sync_playwright

from lessons.catalog import contents
from tests import pdfs

SCENARIO = "redelivery"
TARGET = ROOT / "docs" / "images" / "redelivery.gif"
SCREENSHOT = TARGET.with_name("build-it.png")
FRAME_MS = 1_500
LAST_FRAME_MS = 4_000
LECTURE = {
    "Why use a queue?": "- Checkout returns at once\n- A worker sends the receipt later",
    "Workers": "- Each worker claims one job\n- Add workers to go faster",
    "Leases and acks": "- A claim lasts for 30 seconds\n- An ack marks the job as done\n- No ack? It comes back",
}
PLAN = """# Week 7: Queues

![](lecture.pdf#page=1-3)

Note: Ask what a crash would do here.

## A crash before the ack
<!-- 3 min /redelivery?crash=before-ack -->
"""


def main() -> None:
    frames = []
    with Server("--class", "--host", "127.0.0.1") as server, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium-headless-shell"))
        page = browser.new_page(viewport={"width": 1000, "height": 720}, reduced_motion="reduce")
        for step in contents.scenario(SCENARIO).play().recording.stops:
            page.goto(f"{server.url}/{SCENARIO}?view=embed&step={step}")
            expect(page.get_by_test_id("position")).to_contain_text(f"Step {step} ")
            page.evaluate("document.fonts.ready")
            frames.append(Image.open(io.BytesIO(page.screenshot())).convert("RGB"))

        page = browser.new_page(viewport=LARGE_DESKTOP, reduced_motion="reduce")
        page.goto(f"{server.url}/build?round=1")
        run_code(page)
        page.screenshot(path=SCREENSHOT)

        page = browser.new_page(viewport={"width": 1280, "height": 935}, reduced_motion="reduce")
        page.goto(server.printed_link)
        record_lecture(page)
    durations = [FRAME_MS] * (len(frames) - 1) + [LAST_FRAME_MS]
    frames[0].save(TARGET, save_all=True, append_images=frames[1:], duration=durations, loop=0, optimize=True)


def record_lecture(page: Page) -> None:
    """Upload a PDF on Teach, and take screenshots of its editor and of its class's speaker window."""
    banner = "0.1 0.2 0.5 rg 0 305 720 100 re f "
    slides = [
        pdfs.Page(banner + pdfs.text(title, y=340, size=40, style="1 g") + pdfs.text(points, y=230, style="0 g"))
        for title, points in LECTURE.items()
    ]
    file = {"name": "lecture.pdf", "mimeType": "application/pdf", "buffer": pdfs.make_pdf(*slides)}
    page.get_by_label("Plan file").set_input_files(file)
    page.get_by_role("button", name="Upload").click()
    page.locator("#plan").fill(PLAN)
    expect(page.locator(".preview-notes")).to_be_visible()
    save_screenshot(page, TARGET.with_name("editor.png"))

    page.set_viewport_size(DESKTOP)
    page.get_by_role("button", name="Start a class").click()
    for title in LECTURE:
        page.locator("#command-next").click()
        expect(page.locator("#class-screen").get_by_alt_text(title).first).to_be_visible()
    save_screenshot(page, TARGET.with_name("speaker.png"))


def save_screenshot(page: Page, path: Path) -> None:
    """Save the window with 256 colors, which keeps the file small."""
    page.wait_for_function("() => [...document.images].every((image) => image.complete || image.loading === 'lazy')")
    image = Image.open(io.BytesIO(page.screenshot())).convert("RGB")
    image.quantize(method=Image.Quantize.FASTOCTREE).save(path, optimize=True)


if __name__ == "__main__":
    main()
