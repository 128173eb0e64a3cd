"""The source of the reference implementation and of the chapters' programs, to read and to download."""

from flask import Blueprint, Response, render_template, url_for

from lessons.authoring import params
from lessons.catalog import excerpts, reference_files
from lessons.catalog.reference_files import ReferenceFile
from webapp.content import markdown
from webapp.http import downloads
from webapp.http.exceptions import NotFoundError
from webapp.http.urls import link
from webapp.http.validation import validate_query
from webapp.runs.query import find_chapter
from webapp.stage import highlight

bp = Blueprint("reference", __name__)


@bp.get("/reference")
def index() -> str:
    """List the files, and say which version to copy."""
    validate_query({})
    text = markdown.render(excerpts.read_source("reference.md"))
    before, _, after = text.partition("<!--here-->")  # The list of files goes where the Markdown says {{ here }}.
    return render_template("reference/index.html", files=reference_files.files(), before=before, after=after)


@bp.get("/reference/<name>")
def page(name: str) -> str:
    """Show a whole file. The fragment #L57 marks line 57."""
    validate_query({})
    file = _find_file(name)
    lines = highlight.lines(excerpts.whole_file(file.path))
    files = reference_files.files()
    later_files = files[files.index(file) + 1 :]
    following = later_files[0] if later_files else None
    needs = reference_files.find_dependencies(file)
    return render_template("reference/file.html", file=file, lines=lines, needs=needs, following=following)


@bp.get("/reference/<name>/download")
def download(name: str) -> Response:
    validate_query({})
    file = _find_file(name)
    return downloads.send_python(file.name, excerpts.read_source(file.path))


@bp.get("/reference.zip")
def download_all() -> Response:
    """Serve all the files, with the README that says how to run the shop."""
    validate_query({})
    return downloads.send_zip("queue-lab-shop.zip", reference_files.read_archive())


@bp.get("/<slug>/programs.py")
def programs(slug: str) -> str:
    """Show the whole file that a chapter's Code tab quotes."""
    validate_query({})
    chapter = find_chapter(slug)
    path = f"{chapter.folder}/programs.py"
    if path not in excerpts.list_modules(chapter.folder):
        raise NotFoundError("This page has no programs of its own.", link(chapter.url))
    file = excerpts.whole_file(path)
    return render_template("reference/programs.html", chapter=chapter, file=file, lines=highlight.lines(file))


def _find_file(name: str) -> ReferenceFile:
    files = {file.name: file for file in reference_files.files()}
    if name not in files:
        message = f'There is no file called "{params.truncate(name)}". The files are: {", ".join(files)}.'
        raise NotFoundError(message, url_for(".index"))
    return files[name]
