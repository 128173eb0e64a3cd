"""An author's mistake is reported with its file, what is wrong and what is allowed.

Each case makes one change to a small lesson of its own, so editing the real lesson doesn't affect it.
"""

import importlib
import shutil
import sys
from dataclasses import replace
from textwrap import indent

import pytest

import lessons.chapters
import lessons.exercises
from lessons import ContentError, quiz
from lessons.authoring.blocks import join
from lessons.build_it.reviews import REVIEWS
from lessons.build_it.rounds import ROUNDS
from lessons.catalog import contents, excerpts, exercises, queue_products
from lessons.quiz import bank
from tests.markup import parse_html
from webapp import cli, dev_server
from webapp.classroom.library import plan_library
from webapp.classroom.plans.chapter_plans import write_plan
from webapp.classroom.slides import plan_syntax
from webapp.content import markdown, search_documents
from webapp.content.scenes import opening_view

INIT = "chapters/c50_example/__init__.py"
TEXT = "chapters/c50_example/text.md"
SETTINGS = "chapters/c50_example/settings.py"
SCENARIOS = "chapters/c50_example/scenarios.py"
QUESTIONS = "chapters/c50_example/questions.py"
GOALS = "chapters/c50_example/goals.py"
PAGE = "chapters/d50_page/text.md"
TASK = "exercises/e50_example/task.md"
QUIZ = "quiz/questions/1-example.md"
PRODUCT = "queue_products/example.md"

FILES = {
    INIT: 'OTHER_NAMES = ("DLQ",)',
    TEXT: """# Example

A summary.

## First

{{ scene /example?crash=none&from=claim&step=last }}
{{ slide One idea. }}
{{ steps claim last }}

The worker [claims the job](/example?crash=none&step=claim). Jinja writes `{{ name }}`, and JSON {"a": {"b": 1}}.

{{ code settings.py checkout body }}
{{ goals twice }}
{{ crash-here }}

## Second

{{ scene /example/other?lease=5s&step=crash }}
{{ question how-many }}
It runs again.
{{ end }}

## Takeaway

{{ fold More }}
```
{{ not a directive }}
```
{{ end }}
""",
    SETTINGS: """from dataclasses import dataclass
from lessons.authoring import params
from lessons.authoring.puzzles import Puzzle

def checkout(save, send):
    save()
    send()

PUZZLE = Puzzle(function=checkout, names=("save", "send"))

@dataclass(frozen=True)
class FixSettings:
    code: tuple = PUZZLE.setting("send.save")

@dataclass(frozen=True)
class Settings:
    crash: str = params.crash_point("before-ack", process="worker A")
    lease_ms: int = params.duration("30s", low="1s", label="Lease")
    size: str = params.choice("small", {"small": "Small", "large": "Large"}, label="Size")
    jobs: int = params.integer(1, low=1, high=3, label="Jobs")
""",
    SCENARIOS: """from lessons.authoring.outcome import expect_one_receipt
from lessons.authoring.queue_factory import make_queue
from lessons.authoring.scenario import Comparison, Control, Scenario, Side, first
from lessons.chapters.c05_redelivery import diagram, programs
from lessons.simulation import facts
from lessons.simulation.services import Mailer
from .settings import FixSettings, Settings

def run(settings, recorder):
    queue = recorder.faults.wrap(make_queue(recorder, "basic"))
    mailer = recorder.faults.wrap(Mailer(recorder))
    recorder.play(programs.two_workers, queue, recorder.clock, mailer, programs.work_once)

SHARED = dict(title="", intro="", run=run, diagram=diagram.draw, outcome=expect_one_receipt)
SHARED["key_steps"] = {"claim": first(facts.Claimed), "release": first(facts.Released)}
SCENARIOS = [
    Scenario(name="main", Params=Settings, controls=[Control("lease", ["5s", "1m"])], **SHARED),
    Scenario(name="other", Params=Settings, **SHARED),
    Scenario(name="fix", Params=FixSettings, **SHARED),
]
COMPARISON = Comparison("", Side("Broken", "main"), Side("Fixed", "main", {"size": "large"}))
""",
    QUESTIONS: """from lessons.authoring.predictions import Answer, Question
from lessons.simulation import facts

QUESTIONS = [
    Question(
        name="how-many",
        prompt="How many?",
        scenario="other",
        settings={"lease_ms": 5_000},
        ask_at="crash",
        reveal_at="last",
        answer=lambda run: len(run.end.steps(facts.SideEffect)),
        choices=[Answer(1, "One", ""), Answer(2, "Two", "")],
    )
]
""",
    GOALS: """from lessons.authoring.goals import Goal
from .settings import PUZZLE

GOALS = [Goal(id="twice", title="", hint="", is_reached=bool, solution={"jobs": 2})]
""",
    PAGE: "# A page\n\nA summary.\n\n{{ here }}\n",
    TASK: "# Example\n\nA summary.\n\nDo it.\n\n## Hints\n\n- Try.\n\n## Explanation\n\nSo.\n",
    "exercises/e50_example/starter.py": "",
    "exercises/e50_example/solution.py": "",
    "exercises/e50_example/check.py": "",
    QUIZ: """# An objective

## why

Evidence: /example?step=claim
Vary: lease = 25, 30

Why $lease?

### Options

- [x] Yes
- [ ] No
  Because.

### Explanation

So.
""",
    "plans/example.md": "# A plan\n\n## A slide\n",
    "chapters/c50_example/plan.md": "# A plan\n\n## A slide\n",
    "queue_questions.md": "# Questions\n\n## ack\n\nWhen?\n\nLast.\n",
    PRODUCT: """+++
title = "Example"
docs = "version 1"
docs_url = "https://example.com/"

[settings]
lease = { name = "ack_wait", unit = "s", auto = [{ of = "timeout" }] }

[preset]
title = "Example on Redis"
+++
""",
}

