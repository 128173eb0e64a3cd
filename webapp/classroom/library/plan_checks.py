"""Find out which saved plans Start a class would refuse.

Results are kept only in memory, so none outlasts an upgrade. Their keys have everything else that they depend on.
"""

import hashlib
import math
import time
from contextlib import suppress
from typing import NamedTuple

from werkzeug.exceptions import ServiceUnavailable

from webapp.classroom.library.images import pdf_lookup
from webapp.classroom.library.repository import images
from webapp.classroom.library.repository.saved_plans import SavedPlan
from webapp.classroom.plans import lesson_plans
from webapp.db.extension import get_database
from webapp.http.urls import root
from webapp.runs.cache import only_quick_runs
from webapp.util.cache import LRUCache

LIST_CHECKS_S = 0.2
MAX_QUICK_CHARACTERS = 50_000  # Reading a plan can't be interrupted, so a list doesn't wait for a longer one.

_mistake_counts = LRUCache[int](20_000)


class ListedPlan(NamedTuple):
    """A saved plan on Teach. Until it has been checked, `mistake_count` is None."""

    plan: SavedPlan
    summary: lesson_plans.PlanSummary
    mistake_count: int | None


def check(plan: SavedPlan, deadline: float = math.inf) -> ListedPlan:
    """Check a plan, or reuse the result. With a `deadline` in `time.monotonic`, a slow check raises TimeoutError."""

    def count_mistakes() -> int:
        if deadline < math.inf and (time.monotonic() >= deadline or len(plan.text) > MAX_QUICK_CHARACTERS):
            raise TimeoutError
        with only_quick_runs(deadline):
            return len(lesson_plans.review(plan.text, pdf_lookup.find(plan.text, plan.id)).problems)

    with get_database().transaction() as connection:
        pages = frozenset(images.list_for_plan(connection, plan.id).items())
    count = _mistake_counts.get((root(), hashlib.sha256(plan.text.encode()).digest(), hash(pages)), count_mistakes)
    return ListedPlan(plan, lesson_plans.summarize(plan.text), count)


def check_quickly(plans: list[SavedPlan]) -> list[ListedPlan]:
    """List plans, and check as many as LIST_CHECKS_S allows."""
    deadline = time.monotonic() + LIST_CHECKS_S

    def list_plan(plan: SavedPlan) -> ListedPlan:
        with suppress(TimeoutError, ServiceUnavailable):
            return check(plan, deadline)
        return ListedPlan(plan, lesson_plans.summarize(plan.text), None)

    return list(map(list_plan, plans))
