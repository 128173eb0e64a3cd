"""The list of subscribers, and the fan-out that gives each of them a job.

The list is in the database, so every relay serves every subscriber, even one that was
added after the relay started.
"""

from collections.abc import Collection, Mapping
from typing import Any

import psycopg
from psycopg.rows import tuple_row

from .database import DB, transaction
from .job_queue import JobQueue
from .outbox import QueueUnreachable

SCHEMA = """
CREATE TABLE subscribers (
    name        text PRIMARY KEY,  -- also the name of its queue
    event_types text[] NOT NULL,
    position    bigint GENERATED ALWAYS AS IDENTITY,
    added_at    timestamptz NOT NULL DEFAULT now()
);
"""
COMMAND = f"python -m {__package__}.example"  # for the advice in error messages


class NoSubscriber(LookupError):
    """No subscriber takes this type of event, so the event stays in the outbox."""


class SubscriberError(Exception):
    """The code or a command disagrees with the list. The message says what to run."""


def fan_out(db: DB, type: str, payload: Mapping[str, Any], event_id: str) -> None:
    """Add a job for each subscriber to this type of event, in the relay's transaction.

    Raises NoSubscriber, or QueueUnreachable if the database is down or broken.
    """
    try:
        # FOR KEY SHARE makes `rename` and `remove` wait for these jobs to commit.
        query = """
            SELECT name FROM subscribers WHERE %s = ANY(event_types)
            ORDER BY position FOR KEY SHARE
        """
        rows = db.cursor(row_factory=tuple_row).execute(query, (type,))
        names = [name for (name,) in rows]
        if not names:
            raise NoSubscriber(f"no subscriber takes {type}")
        for name in names:
            JobQueue(db, name=name).enqueue(type, payload, f"{event_id}:{name}")
    except (psycopg.DataError, psycopg.IntegrityError):
        raise  # only these are the event's fault
    except psycopg.Error as error:
        raise QueueUnreachable(str(error)) from error


def load(db: DB) -> dict[str, list[str]]:
    """Return each subscriber's event types by its name, oldest subscriber first."""
    query = "SELECT name, event_types FROM subscribers ORDER BY position"
    return dict(db.cursor(row_factory=tuple_row).execute(query).fetchall())


def require(db: DB, name: str, event_types: Collection[str]) -> None:
    """Raise SubscriberError unless the relays give these events to this subscriber."""
    saved = load(db)
    if name not in saved:
        raise SubscriberError(
            f"The database has no subscriber named {name!r}. If it is new, run"
            f" `{COMMAND} setup`. If it had another name, run `{COMMAND} rename"
            f" OLD_NAME {name}`. If it was removed or renamed, update this code."
        )
    if missing := [type for type in event_types if type not in saved[name]]:
        raise SubscriberError(
            f"The database doesn't send {', '.join(missing)} to {name!r}."
            f" Run `{COMMAND} setup`."
        )


def save(db: DB, event_types: Mapping[str, Collection[str]]) -> None:
    """Add subscribers and their event types. This removes neither.

    Raises SubscriberError if one name is new and another is missing. That may be a
    rename, and with both names in the list, each order would ship twice.
    """
    with transaction(db):
        # This waits for other changes to the list, but not for a relay or a backup.
        db.execute("LOCK TABLE subscribers IN SHARE ROW EXCLUSIVE MODE")
        saved = load(db)
        new = [name for name in event_types if name not in saved]
        missing = [name for name in saved if name not in event_types]
        if new and missing:
            raise SubscriberError(
                f"This code adds {', '.join(new)} but lacks {', '.join(missing)}."
                f" If the code is up to date, first run `{COMMAND} rename OLD_NAME"
                f" NEW_NAME` or `{COMMAND} remove OLD_NAME`."
            )
        for name, types in event_types.items():
            db.execute(
                """
                INSERT INTO subscribers (name, event_types) VALUES (%s, %s)
                ON CONFLICT (name) DO UPDATE SET event_types = excluded.event_types
                """,
                (name, list(dict.fromkeys([*saved.get(name, []), *types]))),
            )
    # Release the events that were waiting for a subscriber, even if they were parked.
    db.execute(
        """
        UPDATE outbox SET parked = false, failures = 0, try_at = now()
        WHERE sent_at IS NULL AND starts_with(last_error, 'NoSubscriber:')
            AND type IN (SELECT unnest(event_types) FROM subscribers)
        """
    )


def rename(db: DB, old: str, new: str) -> int:
    """Rename a subscriber and move its jobs, atomically. Return how many jobs moved.

    The jobs keep their IDs, which are their idempotency keys, and their leases. If
    `old` is only a queue whose subscriber is gone, `new` must be a subscriber that was
    added after those jobs. Raises SubscriberError.
    """
    with transaction(db):
        saved = _lock_and_load(db)
        if old in saved and new in saved:
            raise SubscriberError(f"There is already a subscriber named {new!r}.")
        if _was_subscribed_during(db, new, queue=old):
            raise SubscriberError(
                f"{new!r} was already a subscriber when {old!r} got these jobs, so it"
                f" could handle their events twice. {leftover_advice(old)}"
            )
        db.execute("UPDATE subscribers SET name = %s WHERE name = %s", (new, old))
        moved = db.execute("UPDATE jobs SET queue = %s WHERE queue = %s", (new, old))
        if old not in saved and not (new in saved and moved.rowcount):
            raise unknown_name(old, saved)
    return moved.rowcount


def remove(db: DB, name: str, event_type: str | None = None) -> None:
    """Stop a subscriber's new jobs, or those of one type, and keep the jobs it has.

    Raises SubscriberError.
    """
    with transaction(db):
        saved = _lock_and_load(db)
        if name not in saved:
            raise unknown_name(name, saved)
        if event_type not in (None, *saved[name]):
            raise SubscriberError(f"{name!r} doesn't take {event_type}.")
        kept = [type for type in saved[name] if event_type not in (None, type)]
        if kept:
            update = "UPDATE subscribers SET event_types = %s WHERE name = %s"
            db.execute(update, (kept, name))
        else:
            db.execute("DELETE FROM subscribers WHERE name = %s", (name,))


def leftover_advice(name: str) -> str:
    """Say how to finish or delete the jobs of a subscriber that was removed."""
    return (
        f"To finish them, put {name!r} back in the code and run `{COMMAND} setup`."
        f" To delete them, run `{COMMAND} discard {name}`."
    )


def unknown_name(name: str, choices: Collection[str]) -> SubscriberError:
    """Return the error for a name that isn't one of `choices`."""
    message = f"Unknown subscriber {name!r}. Choose from: {', '.join(choices)}."
    return SubscriberError(message)


def _was_subscribed_during(db: DB, name: str, queue: str) -> bool:
    query = """
        SELECT 1 FROM subscribers, jobs
        WHERE name = %s AND queue = %s AND created_at >= added_at LIMIT 1
    """
    return db.execute(query, (name, queue)).fetchone() is not None


def _lock_and_load(db: DB) -> dict[str, list[str]]:
    # This waits for each relay that has read the list to commit its jobs, and makes
    # the others wait. Otherwise, a job could arrive in a queue just after its rename.
    # A stronger mode would also wait for a backup, with every relay waiting behind it.
    db.execute("LOCK TABLE subscribers IN EXCLUSIVE MODE")
    return load(db)
