import shutil
import sqlite3
import stat
import subprocess
import sys
import threading
from contextlib import closing

import pytest

from webapp.db import DatabaseUnavailable, sqlite
from webapp.db.connect import open_database
from webapp.learners.repository import create_learner, delete_learner, find_learner


@pytest.fixture
def database(tmp_path):
    with closing(open_database(tmp_path / "data" / "lab.sqlite3")) as database:
        yield database


def add_learner(database, place="/"):
    with database.transaction(write=True) as connection:
        learner = create_learner(connection)
        learner.save_place(place)
    return learner.token


def test_a_full_disk_makes_the_database_unavailable_although_it_can_be_read(database):
    def limit_pages(count):
        with database.transaction(write=True) as connection:
            connection.execute(f"PRAGMA max_page_count = {count}")

    token = add_learner(database)
    limit_pages(1)  # SQLite rounds this up to the file's size.
    assert (exists(database, token), database.is_available(), database.is_available()) == (True, False, False)
    limit_pages(10_000)
    assert database.is_available()


def exists(database, token):
    with database.transaction() as connection:
        return find_learner(connection, token) is not None


def lock_file(database):
    other = sqlite3.connect(database.path, isolation_level=None, check_same_thread=False)
    other.execute("BEGIN IMMEDIATE")
    return other


def test_the_default_file_is_in_the_home_directory_and_a_directory_gets_a_file(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))

    assert open_database(None).path == tmp_path / ".queue-lab" / "queue-lab.sqlite3"
    assert open_database(tmp_path).path == tmp_path / "queue-lab.sqlite3"


def test_a_file_whose_schema_is_refused_is_left_untouched(database):
    add_learner(database)
    with database.transaction(write=True) as connection:
        connection.execute("DELETE FROM schema_migrations WHERE version > 1")
    database.close()
    before = database.path.read_bytes()

    assert not database.is_available()
    assert database.path.read_bytes() == before


def test_only_the_owner_can_read_the_files(database):
    add_learner(database)

    assert {stat.S_IMODE(path.stat().st_mode) for path in database.path.parent.iterdir()} == {0o600}


def test_tokens_and_deleted_progress_are_not_on_disk(database):
    token = add_learner(database, "/still-here")
    delete_learner(database, add_learner(database, "/deleted-place"))

    on_disk = b"".join(path.read_bytes() for path in database.path.parent.iterdir())
    assert b"/still-here" in on_disk
    assert b"/deleted-place" not in on_disk
    assert token.encode() not in on_disk


def test_a_write_waits_for_another_process(database):
    add_learner(database)
    threading.Timer(0.1, lock_file(database).close).start()

    assert exists(database, add_learner(database))


def test_a_lock_that_is_never_released_fails_writes_but_not_reads(database, monkeypatch):
    monkeypatch.setattr(sqlite, "BUSY_TIMEOUT_S", 0.05)
    token = add_learner(database)

    with closing(lock_file(database)):
        with pytest.raises(DatabaseUnavailable, match="locked"):
            add_learner(database)
        assert exists(database, token)


def test_a_corrupt_file_is_logged_once_and_never_overwritten(database, caplog):
    caplog.set_level("WARNING", logger="webapp.db")  # A command that an earlier test ran may have silenced it.
    garbage = b"not a database " * 500
    database.path.parent.mkdir()
    database.path.write_bytes(garbage)

    for _ in range(3):
        with pytest.raises(DatabaseUnavailable):
            add_learner(database)

    assert len(caplog.records) == 1
    assert database.path.read_bytes() == garbage


def test_writes_go_to_a_new_file_after_the_old_one_is_deleted(database):
    add_learner(database)
    for path in database.path.parent.iterdir():
        path.unlink()

    token = add_learner(database)

    with closing(open_database(database.path)) as reopened:
        assert exists(reopened, token)


def test_confirmed_writes_survive_kill_9(database):
    program = """
import sys
from webapp.db.connect import open_database
from webapp.learners.repository import create_learner

database = open_database(sys.argv[1])
while True:
    with database.transaction(write=True) as connection:
        token = create_learner(connection).token
    print(token, flush=True)
"""
    with subprocess.Popen([sys.executable, "-c", program, database.path], stdout=subprocess.PIPE, text=True) as writer:
        tokens = [writer.stdout.readline().strip() for _ in range(50)]
        writer.kill()
        tokens += writer.stdout.read().split("\n")[:-1]

    assert all(exists(database, token) for token in tokens)


def test_a_checkpoint_waits_for_a_reader_that_needs_the_old_pages(database, tmp_path, monkeypatch):
    add_learner(database)
    with closing(sqlite3.connect(database.path, isolation_level=None)) as reader:
        reader.execute("BEGIN")
        reader.execute("SELECT * FROM learners").fetchall()
        monkeypatch.setattr(sqlite, "CHECKPOINT_TIMEOUT_S", 60)
        monkeypatch.setattr(sqlite.time, "sleep", lambda seconds: reader.rollback())
        with database.transaction(write=True) as connection:
            token = create_learner(connection).token
            connection.checkpoint_on_commit()

        with closing(open_database(shutil.copy(database.path, tmp_path))) as copy:
            assert exists(copy, token)
