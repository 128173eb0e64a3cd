"""Real runs must end the way their recordings do, and clean up however they end."""

import signal
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from subprocess import PIPE

import psutil
import pytest

from lessons.extras.real_queues import recording
from lessons.extras.real_queues.cases import CASES, find_case
from lessons.extras.real_queues.harness import RunError

pytestmark = pytest.mark.integration

FAST_CASES = {"postgres.crash-before-ack", "celery-acks-late.crash-before-ack"}


@pytest.fixture
def temp_root(tmp_path_factory, monkeypatch):
    """Redirect temporary folders to one that, unlike tmp_path, PostgreSQL's unprivileged user can enter."""
    tmp_path_factory.getbasetemp()  # Otherwise pytest may create its own folder inside the redirected one.
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o711)
        monkeypatch.setenv("TMPDIR", folder)
        monkeypatch.setattr(tempfile, "tempdir", folder)
        yield Path(folder)


def processes_in(folder):
    """Find a run's processes by their working directory, which also finds orphans."""
    return [process for process in psutil.process_iter(["cwd"]) if (process.info["cwd"] or "").startswith(str(folder))]


def leftovers(folder):
    return [*processes_in(folder), *folder.iterdir()]


@pytest.mark.parametrize(
    "case",
    [pytest.param(case, id=case.name, marks=[] if case.name in FAST_CASES else pytest.mark.slow) for case in CASES],
)
def test_run_ends_like_its_recording_and_leaves_nothing_behind(case, require, temp_root, monkeypatch):
    require(case.system)
    from lessons.extras.real_queues.harness.scenarios import record

    # A run that obeyed the user's own configuration would fail to connect.
    monkeypatch.setenv("CELERY_BROKER_URL", "redis://127.0.0.1:1")
    monkeypatch.setenv("PGHOSTADDR", "192.0.2.1")

    result = record(case)

    assert result.outcome == recording.load(case.system, case.scenario).outcome
    assert leftovers(temp_root) == []


@pytest.mark.parametrize(
    ("system", "signal_number"),
    [
        ("rq", signal.SIGINT),
        pytest.param("postgres", signal.SIGTERM, marks=pytest.mark.slow),
        pytest.param("celery", signal.SIGHUP, marks=pytest.mark.slow),
        pytest.param("rabbitmq", signal.SIGINT, marks=pytest.mark.slow),
    ],
)
def test_command_listens_only_on_loopback_and_cleans_up_when_interrupted(system, signal_number, require, temp_root):
    require(system)
    command = [sys.executable, "-m", "webapp.cli", "real", "slow-job", "--on", system]

    def restore_signal():  # A test run in the background passes on its ignored signals.
        signal.signal(signal_number, signal.SIG_DFL)

    with subprocess.Popen(command, stdout=PIPE, stderr=PIPE, text=True, preexec_fn=restore_signal) as run:
        assert any("paused" in line for line in run.stdout)
        addresses = listening_addresses(temp_root)
        run.send_signal(signal_number)
        _, errors = run.communicate(timeout=120)

    assert addresses - {"::1"} == {"127.0.0.1"}
    assert (run.returncode, errors) == (128 + signal_number, "")
    assert leftovers(temp_root) == []


def listening_addresses(folder):
    sockets = []
    for process in processes_in(folder):
        with suppress(psutil.NoSuchProcess):
            sockets += process.net_connections()
    return {socket.laddr.ip for socket in sockets if socket.status == psutil.CONN_LISTEN}


def test_server_that_fails_to_start_is_reported_with_its_last_output(require, temp_root, tmp_path, monkeypatch):
    require("rq")
    from lessons.extras.real_queues.harness.scenarios import record

    (tmp_path / "redis-server").write_text("#!/bin/sh\necho out of memory\nexit 3\n")
    (tmp_path / "redis-server").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))

    with pytest.raises(RunError, match="out of memory"):
        record(find_case("rq", "retries"))
    assert leftovers(temp_root) == []


def test_server_that_hangs_times_out_and_is_killed_with_its_children(require, temp_root, tmp_path, monkeypatch):
    require("rq")
    from lessons.extras.real_queues.harness import processes
    from lessons.extras.real_queues.harness.scenarios import record

    (tmp_path / "redis-server").write_text("#!/bin/sh\n/bin/sleep 600 &\nwait\n")
    (tmp_path / "redis-server").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(processes, "TIMEOUT_S", 1)

    with pytest.raises(RunError, match="timed out"):
        record(find_case("rq", "retries"))
    assert leftovers(temp_root) == []
