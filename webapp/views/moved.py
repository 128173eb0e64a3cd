"""Redirects for scenarios that have moved, so that old links and page-level tests keep working."""

import re
from urllib.parse import urlencode

from flask import Blueprint, redirect, request
from werkzeug import Response

from webapp.http.urls import link
from webapp.runs.query import find_scenario

OLD_PATH = re.compile(r"/idempotent-consumer/(six-holes|policies)(/[\w./-]*)?", re.ASCII)
POLICIES = {
    "releases": ("releases", "free_releases"),
    "cooldown": ("cooldown", "cooldown"),
    "attempt-limit": ("attempt-limit", "shared_limit"),
    "dead-id": ("resubmit", "on_dead_id"),
    "window": ("window", "window"),
}
"""For each old value of `decision`: its scenario, and the one setting that the scenario still has."""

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
    url = link(f"/{find_scenario(f'hardened-queue/{name}').slug}{match[2] or ''}")
    return redirect(f"{url}?{urlencode(list(query.items(multi=True)))}".removesuffix("?"), 301)
