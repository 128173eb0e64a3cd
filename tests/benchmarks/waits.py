"""The waits that a person feels, in Chromium with an empty cache. The baselines are a static page and stock Pyodide."""

import json
import shutil
import subprocess
import tarfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from playwright.sync_api import Browser, Page, sync_playwright

from lessons.catalog import contents
from tests.benchmarks.harness import Comparison, Measurements, pair_up
from tests.benchmarks.servers import ROOT, start_app, start_python
from tests.benchmarks.slow_network import start_slow_network
from tests.browser.browser_helpers import DESKTOP, PYTHON_TIMEOUT_MS, Stage, find_chromium

ROUNDS = 3
READING_MS = 10_000
CHAPTER_URL = contents.chapter("redelivery").url
PUZZLE_URL = "/idempotent-consumer/fix-it"

FIRST_PAINT = "Open a chapter, until it can be read", "s"
CHAPTER = "Open a chapter, until it has loaded", "s"
STEP = "Go to the next step", "s"
PUZZLE = "Check a puzzle", "s"
VERDICT_AFTER_READING = "First verdict, after 10 s of reading", "s"
VERDICT_AT_ONCE = "First verdict, without reading", "s"
LOCAL_VERDICT = "First verdict, without reading, on localhost", "s"
NEXT_ROUND = "Change round", "s"
NEXT_VERDICT = "First verdict in the new round", "s"

TIME_CLICK = """async ([target, result]) => {
  const started = performance.now();
  document.querySelector(target).click();
  do await new Promise(requestAnimationFrame);
  while (!document.querySelector(result));
  return (performance.now() - started) / 1000;
}"""


def run() -> Iterator[Comparison]:
    with ExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory()))
        app_port = stack.enter_context(start_app(str(folder))).port
        baseline_port = stack.enter_context(serve_baselines(folder))
        slow_app, slow_baseline = (stack.enter_context(start_slow_network(port)) for port in (app_port, baseline_port))
        playwright = stack.enter_context(sync_playwright())
        browser = playwright.chromium.launch(executable_path=find_chromium(), args=["--disable-gpu"])

        # A server that has been up for a while has compiled its templates and compressed its files.
        measure_app(browser, app_port, app_port)

        subject = []
        baseline = []
        for _ in range(ROUNDS):
            subject.append(measure_app(browser, slow_app, app_port))
            baseline.append(measure_baselines(browser, slow_baseline, baseline_port))
    yield from pair_up(subject, baseline)


def measure_app(browser: Browser, port: int, local_port: int) -> Measurements:
    check = "[data-run]", "#result[data-status=failed]:not([hidden])"
    waits = {}
    with visit(browser, port, CHAPTER_URL) as page:
        waits[FIRST_PAINT] = read_paint_time(page)
        waits[CHAPTER] = read_load_time(page)
        waits[STEP] = time_click(page, Stage.NEXT, Stage.at_step(2))
        page.goto(PUZZLE_URL)
        waits[PUZZLE] = time_click(page, "#fix-it-check", ".puzzle .point")
    with visit(browser, port, "/build") as page:
        page.wait_for_timeout(READING_MS)
        waits[VERDICT_AFTER_READING] = time_click(page, *check)
        waits[NEXT_ROUND] = time_click(page, ".chip[href$='round=2']", "[data-round='2'][data-python=ready]")
        waits[NEXT_VERDICT] = time_click(page, *check)
    for label, each_port in ((VERDICT_AT_ONCE, port), (LOCAL_VERDICT, local_port)):
        with visit(browser, each_port, "/build") as page:
            waits[label] = time_click(page, *check)
    return waits


def measure_baselines(browser: Browser, port: int, local_port: int) -> Measurements:
    waits = {}
    with visit(browser, port, "/static-page") as page:
        waits[FIRST_PAINT] = read_paint_time(page)
        waits[CHAPTER] = read_load_time(page)
        page.goto("/static-page?next")
        waits |= dict.fromkeys((STEP, PUZZLE, NEXT_ROUND, NEXT_VERDICT), read_load_time(page))
    for labels, each_port in (((VERDICT_AFTER_READING, VERDICT_AT_ONCE), port), ((LOCAL_VERDICT,), local_port)):
        with visit(browser, each_port, "/stock-pyodide") as page:
            waits |= dict.fromkeys(labels, time_click(page, "button", "[data-result='2']"))
    return waits


@contextmanager
def visit(browser: Browser, port: int, path: str) -> Iterator[Page]:
    """Open a path as a new visitor."""
    with browser.new_context(base_url=f"http://127.0.0.1:{port}", viewport=DESKTOP) as context:
        context.set_default_timeout(PYTHON_TIMEOUT_MS)
        page = context.new_page()
        page.goto(path)
        yield page


def read_paint_time(page: Page) -> float:
    """Return the seconds from the start of the page's navigation to its first contentful paint."""
    paint = page.wait_for_function("performance.getEntriesByName('first-contentful-paint')[0]?.startTime")
    return paint.json_value() / 1_000


def read_load_time(page: Page) -> float:
    """Return the seconds from the start of the page's navigation to its load event."""
    return page.evaluate("performance.getEntriesByType('navigation')[0].loadEventStart") / 1_000


def time_click(page: Page, target: str, result: str) -> float:
    """Click an element, and return the seconds until the first frame that has another. Both are CSS selectors."""
    if page.locator(result).count():
        raise RuntimeError(f"{result} is there before the click")
    return page.wait_for_function(TIME_CLICK, arg=[target, result]).json_value()


@contextmanager
def serve_baselines(folder: Path) -> Iterator[int]:
    """Serve a chapter's text as plain HTML, and Pyodide as npm has it, compressed like ours. Yield the port."""
    version = json.loads((ROOT / "webapp/npm/package.json").read_text())["dependencies"]["pyodide"]
    subprocess.run(["npm", "pack", f"pyodide@{version}"], cwd=folder, check=True, capture_output=True)
    pyodide = folder / "static/vendor/pyodide"
    shutil.copytree(ROOT / "static/vendor/pyodide", pyodide, ignore=shutil.ignore_patterns("python_stdlib.zip*"))
    with tarfile.open(folder / f"pyodide-{version}.tgz") as package:  # Our build changes only this file.
        (pyodide / "python_stdlib.zip").write_bytes(package.extractfile("package/python_stdlib.zip").read())
    with start_python("tests.benchmarks.baseline_site", str(folder / "static")) as server:
        yield server.port
