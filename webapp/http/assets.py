"""Serves static files at URLs that contain a content hash, so browsers can cache them for a year.

Files are read once, at startup. Our own scripts and stylesheets are joined with their imports (see scripts.py and
stylesheets.py), and their other relative references, such as "./worker.mjs", are rewritten to hashed URLs. Files in
vendor/ are served unchanged, and the build precompresses them (x.js.br, x.js.gz). Other files are compressed when they
are first requested.
"""

import gzip
import hashlib
import posixpath
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from mimetypes import MimeTypes
from pathlib import Path

import brotli
from flask import Flask, Response, abort, request

from webapp.http.compression import MIN_COMPRESSED_BYTES, is_compressible
from webapp.http.scripts import RELATIVE_REFERENCE, join_modules, relative_reference, resolve_reference
from webapp.http.stylesheets import compile_stylesheet
from webapp.http.urls import link

ENCODING_SUFFIXES = {"br": ".br", "gzip": ".gz"}  # In order of preference.

MIME_TYPES = MimeTypes()  # Ignores the system's table, which on Windows can map .js to text/plain.
MIME_TYPES.add_type("text/javascript", ".js")
MIME_TYPES.add_type("text/javascript", ".mjs")
MIME_TYPES.add_type("font/woff2", ".woff2")


@dataclass(frozen=True)
class Asset:
    """A static file. `path` is its hashed path under /static/."""

    path: str
    digest: str
    body: bytes
    precompressed: Mapping[str, bytes] = field(default_factory=dict)

    @property
    def href(self) -> str:
        """The URL of the file."""
        return link(f"/static/{self.path}")

    @property
    def mimetype(self) -> str:
        """The media type of the file."""
        return MIME_TYPES.guess_type(self.path)[0] or "application/octet-stream"

    @cached_property
    def compressed(self) -> dict[str, bytes]:
        """The body in each content encoding, in order of preference. Empty if compression isn't worthwhile."""
        if len(self.body) < MIN_COMPRESSED_BYTES:
            return {}
        if not self.precompressed and not is_compressible(self.mimetype):
            return {}
        return {
            "br": self.precompressed.get("br") or brotli.compress(self.body, quality=6),
            "gzip": self.precompressed.get("gzip") or gzip.compress(self.body, compresslevel=6, mtime=0),
        }


def install(app: Flask, folder: Path, generated: Mapping[str, bytes] | None = None) -> None:
    """Serve the files in `folder` under /static/, along with `generated`, which maps file names to contents.

    Templates get a file's URL with `asset("css/app.css")`.
    """
    assets = load(folder)
    for name, body in (generated or {}).items():
        assets[name] = _create_asset(name, body)
    app.extensions["assets"] = assets
    by_path = {asset.path: asset for asset in assets.values()}

    def asset_url(name: str) -> str:
        if name not in assets:
            raise LookupError(_missing_file_message(name))
        return assets[name].href

    def serve(path: str) -> Response:
        if path not in by_path:
            abort(404)
        return _send_asset(by_path[path])

    app.jinja_env.globals["asset"] = asset_url
    app.add_url_rule("/static/<path:path>", "static", serve)


def load(folder: Path) -> dict[str, Asset]:
    """Read all files in `folder`, keyed by relative path. Raises ValueError for a broken or circular reference."""
    files = {
        path.relative_to(folder).as_posix(): path.read_bytes()
        for path in sorted(folder.rglob("*"))
        if path.is_file() and not path.name.startswith(".")
    }
    compressed_names = {name + suffix for name in files for suffix in ENCODING_SUFFIXES.values()}
    names = [name for name in files if name not in compressed_names]
    assets: dict[str, Asset] = {}

    def precompressed(name: str) -> dict[str, bytes]:
        return {coding: files[name + suffix] for coding, suffix in ENCODING_SUFFIXES.items() if name + suffix in files}

    def read(name: str) -> str:
        if name not in files:
            raise ValueError(f"broken import: {_missing_file_message(name)}")
        # Some editors start a file with a byte order mark, which would break a rule in the middle of joined files.
        return files[name].decode("utf-8-sig")

    def read_with_imports(name: str) -> str:
        directory, filename = posixpath.split(name)
        if name.endswith(".css"):
            return compile_stylesheet(filename, lambda sibling: read(posixpath.join(directory, sibling)))
        return join_modules(name, read) if name.endswith(".js") else read(name)

    def add(name: str, importers: tuple[str, ...] = ()) -> Asset:
        """Add a file, after the files that it refers to. `importers` is the chain of files that led to it."""
        if name not in files:
            raise ValueError(f"{importers[-1]} has a broken reference: {_missing_file_message(name)}")
        if name in importers:
            raise ValueError(f"circular reference between static files: {' -> '.join([*importers, name])}")
        if name not in assets:
            body = files[name]
            if name.endswith((".js", ".mjs", ".css")) and not name.startswith("vendor/"):
                text = read_with_imports(name)
                # The hash covers the rewritten references, so changing a file also changes the URLs of its users.
                body = RELATIVE_REFERENCE.sub(lambda match: rewrite(match[0], name, importers), text).encode()
            assets[name] = _create_asset(name, body, precompressed(name))
        return assets[name]

    def rewrite(reference: str, name: str, importers: tuple[str, ...]) -> str:
        """Return the hashed form of a relative reference in the file `name`."""
        target = add(resolve_reference(reference, name), (*importers, name))
        return relative_reference(target.path, posixpath.dirname(name))

    for name in names:
        add(name)
    return assets


def _send_asset(asset: Asset) -> Response:
    encoding = next((coding for coding in asset.compressed if request.accept_encodings[coding]), None)
    response = Response(asset.compressed[encoding] if encoding else asset.body, mimetype=asset.mimetype)
    if encoding:
        response.content_encoding = encoding
    response.vary.add("Accept-Encoding")
    response.headers["Cache-Control"] = "public, max-age=31536000, immutable"
    response.set_etag(f"{asset.digest}-{encoding or 'identity'}")
    response.make_conditional(request)
    return response


def _create_asset(name: str, body: bytes, precompressed: Mapping[str, bytes] | None = None) -> Asset:
    digest = _digest(body)
    stem, suffix = posixpath.splitext(name)
    return Asset(f"{stem}.{digest}{suffix}", digest, body, precompressed or {})


def _digest(body: bytes) -> str:
    return hashlib.sha256(body).hexdigest()[:12]


def _missing_file_message(name: str) -> str:
    hint = ". Run `pip install -e .` to build static/vendor." if name.startswith("vendor/") else ""
    return f"static/{name} does not exist{hint}"
