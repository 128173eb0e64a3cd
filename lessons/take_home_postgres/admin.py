"""The commands that look after subscribers and dead letters. example.py calls them."""

import sys

from . import subscribers
from .database import DB
from .job_queue import JobQueue, list_queues
from .migrations import create_tables
from .shop import Fulfillment


def setup(db: DB, fulfillment: Fulfillment) -> None:
    print(create_tables(db))
    fulfillment.save_subscribers()
    for name, event_types in subscribers.load(db).items():
        note = "" if name in fulfillment.workers else ", but this code has no handler"
        print(f"{name} takes {', '.join(event_types)}{note}")
    for name in list_queues(db):
        report_if_unsubscribed(db, name)


def rename(db: DB, fulfillment: Fulfillment, old: str, new: str) -> None:
    # A typo would otherwise send every job to a queue that has no worker.
    if new not in fulfillment.workers or old in fulfillment.workers:
        sys.exit(f"First change {old!r} to {new!r} in the code that subscribes it.")
    count = subscribers.rename(db, old, new)
    print(f"Renamed {old} to {new}. Jobs moved: {count}")


def remove(db: DB, name: str) -> None:
    subscribers.remove(db, name)
    print(f"Removed {name}. Jobs left in its queue: {count_jobs(db, name)}")


def list_dead_letters(db: DB) -> None:
    jobs = [job for name in list_queues(db) for job in JobQueue(db, name=name).dead]
    for job in jobs:
        # After a rename, a job's ID no longer ends with the name of its queue.
        where = "" if job.id.endswith(f":{job.queue}") else f" in {job.queue}"
        print(f"{job.id} failed on attempt {job.attempts}{where}: {job.last_error}")
    if not jobs:
        print("There are no dead letters")


def replay(db: DB, job_id: str) -> None:
    for name in list_queues(db):
        if JobQueue(db, name=name).replay(job_id):
            print(f"{job_id} is back in the {name} queue")
            report_if_unsubscribed(db, name)
            return
    sys.exit(f"{job_id} isn't a dead letter. The dead-letters command lists them.")


def replay_all(db: DB, name: str) -> None:
    names = dict.fromkeys([*subscribers.load(db), *list_queues(db)])
    if name not in names:
        raise subscribers.unknown_name(name, names)
    count = JobQueue(db, name=name).replay_all()
    print(f"Dead letters put back in the {name} queue: {count}")
    report_if_unsubscribed(db, name)


def report_if_unsubscribed(db: DB, name: str) -> None:
    if name not in subscribers.load(db):
        print(
            f"The {name} queue has jobs but no subscriber. If the subscriber has a new"
            f" name, run `{subscribers.COMMAND} rename {name} NEW_NAME`."
        )


def count_jobs(db: DB, name: str) -> int:
    queue = JobQueue(db, name=name)
    return queue.pending + len(queue.dead)
