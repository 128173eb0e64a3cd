"""Saving, showing, exporting, importing and deleting progress over HTTP."""

import copy
import json
from contextlib import closing
from dataclasses import replace

import pytest

from lessons.quiz import MAX_ANSWER_LENGTH, QUESTIONS_PER_ATTEMPT
from tests.markup import parse_html
from tests.webapp.helpers import cookie_name
from webapp import create_app
from webapp.cli.maintenance import DEFAULT_PRUNE_DAYS
from webapp.db.connect import open_database
from webapp.learners import curriculum, identity
from webapp.learners.export import MAX_FILE_BYTES
from webapp.learners.models import AttemptQuestion
from webapp.learners.repository import MAX_ATTEMPTS, create_learner
from webapp.views import progress

JSON = {"Accept": "application/json"}
AT = "2026-01-01T00:00:00Z"
FIRST, SECOND, *_ = curriculum.chapter_titles()
EXERCISE, *_ = curriculum.exercise_titles()
GOAL, *_ = curriculum.goal_titles()
PREDICTION, *_ = curriculum.predictions()
WRONG_ANSWER = next(option.key for option in curriculum.predictions()[PREDICTION].options if not option.correct)
ANSWERED = {"name": "some-question", "seed": 7, "objective": 2, "answer": "a", "right": False, "answered_at": AT}
FILE = {
    "format": "queue-lab-progress",
    "version": 1,
    "place": f"/{SECOND}?step=2",
    "chapters": [{"name": FIRST, "at": AT}],
    "exercises": [{"name": EXERCISE, "at": AT}],
    "goals": [{"name": GOAL, "at": AT}],
    "predictions": [{"name": PREDICTION, "answer": WRONG_ANSWER, "right": False, "at": AT}],
    "quiz": [{"started_at": AT, "questions": [dict(ANSWERED) for _ in range(QUESTIONS_PER_ATTEMPT)]}],
}


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    return create_app({"TESTING": True, "DATABASE": tmp_path_factory.mktemp("data")})


@pytest.fixture(autouse=True)
def database(app, tmp_path):
    with closing(open_database(tmp_path)) as app.extensions["database"]:
        yield app.extensions["database"]


def exported(client):
    return client.get("/progress/export.json").json


def upload(client, data, headers=JSON):
    # The body is built by hand because the test client leaks a temporary file for large uploads.
    text = data if isinstance(data, str) else json.dumps(data)
    body = f'--b\r\nContent-Disposition: form-data; name="file"; filename="p.json"\r\n\r\n{text}\r\n--b--\r\n'
    return client.post("/progress/import", data=body, content_type="multipart/form-data; boundary=b", headers=headers)


def file_with(path, value):
    data = target = copy.deepcopy(FILE)
    for key in path[:-1]:
        target = target[key]
    target[path[-1]] = value
    return data


def test_browsing_sets_no_cookie(client):
    for url in ("/", f"/{FIRST}", "/progress", "/progress/export.json"):
        assert "Set-Cookie" not in client.get(url).headers


def test_marking_a_chapter_as_read_works_without_javascript(client):
    response = client.post(f"/progress/read/{FIRST}")

    assert (response.status_code, response.location) == (303, f"/{SECOND}")
    assert [chapter["name"] for chapter in exported(client)["chapters"]] == [FIRST]


def test_the_saved_place_is_offered_without_tracking_parameters(client):
    response = client.post(
        f"/progress/place/{FIRST}", data={"place": f"/{FIRST}?utm_source=x&step=2&ref=x"}, headers=JSON
    )

    assert response.json == {"saved": True}
    assert exported(client)["chapters"] == []
    assert f'href="/{FIRST}?step=2"' in client.get("/progress").text
    assert f'href="/{FIRST}?step=2"' in client.get("/").text


@pytest.mark.parametrize("place", ["//evil.example", "javascript:x", f"/{SECOND}", f"/{FIRST}?" + "x" * 4001])
def test_a_place_outside_the_chapter_is_rejected(client, place):
    response = client.post(f"/progress/place/{FIRST}", data={"place": place}, headers=JSON)

    assert (response.status_code, exported(client)["place"]) == (400, None)


@pytest.mark.parametrize("kind", ["place", "read", "solved"])
def test_an_unknown_chapter_or_exercise_is_not_found(client, kind):
    assert client.post(f"/progress/{kind}/unknown").status_code == 404


@pytest.mark.parametrize(
    ("form", "is_reached"),
    [
        ({"place": "/job-queue/by-hand?ops=enqueue+claim.A+wait.30s+claim.B&scene=break-the-basic-queue"}, True),
        ({"place": "/job-queue/crash?step=last"}, False),
        ({"place": "/job-queue/by-hand?ops=enqueue"}, False),
        ({"place": "/job-queue/by-hand?ops=nonsense"}, False),
    ],
)
def test_the_server_decides_which_goals_a_place_reaches(client, form, is_reached):
    assert client.post("/progress/place/job-queue", data=form).status_code == 303
    assert ("delivered-twice" in [goal["name"] for goal in exported(client)["goals"]]) == is_reached


