"""Record the README's animation and screenshot from real runs. Run it with `nox -s animation`."""

import io
import shutil

from browser_helpers import LARGE_DESKTOP, ROOT, Server, run_code
from PIL import Image
from playwright.sync_api import expect, sync_playwright

from lessons.catalog import contents

SCENARIO = "redelivery"
TARGET = ROOT / "docs" / "images" / "redelivery.gif"
SCREENSHOT = TARGET.with_name("build-it.png")
FRAME_MS = 1_500
LAST_FRAME_MS = 4_000


def main() -> None:
    frames = []
    with Server() as server, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium-headless-shell"))
        page = browser.new_page(viewport={"width": 900, "height": 680}, reduced_motion="reduce")
        for step in contents.scenario(SCENARIO).play().recording.stops:
            page.goto(f"{server.url}/{SCENARIO}?view=embed&step={step}")
            expect(page.get_by_test_id("position")).to_contain_text(f"Step {step} ")
            page.evaluate("document.fonts.ready")
            frames.append(Image.open(io.BytesIO(page.screenshot())).convert("RGB"))

        page = browser.new_page(viewport=LARGE_DESKTOP, reduced_motion="reduce")
        page.goto(f"{server.url}/build?round=1")
        run_code(page)
        page.screenshot(path=SCREENSHOT)
    durations = [FRAME_MS] * (len(frames) - 1) + [LAST_FRAME_MS]
    frames[0].save(TARGET, save_all=True, append_images=frames[1:], duration=durations, loop=0, optimize=True)


if __name__ == "__main__":
    main()
