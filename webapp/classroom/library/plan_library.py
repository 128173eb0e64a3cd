"""Find the text of a plan by name, and store the plans that instructors write.

A name is a built-in plan ("30-minutes"), a chapter ("redelivery"), FILE_PLAN, or the ID of a saved plan. Only the
built-in plans and the chapters are public.
"""

import secrets
from collections.abc import Mapping
from contextlib import suppress
from functools import cache, lru_cache

from flask import current_app
from werkzeug.exceptions import Conflict, Forbidden, NotFound

from lessons.catalog import contents, excerpts
from webapp.classroom import clock
from webapp.classroom.access import auth
from webapp.classroom.library import deck_files, plan_owners
from webapp.classroom.library.repository import images, saved_plans
from webapp.classroom.library.repository.saved_plans import SavedPlan
from webapp.classroom.plans import chapter_plans
from webapp.db import Connection, Database, DatabaseUnavailable
from webapp.db.extension import get_database

FILE_PLAN = "your-plan"  # The plan that the server was started with.
ID_LENGTH = plan_owners.ID_LENGTH


def read_bundled_plans() -> dict[str, str]:
    """Return the text of each plan that comes with the lesson, by name."""
    paths = sorted((excerpts.LESSONS / "plans").glob("*.md"))
    return {path.stem: excerpts.read_text(f"plans/{path.name}") for path in paths}


@cache
def read_chapter_plans() -> dict[str, str]:
    """Return the text of the plan for each chapter that has a stage, by slug."""
    return {chapter.slug: _read_chapter_plan(chapter) for chapter in contents.lesson() if chapter.scenes}


def _read_chapter_plan(chapter: contents.Chapter) -> str:
    """Return the plan in a chapter's folder, or else make one from its text."""
    file = f"{chapter.folder}/plan.md"
    return excerpts.read_text(file) if (excerpts.LESSONS / file).exists() else chapter_plans.write_plan(chapter)


def read_file_plan() -> str:
    """Return the text of the --plan file. It's read each time, so edits need no restart. Raises Conflict."""
    try:
        return deck_files.read_plan_file(current_app.config["PLAN"])
    except ValueError as error:
        raise Conflict(f"{error}.") from None
    except OSError as error:
        raise Conflict(f"{error.filename} can't be read: {error.strerror}.") from None


def has_file_plan(grace_s: int = 0) -> bool:
    """Return whether there is a --plan file that this browser may read."""
    return bool(current_app.config["PLAN"]) and auth.may_teach(grace_s)


def read_text(name: str, grace_s: int = 0) -> str:
    """Return the text of any plan that this browser may read. Raises Forbidden, NotFound and Conflict.

    A sign-in that expired less than `grace_s` ago still counts.
    """
    if name == FILE_PLAN and has_file_plan(grace_s):
        return read_file_plan()
    plans = read_bundled_plans() | read_chapter_plans()
    if name in plans:
        return plans[name]
    if not is_saved_id(name):
        raise NotFound(f"There is no plan with this name. The built-in plans are: {', '.join(plans)}.")
    return get_saved(name, grace_s).text


def is_private(name: str) -> bool:
    """Return whether only instructors may read the plan with this name."""
    return is_saved_id(name) or (name == FILE_PLAN and bool(current_app.config["PLAN"]))


def is_saved_id(name: str) -> bool:
    """Return whether a name has the form of a saved plan's ID."""
    return len(name) == ID_LENGTH


def create_draft(text: str, page_secret: str = "") -> SavedPlan:
    """Return an unsaved plan. It already has its ID, so that saving it twice doesn't make two plans."""
    return SavedPlan(plan_owners.derive_ids(page_secret or secrets.token_hex()).new, text)


def get_saved(plan_id: str, grace_s: int = 0, *, counts_as_use: bool = True) -> SavedPlan:
    """Return a saved plan. Raises Forbidden unless this browser may teach, and NotFound."""
    require_instructor(grace_s)
    with get_database().transaction() as connection:
        plan = saved_plans.find(connection, plan_id)
    if plan is None:
        raise NotFound("This plan doesn't exist or has been deleted.")
    if counts_as_use:
        _mark_used(plan_id)
    return plan


