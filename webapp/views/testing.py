"""The page on testing, which runs the queue's tests and streams their results."""

from collections.abc import Sequence
from dataclasses import asdict
from functools import cache
from typing import Any

from flask import Blueprint, Response, jsonify, render_template, request
from markupsafe import Markup

from lessons.authoring import params
from lessons.catalog import contents, excerpts
from lessons.chapters.d02_testing.runner import QUEUE_TESTS, TestResult, load_tests, run_tests
from webapp.content.navigation import chapter_context
from webapp.http import sse
from webapp.http.exceptions import BadRequestError
from webapp.http.validation import validate_query
from webapp.runs.query import parse_pace_ms
from webapp.stage import highlight

CHAPTER = "testing"
DEFAULT_PACE_MS = 300
FLAG = ("0", "1")
TEST_FILE = QUEUE_TESTS.relative_to(excerpts.LESSONS).as_posix()

bp = Blueprint("testing", __name__, url_prefix=f"/{CHAPTER}")


@bp.get("")
def page() -> str:
    validate_query({"run": FLAG, "play": FLAG})
    results = run_tests(QUEUE_TESTS) if request.args.get("run") == "1" else ()
    return render_template(
        "testing/index.html",
        **chapter_context(contents.chapter(CHAPTER)),
        **_results_context(results),
        play=request.args.get("play") == "1",
    )


@bp.get("/run.txt")
def run_text() -> Response:
    """Return the results in the style of `pytest -v`."""
    validate_query({})
    results = run_tests(QUEUE_TESTS)
    filename = QUEUE_TESTS.name
    lines = []
    for result in results:
        if result.passed:
            lines.append(f"{filename}::{result.test} PASSED")
        else:
            lines.append(f"{filename}::{result.test} FAILED")
            lines += [f">   {result.source}", f"E   {result.error}", f"{filename}:{result.line}"]
    return Response("\n".join([*lines, _summarize(results), ""]), mimetype="text/plain")


@bp.get("/run.json")
def run_json() -> Response:
    validate_query({})
    results = run_tests(QUEUE_TESTS)
    return jsonify(
        file=TEST_FILE,
        passed=sum(result.passed for result in results),
        failed=sum(not result.passed for result in results),
        tests=[_result_json(result) for result in results],
    )


@bp.get("/stream")
def stream() -> Response:
    """Stream the list of results as HTML, revealing one more result every `pace` ms."""
    validate_query({"pace": ()})
    results = run_tests(QUEUE_TESTS)
    problems: list[params.FieldError] = []
    pace_ms = parse_pace_ms(request.args, problems, DEFAULT_PACE_MS)
    if problems:
        raise BadRequestError(problems)

    def render_event(count: int) -> str:
        return render_template("testing/_results.html", **_results_context(results[:count]))

    return sse.send_paced(0, range(1, len(results) + 1), pace_ms, render_event)


def _results_context(results: Sequence[TestResult]) -> dict[str, Any]:
    return {"tests": _test_sources(), "results": results, "summary": _summarize(results)}


def _summarize(results: Sequence[TestResult]) -> str:
    failed = sum(not result.passed for result in results)
    passed = len(results) - failed
    return f"{failed} failed, {passed} passed" if failed else f"{passed} passed"


def _result_json(result: TestResult) -> dict[str, object]:
    if result.passed:
        return {"test": result.test, "outcome": "passed"}
    details = {name: value for name, value in asdict(result).items() if name != "passed"}
    return {**details, "outcome": "failed"}


@cache
def _test_sources() -> dict[str, list[Markup]]:
    """Return the highlighted lines of each test, by name."""
    return {
        test: [line.html for line in highlight.lines(excerpts.find_definition(TEST_FILE, test))]
        for test in load_tests(QUEUE_TESTS)
    }
