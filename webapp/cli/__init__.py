"""The `queue-lab` command.

To add a subcommand, write an `add_NAME_command` function that declares its arguments and handler, and call it from
`build_parser`. Import the application inside the handler: `serve` must apply gevent's monkey patches before anything
creates a socket, lock or thread.
"""

import argparse
import os
import sys

from webapp.cli import check, export, maintenance, serve, simulations
from webapp.cli.arguments import CommandError
from webapp.extras import commands as extras  # extras


def main(argv: list[str] | None = None) -> int:
    """Run the command and return its exit status."""
    from lessons import ContentError

    for stream in (sys.stdout, sys.stderr):
        # The output contains characters such as ₦, which some locales can't encode.
        stream.reconfigure(encoding="utf-8", errors="backslashreplace")  # type: ignore[union-attr]
    if argv is None:
        argv = sys.argv[1:]
    try:
        try:
            args = parse_args(argv)
            return args.handler(args)
        finally:
            sys.stdout.flush()
    except (CommandError, ContentError) as error:
        from webapp.logs import print_error

        print_error(str(error))
        return 2
    except KeyboardInterrupt:
        return 130
    except BrokenPipeError:  # The reader closed the pipe, as in `queue-lab list | head -1`.
        # Python flushes stdout when it exits, which would raise the error again.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0


def build_parser() -> argparse.ArgumentParser:
    """Build the argument parser with all subcommands."""
    parser = argparse.ArgumentParser(
        "queue-lab",
        description="An interactive lesson on queues and background jobs.",
        epilog="The default command is serve. Run `queue-lab COMMAND --help` for a command's options.",
    )
    parser.add_argument(
        "--version", action="store_const", dest="handler", const=_print_version, help="print the version and exit"
    )
    commands = parser.add_subparsers(title="commands", metavar="COMMAND")
    serve.add_serve_command(commands)
    simulations.add_list_command(commands)
    simulations.add_run_command(commands)
    export.add_export_command(commands)
    check.add_check_command(commands)
    maintenance.add_prune_command(commands)
    maintenance.add_copy_command(commands)
    extras.add_real_command(commands)  # extras
    return parser


def parse_args(argv: list[str]) -> argparse.Namespace:
    """Parse the arguments, using `serve` if they name no command."""
    if not argv or (argv[0].startswith("-") and argv[0] not in ("-h", "--help", "--version")):
        argv = ["serve", *argv]
    parser = build_parser()
    args, extra = parser.parse_known_args(argv)
    # argparse can't match positional arguments on both sides of an option, as in `run retries --steps seed=2`.
    are_positional = not any(arg.startswith("-") for arg in extra)
    if are_positional and "params" in args:
        args.params = [*args.params, *extra]
    elif are_positional and "paths" in args:
        args.paths = [*args.paths, *extra]
    elif extra:
        shown = ["URL" if "://" in arg else arg for arg in extra]  # A database URL may contain a password.
        parser.error(f"unrecognized arguments: {' '.join(shown)}")
    return args


def _print_version(args: argparse.Namespace) -> int:
    from importlib.metadata import version

    print(f"queue-lab {version('queue-lab')}")
    return 0