# Each row has the file, the old text, the new text, and what the message must say after the file's name.
EDITS = [
    # Scenes
    (TEXT, "/example/other?", "/example/othr?", ['"Second"', '"/example/othr"', "/example, /example/other"]),
    (TEXT, "lease=5s", "leese=5s", ['"leese"', "lease, size, jobs, step, from"]),
    (TEXT, "lease=5s", "lease=5", ["lease must be a duration", 'not "5"']),
    (TEXT, "crash=none&from", "crash=befor-ack&from", ["before-ack", 'not "befor-ack"']),
    (TEXT, "step=last", "step=replayed", ['"First"', 'step "replayed"', "claim, release, last, crash"]),
    (TEXT, "step=last", "step=", ['step ""', "claim"]),
    (TEXT, "from=claim", "from=clam", ['step "clam"', "claim"]),
    (TEXT, "steps claim", "steps clam", ['step "clam"', "claim"]),
    (TEXT, "step=claim)", "step=clam)", ['step "clam"', "claim"]),
    (TEXT, "steps claim", "steps claim,release", ['step "claim,release"', "claim, release"]),
    (TEXT, "from=claim&step=last }}\n{{ slide One idea. }}", "step=1 }}\n{{ scene /example }}", ['one "scene"']),
    (TEXT, "goals twice", "goals twise", ['goal "twise"', "twice"]),
    (TEXT, "question how-many", "question how-much", ['question "how-much"', "how-many"]),
    (TEXT, "{{ crash-here }}", "{{ crash-table }}", ["crash-table", "only be used in the recap"]),
    (TEXT, "{{ crash-here }}", "{ crash-here }}", ["write {{ crash-here }}"]),
    (TEXT, "## Takeaway", "## Going Further", ['as "Going further"']),
    (SCENARIOS, "first(facts.Claimed)", "first(facts.Claimed, jb=1)", ['field of Claimed named "jb"', "job"]),
    (TEXT, "{{ crash-here }}", "{{ fix-it }}", ["fix-it", "Puzzle.setting"]),
    (TEXT, "## Takeaway", "## Fix\n{{ scene /example/fix }}\n{{ crash-here }}", ["crash-here", "params.crash_point"]),
    (TEXT, "## Takeaway", "## Takeaway\n{{ slide Alone. }}", ['"Takeaway"', "{{ scene URL }}", "slide"]),
    (TEXT, "## Takeaway", "## First", ['heading "first" is already in use']),
    (TEXT, "## First", "First", ["a heading right after its summary"]),
    (TEXT, "# Example", "Example", ['"# Title"']),
    # Directives
    (TEXT, "{{ goals", "{{ goal", [":14", 'directive "goal"', "goals, question"]),
    (TEXT, "{{ crash-here }}", "{{crash-here}}", [":15", "write {{ crash-here }} on a line of its own"]),
    (TEXT, "{{ crash-here }}", "{{ crash-here }} ", ["write {{ crash-here }}"]),
    (TEXT, "{{ crash-here }}", "Try {{ crash-here }}", ["write {{ crash-here }}"]),
    (TEXT, "{{ goals twice }}", "{{ goals twice }", ["write {{ goals ID ID }}"]),
    (TEXT, "{{ slide One idea. }}", "{{ slide One\nidea. }}", ["write {{ slide SENTENCE }}"]),
    (TEXT, "again.\n{{ end }}", "again.", [":20", "needs an {{ end }}"]),
    (TEXT, "{{ fold More }}", "", ["{{ end }} needs", "{{ fold TITLE }}"]),
    (TEXT, "py checkout", "py chekout", [":13", '"chekout"', "checkout, PUZZLE"]),
    (TEXT, "py checkout", "py Settings", ["function", '"Settings"', "checkout"]),
    (TEXT, "code settings.py", "code setings.py", ["setings.py", "scenarios.py, settings.py"]),
    (TEXT, "checkout body", "checkout bdy", ["{{ code FILE NAME body }}", "bdy"]),
    (PAGE, "{{ here }}", "{{ scene /example }}", [":5", "scenarios.py"]),
    (PAGE, "{{ here }}", "```\n{{ here }}", [":5", "closing fence"]),
    (PAGE, "{{ here }}", "{{ fold Open }}\n~~~\n{{ end }}\n~~~", [":5", "needs an {{ end }}"]),
    (PAGE, "A summary.", "```\nCode.\n```", ['"# Title"', "summary paragraph"]),
    (PAGE, "{{ here }}", "{{ fold Open }}", [":5", "needs an {{ end }}"]),
    # Predictions
    (QUESTIONS, '"other"', '"example/other"', ['"how-many"', 'scenario "example/other"', "main, other"]),
    (QUESTIONS, '"other"', '"main"', ['scene "Second"', "scenario='other'"]),
    (QUESTIONS, 'settings={"lease_ms": 5_000},', "", ['scene "Second"', "settings={'lease_ms': 5000}"]),
    (QUESTIONS, '"lease_ms"', '"lease"', ['setting "lease"', "lease_ms"]),
    (QUESTIONS, "facts.SideEffect", 'facts.SideEffect, type="receipt"', ['named "type"', "kind"]),
    (QUESTIONS, "5_000", "1500.5", ["lease_ms can't be 1500.5", "30000"]),
    (QUESTIONS, "5_000", '"5s"', ["lease_ms can't be '5s'", "30000"]),
    (QUESTIONS, '"lease_ms": 5_000', '"crash": "befor-ack"', ["before-ack", 'not "befor-ack"']),
    (QUESTIONS, 'ask_at="crash"', 'ask_at="crsh"', ['"crsh"', "claim, crash, last"]),
    (QUESTIONS, 'reveal_at="last"', 'reveal_at="release"', ['"release"', "claim, crash, last"]),
    (QUESTIONS, 'reveal_at="last"', 'reveal_at="claim"', ["must come before reveal_at"]),
    (QUESTIONS, "Answer(2", 'Answer("2"', ["settings={'lease_ms': 5000}", "answer, 2", "1, '2'"]),
    (QUESTIONS, '"Two"', '"One!"', ['choice "one" is already in use']),
    (QUESTIONS, "    )\n]", "    )\n] * 2", ['question name "how-many" is already in use']),
    (QUESTIONS, "QUESTIONS =", "QUESTION =", ["must define QUESTIONS"]),
    # Goals
    (GOALS, '"jobs"', '"job"', ['"twice"', 'setting "job"', "jobs"]),
    (GOALS, '"jobs": 2', '"size": "big"', ["size can't be 'big'", "small, large"]),
    (GOALS, '"jobs": 2', '"code": PUZZLE.parse("sve")', [":4", "save, send", 'not "sve"']),
    (GOALS, "})]", "})] * 2", ['goal ID "twice" is already in use']),
    (GOALS, "GOALS =", "GOAL =", ["must define GOALS"]),
    # Scenarios and their settings
    (SCENARIOS, "SCENARIOS =", "SCENARIO =", ["must define SCENARIOS"]),
    (SCENARIOS, "COMPARISON =", "SCENARIOS = []\nCOMPARISON =", ["at least one"]),
    (SCENARIOS, 'name="fix"', 'name="main"', ['scenario name "main" is already in use']),
    (SCENARIOS, 'name="fix"', 'name="example/fix"', [":19", "hyphens", '"example/fix"']),
    (SCENARIOS, 'Control("lease"', 'Control("lease_ms"', [":17", '"lease_ms"', "crash, lease, size"]),
    (SCENARIOS, '"1m"', '"2h"', ["from 1s to 1h", "'2h'"]),
    (SCENARIOS, '"1m"', "60_000", ["a string", "60000"]),
    (SCENARIOS, ', ["5s", "1m"]', "", ["needs a list of values"]),
    (SCENARIOS, '"basic"', '"hardend"', [":10", '"hardend"', "basic, hardened"]),
    (SCENARIOS, '"Broken", "main"', '"Broken", "man"', ["COMPARISON", '"man"', "main, other"]),
    (SCENARIOS, '"large"', '"big"', ["COMPARISON", "small, large", '"big"']),
    (SETTINGS, '"before-ack"', '"befor-ack"', ["in Settings", '"befor-ack"', "before-ack"]),
    (SETTINGS, '"worker A"', '"worker a"', ["in Settings", '"worker a"', "worker A"]),
    (SETTINGS, '"30s"', '"30"', [":18", "a duration from 1s", '"30"']),
    (SETTINGS, 'low="1s"', 'low="1"', [":18", "with a unit", '"1"']),
    (SETTINGS, 'choice("small"', 'choice("Small"', [":19", "small, large", '"Small"']),
    (SETTINGS, "integer(1", "integer(4", [":20", "from 1 to 3", '"4"']),
    (SETTINGS, '"send.save"', '"send.sve"', [":13", "save, send", '"send.sve"']),
    (SETTINGS, '"save", "send")', '"save", "send", "ack")', [":9", "checkout must end with a statement for each"]),
    (SETTINGS, '"save", "send")', '"save", "end")', [":9", 'named "end"']),
    (SETTINGS, '"save", "send")', '"save", "save")', [":9", '"save" is already in use']),
    (INIT, "OTHER_NAMES", "OTHER_NAME", ['"OTHER_NAME"', "OTHER_NAMES"]),
    (INIT, '"DLQ",', '"DLQ"', ["must be a tuple"]),
    # Other content
    (TASK, "Do it.", "{{ code starter.py run }}", [":5", '"run"', "none to choose from"]),
    (TASK, "## Hints", "## Hint", ['"## Hints"']),
    (QUIZ, "Evidence:", "Evidense:", ['"why"', "Evidence: /"]),
    (QUIZ, "### Options", "### Choices", ["Explanation, Options", "It has: Choices"]),
    (QUIZ, "[ ]", "[x]", ["exactly one"]),
    (QUIZ, "- [ ] No", "- [] No", ['"- [ ] "', "- [] No"]),
    (QUIZ, "  Because.\n", "", ["feedback"]),
    (QUIZ, "lease = 25", "lease=25", ["Vary: lease = 25, 30, 45", "lease=25"]),
    (QUIZ, "$lease", "$leese", ['"lease"', "leese"]),
    (QUIZ, "Vary:", "Varies:", ["$lease needs", "Vary: lease"]),
    (QUIZ, "So.", "So.\n\n## why\n", ['"why" is already in use']),
    (PRODUCT, "docs =", "doc =", ['key "doc"', "docs, docs_url"]),
    (PRODUCT, 'title = "Example"\n', "", ["needs a 'title'"]),
    (PRODUCT, "name =", "nam =", ['key "nam"', "name, unit"]),
    (PRODUCT, "of =", "off =", ['key "off"', "value, of"]),
    (PRODUCT, 'unit = "s"', 'unit = "sec"', ['unit "sec"', "s, ms"]),
    (PRODUCT, '"version 1"', "version 1", ["TOML is invalid", "line 3"]),
    (PRODUCT, 'Redis"\n+++', 'Redis"\n+++\n\n## acks\n\nLast.', ["in order: ack", "It has: acks"]),
]

