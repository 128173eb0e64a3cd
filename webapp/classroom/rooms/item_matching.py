"""Compare a class's plan with an edited one. A plan's text gives its items no IDs.

An item is the same if it's unchanged and has no twin in either version, or if it and everything before it are
unchanged. No other item is paired with anything, unless the instructor says that it replaces the one on the screen.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import takewhile
from typing import NamedTuple

from webapp.classroom.library.images import image_tags
from webapp.classroom.plans.models import Pause, Plan, PlanItem


class Look(NamedTuple):
    """An item's run, and what students see of it. Notes, minutes, the right answer and the options' order aren't."""

    title: str
    html: str
    last_html: str
    pauses: tuple[str, ...]
    run: tuple[str, ...]
    steps: tuple[int, ...]
    task: tuple[str, ...]
    question: tuple[object, ...]


@dataclass(frozen=True)
class Version:
    """A plan, and the IDs of its images by path. An ID is a hash of the image's content."""

    plan: Plan
    image_ids: Mapping[str, str]

    def pin_images(self, html: str) -> str:
        """Return some of the plan's HTML with each image's ID in place of its path."""
        return image_tags.replace_paths(html, self.image_ids)

    def pin_item(self, item: PlanItem) -> PlanItem:
        """Return an item without its notes, which keeps its pictures when their paths get other ones."""
        pin = self.pin_images
        pauses = tuple(
            Pause(start=len(pin(item.html_at(shown)[: pause.start])), html=pin(pause.html))
            for shown, pause in enumerate(item.pauses)
        )
        question = item.question and replace(item.question, html=pin(item.question.html))
        item = replace(item, html=pin(item.html), last_html=pin(item.last_html), pauses=pauses, question=question)
        return replace(item, notes="", notes_html="")

    @property
    def opening(self) -> tuple[str, str]:
        return self.plan.title, self.pin_images(self.plan.html)

    @cached_property
    def looks(self) -> list[Look]:
        return [self._describe(item) for item in self.plan.items]

    def _describe(self, item: PlanItem) -> Look:
        asked = item.question
        return Look(
            title=item.title if item.is_title_shown or item.url else "",
            html=self.pin_images(item.html),
            last_html=self.pin_images(item.last_html),
            pauses=tuple(self.pin_images(pause.html) for pause in item.pauses),
            run=(item.url, *(run.url for run in asked.crash_runs)) if asked else (item.url,),
            steps=(item.first_step, *item.stops),
            task=item.task,
            question=(asked.html, asked.asked_at, *sorted(option.text for option in asked.options)) if asked else (),
        )


@dataclass(frozen=True)
class Comparison:
    """Two versions of a plan. `same` leads from indexes in the old one to indexes in the new one."""

    old: Version
    new: Version
    same: dict[int, int]


def compare(old: Version, new: Version) -> Comparison:
    """Find the items that are the same."""
    old_counts, new_counts = Counter(old.looks), Counter(new.looks)
    new_indexes = {look: index for index, look in enumerate(new.looks)}
    same = {index: index for index in range(count_unchanged(old.looks, new.looks))}
    for index, look in enumerate(old.looks):
        if old_counts[look] == new_counts[look] == 1:
            same[index] = new_indexes[look]
    return Comparison(old, new, same)


def count_unchanged(old: Sequence[object], new: Sequence[object]) -> int:
    """Return how many elements two sequences share before their first difference."""
    return len(list(takewhile(lambda pair: pair[0] == pair[1], zip(old, new, strict=False))))
