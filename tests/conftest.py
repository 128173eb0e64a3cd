"""Shared test configuration: Hypothesis settings, databases and the garbage collector."""

import functools
import gc
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import closing
from pathlib import Path

import pytest
from flask import Flask
from hypothesis import HealthCheck, settings
from jinja2 import FileSystemBytecodeCache

from tests.postgres import PostgresServer, find_binaries
from tests.tiers import skip_or_fail
from webapp.db import Database
from webapp.db.connect import open_database
from webapp.http import assets

# Hypothesis repeats the same examples when it detects CI, which would defeat `until_reached`, so we start from its
# default profile everywhere. Deadlines are off because they fail at random on a busy machine.
settings.register_profile(
    "queue-lab", settings.get_profile("default"), deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("queue-lab")

MAX_ROUNDS = 200  # A few rounds are normally enough, so reaching this limit means a bug rather than bad luck.


@pytest.fixture(scope="session", autouse=True)
def _share_compiled_templates(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Compile each template once, although the tests create many applications."""
    cache = FileSystemBytecodeCache(str(tmp_path_factory.mktemp("templates")))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Flask, "jinja_options", {"bytecode_cache": cache})
        yield


@pytest.fixture(scope="session", autouse=True)
def _share_static_files() -> Iterator[None]:
    """Read, hash and compress the project's static files once, for the same reason."""
    static = Path(__file__).resolve().parents[1] / "static"
    load, load_once = assets.load, functools.cache(assets.load)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(assets, "load", lambda folder: dict(load_once(folder)) if folder == static else load(folder))
        yield


@pytest.fixture(scope="session")
def until_reached() -> Callable[..., None]:
    """Return a function that repeats a property test until it has covered the cases it is about.

    In `until_reached(draw, seen, cases, times=1)`, `draw` is the property test, which counts the cases it generates
    in `seen`. The test fails if any of `cases` is still seen fewer than `times` times after MAX_ROUNDS calls.
    """

    def until_reached(draw: Callable[[], None], seen: Counter, cases: Collection[object], times: int = 1) -> None:
        for _ in range(MAX_ROUNDS):
            draw()
            missing = {case: seen[case] for case in cases if seen[case] < times}
            if not missing:
                return
        pytest.fail(f"cases not reached in {MAX_ROUNDS} rounds: {missing}")

    return until_reached


@pytest.fixture(scope="session")
def _postgres_server() -> Iterator[PostgresServer]:
    if not find_binaries():
        skip_or_fail("needs PostgreSQL (apt install postgresql)")
    with PostgresServer() as server:
        yield server


@pytest.fixture
def postgres(_postgres_server: PostgresServer) -> PostgresServer:
    """Return the shared PostgreSQL server, running. A test may stop it. Tests that use it are integration tests."""
    _postgres_server.start()
    return _postgres_server


@pytest.fixture(params=["sqlite", pytest.param("postgres", marks=pytest.mark.integration)])
def database_url(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """Return a DATABASE setting for a new, empty database. The test runs once on each kind of database."""
    if request.param == "sqlite":
        return str(tmp_path / "queue-lab.sqlite3")
    return request.getfixturevalue("postgres").create_database()


@pytest.fixture
def database(database_url: str) -> Iterator[Database]:
    """Return a new, empty database. The test runs once on each kind of database."""
    with closing(open_database(database_url)) as database:
        yield database


def pytest_collection_modifyitems(items: list[pytest.Function]) -> None:
    for item in items:
        if "postgres" in item.fixturenames:
            item.add_marker(pytest.mark.integration)


def pytest_collection_finish() -> None:
    """Stop the garbage collector from rescanning every module and test, and let it run less often."""
    gc.freeze()
    gc.set_threshold(50_000)