# Each row has a file or a folder, its new name, and what the message must say.
RENAMES = [
    (TEXT, "chapters/c50_example/text.txt", [f"no file lessons/{TEXT}"]),
    (SCENARIOS, "chapters/c50_example/scenario.py", [f"lessons/{TEXT}:7", "scenarios.py"]),
    ("chapters/d50_page", "chapters/page", ["lessons/chapters/page", "d02_testing"]),
    ("chapters/d50_page", "chapters/d50_example", ["lessons/chapters/d50_example", '"example" is already in use']),
    (TASK, "exercises/e50_example/text.md", [f"no file lessons/{TASK}", "text.md"]),
    ("exercises/e50_example", "exercises/example", ["lessons/exercises/example", "e01_full_jitter"]),
    ("exercises/e50_example/check.py", "exercises/e50_example/checker.py", ["exercises/e50_example", "check.py"]),
    ("exercises/e50_example/starter.py", "exercises/e50_example/start.py", ["exercises/e50_example", "starter.py"]),
    (QUIZ, "quiz/questions/example.md", ["lessons/quiz/questions/example.md", "start with a number"]),
]


@pytest.fixture
def lesson(tmp_path, monkeypatch):
    """Replace the lesson's content with FILES, and return the folder that holds them."""
    for file, text in FILES.items():
        (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / file).write_text(text, encoding="utf-8")
    monkeypatch.setattr(excerpts, "LESSONS", tmp_path)
    monkeypatch.setattr(queue_products, "LESSONS", tmp_path)
    monkeypatch.setattr(lessons.chapters, "__path__", [*lessons.chapters.__path__, str(tmp_path / "chapters")])
    monkeypatch.setattr(lessons.exercises, "__path__", [*lessons.exercises.__path__, str(tmp_path / "exercises")])
    importlib.invalidate_caches()
    # Bypass the caches rather than clear them, because other tests hold on to the real lesson's objects.
    for module in (contents, excerpts, exercises, queue_products, bank, quiz):
        for name, function in vars(module).items():
            if hasattr(function, "cache_clear"):
                monkeypatch.setattr(module, name, function.__wrapped__)
    yield tmp_path
    for name, module in list(sys.modules.items()):
        if name.startswith("lessons.") and str(tmp_path) in str(getattr(module, "__spec__", "")):
            del sys.modules[name]


