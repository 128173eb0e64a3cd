"""Mutation testing for the chapter on testing: plant a bug in the reference code and see which tests notice.

Mutants are compiled into throwaway modules, so the real reference modules are never modified. Only code from this
repository is run.
"""

import importlib
import re
import traceback
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from types import ModuleType

LESSONS = Path(__file__).parent.parent
QUEUE_TESTS = "chapters/c09_testing/queue_tests.py"
EXTRA_TESTS = "chapters/c09_testing/extra_tests.py"


@dataclass(frozen=True)
class Mutant:
    """A reference module with one small bug."""

    slug: str
    title: str
    file: str  # relative to lessons/
    replacements: Mapping[str, str]  # original text -> buggy text
    queue_class: str | None = None  # a class in `file` for the tests to use instead of JobQueue

    def original_source(self) -> str:
        return _read(self.file)

    def mutated_source(self) -> str:
        """Return the source with the bug in it. Raises ValueError unless each replacement matches exactly once."""
        source = self.original_source()
        for old, new in self.replacements.items():
            if source.count(old) != 1:
                raise ValueError(f"{self.slug}: expected {old!r} once in {self.file}, found {source.count(old)}")
            source = source.replace(old, new)
        return source


@dataclass(frozen=True)
class Result:
    """The result of one test. For a failure, `line` and `source` locate it in the test file."""

    test: str
    passed: bool
    line: int = 0
    source: str = ""
    error: str = ""


@cache
def mutants() -> dict[str, Mutant]:
    """Return all mutants by slug."""
    # Imported late because that module imports Mutant from this one.
    module = importlib.import_module("lessons.chapters.c09_testing.mutants")
    return {mutant.slug: mutant for mutant in module.MUTANTS}


@cache
def list_tests(file: str) -> tuple[str, ...]:
    """Return the names of a file's test functions, in source order."""
    return tuple(re.findall(r"^def (test_\w+)", _read(file), re.MULTILINE))


@cache  # the tests control time and randomness, so their results never change
def run_tests(file: str, slug: str | None = None, *, with_bug: bool = True) -> tuple[Result, ...]:
    """Run a test file against a mutant, or against the reference code if `slug` is None.

    `with_bug=False` is the control run for a mutant: the same module and queue class, but without the bug.
    Raises KeyError for an unknown slug.
    """
    tests = _load_module(file, _read(file))
    if slug is not None:
        mutant = mutants()[slug]
        source = mutant.mutated_source() if with_bug else mutant.original_source()
        _patch_imports(tests, mutant, _load_module(mutant.file, source))
    return tuple(_run_test(file, getattr(tests, name)) for name in list_tests(file))


def failing_tests(slug: str) -> list[str]:
    """Return the names of the queue tests that catch a mutant. The list is empty if the mutant survives."""
    return [result.test for result in run_tests(QUEUE_TESTS, slug) if not result.passed]


def try_extra_test(test: str, slug: str) -> tuple[Result, Result]:
    """Return an extra test's results on the original code and on a mutant."""
    index = list_tests(EXTRA_TESTS).index(test)
    return run_tests(EXTRA_TESTS, slug, with_bug=False)[index], run_tests(EXTRA_TESTS, slug)[index]


def _patch_imports(tests: ModuleType, mutant: Mutant, replacement: ModuleType) -> None:
    """Rebind every name that the tests imported from the real module."""
    real_module = _module_name(mutant.file)
    namespace = vars(tests)
    for name, value in list(namespace.items()):
        if getattr(value, "__module__", None) == real_module:
            namespace[name] = getattr(replacement, name)
    if mutant.queue_class:
        namespace["JobQueue"] = getattr(replacement, mutant.queue_class)


def _run_test(file: str, test: Callable[[], None]) -> Result:
    try:
        test()
    except Exception as error:
        frames = traceback.extract_tb(error.__traceback__)
        frame = next(frame for frame in reversed(frames) if frame.filename == str(LESSONS / file))
        message = traceback.format_exception_only(error)[0].strip()
        return Result(test.__name__, False, frame.lineno or 0, frame.line or "", message)
    return Result(test.__name__, True)


def _load_module(file: str, source: str) -> ModuleType:
    module = ModuleType(file)
    module.__package__ = _module_name(file).rpartition(".")[0]  # for relative imports
    # optimize=0 keeps the assert statements even under `python -O`.
    exec(compile(source, str(LESSONS / file), "exec", dont_inherit=True, optimize=0), vars(module))
    return module


def _module_name(file: str) -> str:
    return "lessons." + file.removesuffix(".py").replace("/", ".")


def _read(file: str) -> str:
    return (LESSONS / file).read_text(encoding="utf-8")
