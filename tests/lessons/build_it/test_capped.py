"""The colleague's `add_points` is correct as long as nothing races with it."""

import sqlite3
from contextlib import closing

import pytest

from lessons.build_it import capped, shop


@pytest.mark.parametrize(
    "row_factory",
    [None, sqlite3.Row, lambda cursor, row: {"points": row[0]}, lambda cursor, row: row[0]],
    ids=["tuple", "Row", "dictionary", "scalar"],
)
@pytest.mark.parametrize(("before", "after"), [(10, 110), (200, 250)])
def test_points_are_added_up_to_the_cap_with_any_row_factory(row_factory, before, after):
    with closing(sqlite3.connect(":memory:")) as db:
        db.executescript(shop.SCHEMA)
        db.execute("INSERT INTO loyalty VALUES (7, ?)", [before])
        db.row_factory = row_factory

        capped.add_points(db, {"customer_id": 7, "total_kobo": 1_000_000})

        assert db.row_factory is row_factory
        db.row_factory = None
        assert db.execute("SELECT points FROM loyalty").fetchall() == [(after,)]
