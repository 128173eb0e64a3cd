"""One in-memory SQLite database that several simulated processes share, each through a connection of its own.

Transactions behave like PostgreSQL's at its default isolation level, as far as SQLite allows. A transaction takes no
lock until its first write, even after BEGIN IMMEDIATE, so another process can commit between its check and its
insert. Other processes never see its uncommitted rows.
"""

import re
import sqlite3
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager
from functools import lru_cache, partial
from itertools import islice
from typing import Any, NamedTuple, Protocol, Self

from lessons.simulation.faults import Call, sql_call

WRITE = re.compile(r"\b(INSERT|REPLACE\s+INTO|UPDATE|DELETE)\b", re.IGNORECASE)
COMMENT = re.compile(r"--[^\n]*|/\*.*?\*/", re.DOTALL)
LOCKED = "database is locked"
SQL_CLOCK_FUNCTIONS = {"date": 0, "time": 0, "datetime": 0, "julianday": 0, "unixepoch": 0, "strftime": 1}
"""SQLite's functions that can read the clock, and the position of their time argument."""


class Statement(NamedTuple):
    """`keyword` is the first word in lowercase, with END as "commit" and ROLLBACK TO as "rollback to"."""

    sql: str
    keyword: str
    is_write: bool
    call: Call


class Host(Protocol):
    """What the database needs from the run that it is part of."""

    def call(self, call: Call, function: Callable[[], Any]) -> Any: ...
    def note_change(self) -> None: ...
    def add_note(self, template: str) -> None: ...
    def read_clock_s(self) -> float: ...
    def on_statement(self, statement: Statement, parameters: Any, result: int | sqlite3.Error) -> None: ...


