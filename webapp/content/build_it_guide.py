"""Build it's guide, as each round and the code reviews show it."""

import re
from collections.abc import Callable

from markupsafe import Markup

from lessons.catalog import excerpts
from webapp.content import markdown

ROUND_FOLD = re.compile(
    r"^\{\{ fold (?P<title>From round (?P<round>\d+): (?P<topic>[^\n]+)) \}\}$(?P<passage>.*?)^\{\{ end \}\}$",
    re.DOTALL | re.MULTILINE,
)


def render_guide(round_number: int) -> Markup:
    """Render the guide. A fold titled "From round 3: ..." becomes an ordinary section in round 3 and later."""

    def unfold(fold: re.Match[str]) -> str:
        if int(fold["round"]) > round_number:
            return fold[0]
        return f"### {fold['title']}\n{fold['passage']}"

    return _render(unfold)


def render_whole_guide() -> Markup:
    """Render the guide for a page that has no rounds. Each fold becomes a section, titled with only its topic."""
    return _render(lambda fold: f"### {fold['topic'][0].upper()}{fold['topic'][1:]}\n{fold['passage']}")


def _render(replace_fold: Callable[[re.Match[str]], str]) -> Markup:
    return markdown.render(ROUND_FOLD.sub(replace_fold, excerpts.read_source("build_it/guide.md")))
