"""The table of contents. Every folder lessons/chapters/cNN_name is a chapter, served at /name.

A chapter has a text.md. With a scenarios.py it gets a stage, and it may also have a questions.py and a goals.py.
If scenarios.py sets STANDALONE, the chapter stays a text chapter, and shows its scenarios on pages of their own.

A folder dNN_name is a deep dive: an optional page that is built like a chapter, but has no number and no place in the
reading order.
"""

import importlib
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Any

from lessons.authoring import predictions
from lessons.authoring.goals import Goal
from lessons.authoring.predictions import Prediction
from lessons.authoring.scenario import Comparison, Scenario
from lessons.authoring.scenes import Scene, Section, parse_sections
from lessons.catalog.excerpts import LESSONS, split_markdown

# Allowances for a chapter's estimated time. Technical prose is read more slowly than the usual 240 words a minute.
WORDS_PER_MINUTE = 180
MINUTES_PER_SCENE, MINUTES_PER_QUESTION, MINUTES_PER_GOAL = 0.3, 0.75, 1.25


@dataclass(frozen=True, eq=False)
class Chapter:
    """One chapter. `text` is Markdown, and `folder` is relative to the lessons package."""

    slug: str
    number: int | None
    """Counts from 1. A deep dive has none."""
    title: str
    summary: str
    text: str
    folder: str
    scenarios: tuple[Scenario, ...] = ()
    predictions: tuple[Prediction, ...] = ()
    comparison: Comparison | None = None
    sections: tuple[Section, ...] = ()
    standalone_scenarios: tuple[Scenario, ...] = ()

    @property
    def scenes(self) -> tuple[Scene, ...]:
        return tuple(section for section in self.sections if isinstance(section, Scene))

    @property
    def goals(self) -> tuple[Goal, ...]:
        return tuple(goal for scene in self.scenes for goal in scene.goals)

    @property
    def asked_predictions(self) -> tuple[Prediction, ...]:
        """The predictions that the text asks. The others are only for classes."""
        return tuple(scene.prediction for scene in self.scenes if scene.prediction)

    @property
    def minutes(self) -> int:
        """An estimate of the time that the main path takes, including its runs, questions and goals."""
        text = " ".join(section.text for section in self.sections if not section.advanced)
        words = len(re.sub(r"\{\{.*?\}\}|\]\(.*?\)", "", text).split())
        activities = sum(
            MINUTES_PER_SCENE + MINUTES_PER_QUESTION * bool(scene.prediction) + MINUTES_PER_GOAL * len(scene.goals)
            for scene in self.scenes
            if not scene.advanced
        )
        return round(words / WORDS_PER_MINUTE + activities)

    @property
    def all_scenarios(self) -> tuple[Scenario, ...]:
        """The scenarios on the chapter's stage, and those with a page of their own."""
        return (*self.scenarios, *self.standalone_scenarios)

    def scenario(self, name: str) -> Scenario:
        """Return the scenario with this name. Raises KeyError if there is none."""
        return {scenario.name: scenario for scenario in self.all_scenarios}[name]


@cache
def chapters() -> tuple[Chapter, ...]:
    """Return every chapter, in the order of the folder names."""
    folders = sorted(path.parent for path in LESSONS.glob("chapters/c*/text.md"))
    return tuple(_load(folder, number) for number, folder in enumerate(folders, start=1))


@cache
def chapters_and_deep_dives() -> tuple[Chapter, ...]:
    """Return the chapters, followed by the deep dives."""
    folders = sorted(path.parent for path in LESSONS.glob("chapters/d*/text.md"))
    return (*chapters(), *(_load(folder, None) for folder in folders))


def chapters_with_stage() -> tuple[Chapter, ...]:
    """Return the chapters and deep dives that show their scenarios on a stage next to the text."""
    return tuple(chapter for chapter in chapters_and_deep_dives() if chapter.scenarios)


def scenarios() -> tuple[Scenario, ...]:
    """Return every scenario of every chapter."""
    return tuple(scenario for chapter in chapters_and_deep_dives() for scenario in chapter.all_scenarios)


def chapter(slug: str) -> Chapter:
    """Return the chapter with this slug. Raises KeyError if there is none."""
    return {chapter.slug: chapter for chapter in chapters_and_deep_dives()}[slug]


def scenario(path: str) -> Scenario:
    """Return the scenario at "chapter/name", or a chapter's first scenario. Raises KeyError if there is none."""
    slug, _, name = path.partition("/")
    found = chapter(slug)
    return found.scenario(name) if name or not found.scenarios else found.scenarios[0]


def chapter_of(scenario: Scenario) -> Chapter | None:
    """Return a scenario's chapter, or None for a scenario from elsewhere, such as a recording of a real queue."""
    return next((chapter for chapter in chapters_and_deep_dives() if chapter.slug == scenario.chapter_slug), None)


def neighbors(chapter: Chapter) -> tuple[Chapter | None, Chapter | None]:
    """Return the previous and the next chapter. A deep dive has neither."""
    if chapter.number is None:
        return None, None
    padded = (None, *chapters(), None)
    return padded[chapter.number - 1], padded[chapter.number + 1]


def _load(folder: Path, number: int | None) -> Chapter:
    slug = folder.name.partition("_")[2].replace("_", "-")
    relative = f"chapters/{folder.name}"
    chapter = Chapter(slug, number, *split_markdown(f"{relative}/text.md"), relative)
    if not (folder / "scenarios.py").exists():
        return chapter

    package = f"lessons.chapters.{folder.name}"
    module = importlib.import_module(f"{package}.scenarios")
    if getattr(module, "STANDALONE", False):
        standalone = tuple(replace(scenario, slug=f"{slug}/{scenario.name}") for scenario in module.SCENARIOS)
        return replace(chapter, standalone_scenarios=standalone)
    scenarios = tuple(
        replace(scenario, slug=f"{slug}/{scenario.name}" if index else slug)
        for index, scenario in enumerate(module.SCENARIOS)
    )
    chapter = replace(chapter, scenarios=scenarios, comparison=getattr(module, "COMPARISON", None))
    questions = _declared(folder, "questions", "QUESTIONS")
    resolved = tuple(predictions.resolve(question, chapter.scenario(question.scenario)) for question in questions)
    try:
        sections = parse_sections(chapter.text, scenarios, resolved, _declared(folder, "goals", "GOALS"))
    except ValueError as error:
        raise ValueError(f"{relative}/text.md: {error}") from error
    return replace(chapter, predictions=resolved, sections=sections)


def _declared(folder: Path, module: str, name: str) -> Sequence[Any]:
    """Return a list from one of a chapter's optional modules."""
    if not (folder / f"{module}.py").exists():
        return ()
    return getattr(importlib.import_module(f"lessons.chapters.{folder.name}.{module}"), name)
