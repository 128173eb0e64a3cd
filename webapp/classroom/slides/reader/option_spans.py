"""The spans in a deck's option: `[text]{.class}`, `<span class="…">text</span>` and remark's `.class[text]`.

Their markup can give the answer away. The rest of an option is shown as it was typed, so `plan_markup` doesn't read it.
"""

import re

from webapp.classroom.slides import plan_markup
from webapp.classroom.slides.plan_leaks import MARK
from webapp.classroom.slides.plan_lines import OPTION
from webapp.classroom.slides.reader.cursor import Cursor

CODE = "`[^`]++`"
TEXT = rf"(?!{MARK})\[(?P<text>(?:{CODE}|[^][]|\[[^][]{{0,200}}+\]){{0,200}}+)\]"
ONLY_CLASSES = rf"(?<=[^{{])(?={plan_markup.CLASS_LIST})"  # As in "The worker {.correct}".
PANDOC = re.compile(rf"{CODE}|(?:{TEXT}|{ONLY_CLASSES})\{{(?P<attributes>(?:[.#]|[\w-]++=)[^{{}}]{{1,200}}+)\}}")
HTML = re.compile(rf"{CODE}|<span\s(?P<attributes>[^<>]{{1,200}}+)>(?P<text>.{{0,200}}?)</span>")
REMARK = re.compile(rf"{CODE}|(?<![\w.)\]{{])(?P<attributes>(?:\.[A-Za-z][\w-]*+){{1,9}}){TEXT}")
STARTS_VISIBLE = re.compile(r"highlight-(?:current-)?(?:red|green|blue)|strike|grow|shrink|(?:semi-)?fade-out")


def find_tag_that_cuts(cursor: Cursor, line: str) -> int | None:
    """Return the index of a line's first tag that is a pause, other than an option's span that starts visible."""

    def blank_out(span: re.Match[str]) -> str:
        is_visible = span["attributes"] and _starts_visible(span["attributes"]) and "<" not in span["text"]
        return " " * len(span[0]) if is_visible else span[0]

    is_option = cursor.dialect.is_deck and OPTION.fullmatch(line)
    return plan_markup.find_pausing_tag(HTML.sub(blank_out, line) if is_option else line)


def find_pause(cursor: Cursor, option: str) -> int | None:
    """Return the index of an option's first span that is a pause, such as `[text]{.fragment}`."""
    spans = (span for pattern in _list_patterns(cursor) for span in pattern.finditer(option) if span["attributes"])
    hidden = (span for span in spans if not _starts_visible(span["attributes"]))
    return min((span.start() for span in hidden if plan_markup.PAUSING_CLASS.search(span["attributes"])), default=None)


def remove(cursor: Cursor, option: str) -> str:
    """Return an option without its spans' markup, and without the text of those that are private."""

    def unwrap(span: re.Match[str]) -> str:
        if not span["attributes"]:
            return span[0]
        if not cursor.markup.is_private(span["attributes"]):
            return span["text"] or ""
        if span["text"] is None:
            return span[0]
        cursor.report(cursor.lines[cursor.current].number, plan_markup.STAYS_HIDDEN)
        return ""

    for pattern in _list_patterns(cursor) * 2:  # One span can be inside another.
        option = pattern.sub(unwrap, option)
    return option.strip()


def _starts_visible(attributes: str) -> bool:
    """Return whether reveal.js shows a fragment before its press. The attributes are HTML's or Pandoc's."""
    classes = re.findall(r"\.([\w-]+)", attributes) + plan_markup.parse_attributes(attributes).get("class", "").split()
    return "fade-in" not in classes and any(map(STARTS_VISIBLE.fullmatch, classes))


def _list_patterns(cursor: Cursor) -> list[re.Pattern[str]]:
    if not cursor.dialect.is_deck:
        return []
    return [PANDOC, HTML, REMARK] if cursor.dialect.pauses_at_dashes else [PANDOC, HTML]
