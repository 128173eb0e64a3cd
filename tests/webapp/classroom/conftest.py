"""An application with an instructor key, a manual clock, and a class to test against."""

import re

import pytest

from webapp import create_app
from webapp.classroom.rooms import rendering, service

KEY = "correct horse battery staple"
JSON = {"Accept": "application/json"}
PLAN = """# A test class
Note: Opening notes.

<!-- 5 min /redelivery?step=crash receipts-after-a-crash -->
Note: Private notes.

<!-- 10 min work /practice/full-jitter -->
The task.
"""


class Classroom:
    """A room, driven over HTTP by a signed-in instructor."""

    def __init__(self, app, plan):
        self.app = app
        self.instructor = app.test_client()
        self.instructor.post("/teach/sign-in", data={"key": KEY})
        self.id = self.instructor.post("/teach", data={"plan": plan}, headers=JSON).json["id"]
        self.url = f"/class/{self.id}"
        self.teach_url = f"/teach/{self.id}"

    @property
    def room(self):
        with self.app.app_context():
            return service.get_room(self.id)

    def post(self, path, **form):
        return self.instructor.post(f"{self.teach_url}/{path}", data=form, headers=JSON)

    def page(self, path):
        response = self.instructor.get(f"{self.teach_url}/{path}")
        assert response.status_code == 200
        return response.text

    def press(self, command="next"):
        assert self.post("move", command=command, version=self.room.version).status_code == 200

    def advance_to(self, phase):
        while self.room.state.phase != phase:
            self.press()

    def join(self):
        student = self.app.test_client()
        assert student.post(f"{self.url}/join").status_code == 303
        return student

    def vote(self, student, answer, **form):
        state = self.room.state
        form = {"item": self.room.item_key, "round": max(state.round, 1), "answer": answer} | form
        return student.post(f"{self.url}/vote", data=form, headers=JSON)

    def attendance(self):
        return tuple(map(int, re.search(r"(\d+) of (\d+) present", self.page("speaker")).groups()))


class Clock:
    now = 1_800_000_000


@pytest.fixture
def clock(monkeypatch):
    clock = Clock()
    monkeypatch.setattr("webapp.classroom.clock.now", lambda: clock.now)
    return clock


@pytest.fixture(autouse=True)
def _teach_checks_every_plan(monkeypatch):
    """Keep what Teach lists from depending on the machine's speed."""
    monkeypatch.setattr("webapp.classroom.library.plan_checks.LIST_CHECKS_S", 600)


@pytest.fixture(scope="session")
def app(tmp_path_factory):
    return create_app({"TESTING": True, "DATABASE": tmp_path_factory.mktemp("data"), "INSTRUCTOR_KEY": KEY})


@pytest.fixture
def sign_in(app):
    """Return a function that returns a new instructor's browser."""

    def sign_in():
        browser = app.test_client()
        browser.post("/teach/sign-in", data={"key": app.config["INSTRUCTOR_KEY"]})
        return browser

    return sign_in


@pytest.fixture
def each_database(app, database, monkeypatch):
    """Run a test on SQLite and on PostgreSQL. The latter is a slow test, unless it's marked `keeps_postgres`."""
    monkeypatch.setitem(app.extensions, "database", database)


def pytest_collection_modifyitems(items):
    for item in items:
        is_repeat = "each_database" in item.fixturenames and item.callspec.params["database_url"] == "postgres"
        if is_repeat and not item.get_closest_marker("keeps_postgres"):
            item.add_marker(pytest.mark.slow)


@pytest.fixture
def open_class(app, clock, monkeypatch):
    monkeypatch.setattr(rendering, "COUNTS_INTERVAL_S", 0.05)  # Otherwise, a stream waits a second between counts.

    def open_class(plan=PLAN):
        service.install(app)  # Picks up rate limits that a test has changed.
        with app.extensions["database"].transaction(write=True) as connection:
            connection.execute("DELETE FROM rate_limits")
        return Classroom(app, plan)

    return open_class


@pytest.fixture
def classroom(open_class):
    return open_class()
