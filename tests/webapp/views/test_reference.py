"""The pages that show the reference implementation, and the links that lead to its lines."""

import io
import re
import subprocess
import sys
import zipfile
from urllib.parse import urlsplit

import pytest

from lessons.catalog import contents
from lessons.catalog.excerpts import LESSONS
from tests.markup import parse_html

FILES = sorted((LESSONS / "reference").glob("*.py"))
MAIN_PATH = [
    pytest.param(
        scene,
        id=f"{chapter.slug}#{scene.id}",
        marks=() if scene.scenario.puzzle or scene.scenario.slug == "dead-letters" else pytest.mark.slow,
    )
    for chapter in contents.chapters()
    for scene in chapter.scenes
    if not scene.advanced
]


def get_stage(client, url):
    return parse_html(client.get(url, headers={"HX-Request": "true"}).text)


def test_the_index_lists_every_file_in_reading_order(soup):
    names = [link.text for link in soup("/reference").select("[data-testid=reference-files] a")]

    assert sorted(names) == [file.name for file in FILES]
    assert names[:4] == ["__init__.py", "clock.py", "backoff.py", "job_queue.py"]
    assert soup("/reference/backoff.py").select_one("a[rel=next]")["href"] == "/reference/job_queue.py"


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.name)
def test_a_file_is_shown_whole_with_a_link_to_each_line(client, soup, file):
    text = file.read_text(encoding="utf-8")
    source = soup(f"/reference/{file.name}").select_one("[data-testid=source]")
    ids = [f"L{number}" for number in range(1, len(text.splitlines()) + 1)]

    assert source.text == text
    assert [line["id"] for line in source.select(".line")] == ids
    assert [link["href"] for link in source.select("a")] == [f"#{id}" for id in ids]
    assert client.get(f"/reference/{file.name}/download").text == text


def test_the_downloaded_folder_can_be_imported_by_itself(client, tmp_path):
    zipfile.ZipFile(io.BytesIO(client.get("/reference.zip").data)).extractall(tmp_path)
    imports = "; ".join(f"import reference.{file.stem}" for file in FILES)

    subprocess.run([sys.executable, "-S", "-c", imports], cwd=tmp_path, check=True)


@pytest.mark.parametrize("suffix", ["", "/download"])
@pytest.mark.parametrize("name", ["ruff.toml", "job_queue", "Job_queue.py", "..%2fglossary.md", "..", "clock.py%00"])
def test_no_other_file_is_served(client, name, suffix):
    assert client.get(f"/reference/{name}{suffix}").status_code == 404


@pytest.mark.parametrize(
    ("query", "file", "line"),
    [
        ("job_queue.py", "job_queue.py", "The basic queue"),
        ("claim", "job_queue.py", "def claim("),
        ("mark_processed", "idempotent_consumer.py", "def mark_processed("),
    ],
)
def test_the_search_finds_files_and_functions(soup, query, file, line):
    links = [urlsplit(link["href"]) for link in soup(f"/search?q={query}").select("main a")]
    found = next(link for link in links if link.path == f"/reference/{file}")

    assert line in soup(found.path).find(id=found.fragment or "L1").text


@pytest.mark.parametrize("url", ["/job-queue", "/dead-letters?step=8&tab=code", "/production"])
def test_a_listing_of_reference_code_leads_to_its_place_in_the_file(soup, url):
    links = soup(url).select("figcaption a, .file-name a")

    assert links
    for link in links:
        path, _, id = link["href"].partition("#")
        first_line = link.find_next(class_="line").text.strip()
        assert soup(path).find(id=id).text.strip() == first_line


@pytest.mark.parametrize("chapter", contents.chapters()[1:], ids=lambda chapter: chapter.slug)
def test_a_chapter_that_teaches_a_pattern_ends_with_one_link_to_its_file(chapter):
    ending = [section for section in chapter.sections if not section.advanced][-1]
    (name,) = re.findall(r"\]\(/reference/(.+?)\)", ending.text)

    assert name in [file.name for file in FILES]


@pytest.mark.parametrize("scene", MAIN_PATH)
def test_the_running_lines_link_leads_to_that_line_at_every_step(client, scene):
    run = scene.scenario.play(**vars(scene.params))
    address = get_stage(client, f"/{scene.scenario.slug}?scene={scene.id}").select_one("[data-url]")["data-url"]

    for number in run.stops:
        running = get_stage(client, f"{address.partition('#')[0]}&step={number}").select_one("#running-line")
        if not running.a:
            continue
        file, _, line = running.a.text.partition(":")
        (marked,) = get_stage(client, running.a["href"]).select("#panel .current")
        assert marked.find_previous(class_="file-name").text.strip().endswith(f"/{file}")
        assert (marked["data-line"], marked.text.strip()) == (line, running.code.text.removesuffix("…)"))
