"""A learner's work survives failed requests, a locked database, other tabs, reloads and imports."""

import json
import random
import sqlite3
from collections import Counter
from contextlib import closing, contextmanager, nullcontext
from pathlib import Path

import pytest
from browser_helpers import Server, Stage, write_code
from playwright.sync_api import expect
from saving_helpers import (
    delete_progress,
    export_file,
    import_file,
    open_tab,
    saved,
    use_working_start,
    wait_until_saved,
)

from lessons.build_it.reviews import APPROVE, REVIEWS
from webapp.learners import curriculum

PREDICTION = "redelivery/receipts-without-a-crash"
QUESTION_PAGE = "/redelivery/short-lease"
DROP_KEEPALIVE = """() => {
  const send = fetch;
  window.fetch = (url, options) => (options?.keepalive ? Promise.reject(new TypeError()) : send(url, options));
}"""


@contextmanager
def locked(server):
    with closing(sqlite3.connect(Path(server.data.name, "queue-lab.sqlite3"))) as connection:
        connection.execute("BEGIN IMMEDIATE")
        yield


def reach_goal(page):
    page.goto("/redelivery?scene=break-this-worker&pace=20")
    page.locator(Stage.CRASH_POINT).click()
    expect(page.locator(Stage.GOAL_REACHED)).to_be_visible()


def answers(progress):
    return {entry["name"]: entry["answer"] for entry in progress["predictions"]}


def predict(page, index=0):
    option = page.locator(f"#question-{PREDICTION.partition('/')[2]} button").nth(index)
    key = option.get_attribute("value")
    option.click()
    return key


def test_a_goal_waits_with_a_notice_and_is_sent_from_another_page(visit, violations):
    page, network = visit()
    network.go_down()
    reach_goal(page)
    expect(page.locator("#save-waiting")).to_be_visible()
    page.goto("/outbox")
    page.goto("/progress")
    expect(page.locator("#save-waiting")).to_be_visible()
    assert violations(page) == []

    network.recover()

    expect(page.get_by_text("1 goal reached")).to_be_visible()
    expect(page.locator("#save-waiting")).to_be_hidden()
    assert saved(page)["place"].startswith("/outbox")


def test_answers_given_while_the_database_is_locked_are_saved_later(visit, server):
    page, _ = visit("/quiz")
    page.get_by_role("button", name="Start the quiz").click()
    page.wait_for_url("**/quiz/1/1")
    with locked(server):
        page.get_by_role("radio").last.check()
        page.get_by_role("button", name="Check answer").click()
        page.reload()
        expect(page.get_by_role("radio").last).to_be_checked()
        expect(page.get_by_role("button", name="Check answer")).to_be_disabled()
        tab = open_tab(page, QUESTION_PAGE)
        key = predict(tab)
        expect(tab.locator(Stage.QUESTION_FEEDBACK)).to_be_attached()
        tab.goto("/build?review=1")
        tab.get_by_role("button", name="Approve").click()
        expect(tab.locator("#answer")).to_be_visible()
        expect(tab.locator("#save-waiting")).to_be_visible()

    expect(page.get_by_test_id("feedback")).to_be_visible()
    assert answers(saved(tab)) == {PREDICTION: key, REVIEWS[0].question_name: APPROVE}


def test_a_quiz_that_was_started_without_the_database_is_saved_when_it_returns(visit, server):
    page, _ = visit("/quiz")
    wait_until_saved(page)
    with locked(server):
        page.get_by_role("button", name="Start the quiz").click()
        page.get_by_role("radio").first.check()
        page.get_by_role("button", name="Check answer").click()
        expect(page.get_by_test_id("feedback")).to_be_visible()
        page.goto("/glossary")

    (attempt,) = saved(page)["quiz"]
    assert attempt["questions"][0]["answer"] == "a"


