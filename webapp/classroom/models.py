"""A lesson plan as plain data.

A plan is resolved against the lesson once, when a room opens, and stored with the room. Advancing the class, voting and
building the report therefore never run a simulation.
"""

import json
from dataclasses import asdict, dataclass
from typing import Any


@dataclass(frozen=True)
class PollOption:
    """One answer to a poll. `feedback` says why it is correct or what it overlooks."""

    letter: str
    text: str
    correct: bool = False
    feedback: str = ""


@dataclass(frozen=True)
class PollQuestion:
    """A poll question. The poll opens at step `asked_at`, and its results are revealed at step `shown_at`.

    `html` is already escaped and safe to render.
    """

    html: str
    options: tuple[PollOption, ...]
    asked_at: int
    shown_at: int

    @property
    def letters(self) -> tuple[str, ...]:
        return tuple(option.letter for option in self.options)

    @property
    def correct_letter(self) -> str | None:
        """The letter of the first correct option, or None if the question has no right answer."""
        return next((option.letter for option in self.options if option.correct), None)


@dataclass(frozen=True)
class PlanItem:
    """One part of a plan: a slide, a page of the lesson, or a run.

    `url` has no prefix and no step, and is empty for a slide. A run opens at `first_step`, and Next and Back move
    between its `stops`. Slides and pages have only step 0. `html` is the text of a slide or a task, already escaped.

    An item with `is_activity` ends in a work period of `minutes`, in which students solve the `exercise` or reach the
    `goals` of the page.
    """

    title: str
    url: str
    minutes: int
    first_step: int = 0
    stops: tuple[int, ...] = (0,)
    question: PollQuestion | None = None
    is_activity: bool = False
    is_optional: bool = False
    has_code: bool = False
    html: str = ""
    notes: str = ""
    exercise: str = ""
    goals: tuple[str, ...] = ()

    @property
    def last_step(self) -> int:
        return self.stops[-1]

    def url_at(self, step: int) -> str:
        """Return the URL of a step of this item, without the application's prefix."""
        return add_step(self.url, step)


@dataclass(frozen=True)
class Plan:
    """The items of a class, in order. `html` and `notes` are the text and the speaker notes of the opening screen."""

    title: str
    notes: str
    items: tuple[PlanItem, ...]
    html: str = ""

    @property
    def minutes(self) -> int:
        return sum(item.minutes for item in self.items)

    def to_json(self) -> str:
        """Serialize the plan for storage."""
        return json.dumps(asdict(self))

    @classmethod
    def from_json(cls, text: str) -> "Plan":
        """Rebuild a plan from the output of `to_json`."""
        data = json.loads(text)
        return cls(**data | {"items": tuple(_load_item(item) for item in data["items"])})


def add_step(url: str, step: int) -> str:
    """Return the URL of a step of the run at `url`. Step 0 is the page itself."""
    return f"{url}{'&' if '?' in url else '?'}step={step}" if step else url


def _load_item(data: dict[str, Any]) -> PlanItem:
    if question := data["question"]:
        question["options"] = tuple(PollOption(**option) for option in question["options"])
        data["question"] = PollQuestion(**question)
    data["stops"], data["goals"] = tuple(data["stops"]), tuple(data["goals"])
    return PlanItem(**data)
