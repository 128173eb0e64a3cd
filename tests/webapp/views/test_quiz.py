import pytest
from pygments.lexer import Lexer

from lessons import quiz
from tests.markup import parse_html
from webapp.db import DatabaseUnavailable
from webapp.learners import identity


def saved_attempts(client):
    return client.get("/progress/export.json").json["quiz"]


def start(client):
    """Start an attempt and return its questions: three to choose, one to predict and one to write."""
    client.post("/quiz")
    return [quiz.build_question(entry["name"], entry["seed"]) for entry in saved_attempts(client)[-1]["questions"]]


def form_for(question, correct):
    if question.kind == "choose":
        return {"answer": next(option.key for option in question.options if option.correct == correct)}
    if question.kind == "predict":
        return {"answer": question.output if correct else "no idea"}
    return {"answer": question.starter, "outcome": "passed" if correct else "skipped"}


def select(response, selector):
    return parse_html(response.text).select(selector)


@pytest.mark.parametrize(("score", "passed"), [(3, False), (4, True)])
def test_four_correct_answers_pass(client, score, passed):
    for number, question in enumerate(start(client), start=1):
        assert client.get(f"/quiz/1/{number}").status_code == 200
        page = client.post(f"/quiz/1/{number}", data=form_for(question, number <= score), follow_redirects=True)
        assert bool(select(page, "#feedback.correct")) == (number <= score)

    assert f"{score} of 5" in select(client.get("/quiz/1"), "[data-testid=score]")[0].text
    assert bool(select(client.get("/quiz"), ".quiz-attempts .good")) == passed


def test_feedback_and_evidence_appear_only_after_answering(client):
    question = start(client)[0]
    wrong = next(option for option in question.options if not option.correct)
    assert select(client.get("/quiz/1/1"), "#feedback, .quiz-options .correct") == []

    page = client.post("/quiz/1/1", data={"answer": wrong.key}, follow_redirects=True)

    assert wrong.feedback in select(page, "#feedback")[0].text
    assert [link["href"] for link in select(page, "#feedback a")] == [question.evidence]


def test_first_answer_counts(client):
    question = start(client)[0]

    client.post("/quiz/1/1", data=form_for(question, False))
    client.post("/quiz/1/1", data=form_for(question, True))

    assert saved_attempts(client)[0]["questions"][0]["right"] is False


def test_starting_again_resumes_the_unfinished_attempt(client):
    client.post("/quiz/1/1", data=form_for(start(client)[0], True))

    assert client.post("/quiz").location == "/quiz/1/2"


def test_next_attempt_has_different_questions(client):
    first = start(client)
    for number, question in enumerate(first, start=1):
        client.post(f"/quiz/1/{number}", data=form_for(question, True))

    assert {question.name for question in first}.isdisjoint(question.name for question in start(client))


@pytest.mark.parametrize(
    ("number", "form", "field"),
    [
        (1, {"answer": "z"}, "answer"),
        (4, {"answer": " "}, "answer"),
        (4, {"answer": "x" * (quiz.MAX_ANSWER_LENGTH + 1)}, "answer"),
        (5, {"answer": "pass"}, "outcome"),
    ],
)
def test_invalid_answer_is_rejected_and_does_not_count(client, number, form, field):
    start(client)

    response = client.post(f"/quiz/1/{number}", data=form, headers={"Accept": "text/html"})

    assert response.status_code == 400
    assert field in select(response, ".problems")[0].text
    assert saved_attempts(client)[0]["questions"][number - 1]["right"] is None


@pytest.mark.parametrize("number", [4, 5])
def test_answers_are_escaped(client, number):
    start(client)
    form = {"answer": "<img id=injected>", "outcome": "skipped"}

    page = client.post(f"/quiz/1/{number}", data=form, follow_redirects=True)

    assert "injected" in page.text
    assert select(page, "#injected") == []


@pytest.mark.parametrize(("number", "outcome"), [(4, ""), (5, "passed"), (5, "skipped")])
def test_server_never_highlights_a_learners_answer(client, monkeypatch, number, outcome):
    lexed = []
    get_tokens = Lexer.get_tokens

    def record(lexer, text):
        lexed.append(text)
        return get_tokens(lexer, text)

    monkeypatch.setattr(Lexer, "get_tokens", record)
    start(client)
    form = {"answer": "def from_a_learner(): pass", "outcome": outcome}

    page = client.post(f"/quiz/1/{number}", data=form, follow_redirects=True)
    client.get("/quiz/1")

    assert "from_a_learner" in page.text
    assert lexed, "the question's own code is highlighted"
    assert not any("from_a_learner" in text for text in lexed)


@pytest.mark.parametrize(("lines", "spans"), [(3, 3), (2_000, 201)])
def test_learners_code_is_shown_whole_in_a_limited_number_of_spans(client, lines, spans):
    start(client)
    answer = "    pass\n" * lines

    page = client.post("/quiz/1/5", data={"answer": answer, "outcome": "skipped"}, follow_redirects=True)

    (listing,) = select(page, "[aria-label='Your code']")
    assert listing.text == answer
    assert len(listing.select(".line")) == spans


def test_unknown_and_other_learners_attempts_are_not_found(app, client):
    start(client)

    assert [client.get(url).status_code for url in ("/quiz/2", "/quiz/1/0", "/quiz/1/6", "/quiz/a.b/1")] == [404] * 4
    assert app.test_client().get("/quiz/1/1").status_code == 404


def test_quiz_works_without_the_database(client, monkeypatch):
    def fail(*args):
        raise DatabaseUnavailable("down")

    monkeypatch.setattr(identity, "read", fail)
    monkeypatch.setattr(identity, "write", fail)
    assert select(client.get("/quiz"), ".quiz-notice")

    url = client.post("/quiz").location
    for _ in range(quiz.QUESTIONS_PER_ATTEMPT):
        page = client.post(url, data={"answer": "a", "outcome": "passed"}, follow_redirects=True)
        url = select(page, "[data-testid=continue]")[0]["href"]

    assert len(select(client.get(url), ".quiz-review :is(.good, .bad)")) == 5
    assert client.get(url.replace("/quiz/", "/quiz/x")).status_code == 404


def test_attempt_with_a_removed_question_is_readable_but_not_resumed(client, monkeypatch):
    removed = start(client)[0]
    monkeypatch.delitem(quiz.questions(), removed.name)

    assert [client.get(url).status_code for url in ("/quiz/1", "/quiz/1/1")] == [200, 200]
    assert client.post("/quiz/1/1", data={"answer": "a"}).status_code == 400
    assert client.post("/quiz").location == "/quiz/2/1"
