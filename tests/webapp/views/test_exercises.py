from itertools import pairwise
from urllib.parse import urlencode

import pytest

from lessons.catalog import contents, exercises

CORRECT_GUARANTEES = {
    "wallet": "at-least-once",
    "wallet_consumer": "message-id",
    "online": "at-most-once",
    "online_consumer": "nothing",
    "reset": "at-least-once",
    "reset_consumer": "single-use",
    "warehouse": "at-least-once",
    "warehouse_consumer": "order-id",
}


def test_index_links_to_every_exercise_in_order(soup):
    links = [link["href"] for link in soup("/practice").select("a")]

    assert [href for href in links if href.startswith("/practice/")] == [
        f"/practice/{exercise.slug}" for exercise in exercises.exercises()
    ]


@pytest.mark.parametrize("exercise", exercises.exercises(), ids=lambda exercise: exercise.slug)
def test_page_has_the_title_and_starter_code(soup, exercise):
    page = soup(f"/practice/{exercise.slug}")

    assert page.h1.get_text(strip=True) == exercise.title
    assert [area.text for area in page.select("textarea")] == ([exercise.code.starter] if exercise.code else [])


def find_link(page, label):
    link = page.select_one(f'.exercise-nav a:-soup-contains("{label}")')
    return link and link["href"]


def test_next_exercise_leads_through_every_exercise_in_order(soup):
    urls = [f"/practice/{exercise.slug}" for exercise in exercises.exercises()]

    assert [find_link(soup(url), "Next exercise") for url in urls] == [*urls[1:], None]


def test_an_exercise_continues_the_lesson_after_the_only_chapter_that_links_to_it(soup):
    for exercise in exercises.exercises():
        url = f"/practice/{exercise.slug}"
        (following,) = [after for chapter, after in pairwise(contents.lesson()) if url in chapter.links]

        assert find_link(soup(url), "Continue the lesson") == following.url


def test_pick_the_guarantee_comes_after_idempotent_consumers(soup):
    assert find_link(soup("/practice/pick-the-guarantee"), "Continue the lesson") == contents.chapter("outbox").url


@pytest.mark.parametrize(("online", "solved"), [("at-most-once", True), ("at-least-once", False), ("none", False)])
def test_exercise_is_solved_only_if_every_answer_is_correct(soup, online, solved):
    page = soup("/practice/pick-the-guarantee?" + urlencode(CORRECT_GUARANTEES | {"online": online}))

    assert ("hidden" not in page.select_one("#solved-badge").attrs) == solved


def test_wrong_answer_stays_selected_and_gets_feedback(soup):
    page = soup("/practice/sms-consumer?crash=once")

    assert "selected" in page.select_one("option[value=once]").attrs
    assert "bad" in page.select_one("#feedback-crash")["class"]


def test_empty_submission_does_not_reveal_the_answer(soup):
    page = soup("/practice/sms-consumer?crash=none")

    assert page.select("#feedback-crash") == []
    assert page.select("#questions [role=alert]")


@pytest.mark.parametrize("accept", ["text/html", "application/json", "text/plain"])
def test_invalid_answer_is_rejected_with_the_allowed_values(client, accept):
    response = client.get("/practice/pick-the-guarantee?wallet=maybe", headers={"Accept": accept})

    assert response.status_code == 400
    assert "at-least-once" in response.text


def test_unknown_exercise_lists_the_valid_ones(client):
    response = client.get("/practice/nope")

    assert response.status_code == 404
    assert "full-jitter" in response.text