def test_the_first_answer_counts_while_it_waits(visit):
    page, network = visit()
    network.go_down()
    page.goto(QUESTION_PAGE)
    first = predict(page, 0)
    expect(page.locator(Stage.QUESTION_FEEDBACK)).to_be_attached()
    feedback = page.locator(Stage.QUESTION_FEEDBACK).text_content()

    page.goto(QUESTION_PAGE)
    expect(page.locator(Stage.QUESTION_FEEDBACK)).to_have_text(feedback)
    network.recover()

    assert answers(saved(page)) == {PREDICTION: first}


def test_a_new_learners_tabs_do_not_race_for_the_cookie(visit):
    page, network = visit()
    network.fate = lambda: "held"
    page.goto("/outbox")
    tab = open_tab(page, QUESTION_PAGE)
    key = predict(tab)
    expect(tab.locator(Stage.QUESTION_FEEDBACK)).to_be_attached()

    network.recover()
    (first_save,) = network.held
    first_save.continue_()

    assert answers(saved(tab)) == {PREDICTION: key}


def test_a_refused_save_is_reported_and_blocks_no_other(visit):
    page, network = visit()
    network.go_down()
    page.goto(QUESTION_PAGE)
    key = predict(page)
    page.route("**/progress/place/*", lambda route: route.continue_(post_data="place=/elsewhere"))

    network.recover()

    assert answers(saved(page)) == {PREDICTION: key}
    expect(page.locator("#save-refused")).to_contain_text("a URL in this chapter")
    page.get_by_role("button", name="Dismiss").click()
    expect(page.locator("#save-refused")).to_be_hidden()


def test_a_waiting_save_is_not_sent_as_another_learner(visit):
    page, network = visit(QUESTION_PAGE)
    wait_until_saved(page)
    assert page.context.cookies()  # A save from before the browser had a learner belongs to its first one.
    network.go_down()
    predict(page)
    # No route sees a closing page's save, and a late answer to it would bring the first learner's cookie back.
    page.evaluate(DROP_KEEPALIVE)
    page.goto("/glossary")
    page.context.clear_cookies()
    page.request.post("/progress/read/outbox")

    network.recover()

    assert answers(saved(page)) == {}
    expect(page.locator("#save-refused")).to_be_visible()


def test_a_save_waits_for_its_own_database_under_a_path_prefix(visit, tmp_path):
    with Server("--prefix", "/lab") as server:
        root = f"{server.url}/lab"
        page, network = visit(f"{root}/glossary")
        # The first save creates the database. Until then, there is none for a save to belong to.
        with page.expect_response(lambda response: "/progress/place/" in response.url and response.ok):
            page.goto(root + QUESTION_PAGE)
        wait_until_saved(page)
        network.go_down()
        key = predict(page)
        expect(page.locator("#save-waiting")).to_be_visible()

        def restart(*options):
            page.goto("about:blank")
            server.kill()
            server.options = ("--prefix", "/lab", *options)
            server.start()
            network.recover()

        restart("--database", str(tmp_path))
        with page.expect_response(lambda response: "/progress/place/outbox" in response.url and response.ok):
            page.goto(f"{root}/outbox")
        assert answers(page.request.get(f"{root}/progress/export.json").json()) == {}

        restart()
        with page.expect_response(lambda response: "/questions/" in response.url and response.ok):
            page.goto(f"{root}/glossary")
        assert answers(page.request.get(f"{root}/progress/export.json").json()) == {PREDICTION: key}


def test_without_storage_a_save_waits_in_the_page_which_says_so(visit):
    page, network = visit()
    page.context.add_init_script("Storage.prototype.setItem = () => { throw new Error('full'); }")
    network.go_down()
    reach_goal(page)
    expect(page.locator("#save-waiting")).to_contain_text("Keep this page open")

    network.recover()

    expect(page.locator("#save-waiting")).to_be_hidden()
    assert len(saved(page)["goals"]) == 1


def test_deleting_progress_deletes_what_waits_and_other_tabs_do_not_bring_it_back(visit):
    page, network = visit()
    network.go_down()
    chapter, editor = open_tab(page, "/glossary"), open_tab(page, "/build?round=1")
    reach_goal(chapter)
    expect(chapter.locator("#save-waiting")).to_be_visible()
    write_code(editor, "mine = 1")

    delete_progress(page)
    expect(chapter.locator("#save-waiting")).to_be_hidden()
    network.recover()
    chapter.goto("/glossary")

    expect(editor.locator(".cm-content")).not_to_contain_text("mine = 1")
    assert saved(page)["goals"] == []
    assert page.context.cookies() == []


