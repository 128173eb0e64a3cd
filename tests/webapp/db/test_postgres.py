"""Startup errors, outages and notifications."""

import subprocess
import sys
import time
import traceback
from contextlib import ExitStack, closing
from itertools import islice

import psycopg
import pytest

from webapp.db import DatabaseConfigError, DatabaseUnavailable, IntegrityError
from webapp.db.connect import open_database
from webapp.learners.repository import create_learner, find_learner


@pytest.fixture
def database_url(postgres):
    return postgres.create_database()


def add_learner(database):
    with database.transaction(write=True) as connection:
        return create_learner(connection).token


def notify(database, key):
    with database.transaction(write=True) as connection:
        connection.notify(key)


@pytest.mark.parametrize(
    ("url", "reason"),
    [
        ("postgresql://lab:hunter2@127.0.0.1:1/lab", "Connection refused"),
        ("postgresql://127.0.0.1:1/lab?password=hunter2", "Connection refused"),
        ("postgresql://lab:hunter2@127.0.0.1:{port}/missing", "does not exist"),
        ("postgresql://lab:hunter2@a..b/lab", "cannot use"),
        ("postgresql://lab:hunter2@[::1/lab", "must look like"),
        ("postgresql://lab:x@hunter2@127.0.0.1/lab", "percent-encoded"),
        ("postgresql://lab:hunter2/x@127.0.0.1/lab", "percent-encoded"),
        ("postgresql://lab:hunter2%zz@127.0.0.1/lab", "percent-encoded"),
        ("postgresql:/lab:hunter2@127.0.0.1/lab", "postgresql://"),
        ("mysql://lab:hunter2@127.0.0.1/lab", "postgresql://"),
        ("host=127.0.0.1 password=hunter2", "postgresql://"),
    ],
)
def test_a_startup_error_is_one_line_without_the_password(postgres, url, reason, caplog):
    url = url.format(port=postgres.port)

    with pytest.raises(DatabaseConfigError, match=reason) as caught:
        open_database(url)

    assert "\n" not in str(caught.value)
    assert "hunter2" not in "".join(traceback.format_exception(caught.value))
    assert caplog.records == []


def test_a_missing_extra_says_what_to_install(monkeypatch):
    monkeypatch.setitem(sys.modules, "psycopg", None)
    monkeypatch.delitem(sys.modules, "webapp.db.postgres", raising=False)

    with pytest.raises(DatabaseConfigError, match=r"pip install .+\[postgres\]"):
        open_database("postgresql://localhost/lab")


def test_a_transaction_that_ignored_an_error_is_not_confirmed(database):
    with pytest.raises(RuntimeError), database.transaction(write=True) as connection, pytest.raises(IntegrityError):
        connection.execute("INSERT INTO secrets (name, value) VALUES ('signing_key', ?)", (b"",))


def test_the_first_write_after_a_restart_succeeds(database, postgres):
    add_learner(database)
    postgres.stop()
    postgres.start()

    assert add_learner(database)


def test_writes_fail_during_an_outage_and_confirmed_ones_survive_it(database, postgres, monkeypatch):
    monkeypatch.setattr("webapp.db.postgres.RETRY_INTERVAL_S", 0.01)
    token = add_learner(database)

    with pytest.raises(DatabaseUnavailable), database.transaction(write=True) as connection:
        unconfirmed = create_learner(connection).token
        postgres.stop("immediate")
    with pytest.raises(DatabaseUnavailable, match="refused"):
        add_learner(database)
    postgres.start()
    time.sleep(0.01)

    with database.transaction() as connection:
        assert find_learner(connection, token)
        assert not find_learner(connection, unconfirmed)


def test_only_committed_changes_are_announced_to_other_instances(database, database_url):
    with closing(open_database(database_url).watch_changes()) as changes:
        assert next(changes) is None
        with pytest.raises(KeyError), database.transaction(write=True) as connection:
            connection.notify("rolled back")
            raise KeyError
        notify(database, "ROOM")

        assert next(changes) == {"ROOM"}


def test_the_listener_asks_for_a_full_reread_and_resumes_after_a_restart(database, postgres, monkeypatch):
    monkeypatch.setattr("webapp.db.notifications.RECONNECT_DELAY_S", 0.01)
    with closing(database.watch_changes()) as changes:
        next(changes)
        postgres.stop()
        assert list(islice(changes, 2)) == [None, None]
        postgres.start()
        assert next(changes) is None

        notify(database, "ROOM")

        assert next(changes) == {"ROOM"}


def test_the_listener_polls_when_no_notifications_arrive(database, monkeypatch):
    monkeypatch.setattr("webapp.db.notifications.FALLBACK_POLL_S", 0.01)

    with closing(database.watch_changes()) as changes:
        assert list(islice(changes, 3)) == [None, None, None]


def test_a_frozen_connection_is_replaced_instead_of_blocking_the_request(database_url):
    program = """
from gevent import monkey; monkey.patch_all()
import os, signal, sys
from webapp.db import connect, postgres

postgres.BEGIN_TIMEOUT_S, postgres.POOL_SIZE = 0.5, 1
database = connect.open_database(sys.argv[1])
with database.transaction() as connection:
    (backend,) = connection.execute("SELECT pg_backend_pid()").fetchone()
os.kill(backend, signal.SIGSTOP)
signal.signal(signal.SIGALRM, lambda *_: sys.exit("still blocked"))
signal.alarm(30)
try:
    print(database.is_available())
finally:
    os.kill(backend, signal.SIGCONT)
"""
    result = subprocess.run([sys.executable, "-c", program, database_url], capture_output=True, text=True)

    assert (result.stdout, result.stderr) == ("True\n", "")


def test_a_pool_that_cannot_grow_keeps_its_connections(database_url, monkeypatch):
    monkeypatch.setattr("webapp.db.postgres.RETRY_INTERVAL_S", 0.01)
    monkeypatch.setattr("webapp.db.postgres.POOL_TIMEOUT_S", 1)
    with psycopg.connect(database_url, autocommit=True) as admin:
        [(schema,)] = admin.execute("SELECT current_schema()")
        admin.execute(f"CREATE ROLE {schema} LOGIN CONNECTION LIMIT 2")
        admin.execute(f"GRANT ALL ON SCHEMA {schema} TO {schema}")

    with closing(open_database(database_url.replace("//lab@", f"//{schema}@"))) as database:
        pool = database.connect()
        with ExitStack() as held, pytest.raises(DatabaseUnavailable):
            for _ in range(3):
                held.enter_context(database.transaction())

        assert database.connect() is pool
        assert add_learner(database)
