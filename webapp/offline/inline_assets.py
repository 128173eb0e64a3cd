"""Turn the site's stylesheets, fonts and scripts into text that can stand inside a page."""

import base64
import posixpath
import re

from flask import current_app

from webapp.http.assets import RELATIVE_REFERENCE, Asset

_IMPORT = re.compile(r'^import (?:(\{[^}]*\}) from )?"(.+?)";', re.MULTILINE)
_EXPORT = re.compile(r"^export (?=(?:async )?(?:function|const|class) (\w+))", re.MULTILINE)


def to_data_url(media_type: str, data: bytes) -> str:
    """Return a URL that holds the data itself."""
    return f"data:{media_type};base64,{base64.b64encode(data).decode()}"


def get_asset(name: str) -> Asset:
    """Return a file by its path in static/."""
    return current_app.extensions["assets"][name]


def read_text(name: str) -> str:
    """Return a file's text with the line ends that a browser gives it, which are what its hash must cover."""
    return _decode(get_asset(name))


def inline_stylesheet(name: str) -> str:
    """Return a stylesheet with its fonts in it."""
    sheet = get_asset(name)

    def embed(reference: re.Match[str]) -> str:
        font = _follow(sheet, reference[0])
        return to_data_url(font.mimetype, font.body)

    return RELATIVE_REFERENCE.sub(embed, _decode(sheet))


def bundle_module(name: str) -> str:
    """Return a module and all that it imports as one script. A page that is opened from disk can't import anything.

    The modules may use `import { a, b as c } from`, a bare `import`, and `export` before a function, const or class.
    """
    bundled: dict[str, str] = {}

    def add(module: Asset) -> None:
        def replace_import(match: re.Match[str]) -> str:
            imported = _follow(module, match[2])
            if imported.path not in bundled:
                add(imported)
            return f'const {match[1].replace(" as ", ": ")} = modules["{imported.path}"];' if match[1] else ""

        source = _IMPORT.sub(replace_import, _decode(module))
        body = f"{_EXPORT.sub('', source)}\nreturn {{ {', '.join(_EXPORT.findall(source))} }};"
        bundled[module.path] = f'modules["{module.path}"] = (() => {{\n{body}\n}})();'

    add(get_asset(name))
    return "\n".join(["const modules = {};", *bundled.values()])


def _decode(asset: Asset) -> str:
    return asset.body.decode().replace("\r\n", "\n")


def _follow(source: Asset, reference: str) -> Asset:
    path = posixpath.normpath(posixpath.join(posixpath.dirname(source.path), reference))
    return next(asset for asset in current_app.extensions["assets"].values() if asset.path == path)
