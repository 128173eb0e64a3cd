"""Recorded runs on real queues, next to the matching simulations. Nothing here starts a process."""

import json
from functools import cache
from typing import Any

from flask import Blueprint, render_template
from werkzeug import Response

from lessons.catalog import excerpts
from lessons.extras.real_queues import cases, recording
from lessons.extras.real_queues.playback import outcomes, scenarios
from webapp.extras.real_queues.comparison import RealComparisonView
from webapp.extras.real_queues.query import find_real_case, parse_real_comparison_query, parse_recording_query
from webapp.runs import exports
from webapp.runs.responses import stage_page
from webapp.runs.streaming import stream_run
from webapp.stage import highlight
from webapp.stage.view_state import ViewState

COMPARISON_STAGE = "extras/real_queues/stage.html"

bp = Blueprint("real_queues", __name__, url_prefix="/real")


@bp.get("")
def index() -> str:
    return render_template("extras/real_queues/index.html", cases=cases, verdicts=_verdicts())


@bp.get("/<system>/<name>")
def comparison(system: str, name: str) -> Response:
    """Show a recording next to its simulation, or alone if it has none."""
    case = find_real_case(system, name)
    if not scenarios.simulation_url(case):
        return alone(system, name)
    view = parse_real_comparison_query(system, name)
    return stage_page("extras/real_queues/run.html", view, _title(case), COMPARISON_STAGE, **_context(case))


@bp.get("/<system>/<name>/recording")
def alone(system: str, name: str) -> Response:
    """Show a recording on the full stage, with its whole log and its timeline."""
    case = find_real_case(system, name)
    view = parse_recording_query(system, name)
    return stage_page("extras/real_queues/run.html", view, _title(case), **_context(case))


@bp.get("/<system>/<name>/stream")
def comparison_stream(system: str, name: str) -> Response:
    def load_view() -> RealComparisonView:
        return parse_real_comparison_query(system, name, extra=("layout",))

    return stream_run(load_view, "stage/_sides_event.html", COMPARISON_STAGE)


@bp.get("/<system>/<name>/recording/stream")
def stream(system: str, name: str) -> Response:
    def load_view() -> ViewState:
        return parse_recording_query(system, name, extra=("layout",))

    return stream_run(load_view, "stage/_step_event.html", "stage/stage.html")


@bp.get("/<system>/<name>/recording/run.txt")
def text(system: str, name: str) -> Response:
    return exports.send_text(parse_recording_query(system, name, extra=("steps",)))


@bp.get("/<system>/<name>/recording/run.json")
def data(system: str, name: str) -> Response:
    return exports.send_json(parse_recording_query(system, name))


@bp.app_template_global()
def find_real_runs(chapter_slug: str) -> list[tuple[str, cases.Case]]:
    """Return the title and the case of each recording that a chapter links to."""
    return [(cases.TITLES[case.scenario], case) for case in scenarios.cases_for_chapter(chapter_slug)]


@bp.app_template_global()
@cache
def describe_recording(name: str) -> str:
    """Return a link text for the recording SYSTEM/SCENARIO, with the version of the product that it ran on."""
    system, _, scenario = name.partition("/")
    product, variant = cases.SHORT_NAMES[system]
    versions = recording.load(system, scenario).versions
    # A server's version is under its product name, such as "RabbitMQ", and a library's under its package name, "rq".
    version = versions.get(product) or versions[product.lower()]
    if variant:
        return f"{cases.TITLES[scenario]} ({version}, {variant})"
    return f"{cases.TITLES[scenario]} ({version})"


def _title(case: cases.Case) -> str:
    return f"{cases.TITLES[case.scenario]}: {cases.SYSTEMS[case.system]}"


def _verdicts() -> dict[str, dict[str, outcomes.ShortOutcome]]:
    """Return every recording's verdict, by scenario and then by system."""
    verdicts: dict[str, dict[str, outcomes.ShortOutcome]] = {name: {} for name in cases.SCENARIOS}
    for run in recording.load_all():
        verdicts[run.scenario][run.system] = outcomes.verdict(run)
    return verdicts


def _context(case: cases.Case) -> dict[str, Any]:
    case_recording = recording.load(case.system, case.scenario)
    return {
        "cases": cases,
        "case": case,
        "recording": case_recording,
        "settings": json.dumps(case_recording.settings, indent=2),
        "verdicts": _verdicts()[case.scenario],
        "difference": scenarios.DIFFERENCES.get(case.name),
        "order_notes": scenarios.explain_order(case_recording),
        "has_simulation": bool(scenarios.simulation_url(case)),
        "source": highlight.of_text(excerpts.read_source(case.source_file)),
    }
