"""Copy a SQLite database into PostgreSQL. Tables and columns are read from the schema, so new ones need no code."""

from graphlib import TopologicalSorter

from webapp.db.base import Connection, Database
from webapp.db.sqlite import SQLiteDatabase

BATCH_ROWS = 1_000
BINARY_BATCH_ROWS = 5  # A row with an image can have many megabytes.
SKIPPED_TABLES = {"schema_migrations", "rate_limits"}


class CopyError(Exception):
    """The copy was refused, and nothing was changed."""


def copy_database(source: Database, target: Database) -> dict[str, int]:
    """Copy every row into an empty PostgreSQL database, and return the number of rows for each table.

    The copy is one transaction, so it happens completely or not at all. Raises CopyError and DatabaseUnavailable.
    """
    if not isinstance(source, SQLiteDatabase) or isinstance(target, SQLiteDatabase):
        raise CopyError("the source must be a SQLite file, and the target a postgresql:// URL")
    if not source.path.is_file():
        raise CopyError(f"{source} does not exist")
    with source.transaction() as reader, target.transaction(write=True) as writer:
        writer.lock("copy")
        tables = _tables_in_dependency_order(reader)
        # Replace the target's own signing key with the source's, so that signed URLs and cookies stay valid.
        writer.execute("DELETE FROM secrets")
        for table in tables:
            if writer.execute(f'SELECT 1 FROM "{table}" LIMIT 1').fetchone():
                raise CopyError(f'{target} is not empty: the table "{table}" has rows')
        counts = {table: _copy_table(reader, writer, table) for table in tables}
        _advance_sequences(writer)
    return counts


def _tables_in_dependency_order(reader: Connection) -> list[str]:
    query = 'SELECT "table" FROM pragma_foreign_key_list(?)'
    parents = {
        table: {parent for (parent,) in reader.execute(query, (table,)) if parent != table}
        for table in reader.table_names()
        if table not in SKIPPED_TABLES and not table.startswith("sqlite_")
    }
    return list(TopologicalSorter(parents).static_order())


def _copy_table(reader: Connection, writer: Connection, table: str) -> int:
    types: dict[str, str] = dict(reader.execute("SELECT name, type FROM pragma_table_info(?)", (table,)).fetchall())
    names = list(types)
    batch_rows = BINARY_BATCH_ROWS if "BYTEA" in types.values() else BATCH_ROWS
    columns = ", ".join(f'"{name}"' for name in names)
    select = f'SELECT rowid, {columns} FROM "{table}" WHERE rowid > ? ORDER BY rowid LIMIT ?'
    placeholders = ", ".join("?" for _ in names)
    insert = f'INSERT INTO "{table}" ({columns}) VALUES ({placeholders})'
    count = 0
    last_rowid = -1
    while rows := reader.execute(select, (last_rowid, batch_rows)).fetchall():
        writer.executemany(insert, [values for _rowid, *values in rows])
        count += len(rows)
        last_rowid = rows[-1][0]
    return count


def _advance_sequences(writer: Connection) -> None:
    """Make generated IDs continue after the copied ones."""
    for table, column in writer.execute(
        "SELECT table_name, column_name FROM information_schema.columns"
        " WHERE table_schema = current_schema() AND is_identity = 'YES'"
    ):
        writer.execute(f'SELECT setval(pg_get_serial_sequence(?, ?), max("{column}")) FROM "{table}"', (table, column))
