"""Teach marks the saved plans that Start a class would refuse."""

import math
import secrets
from types import SimpleNamespace

import pytest

from tests.markup import parse_html
from tests.pdfs import make_pdf
from tests.webapp.classroom.conftest import JSON
from tests.webapp.classroom.library.images.test_pdfs import upload
from tests.webapp.classroom.library.test_saved_plans import editor_text, save_new
from webapp.classroom.library import plan_checks, plan_library
from webapp.classroom.plans import lesson_plans
from webapp.runs import cache, workers

MARK = "Fix 1 mistake to start a class"
GOOD = "# Monday\n\n## One\n"
BAD = "# Monday\n\n## One\n<!-- 2 min /no-such-chapter -->\n"


@pytest.fixture
def author(sign_in):
    return sign_in()


def read_row(author):
    return parse_html(author.get("/teach").text).select_one(".saved-plan")


def can_start(author, url):
    return author.post("/teach", data={"name": url.split("/")[-1]}, headers=JSON).status_code == 200


@pytest.mark.parametrize(
    "text",
    [
        BAD,
        "# No slides\n",
        f"{GOOD}<!-- 2 min steps=nothing /redelivery -->\n",
        # Version 0.5.0 accepted these.
        f"{GOOD}? Why?\n- A\n- B\n - Because\n",
        f"{GOOD}? Why?\n- A\n- B\nNote: Wait\n- [X] C\n",
        f"---\ntitle: T\n---\n{GOOD}\n::: hidden\nThe answer\n:::\n",
    ],
)
def test_refused_plan_is_marked_and_opens_in_the_editor(author, text):
    url = save_new(author, text)

    assert not can_start(author, url)
    assert editor_text(author.get(read_row(author).find("a", string=MARK)["href"])) == text


@pytest.mark.usefixtures("each_database")
def test_mark_follows_each_edit(author):
    url = save_new(author, GOOD)
    marks = [MARK in read_row(author).text]
    for version, text in enumerate([BAD, GOOD], 1):
        author.post(url, data={"plan": text, "version": version})
        marks.append(MARK in read_row(author).text)

    assert marks == [False, True, False]


@pytest.mark.integration
def test_same_text_is_marked_only_where_its_pdf_makes_it_a_mistake(author, sign_in):
    text = "# T\n\n---\n" + "![](lecture.pdf)\n" * 251
    other = sign_in()
    without_pdf = save_new(other, text)
    with_pdf = upload(author, make_pdf("One", "Two")).json["location"]
    author.post(with_pdf, data={"plan": text, "version": 1})

    assert [can_start(other, without_pdf), can_start(author, with_pdf)] == [True, False]
    assert [MARK in read_row(browser).text for browser in (other, author)] == [False, True]


@pytest.mark.parametrize("limit", ["LIST_CHECKS_S", "MAX_QUICK_CHARACTERS"])
def test_slow_check_comes_after_the_page_and_is_not_repeated(author, client, monkeypatch, limit):
    save_new(author, f"{BAD}{secrets.token_hex()}")
    monkeypatch.setattr(plan_checks, limit, 0)
    monkeypatch.delattr(plan_library, "_mark_used")  # Listing a plan mustn't keep `prune` from deleting it.

    row = read_row(author)

    assert (row.b.text, "Not checked yet" in row.text) == ("Monday", True)
    assert client.get(row["hx-get"]).status_code == 403
    assert MARK in author.get(row["hx-get"]).text
    monkeypatch.delattr(lesson_plans, "review")
    assert MARK in read_row(author).text


def test_teach_waits_for_no_worker(author, monkeypatch):
    save_new(author, f"{GOOD}<!-- 2 min /retries?seed=8421 -->\n")
    monkeypatch.setattr(cache, "SMALL_RUN_STEPS", 1)
    monkeypatch.setattr(cache, "STEP_LIMIT", 1)
    monkeypatch.delattr(workers, "run_in_worker")

    assert "Not checked yet" in read_row(author).text


def test_teach_records_no_run_once_its_time_is_up(author, monkeypatch):
    save_new(author, f"{GOOD}<!-- 2 min /retries?seed=8422 -->\n")
    monkeypatch.setattr(cache, "time", SimpleNamespace(monotonic=lambda: math.inf))

    assert "Not checked yet" in read_row(author).text


def test_unchecked_plan_has_its_title_even_below_long_settings(author, monkeypatch):
    style = "  h1 { color: red; }\n" * 100
    save_new(author, f"---\nmarp: true\nstyle: |\n{style}---\n# Tuesday\n\n---\n## {secrets.token_hex()}\n")
    monkeypatch.setattr(plan_checks, "LIST_CHECKS_S", 0)

    row = read_row(author)

    assert (row.b.text, "Not checked yet" in row.text) == ("Tuesday", True)
