"""Check many files at once, each in a process and a temporary folder of its own.

This keeps one file's accident from changing another file's grade. It is not a sandbox.
"""

import asyncio
import json
import os
import signal
import sys
import tempfile
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

WALL_TIME_FACTOR = 5
"""A file's limit on wall time, as a multiple of its limit on CPU time. It is meant for a file that waits for ever."""
PACKAGE_ROOT = Path(__file__).parents[2]


@dataclass(frozen=True)
class Grade:
    """One file's result. The fields are the columns of the CSV."""

    path: str
    status: str = ""
    """Empty until the check has ended, and then "passed", "failed" or "error"."""
    rounds_passed: int = 0
    headline: str = ""
    """The headline of the first round that didn't pass."""
    published: str = ""
    """Which of our starters and solutions the file is a copy of."""


def grade_files(
    files: Mapping[str, Path], round_numbers: Sequence[int], cpu_limit_s: int, on_progress: Callable[[int], None]
) -> list[Grade]:
    """Return a grade for each file, in order, using every core.

    `files` maps the name to report to the file. `on_progress` receives the number of files that are done.
    """
    done = 0

    async def grade(name: str, cores: asyncio.Semaphore) -> Grade:
        nonlocal done
        async with cores:
            result = await _grade_file(name, files[name], round_numbers, cpu_limit_s)
        done += 1
        on_progress(done)
        return result

    async def grade_all() -> list[Grade]:
        cores = asyncio.Semaphore(_count_cores())
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(grade(name, cores)) for name in files]
        return [task.result() for task in tasks]

    on_progress(done)
    return asyncio.run(grade_all())


async def _grade_file(name: str, file: Path, round_numbers: Sequence[int], cpu_limit_s: int) -> Grade:
    wall_limit_s = cpu_limit_s * WALL_TIME_FACTOR
    with (
        tempfile.TemporaryDirectory(prefix="queue-lab-", ignore_cleanup_errors=True) as folder,
        tempfile.TemporaryFile() as output,
    ):
        arguments = [str(file.absolute()), str(cpu_limit_s), *map(str, round_numbers)]
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-P", "-m", "webapp.cli.grading_worker", *arguments),
            stdin=asyncio.subprocess.DEVNULL,
            stdout=output,
            stderr=asyncio.subprocess.DEVNULL,
            cwd=folder,
            env=_worker_environment(folder),
        )
        try:
            ending = _describe_exit(await asyncio.wait_for(process.wait(), wall_limit_s), cpu_limit_s)
        except TimeoutError:
            ending = f"The check was stopped after {wall_limit_s} s. The file may be waiting for something."
        finally:
            with suppress(ProcessLookupError):
                process.kill()
            await process.wait()
        output.seek(0)
        grade = Grade(name)
        for line in output:
            with suppress(ValueError, TypeError):  # The process may have died in the middle of a line.
                grade = replace(grade, **json.loads(line))
    return grade if grade.status else replace(grade, status="error", headline=ending)


def _worker_environment(folder: str) -> dict[str, str]:
    return {
        **os.environ,
        "PYTHONPATH": str(PACKAGE_ROOT),  # The worker must find this copy of Queue Lab from its own folder.
        "PYTHONHASHSEED": "0",  # The order of a set must not differ from one grading to the next.
        "TMPDIR": folder,
    }


def _describe_exit(exit_status: int, cpu_limit_s: int) -> str:
    """Return the headline for a process that ended without a verdict."""
    if sys.platform != "win32" and exit_status == -signal.SIGXCPU:
        return f"The check was stopped after {cpu_limit_s} s of CPU time. The file may have an endless loop."
    return f"Python exited or crashed during the check, with status {exit_status}."


def _count_cores() -> int:
    if sys.platform == "linux":
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1
