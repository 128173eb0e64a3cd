"""Load the exercises. Each folder `lessons/exercises/eNN_name` holds one, with code to write, questions, or both.

task.md        "# Title", a one-paragraph summary, the task, a "## Hints" list and "## Explanation"
starter.py     the code that the learner starts from
solution.py    the sample solution
check.py       `check(source) -> Verdict`, which runs in the learner's browser
expected.txt   the solution's output (optional)
questions.py   `Params`, `QUESTIONS` and `grade(params) -> list[Feedback]`, which runs on the server
"""

import importlib
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from lessons import ContentError
from lessons.authoring.blocks import Block, join
from lessons.authoring.mistakes import check_unique, get_declared, located
from lessons.catalog import markdown
from lessons.catalog.directives import check_directives, check_quotes
from lessons.catalog.excerpts import list_content_folders, read_source

UNANSWERED = "none"
FOLDER_NAME = re.compile(r"e[0-9]+[a-z]*_\w+")


@dataclass(frozen=True)
class ExerciseQuestion:
    """A prompt and the names of the form fields that answer it."""

    name: str
    prompt: str
    fields: tuple[str, ...]


@dataclass(frozen=True)
class Feedback:
    """The grade for one question. `steps` describes the simulated run that supports it."""

    question: str
    correct: bool
    explanation: str
    steps: tuple[str, ...] = ()


@dataclass(frozen=True)
class QuestionForm:
    """An exercise's questions. `Params` declares the fields, each of which defaults to `UNANSWERED`."""

    Params: type
    questions: tuple[ExerciseQuestion, ...]
    grade: Callable[[Any], list[Feedback]]


@dataclass(frozen=True)
class CodeTask:
    """The code to write. `checker` is the dotted name of the module that defines `check(source)`."""

    starter: str
    solution: str
    expected_output: str
    checker: str


@dataclass(frozen=True)
class Exercise:
    """One exercise. `task`, `hints` and `explanation` are Markdown, and `folder` is relative to `lessons/`."""

    slug: str
    number: int
    title: str
    summary: str
    task: str
    hints: tuple[str, ...]
    explanation: str
    folder: str
    code: CodeTask | None
    form: QuestionForm | None


@cache
def exercises() -> tuple[Exercise, ...]:
    """Return all exercises in folder order. Raises ContentError for an author's mistake."""
    loaded = []
    for number, folder in enumerate(list_content_folders("exercises"), start=1):
        with located(f"lessons/exercises/{folder.name}"):
            loaded.append(_load_exercise(folder, number))
            check_unique((exercise.slug for exercise in loaded), "exercise name")
    return tuple(loaded)


def exercise(slug: str) -> Exercise:
    """Return the exercise with this slug. Raises KeyError if there is none."""
    return {exercise.slug: exercise for exercise in exercises()}[slug]


def _split_task(blocks: tuple[Block, ...]) -> tuple[str, list[str], str]:
    """Return the Markdown of an exercise's task, of each hint and of its explanation. A missing part is empty."""
    starts = {block.name: index for index, block in enumerate(blocks) if block.level == 2}
    hints_start = starts.get("Hints", len(blocks))
    explanation_start = starts.get("Explanation", len(blocks))
    hints: list[str] = []
    for block in blocks[hints_start + 1 : explanation_start]:
        rest, *items = re.split(r"^- ", block.source, flags=re.MULTILINE) if block.kind == "prose" else [block.source]
        hints[-1:] = ["".join(hints[-1:]) + rest, *items]
    return join(blocks[:hints_start]), hints, join(blocks[explanation_start + 1 :])


def _load_exercise(path: Path, number: int) -> Exercise:
    if not FOLDER_NAME.fullmatch(path.name):
        raise ContentError("the folder must be named like e01_full_jitter")
    folder = f"exercises/{path.name}"
    package = f"lessons.exercises.{path.name}"
    page = markdown.read_page(f"{folder}/task.md")
    task, hints, explanation = _split_task(page.body)
    if not hints or not explanation:
        with located(f"lessons/{folder}/task.md"):
            raise ContentError('the file must have the sections "## Hints" and "## Explanation", in that order')
    check_directives(f"{folder}/task.md", page.intro + page.body)
    check_quotes(f"{folder}/task.md", page.body)

    code = None
    if (path / "starter.py").is_file():
        if not (path / "check.py").is_file():
            raise ContentError("an exercise with a starter.py also needs a check.py")
        expected_output = ""
        if (path / "expected.txt").is_file():
            expected_output = read_source(f"{folder}/expected.txt")
        code = CodeTask(
            starter=read_source(f"{folder}/starter.py"),
            solution=read_source(f"{folder}/solution.py"),
            expected_output=expected_output,
            checker=f"{package}.check",
        )
    form = None
    if (path / "questions.py").is_file():
        with located(f"lessons/{folder}/questions.py"):
            module = importlib.import_module(f"{package}.questions")
            form = QuestionForm(*(get_declared(module, name) for name in ("Params", "QUESTIONS", "grade")))
    if not code and not form:
        raise ContentError("an exercise needs a starter.py, a questions.py or both")

    _prefix, _, name = path.name.partition("_")
    return Exercise(
        slug=name.replace("_", "-"),
        number=number,
        title=page.title,
        summary=page.summary,
        task=task,
        hints=tuple(hint.strip() for hint in hints if hint.strip()),
        explanation=explanation,
        folder=folder,
        code=code,
        form=form,
    )