def test_a_place_can_be_saved_without_its_goals(client):
    place = "/job-queue/add-workers?workers=7&step=last"

    assert client.post("/progress/place/job-queue", data={"place": place, "goals": "skip"}).status_code == 303
    assert (exported(client)["place"], exported(client)["goals"]) == (place, [])
    assert client.post("/progress/place/job-queue", data={"place": place, "goals": "all"}).status_code == 400


def test_the_cookie_is_protected_and_a_token_chosen_by_the_client_is_not_adopted(client):
    client.set_cookie(cookie_name(client, "learner"), "chosen-by-an-attacker")

    client.post(f"/progress/solved/{EXERCISE}", base_url="https://localhost")

    cookie = client.get_cookie(cookie_name(client, "learner"))
    assert cookie.value != "chosen-by-an-attacker"
    assert (cookie.http_only, cookie.secure, cookie.same_site) == (True, True, "Lax")
    assert cookie.max_age == DEFAULT_PRUNE_DAYS * 24 * 3600  # Without the cookie, nobody can reach the progress.


def test_pages_that_show_progress_are_not_cached(client):
    client.post(f"/progress/solved/{EXERCISE}")

    for url in ("/", "/progress", "/progress/export.json"):
        assert client.get(url).cache_control.no_store


def test_another_site_cannot_delete_progress(client):
    upload(client, FILE)

    assert client.post("/progress/delete", headers={"Origin": "https://evil.example"}).status_code == 403
    assert exported(client) == FILE


def test_an_import_is_shown_and_exported_unchanged_even_when_repeated(client):
    assert [upload(client, FILE).status_code for _ in range(2)] == [303, 303]

    assert exported(client) == FILE
    assert f'href="/practice/{EXERCISE}"' in client.get("/progress").text


def test_an_import_skips_the_names_that_the_lesson_lacks_and_says_how_many(client):
    unknown = {"name": "unknown", "answer": "a", "at": AT}
    file = FILE | {kind: [unknown, *FILE[kind]] for kind in ("chapters", "exercises", "goals", "predictions")}

    response = upload(client, file)

    assert "4 entries were skipped" in client.get(response.location).text
    assert exported(client) == FILE
    assert "skipped" not in client.get(upload(client, FILE).location).text
    assert client.get("/progress?imported=1&skipped=many").status_code == 400


def test_an_import_cannot_claim_that_a_prediction_was_right(client):
    upload(client, file_with(["predictions", 0, "right"], True))

    assert exported(client)["predictions"] == FILE["predictions"]


@pytest.mark.integration
def test_the_largest_possible_export_can_be_imported(client, app, database):
    question = AttemptQuestion("f" * 80, 2**53, 100, "₦" * MAX_ANSWER_LENGTH, False, AT)
    with database.transaction(write=True) as connection:
        learner = create_learner(connection)
        learner.mark_chapter_read("no-longer-in-the-lesson")
        for number in range(MAX_ATTEMPTS):
            learner.add_attempt((replace(question, seed=2**53 - number),) * QUESTIONS_PER_ATTEMPT, AT)
    client.set_cookie(cookie_name(client, "learner"), learner.token)

    assert upload(app.test_client(), client.get("/progress/export.json").text).status_code == 303
    assert upload(client, FILE).json["problems"][0]["field"] == "quiz"  # One attempt too many.


@pytest.mark.parametrize(
    ("data", "field"),
    [
        ("not JSON", "file"),
        pytest.param("[" * 100_000, "file", id="deeply nested"),
        (file_with(["format"], "other"), "file"),
        (file_with(["version"], True), "version"),
        (file_with(["place"], "//evil.example"), "place"),
        (file_with(["chapters"], [1]), "chapters"),
        (file_with(["goals", 0, "name"], []), "goals[0].name"),
        (file_with(["exercises", 0, "at"], "2026-02-30T00:00:00Z"), "exercises[0].at"),
        (file_with(["predictions", 0, "answer"], 7), "predictions[0].answer"),
        (file_with(["quiz", 0, "questions"], []), "quiz[0].questions"),
        (file_with(["quiz", 0, "questions", 1, "seed"], 2**64), "quiz[0].questions[1].seed"),
        (file_with(["quiz", 0, "questions", 1, "answer"], "\ud800"), "quiz[0].questions[1].answer"),
    ],
)
def test_an_invalid_file_is_rejected_with_the_name_of_the_field(client, data, field):
    response = upload(client, data)

    assert (response.status_code, response.json["problems"][0]["field"]) == (400, field)
    assert client.get_cookie(cookie_name(client, "learner")) is None


@pytest.mark.parametrize("extra_bytes", [1, 100_000])
def test_an_oversized_file_is_rejected_on_the_progress_page(client, extra_bytes):
    response = upload(client, " " * (MAX_FILE_BYTES + extra_bytes), headers={})

    assert response.status_code == 413
    assert 'aria-invalid="true"' in response.text


