"""A newcomer can follow the README's table, its `curl` command, and the architecture page's path through the code."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from browser_helpers import Server

from lessons.catalog import contents
from tests.tiers import skip_or_fail

ROOT = Path(__file__).resolve().parents[2]
CORE = (ROOT / "README.md").read_text(encoding="utf-8").partition("## The core")[2].partition("\n## ")[0]
ROWS = re.findall(r"^\| (.+) \| `/(.+)` \| .+\(lessons/(.+)\) \| (?:.+\(lessons/(.+)\)|None) \|$", CORE, re.MULTILINE)


def test_table_has_every_chapter_in_order():
    assert [slug for _, slug, _, _ in ROWS] == [chapter.slug for chapter in contents.chapters()]


@pytest.mark.parametrize(("title", "slug", "program", "reference"), ROWS, ids=[row[1] for row in ROWS])
def test_each_page_in_the_table_streams_a_run_of_its_files(client, title, slug, program, reference):
    run = contents.scenario(slug).play()
    stream = client.get(f"/{slug}/stream?pace=0&layout=wide").text

    assert contents.chapter(slug).title == title
    assert run.recording.program.file == program
    assert not reference or reference in {line.file for step in run.recording.steps for line in step.calls}
    assert re.search(rf'data-lines="[^"]*{re.escape(program)}:', stream)
    assert stream.endswith("event: done\ndata: the run is over\n\n")


@pytest.mark.integration
def test_curl_command_prints_the_captions_as_plain_text():
    if not shutil.which("curl"):
        skip_or_fail("needs curl")
    [command] = re.findall(r"^curl .+", CORE, re.MULTILINE)
    run = contents.scenario("redelivery").play()

    with Server() as server:
        command = command.replace("http://127.0.0.1:8000", server.url).replace("/stream", "/stream?pace=0")
        output = subprocess.run(command, shell=True, capture_output=True, encoding="utf-8", check=True).stdout

    printed = [line.rstrip() for line in output.splitlines()]
    captions = [run.caption(number) for number in range(2, run.last + 1)]
    assert printed == [caption for caption in captions if caption in printed]  # Play skips clock ticks and empty polls.
    assert {run.caption(step) for step in ("crash", "lease-expires", "second-receipt", run.last)} <= set(printed)


def test_every_file_and_function_on_the_way_from_url_to_page_exists():
    page = (ROOT / "docs/architecture.md").read_text(encoding="utf-8")
    section = " ".join(page.partition("## From URL to page")[2].partition("\n## ")[0].split())
    files = re.findall(r"`(\w+/[\w/]+\.\w+)`", section)
    places = re.findall(r"`([\w.]+)` in `([\w/]+\.py)`", section)

    assert ("ManualClock", "lessons/reference/clock.py") in places
    assert [file for file in files if not (ROOT / file).is_file()] == []
    for name, file in places:
        defined = re.findall(r"(?:def|class) (\w+)", (ROOT / file).read_text(encoding="utf-8"))
        assert set(name.split(".")) <= set(defined), f"{file} has no {name}"