def list_saved(instructor: str | None) -> list[SavedPlan]:
    """Return the plans of the instructor with this token hash, or all plans for None."""
    with get_database().transaction() as connection:
        return saved_plans.list_plans(connection, instructor)


def save(
    plan: SavedPlan,
    image_ids: Mapping[str, str],
    *,
    is_new: bool,
    is_edited: bool = True,
    page_secret: str = "",
    may_replace: bool = False,
) -> SavedPlan:
    """Store a plan, even with mistakes, and return it as stored. Raises Forbidden and saved_plans.StalePlanError.

    `image_ids` has the images in its text, by path. Changes to another instructor's plan go to the page's copy of it,
    and replace other text there only if `may_replace` says that `plan.version` is the copy's. Text that only differs
    because it's outdated is a conflict, as it is for the owner, unless it `is_edited`.

    A plan that `is_new` to its editor always ends up in this browser's list. If it's already stored, the response to
    that earlier save was lost, perhaps with the only copy of the token that it was listed under. See `plan_owners`.
    """
    require_instructor()
    instructor = auth.identify_instructor()
    owns_every_plan = auth.is_class_laptop()
    # A program has no page, and so no secret. Repeating its request must still make only one copy.
    page_ids = plan_owners.derive_ids(page_secret or f"{instructor} {plan.id} {plan.text}")
    with get_database().transaction(write=True) as connection:
        connection.checkpoint_on_commit()
        saved_plans.hold(connection, plan.id)
        stored = saved_plans.find(connection, plan.id)
        if is_new and plan.id in page_ids:
            saved_plans.assign(connection, plan.id, instructor)
        if stored is None or owns_every_plan or saved_plans.find_owner(connection, plan.id) == instructor:
            return _store(connection, plan, image_ids, instructor)
        has_copy = saved_plans.find(connection, page_ids.copy) is not None
        if not (is_new or has_copy):
            if stored.text == plan.text:
                return stored
            if not (is_edited or may_replace):
                raise saved_plans.StalePlanError(stored.version)
        copy = SavedPlan(page_ids.copy, plan.text, plan.version if has_copy and may_replace else 0, plan.id)
        if not has_copy:  # An undo may bring back an image that the first change took out.
            _store(connection, copy, images.list_for_plan(connection, plan.id), instructor)
        saved_plans.assign(connection, copy.id, instructor)
        return _store(connection, copy, image_ids, instructor)


def _store(connection: Connection, plan: SavedPlan, image_ids: Mapping[str, str], instructor: str) -> SavedPlan:
    saved_plans.save(connection, plan, instructor, clock.now())
    images.set_for_plan(connection, plan.id, image_ids, clock.now())
    return saved_plans.find(connection, plan.id) or plan


def delete(plan_id: str, version: int) -> None:
    """Delete a saved plan that was read at `version`. Raises Forbidden and saved_plans.StalePlanError."""
    if plan_owners.belongs_to_another(plan_id):
        raise Forbidden("Only the instructor who has this plan under “Your plans” can delete it.")
    with get_database().transaction(write=True) as connection:
        saved_plans.delete(connection, plan_id, version)
    images.delete_unused(get_database(), clock.now())
    get_database().erase_deleted()


def require_instructor(grace_s: int = 0) -> None:
    """Raise Forbidden unless this browser may teach."""
    if not auth.may_teach(grace_s):
        raise Forbidden("Only instructors can do this. The Teach page explains how to sign in.")


def _mark_used(saved_plan_id: str) -> None:
    """Record that a saved plan was opened, so that `queue-lab prune` keeps it."""
    _try_marking_used(get_database(), saved_plan_id, hour=clock.now() // 3600)


@lru_cache(1024)
def _try_marking_used(database: Database, saved_plan_id: str, hour: int) -> None:
    """Try once an hour. A locked database must still show a presentation, without a wait on every slide."""
    with suppress(DatabaseUnavailable):
        saved_plans.mark_used(database, saved_plan_id, clock.now())
