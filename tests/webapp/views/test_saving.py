"""Saves from the browser's outbox, and what a plain form is told when its answer can't be saved."""

import io
import json
from contextlib import contextmanager

import pytest

from lessons import quiz
from lessons.build_it.reviews import APPROVE
from lessons.catalog import contents
from tests.markup import parse_html
from tests.webapp.helpers import cookie_name
from webapp.db import DatabaseUnavailable
from webapp.learners import curriculum

QUESTION = "/redelivery/questions/receipts-without-a-crash"
RIGHT, WRONG = "two-both-workers-run-the-job", "one-the-first-worker-is-still-alive"
REVIEW = "/build?review=1"
SAVES = [
    ("/progress/place/redelivery", {"place": "/redelivery?step=2"}),
    ("/progress/read/redelivery", {}),
    ("/progress/solved/build-1", {}),
    (QUESTION, {"answer": RIGHT}),
    (REVIEW, {"answer": APPROVE}),
    ("/quiz/1/1", {"answer": "a"}),
]


@pytest.fixture
def lock(app, monkeypatch):
    """In `with lock():`, the database can be read but not written."""
    database = app.extensions["database"]
    database.public_id()
    transaction = database._transaction

    def read_only(write):
        if write:
            raise DatabaseUnavailable("database is locked")
        return transaction(write)

    @contextmanager
    def lock():
        with monkeypatch.context() as patch:
            patch.setattr(database, "_transaction", read_only)
            yield

    return lock


def select(response, selector):
    return parse_html(response.text).select_one(selector)


def owner_of(client, path="/quiz"):
    return select(client.get(path), "meta[name=save-owner]")["content"]


def send(client, owner, url, form=None, made_at_ms=1_000):
    headers = {"Accept": "application/json", "Save-Owner": owner, "Save-Made-At": str(made_at_ms)}
    return client.post(url, data=form, headers=headers)


def exported(client):
    return client.get("/progress/export.json").json


def submit(client, form):
    fields = {field["name"]: field["value"] for field in form.select("input")}
    return client.post(form["action"], data=fields, follow_redirects=True)


@pytest.mark.parametrize(("url", "form"), SAVES)
def test_a_save_is_confirmed_only_once_it_is_stored_and_a_repeat_changes_nothing(client, lock, url, form):
    client.post("/quiz")
    owner, before = owner_of(client), exported(client)

    with lock():
        assert send(client, owner, url, form).json["saved"] is False
    assert send(client, owner, url, form).json == {"saved": True, "owner": owner}
    after = exported(client)
    assert send(client, owner, url, form).json["saved"] is True

    assert before != after == exported(client)


@pytest.mark.parametrize(("url", "form"), SAVES)
def test_a_save_is_never_stored_for_another_learner_or_database(app, client, url, form):
    other = app.test_client()
    for browser in (client, other):
        browser.post("/quiz")
    before = exported(client)

    assert send(client, owner_of(other), url, form).status_code == 410
    assert send(client, "00000000.", url, form).json["other_database"] is True
    assert exported(client) == before


def test_a_save_does_not_bring_back_a_deleted_learner_but_a_new_page_can_start_again(client):
    client.post("/quiz")
    owner, cookie = owner_of(client), client.get_cookie(cookie_name(client, "learner"))
    client.post("/progress/delete")

    assert send(client, owner, *SAVES[0]).status_code == 410
    client.set_cookie(cookie.key, cookie.value)  # The request was already on its way, or the learner was pruned.
    assert send(client, owner, *SAVES[0]).status_code == 410
    confirmed = send(client, owner_of(client, "/testing"), *SAVES[0]).json["owner"]

    assert owner != confirmed == owner_of(client)
    assert client.get_cookie(cookie.key).value not in confirmed


def test_a_late_place_keeps_its_goal_but_does_not_replace_a_newer_place(client):
    goal = "/redelivery?scene=break-this-worker&crash=before-ack&step=last"
    send(client, ".", "/progress/place/outbox", {"place": "/outbox"}, made_at_ms=2_000)

    send(client, owner_of(client), "/progress/place/redelivery", {"place": goal}, made_at_ms=1_000)

    assert (exported(client)["place"], len(exported(client)["goals"])) == ("/outbox", 1)
    assert send(client, ".", *SAVES[0], made_at_ms="soon").json["problems"][0]["field"] == "Save-Made-At"


def test_feedback_for_a_waiting_answer_saves_nothing_and_shows_the_first_answer(client):
    def feedback(form):
        return select(client.post(QUESTION, data=form, headers={"HX-Request": "true"}), ".verdict").text

    assert "Not quite" in feedback({"answer": RIGHT, "waiting": WRONG})
    assert "wasn't saved" not in client.post(REVIEW, data={"answer": APPROVE, "waiting": APPROVE}).text
    assert client.get_cookie(cookie_name(client, "learner")) is None
    client.post(QUESTION, data={"answer": RIGHT})
    assert "Correct" in feedback({"answer": WRONG, "waiting": WRONG})


