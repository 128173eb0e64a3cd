"""The pages that people read, and the answers to what they ask."""

from collections.abc import Hashable, Mapping
from dataclasses import replace
from typing import Any

from flask import Blueprint, Response, g, redirect, render_template, request
from markupsafe import Markup

from lessons import contents, excerpts, params
from lessons.predictions import SKIP
from lessons.run.facts import Acked
from webapp import asking, learners, mission, moment, parts, prose, slides, so_far
from webapp.asked import BadQuery, asked, chapter_of, moment_of, only_form
from webapp.here import Asked
from webapp.turns import Kept
from webapp.way import way

MOST_PIECES_CHARS = 8_000_000

bp = Blueprint("pages", __name__)


@bp.get("/")
def index() -> str:
    slug, changed = contents.PLAYED_FIRST
    section = contents.section(slug)
    run = moment_of(section, replace(section.Params(), **changed))
    # With the last ack the picture has all its rows and marks, so it needs no more room when the run is played.
    shown = run.at(next(s.number for s in reversed(run.recording.steps) if isinstance(s.fact, Acked)))
    return render_template(
        "index.html",
        chapters=contents.chapters(),
        about=prose.markdown(excerpts.source("welcome.md")),
        shown=shown,
        drawing=moment.drawing(shown),
        **so_far.so_far(),
    )


@bp.get("/<address:slug>")
def chapter(slug: str) -> str | Response:
    found = chapter_of(slug)
    if "part" in request.args or (slides.wanted() and not isinstance(found, contents.Section)):
        return slides.page(found, parts.of_text(found))
    return section_page(slug) if isinstance(found, contents.Section) else render_template("chapter.html", **way(found))


def section_page(slug: str) -> str | Response:
    """The page of a section at the moment that the request asks for. Of a browser that shows another step of the same
    run, in the same way, the header Shown-Step names it: then what differs from it is all that is sent."""
    here = asked(slug, opens=True)
    shown = request.headers.get("Shown-Step", "")
    if shown.isdecimal() and len(shown) < 8 and 0 < int(shown) <= here.last and _differs_by_panels(here):
        here, given = asking.answers(here)
        here = asking.waiting(here, given)
        html = moment.change(here.at(int(shown)), here, asking.items(here, given))
        # Kept, the browser would go back to it as to a page. Another tab may have answered what this one's text hides.
        return Response(html, headers={"Cache-Control": "no-store", "Folded": str(asking.folded(here, given))})
    return render_template("embed.html" if here.view == "embed" else "section.html", **_page(here))


def _differs_by_panels(here: Asked) -> bool:
    """Whether all that differs between the steps is in the panels: neither buttons nor goals, nor a play."""
    return here.view != "embed" and not here.play and not here.section.controls and not here.section.goals


def _page(here: Asked, problem: str = "") -> dict[str, Any]:
    framed = here.view == "embed"
    if framed:  # by anybody's page, so it must not be one of a learner
        g.may_be_framed = True
    here, given = (here, {}) if framed else asking.answers(here)
    here = asking.waiting(here, given)
    here = replace(here, to=asking.stop(here, given))
    asks = asking.items(here, given, problem)
    fields = params.fields(here.section.Params)
    waits = bool(asking.ahead(here, given))
    before = so_far.goals_kept() if here.section.goals and not framed else {}
    found = mission.at(here, before, waits)
    goal = drive = ""
    if here.goal:  # a goal that was reached leads on to the next one
        here = replace(here, goal=found.goal.id if found and found.goal else None)
    if found and here.view != "present":
        told = tuple((one.reached, found.before.get(one.id), one is found.goal) for one in found.goals)
        all_goals = _piece(here, "_goals.html", told, mission=found)
        goal = render_template("_goal.html", here=here, mission=found, all_goals=all_goals)
    if found and found.controls:
        groups = _piece(here, "_drive_groups.html", (found.level, found.number), mission=found)
        drive = render_template("_drive.html", here=here, mission=found, drive_groups=groups)
    elif found:
        drive = render_template("_drive_waits.html", here=here)
    values = {field.name: field.kind.to_text(getattr(here.params, field.name)) for field in fields}
    return {
        **way(here.section),
        "here": here,
        "form": _piece(here, "_form.html", section=here.section, fields=fields, given=values),
        "moment": moment.html(here, asks, goal, drive),
        "controls": found and found.controls,
        "text": _text(here, given),
        "asks": bool(prose.gates(here.section)),
    }


def _text(here: Asked, given: Mapping[str, str]) -> Markup:
    """The chapter's text, as far as it tells no answer; none of it where all look at the run."""
    if here.view == "present":
        return Markup()
    return asking.text(here, given) if prose.gates(here.section) else prose.html(here.section)


def _piece(here: Asked, template: str, key: Hashable = None, **context: Any) -> Markup:
    """The HTML of a template that is the same at every step of a run, with the same context: made once for a `key`."""
    return _pieces.get(
        (template, key, *here.run_looks),
        lambda: Markup(render_template(template, here=here, **context)),
    )


_pieces = Kept[Markup](MOST_PIECES_CHARS, size=len)


@bp.get("/<address:slug>/predictions/<name>")
def question(slug: str, name: str) -> Response:
    """Whoever opens again where an answer was sent is at the question."""
    here = asked(slug)
    address = asking.at_question(here, asking.prediction_of(here.section, name)).page()
    return redirect(f"{address}#ask")  # type: ignore[return-value]


@bp.post("/<address:slug>/predictions/<name>")
def predict(slug: str, name: str) -> Response:
    here = asked(slug)
    prediction = asking.prediction_of(here.section, name)
    only_form("answer", "skip")  # beside what was chosen, or typed, before somebody skips
    given = SKIP if "skip" in request.form else request.form.get("answer", "")
    answer = prediction.judge(given)
    if answer is None:
        problem = params.refused("answer", given, prediction.allowed, "Your answer")
        on_page = "Choose one of the answers, or skip the question" if prediction.kind == "choose" else problem.on_page
        page = _page(asking.at_question(here, prediction), on_page)
        raise BadQuery([problem], "This answer cannot be taken", "section.html", page)
    first, learner = asking.keep(here, prediction, answer)
    response: Response = redirect(asking.after(here, prediction, first), 303)  # type: ignore[assignment]
    return learners.remember(response, learner) if learner else response


@bp.get("/<address:slug>/steps")
def steps(slug: str) -> str:
    return render_template("steps.html", here=asked(slug))


@bp.get("/healthz")
def healthz() -> tuple[str, dict[str, str]]:
    return "ok\n", {"Content-Type": "text/plain; charset=utf-8", "Cache-Control": "no-store"}


@bp.get("/favicon.ico")
def favicon() -> tuple[str, int, dict[str, str]]:
    return "", 204, {"Cache-Control": "public, max-age=86400"}
