"""The chapter on testing: run the queue's tests, then see which planted bugs they catch."""

import difflib
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from functools import cache
from pathlib import PurePosixPath
from typing import Any

from flask import Blueprint, Response, jsonify, render_template, request
from markupsafe import Markup

from lessons.authoring import mutation, params
from lessons.authoring.mutation import Mutant, Result
from lessons.catalog import contents, excerpts
from lessons.chapters.c09_testing.mutants import EXTRA_TESTS, MUTANTS, QUEUE_TESTS, failing_tests, try_extra_test
from webapp.content.navigation import chapter_context
from webapp.http import sse
from webapp.http.exceptions import BadRequestError
from webapp.http.limits import yield_to_others
from webapp.http.validation import validate_query
from webapp.runs.query import parse_pace_ms
from webapp.stage import highlight

CHAPTER = "testing"
DIFF_CONTEXT_LINES = 2
DEFAULT_PACE_MS = 300
FLAG = ("0", "1")

bp = Blueprint("testing", __name__, url_prefix=f"/{CHAPTER}")


@dataclass(frozen=True)
class DiffLine:
    sign: str  # "-", "+" or " "
    html: Markup


@bp.get("")
def page() -> str:
    _validate_page_query()
    slug = request.args.get("mutant")
    return render_template(
        "mutation_testing/index.html",
        **chapter_context(contents.chapter(CHAPTER)),
        **_results_context(mutation.run_tests(QUEUE_TESTS) if _flag("run") else ()),
        **(_mutant_context(MUTANTS[slug]) if slug else {}),
        play=_flag("play"),
        mutants=MUTANTS,
        matrix=_run_all_mutants() if _flag("matrix") else None,
    )


@bp.get("/run.txt")
def run_text() -> Response:
    """Return the results in the style of `pytest -v`."""
    results = _requested_results()
    filename = PurePosixPath(QUEUE_TESTS).name
    lines = []
    for result in results:
        lines.append(f"{filename}::{result.test} {'PASSED' if result.passed else 'FAILED'}")
        if not result.passed:
            lines += [f">   {result.source}", f"E   {result.error}", f"{filename}:{result.line}"]
    return Response("\n".join([*lines, _summarize(results), ""]), mimetype="text/plain")


@bp.get("/run.json")
def run_json() -> Response:
    results = _requested_results()
    return jsonify(
        file=QUEUE_TESTS,
        mutant=request.args.get("mutant"),
        passed=sum(result.passed for result in results),
        failed=sum(not result.passed for result in results),
        tests=[_result_json(result) for result in results],
    )


@bp.get("/stream")
def stream() -> Response:
    """Stream the list of results as HTML, revealing one more result every `pace` ms."""
    results = _requested_results(pace=())
    problems: list[params.FieldError] = []
    pace_ms = parse_pace_ms(request.args, problems, DEFAULT_PACE_MS)
    if problems:
        raise BadRequestError(problems)

    def render_event(count: int) -> str:
        return render_template("mutation_testing/_results.html", **_results_context(results[:count]))

    return sse.play(0, range(1, len(results) + 1), pace_ms, render_event)


def _validate_page_query() -> None:
    fields = {
        "run": FLAG,
        "play": FLAG,
        "matrix": FLAG,
        "mutant": tuple(MUTANTS),
        "predicted": FLAG,
        "catches": mutation.list_tests(QUEUE_TESTS),
        "candidate": mutation.list_tests(EXTRA_TESTS),
    }
    validate_query(fields, repeatable="catches")
    for name in ("predicted", "catches", "candidate"):
        if name in request.args and "mutant" not in request.args:
            raise BadRequestError([params.invalid_value(name, request.args[name], "used together with mutant")])


def _requested_results(**other_fields: tuple[str, ...]) -> tuple[Result, ...]:
    """Validate the query, and run the queue tests against the mutant that it names, if any."""
    validate_query({"mutant": tuple(MUTANTS), **other_fields})
    return mutation.run_tests(QUEUE_TESTS, MUTANTS.get(request.args.get("mutant", "")))


def _flag(name: str) -> bool:
    return request.args.get(name) == "1"


def _results_context(results: Sequence[Result]) -> dict[str, Any]:
    return {"tests": _test_sources(QUEUE_TESTS), "results": results, "summary": _summarize(results)}


def _mutant_context(mutant: Mutant) -> dict[str, Any]:
    """Return a mutant's diff and, once the learner has made a prediction, its results."""
    context: dict[str, Any] = {
        "mutant": mutant,
        "diff": _diff(mutant),
        "prediction": request.args.getlist("catches"),
    }
    candidate = request.args.get("candidate")
    if _flag("predicted") or candidate:
        context["failing_tests"] = failing_tests(mutant)
        context["candidates"] = _test_sources(EXTRA_TESTS)
    if candidate:
        context["candidate"] = candidate
        context["on_original"], context["on_mutant"] = try_extra_test(candidate, mutant)
    elif _flag("predicted"):
        context["mutant_results"] = mutation.run_tests(QUEUE_TESTS, mutant)
    return context


def _run_all_mutants() -> dict[str, list[str]]:
    """Return the tests that catch each mutant, by slug."""
    matrix = {}
    for slug, mutant in MUTANTS.items():
        yield_to_others()
        matrix[slug] = failing_tests(mutant)
    return matrix


def _summarize(results: Sequence[Result]) -> str:
    failed = sum(not result.passed for result in results)
    passed = len(results) - failed
    return f"{failed} failed, {passed} passed" if failed else f"{passed} passed"


def _result_json(result: Result) -> dict[str, object]:
    if result.passed:
        return {"test": result.test, "outcome": "passed"}
    details = {name: value for name, value in asdict(result).items() if name != "passed"}
    return {**details, "outcome": "failed"}


@cache
def _test_sources(file: str) -> dict[str, list[Markup]]:
    """Return the highlighted lines of each test in a file, by name."""
    return {
        test: [line.html for line in highlight.lines(excerpts.find_definition(file, test))]
        for test in mutation.list_tests(file)
    }


@cache
def _diff(mutant: Mutant) -> list[list[DiffLine]]:
    """Return a mutant's changes as the hunks of a highlighted unified diff."""
    original, mutated = mutant.original_source(), mutant.mutated_source()
    old, new = highlight.of_text(original), highlight.of_text(mutated)
    matcher = difflib.SequenceMatcher(None, original.splitlines(), mutated.splitlines(), autojunk=False)
    hunks = []
    for opcodes in matcher.get_grouped_opcodes(DIFF_CONTEXT_LINES):
        hunk = []
        for tag, old_start, old_end, new_start, new_end in opcodes:
            hunk += [DiffLine(" " if tag == "equal" else "-", line.html) for line in old[old_start:old_end]]
            if tag != "equal":
                hunk += [DiffLine("+", line.html) for line in new[new_start:new_end]]
        hunks.append(hunk)
    return hunks
