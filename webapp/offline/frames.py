"""Pack a file's frames, so that what they have in common is stored once. static/js/offline/frames.js unpacks them."""

import re
from collections.abc import Mapping

# A piece is a row of a log, or else a line. Pieces repeat from frame to frame, mostly in the same order.
_PIECE = re.compile(r"<li .*?</li>\s*|[^\n]*\n\s*|[^\n]+", re.DOTALL)

Variants = Mapping[str, tuple[str, str]]
"""For each name, such as "code": a CSS selector, and the HTML that replaces the element that it finds in the frame."""


class FramePack:
    """The frames of one file, in order."""

    def __init__(self) -> None:
        self._numbers: dict[str, int] = {}
        self._frames: list[dict[str, object]] = []

    def add(self, html: str, variants: Variants, **facts: object) -> None:
        """Add a frame. `html` is one or more elements with IDs, and `facts` are passed to the file's script."""
        packed = {name: [selector, self._pack(part)] for name, (selector, part) in variants.items()}
        self._frames.append({"html": self._pack(html), "variants": packed, **facts})

    def to_data(self) -> dict[str, object]:
        """Return the frames and their pieces, ready for JSON."""
        return {"pieces": list(self._numbers), "frames": self._frames}

    def _pack(self, html: str) -> list[int]:
        """Return ranges of the pieces that make up some HTML, as [start, length, start, length, ...]."""
        ranges: list[int] = []
        for piece in _PIECE.findall(html):
            number = self._numbers.setdefault(piece, len(self._numbers))
            if ranges and ranges[-2] + ranges[-1] == number:
                ranges[-1] += 1
            else:
                ranges += (number, 1)
        return ranges
