"""The docs agree with the code."""

import ast
import builtins
import re
import runpy
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from browser_helpers import TIMEOUT_MS, find_chromium

from lessons.authoring.predictions import resolve
from lessons.authoring.scenes import parse_sections
from lessons.catalog import markdown
from lessons.chapters.c05_redelivery import diagram, programs, questions, scenarios
from tests.lessons.chapters.helpers import find_cramped_boxes
from tests.tiers import skip_or_fail
from webapp import create_app
from webapp.stage.svg import render_picture

ROOT = Path(__file__).resolve().parent.parent


def read(name):
    return (ROOT / name).read_text(encoding="utf-8")


def run_as_test_file(markdown, folder, monkeypatch):
    """Put all of a text's Python blocks in one file, and run pytest on it."""
    # This variable may hold options such as --slow, which pytest doesn't know outside this repository.
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    examples = re.findall(r"```python\n(.*?)```", markdown, re.DOTALL)
    (folder / "test_example.py").write_text("\n\n".join(examples), encoding="utf-8")

    subprocess.run([sys.executable, "-m", "pytest", "-q"], cwd=folder, check=True)


@pytest.mark.integration
def test_the_examples_of_page_level_tests_pass(tmp_path, monkeypatch):
    run_as_test_file(read("docs/page-tests.md").partition("## In a browser")[0], tmp_path, monkeypatch)


@pytest.mark.integration
@pytest.mark.browser
def test_the_example_of_a_browser_test_passes(tmp_path, monkeypatch):
    chromium = find_chromium()
    if not chromium:
        skip_or_fail("Chromium was not found. Install it, or set QUEUE_LAB_CHROMIUM to its path.")
    # This stands in for pytest-playwright, which our own tests don't use.
    conftest = f"""
import pytest
from playwright.sync_api import expect, sync_playwright

expect.set_options(timeout={TIMEOUT_MS})

@pytest.fixture
def page():
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path={chromium!r}, args=["--disable-gpu"]).new_page()
"""
    (tmp_path / "conftest.py").write_text(conftest, encoding="utf-8")

    run_as_test_file(read("docs/page-tests.md").partition("## In a browser")[2], tmp_path, monkeypatch)


def test_each_example_in_the_authors_guide_imports_every_name_that_it_uses(tmp_path):
    file = tmp_path / "example.py"  # A puzzle reads the source of its function.
    for code in re.findall(r"```python\n(.*?)```", read("docs/authoring.md"), re.DOTALL):
        file.write_text(code, encoding="utf-8")
        defined = vars(builtins) | runpy.run_path(str(file))
        nodes = list(ast.walk(ast.parse(code)))
        names = [node for node in nodes if isinstance(node, ast.Name)]
        arguments = {node.arg for node in nodes if isinstance(node, ast.arg)}
        assigned = {name.id for name in names if isinstance(name.ctx, ast.Store)}

        assert {name.id for name in names} <= {*defined, *arguments, *assigned}


def paste(code, module):
    """Return the names that a module would have with `code` added. Fail if the code replaces one of them.

    An author who has followed the guide already has all of the example's names, and that isn't a clash.
    """
    names = dict(vars(module))
    exec(code, names)
    replaced = [name for name, value in vars(module).items() if names[name] is not value]
    is_pasted_already = names.keys() == vars(module).keys()
    assert is_pasted_already or replaced == []
    return names


@pytest.fixture
def example_scenario():
    section = read("docs/authoring.md").partition("### Add a scenario")[2]
    program, declaration = re.findall(r"```python\n(.*?)```", section, re.DOTALL)[:2]

    names = paste(declaration, scenarios)
    names["programs"] = SimpleNamespace(**paste(program, programs))
    return names["RESTART"]


def test_the_examples_of_a_scenario_a_question_and_a_scene_fit_together(example_scenario):
    guide = read("docs/authoring.md")
    code = re.search(r"### Predictions.*?```python\n(.*?)```", guide, re.DOTALL)[1]
    text = re.search(r"### Scenes.*?```markdown\n(.*?)```", guide, re.DOTALL)[1]
    scenario = replace(example_scenario, slug="redelivery/restart")
    imports, _, declaration = code.partition("\n\n")
    question = eval(declaration, paste(imports, questions))

    (scene,) = parse_sections("text.md", markdown.parse(text), [scenario], [question.name], [])
    prediction = resolve(question, scenario)

    assert (question.scenario, prediction.params) == (scenario.name, scene.params)
    assert scene.step == question.ask_at


def test_the_example_of_a_diagram_has_room_for_the_example_of_a_scenario(example_scenario):
    section = read("docs/authoring.md").partition("### Diagrams")[2]
    code = re.search(r"```python\n(.*?)```", section, re.DOTALL)[1]
    draw = paste(code, diagram)["draw_restart"]
    run = replace(example_scenario, diagram=draw).play(crash="before-ack")

    assert find_cramped_boxes(run) == []
    assert "duplicate" in render_picture(draw(run.end), "wide")
    assert "duplicate" in render_picture(draw(run.end), "tall")


def test_the_boxes_that_the_docs_list_are_on_the_page_that_they_name(tmp_path):
    section = read("docs/page-tests.md").partition("## Finding a box")[2]
    path, pattern = re.search(r"curl -s 'http://[^/]+(.+?)' \| grep -o '(.+)'", section).groups()
    listed = re.search(r"```text\n(.*?)```", section, re.DOTALL)[1].splitlines()

    page = create_app({"DATABASE": tmp_path}).test_client().get(path).text
    assert set(listed) <= set(re.findall(pattern, page))


def test_the_api_reference_has_every_module():
    modules = {path.stem for path in ROOT.glob("lessons/reference/[!_]*.py")}

    assert set(re.findall(r"::: lessons\.reference\.(\w+)", read("docs/python-api.md"))) == modules
