"""The instructor's pages: choosing a plan, controlling a room, and its report."""

from collections import Counter
from datetime import UTC, datetime
from typing import Any
from urllib.parse import urlsplit

from flask import Blueprint, abort, redirect, render_template, request, url_for
from werkzeug import Response
from werkzeug.exceptions import Conflict

from webapp.classroom.access import auth
from webapp.classroom.clock import DAY_S
from webapp.classroom.handouts import take_away
from webapp.classroom.library import plan_checks, plan_library
from webapp.classroom.library.editing import preview
from webapp.classroom.library.images import image_lookup, image_tags
from webapp.classroom.plans import lesson_plans, poll_questions
from webapp.classroom.rooms import (
    class_devices,
    class_images,
    detours,
    flow,
    join_links,
    network_changes,
    rendering,
    report,
    service,
    vote_restarts,
)
from webapp.classroom.rooms.poll_results import View
from webapp.classroom.rooms.repository import retention
from webapp.classroom.rooms.repository.rooms import Room
from webapp.classroom.rooms.shown_items import list_shown_items
from webapp.classroom.slides import plan_notes
from webapp.classroom.views._control import require_control
from webapp.classroom.views._editor import SAVED_PLAN, create_draft, parse_or_show_editor
from webapp.classroom.views._forms import (
    VIEWS,
    read_choice,
    read_flag,
    read_integer,
    read_link_token,
    read_sequence,
    refuse_abandoned_write,
    require_cookies,
    respond,
    start_class,
)
from webapp.http.errors import error_response
from webapp.http.security import is_local_request
from webapp.http.urls import link
from webapp.http.validation import validate_choice, validate_form, validate_query
from webapp.learners import identity
from webapp.offline import links

bp = Blueprint("instructor", __name__)
bp.before_request(refuse_abandoned_write)
bp.after_request(identity.private)
bp.add_app_template_filter(poll_questions.format_text, "poll_text")
bp.add_app_template_filter(image_tags.remove, "without_images")
bp.add_app_template_global(plan_notes.render, "paragraphs")
bp.add_app_template_global(auth.is_class_laptop)
bp.add_app_template_global(is_local_request)
bp.add_app_template_global(service.next_sequence)

MAX_HANDS = 1_000
PAST_CLASSES_ON_TEACH = 5
PAST_CLASSES_PER_PAGE = 25
MAX_PAGE = 100_000


@bp.app_template_global()
def max_hands() -> int:
    return MAX_HANDS


@bp.app_template_filter()
def utc_time(unix_s: int) -> datetime:
    return datetime.fromtimestamp(unix_s, UTC)


@bp.app_template_global()
def kept_until(room: Room) -> int:
    """Return the Unix time after which `queue-lab prune` deletes a class."""
    return room.ends_at + retention.KEPT_DAYS * DAY_S


@bp.get("/teach")
def index() -> str:
    context: dict[str, Any] = {
        "plans": _summarize(plan_library.read_bundled_plans()),
        "chapter_plans": _summarize(plan_library.read_chapter_plans()),
        "may_teach": auth.may_teach(),
        "file_plan": plan_library.FILE_PLAN,
    }
    if plan_library.has_file_plan():
        try:
            text = plan_library.read_file_plan()
            context["plans"] = _summarize({plan_library.FILE_PLAN: text}) | context["plans"]
        except Conflict as error:
            context["file_problem"] = error.description
    if auth.may_teach():
        instructor = _listed_instructor()
        context["saved"] = plan_checks.check_quickly(plan_library.list_saved(instructor))
        context["title_counts"] = Counter(listed.summary.title for listed in context["saved"])
        context["rooms"] = service.list_running(instructor)
        context |= _page_of_past_classes(1, PAST_CLASSES_ON_TEACH)
        if instructor and (context["saved"] or context["rooms"] or context["past_rooms"]):
            auth.identify_instructor()  # This renews the cookie that lists them.
    return render_template("classroom/teach.html", **context)


