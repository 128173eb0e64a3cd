"""Render the live parts of the classroom pages, and stream them as server-sent events.

Each view is made of fragments: elements with an ID, rendered from `templates/classroom/_NAME.html`. A page includes
them all, and its stream resends the ones whose HTML has changed.
"""

import math
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from typing import Any

from flask import Response, current_app, render_template, request, stream_with_context
from markupsafe import Markup
from werkzeug.exceptions import NotFound

from webapp.classroom import clock
from webapp.classroom.access import auth
from webapp.classroom.plans import locations
from webapp.classroom.plans.models import Plan
from webapp.classroom.rooms import class_devices, class_images, detours, flow, network_changes, service
from webapp.classroom.rooms.poll_results import PRIVATE_VIEWS, Tally, View, visible_results
from webapp.classroom.rooms.repository.rooms import Room
from webapp.classroom.rooms.shown_items import list_shown_items, shows_last_html
from webapp.db import DatabaseUnavailable
from webapp.http.connection import disconnect_when_stalled
from webapp.http.sse import HEADERS, limit_class_stream
from webapp.http.urls import root
from webapp.util.cache import cached

_INSTRUCTOR_FRAGMENTS = ("attendance", "controls", "screen", "notes")
FRAGMENTS: dict[View, tuple[str, ...]] = {
    "student": ("screen", "stage"),
    "projector": ("attendance", "controls", "screen", "stage"),
    "speaker": (*_INSTRUCTOR_FRAGMENTS, "stage", "hands", "outline", "settings", "continued", "devices", "network"),
    "remote": (*_INSTRUCTOR_FRAGMENTS, "continued", "devices"),
}
MAX_NEXT_CHARACTERS = 120  # Of the text after a pause, where the speaker is told what Next does.
KEEPALIVE_S = 5.0
# Votes and check-ins don't change a room's version, so they wake no student. Instructor views re-read them this often.
COUNTS_INTERVAL_S = 1.0


def render_fragments(room_id: str, view: View, my_vote: str | None = None) -> dict[str, Markup]:
    """Return the current fragments of a view by name, with the letter `my_vote` selected. Raises NotFound."""
    snapshot = service.take_snapshot(room_id)
    context = _build_context(snapshot, view) | {"my_vote": my_vote}
    fragments = {}
    for name in FRAGMENTS[view]:
        html = render_template(f"classroom/_{name}.html", **context)
        fragments[name] = class_images.show_class_images(html, snapshot.room, for_students=view == "student")
    return fragments


def stream_fragments(room: Room, view: View) -> Response:
    """Return a stream of a view's changed fragments.

    A `ping` event keeps it alive, `unavailable` reports a database outage, and `ended` is the last event.
    If the room's access has been reset since the page was rendered, or its instructor has signed out, the last event is
    `reset` instead.
    """
    disconnect_when_stalled()
    events = _generate_events(room, view)
    if view == "student":
        events = limit_class_stream(events)
    return current_app.response_class(stream_with_context(events), mimetype="text/event-stream", headers=HEADERS)


def minutes_left(state: flow.State) -> int | None:
    """Return the minutes left in the work period, rounded up, or None outside one."""
    if state.phase != "working" or state.work_ends_at is None:
        return None
    seconds_left = max(state.work_ends_at - clock.now(), 0)
    return math.ceil(seconds_left / 60)


def build_presentation_context(plan: Plan, state: flow.State, panel: str | None) -> dict[str, Any]:
    """Return the context for showing a screen of a plan without a class."""
    return _build_screen_context(plan, state, "presentation", Tally({}, Counter()), panel)


def build_cues(plan: Plan, state: flow.State, move: flow.Move | None) -> dict[str, str]:
    """Return what only the speaker is told: the `place` in the item, and the `next_caption` that `move` leads to."""
    return {"place": _describe_place(plan, state), "next_caption": _describe_next_step(plan, state, move)}


def render_cues(plan: Plan, state: flow.State, press: flow.Move | None) -> Markup:
    """Render Now and Next for a presentation's Notes window. `press` is None on the last screen."""
    item = state.find_item(plan)
    caption = _describe_step(item.url_at(state.step)) if state.step and state.phase in ("showing", "voting") else ""
    context = {"plan": plan, "state": state, "item": item, "caption": caption, "press": press}
    return Markup(render_template("classroom/_cues.html", **context, **build_cues(plan, state, press)))


def _build_screen_context(plan: Plan, state: flow.State, view: View, tally: Tally, panel: str | None) -> dict[str, Any]:
    item = state.find_item(plan)
    is_voting = state.phase in ("voting", "closed")
    in_poll = is_voting or state.phase == "results"
    shows_run = state.step > 0 and (is_voting or state.phase == "showing")
    shows_listing = not state.step and (is_voting or state.phase == "showing")
    if panel not in flow.PANELS or not item.has_code or state.phase != "showing":
        panel = None
    url = item.url_at(state.step)
    poll = None
    if item.question and in_poll:
        poll = visible_results(view, item.question, state, tally)
    stage = ""
    caption = ""
    if shows_run and view == "remote":
        caption = _describe_step(url)
    elif shows_run:
        stage = _render_stage(root(), url, panel, is_voting)
    return {
        "view": view,
        "plan": plan,
        "state": state,
        "item": item,
        "is_class_choice": tally.leaders(state.round) == (state.poll.crash,),
        "shows_answer": flow.shows_answer(plan, state),
        "shows_last_html": shows_last_html(plan, state),
        "shows_listing": shows_listing and bool(item.question and item.question.listing),
        "poll": poll,
        "stage": stage,
        "caption": caption,
    }


