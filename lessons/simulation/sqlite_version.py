"""The oldest SQLite that the lesson's runs and the application's database work on."""

import sqlite3

MINIMUM = (3, 35)  # This version added the RETURNING clause.


def find_problem() -> str | None:
    """Return a message for the user if this Python's SQLite is too old."""
    if sqlite3.sqlite_version_info < MINIMUM:
        major, minor = MINIMUM
        return f"SQLite {major}.{minor} or later is required, and this Python has {sqlite3.sqlite_version}"
    return None