def edit(lesson, file, old, new):
    assert FILES[file].count(old) == 1
    (lesson / file).write_text(FILES[file].replace(old, new), encoding="utf-8")


def load():
    contents.check_quotes()
    return contents.pages(), exercises.exercises(), quiz.questions(), queue_products.products()


def find_mistake():
    with pytest.raises(ContentError) as error:
        load()
    return str(error.value)


@pytest.mark.usefixtures("lesson")
def test_the_lesson_without_a_mistake_loads():
    assert [len(loaded) for loaded in load()] == [2, 1, 1, 1]


@pytest.mark.parametrize(("file", "old", "new", "parts"), EDITS, ids=[f"{row[0]}: {row[2] or row[1]}" for row in EDITS])
def test_a_mistake_names_its_file_and_what_is_wrong_and_what_is_allowed(lesson, file, old, new, parts):
    edit(lesson, file, old, new)

    message = find_mistake()

    assert message.startswith(f"lessons/{file}"), message
    assert [part for part in parts if part not in message] == [], message


@pytest.mark.parametrize(("old", "new", "parts"), RENAMES, ids=[new for _, new, _ in RENAMES])
def test_a_misnamed_file_is_reported(lesson, old, new, parts):
    (lesson / old).rename(lesson / new)

    message = find_mistake()

    assert [part for part in parts if part not in message] == [], message