class Database:
    """`writer` is the connection that holds the write lock, and so has the only transaction that SQLite knows of."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.sqlite = sqlite3.connect(":memory:", isolation_level=None)
        self.writer: Connection | None = None
        self.has_refused_write = False
        self._uncommitted: list[tuple[str, Any]] = []
        self._has_changes = False
        for name in SQL_CLOCK_FUNCTIONS:
            self.sqlite.create_function(name, -1, partial(self._call_clock_function, name))
        self.sqlite.create_function("current_timestamp", 0, partial(self._call_clock_function, "datetime"))

    def run(self, connection: "Connection", statement: Statement, parameters: Any, cursor: sqlite3.Cursor) -> list[Any]:
        """Run a statement and return its rows. A write raises OperationalError if another connection has the lock."""
        changes = self.sqlite.total_changes
        try:
            if statement.is_write and self.writer not in (None, connection):
                self.has_refused_write = True
                raise sqlite3.OperationalError(LOCKED)
            rows = cursor.execute(statement.sql, parameters).fetchall()
        except sqlite3.Error as error:
            self._track_transaction(connection, is_saved=False)
            self.host.on_statement(statement, parameters, error)
            raise
        self._has_changes |= self.sqlite.total_changes != changes
        connection.total_changes += self.sqlite.total_changes - changes
        if statement.is_write:
            self._uncommitted.append((statement.sql, parameters.copy() if hasattr(parameters, "copy") else parameters))
        self._track_transaction(connection, is_saved=statement.keyword != "rollback")
        self.host.on_statement(statement, parameters, cursor.rowcount)
        return rows

    @contextmanager
    def hide_uncommitted(self) -> Iterator[None]:
        """Undo the open transaction while other processes run, and then redo it. Its lock stops them from writing."""
        if not self.sqlite.in_transaction:
            yield
            return
        self.sqlite.execute("ROLLBACK")
        try:
            yield
        finally:
            for sql, parameters in self._uncommitted:
                self.sqlite.execute(sql, parameters).fetchall()

    def _track_transaction(self, connection: "Connection", is_saved: bool) -> None:
        if self.writer not in (None, connection):
            return
        if self.sqlite.in_transaction:
            self.writer, connection.in_transaction = connection, True
            return
        if self.writer:
            self.writer, connection.in_transaction = None, False
        if self._has_changes and is_saved:
            self.host.note_change()
        self._has_changes = False
        self._uncommitted.clear()

    def _call_clock_function(self, name: str, *args: Any) -> Any:
        """Call one of SQLite's time functions, with the run's clock in place of 'now'."""
        position = SQL_CLOCK_FUNCTIONS[name]
        if args[position : position + 1] in ((), ("now",)):
            args = (*args[:position], self.host.read_clock_s(), "unixepoch", *args[position + 1 :])
        with closing(sqlite3.connect(":memory:")) as plain:
            return plain.execute(f"SELECT {name}({', '.join('?' * len(args))})", args).fetchone()[0]


class Connection:
    """The `db` that a learner's function gets: a stand-in for an sqlite3 connection in autocommit mode.

    Unlike in sqlite3's autocommit mode, `with db:` begins a transaction, because that is what its users mean.
    """

    isolation_level = None

    def __init__(self, database: Database) -> None:
        self._database = database
        self._began_implicitly = False
        self.in_transaction = False
        self.row_factory: Any = None
        self.total_changes = 0

    def cursor(self) -> "Cursor":
        return Cursor(self, self._database)

    def execute(self, sql: str, parameters: Any = (), /) -> "Cursor":
        return self.cursor().execute(sql, parameters)

    def executemany(self, sql: str, parameters: Iterable[Any], /) -> "Cursor":
        return self.cursor().executemany(sql, parameters)

    def executescript(self, script: str, /) -> "Cursor":
        return self.cursor().executescript(script)

    def commit(self) -> None:
        if self.in_transaction:
            self.execute("COMMIT")
        else:
            self._database.host.add_note(
                "`db.commit()` on line {line} had no transaction to commit. Outside `with transaction(db):`, "
                "each statement is saved at once."
            )

    def rollback(self) -> None:
        if self.in_transaction:
            self.execute("ROLLBACK")

    def close(self) -> None:
        """Roll back any open transaction, as a database does when its client disconnects."""
        if self.in_transaction:
            self._run(parse("ROLLBACK"), (), self._database.sqlite.cursor())

    def __enter__(self) -> Self:
        if not self.in_transaction:
            self.execute("BEGIN")
            self._began_implicitly = True
        return self

    def __exit__(self, error_type: object, error: object, traceback: object) -> None:
        self._began_implicitly = False
        if self.in_transaction:
            self.execute("COMMIT" if error_type is None else "ROLLBACK")

    def _run(self, statement: Statement, parameters: Any, cursor: sqlite3.Cursor) -> list[Any]:
        database, keyword = self._database, statement.keyword
        has_lock = database.writer is self
        if keyword == "begin":
            if self.in_transaction and not self._began_implicitly:
                raise sqlite3.OperationalError("cannot start a transaction within a transaction")
            if self.in_transaction:  # `with db:` followed by BEGIN is a common idiom.
                return []
            self.in_transaction = True
        elif keyword in ("commit", "rollback") and not has_lock:
            if not self.in_transaction:
                raise sqlite3.OperationalError(f"cannot {keyword} - no transaction is active")
            self.in_transaction = False
        else:
            if statement.is_write and self.in_transaction and database.writer is None:
                database.run(self, TAKE_LOCK, (), cursor)
            return database.run(self, statement, parameters, cursor)
        database.host.on_statement(statement, (), 0)
        return []


class Cursor:
    """A stand-in for an sqlite3 cursor. It fetches every row at once, so no statement stays open during a stall."""

    def __init__(self, connection: Connection, database: Database) -> None:
        self.connection = connection
        self.row_factory = connection.row_factory
        self._host, self._cursor = database.host, database.sqlite.cursor()
        self._rows: Iterator[Any] = iter(())
        self.rowcount = -1
        self.lastrowid: int | None = None
        self.description: Any = None

    def execute(self, sql: str, parameters: Any = (), /) -> Self:
        statement, cursor = parse(sql), self._cursor
        cursor.row_factory = self.row_factory
        self._rows = iter(self._host.call(statement.call, partial(self.connection._run, statement, parameters, cursor)))
        self.rowcount, self.lastrowid, self.description = cursor.rowcount, cursor.lastrowid, cursor.description
        return self

    def executemany(self, sql: str, parameters: Iterable[Any], /) -> Self:
        self.rowcount = sum(self.execute(sql, values).rowcount for values in parameters)
        return self

    def executescript(self, script: str, /) -> Self:
        if self.connection.in_transaction:  # sqlite3 does this too.
            self.connection.commit()
        sql = ""
        for part in script.split(";"):
            sql += f"{part};"
            if sqlite3.complete_statement(sql):
                if parse(sql).keyword:
                    self.execute(sql)
                sql = ""
        return self.execute(sql) if parse(sql).keyword else self

    def fetchone(self) -> Any:
        return next(self._rows, None)

    def fetchmany(self, size: int = 1) -> list[Any]:
        return list(islice(self._rows, size))

    def fetchall(self) -> list[Any]:
        return list(self._rows)

    def close(self) -> None:
        self._rows = iter(())

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Any:
        return next(self._rows)


@lru_cache(256)
def parse(sql: str) -> Statement:
    """Classify a statement by its first word. Raises ProgrammingError if it creates a temporary table."""
    text = COMMENT.sub(" ", sql)
    if re.match(r"\s*CREATE\s+TEMP", text, re.IGNORECASE):  # It would outlive its connection here.
        raise sqlite3.ProgrammingError("the check doesn't support temporary tables")
    words = re.findall(r"\w+", text.lower()) or [""]
    keyword = {"end": "commit"}.get(words[0], words[0])
    if keyword == "rollback" and "to" in words:
        keyword = "rollback to"
    is_read = keyword in ("select", "values", "pragma", "explain") or (keyword == "with" and not WRITE.search(text))
    return Statement(sql, keyword, not is_read and keyword not in ("begin", "commit", "rollback"), sql_call(text))


TAKE_LOCK = Statement("BEGIN IMMEDIATE", "lock", True, sql_call("BEGIN"))
"""The real start of a transaction, just before its first write."""
