"""Mistakes in CSS that browsers ignore silently and that Biome doesn't report."""

import re
from pathlib import Path

import pytest

CSS = Path(__file__).parent.parent / "static" / "css"
STYLESHEETS = {
    path.relative_to(CSS).as_posix(): re.sub(r"/\*.*?\*/", "", path.read_text(encoding="utf-8"), flags=re.DOTALL)
    for path in sorted(CSS.rglob("*.css"))
}


def variables_defined_in(css):
    return set(re.findall(r"(?<![\w-])(--[\w-]+)\s*:", css))


@pytest.mark.parametrize("name", STYLESHEETS)
def test_every_variable_is_defined(name):
    """A variable that only a script sets needs a default value in a stylesheet."""
    used = set(re.findall(r"var\(\s*(--[\w-]+)", STYLESHEETS[name]))

    assert used - variables_defined_in("\n".join(STYLESHEETS.values())) == set()


@pytest.mark.parametrize("name", STYLESHEETS)
def test_text_decoration_has_a_single_value(name):
    """WebKit drops the shorthand if it includes a style or a color. Use text-decoration-style and -color instead."""
    values = re.findall(r"text-decoration:\s*([^;}]+)", STYLESHEETS[name])

    assert [value for value in values if len(value.split()) > 1] == []


@pytest.mark.parametrize("name", STYLESHEETS)
def test_breakpoints_follow_the_readers_font_size(name):
    """A breakpoint in px keeps a layout that larger text no longer fits. Use em, or rem in a container query."""
    assert re.findall(r"@(?:media|container)[^{]*\dpx", STYLESHEETS[name]) == []
