"""The things a learner can complete."""

from collections.abc import Mapping, Sequence

from lessons.authoring.predictions import Prediction
from lessons.build_it.reviews import REVIEWS
from lessons.build_it.rounds import ROUNDS
from lessons.catalog import contents, exercises
from webapp.learners.models import SavedPrediction


def chapter_titles() -> dict[str, str]:
    """Return the titles of the lesson's pages and the optional ones by slug, in reading order."""
    return {chapter.slug: chapter.title for chapter in contents.pages()}


def chapter_number(slug: str) -> int | None:
    """Return a chapter's number, or None for the recap, the quiz and the optional pages."""
    return contents.chapter(slug).number


def exercise_titles() -> dict[str, str]:
    """Return the exercise titles by slug. Each round and review of "Build it" counts as an exercise."""
    rounds = {round.slug: f"Build it, round {round.number}: {round.title}" for round in ROUNDS}
    reviews = {review.slug: f"Code review {review.number}: {review.title}" for review in REVIEWS}
    return {exercise.slug: exercise.title for exercise in exercises.exercises()} | rounds | reviews


def exercise_path(slug: str) -> str:
    """Return the URL of an exercise, a round or a review, without the path prefix."""
    paths = {round.slug: f"/build?round={round.number}" for round in ROUNDS}
    paths |= {review.slug: f"/build?review={review.number}" for review in REVIEWS}
    return paths.get(slug, f"/practice/{slug}")


def solved_reviews(saved: Mapping[str, SavedPrediction]) -> dict[str, str]:
    """Return the time of each review's first answer that is right, by slug, whatever its verdict was when saved."""
    return {
        review.slug: first.at
        for review in REVIEWS
        if (first := saved.get(review.question_name)) and review.answers.get(first.answer)
    }


def goal_titles() -> dict[str, str]:
    """Return the goal titles by ID."""
    return {goal.id: goal.title for chapter in contents.chapters_with_stage() for goal in chapter.goals}


def predictions(slug: str | None = None) -> dict[str, Prediction]:
    """Return the predictions by "chapter-slug/name", for one chapter or for all."""
    return {
        f"{chapter.slug}/{prediction.name}": prediction
        for chapter in _chapters(slug)
        for prediction in chapter.predictions
    }


def asked_predictions(slug: str) -> list[str]:
    """Return the "chapter-slug/name" of each prediction in a chapter's text. Classes can ask others too."""
    return [f"{slug}/{prediction.name}" for chapter in _chapters(slug) for prediction in chapter.asked_predictions]


def judge_prediction(name: str, answer: str) -> tuple[str, bool] | None:
    """Return the normalized answer and whether it is right, or None if it isn't a valid answer.

    An answer to a code review is saved like a prediction.
    """
    for review in REVIEWS:
        if review.question_name == name:
            return (answer, review.answers[answer]) if answer in review.answers else None
    prediction = predictions().get(name)
    option = prediction.option(answer) if prediction else None
    if option is None:
        return None
    return option.key, option.correct


def _chapters(slug: str | None) -> Sequence[contents.Chapter]:
    return [chapter for chapter in contents.chapters_with_stage() if slug is None or chapter.slug == slug]