CODE = """## comment
{{ end }}

## Going further
{{ question nothing }}
{{ code nowhere.py nothing }}
{{ slide Another. }}
<!-- 2 min -->
[a link](/example?step=nowhere)
"""
FENCES = {
    "backticks": f"```sh\n{CODE}```",
    "tildes": f"~~~\n{CODE}~~~",
    "around a shorter fence": f"````\n```\n{CODE}````",
    "right after a list": f"- An item\n```\n{CODE}```",
    "in a list": "- An item\n\n" + indent(f"```\n{CODE}```", "  "),
    "in a quote": indent(f"```\n{CODE}```", "> ", lambda line: True),
    "indented": indent(CODE, "    "),
}


@pytest.mark.parametrize("fence", FENCES.values(), ids=FENCES)
def test_code_is_only_code_to_every_reader_of_a_chapter(lesson, fence):
    edit(lesson, TEXT, "## Takeaway", f"## Shell\n\nRun this.\n\n{fence}\n\n## Takeaway")
    load()
    chapter = contents.chapter("example")
    section = chapter.sections[2]
    _, slides = plan_syntax.split_blocks(write_plan(replace(chapter, sections=(section,))))
    _, searched = search_documents._split_sections(chapter.blocks)

    assert [each.title for each in chapter.sections] == ["First", "Second", "Shell", "Takeaway"]
    assert not any(each.advanced for each in chapter.sections)
    assert chapter.links == {"/example?crash=none&step=claim"}
    assert CODE.strip() in parse_html(markdown.render_blocks(section.blocks)).pre.text
    assert [(slide.title, "## comment" in slide.notes_text) for slide in slides] == [("Shell", True)]
    assert "## comment {{ end }}" in dict(searched)["Shell"]


