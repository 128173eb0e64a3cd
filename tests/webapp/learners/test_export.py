import json

import pytest

from webapp.learners import curriculum
from webapp.learners.export import export_progress, parse_export
from webapp.learners.models import Progress, SavedPrediction

EARLY = "2026-01-01T00:00:00Z"
LATE = "2026-06-01T00:00:00Z"


@pytest.mark.parametrize("order", [list, reversed])
def test_the_earliest_of_two_entries_counts_whatever_their_order(order):
    chapter = next(iter(curriculum.chapter_titles()))
    name, prediction = next(iter(curriculum.predictions().items()))
    first, second = prediction.options[:2]
    entries = list(order([(first, EARLY), (second, LATE)]))
    file = export_progress(Progress()) | {
        "chapters": [{"name": chapter, "at": at} for _, at in entries],
        "predictions": [{"name": name, "answer": option.key, "at": at} for option, at in entries],
    }

    progress = parse_export(json.dumps(file).encode()).progress

    assert progress.chapters == {chapter: EARLY}
    assert progress.predictions == {name: SavedPrediction(first.key, first.correct, EARLY)}
