"""Build it's guide, as each round shows it."""

import re

from markupsafe import Markup

from lessons.catalog import excerpts
from webapp.content import markdown

ROUND_FOLD = re.compile(
    r"^\{\{ fold (?P<title>From round (?P<round>\d+): [^\n]+) \}\}$(?P<passage>.*?)^\{\{ end \}\}$",
    re.DOTALL | re.MULTILINE,
)


def render_guide(round_number: int) -> Markup:
    """Render the guide. A fold titled "From round 3: ..." becomes an ordinary section in round 3 and later."""

    def unfold(fold: re.Match[str]) -> str:
        if int(fold["round"]) > round_number:
            return fold[0]
        return f"### {fold['title']}\n{fold['passage']}"

    return markdown.render(ROUND_FOLD.sub(unfold, excerpts.read_source("build_it/guide.md")))
