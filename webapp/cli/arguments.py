"""What the commands share: their error, and the arguments that several of them take."""

import argparse
from typing import TypeAlias

from webapp.config import parse_count

Subparsers: TypeAlias = "argparse._SubParsersAction[argparse.ArgumentParser]"


class CommandError(Exception):
    """A mistake that the user can fix. It is printed without a traceback, and the exit status is 2."""


def add_database_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--database",
        metavar="PATH_OR_URL",
        help="SQLite path or postgresql:// URL (default: $QUEUE_LAB_DATABASE or ~/.queue-lab)",
    )


def count_argument(text: str) -> int:
    """Parse a whole number, as an argument's `type`."""
    try:
        return parse_count(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
