"""Recognize the settings that Marp, Slidev, reveal.js and remark keep between and in their slides.

A plan skips them. It uses only those that hide a slide, and those that give it a title or an image.
"""

import re
from dataclasses import dataclass, field
from itertools import dropwhile, takewhile

from webapp.classroom.slides.plan_lines import FENCE, Line

# remark needs no space after the colon, and it's easily forgotten in the other tools.
UNSPACED = r"_?(?:(?:class|name|template|background-\w+):|(?:layout|count|exclude|hide|disabled|marp):\S++\s*(?:#|$))"
SETTING = re.compile(rf"(?!(?i:notes?):)(?={UNSPACED}|[\w-]++:(?!\S))([A-Za-z_][\w-]*):\s*(.*)")
DASHES = re.compile(r"-{3,4}\s*")
ANY_DASHES = re.compile(r" {0,3}-{3,}\s*|--\s*")
HIDING_NAMES = {"hide", "hidden", "disabled", "exclude"}
MARP_NAMES = {
    *("marp", "theme", "title", "author", "class", "style", "size", "math", "paginate", "header", "footer", "color"),
    *("transition", "headingdivider"),
}
# Any other name could also start a sentence, as in "ack: the job is done".
KNOWN_NAMES = HIDING_NAMES | MARP_NAMES | {"layout", "src", "image", "clicks", "level", "name", "template", "count"}
TOOL_COMMENT = re.compile(r"\.(?:element|slide)\b|fit$|prettier-ignore|markdownlint-")
DIVIDER_LIST = re.compile(r"headingDivider:((?:\s++- +\d)+)", re.IGNORECASE)
PICTURE = re.compile(r"url\(|^[^#(]*[./]")
CSS_URL = re.compile(r"""url\(["']?(.*?)["']?\)""")


@dataclass(frozen=True)
class Settings:
    """The settings at the top of a slide, by lowercase name. `end` is the index of the line after them."""

    end: int
    values: dict[str, str] = field(default_factory=dict)

    @property
    def hides_slide(self) -> bool:
        is_template = self.values.get("layout") == "true"  # remark's frame for the slides that follow.
        return is_template or any(self.is_on(name) for name in HIDING_NAMES)

    @property
    def classes(self) -> list[str]:
        return re.findall(r"[\w-]+", self.values.get("class", ""))

    @property
    def divider_levels(self) -> list[int]:
        """The levels of the headings that start slides. Marp takes a list of them, or the deepest one."""
        value = self.values.get("headingdivider", "")
        levels = [int(digit) for digit in re.findall("[1-6]", value)]
        return levels if value.startswith("[") else list(range(1, max(levels, default=0) + 1))

    def is_on(self, name: str) -> bool:
        return self.values.get(name, "").lower() in ("true", "yes", "on", "1")

    @property
    def unshown_picture(self) -> str:
        """The value of Marp's `backgroundImage` or Slidev's `background`, unless it's a color or a gradient."""
        values = (self.values.get(name, "") for name in ("backgroundimage", "background"))
        return next(filter(PICTURE.search, values), "")

    @property
    def image(self) -> str:
        background = CSS_URL.match(self.values.get("background-image", ""))
        return background[1] if background else self.values.get("image", "")


def read_front_matter(lines: list[Line], start: int) -> Settings | None:
    """Return the settings between the dashes that start a file, ignoring blank lines above them."""
    first = _skip_blank(lines, start)
    if first + 1 >= len(lines) or not DASHES.fullmatch(lines[first].text):
        return None
    end = _find_dashes(lines, first + 1)
    texts = [line.text for line in lines[first + 1 : end]]
    if end == len(lines) or not (_starts_with_setting(texts) or _is_yaml(texts)):
        return None
    return Settings(end + 1, _parse(texts))


