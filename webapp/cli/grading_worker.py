"""The process that checks one file of homework. `webapp.cli.grading` starts it.

Its arguments are the file, its limit in CPU seconds and the rounds to check. It prints a JSON object on a line of its
own whenever it learns more fields of the grade, so the rounds that a file has passed count even if it then crashes.
"""

import json
import os
import re
import signal
import sys
from collections.abc import Iterator
from contextlib import suppress

from lessons.build_it.published import describe_published
from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from webapp.cli.learner_file import UnreadableFile, read_source

MEMORY_LIMIT_BYTES = 2 * 2**30  # Only Linux enforces this.
FILE_LIMIT_BYTES = 2**30


def main() -> None:
    """Check the file, and print its grade."""
    path, cpu_limit_s, *round_numbers = sys.argv[1:]
    # On Ctrl+C, the parent stops this process. The check would blame a KeyboardInterrupt on the file, and asyncio
    # prints a warning if it stops a process that has just died.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    _limit_resources(int(cpu_limit_s))
    # Whatever the file writes to standard output must not mix with the grade.
    output = os.fdopen(os.dup(sys.stdout.fileno()), "w")
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
    for fields in _grade(path, list(map(int, round_numbers))):
        print(json.dumps(fields), file=output, flush=True)
    os._exit(0)  # A normal exit would run the file's finalizers.


def _grade(path: str, round_numbers: list[int]) -> Iterator[dict[str, object]]:
    try:
        source = read_source(path)
    except UnreadableFile as error:
        yield {"status": "error", "headline": f"The file can't be read: {error}."}
        return
    yield {"published": describe_published(source)}
    for count, number in enumerate(round_numbers, start=1):
        report = check(source, ROUNDS[number - 1])
        if report.status != "passed":
            # An error's headline gives only its line, and the first sentence of its story gives the cause.
            cause = re.split(r"(?<=\.) |\n", report.story)[0] if report.status == "error" else ""
            yield {"status": report.status, "headline": f"{report.headline} {cause}".rstrip()}
            return
        yield {"rounds_passed": count}
    yield {"status": "passed"}


def _limit_resources(cpu_limit_s: int) -> None:
    """Have the kernel enforce the limits, because it can also stop one endless operation such as `9 ** 9 ** 99`."""
    if sys.platform != "win32":
        import resource

        limits = {
            resource.RLIMIT_CPU: cpu_limit_s,
            resource.RLIMIT_AS: MEMORY_LIMIT_BYTES,
            resource.RLIMIT_FSIZE: FILE_LIMIT_BYTES,
            resource.RLIMIT_CORE: 0,
        }
        for kind, limit in limits.items():
            _, hard_limit = resource.getrlimit(kind)
            with suppress(ValueError):  # The system's own limit is lower.
                resource.setrlimit(kind, (limit, hard_limit))


if __name__ == "__main__":
    main()