def test_a_fenced_heading_does_not_split_an_exercise(lesson):
    edit(lesson, TASK, "Do it.", "Do it.\n\n```\n## Hints\n- comment\n```")

    (exercise,) = exercises.exercises()

    assert "- comment" in exercise.task
    assert not any("comment" in hint for hint in exercise.hints)


def read_all_content():
    pages, *other_content = load()
    texts = [(page.title, page.summary, [join(section.blocks) for section in page.sections]) for page in pages]
    plans = plan_library.read_bundled_plans(), plan_library.read_chapter_plans.__wrapped__()
    return texts, other_content, quiz.objectives(), queue_products.questions(), plans


def test_a_byte_order_mark_changes_nothing(lesson):
    expected = read_all_content()
    for file, text in FILES.items():
        (lesson / file).write_text(text, encoding="utf-8-sig")

    assert read_all_content() == expected


@pytest.mark.parametrize("encoding", ["utf-16", "cp1252"])
@pytest.mark.parametrize("file", [file for file in FILES if file.endswith(".md")])
def test_a_file_in_another_encoding_is_named(lesson, file, encoding):
    (lesson / file).write_text(f"{FILES[file]}\nCafé\n", encoding=encoding)

    with pytest.raises(ContentError, match=f"^lessons/{file}: the file isn't UTF-8"):
        read_all_content()


