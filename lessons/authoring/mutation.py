"""Mutation testing: plant a bug in the reference code and see which tests notice.

Mutants are compiled into throwaway modules, so the real reference modules are never modified. Only code from this
repository is run.
"""

import importlib.util
import re
import traceback
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from types import ModuleType

LESSONS = Path(__file__).parent.parent


@dataclass(frozen=True, eq=False)
class Mutant:
    """A reference module with one small bug."""

    slug: str
    title: str
    file: str  # relative to lessons/
    replacements: Mapping[str, str]  # original text -> buggy text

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
def list_tests(file: str) -> tuple[str, ...]:
    """Return the names of a file's test functions, in source order."""
    return tuple(re.findall(r"^def (test_\w+)", _read(file), re.MULTILINE))


@cache  # the tests control time and randomness, so their results never change
def run_tests(file: str, mutant: Mutant | None = None) -> tuple[Result, ...]:
    """Run a test file against a mutant, or against the reference code. `file` is relative to lessons/."""
    tests = _load_module(file, _read(file))
    if mutant is not None:
        _patch_imports(tests, mutant, _load_module(mutant.file, mutant.mutated_source()))
    return tuple(_run_test(file, getattr(tests, name)) for name in list_tests(file))


def _patch_imports(tests: ModuleType, mutant: Mutant, replacement: ModuleType) -> None:
    """Rebind every name that the tests imported from the real module."""
    real_module = _module_name(mutant.file)
    namespace = vars(tests)
    for name, value in list(namespace.items()):
        if getattr(value, "__module__", None) == real_module:
            namespace[name] = getattr(replacement, name)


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
    spec = importlib.util.spec_from_file_location(_module_name(file), LESSONS / file)
    assert spec is not None
    module = importlib.util.module_from_spec(spec)
    # optimize=0 keeps the assert statements even under `python -O`.
    exec(compile(source, str(LESSONS / file), "exec", dont_inherit=True, optimize=0), vars(module))
    return module


def _module_name(file: str) -> str:
    return "lessons." + file.removesuffix(".py").replace("/", ".")


def _read(file: str) -> str:
    return (LESSONS / file).read_text(encoding="utf-8")
