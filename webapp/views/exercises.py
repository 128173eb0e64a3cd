"""The list of exercises and the page for each one.

Code is checked in the learner's browser (see `webapp.views.pyodide`). Multiple-choice questions are graded here.
"""

from typing import Any

from flask import Blueprint, render_template, request

from lessons.authoring import params
from lessons.catalog import contents, exercises
from lessons.catalog.contents import Chapter
from lessons.catalog.exercises import UNANSWERED, Exercise, Feedback
from webapp.content import markdown
from webapp.content.navigation import Page, chapter_context, next_page
from webapp.http.exceptions import BadRequestError
from webapp.http.validation import ignore_unrelated_fields, parse_params, validate_query
from webapp.learners import summary
from webapp.runs.query import find_exercise
from webapp.stage import highlight

CHAPTER = "practice"

bp = Blueprint("practice", __name__)


@bp.get("/practice")
def overview() -> str:
    validate_query({})
    context = chapter_context(contents.chapter(CHAPTER))
    return render_template(
        "exercises/index.html", exercises=exercises.exercises(), **summary.progress_context(), **context
    )


@bp.get("/practice/<name>")
def exercise(name: str) -> str:
    """Show an exercise, and grade any answers in the query string."""
    exercise = find_exercise(name)
    feedback: list[Feedback] = []
    if exercise.form:
        ignore_unrelated_fields([field.name for field in params.fields(exercise.form.Params)])
    if exercise.form and request.args:
        answers, problems = parse_params(exercise.form.Params, request.args.to_dict(), request.args)
        if problems:
            raise BadRequestError(problems, "Invalid answers", "exercises/exercise.html", _page_context(exercise, []))
        feedback = exercise.form.grade(answers)
    return render_template("exercises/exercise.html", **_page_context(exercise, feedback))


def _next_exercise(exercise: Exercise) -> Exercise | None:
    return next((other for other in exercises.exercises() if other.number > exercise.number), None)


def _next_chapter(exercise: Exercise) -> Chapter | Page | None:
    """Return the page after the first chapter that links to an exercise."""
    for chapter in contents.chapters():
        if f"/practice/{exercise.slug}" in chapter.links:
            return next_page(chapter)
    return None


def _page_context(exercise: Exercise, feedback: list[Feedback]) -> dict[str, Any]:
    form = exercise.form
    correct = [item for item in feedback if item.correct]
    return {
        "exercise": exercise,
        "exercise_count": len(exercises.exercises()),
        "next_exercise": _next_exercise(exercise),
        "next_chapter": _next_chapter(exercise),
        "task": markdown.render(exercise.task, exercise.folder),
        "hints": [markdown.render(hint, exercise.folder) for hint in exercise.hints],
        "explanation": markdown.render(exercise.explanation, exercise.folder),
        "solution": highlight.of_text(exercise.code.solution) if exercise.code else (),
        "fields": {field.name: field for field in params.fields(form.Params)} if form else {},
        "answers": {name: value for name, value in request.args.items() if value != UNANSWERED},
        "feedback": {item.question: item for item in feedback},
        "all_correct": form is not None and len(correct) == len(form.questions),
        "problems": (),
        **summary.progress_context(),
    }