def test_a_tab_that_slept_through_a_deletion_leaves_later_work_alone(visit):
    page, network = visit()
    sleeper = open_tab(page, "/practice/full-jitter")
    write_code(sleeper, "old = 1")
    debugger = page.context.new_cdp_session(sleeper)
    debugger.send("Debugger.enable")
    debugger.send("Debugger.pause")  # Like a browser that freezes a background tab, this holds back its events.
    delete_progress(page)
    network.go_down()
    reach_goal(page)
    expect(page.locator("#save-waiting")).to_be_visible()
    page.goto("/build?round=1")
    write_code(page, "new = 1")

    debugger.send("Debugger.disable")
    expect(sleeper.locator(".cm-content")).not_to_contain_text("old = 1")
    network.recover()

    page.reload()
    expect(page.locator("textarea")).to_have_value("new = 1")
    assert len(saved(page)["goals"]) == 1


def test_a_quiz_tab_cannot_answer_the_attempt_that_follows_a_deletion(visit):
    page, _ = visit("/quiz")
    page.get_by_role("button", name="Start the quiz").click()
    page.wait_for_url("**/quiz/1/1")

    with page.expect_event("load"):
        delete_progress(open_tab(page, "/glossary"))

    # The reload can come before the server has deleted anything. The page then names the deleted learner.
    owner = page.locator("meta[name=save-owner]")
    assert not owner.count() or not owner.get_attribute("content").endswith(".")
    assert page.context.cookies() == []


def test_a_blank_prediction_is_refused_beside_its_field_and_not_as_a_failed_save(visit):
    page, _ = visit("/quiz")
    page.get_by_role("button", name="Start the quiz").click()
    page.wait_for_url("**/quiz/1/1")
    page.goto("/quiz/1/4")
    field = page.get_by_label("Your prediction")

    field.fill(" ")
    page.get_by_role("button", name="Check answer").click()
    assert field.evaluate("(field) => field.validationMessage") == "Type at least one line of output."

    field.fill("1")
    page.get_by_role("button", name="Check answer").click()
    expect(page.get_by_test_id("feedback")).to_be_visible()


def test_a_typed_prediction_is_kept_until_it_is_submitted(visit):
    page, _ = visit("/quiz")
    page.get_by_role("button", name="Start the quiz").click()
    page.wait_for_url("**/quiz/1/1")
    page.goto("/quiz/1/4")
    page.get_by_label("Your prediction").fill("1\n2")
    page.reload()
    expect(page.get_by_label("Your prediction")).to_have_value("1\n2")

    other, _ = visit()
    import_file(other, export_file(page))
    expect(other.locator(".notice.good")).to_be_visible()
    other.goto("/quiz/1/4")
    other.get_by_role("button", name="Check answer").click()

    expect(other.get_by_test_id("feedback")).to_be_visible()
    assert json.loads(export_file(other))["code"] == []


def test_a_save_of_any_size_reaches_the_server_and_blocks_no_other(visit):
    page, _ = visit("/quiz")
    page.get_by_role("button", name="Start the quiz").click()
    page.wait_for_url("**/quiz/1/1")
    page.goto("/quiz/1/5")
    code = "# 队列重试\n" * 2_000  # Over 64 KiB as a form, which is more than `keepalive` allows.
    write_code(page, code)
    page.get_by_text("Stuck?").click()
    page.get_by_role("button", name="Show the solution").click()

    expect(page.get_by_test_id("feedback")).to_be_visible()
    assert saved(page)["quiz"][0]["questions"][4]["answer"] == code


