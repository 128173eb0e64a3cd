"""One class on the previous release and on this one at once, as during an upgrade."""

import json
import re
import shutil
import subprocess
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from tests.markup import parse_html
from tests.tiers import skip_or_fail
from tests.webapp.classroom.rooms.test_class_updates import NEW, OTHER_QUESTION, QUESTION, WELCOME, write
from tests.webapp.classroom.rooms.test_processes import Server

PREVIOUS_RELEASE = "5a91e3ba"
ROOT = Path(__file__).resolve().parents[4]
PLAN_URL = f"/teach/plans/{'a' * 32}"

pytestmark = pytest.mark.slow


def unpack_release(commit, tmp_path):
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True)
    if archive.returncode:
        skip_or_fail(f"needs the commit {commit} (git fetch --unshallow)")
    folder = tmp_path / "previous"
    folder.mkdir()
    subprocess.run(["tar", "-x"], input=archive.stdout, cwd=folder, check=True)
    shutil.copytree(ROOT / "static/vendor", folder / "static/vendor")
    return folder


def test_a_class_is_run_and_updated_on_both_releases(tmp_path, postgres, monkeypatch):
    def read(server, path):
        status, text, _ = server.request("GET", f"/teach/{room}/{path}")
        assert status == 200
        return text

    def press(*servers):
        for server in servers:
            version = parse_html(read(server, "speaker")).select_one("#class-screen")["data-version"]
            assert server.move(room, version) == 200

    def vote(server, student, letter):
        page = parse_html(server.request("GET", f"/class/{room}", student)[1])
        ballot = {field["name"]: field["value"] for field in page.select("#vote input")}
        assert server.request("POST", f"/class/{room}/vote", student, **ballot, answer=letter)[0] == 200

    def update(server, *slides, **answers):
        nonlocal version
        version = json.loads(server.request("POST", PLAN_URL, plan=write(*slides), version=version)[1])["version"]
        status, text, _ = server.request("POST", f"{PLAN_URL}/update/{room}", version=version)
        if answers:
            fields = {
                each["name"]: each["value"] for each in parse_html(json.loads(text)["form"]).select("[type=hidden]")
            }
            status, text, _ = server.request("POST", f"{PLAN_URL}/update/{room}", **fields, **answers)
        assert status == 200, text

    def describe(server):
        speaker = parse_html(read(server, "speaker"))
        rows = [row.split(",") for row in read(server, "report.csv").splitlines()[1:]]
        votes = sorted((row[1], row[6], row[8]) for row in rows if row[8] not in ("", "0"))
        return [title.text for title in speaker.select(".outline li span")], speaker.select_one(".voted b").text, votes

    def list_handout(server):
        return re.findall(r"jbos|holds jobs|Who acks|Mix flour|What expires", read(server, "handout"))

    database = postgres.create_database()
    with ExitStack() as stack:
        with monkeypatch.context() as patch:
            patch.chdir(unpack_release(PREVIOUS_RELEASE, tmp_path))
            old = stack.enter_context(closing(Server(database)))
        started = old.request(
            "POST", PLAN_URL, plan=write(WELCOME, QUESTION, OTHER_QUESTION), version=0, action="start"
        )
        room, version = json.loads(started[1])["id"], 1
        student = old.join(room)
        press(old, old, old)
        vote(old, student, "A")
        reworded = QUESTION.replace("Who acks?", "Who acks it?")
        update(old, WELCOME, reworded, NEW, OTHER_QUESTION, choice="restart-2")
        vote(old, student, "B")
        before = describe(old)

        new = stack.enter_context(closing(Server(database)))
        assert describe(new) == describe(old) == before
        press(new, old, new, old, new)
        vote(new, student, "A")

        fixed = WELCOME.replace("jbos", "jobs")
        update(new, fixed, reworded, NEW, OTHER_QUESTION.replace("Leases", "A lease"), choice="votes-4")
        vote(old, old.join(room), "B")
        assert describe(new) == describe(old)
        assert describe(new)[1] == "2 voted"
        assert list_handout(new) == ["jbos", "Who acks", "Mix flour", "What expires"]

        update(old, NEW, fixed, reworded, OTHER_QUESTION.replace("Leases", "A lease"))
        assert describe(new) == describe(old)
        assert list_handout(new) == list_handout(old) == ["jbos", "Mix flour", "Who acks", "What expires"]
        press(new, old)


def test_neither_release_shows_a_runs_waiting_text_early(tmp_path, postgres, monkeypatch):
    def press(server):
        version = parse_html(server.request("GET", f"/teach/{room}/speaker")[1]).select_one("#class-screen")
        assert server.move(room, version["data-version"]) == 200

    def is_sent(server):
        pages = [server.request("GET", f"/class/{room}{path}", student) for path in ("", "/class.html")]
        pages.append(server.request("GET", f"/teach/{room}/projector"))
        assert [status for status, _, _ in pages] == [200] * len(pages)
        return ["LATER" in text for _, text, _ in pages]

    database = postgres.create_database()
    with ExitStack() as stack:
        with monkeypatch.context() as patch:
            patch.chdir(unpack_release(PREVIOUS_RELEASE, tmp_path))
            old = stack.enter_context(closing(Server(database)))
        new = stack.enter_context(closing(Server(database)))
        plan = write("<!-- 2 min steps=first-retry,last /retries -->\n--\nLATER")
        room = json.loads(new.request("POST", PLAN_URL, plan=plan, version=0, action="start")[1])["id"]
        student = new.join(room)
        for server in (new, old):
            press(server)
            assert not any(is_sent(old) + is_sent(new))
        press(old)

        assert all(is_sent(new))