@bp.get("/teach/omissions")
def list_omissions() -> str:
    """List what the --plan file leaves out. Teach loads this afterward, because a changed PDF is converted first."""
    plan_library.require_instructor()
    left_out = preview.list_omissions(plan_library.read_text(plan_library.FILE_PLAN), plan_library.FILE_PLAN)
    return render_template("classroom/_file_omissions.html", left_out=left_out)


@bp.get(f"/teach/plans{SAVED_PLAN}/check")
def check_plan(plan_id: str) -> str:
    """Describe a saved plan that Teach had no time to check. `opening` adds the start of its opening screen."""
    validate_query({"opening": ("1",)})
    listed = plan_checks.check(plan_library.get_saved(plan_id, counts_as_use=False))
    return render_template("classroom/_saved_plan.html", listed=listed, shows_opening="opening" in request.args)


@bp.get("/teach/classes")
def list_past_classes() -> str:
    plan_library.require_instructor()
    validate_query({"page": ()})
    page = read_integer("page", 1, MAX_PAGE, default="1", fields=request.args)
    return render_template("classroom/past_classes.html", page=page, **_page_of_past_classes(page))


@bp.post("/teach")
def open_room() -> Response:
    """Open a room with the plan called `name`, or with the text in `plan`."""
    plan_library.require_instructor()
    validate_form("name", "plan")
    name = request.form.get("name", "")
    text = plan_library.read_text(name) if name else request.form.get("plan", "")
    saved = plan_library.get_saved(name) if plan_library.is_saved_id(name) else None
    plan = parse_or_show_editor(saved or create_draft(text), name)
    return start_class(plan, image_lookup.find_for_text(text, name), saved.id if saved else None)


@bp.get("/teach/<room_id>/<any(speaker, projector, remote):view>")
def show(room_id: str, view: View) -> str | Response:
    room = _get_kept_room(room_id)
    if room.is_expired or (room.has_ended and view != "projector"):
        return redirect(url_for(".show_report", room_id=room.id))
    room_links = _links(room)
    class_devices.record_visit(room)
    if view == "projector":
        network_changes.note_projector(room, room_links["site_url"])
    fragments = rendering.render_fragments(room.id, view)
    return render_template(f"classroom/{view}.html", room=room, view=view, fragments=fragments, **room_links)


@bp.get("/teach/<room_id>/<any(speaker, projector, remote):view>/stream")
def stream(room_id: str, view: View) -> Response:
    return rendering.stream_fragments(_get_kept_room(room_id), view)


@bp.post("/teach/<room_id>/move")
def move(room_id: str) -> Response:
    """Run a `command`, or jump to an `item`, if the room is still at `version`. A repeated request gets a 409."""
    room = _get_controlled_room(room_id)
    validate_form("command", "item", "version", "view")
    version = read_integer("version")
    return_url = _return_url(room)
    if request.form.get("item") == "opening":
        service.jump_to_item(room, None, version)
    elif "item" in request.form:
        service.jump_to_item(room, read_integer("item", high=len(room.plan.items) - 1), version)
    elif request.form.get("view") == "remote" and detours.takes(room, request.form.get("command", "")):
        detours.pass_on(room, request.form["command"], version)
    else:
        service.run_command(room.id, read_choice("command", flow.COMMANDS), version)
    return respond(return_url, version=version + 1)


@bp.post("/teach/<room_id>/detour")
def report_detour(room_id: str) -> Response:
    """Learn from the projector that its detour with this `id` is now `open`, or no longer is."""
    room = _get_controlled_room(room_id)
    validate_form("id", "open", "version")
    detours.report(room, read_integer("id"), read_integer("version"), has_opened=bool(read_flag("open")))
    return respond(_return_url(room))


@bp.post("/teach/<room_id>/restart-vote")
def restart_vote(room_id: str) -> Response:
    """Discard the current round's votes, if the laptop has lost its address and the room is still at `version`."""
    room = _get_controlled_room(room_id)
    validate_form("version")
    vote_restarts.restart_vote(room, read_integer("version"))
    return respond(_return_url(room), version=room.version + 1)


