"""The learner repository, on both databases."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, datetime

import pytest

from webapp.learners import repository
from webapp.learners.models import Attempt, AttemptQuestion, Progress, SavedPrediction

EARLY = "2026-01-01T00:00:00Z"
LATE = "2026-06-01T00:00:00Z"
QUESTIONS = (AttemptQuestion("leases", 2**53, 1), AttemptQuestion("outbox", 7, 2))
ANSWERED = (AttemptQuestion("leases", 2**53, 1, "₦204", False, LATE), QUESTIONS[1])
PROGRESS = Progress(
    chapters={"retries": EARLY},
    exercises={"backoff": EARLY},
    goals={"twice": LATE},
    predictions={"retries/a": SavedPrediction("b", True, EARLY), "outbox/a": SavedPrediction("skip", None, LATE)},
    attempts=(Attempt(1, EARLY, ANSWERED),),
    place="/retries?step=3",
)


@pytest.fixture
def learner(database):
    with database.transaction(write=True) as connection:
        yield repository.create_learner(connection)


def add_learner(database):
    with database.transaction(write=True) as connection:
        learner = repository.create_learner(connection)
        learner.merge(PROGRESS)
    return learner.token


@contextmanager
def updating(database, token):
    with database.transaction(write=True) as connection:
        yield repository.find_learner_for_update(connection, token)


def load(database, token):
    with database.transaction() as connection:
        learner = repository.find_learner(connection, token)
        return learner and learner.progress()


def test_progress_is_saved_separately_for_each_learner(database):
    first, second = add_learner(database), add_learner(database)

    with updating(database, second) as learner:
        learner.mark_chapter_read("outbox")
        learner.save_place("/outbox")
        learner.save_answer(1, 2, "x", True)

    assert load(database, first) == PROGRESS
    assert load(database, second).place == "/outbox"
    assert load(database, "unknown token") is None


def test_one_learners_answers_do_not_use_up_anothers_space(database, monkeypatch):
    monkeypatch.setattr(repository, "MAX_ANSWER_BYTES", 10)

    tokens = [add_learner(database) for _ in range(2)]

    assert [load(database, token) for token in tokens] == [PROGRESS, PROGRESS]


def test_the_token_is_not_stored_in_plain_text(database):
    with database.transaction(write=True) as connection:
        token = repository.create_learner(connection).token
        (stored,) = connection.execute("SELECT token_hash FROM learners").fetchone()

    assert token.encode() not in bytes(stored)


def test_the_earliest_completion_and_the_first_prediction_count(learner):
    for at, answer in [(LATE, "a"), (EARLY, "b"), (LATE, "c")]:
        learner.mark_goal_reached("twice", at)
        counted = learner.save_prediction("retries/first", answer, answer == "b", at)

    assert counted == "a"
    assert learner.goals() == {"twice": EARLY}
    assert learner.predictions("retries") == {"retries/first": SavedPrediction("a", False, LATE)}
    assert learner.predictions("outbox") == {}


def test_only_the_first_quiz_answer_counts(learner):
    learner.add_attempt(QUESTIONS, EARLY)

    learner.save_answer(1, 1, "₦204", False, LATE)
    learner.save_answer(1, 1, "second try", True)

    assert learner.attempts() == (Attempt(1, EARLY, ANSWERED),)


def test_storage_per_learner_is_limited(learner, monkeypatch):
    monkeypatch.setattr(repository, "MAX_ATTEMPTS", 1)
    monkeypatch.setattr(repository, "MAX_ANSWER_BYTES", 10)
    learner.add_attempt(QUESTIONS)

    learner.save_answer(1, 1, "12345678", True)
    learner.save_answer(1, 2, "12345678", True)

    assert [(question.answer, question.right) for question in learner.attempts()[0].questions] == [
        ("12345678", True),
        ("", True),
    ]
    with pytest.raises(repository.TooManyAttempts):
        learner.add_attempt(QUESTIONS)


def test_merging_loses_nothing_and_is_idempotent(learner):
    learner.save_place("/outbox")
    learner.mark_chapter_read("outbox", LATE)
    learner.add_attempt(QUESTIONS, LATE)
    learner.add_attempt(QUESTIONS, EARLY)  # The imported attempt, before it was answered elsewhere.

    learner.merge(PROGRESS)
    learner.merge(PROGRESS)

    merged = learner.progress()
    assert merged.place == "/outbox"
    assert merged.chapters == {"retries": EARLY, "outbox": LATE}
    assert merged.attempts == (Attempt(1, LATE, QUESTIONS), Attempt(2, EARLY, ANSWERED))


def test_merging_keeps_this_browsers_prediction_and_counts_the_difference(learner):
    learner.save_prediction("retries/a", "mine", False, LATE)

    assert learner.merge(PROGRESS) == 1
    assert learner.predictions("retries") == {"retries/a": SavedPrediction("mine", False, LATE)}


def test_merging_keeps_both_copies_of_an_attempt_that_was_answered_differently(learner):
    learner.add_attempt(QUESTIONS, EARLY)
    learner.save_answer(1, 1, "₦408", True, LATE)
    (mine,) = learner.attempts()

    for _ in range(2):
        learner.merge(PROGRESS)
        learner.merge(learner.progress())

    assert learner.attempts() == (mine, Attempt(2, EARLY, ANSWERED))


def test_an_answer_goes_to_its_own_copy_of_an_attempt(learner):
    learner.add_attempt(ANSWERED, EARLY)
    second = learner.add_attempt(ANSWERED, EARLY)

    assert learner.save_attempt(second.with_answer(2, "x", True)) == 2
    assert [attempt.score for attempt in learner.attempts()] == [0, 1]


def test_a_late_place_does_not_replace_a_newer_one_unless_the_clock_was_set_back(learner):
    now_ms = 1_800_000_000_000
    learner.save_place("/new", now_ms)

    learner.save_place("/late", now_ms - 1)
    assert learner.progress().place == "/new"
    learner.save_place("/after-the-clock-changed", now_ms - repository.MAX_LATENESS_MS)
    assert learner.progress().place == "/after-the-clock-changed"


def test_concurrent_requests_of_one_learner_run_in_turn(database):
    token = add_learner(database)

    def start_attempt(_):
        with updating(database, token) as learner:
            count = len(learner.attempts())
            time.sleep(0.005)
            return learner.add_attempt(QUESTIONS).id - count

    with ThreadPoolExecutor(6) as pool:
        assert set(pool.map(start_attempt, range(12))) == {1}


def test_deleting_a_learner_removes_all_their_rows(database):
    repository.delete_learner(database, add_learner(database))

    with database.transaction() as connection:
        tables = set(connection.table_names()) - {"schema_migrations", "secrets"}
        assert [table for table in tables if connection.execute(f"SELECT 1 FROM {table}").fetchone()] == []


def test_pruning_deletes_only_inactive_learners(database, monkeypatch):
    monkeypatch.setattr(repository, "PRUNE_BATCH_SIZE", 2)
    monkeypatch.setattr(repository, "now", lambda: EARLY)
    returning, *inactive = (add_learner(database) for _ in range(4))
    monkeypatch.setattr(repository, "now", lambda: LATE)
    with updating(database, returning):
        pass
    cutoff = datetime(2026, 3, 1, tzinfo=UTC)

    assert repository.count_inactive_learners(database, cutoff) == 3
    assert repository.delete_inactive_learners(database, cutoff) == 3
    assert [load(database, token) for token in (returning, *inactive)] == [PROGRESS, None, None, None]
