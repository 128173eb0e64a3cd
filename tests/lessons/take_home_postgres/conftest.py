from contextlib import ExitStack

import pytest

from lessons.take_home_postgres import database


@pytest.fixture
def open_db(postgres):
    """Return a function that opens another connection to one new, empty database."""
    url = postgres.create_database()
    with ExitStack() as stack:
        yield lambda: stack.enter_context(database.connect(url))