@bp.post("/teach/<room_id>/settings")
def change_settings(room_id: str) -> Response:
    room = _get_controlled_room(room_id)
    validate_form("locked", "blank", "version", "view")
    version = read_integer("version", default=str(room.version))
    return_url = _return_url(room)
    service.change_settings(room, read_flag("locked"), read_flag("blank"), version)
    return respond(return_url, version=version + 1)


@bp.post("/teach/<room_id>/reset-access")
def reset_access(room_id: str) -> Response:
    """Remove all students and other paired browsers, and replace the room's code and links."""
    room = _get_controlled_room(room_id)
    validate_form("version")
    service.reset_access(room, read_integer("version", default=str(room.version)))
    if auth.is_paired(room):  # The reset cancels every remote token, but this browser must stay in control.
        renewed = service.get_room(room.id)
        auth.pair_remote(renewed, auth.derive_remote_token(renewed))
    return respond(_return_url(room))


@bp.post("/teach/<room_id>/hands")
def record_hands(room_id: str) -> Response:
    """Store a show of hands for students who can't join. Each letter is a field, and a missing one keeps its count."""
    room = _get_controlled_room(room_id)
    item = read_integer("item", high=max(room.plan.next_key, len(room.plan.items)) - 1)
    if (planned := room.plan.find_by_key(item)) is None:
        abort(409, "This question has been changed, so nothing was counted.")
    letters = planned.question.letters if planned.question else ()
    validate_form("item", "round", "sequence", *letters)
    hands = {letter: read_integer(letter, high=MAX_HANDS, default="0") for letter in letters if letter in request.form}
    service.record_hands(room.id, item, read_integer("round", 1, 2), hands, read_sequence())
    return respond(_return_url(room))


@bp.route("/teach/<room_id>/pair", methods=["GET", "POST"])
def pair(room_id: str) -> str | Response:
    """Let another browser control the room, starting in `view`. The link's fragment keeps its token out of logs.

    The token is the room's remote token, or the ID of the saved plan that the class was started from.
    """
    room = service.get_room(room_id)
    if request.method != "POST":
        view = validate_choice("view", VIEWS) or "remote"
        return render_template("classroom/pair.html", room=room, view=view)
    validate_form("token", "view")
    view = read_choice("view", VIEWS, default="remote")
    require_cookies("open the link again", link("/"))
    token = read_link_token()
    if auth.pair_remote(room, token):
        class_devices.record_visit(room)
    elif not service.continue_from_plan(room, token):
        abort(403, "This link is incomplete or no longer works. Get a new one from the speaker window.")
    return redirect(url_for(".show", room_id=room.id, view=view), 303)


@bp.get("/teach/<room_id>/report")
def show_report(room_id: str) -> str | Response:
    room = service.get_kept_room(room_id)
    if not (auth.may_control(room) or auth.may_teach()):  # A report is kept for much longer than a sign-in lasts.
        message = "Only the instructor of this class can open its report. Sign in to continue."
        return error_response(403, "Forbidden", message, None, "classroom/sign_in.html", {"next": request.path})
    require_control(room)
    if auth.is_owner(room):
        auth.identify_instructor()  # This renews the cookie, which has to last as long as the report.
    html = render_template(
        "classroom/report.html",
        room=room,
        joined=service.count_joined(room),
        reports=service.get_report(room),
        is_yours=auth.may_delete(room),
    )
    return class_images.show_class_images(html, room)


@bp.post("/teach/<room_id>/delete")
def delete_class(room_id: str) -> Response:
    """Delete a class that has ended, with its report."""
    room = service.get_kept_room(room_id)
    if not auth.may_delete(room):
        abort(403, "Only the instructor who started this class can delete it. Sign in on the Teach page first.")
    validate_form()
    service.delete_room(room)
    return respond(url_for(".index", _anchor="past-classes"))


