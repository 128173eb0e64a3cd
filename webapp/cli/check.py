"""`queue-lab check`."""

import argparse
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from webapp.cli.arguments import CommandError, Subparsers, count_argument

CHECK_EXIT_STATUS = {"passed": 0, "failed": 1, "error": 3}
BROWSER_PYTHON = (3, 14)  # The version in Pyodide, which webapp/npm/package.json pins.
PROGRESS_INTERVAL_S = 0.1


def add_check_command(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "check",
        help='check a file from the "Build it" page against every schedule of faults',
        description='Check a file from the "Build it" page against every schedule of faults. This executes the file.',
        epilog="The exit status is 0 for a pass, 1 for a broken promise, 2 for invalid arguments and 3 for an error in "
        "the file.",
    )
    parser.set_defaults(handler=_check)
    parser.add_argument("file", metavar="FILE", help="a Python file that defines checkout, relay and worker")
    parser.add_argument(
        "--round",
        metavar="N",
        type=count_argument,
        help="check only this round (default: each in turn, until one fails)",
    )
    parser.add_argument("--json", action="store_true", help="print the result as JSON")


def _check(args: argparse.Namespace) -> int:
    import json
    import tokenize

    from lessons.build_it.report import check
    from lessons.build_it.rounds import ROUNDS
    from webapp.stage.export import report_data, report_lines

    rounds = [round for round in ROUNDS if args.round in (None, round.number)]
    if not rounds:
        raise CommandError(f"--round must be from 1 to {len(ROUNDS)}, not {args.round}")
    try:
        with tokenize.open(args.file) as file:  # Decodes the file as Python would.
            source = file.read()
    except OSError as error:
        raise CommandError(f"cannot read {args.file}: {error.strerror}") from None
    except (SyntaxError, UnicodeError):
        raise CommandError(f"cannot read {args.file}: it isn't UTF-8 text") from None

    _hide_stopped_finalizers()
    reports = []
    for round in rounds:
        with _progress_line(f"Round {round.number}") as show_progress:
            report = check(source, round, show_progress)
        reports.append(report)
        if not args.json:
            is_last = report.status != "passed" or round is rounds[-1]
            sys.stdout.writelines(report_lines(report, is_last=is_last))
            sys.stdout.flush()
        if report.status != "passed":
            break
    if args.json:
        passed = [report.round for report in reports if report.status == "passed"]
        result = {"status": report.status, "passed_rounds": passed, "rounds": list(map(report_data, reports))}
        print(json.dumps(result, indent=2), flush=True)
    if report.status == "error":
        _warn_if_python_is_older()
    return CHECK_EXIT_STATUS[report.status]


def _hide_stopped_finalizers() -> None:
    """Print no traceback when the checker stops a finalizer. The file's objects can be freed as late as at exit."""
    from lessons.build_it.program import CodeError
    from lessons.simulation.scheduler import Crash

    previous_hook = sys.unraisablehook

    def report(unraisable: "sys.UnraisableHookArgs") -> None:
        if not isinstance(unraisable.exc_value, CodeError | Crash):
            previous_hook(unraisable)

    sys.unraisablehook = report


def _warn_if_python_is_older() -> None:
    """Print a warning on standard error if this Python is older than the one that runs Build it in the browser."""
    if sys.version_info >= BROWSER_PYTHON:
        return
    local = "{}.{}".format(*sys.version_info)
    browser = "{}.{}".format(*BROWSER_PYTHON)
    print(
        f'Warning: This check ran on Python {local}, but the "Build it" page runs Python {browser}. '
        "The older version may have caused the error. "
        f"Check the file on that page, or install Queue Lab on Python {browser}.",
        file=sys.stderr,
    )


@contextmanager
def _progress_line(title: str) -> Iterator[Callable[[float, str], None]]:
    """Provide a function that shows progress on standard error, if that is a terminal. Erase the line afterward."""
    terminal = sys.stderr  # The check redirects `sys.stderr` while it runs, to hide what the file prints.
    if not terminal.isatty():
        yield lambda fraction, text: None
        return
    due_at = time.monotonic()

    def overwrite(line: str) -> None:
        width = shutil.get_terminal_size().columns - 1  # A line that wraps can't be overwritten.
        print(f"\r{line[:width].ljust(width)}", end="\r", file=terminal, flush=True)

    def show(fraction: float, text: str) -> None:
        nonlocal due_at
        if time.monotonic() >= due_at:
            due_at = time.monotonic() + PROGRESS_INTERVAL_S
            overwrite(f"{title}: {fraction:3.0%}  {text}")

    try:
        yield show
    finally:
        overwrite("")
