"""The editors whose code is kept with a learner's progress, and the rules for saving it. See `code_copies`."""

from typing import Any

from flask import request, url_for
from werkzeug.exceptions import RequestEntityTooLarge, UnprocessableEntity

from lessons import quiz
from lessons.authoring import params
from lessons.build_it.reviews import REVIEWS
from webapp.db import DatabaseUnavailable
from webapp.db.extension import get_database
from webapp.db.rate_limit import SharedRateLimit
from webapp.http.exceptions import BadRequestError
from webapp.http.rate_limit import client_network
from webapp.learners import identity, passes
from webapp.learners.code_copies import MAX_BYTES_PER_LEARNER, MAX_CODE_BYTES, MAX_COPIES_PER_EDITOR, CodeCopy
from webapp.learners.export import export_drafts, export_passes
from webapp.learners.repository import Learner, is_late

ONLY_IN_BROWSER = "Your code is only in this browser"


def describe_for_page(editor: str) -> dict[str, Any]:
    """Return what an editor's script needs. `saved` is None if the database can't be read."""
    description: dict[str, Any] = {"name": editor, "maxBytes": MAX_CODE_BYTES, "saved": None}
    names = [editor, *(task.name for task in passes.find_tasks(editor))]
    try:
        copies = identity.read(lambda learner: {name: learner.code.of_editor(name) for name in names}) or {}
    except DatabaseUnavailable:
        return description
    drafts = copies.get(editor, [])
    return description | {
        "saved": export_drafts(editor, drafts),
        "savedId": drafts[0].id if drafts else None,
        "savedPasses": export_passes(copies, identity.owner()),
    }


def describe_task(slug: str, editor: str) -> dict[str, Any]:
    """Return what the script of a round's or an exercise's editor needs to keep its passes."""
    tasks = passes.find_tasks(editor)
    return {
        "slug": slug,
        "labels": [(task.slug, task.label) for task in tasks],
        "url": next(url_for("progress.save_code", editor=task.name) for task in tasks if task.slug == slug),
    }


def save(editor: str, copy: CodeCopy, allowance: SharedRateLimit) -> Learner:
    """Store a copy for the request's learner, charge any growth to `allowance`, and return the learner.

    Over a limit, this raises an error that the outbox doesn't retry, because other saves would wait behind this one.
    Also raises what `identity.write` does.
    """
    if len((copy.text or "").encode()) > MAX_CODE_BYTES:
        raise RequestEntityTooLarge(f"{ONLY_IN_BROWSER}, because it's over {MAX_CODE_BYTES // 1024} KB.")
    if "\0" in (copy.text or ""):
        raise UnprocessableEntity(f"{ONLY_IN_BROWSER}, because it contains a NUL character.")
    if passes.is_pass(editor):
        if copy.text is None:
            raise BadRequestError([params.invalid_value("reset", "1", "left out for the code that passed")])
    elif editor not in _lesson_editors() and editor not in (identity.read(_quiz_editors) or ()):
        allowed = "an editor of the lesson, or of a saved quiz attempt"
        reason = f"must be {allowed}. {ONLY_IN_BROWSER}"
        raise BadRequestError([params.invalid_value("editor", editor, allowed, reason=reason)])

    # The allowance has a transaction of its own, so it's charged first.
    growth = identity.read(lambda learner: _plan(learner, editor, copy)[1])
    if growth is None:
        growth = copy.size_bytes
    if growth > 0 and allowance.try_spend(get_database(), client_network(request), growth):
        raise UnprocessableEntity(f"{ONLY_IN_BROWSER}, because the server has stored too much in the last hour.")
    learner, _ = identity.write(lambda learner: learner.code.replace(editor, _plan(learner, editor, copy)[0]))
    return learner


def _plan(learner: Learner, editor: str, copy: CodeCopy) -> tuple[list[CodeCopy], int]:
    """Return the editor's copies after a save, and the bytes that it adds. Raises UnprocessableEntity."""
    before = learner.code.of_editor(editor)
    for saved in before:
        if saved.id == copy.id and _is_repeat_or_late(copy, saved):
            return before, 0
    others = [saved for saved in before if saved.id != copy.id and saved.text != copy.text]
    after = [copy, *others]
    if passes.is_pass(editor):  # Our code goes last, so that it never displaces the learner's.
        after.sort(key=lambda each: each.id.endswith(passes.PUBLISHED_SUFFIX))
    after = after[:MAX_COPIES_PER_EDITOR]
    growth = _count_bytes(after) - _count_bytes(before)
    if growth <= 0 or learner.code.total_bytes() + growth <= MAX_BYTES_PER_LEARNER:
        return after, growth
    if passes.is_pass(editor):  # Drafts can't take a pass's room, and one pass for each task adds little.
        return ([copy], copy.size_bytes - _count_bytes(before)) if after[0] is copy else (before, 0)
    limit = f"{MAX_BYTES_PER_LEARNER:,} bytes"
    raise UnprocessableEntity(f"{ONLY_IN_BROWSER}, because the server keeps at most {limit} of it.")


def _count_bytes(copies: list[CodeCopy]) -> int:
    return sum(copy.size_bytes for copy in copies)


def _is_repeat_or_late(copy: CodeCopy, saved: CodeCopy) -> bool:
    is_repeat = (copy.text, copy.made_at_ms) == (saved.text, saved.made_at_ms)
    return is_repeat or is_late(copy.made_at_ms, saved.made_at_ms)


def _lesson_editors() -> set[str]:
    return {
        *(task.editor for task in passes.list_tasks()),
        *(f"build-it/review-{review.number}/checkout.py" for review in REVIEWS),
    }


def _quiz_editors(learner: Learner) -> set[str]:
    with_editor = {name for name, question in quiz.questions().items() if question.kind == "write"}
    return {
        f"quiz/{attempt.started_at}/{question.name}/exercise.py"
        for attempt in learner.attempts()
        for question in attempt.questions
        if question.name in with_editor
    }