def _build_context(snapshot: service.Snapshot, view: View) -> dict[str, Any]:
    room = snapshot.room
    state = room.state
    panel = state.panel if view == "projector" else None
    lists_items = view == "student" and state.phase in ("wrap_up", "ended")
    cues = build_cues(room.plan, state, snapshot.moves.get("next")) if view in PRIVATE_VIEWS else {}
    return _build_screen_context(room.plan, state, view, snapshot.tally, panel) | {
        "room": room,
        "shown_items": list_shown_items(*service.list_shown_screens(room)) if lists_items else [],
        "moves": snapshot.moves,
        "attendance": snapshot.attendance,
        "activity": snapshot.activity,
        "hands": snapshot.hands if view in PRIVATE_VIEWS else {},
        "others": class_devices.find_others(room) if view in PRIVATE_VIEWS else None,
        "updated_elsewhere_at": view == "speaker" and auth.controls_as_owner(room) and room.updated_elsewhere_at,
        "has_lost_address": view == "speaker" and network_changes.has_lost_address(room),
        "vote_restarts": network_changes.count_restarts(room) if view == "student" else 0,
        "is_in_detour": detours.is_open(room),
        "now": clock.now(),
        "advice": flow.advise(room.plan, state, snapshot.votes),
        **cues,
        "minutes_left": minutes_left(state),
        "minutes_elapsed": state.elapsed_s(clock.now()) // 60,
    }


def _describe_place(plan: Plan, state: flow.State) -> str:
    """Return which of its run's stops or its slide's parts a state shows, such as "3 of 6", or "" if it has neither."""
    item = state.find_item(plan)
    if state.phase != "showing":
        return ""
    if not state.step:
        return f"{state.pause + 1} of {len(item.pauses) + 1}" if item.pauses else ""
    # Count from the item's first step. With a vote, count earlier stops too, because Back can reach them afterward.
    stops = [stop for stop in item.stops if stop and (item.question or stop >= item.first_step)]
    return f"{stops.index(state.step) + 1} of {len(stops)}"


def _describe_next_step(plan: Plan, state: flow.State, move: flow.Move | None) -> str:
    """Return the caption that Next leads to, if it moves within the current run, or the text after a pause.

    It's empty during a vote, because either could give the answer away.
    """
    if move is None or move.state.item != state.item or not state.is_in_item or state.phase == "voting":
        return ""
    item = move.state.find_item(plan)
    if move.state.pause > state.pause:
        text = item.pauses[state.pause].text
        return text if len(text) <= MAX_NEXT_CHARACTERS else f"{text[:MAX_NEXT_CHARACTERS]}…"
    return _describe_step(item.url_at(move.state.step)) if move.state.step != state.step else ""


@cached(50)
def _describe_step(url: str) -> str:
    return locations.describe_step(url)


@cached(50)
def _render_stage(prefix: str, url: str, panel: str | None, is_voting: bool) -> Markup:
    """Render a step once for all viewers. `prefix` is only part of the cache key."""
    return locations.render_stage(url, panel, is_voting)


@cached(50)
def _render_for_students(room_id: str, version: int, has_timed_out: bool) -> tuple[Room, dict[str, Markup]]:
    """Render a version of a room once for all of its students. `has_timed_out` is only part of the cache key."""
    return service.get_room(room_id), render_fragments(room_id, "student")


def _generate_events(room: Room, view: View) -> Iterator[bytes]:
    sent: dict[str, Markup] = {}
    code = room.code
    # Resetting a room's access changes its code. The page sends the code that it was rendered with.
    is_page_stale = request.args.get("code", code) != code
    timeout_s = KEEPALIVE_S if view == "student" else COUNTS_INTERVAL_S
    with closing(service.get_broadcaster().listen(room.id, room.version, timeout_s)) as versions:
        for version in versions:
            try:
                if view == "student":
                    room, fragments = _render_for_students(room.id, version, False)
                    if not room.has_ended and room.ends_at <= clock.now():
                        # The class has ended by itself, which doesn't change its stored version.
                        room, fragments = _render_for_students(room.id, version, True)
                else:
                    room = service.get_room(room.id)
                    fragments = render_fragments(room.id, view)
            except NotFound:
                break
            except DatabaseUnavailable:  # Stay connected, and try again after the next timeout.
                yield _format_event("unavailable")
                continue
            if is_page_stale or room.code != code or (view != "student" and not auth.may_control(room)):
                yield _format_event("reset")
                return
            changed = [html for name, html in fragments.items() if sent.get(name) != html]
            if changed:
                yield _format_event("message", "\n".join(changed))
            else:
                yield _format_event("ping")
            sent = fragments
            if room.has_ended:
                break
    yield _format_event("ended")


def _format_event(name: str, data: str = "") -> bytes:
    lines = data.replace("\r\n", "\n").replace("\r", "\n").replace("\n", "\ndata: ")
    return f"event: {name}\ndata: {lines}\n\n".encode()
