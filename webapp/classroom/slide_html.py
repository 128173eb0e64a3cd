"""Render the Markdown of a slide or a note as HTML that is safe to show."""

import re
from html import unescape

import mistune
import nh3
from markupsafe import Markup, escape

from webapp.stage import highlight

INLINE_ELEMENTS = frozenset(
    [
        "a",
        "abbr",
        "b",
        "br",
        "cite",
        "code",
        "del",
        "em",
        "i",
        "img",
        "ins",
        "kbd",
        "mark",
        "q",
        "s",
        "small",
        "span",
        "strong",
        "sub",
        "sup",
        "u",
    ]
)
BLOCK_ELEMENTS = frozenset(
    [
        "blockquote",
        "caption",
        "dd",
        "details",
        "div",
        "dl",
        "dt",
        "figcaption",
        "figure",
        "h1",
        "h2",
        "h3",
        "h4",
        "h5",
        "h6",
        "hr",
        "li",
        "ol",
        "p",
        "pre",
        "summary",
        "table",
        "tbody",
        "td",
        "tfoot",
        "th",
        "thead",
        "tr",
        "ul",
    ]
)
ATTRIBUTES = {
    "a": {"href", "title"},
    "img": {"src", "alt"},
    "ol": {"start"},
    "td": {"colspan", "rowspan"},
    "th": {"colspan", "rowspan"},
}
PYTHON = re.compile(r"(py|python3?)\b", re.IGNORECASE)
# What Marp reads from an image's alt text, as in ![bg right:40%](map.png).
IMAGE_SETTING = re.compile(
    r"(?:w|h|width|height|left|right|blur|brightness|opacity|sepia|invert|grayscale):\S+|[\d.]+%"
)
BACKGROUND_SETTINGS = {"bg", "left", "right", "fit", "contain", "cover", "auto", "vertical"}
SANITIZED_IMAGE = re.compile(r'<img src="([^"]*)"')


class _Renderer(mistune.HTMLRenderer):
    def block_code(self, code: str, info: str | None = None) -> str:
        if not PYTHON.match(info or ""):
            return super().block_code(code, info)
        html = "\n".join(line.html for line in highlight.of_text(code))
        return f"<pre><code>{html}</code></pre>\n"

    def image(self, text: str, url: str, title: str | None = None) -> str:
        words = Markup(text).striptags().split()
        settings = BACKGROUND_SETTINGS if "bg" in words else set()
        alt = " ".join(word for word in words if word not in settings and not IMAGE_SETTING.fullmatch(word))
        return f'<img src="{escape(url)}" alt="{escape(alt)}">'


def _filter_attribute(element: str, name: str, value: str) -> str | None:
    return None if name == "href" and value.strip().lower().startswith("data:") else value


# The lesson's own renderer isn't used here, because its directives read source files.
_render_markdown = mistune.create_markdown(renderer=_Renderer(escape=True), plugins=["table", "strikethrough"])
_sanitizer = nh3.Cleaner(
    tags=set(INLINE_ELEMENTS | BLOCK_ELEMENTS),
    clean_content_tags={"script", "style", "aside"},
    attributes={"*": set(), **ATTRIBUTES, "i": {"class"}, "code": {"class"}},  # The classes color code.
    attribute_filter=_filter_attribute,
    url_schemes={*nh3.ALLOWED_URL_SCHEMES, "data"},
    link_rel=None,
)


def render(markdown: str) -> str:
    """Return sanitized HTML, in which every image is `<img src="..." alt="...">`."""
    return _sanitizer.clean(str(_render_markdown(markdown))).strip()


def list_image_sources(html: str) -> list[str]:
    """Return the `src` of each image in the output of `render`."""
    return [unescape(source) for source in SANITIZED_IMAGE.findall(html)]
