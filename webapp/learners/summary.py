"""A learner's progress in the shape that templates display. Progress on content that has been removed is ignored."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Literal, NamedTuple

from lessons import quiz
from lessons.catalog import contents
from webapp.db import DatabaseUnavailable
from webapp.learners import curriculum, identity
from webapp.learners.models import Attempt, Progress
from webapp.learners.places import describe_place, nearest_existing
from webapp.learners.repository import Learner


class Activity(NamedTuple):
    """A scene on a chapter's main path that asks something of the learner."""

    kind: Literal["prediction", "goal", "puzzle"]
    scene_id: str
    title: str


class GoalSummary(NamedTuple):
    """A goal, and the scene that sets it."""

    title: str
    scene_id: str
    is_reached: bool


@dataclass(frozen=True)
class ChapterSummary:
    """One row of the progress page."""

    slug: str
    number: int | None
    title: str
    read_at: str | None
    predictions_answered: int
    predictions_right: int
    predictions_total: int
    goals: list[GoalSummary]
    skipped: list[Activity]

    @property
    def goals_reached(self) -> int:
        return sum(goal.is_reached for goal in self.goals)


@dataclass(frozen=True)
class ProgressSummary:
    """Progress for templates.

    `chapters` has the numbered chapters, and `pages` also the recap and the optional pages. `read` and `solved` map the
    slug of any page or exercise to the time it was completed.
    """

    chapters: list[ChapterSummary]
    pages: list[ChapterSummary]
    read: dict[str, str]
    solved: dict[str, str]
    exercise_titles: dict[str, str]
    exercise_paths: dict[str, str]
    goals_reached: int
    attempts: tuple[Attempt, ...]
    best_score: int | None
    place: str | None
    place_title: str | None

    @property
    def done(self) -> set[str]:
        """The slugs of the pages that get a check mark. The quiz has to be passed, and not just read."""
        slugs = set(self.read) - {"quiz"}
        if (self.best_score or 0) >= quiz.PASS_MARK:
            slugs.add("quiz")
        return slugs


def progress_context() -> dict[str, Any]:
    """Return the template variables `progress`, which is None if nothing is saved, and `database_available`."""
    try:
        progress = identity.read(Learner.progress)
    except DatabaseUnavailable:
        return {"progress": None, "database_available": False}
    summary = summarize(progress) if progress else None
    return {"progress": summary, "database_available": True}


def reached_goals() -> dict[str, str]:
    """Return the current learner's goals by ID, with the time each was reached. Empty if the database is down."""
    try:
        return identity.read(Learner.goals) or {}
    except DatabaseUnavailable:
        return {}


def summarize(progress: Progress) -> ProgressSummary:
    """Combine stored progress with the current lesson content."""
    chapters = [_summarize_chapter(progress, slug, title) for slug, title in curriculum.chapter_titles().items()]
    exercise_titles = curriculum.exercise_titles()
    solved = progress.exercises | curriculum.solved_reviews(progress.predictions)
    place = nearest_existing(progress.place) if progress.place else None
    place_title = describe_place(place) if place else None
    finished_attempts = [attempt for attempt in progress.attempts if attempt.first_unanswered is None]
    return ProgressSummary(
        chapters=[chapter for chapter in chapters if chapter.number],
        pages=chapters,
        read={chapter.slug: chapter.read_at for chapter in chapters if chapter.read_at},
        solved={slug: solved[slug] for slug in exercise_titles if slug in solved},
        exercise_titles=exercise_titles,
        exercise_paths={slug: curriculum.exercise_path(slug) for slug in exercise_titles},
        goals_reached=sum(chapter.goals_reached for chapter in chapters),
        attempts=progress.attempts,
        best_score=max((attempt.score for attempt in finished_attempts), default=None),
        place=place if place_title else None,
        place_title=place_title,
    )


def _summarize_chapter(progress: Progress, slug: str, title: str) -> ChapterSummary:
    predictions = curriculum.asked_predictions(slug)
    goals = [
        GoalSummary(goal.title, scene.id, goal.id in progress.goals)
        for scene in contents.chapter(slug).scenes
        for goal in scene.goals
    ]
    verdicts = [progress.predictions[name].right for name in predictions if name in progress.predictions]
    return ChapterSummary(
        slug=slug,
        number=curriculum.chapter_number(slug),
        title=title,
        read_at=progress.chapters.get(slug),
        predictions_answered=len(verdicts) - verdicts.count(None),
        predictions_right=verdicts.count(True),
        predictions_total=len(predictions),
        goals=goals,
        skipped=list(_find_skipped(progress, slug)),
    )


def _find_skipped(progress: Progress, slug: str) -> Iterator[Activity]:
    answered = {name for name, prediction in progress.predictions.items() if prediction.right is not None}
    for scene in contents.chapter(slug).scenes:
        if scene.advanced:
            continue
        if scene.prediction and f"{slug}/{scene.prediction.name}" not in answered:
            yield Activity("prediction", scene.id, scene.title)
        if any(goal.id not in progress.goals for goal in scene.goals):
            yield Activity("puzzle" if scene.scenario.puzzle else "goal", scene.id, scene.title)
