"""Which cells and conditional content Quarto would keep off a slide. Whatever is in doubt stays off.

See https://quarto.org/docs/computations/execution-options.html and https://quarto.org/docs/authoring/conditional.html.
"""

import re
from collections.abc import Iterable
from itertools import takewhile

# Quarto runs "{python}", and only shows "{.python}". The exceptions are Slidev's settings for a listing.
CELL = re.compile(r"\s*+\{\s*+(?!(?:all|none|hide|monaco)\b)[A-Za-z][\w-]*+[\s,}]")
OPTION_LINE = re.compile(r"\s*+(?:#|//|%%?|--)\s*+\|(.*)")  # It starts like a comment in the cell's language.
# The quoted alternatives skip text such as a caption.
OPTION = re.compile(r""""[^"]*+"|(?<!\w)'[^']*+'|(?<![\w.-])(echo|include)\s*+[:=]\s*+["']?([^\s,"'}]*+)["']?""")
YAML_COMMENT = re.compile(r"(?:^|\s)#.*")
TRUE = {"true", "t"}  # R shortens TRUE to T.
CONDITIONAL_CLASS = re.compile(r"(?<![\w-])content-(hidden|visible)(?![\w.-])", re.IGNORECASE)
CONDITION = re.compile(r"""(?<![\w-])((?:when|unless)-[\w-]++)\s*+=\s*+["'“‘]?([^\s"'”’}]*+)""")
SLIDE_CONDITIONS = ([("when-format", "revealjs")], [("when-format", "html")])

Options = dict[str, set[str]]
"""The values that are given to `echo` and to `include`, in lowercase."""


def read_yaml_options(texts: Iterable[str]) -> Options:
    """Return the options in some lines of YAML, at any depth."""
    return _read_options(YAML_COMMENT.sub("", text) for text in texts)


def shows_code(braces: str, code: list[str], defaults: Options) -> bool:
    """Return whether a slide shows a cell's code. `defaults` are the options in the front matter.

    Only the options at the top of the code can show it, but one further down still hides it.
    """
    top = takewhile(lambda text: not text.strip() or OPTION_LINE.match(text), code)
    return _echoes(braces, top, defaults) and _echoes(braces, code, defaults)


def _echoes(braces: str, code: Iterable[str], defaults: Options) -> bool:
    option_lines = (YAML_COMMENT.sub("", match[1]) for text in code if (match := OPTION_LINE.match(text)))
    options = defaults | _read_options([braces, *option_lines])
    echoes = "echo" in options and options["echo"] <= {*TRUE, "fenced"}
    return echoes and options.get("include", set()) <= {*TRUE, ""}


def count_unshown_options(code: list[str]) -> int:
    """Return the number of "#|" lines at the top of a cell's code. Quarto shows them only with `echo: fenced`."""
    options = list(takewhile(OPTION_LINE.match, code))
    return 0 if any("fenced" in text.lower() for text in options) else len(options)


def is_withheld(attributes: str) -> bool:
    """Return whether attributes such as {.content-visible when-profile="key"} may keep their content off a slide."""
    classes = {name.lower() for name in CONDITIONAL_CLASS.findall(attributes)}
    return "hidden" in classes or (bool(classes) and CONDITION.findall(attributes) not in SLIDE_CONDITIONS)


def _read_options(texts: Iterable[str]) -> Options:
    options: Options = {}
    for text in texts:
        for name, value in OPTION.findall(text.lower()):
            if name:
                options.setdefault(name, set()).add(value)
    return options