@pytest.mark.parametrize(("url", "answer"), [(QUESTION, RIGHT), (REVIEW, APPROVE)])
def test_a_plain_form_says_that_its_answer_was_not_saved_and_offers_to_try_again(client, lock, url, answer):
    with lock():
        notice = select(client.post(url, data={"answer": answer}, follow_redirects=True), "form.notice")

    assert "wasn't saved" in notice.text
    assert "wasn't saved" not in submit(client, notice).text
    assert [saved["answer"] for saved in exported(client)["predictions"]] == [answer]


@pytest.mark.parametrize("starts_locked", [False, True])
def test_a_quiz_answer_that_was_not_saved_is_saved_with_the_next_or_by_a_button(client, lock, starts_locked):
    if not starts_locked:
        client.post("/quiz")
    with lock():
        url = client.post("/quiz").location if starts_locked else "/quiz/1/1"
        page = client.post(url, data={"answer": "a"}, follow_redirects=True)
    assert "wasn't saved" in select(page, "#save-attempt").text

    second = client.post(select(page, "[data-testid=continue]")["href"], data={"answer": "b"})
    submit(client, select(page, "#save-attempt"))
    client.post(url, data={"answer": "b"})  # Back in one browser gives no second try.

    assert second.location == "/quiz/1/2#feedback"
    (attempt,) = exported(client)["quiz"]
    assert [question["answer"] for question in attempt["questions"]] == ["a", "b", None, None, None]


def test_an_unsaved_attempt_can_be_saved_by_a_server_with_another_signing_key(client, lock, make_app):
    with lock():
        form = select(client.post("/quiz", follow_redirects=True), "#save-attempt")
    restarted = make_app().test_client()
    fields = {"attempt": form.input["value"], "answer": "a"}

    assert send(restarted, ".", f"{form['action']}/1", fields).json["saved"] is True
    assert exported(restarted)["quiz"][0]["questions"][0]["answer"] == "a"
    assert send(restarted, ".", form["action"], {"attempt": "[]"}).json["problems"][0]["field"] == "attempt.questions"


@pytest.mark.parametrize("code", ["deleted", "kept"])
def test_a_deletion_that_fails_says_whether_the_code_is_already_gone(client, lock, code):
    client.post(QUESTION, data={"answer": RIGHT})
    with lock():
        text = select(client.post("/progress/delete", data={"code": code}), "main").text

    assert "your progress was not deleted" in text
    assert ("Only the code in this browser was" in text) == (code == "deleted")


def import_into(client, data):
    file = (io.BytesIO(json.dumps(data).encode()), "progress.json")
    return " ".join(
        select(client.post("/progress/import", data={"file": file}, follow_redirects=True), "main").text.split()
    )


def test_an_import_keeps_this_browsers_answer_and_says_what_it_left_out(app, client):
    other = app.test_client()
    other.post(QUESTION, data={"answer": WRONG})
    file = exported(other) | {"code": [{"name": "build-it/checkout.py", "text": "x = 1", "earlier": []}]}
    file["predictions"][0]["at"] = "2020-01-01T00:00:00Z"
    client.post(QUESTION, data={"answer": RIGHT})

    text = import_into(client, file)

    assert "1 answer in the file differed" in text
    assert "The file's code was left out" in text
    assert exported(client)["predictions"][0]["answer"] == RIGHT


def test_a_pass_from_another_browser_survives_the_import_of_a_shared_attempt(app, client):
    client.post("/quiz")
    file = exported(client)
    for question in file["quiz"][0]["questions"]:
        question |= {"answer": "theirs", "right": True, "answered_at": "2026-01-01T00:00:00Z"}
    for number, form in ((4, {"answer": "no idea"}), (5, {"outcome": "skipped"})):
        client.post(f"/quiz/1/{number}", data=form)

    text = import_into(client, file)

    assert f"5 of {quiz.QUESTIONS_PER_ATTEMPT}, passed" in text
    assert len(exported(client)["quiz"]) == 2


def test_the_progress_page_lists_every_goal_and_prediction_that_it_counts_and_names_the_time_zone(client):
    at = "2026-01-01T23:30:00Z"
    file = exported(client) | {
        "chapters": [{"name": "retries", "at": at}],
        "goals": [{"name": name, "at": at} for name in curriculum.goal_titles()],
    }
    assert "2026-01-01 UTC" in import_into(client, file)

    page = client.get("/progress")
    assert len(select(page, "[aria-labelledby=h-goals]").select(".is-done")) == len(curriculum.goal_titles())
    assert contents.chapter("recap").title in select(page, "[aria-labelledby=h-predictions]").text


def test_a_goal_counts_from_the_step_at_which_the_badge_shows_the_final_outcome(client):
    run = contents.scenario("redelivery").play(crash="before-ack")
    decided = next(step for step in range(1, run.last) if run.outcome(step).label == run.outcome().label)

    for step, is_reached in ((decided - 1, False), (decided, True)):
        place = f"/redelivery?scene=break-this-worker&crash=before-ack&step={step}"
        assert ("Goal reached" in client.get(place).text) == is_reached
        client.post("/progress/place/redelivery", data={"place": place})
        assert bool(exported(client)["goals"]) == is_reached
