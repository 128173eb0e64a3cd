"""Responses that the browser saves as files."""

import io
import unicodedata
import zipfile
from collections.abc import Mapping
from urllib.parse import quote

from flask import Response, send_file

MAX_NAME_LENGTH = 60


def send_python(name: str, source: str) -> Response:
    """Return Python source as a download with this file name."""
    return send_file(io.BytesIO(source.encode()), "text/x-python", as_attachment=True, download_name=name)


def send_zip(name: str, texts: Mapping[str, str]) -> Response:
    """Return a ZIP archive as a download. `texts` maps each path in the archive to its contents."""
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as archive:
        for path, text in texts.items():
            archive.writestr(path, text)
    file.seek(0)
    return send_file(file, "application/zip", as_attachment=True, download_name=name)


def make_file_stem(title: str) -> str:
    """Return a title's words, in any script, joined by hyphens. editor-download.js does the same."""
    spaced = "".join(each if unicodedata.category(each)[0] in "LMN" else " " for each in title.lower())
    return "-".join(spaced.split())[:MAX_NAME_LENGTH] or "plan"


def attach(response: Response, stem: str, extension: str) -> Response:
    """Make a response a download. `stem` comes from `make_file_stem`."""
    names = f'filename="{stem}.{extension}"'
    if not stem.isascii():
        names = f"filename=\"plan.{extension}\"; filename*=UTF-8''{quote(stem)}.{extension}"
    response.headers["Content-Disposition"] = f"attachment; {names}"
    return response
