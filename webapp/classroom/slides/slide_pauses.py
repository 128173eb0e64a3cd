"""Divide a slide's HTML at its pauses.

A slide is rendered once, with a mark at each pause, and then cut. So a pause can be inside a list, a table or a
sentence, and what is already on the screen looks the same after it.
"""

import re
from collections.abc import Sequence
from itertools import pairwise

from webapp.classroom.limits import MAX_PAUSES
from webapp.classroom.slides import slide_html
from webapp.classroom.slides.plan_lines import FENCE, Line
from webapp.classroom.slides.slide_html import BLOCK_ELEMENTS, PAUSE_MARK

BLOCK_TAG = rf"</?(?:{BLOCK_ELEMENTS})(?: [^<>]*)?>"
# A mark is text, so it has to go after whatever starts a list item, a heading, a quotation or a cell.
BLOCK_TAGS = re.compile(rf"(?:[ \t]*{BLOCK_TAG})*+(?:[ \t]*\n)?")
BLOCK_STARTS = re.compile(rf"(?:[\s>|]|{BLOCK_TAG}|(?:[-*+]|\d{{1,9}}[.)]|#{{1,6}})(?=\s))*+")
TAKES_NO_TEXT = re.compile(r"\s*(?:\$\$|\[[^][]+\]:|[-*_= ]{3,}$)")  # Math, a definition or a rule.
MARK = re.compile(f"{PAUSE_MARK} ?")
MARKED_PARAGRAPH = re.compile(rf"<p>(?:{PAUSE_MARK}\s*)++</p>\n?")
TOKEN = re.compile(rf'<(?P<closing>/)?(?P<name>\w+)(?:[^>"]++|"[^"]*+")*+>|{PAUSE_MARK} ?|[^<{PAUSE_MARK}]+')


def render(lines: Sequence[Line], keep_line_breaks: bool) -> str:
    """Return the HTML of a slide's lines, with a PAUSE_MARK at each pause."""
    markdown = "\n".join(line.text for line in lines)
    places = _find_places(markdown, lines)
    for place in reversed(places):
        markdown = _insert_mark(markdown, place)
    html = slide_html.render(markdown.strip("\n"), keep_line_breaks)
    if html.count(PAUSE_MARK) < len(places):  # One was where Markdown drops text, so all of the slide has to wait.
        html = PAUSE_MARK + html
    return MARKED_PARAGRAPH.sub(PAUSE_MARK, html) if places else html


def split_title(html: str) -> tuple[str, str, bool]:
    """Do what `slide_html.split_title` does, but leave a heading in the slide if a pause holds any of it back."""
    before, mark, _ = html.partition(PAUSE_MARK)
    if mark and not slide_html.HEADING.search(before):
        return slide_html.split_title(cut(html)[0])[0], html, False
    return slide_html.split_title(html)


def cut(html: str) -> tuple[str, list[tuple[int, str]]]:
    """Return what comes before the first mark, and what each pause changes, as the fields of a `models.Pause`."""
    if PAUSE_MARK not in html:
        return html, []
    whole = ""
    open_names: list[str] = []
    end = depth = 0  # Of what can be seen so far. A pause comes before the tags that were opened since.
    cuts: list[tuple[int, str]] = []
    has_new_content = True
    for token in TOKEN.finditer(html):
        if PAUSE_MARK in token[0] and has_new_content and len(cuts) < MAX_PAUSES:
            cuts.append((end, "".join(f"</{name}>" for name in reversed(open_names[:depth]))))
            has_new_content = False
        whole += (text := MARK.sub("", token[0]))
        if token["closing"]:
            del open_names[-1:]
        elif token["name"] not in (None, "img", "br", "hr"):
            open_names.append(token["name"])
            continue
        elif not text.strip() or token["name"] == "br":
            continue
        else:
            has_new_content = True
        end, depth = len(whole), len(open_names)
    if not has_new_content:
        cuts.pop()
    cuts.append((len(whole), ""))
    first = whole[: cuts[0][0]] + cuts[0][1]
    return first, [(start, whole[start:end] + closing) for (start, _), (end, closing) in pairwise(cuts)]


def find_first_pause(html: str) -> int:
    """Return the index at which the HTML that waits for a press starts, or its length if none does."""
    return next((start for start, _ in cut(html)[1]), len(html))


def open_details(html: str, start: int = 0) -> str:
    """Open each <details> from an index on. An answer that has waited is meant to be read, even with a clicker."""
    return html[:start] + TOKEN.sub(lambda tag: '<details open="">' if tag[0] == "<details>" else tag[0], html[start:])


def _find_places(markdown: str, lines: Sequence[Line]) -> list[int]:
    """Return the index of the text that follows each pause."""
    places: list[int] = []
    line_start = 0
    for line in lines:
        for offset in sorted(line.pauses):
            place = line_start + min(offset, len(line.text))
            if len(places) < MAX_PAUSES and (not places or place > places[-1]):
                places.append(_skip_block_starts(markdown, place))
        line_start += len(line.text) + 1
    return sorted(set(places) - {len(markdown)})


def _skip_block_starts(markdown: str, place: int) -> int:
    tags = BLOCK_TAGS.match(markdown, place)
    place = tags.end() if tags else place
    starts = BLOCK_STARTS.match(markdown, markdown.rfind("\n", 0, place) + 1)
    return max(place, starts.end() if starts else 0)


def _insert_mark(markdown: str, place: int) -> str:
    start = markdown.rfind("\n", 0, place) + 1
    line = markdown[start:].partition("\n")[0]
    is_first_text = BLOCK_STARTS.fullmatch(markdown, start, place)
    if is_first_text and (FENCE.fullmatch(line) or TAKES_NO_TEXT.match(line)):
        margin = line.removesuffix(line.lstrip())
        return f"{markdown[:start]}{margin}{PAUSE_MARK}\n\n{markdown[start:]}"
    return f"{markdown[:place]}{PAUSE_MARK} {markdown[place:]}"  # Without the space, "**" might not start bold text.
