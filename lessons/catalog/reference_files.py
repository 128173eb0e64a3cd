"""The files of the reference implementation, in the reading order that its docstring gives."""

import re
from dataclasses import dataclass
from functools import cache

from lessons.catalog import excerpts
from lessons.simulation.narration import capitalize

FOLDER = "reference"
ARCHIVE_FOLDER = "queue-lab-shop"
RELATIVE_IMPORT = re.compile(r"^from \.(\w*) import (.+)$", re.MULTILINE)
READING_ORDER_ROW = re.compile(r"^    (\w+) {2,}(.+)$", re.MULTILINE)


@dataclass(frozen=True)
class ReferenceFile:
    """One module. `name` is its file name, such as "job_queue.py", and `summary` is a sentence."""

    name: str
    summary: str

    @property
    def path(self) -> str:
        """Its path relative to the lessons package."""
        return f"{FOLDER}/{self.name}"

    @property
    def url(self) -> str:
        return f"/{self.path}"


@cache
def files() -> tuple[ReferenceFile, ...]:
    """Return every file in reading order, starting with __init__.py, whose docstring lists the others."""
    overview = ReferenceFile("__init__.py", "The package's overview.")
    rows = READING_ORDER_ROW.findall(excerpts.read_source(overview.path))
    modules = [ReferenceFile(f"{module}.py", f"{capitalize(summary)}.") for module, summary in rows]
    return (overview, *modules)


def find_dependencies(file: ReferenceFile) -> list[ReferenceFile]:
    """Return the files that a file imports, directly or not, in reading order."""
    names = [file.name]
    for name in names:  # Names are appended during the loop, so that their own imports are found too.
        for module, imported in RELATIVE_IMPORT.findall(excerpts.read_source(f"{FOLDER}/{name}")):
            modules = [module] if module else imported.split(", ")  # `from . import a, b` imports two modules.
            names += [f"{other}.py" for other in modules if f"{other}.py" not in names]
    return [other for other in files() if other.name in names[1:]]


def read_archive() -> dict[str, str]:
    """Return the contents of the download by path: a folder with the shop's README and the package `reference`."""
    sources = {f"{ARCHIVE_FOLDER}/{file.path}": excerpts.read_source(file.path) for file in files()}
    return {f"{ARCHIVE_FOLDER}/README.md": excerpts.read_source(f"{FOLDER}/README.md"), **sources}