def test_opening_a_quiz_attempts_link_saves_nothing_unasked(visit, server):
    page, _ = visit("/quiz")
    wait_until_saved(page)
    with locked(server):
        page.get_by_role("button", name="Start the quiz").click()
        page.get_by_role("radio").first.check()
        page.get_by_role("button", name="Check answer").click()
        expect(page.get_by_test_id("feedback")).to_be_visible()
    link = page.url
    assert len(saved(page)["quiz"]) == 1
    expect(page.locator("#save-attempt")).to_be_hidden()

    delete_progress(page)
    page.goto(link)
    assert saved(page)["quiz"] == []

    friend, _ = visit(link)
    assert saved(friend)["quiz"] == []
    friend.get_by_role("button", name="Save it now").click()
    friend.wait_for_url("**/quiz/1")
    assert len(saved(friend)["quiz"]) == 1


def test_without_storage_leaving_asks_first_while_a_slow_save_waits(visit):
    page, network = visit()
    page.context.add_init_script("Storage.prototype.setItem = () => { throw new Error('full'); }")
    network.fate = lambda: "held"
    page.goto(QUESTION_PAGE)
    predict(page)
    expect(page.locator("#save-waiting")).to_contain_text("Keep this page open")

    assert page.evaluate("!dispatchEvent(new Event('beforeunload', { cancelable: true }))")


def restore(page, number):
    page.get_by_role("button", name="Restore draft").click()
    page.get_by_label("Earlier drafts").select_option(index=number)
    preview = page.get_by_label("Preview of the draft").text_content()
    page.get_by_role("button", name="Replace").click()
    expect(page.locator("textarea")).to_have_value(preview)
    return preview


def test_every_replaced_version_can_be_restored_including_an_older_releases(visit, violations):
    page, _ = visit()
    page.evaluate("localStorage.setItem('queue-lab:draft:build-it/checkout.py', 'mine = 1')")
    page.evaluate("localStorage.setItem('queue-lab:draft:build-it/checkout.py:previous', 'oldest = 1')")
    use_working_start(page, 2)
    write_code(page, "second = 1")
    use_working_start(page, 3)
    page.reload()

    assert [restore(page, 1), restore(page, 0), restore(page, 1)] == ["mine = 1", "second = 1", "oldest = 1"]
    page.get_by_role("button", name="Restore draft").click()
    assert violations(page) == []


def test_code_is_not_overwritten_while_storage_has_no_room_for_its_copy(visit):
    page, _ = visit()
    page.goto("/build?round=2")
    write_code(page, "mine = 1")
    page.evaluate("() => { Storage.prototype.setItem = () => { throw new Error('full'); }; }")

    page.get_by_role("button", name="Use a working start").click()
    page.get_by_role("button", name="Replace").click()
    expect(page.get_by_text("Your code isn't being saved")).to_be_visible()
    page.reload()

    expect(page.locator("textarea")).to_have_value("mine = 1")


def test_an_export_carries_code_and_an_import_replaces_none(visit):
    (first, _), (second, _) = visit(), visit()
    for page, path, code in (
        (first, "/build?round=1", "theirs = '₦'"),
        (first, "/practice/full-jitter", "only_theirs = 1"),
        (second, "/build?round=1", "mine = 1"),
    ):
        page.goto(path)
        write_code(page, code)
    content = export_file(first)

    import_file(second, json.dumps(json.loads(content) | {"code": [{"name": 1}]}).encode())
    expect(second.locator("#e-file")).to_contain_text("code[0].name must be")
    import_file(second, content.decode().encode("utf-16"))

    expect(second.locator(".notice.good")).to_contain_text("1 editor already had different code")
    second.goto("/practice/full-jitter")
    expect(second.locator("textarea")).to_have_value("only_theirs = 1")
    second.goto("/build?round=1")
    expect(second.locator("textarea")).to_have_value("mine = 1")
    second.get_by_role("button", name="Restore draft").click()
    second.get_by_role("button", name="Replace").click()
    expect(second.locator("textarea")).to_have_value("theirs = '₦'")


@pytest.mark.parametrize("path", ["/progress", "/progress/delete"])
def test_a_page_that_promises_the_code_has_no_link_that_could_be_saved_without_it(visit, path):
    page, _ = visit()
    page.evaluate("localStorage.setItem('queue-lab:draft:build-it/checkout.py', 'mine = 1')")
    page.goto(path)

    expect(page.get_by_role("link", name="Export")).to_have_count(0)
    assert b"mine = 1" in export_file(page, path)


