"""The behavior that repositories can rely on, checked on both databases."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from threading import Barrier

import pytest

from webapp import create_app
from webapp.db import DatabaseConfigError, DatabaseUnavailable, IntegrityError, migrations
from webapp.db.connect import open_database

INSERT = "INSERT INTO samples (label, count, flag) VALUES (?, ?, ?) RETURNING id"


@pytest.fixture
def samples(database):
    with database.transaction(write=True) as connection:
        connection.execute(
            f"CREATE TABLE samples (id {connection.auto_id}, label TEXT UNIQUE, count INT, flag BOOLEAN)"
        )
        connection.execute(INSERT, ("first", 0, True))
    return database


def query(database, sql):
    with database.transaction() as connection:
        return connection.execute(sql).fetchall()


def test_values_have_the_same_types_on_both_databases(samples):
    (row,) = query(samples, "SELECT id, label, count, flag FROM samples WHERE label LIKE 'f%'")

    assert row == (1, "first", 0, True)
    assert row[3] is True


def test_text_with_a_nul_character_can_be_saved(samples):
    with samples.transaction(write=True) as connection:
        assert connection.execute(INSERT, ("a\0b", 0, False)).fetchone() == (2,)


def test_an_error_rolls_back_the_whole_transaction(samples):
    with pytest.raises(IntegrityError), samples.transaction(write=True) as connection:
        connection.execute(INSERT, ("second", 0, False))
        connection.execute(INSERT, ("first", 0, False))

    assert query(samples, "SELECT label FROM samples") == [("first",)]


def test_a_read_transaction_sees_one_snapshot(samples):
    with samples.transaction() as reader:
        before = reader.execute("SELECT count FROM samples").fetchone()
        with samples.transaction(write=True) as writer:
            writer.execute("UPDATE samples SET count = 1")

        assert reader.execute("SELECT count FROM samples").fetchone() == before


def test_a_read_transaction_cannot_write(samples):
    with pytest.raises(DatabaseUnavailable, match=r"read-?only"), samples.transaction() as connection:
        connection.execute("DELETE FROM samples")


def test_lock_prevents_lost_updates(samples):
    def increment(_):
        with samples.transaction(write=True) as connection:
            connection.lock("counter")
            (count,) = connection.execute("SELECT count FROM samples").fetchone()
            time.sleep(0.005)
            connection.execute("UPDATE samples SET count = ?", (count + 1,))

    with ThreadPoolExecutor(6) as pool:
        list(pool.map(increment, range(18)))

    assert query(samples, "SELECT count FROM samples") == [(18,)]


def test_instances_that_start_together_migrate_once_and_share_a_secret_key(database_url):
    barrier = Barrier(4)

    def start(_):
        barrier.wait()
        with closing(open_database(database_url)) as database:
            return database.secret_key(), len(query(database, "SELECT version FROM schema_migrations"))

    with ThreadPoolExecutor(4) as pool:
        ((_, versions),) = set(pool.map(start, range(4)))

    assert versions == len(migrations.MIGRATIONS)


def test_a_new_migration_is_applied_to_existing_data(samples, database_url, monkeypatch):
    script = "-- Adds a column; nothing else.\nALTER TABLE samples ADD COLUMN note TEXT DEFAULT 'new';\n"
    monkeypatch.setattr(migrations, "MIGRATIONS", (*migrations.MIGRATIONS, script))

    with closing(open_database(database_url)) as upgraded:
        assert query(upgraded, "SELECT label, note FROM samples") == [("first", "new")]


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ("INSERT INTO schema_migrations (version) VALUES (999)", "newer Queue Lab"),
        ("DELETE FROM schema_migrations WHERE version > 3", "development version"),
        ("DROP TABLE schema_migrations", "another application"),
    ],
)
def test_an_unknown_schema_is_refused_with_a_way_to_go_on(database, database_url, change, reason):
    with database.transaction(write=True) as connection:
        connection.execute(change)

    with pytest.raises((DatabaseConfigError, DatabaseUnavailable), match=f"{reason}.*--database"):
        query(open_database(database_url), "SELECT 1")


def test_an_in_memory_database_is_refused_with_an_alternative():
    with pytest.raises(DatabaseConfigError, match="temporary folder"):
        create_app({"DATABASE": ":memory:"})
