"""Read the lesson's own source files, so that the code on a page is the code that ran.

Every `file` argument is a path relative to the lessons package, and line numbers start at 1.
"""

import ast
import textwrap
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from lessons import ContentError
from lessons.authoring.mistakes import check_name, located, look_up
from lessons.simulation.recording import LESSONS as LESSONS  # The `as` tells mypy that this is re-exported.


@dataclass(frozen=True)
class Excerpt:
    """The source of one class, function, method or constant, or of a whole file."""

    file: str
    name: str
    first_line: int
    lines: tuple[str, ...]
    linked_line: int | None = None
    """The line that `url` marks, if that isn't the first line."""

    @property
    def text(self) -> str:
        return "\n".join(self.lines)

    @property
    def width(self) -> int:
        """The length of the longest line, without the indentation that all the lines share."""
        return max(map(len, textwrap.dedent(self.text).splitlines()))

    @property
    def url(self) -> str | None:
        """The page that shows it in its whole file. Only the reference implementation has such pages."""
        if not self.file.startswith("reference/"):
            return None
        return f"/{self.file}#L{self.linked_line or self.first_line}"


@cache
def read_source(file: str) -> str:
    """Return the result of `read_text`, reading each file only once."""
    return read_text(file)


def read_text(file: str) -> str:
    """Return a file's text, without a byte order mark. Raises ContentError if the file is missing or isn't UTF-8."""
    path = LESSONS / file
    if not path.is_file():
        similar = sorted(other.name for other in path.parent.glob(f"*{path.suffix}"))
        raise ContentError(
            f"there is no file lessons/{file}. Files like it in that folder: {', '.join(similar) or 'none'}"
        )
    try:
        return path.read_text(encoding="utf-8-sig")
    except UnicodeDecodeError:
        with located(f"lessons/{file}"):
            raise ContentError("the file isn't UTF-8 text. Save it as UTF-8") from None


def whole_file(file: str) -> Excerpt:
    """Return a file as one excerpt, named after the file."""
    _, _, name = file.rpartition("/")
    return Excerpt(file, name, first_line=1, lines=tuple(read_source(file).splitlines()))


def read_docstrings(file: str) -> dict[str, str]:
    """Return the docstring of each class, function and method that has one, by names such as "JobQueue.claim"."""
    docstrings = {}
    for name, node in _find_definitions(file).items():
        if isinstance(node, ast.ClassDef | ast.FunctionDef):
            docstring = ast.get_docstring(node)
            if docstring:
                docstrings[name] = docstring
    return docstrings


def list_modules(folder: str) -> list[str]:
    """Return the paths of the Python files in a folder, in alphabetical order."""
    return sorted(f"{folder}/{path.name}" for path in (LESSONS / folder).glob("*.py"))


def list_content_folders(parent: str) -> list[Path]:
    """Return the folders in `parent` that hold Python or Markdown, in alphabetical order.

    Switching branches can leave a folder with nothing but a __pycache__, and that isn't content.
    """
    files = [*LESSONS.glob(f"{parent}/*/*.py"), *LESSONS.glob(f"{parent}/*/*.md")]
    return sorted({file.parent for file in files})


@cache
def find_definition(file: str, name: str) -> Excerpt:
    """Return a definition by name, such as "JobQueue.claim". Raises UnknownNameError if the file lacks it."""
    definitions = _find_definitions(file)
    check_name(name, definitions, f"definition in {file} named")
    span = _line_numbers(definitions[name])
    return Excerpt(file, name, span.start, tuple(read_source(file).splitlines()[span.start - 1 : span.stop - 1]))


def find_quoted(argument: str, folder: str) -> Excerpt:
    """Return the source that the argument of a `code` directive names. Raises ContentError if there is none."""
    file, name, *options = argument.split()
    if not file.endswith(".py"):
        raise ContentError(f'only a .py file can be quoted, not "{file}"')
    path = file if "/" in file else f"{folder}/{file}"
    if options == ["body"]:
        return find_body(path, name)
    if options == ["untyped"]:
        return find_untyped(path, name)
    return find_definition(path, name)