@bp.get("/teach/<room_id>/report.csv")
def download_report(room_id: str) -> Response:
    data = report.to_csv(service.get_report(_get_kept_room(room_id)))
    headers = {"Content-Disposition": 'attachment; filename="queue-lab-class.csv"'}
    return Response(data, mimetype="text/csv", headers=headers)


@bp.get("/teach/<room_id>/class.html")
def download_class(room_id: str) -> Response:
    """Send the file that students get."""
    return take_away.send(_get_kept_room(room_id))


@bp.get("/teach/<room_id>/handout")
def handout(room_id: str) -> str | Response:
    """List the items that were shown, with links to `site`, where students can find Queue Lab after the class."""
    room = service.get_kept_room(room_id)
    if not auth.may_control(room) and service.has_joined(room, auth.read_identity(auth.STUDENT_COOKIE)):
        return redirect(url_for("student.download", room_id=room.id))  # The instructor has passed this link on.
    require_control(room)
    validate_query({"site": ()})
    site = links.parse_site(request.args.get("site", ""), "Queue Lab URL") or join_links.find_origins()[0] + link("")
    # A slide without a heading borrows the title before it, which mustn't be a removed item's.
    kept = {shown.key: shown for shown in list_shown_items(*service.list_shown_screens(room))}
    everything = list_shown_items(*service.list_shown_screens(room, with_removed=True))
    items = [kept.get(shown.key, shown) for shown in everything]
    html = render_template("classroom/handout.html", room=room, items=items, site=site, qr_svg=join_links.qr_svg)
    return class_images.show_class_images(html, room)


@bp.post("/teach/<room_id>/handout")
def change_handout(room_id: str) -> Response:
    """Take the item whose key is `item` out of what students keep, or put it back, as `removed` says."""
    room = _get_kept_room(room_id)
    validate_query({"site": ()})
    validate_form("item", "removed")
    key = read_integer("item")
    service.set_removed(room.id, key, read_choice("removed", ("1", "0")) == "1")
    return respond(url_for(".handout", room_id=room.id, site=request.args.get("site"), _anchor=f"item-{key}"))


def _listed_instructor() -> str | None:
    """Return the token hash whose classes and plans this browser lists. The class laptop lists everyone's."""
    return None if auth.is_class_laptop() else auth.read_identity(auth.INSTRUCTOR_COOKIE)


def _page_of_past_classes(page: int, size: int = PAST_CLASSES_PER_PAGE) -> dict[str, Any]:
    found = service.list_past(_listed_instructor(), size + 1, (page - 1) * size)
    return {"past_rooms": found[:size], "has_older": len(found) > size}


def _get_controlled_room(room_id: str) -> Room:
    return require_control(service.get_room(room_id))


def _get_kept_room(room_id: str) -> Room:
    return require_control(service.get_kept_room(room_id))


def _return_url(room: Room) -> str:
    return url_for(".show", room_id=room.id, view=read_choice("view", VIEWS, default="speaker"))


def _summarize(plans: dict[str, str]) -> dict[str, lesson_plans.PlanSummary]:
    return {name: lesson_plans.summarize(text) for name, text in plans.items()}


def _links(room: Room) -> dict[str, Any]:
    """Return the join and remote links. They use the origin in `?network=` for as long as the laptop has it."""
    origins = join_links.find_origins()
    validate_query({"network": ()})
    chosen = request.args.get("network", "")
    origin = chosen if chosen in origins else origins[0]
    return {
        "origins": origins,
        "join_url": urlsplit(origin).netloc + url_for("student.enter_code"),
        "class_url": origin + url_for("student.show", room_id=room.id, invite=room.invite or None),
        "site_url": origin + link("/"),
        "pair_url": origin + url_for(".pair", room_id=room.id, _anchor=auth.derive_remote_token(room)),
        "move_url": origin + url_for(".pair", room_id=room.id, view="speaker", _anchor=auth.derive_remote_token(room)),
        "qr_svg": join_links.qr_svg,
    }