def read_slide_settings(lines: list[Line], start: int, *, is_deck: bool, is_remark: bool) -> Settings:
    """Return the settings that start at a slide's first line. Slidev's end with dashes, and remark's don't."""
    if is_deck and (fenced := _read_fenced_settings(lines, start)):
        return fenced
    end = _find_dashes(lines, start)
    texts = [line.text for line in lines[start:end]]
    closed = Settings(end + 1, _parse(texts))
    is_hidden = _starts_with_setting(_skip_comments(texts)) and (closed.is_on("hide") or closed.is_on("disabled"))
    if not (is_deck or is_hidden or _starts_with_setting(texts)):
        return Settings(start)
    # In remark, settings can be a whole slide, so the dashes below them start the next one.
    is_whole_slide = is_remark or closed.is_on("layout") or "background-image" in closed.values
    if end < len(lines) and (is_hidden or (_is_yaml(texts) and not is_whole_slide)):
        return closed
    first = last = _skip_blank(lines, start)
    while last < end and _starts_with_setting([lines[last].text]):
        last += 1
    values = _parse([line.text for line in lines[first:last]])
    return Settings(last, values) if any(map(_is_known, values)) or (is_remark and first == start) else Settings(start)


def read_comment(text: str) -> Settings | None:
    """Return the settings in a comment, or None if it isn't addressed to a slide tool."""
    texts = [line.strip() for line in text.strip().splitlines()]
    if TOOL_COMMENT.match(text.strip()):
        return Settings(0)
    settings = Settings(0, _parse(texts))
    if not _starts_with_setting(texts):
        return settings if _starts_with_setting(_skip_comments(texts)) and settings.hides_slide else None
    name = texts[0].partition(":")[0].lower()
    is_marp = name in MARP_NAMES or (name.startswith(("_", "background")) and name != "background")
    has_prose = not _is_yaml(text.strip().splitlines())  # Marp then reads all of the comment as a note.
    return settings if (is_marp and not has_prose) or settings.hides_slide else None


def _read_fenced_settings(lines: list[Line], start: int) -> Settings | None:
    """Return the settings that Slidev reads from a YAML code block at a slide's top, unless it may be an example."""
    first = _skip_blank(lines, start)
    if first == len(lines) or not lines[first].is_code or lines[first].text.strip() not in ("```yaml", "```yml"):
        return None
    texts = [line.text for line in takewhile(lambda line: not FENCE.fullmatch(line.text), lines[first + 1 :])]
    settings = Settings(first + len(texts) + 2, _parse(texts))
    return settings if settings.hides_slide or "layout" in settings.values else None


def _is_known(name: str) -> bool:
    return name in KNOWN_NAMES or name.startswith("background")


def _starts_with_setting(texts: list[str]) -> bool:
    return bool(texts and not texts[0][:1].isupper() and SETTING.fullmatch(texts[0].rstrip()))


def _is_yaml(texts: list[str]) -> bool:
    """Return whether lines are settings, rather than a slide's text. A YAML comment looks like a heading."""
    takes_list = ends_with_comment = False
    for text in filter(None, map(str.rstrip, texts)):
        if setting := SETTING.fullmatch(text):
            takes_list, ends_with_comment = not setting[2], False
        elif text.startswith("#"):
            ends_with_comment = (
                ends_with_comment or not SETTING.fullmatch(text.lstrip("# ")) or text.lstrip("# ")[0].isupper()
            )
        elif not (text[0] in " \t]}" or (takes_list and text.startswith("- "))):
            return False
    return not ends_with_comment and (
        _starts_with_setting(texts)
        or any(_is_known(name) for name in _parse([text for text in texts if not text[:1].isupper()]))
    )


def _parse(texts: list[str]) -> dict[str, str]:
    settings = filter(None, (SETTING.fullmatch(text.rstrip()) for text in texts))
    values = {match[1].lower().lstrip("_"): match[2].split(" #")[0].strip("\"' ") for match in settings}
    if values.get("headingdivider") == "" and (levels := DIVIDER_LIST.search("\n".join(texts))):
        values["headingdivider"] = f"[{levels[1]}]"
    return values


def _skip_comments(texts: list[str]) -> list[str]:
    """Return the lines from the first one on that isn't a YAML comment."""
    return list(dropwhile(lambda text: text.startswith("#"), texts))


def _skip_blank(lines: list[Line], start: int) -> int:
    return next((index for index in range(start, len(lines)) if lines[index].text.strip()), len(lines))


def _find_dashes(lines: list[Line], start: int) -> int:
    """Return the index of the next line of dashes, or the number of lines."""
    return next((index for index in range(start, len(lines)) if ANY_DASHES.fullmatch(lines[index].text)), len(lines))
