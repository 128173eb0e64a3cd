"""Redirects for scenarios and settings that have moved, so that old links and page-level tests keep working."""

import re
from urllib.parse import urlencode

from flask import Blueprint, redirect, request
from werkzeug import Response
from werkzeug.datastructures import MultiDict

from webapp.http.urls import link
from webapp.runs.query import find_scenario

OLD_PATH = re.compile(r"/idempotent-consumer/(six-holes|policies)(/[\w./-]*)?", re.ASCII)
PLAIN_PATH = re.compile(r"/[\w./-]*", re.ASCII)
POLICIES = {
    "releases": ("releases", "free_releases"),
    "cooldown": ("cooldown", "cooldown"),
    "attempt-limit": ("attempt-limit", "shared_limit"),
    "dead-id": ("resubmit", "on_dead_id"),
    "window": ("window", "window"),
}
"""For each old value of `decision`: its scenario, and the one setting that the scenario still has."""
RENAMED_SETTINGS: dict[tuple[str, str, str], dict[str, str]] = {
    ("sync-checkout", "provider", "up"): {"outage": "none"},
    ("sync-checkout", "provider", "down"): {"outage": "mail"},
    ("fan-out", "trouble", "none"): {"subscriber": "none"},
    ("fan-out", "trouble", "down"): {},
}
"""For a chapter's old setting and value: the settings that give the same run now."""

bp = Blueprint("moved", __name__)


@bp.before_app_request
def redirect_to_hardened_queue() -> Response | None:
    """Redirect two scenarios whose `mode` or `decision` setting is now a scenario of its own at /hardened-queue."""
    match = OLD_PATH.fullmatch(request.path)
    if not match:
        return None
    query = request.args.copy()
    if match[1] == "six-holes":
        name = query.pop("mode", "late-ack")
    else:
        decision = query.pop("decision", "releases")
        name, kept = POLICIES.get(decision, (decision, None))
        for _, setting in POLICIES.values():
            if setting != kept:
                query.poplist(setting)
    return _redirect(f"/{find_scenario(f'hardened-queue/{name}').slug}{match[2] or ''}", query)


@bp.before_app_request
def redirect_renamed_settings() -> Response | None:
    """Redirect a run whose setting was renamed, or that names a goal to start from, as /job-queue/by-hand once did."""
    if not PLAIN_PATH.fullmatch(request.path):
        return None
    query = request.args.copy()
    for (slug, name, value), settings in RENAMED_SETTINGS.items():
        if request.path.split("/")[1] == slug and query.get(name) == value:
            del query[name]
            for new_name, new_value in settings.items():
                query[new_name] = new_value
    if request.path.startswith("/job-queue/by-hand"):
        query.poplist("goal")
    return None if query.keys() == request.args.keys() else _redirect(request.path, query)


def _redirect(path: str, query: MultiDict[str, str]) -> Response:
    return redirect(f"{link(path)}?{urlencode(list(query.items(multi=True)))}".removesuffix("?"), 301)
