"""The current learner's answers to questions and code reviews. The lesson carries on when they can't be saved."""

from collections.abc import Callable, Mapping
from contextlib import suppress

from flask import g
from werkzeug.exceptions import TooManyRequests

from lessons.authoring.predictions import Prediction
from lessons.build_it.reviews import REVIEWS, Review
from lessons.catalog.contents import Chapter
from webapp.db import DatabaseUnavailable
from webapp.learners import identity, outbox
from webapp.learners.repository import Learner


def load(chapter: Chapter, unsaved: str = "") -> dict[str, str]:
    """Return the chosen option's key for each answered question. `unsaved` is an extra "name.key" from the URL."""
    unsaved_name, _, unsaved_key = unsaved.partition(".")
    saved_keys = {}
    with suppress(DatabaseUnavailable):
        saved = identity.read(lambda learner: learner.predictions(chapter.slug)) or {}
        saved_keys = {name.removeprefix(f"{chapter.slug}/"): first.answer for name, first in saved.items()}
    if unsaved_name not in saved_keys:
        g.unsaved_answer = f"{chapter.slug}/{unsaved_name}"
    keys = {unsaved_name: unsaved_key} | saved_keys
    return {
        prediction.name: keys[prediction.name]
        for prediction in chapter.predictions
        if prediction.option(keys.get(prediction.name, ""))
    }


def is_unsaved(name: str) -> bool:
    """Return whether the page being rendered shows an answer to "chapter-slug/name" that couldn't be saved."""
    return g.get("unsaved_answer") == name


def save(chapter: Chapter, prediction: Prediction, key: str) -> tuple[str, Learner | None]:
    """Save an answer. Returns the answer that counts (the first), and the learner, or None if nothing was saved.

    For the outbox, which will try again, a failure raises DatabaseUnavailable or TooManyRequests instead.
    """
    name = f"{chapter.slug}/{prediction.name}"
    verdicts = {option.key: option.correct for option in prediction.options}
    return _try_saving(name, key, lambda learner: _save_first(learner, name, key, verdicts))


def load_reviews() -> dict[int, str]:
    """Return the first answer to each code review that has one, by the review's number."""
    try:
        saved = identity.read(Learner.predictions) or {}
    except DatabaseUnavailable:
        return {}
    return {
        review.number: first.answer
        for review in REVIEWS
        if (first := saved.get(review.question_name)) and first.answer in review.answers
    }


def save_review(review: Review, key: str) -> tuple[str, Learner | None]:
    """Save an answer to a code review, which is solved if its first answer is right. Returns the same as `save`."""

    def update(learner: Learner) -> str:
        first = _save_first(learner, review.question_name, key, review.answers)
        if review.answers[first]:
            learner.mark_exercise_solved(review.slug)
        return first

    return _try_saving(review.question_name, key, update)


def _save_first(learner: Learner, name: str, key: str, verdicts: Mapping[str, bool]) -> str:
    """Save an answer unless there is an earlier one, and return the first. `verdicts` says which keys are right."""
    correct = verdicts.get(key, False)
    first = learner.save_prediction(name, key, correct)
    if first in verdicts:
        return first
    # The earlier answer is no longer one of the options. The page has asked the question again, so this answer counts.
    learner.delete_prediction(name)
    return learner.save_prediction(name, key, correct)


def _try_saving(name: str, key: str, update: Callable[[Learner], str]) -> tuple[str, Learner | None]:
    try:
        learner, first = identity.write(update)
    except (DatabaseUnavailable, TooManyRequests):
        if outbox.is_save():
            raise
        g.unsaved_answer = name
        return key, None
    return first, learner
