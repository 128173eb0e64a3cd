"""Of a run with a hundred thousand steps most look like an earlier one with other digits. A browser needs hours to lay
out all of them, and minutes for those that do not."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator

PANEL = re.compile(r'<hx-partial hx-target="#([\w-]+)".*?</hx-partial>', re.DOTALL)
TAKES_NO_ROOM = re.compile(r' (?:d|href|title|aria-label|data-\w+)="[^"]*"|<span class="unseen">.*?</span>')
ZEROS = str.maketrans("123456789", "0" * 9)  # all digits are equally wide
# Of the presenter view: what shares its room with another panel, and what takes none
SHARES = {"lane": "board", "row": "picture", "legend": "picture", "printed": "leaves", "effects": "leaves"}
NO_ROOM = ("transport", "ledger", "chart", "future")


def new_shapes(events: Iterable[bytes]) -> Iterator[tuple[int, bool]]:
    """Each step of a stream, and whether a panel has in it what it has not had before, digits and curves apart."""
    rooms: dict[str, dict[str, str]] = defaultdict(dict)
    seen: set[frozenset[str]] = set()
    for event in map(bytes.decode, events):
        if not (step := re.match(r"id: (\d+)", event)):
            continue
        for panel in PANEL.finditer(event):
            name, kind = panel[1], panel[1].partition("-")[0]
            if kind not in NO_ROOM:
                rooms.pop(name, None)  # one that comes whole has its parts in it
                rooms[SHARES.get(kind, name)][name] = TAKES_NO_ROOM.sub("", panel[0]).translate(ZEROS)
        shapes = {frozenset(room.values()) for room in rooms.values()}
        yield int(step[1]), not shapes <= seen
        seen |= shapes
