"""Place a chart's labels where no bar or other label covers them."""

from collections.abc import Iterable, Sequence

from lessons.authoring.diagram import Rect, Text

CHARACTER_WIDTH = 7.5
TEXT_HEIGHT = 11
GAP = 2
WORD_GAP = 4
"""More room between two labels, so that "400" and "57" don't read as one number."""


def bounds(label: Text) -> Rect:
    """Estimate the area that a label needs, with a gap on each side."""
    width = len(label.text) * CHARACTER_WIDTH
    left = label.x - {"start": 0, "middle": width / 2, "end": width}[label.anchor]
    return Rect(left - GAP, label.y - TEXT_HEIGHT, width + 2 * GAP, TEXT_HEIGHT + GAP)


def place(labels: Iterable[Sequence[Text]], obstacles: Iterable[Rect] = ()) -> list[Text]:
    """Put each label in the first of its positions that is free, and leave it out if none is.

    Each item of `labels` lists one label's possible positions. Earlier labels choose first.
    """
    taken = list(obstacles)
    placed = []
    for positions in labels:
        for label in positions:
            area = bounds(label)
            if not any(_overlap(area, other) for other in taken):
                taken.append(area._replace(x=area.x - WORD_GAP, width=area.width + 2 * WORD_GAP))
                placed.append(label)
                break
    return placed


def _overlap(a: Rect, b: Rect) -> bool:
    return a.x < b.x + b.width and b.x < a.x + a.width and a.y < b.y + b.height and b.y < a.y + a.height