def test_deleting_removes_the_progress_and_the_cookie(client):
    upload(client, FILE)
    token = client.get_cookie(cookie_name(client, "learner")).value
    assert client.get("/progress/delete").status_code == 200
    assert exported(client) == FILE

    response = client.post("/progress/delete", follow_redirects=True)

    assert "code that you wrote is still in this browser" in response.text  # No script has said otherwise.
    assert client.get_cookie(cookie_name(client, "learner")) is None
    client.set_cookie(cookie_name(client, "learner"), token)
    assert exported(client)["chapters"] == []


def test_without_the_database_lessons_work_and_writes_report_failure(client, database):
    client.post(f"/progress/read/{FIRST}")
    database.close()
    database.path.write_bytes(b"not a database " * 500)

    assert {client.get(url).status_code for url in ("/", f"/{SECOND}", "/progress", "/quiz")} == {200}
    assert {client.post(url).status_code for url in (f"/progress/read/{SECOND}", "/progress/delete")} == {503}
    assert client.get("/progress/export.json").status_code == 503
    assert client.get_cookie(cookie_name(client, "learner")) is not None


def test_the_limit_on_new_learners_spares_known_learners_and_other_networks(client, app, monkeypatch):
    monkeypatch.setattr(identity, "NEW_LEARNERS", replace(identity.NEW_LEARNERS, per_client=1))
    url = f"/progress/read/{FIRST}"
    client.post(url)

    refused = app.test_client().post(url)

    assert (refused.status_code, "Retry-After" in refused.headers) == (429, True)
    assert client.post(url).status_code == 303
    assert app.test_client().post(url, environ_base={"REMOTE_ADDR": "192.0.2.1"}).status_code == 303


@pytest.mark.parametrize(("limit", "allowance"), [("IMPORTS_PER_LEARNER", 2), ("IMPORTED_BYTES", 20_000)])
def test_imports_are_rate_limited(client, monkeypatch, limit, allowance):
    monkeypatch.setattr(progress, limit, replace(getattr(progress, limit), per_client=allowance))
    client.post(f"/progress/read/{FIRST}")

    assert [upload(client, FILE).status_code for _ in range(3)] == [303, 303, 429]


def test_saved_progress_that_names_an_unknown_exercise_still_loads(client):
    upload(client, FILE)
    with client:
        client.get("/progress")
        identity.write(lambda learner: learner.mark_exercise_solved("unknown"))

    assert [client.get(path).status_code for path in ("/", "/progress", "/practice", "/finish")] == [200] * 4
    assert exported(client)["exercises"] == FILE["exercises"]


@pytest.mark.parametrize(
    ("saved", "offered"),
    [
        ("/job-queue/by-hand?ops=enqueue&tab=code", "/job-queue/by-hand?ops=enqueue&amp;tab=code"),
        ("/job-queue/by-hand?ops=enqueue&goal=lease-renewed", "/job-queue/by-hand"),
        ("/retries/crowd?step=2", "/retries/crowd?step=2"),
        ("/retries/crowd?removed=1", "/retries/crowd"),
        ("/idempotent-consumer?step=pending-credit", "/idempotent-consumer"),
        ("/idempotent-consumer?step=99", "/idempotent-consumer"),
        ("/idempotent-consumer/six-holes?step=2", "/idempotent-consumer"),
        ("/quiz", "/quiz"),
    ],
)
def test_continue_leads_to_what_is_left_of_the_saved_place(client, saved, offered):
    upload(client, file_with(["place"], saved))

    assert f'href="{offered}">Continue' in client.get("/").text


def test_a_file_with_an_answer_that_is_no_longer_an_option_is_imported_without_it(client):
    upload(client, file_with(["predictions", 0, "answer"], "reworded-since"))

    assert (exported(client)["predictions"], exported(client)["goals"]) == ([], FILE["goals"])


def test_a_new_answer_replaces_one_that_is_no_longer_an_option(client):
    slug, name = PREDICTION.split("/")
    with client:
        client.post(f"/progress/read/{FIRST}")
        client.get("/progress")
        identity.write(lambda learner: learner.save_prediction(PREDICTION, "reworded-since", True, AT))

    client.post(f"/{slug}/questions/{name}", data={"answer": WRONG_ANSWER})

    assert [saved["answer"] for saved in exported(client)["predictions"]] == [WRONG_ANSWER]


def test_every_goal_is_named_and_links_to_its_scene_whether_or_not_it_was_reached(client):
    upload(client, FILE)

    rows = parse_html(client.get("/progress").text).select("[aria-labelledby=h-goals] li")

    assert [row.a.text for row in rows] == list(curriculum.goal_titles().values())
    assert [row.span.text for row in rows] == ["Reached:"] + ["Not reached:"] * (len(rows) - 1)
    links = {row.a.text: row.a["href"] for row in rows}
    assert links["Finish a job whose worker crashed."] == "/job-queue#drive-the-queue"