class RandomLearner:
    """Does things that save progress, and keeps a list of what must be there in the end."""

    def __init__(self, rng):
        self.rng = rng
        self.answers, self.quiz, self.chapters = {}, {}, set()
        self.goals = 0

    def predict(self, page):
        page.goto(QUESTION_PAGE)
        if page.locator(f"#question-{PREDICTION.partition('/')[2]} form:not(:has(.chosen))").count():
            key = predict(page, self.rng.randrange(2))
            self.answers.setdefault(PREDICTION, key)

    def review(self, page):
        review = self.rng.choice(REVIEWS[:3])
        page.goto(f"/build?review={review.number}")
        if page.locator("#build-it[data-phase=asking]").count():
            page.get_by_role("button", name="Approve").click()
            self.answers.setdefault(review.question_name, APPROVE)

    def reach_goal(self, page):
        reach_goal(page)
        self.goals = 1

    def answer_quiz(self, page):
        number = len(self.quiz) + 1
        if number <= 3:  # The first three questions have options.
            self.quiz[number] = self.rng.choice("ab")
            # The page moves on when its answer is confirmed, which must not interrupt the next action.
            tab = open_tab(page, f"/quiz/1/{number}")
            tab.locator(f"[name=answer][value={self.quiz[number]}]").check()
            tab.get_by_role("button", name="Check answer").click()
            tab.close()

    def reload(self, page):
        page.reload()

    def import_older_answers(self, page):
        """Import a chapter, and another answer to each answered review. This may be refused, but replaces nothing."""
        at = "2020-01-01T00:00:00Z"
        chapter = self.rng.choice(list(curriculum.chapter_titles()))
        older = {review.question_name: max(review.answers.keys() - {APPROVE}) for review in REVIEWS[:3]}
        older = {name: key for name, key in older.items() if name in self.answers}
        file = page.request.get("/progress/export.json").json() | {
            "chapters": [{"name": chapter, "at": at}],
            "predictions": [{"name": name, "answer": key, "at": at} for name, key in older.items()],
        }
        import_file(page, json.dumps(file).encode())
        expect(page.locator(".notice.good, #e-file:not([hidden])")).to_be_visible()
        if page.locator(".notice.good").count():
            self.chapters.add(chapter)


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 7))])
def test_nothing_is_missing_after_random_work_on_a_bad_connection(visit, server, seed):
    page, network = visit("/quiz")
    page.get_by_role("button", name="Start the quiz").click()
    page.wait_for_url("**/quiz/1/1")
    tabs = [page, open_tab(page, "/glossary")]
    rng, network_rng, fates = random.Random(seed), random.Random(seed), Counter()
    learner = RandomLearner(rng)
    actions = [learner.predict, learner.review, learner.reach_goal, learner.answer_quiz, learner.reload] * 3
    actions += [learner.import_older_answers] * 3
    rng.shuffle(actions)
    steps_with_lock = rng.sample(range(len(actions)), 4)

    def choose_fate():
        # The first three saves have one fate each, so that every seed covers them all.
        choices = ("dropped", "unanswered", "sent")
        fate = choices[fates.total()] if fates.total() < 3 else network_rng.choice(choices)
        fates[fate] += 1
        return fate

    network.fate = choose_fate
    for step, action in enumerate(actions):
        with locked(server) if step in steps_with_lock else nullcontext():
            action(rng.choice(tabs))
    network.recover()
    for tab in tabs:
        tab.goto("/glossary")
    wait_until_saved(page)
    learner.import_older_answers(page)

    progress = saved(page)
    assert len(fates) == 3
    assert answers(progress) == learner.answers
    assert len(progress["goals"]) == learner.goals
    assert {entry["name"] for entry in progress["chapters"]} >= learner.chapters != set()
    (attempt,) = progress["quiz"]
    assert [question["answer"] for question in attempt["questions"][:3]] == list(learner.quiz.values())
