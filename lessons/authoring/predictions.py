"""Predictions: a run pauses just before something surprising happens, and asks the learner what comes next.

A chapter's questions.py declares each as a Question. The correct option is computed from the run, never typed in.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from lessons import ContentError
from lessons.authoring.mistakes import check_unique
from lessons.authoring.scenario import Run, Scenario


class Answer(NamedTuple):
    """A possible answer. It's correct if `value` equals the question's computed answer."""

    value: object
    text: str
    feedback: str


@dataclass(frozen=True, kw_only=True)
class Question:
    """A question as a chapter declares it. `ask_at` and `reveal_at` name key steps of the scenario."""

    name: str
    prompt: str
    scenario: str
    settings: Mapping[str, Any] = field(default_factory=dict)
    """The run's settings that differ from their defaults, by attribute name and value, as in {"lease_ms": 60_000}."""
    ask_at: str
    reveal_at: str
    answer: Callable[[Run], object]
    choices: Sequence[Answer]


@dataclass(frozen=True)
class Option:
    """A choice whose correctness has been computed. `key` identifies it in forms and in saved progress."""

    key: str
    text: str
    feedback: str
    correct: bool


@dataclass(frozen=True, eq=False)
class Prediction:
    """A question resolved against its run: it's asked at step `asked_at` and answered by step `shown_at`."""

    name: str
    prompt: str
    scenario: Scenario
    params: Any
    asked_at: int
    shown_at: int
    options: tuple[Option, ...]

    def option(self, key: str) -> Option | None:
        return next((option for option in self.options if option.key == key), None)


def resolve(question: Question, scenario: Scenario) -> Prediction:
    """Run the question's scenario. Raises ContentError unless one choice is correct and the steps are in order."""
    run = scenario.play(**question.settings)
    answer = question.answer(run)
    options = tuple(Option(_key(text), text, feedback, value == answer) for value, text, feedback in question.choices)
    if sum(option.correct for option in options) != 1:
        values = ", ".join(repr(value) for value, _, _ in question.choices)
        raise ContentError(f"exactly one choice must have the run's answer, {answer!r}. The choices have: {values}")
    check_unique((option.key for option in options), "choice")
    asked_at = run.step_number(question.ask_at)
    shown_at = run.step_number(question.reveal_at)
    if asked_at >= shown_at:
        raise ContentError(f"ask_at (step {asked_at}) must come before reveal_at (step {shown_at})")
    return Prediction(question.name, question.prompt, scenario, run.params, asked_at, shown_at, options)


def _key(text: str) -> str:
    return re.sub(r"[^a-z0-9]+", "-", text.lower())[:60].strip("-")
