"""The current learner's answers to a chapter's questions. The lesson carries on when they can't be saved."""

from contextlib import suppress

from werkzeug.exceptions import TooManyRequests

from lessons.authoring.predictions import Prediction
from lessons.catalog.contents import Chapter
from webapp.db import DatabaseUnavailable
from webapp.learners import identity
from webapp.learners.repository import Learner


def load(chapter: Chapter, unsaved: str = "") -> dict[str, str]:
    """Return the chosen option's key for each answered question. `unsaved` is an extra "name.key" from the URL."""
    name, _, key = unsaved.partition(".")
    keys = {name: key}
    with suppress(DatabaseUnavailable):
        saved = identity.read(lambda learner: learner.predictions(chapter.slug)) or {}
        keys |= {name.partition("/")[2]: prediction.answer for name, prediction in saved.items()}
    return {
        prediction.name: keys[prediction.name]
        for prediction in chapter.predictions
        if prediction.option(keys.get(prediction.name, ""))
    }


def save(chapter: Chapter, prediction: Prediction, key: str) -> tuple[str, Learner | None]:
    """Save an answer. Returns the answer that counts (the first), and the learner, or None if nothing was saved."""
    option = prediction.option(key)
    name, correct = f"{chapter.slug}/{prediction.name}", bool(option and option.correct)

    def save_first(learner: Learner) -> str:
        first = learner.save_prediction(name, key, correct)
        if prediction.option(first):
            return first
        learner.delete_prediction(name)  # The options have changed since, so the page asked again.
        return learner.save_prediction(name, key, correct)

    with suppress(DatabaseUnavailable, TooManyRequests):
        learner, first = identity.write(save_first)
        return first, learner
    return key, None
