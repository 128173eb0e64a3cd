"""Maintenance commands, startup errors and logs."""

import json
import os
import subprocess
import sys
from contextlib import closing

import pytest

from webapp import cli
from webapp.db.connect import open_database
from webapp.learners import repository

SERVE = [sys.executable, "-m", "webapp.cli", "--port", "0"]


def add_learner(database):
    with database.transaction(write=True) as connection:
        repository.create_learner(connection)


def count_learners(database):
    with database.transaction() as connection:
        return connection.execute("SELECT count(*) FROM learners").fetchone()[0]


def test_prune_deletes_inactive_learners_unless_it_is_a_dry_run(database, database_url, monkeypatch):
    add_learner(database)
    monkeypatch.setattr(repository, "now", lambda: "2000-01-01T00:00:00Z")
    add_learner(database)

    for options, remaining in [(["--dry-run"], 2), (["--days", "36500"], 2), ([], 1)]:
        assert cli.main(["prune", "--database", database_url, *options]) == 0
        assert count_learners(database) == remaining


def test_copy_database_reads_its_target_from_the_environment_and_copies_only_once(postgres, tmp_path, monkeypatch):
    url = postgres.create_database()
    monkeypatch.setenv("QUEUE_LAB_DATABASE", url)
    with closing(open_database(tmp_path)) as source, closing(open_database(url)) as target:
        add_learner(source)

        assert [cli.main(["copy-database", str(tmp_path)]) for _ in range(2)] == [0, 2]
        assert count_learners(target) == 1


@pytest.mark.parametrize(
    "argv",
    [
        ["prune", "--days", "0"],
        ["prune", "--database", "missing.sqlite3"],
        ["prune", "--database", "mysql://lab:hunter2@localhost/lab"],
        ["copy-database", "a.sqlite3", "b.sqlite3"],
    ],
)
def test_a_mistake_in_a_maintenance_command_is_one_line_and_creates_nothing(argv, capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    assert cli.main(argv) == 2

    (line,) = capsys.readouterr().err.splitlines()
    assert "hunter2" not in line
    assert list(tmp_path.iterdir()) == []


@pytest.mark.integration
def test_the_server_does_not_start_with_an_unreachable_database():
    command = [*SERVE, "--database", "postgresql://lab:hunter2@127.0.0.1:1/lab"]

    result = subprocess.run(command, capture_output=True, text=True, timeout=60)

    assert (result.returncode, result.stdout, len(result.stderr.splitlines())) == (2, "", 1)
    assert "hunter2" not in result.stderr


def test_a_startup_error_is_json_if_the_log_is(capsys, monkeypatch):
    monkeypatch.setenv("QUEUE_LAB_LOG_FORMAT", "json")

    assert cli.main(["prune", "--database", "mysql://lab"]) == 2
    assert json.loads(capsys.readouterr().err)["level"] == "error"


@pytest.mark.integration
def test_startup_names_the_database_and_a_misspelled_setting(tmp_path):
    env = os.environ | {"QUEUE_LAB_DATABASE_URL": "postgresql://lab:hunter2@db/lab"}
    command = [*SERVE, "--database", tmp_path]
    with subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as server:
        server.stdout.readline()
        server.terminate()
        output = server.stdout.read()
        log = server.stderr.read()

    assert str(tmp_path) in output
    assert "QUEUE_LAB_DATABASE_URL" in log
    assert "hunter2" not in log
