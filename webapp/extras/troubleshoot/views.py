"""The troubleshooting guide: a list of symptoms, a page for each symptom, and a page for each cause."""

from collections.abc import Sequence

from flask import Blueprint, redirect, render_template, request
from flask.typing import ResponseReturnValue
from markupsafe import Markup

from lessons.authoring import params
from lessons.authoring.address import build_url
from lessons.catalog import contents
from lessons.catalog.queue_products import QueueProduct
from lessons.extras.playground import cause_runs
from lessons.extras.playground.calculators import CALCULATORS, INPUTS
from lessons.extras.playground.presets import GENERIC
from lessons.extras.troubleshoot import causes
from lessons.extras.troubleshoot.causes import Cause
from lessons.extras.troubleshoot.symptoms import SYMPTOMS, SYMPTOMS_BY_SLUG, Symptom
from webapp.content import markdown
from webapp.extras.playground.rendering import render_summary
from webapp.extras.playground.runs import get_result
from webapp.http.exceptions import NotFoundError
from webapp.http.urls import link, root
from webapp.http.validation import validate_query
from webapp.runs.query import parse_view_url
from webapp.stage.comparison import ComparedRun, ComparisonView, align
from webapp.stage.templating import render

bp = Blueprint("troubleshoot", __name__)


@bp.context_processor
def search_context() -> dict[str, dict[str, str]]:
    """Make a search that begins on any of these pages list the causes first, and keep the chosen product."""
    fields = {"first": "causes"}
    if request.args.get("with") in causes.stacks():
        fields["with"] = request.args["with"]
    return {"search_fields": fields}


@bp.app_context_processor
def source_note_context() -> dict[str, str]:
    """Provide the note on product lines to the whole app, because the search page quotes those lines too."""
    return {"source_note": causes.SOURCE_NOTE}


@bp.get("/troubleshoot")
def index() -> str:
    """Show the symptoms. Every page takes `?with=laravel`, and passes that product on to the next."""
    return _render_page("index.html", _chosen_product({}))


@bp.get("/troubleshoot/<slug>")
def page(slug: str) -> ResponseReturnValue:
    """Show a symptom or a cause."""
    if symptom := SYMPTOMS_BY_SLUG.get(slug):
        return _symptom_page(symptom)
    try:
        cause = causes.cause(slug)
    except KeyError:
        message = f'There is no symptom or cause called "{params.truncate(slug)}". Start from the list of symptoms.'
        raise NotFoundError(message, link("/troubleshoot")) from None
    return _cause_page(cause)


def _symptom_page(symptom: Symptom) -> str:
    """Rank a symptom's causes by the answers in the query. An empty answer means "I don't know"."""
    product = _chosen_product({question.name: (*question.answers, "") for question in symptom.questions})
    answers = [answer for question in symptom.questions if (answer := request.args.get(question.name))]
    shortlist = causes.shortlist_causes(symptom, answers, product)
    return _render_page("symptom.html", product, symptom=symptom, answers=answers, shortlist=shortlist)


def _cause_page(cause: Cause) -> ResponseReturnValue:
    """Show a cause with its broken and fixed runs, using the numbers in the query if it has a form."""
    has_calculator = cause.slug in CALCULATORS
    form_fields = {**dict.fromkeys(INPUTS, ()), "keep": (), "typed_for": (*causes.stacks(), "")}
    product = _chosen_product(form_fields if has_calculator else {})
    numbers = {name: text for name, text in request.args.items() if name in (*INPUTS, "keep")}
    if "typed_for" in request.args:  # The form was sent, and names the product whose example and units it showed.
        old = causes.stacks().get(request.args["typed_for"], GENERIC)
        numbers = cause_runs.move_numbers(cause, numbers, old, product or GENERIC)
        return redirect(build_url(link(cause.url), {"with": product.slug, **numbers} if product else numbers), 303)
    is_possible = not cause.why_not(product)
    comparison = cause_runs.compare(cause, product, numbers, get_result) if is_possible else None
    html = _render_page(
        "cause.html",
        product,
        cause=cause,
        comparison=comparison,
        has_calculator=has_calculator,
        numbers=numbers,
        generic_url=build_url(link(cause.url), numbers) + "#numbers",
        find_cause=causes.cause,
        render_run=lambda run: render_summary(run.title, run.setup, cause.show),
        playground_url=lambda run: build_url(link("/playground"), run.setup.query),
        scenes=_render_scenes(cause, product) if is_possible and cause.runs and not comparison else None,
        explained_in=contents.chapter(cause.chapter_slug) if cause.chapter_url else None,
    )
    if comparison and any(each.error for each in comparison.inputs):
        return html, 400
    return html


@bp.app_template_global()
def list_symptoms() -> Sequence[Symptom]:
    """Return the symptoms, for the guide's first page and for the search page."""
    return SYMPTOMS


def _chosen_product(other_fields: dict[str, tuple[str, ...]]) -> QueueProduct | None:
    """Validate the whole query, and return the product that it names."""
    validate_query({"with": (*causes.stacks(), ""), **other_fields})
    return causes.stacks().get(request.args.get("with", ""))


def _render_page(template: str, product: QueueProduct | None, **context: object) -> str:
    return render_template(
        f"extras/troubleshoot/{template}",
        product=product,
        products=causes.stacks().values(),
        with_product=f"?with={product.slug}" if product else "",
        render_markdown=lambda text: markdown.render(causes.keep_product(text, product)),
        **context,
    )


def _render_scenes(cause: Cause, product: QueueProduct | None) -> Markup:
    """Return cards that show how a chapter's broken run ends, and its fixed run if that works in the product."""
    left, right = (ComparedRun(run.title, parse_view_url(run.url).run) for run in cause.runs)
    frames = align(left.run, right.run)
    view = ComparisonView(
        chapter_slug=left.run.scenario.chapter_slug,
        runs=(left, right),
        frames=frames,
        given={},
        step=len(frames),
        root=root(),
    )
    return render("_sides.html", view=view, shown_sides=len(cause.runs_for(product)))