def test_a_copied_chapter_needs_its_own_goal_ids(lesson):
    shutil.copytree(lesson / "chapters/c50_example", lesson / "chapters/c51_copy")
    (lesson / "chapters/c51_copy/text.md").write_text(FILES[TEXT].replace("/example", "/copy"), encoding="utf-8")

    assert find_mistake().startswith('lessons/chapters/c51_copy/goals.py: the goal ID "twice" is already in use')


def test_a_step_that_only_other_settings_have_is_reported_once_the_scene_has_run(lesson):
    edit(lesson, TEXT, "{{ steps claim last }}", "[Released](/example?crash=none&step=release)")
    chapter = contents.chapter("example")
    scene = replace(chapter.scenes[0], offers_crashes=False)

    with pytest.raises(ContentError, match=f'lessons/{TEXT}, under "First": .*"release". Use one of: claim, last'):
        write_plan(replace(chapter, sections=(scene,)))


def test_a_from_step_that_the_run_does_not_reach_is_reported_when_its_page_opens(lesson):
    edit(lesson, TEXT, "from=claim", "from=release")
    scene = contents.chapter("example").scenes[0]

    with pytest.raises(ContentError, match=f'lessons/{TEXT}, under "First": .*"release"'):
        opening_view(scene)


@pytest.mark.parametrize(
    ("changes", "message"),
    [({"name": "leger"}, r"leger\.diff.* ledger\.diff"), ({"round": ROUNDS[1]}, "add round 2 to CONDITIONS")],
)
def test_a_mistake_in_a_review_names_its_file(changes, message):
    with pytest.raises(ContentError, match=rf"reviews/__init__\.py, in review 1: .*{message}"):
        replace(REVIEWS[0], **changes)


@pytest.fixture
def start(monkeypatch):
    """Return `cli.main`, changed so that it neither patches the standard library nor serves."""
    monkeypatch.setattr("gevent.monkey.patch_all", lambda: None)
    monkeypatch.setattr(dev_server, "is_running_from_reloader", lambda: True)
    monkeypatch.setattr(dev_server, "run_simple", lambda *args, **options: None)
    return cli.main


@pytest.mark.parametrize(("args", "status"), [([], 2), (["--dev"], 0), (["run", "example"], 2), (["list"], 2)])
def test_the_command_prints_a_mistake_without_a_traceback(lesson, start, capsys, args, status):
    edit(lesson, TEXT, "step=last", "step=replayed")

    assert start(args) == status
    (line,) = capsys.readouterr().err.splitlines()
    assert line.startswith(f"queue-lab: lessons/{TEXT}")


@pytest.mark.integration
def test_the_development_server_finds_no_mistake_in_the_real_lesson(start, capsys, tmp_path):
    start(["--dev", "--database", str(tmp_path)])

    assert capsys.readouterr().err == ""


@pytest.mark.parametrize(
    ("file", "old", "new"),
    [(TEXT, "settings.py checkout", "settings.py check_out"), (TASK, "## Hints", "## Tips"), (QUIZ, "Evidence", "URL")],
)
def test_the_development_server_also_checks_what_pages_load_later(lesson, start, capsys, file, old, new):
    edit(lesson, file, old, new)

    start(["--dev"])

    assert capsys.readouterr().err.startswith(f"queue-lab: lessons/{file}")


@pytest.mark.parametrize(("bug", "error"), [('int("two")', ValueError), ('{}["two"]', KeyError)])
@pytest.mark.parametrize("args", [[], ["run", "example"]])
def test_a_bug_in_an_authors_python_keeps_its_traceback(lesson, start, args, bug, error):
    edit(lesson, QUESTIONS, "len(run.end.steps(facts.SideEffect))", bug)

    with pytest.raises(error, match="two"):
        start(args)