def find_signature(file: str, name: str) -> Excerpt:
    """Return a function without its docstring and body. Raises LookupError if the file has no such function."""
    whole = find_definition(file, name)
    end = _find_function(file, name).body[0].lineno
    return Excerpt(file, name, whole.first_line, whole.lines[: end - whole.first_line])


@cache
def find_body(file: str, name: str) -> Excerpt:
    """Return a function without its signature and docstring. Raises LookupError if the file has no such function."""
    whole = find_definition(file, name)
    node = _find_function(file, name)
    statements = node.body
    if ast.get_docstring(node):
        statements = statements[1:]
    start = statements[0].lineno
    return Excerpt(file, name, start, whole.lines[start - whole.first_line :])


@cache
def find_untyped(file: str, name: str) -> Excerpt:
    """Return a function's body under a `def` line with no type hints. Raises LookupError if there is no such function.

    The docstring is left out, and the body keeps its line numbers. The URL marks the body's first line, because the
    new `def` line isn't in the file.
    """
    function = _find_function(file, name)
    parameters = deepcopy(function.args)
    for node in ast.walk(parameters):
        if isinstance(node, ast.arg):
            node.annotation = None
    indent = " " * function.col_offset
    signature = f"{indent}def {function.name}({ast.unparse(parameters)}):"
    body = find_body(file, name)
    return Excerpt(file, name, body.first_line - 1, (signature, *body.lines), linked_line=body.first_line)


@cache
def find_function_at(file: str, line: int) -> Excerpt:
    """Return the top-level function or the method that contains a line. Raises LookupError if there is none."""
    for name, node in _find_definitions(file).items():
        if isinstance(node, ast.FunctionDef) and line in _line_numbers(node):
            return find_definition(file, name)
    raise LookupError(f"line {line} of {file} is not inside a function")


@cache
def find_statement_at(file: str, line: int) -> range:
    """Return the lines of the innermost statement that contains a line, including its block if it has one."""
    spans = (_line_numbers(node) for node in ast.walk(ast.parse(read_source(file))) if isinstance(node, ast.stmt))
    return min((span for span in spans if line in span), key=len)


@cache
def find_with_dependencies(file: str, line: int) -> tuple[Excerpt, ...]:
    """Return the function at a line, followed by the definitions in the same file that it uses, directly or not."""
    definitions = _find_definitions(file)
    names = [find_function_at(file, line).name]
    for name in names:  # Names are appended during the loop, so that their own dependencies are found too.
        used = (node.id for node in ast.walk(definitions[name]) if isinstance(node, ast.Name))
        names += [other for other in dict.fromkeys(used) if other in definitions and other not in names]
    return tuple(find_definition(file, name) for name in names)


@cache
def _find_definitions(file: str) -> dict[str, ast.stmt]:
    return dict(_walk_definitions(ast.parse(read_source(file)).body))


def _find_function(file: str, name: str) -> ast.FunctionDef:
    functions = {name: node for name, node in _find_definitions(file).items() if isinstance(node, ast.FunctionDef)}
    return look_up(functions, name, f"function in {file} named")


def _walk_definitions(body: list[ast.stmt], prefix: str = "") -> Iterator[tuple[str, ast.stmt]]:
    for node in body:
        match node:
            case ast.FunctionDef(name=name):
                yield prefix + name, node
            case ast.ClassDef(name=name):
                yield prefix + name, node
                yield from _walk_definitions(node.body, f"{prefix}{name}.")
            case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(target=ast.Name(id=name)):
                yield prefix + name, node


def _line_numbers(node: ast.stmt) -> range:
    """Return the lines that a definition covers, including its decorators.

    A decorator from the reference's `checks` module is left out, because it would distract from the listing's idea.
    """
    decorators = [part for part in getattr(node, "decorator_list", ()) if not ast.unparse(part).startswith("checks.")]
    first = min(part.lineno for part in (node, *decorators))
    return range(first, (node.end_lineno or node.lineno) + 1)
