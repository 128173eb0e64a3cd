"""Running a class over HTTP: moves, polls, presence, work periods, streams and the report."""

import codecs
import csv
import io
from contextlib import closing

import pytest
from werkzeug.exceptions import Conflict

from lessons.authoring.scenario import Scenario
from tests.markup import parse_html
from tests.webapp.helpers import cookie_name
from webapp.classroom.library import plan_library
from webapp.classroom.plans import locations
from webapp.classroom.rooms import service
from webapp.classroom.rooms.repository import rooms
from webapp.db import DatabaseUnavailable
from webapp.learners.repository import create_learner

JSON = {"Accept": "application/json"}
LOW_TURNOUT = "Less than half of the class has voted."


def letters(classroom):
    """Return a correct and a wrong answer to the current poll."""
    question = classroom.room.item.question
    return question.correct_letter, next(option.letter for option in question.options if not option.correct)


def select(html, selector):
    return parse_html(html).select(selector)


def read_report(classroom):
    return list(csv.DictReader(io.StringIO(classroom.page("report.csv").removeprefix("\ufeff"))))


def test_next_alone_teaches_the_short_plan_from_lobby_to_report(open_class):
    classroom = open_class(plan_library.read_bundled_plans()["30-minutes"])
    student = classroom.join()
    phases = set()
    while not (room := classroom.room).has_ended:
        if room.state.phase == "voting":
            assert classroom.vote(student, letters(classroom)[0]).status_code == 200
        if room.state.phase not in phases:
            phases.add(room.state.phase)
            assert student.get(classroom.url).status_code == 200
            assert all(room.code in classroom.page(view) for view in ("speaker", "projector", "remote"))
        classroom.press()

    correct_votes = [row["first vote"] for row in read_report(classroom) if row["correct"]]
    assert correct_votes == ["1" for item in room.plan.items if item.question]
    assert classroom.instructor.get(f"{classroom.teach_url}/speaker").location == f"{classroom.teach_url}/report"


def test_a_repeated_request_moves_the_class_once(classroom):
    assert [classroom.post("move", command="next", version=1).status_code for _ in range(2)] == [200, 409]
    assert (classroom.room.version, classroom.room.state.phase) == (2, "showing")


def test_a_jump_cannot_reopen_a_class_that_has_ended(classroom):
    classroom.advance_to("ended")

    assert classroom.post("move", item=0, version=classroom.room.version).status_code == 409
    assert classroom.room.has_ended


def test_a_jump_from_a_stale_page_is_rejected(classroom):
    stale_version = classroom.room.version
    classroom.press()

    assert classroom.post("move", item=1, version=stale_version).status_code == 409
    assert classroom.room.state.item == 0


@pytest.mark.keeps_postgres
@pytest.mark.usefixtures("each_database")
def test_only_the_first_of_two_moves_from_the_same_version_is_stored(classroom, app):
    room = classroom.room
    with app.app_context():
        service.jump_to_item(room, 1, room.version)
        with pytest.raises(Conflict):
            service.jump_to_item(room, 0, room.version)

    assert classroom.room.state.item == 1


@pytest.mark.parametrize(
    ("path", "form", "status"),
    [
        ("move", {"command": "dance", "version": 1}, 400),
        ("move", {"command": "next", "version": "²"}, 400),
        ("move", {"item": 2, "version": 1}, 400),
        ("move", {"command": "back", "version": 1}, 409),
        ("settings", {"locked": "maybe"}, 400),
        ("hands", {"item": 0, "round": 1, "A": 1001}, 400),
        ("hands", {"item": 0, "round": 1, "Z": 1}, 400),
        ("hands", {"item": 0, "round": 0}, 400),
        ("hands", {"item": 0, "round": 3}, 400),
        ("hands", {"item": 2, "round": 1}, 400),
        ("hands", {"item": 0, "round": 1, "A": 1}, 409),
        ("hands", {"item": 1, "round": 1}, 409),
    ],
)
def test_invalid_commands_change_nothing(classroom, path, form, status):
    assert classroom.post(path, **form).status_code == status
    assert classroom.room.version == 1


def test_an_invalid_plan_comes_back_for_editing(classroom):
    response = classroom.instructor.post("/teach", data={"plan": "Title\n5 /nowhere"})

    assert response.status_code == 400
    assert select(response.text, "textarea")[0].text.strip() == "Title\n5 /nowhere"


def test_moving_voting_and_reporting_never_touch_a_run(classroom, monkeypatch):
    monkeypatch.setattr(locations, "parse_view_query", None)
    monkeypatch.setattr(Scenario, "record", None)
    student = classroom.join()
    classroom.advance_to("voting")

    assert classroom.vote(student, "A").status_code == 200
    classroom.advance_to("ended")
    assert read_report(classroom)


def test_a_student_has_one_vote_and_can_change_it_until_the_poll_closes(classroom):
    student = classroom.join()
    classroom.advance_to("voting")

    assert [classroom.vote(student, answer).status_code for answer in ("A", "B", "Z")] == [200, 200, 400]
    assert [classroom.vote(student, "A", round=round).status_code for round in (0, 2, 3)] == [400, 409, 400]
    assert classroom.vote(student, "A", unknown="field").status_code == 400
    assert [button["value"] for button in select(student.get(classroom.url).text, "button[aria-pressed=true]")] == ["B"]
    classroom.press()
    assert classroom.vote(student, "A").status_code == 409
    assert {row["option"]: row["first vote"] for row in read_report(classroom) if row["first vote"] != "0"} == {
        "B": "1"
    }


def test_a_late_first_round_vote_is_rejected_during_the_second_round(classroom):
    student = classroom.join()
    classroom.advance_to("voting")
    correct, wrong = letters(classroom)
    classroom.vote(student, wrong)
    classroom.advance_to("closed")
    classroom.advance_to("voting")

    assert classroom.vote(student, correct, round=1).status_code == 409
    assert classroom.vote(student, correct, round=2).status_code == 200


def test_only_the_instructor_sees_counts_and_the_answer_before_the_reveal(classroom):
    student = classroom.join()

    def reveals():
        pages = [student.get(classroom.url).text, classroom.page("projector"), classroom.page("remote")]
        screens = [select(page, "#class-screen")[0] for page in pages]
        return [
            bool(screen.select(".correct")) or any(count.text.strip() for count in screen.select(".counts"))
            for screen in screens
        ]

    classroom.advance_to("voting")
    classroom.vote(student, letters(classroom)[0])
    assert reveals() == [False, False, False]
    classroom.advance_to("closed")
    assert reveals() == [False, False, True]
    classroom.advance_to("results")
    assert reveals() == [True, True, True]


def test_the_results_explain_the_answer_but_an_open_or_closed_vote_does_not(classroom):
    student = classroom.join()
    explained = []
    for phase in ("voting", "closed", "results"):
        classroom.advance_to(phase)
        reason = next(option.feedback for option in classroom.room.item.question.options if option.correct)
        pages = (student.get(classroom.url).text, classroom.page("projector"))
        explained.append([reason in select(page, "#class-screen")[0].text for page in pages])

    assert explained == [[False, False], [False, False], [True, True]]


@pytest.mark.parametrize("command", ["next", "back"])
def test_the_first_press_after_blanking_only_brings_the_screen_back(classroom, command):
    classroom.press()
    state = classroom.room.state
    classroom.post("settings", blank=1)
    classroom.press(command)

    assert (classroom.room.state, classroom.room.is_blank) == (state, False)


def test_a_latecomer_to_a_locked_room_can_try_again_without_retyping_the_code(classroom, client):
    classroom.post("settings", locked=1)
    page = client.post("/join", data={"code": classroom.room.code}, follow_redirects=True).text

    assert select(page, f'a[href="{classroom.url}"]')
    assert classroom.attendance() == (0, 0)


def test_class_pages_that_were_opened_during_an_outage_reload_themselves(classroom, monkeypatch):
    def fail(*args):
        raise DatabaseUnavailable

    monkeypatch.setattr(rooms, "find", fail)
    responses = [classroom.instructor.get(url) for url in (classroom.url, f"{classroom.teach_url}/projector")]

    assert [(response.status_code, "Refresh" in response.headers) for response in responses] == [(503, True)] * 2


def test_students_get_no_notes_and_no_link_to_the_run_during_a_vote(classroom):
    classroom.advance_to("voting")
    page = classroom.join().get(classroom.url).text

    assert "/redelivery" not in page
    assert "Private notes" not in page + classroom.page("projector")
    assert "Private notes" in classroom.page("speaker")


def test_the_class_sees_no_title_or_outcome_that_could_answer_a_question(open_class):
    classroom = open_class("# Spoiler one\n## Spoiler two\n<!-- /redelivery receipts-after-a-crash -->\nSpoiler 3")
    student = classroom.join()

    for phase in ("showing", "voting", "closed"):
        classroom.advance_to(phase)
        pages = student.get(classroom.url).text + classroom.page("projector")
        assert "Spoiler" not in pages
        assert bool(select(pages, "[data-testid=outcome]")) == (phase == "showing")
    classroom.press()
    assert "Spoiler two" in classroom.page("projector")


def test_the_instructors_own_question_gets_a_second_vote_and_is_in_the_report(open_class):
    classroom = open_class("---\n? Who acks?\n- The queue\n- [x] The worker")
    student = classroom.join()
    for answer in "AB":
        classroom.advance_to("voting")
        assert "The worker" in classroom.page("projector")
        classroom.vote(student, answer)
        classroom.press()
    classroom.advance_to("ended")

    columns = ("question", "option text", "correct", "first vote", "second vote")
    assert [read_report(classroom)[1][column] for column in columns] == ["Who acks?", "The worker", "yes", "0", "1"]


def test_students_get_a_link_to_the_run_only_after_its_vote(classroom):
    student = classroom.join()
    has_link = []
    for phase in ("showing", "closed", "showing"):
        classroom.advance_to(phase)
        has_link.append('href="/redelivery' in student.get(classroom.url).text)

    assert has_link == [False, False, True]


@pytest.mark.parametrize("panel", ["log", "code"])
def test_the_log_and_the_code_appear_only_on_the_projector(classroom, panel):
    classroom.press()
    classroom.press(panel)

    assert f"panel-{panel}" in classroom.page("projector")
    assert f"panel-{panel}" not in classroom.join().get(classroom.url).text


def test_a_comparison_shows_both_runs(open_class):
    classroom = open_class("<!-- 2 min /redelivery/compare?step=last -->")
    classroom.press()

    assert len(select(classroom.page("projector"), "[data-testid=diagram]")) == 2


def test_the_projector_shows_the_task_during_a_work_period(classroom):
    classroom.advance_to("working")

    assert "The task." in classroom.page("projector")


def test_lesson_pages_load_the_return_banner_only_for_students(classroom, client):
    assert "return-banner" in classroom.join().get("/glossary").text
    assert "return-banner" not in client.get("/glossary").text


def test_students_stop_counting_as_present_when_they_stop_checking_in(classroom, clock):
    stays, _leaves = classroom.join(), classroom.join()
    assert classroom.attendance() == (2, 2)

    clock.now += rooms.PRESENT_S
    stays.post(f"{classroom.url}/check-in")
    assert classroom.attendance() == (1, 2)


def advice_after_closing_the_vote(classroom):
    classroom.advance_to("closed")
    return classroom.page("speaker")


def test_turnout_leaves_out_students_who_have_left(classroom, clock):
    voter, *_students_who_leave = [classroom.join() for _ in range(3)]
    classroom.advance_to("voting")
    clock.now += rooms.PRESENT_S
    classroom.vote(voter, "A")  # Voting also shows that a student is present.

    assert LOW_TURNOUT not in advice_after_closing_the_vote(classroom)
    assert classroom.attendance() == (1, 3)


@pytest.mark.parametrize(("voters", "is_low"), [(0, True), (1, True), (2, False)])
def test_turnout_counts_students_who_are_present_but_have_not_voted(classroom, clock, voters, is_low):
    students = [classroom.join() for _ in range(4)]
    classroom.advance_to("voting")
    clock.now += rooms.PRESENT_S - 1
    for student in students[:voters]:
        classroom.vote(student, "A")

    assert (LOW_TURNOUT in advice_after_closing_the_vote(classroom)) == is_low


def test_turnout_counts_a_student_who_changes_their_vote_once(classroom):
    voter, *_others = [classroom.join() for _ in range(3)]
    classroom.advance_to("voting")
    classroom.vote(voter, "A")
    classroom.vote(voter, "B")

    assert LOW_TURNOUT in advice_after_closing_the_vote(classroom)


def test_a_browsing_student_learns_that_a_vote_is_open(classroom):
    classroom.advance_to("voting")

    assert classroom.join().post(f"{classroom.url}/check-in", headers=JSON).json["phase"] == "voting"


@pytest.mark.integration
@pytest.mark.usefixtures("each_database")
def test_the_lost_count_is_current_in_a_speaker_window_opened_long_ago(classroom, clock):
    student = classroom.join()
    classroom.advance_to("working")
    with closing(classroom.instructor.get(f"{classroom.teach_url}/speaker/stream").response) as events:
        next(events)
        clock.now += 300
        check_in = classroom.join().post(f"{classroom.url}/check-in", data={"lost": 1}, headers=JSON)
        assert check_in.json == {"phase": "working", "minutes_left": 5}
        assert b'id="lost-now">1<' in next(events)
        clock.now += 180
        assert b'id="lost-now">0<' in next(events)

    student.post(f"{classroom.url}/check-in", data={"path": "/practice/full-jitter"})
    classroom.advance_to("ended")
    assert [read_report(classroom)[-1][column] for column in ("started", "solved", "lost")] == ["1", "0", "1"]


def test_a_student_stream_sends_the_latest_state_and_ends_with_the_class(classroom):
    with closing(classroom.join().get(f"{classroom.url}/stream").response) as events:
        assert b'data-phase="lobby"' in next(events)
        classroom.advance_to("voting")
        assert b'data-phase="voting"' in next(events)
        classroom.advance_to("ended")
        assert list(events)[-1].startswith(b"event: ended")


def test_a_stream_stays_open_while_the_database_is_unavailable(classroom, monkeypatch):
    def fail(room_id):
        raise DatabaseUnavailable

    with closing(classroom.instructor.get(f"{classroom.teach_url}/speaker/stream").response) as events:
        next(events)
        classroom.press()
        with monkeypatch.context() as outage:
            outage.setattr(service, "get_room", fail)
            assert next(events).startswith(b"event: unavailable")
        assert b'data-phase="showing"' in next(events)


@pytest.mark.keeps_postgres
@pytest.mark.usefixtures("each_database")
def test_the_report_has_both_rounds_with_option_text_and_raised_hands(classroom, clock):
    ada, bola = classroom.join(), classroom.join()
    classroom.advance_to("voting")
    correct, wrong = letters(classroom)
    text = next(option.text for option in classroom.room.item.question.options if option.correct)
    classroom.vote(ada, correct)
    classroom.vote(bola, wrong)
    classroom.post("hands", item=0, round=1, **{wrong: 3})
    classroom.press()
    classroom.press()
    classroom.vote(bola, correct)
    clock.now += 240
    classroom.advance_to("ended")

    rows = {row["option"]: row for row in read_report(classroom)}
    columns = ("option text", "correct", "first vote", "second vote")
    assert [rows[correct][column] for column in columns] == [text, "yes", "1", "1"]
    assert rows["A"]["minutes"] == "4"
    assert (rows[wrong]["first vote"], rows[wrong]["changed to"]) == ("4", f"{correct}: 1")
    assert text in classroom.page("report")


def test_the_report_adds_up_short_slides_before_rounding(open_class, clock):
    classroom = open_class("# Quick\n\n" + "\n---\n\n".join(f"## Slide {number}\n\nText.\n" for number in range(20)))
    classroom.press()
    while classroom.room.state.item < 19:
        clock.now += 25
        classroom.press()
    clock.now += 25
    classroom.advance_to("ended")

    page = parse_html(classroom.page("report"))
    assert page.select(".stats b")[2].text == "8 min 20 s"
    assert page.select("td")[2].text.split() == ["25", "s"]
    assert [row["seconds"] for row in read_report(classroom)] == ["25"] * 20


def test_a_show_of_hands_counts_after_the_vote_has_closed(classroom):
    classroom.advance_to("closed")

    assert classroom.post("hands", item=0, round=1, A=7).status_code == 200
    assert select(classroom.page("speaker"), ".voted b")[0].text == "7 voted"


@pytest.mark.usefixtures("each_database")
def test_the_speaker_window_shows_the_saved_hands_of_the_current_vote_only(open_class):
    classroom = open_class("## One\n? Ready?\n- Yes\n- No\n## Two\n? Sure?\n- Yes\n- No")

    def show_counts(item):
        classroom.post("move", item=item, version=classroom.room.version)
        classroom.advance_to("voting")
        return [field["value"] for field in select(classroom.page("speaker"), "#class-hands [type=number]")]

    assert show_counts(0) == ["", "", ""]
    for counts in ({"A": 5, "B": 12}, {"A": 3}):
        classroom.post("hands", item=0, round=1, **counts)

    assert not select(classroom.page("projector"), "#class-hands")
    assert show_counts(1) == ["", "", ""]
    assert show_counts(0) == ["3", "12", ""]


def test_a_show_of_hands_from_a_stale_window_is_not_counted_for_the_next_question(open_class):
    classroom = open_class(
        "<!-- /redelivery receipts-after-a-crash -->\n<!-- /redelivery/short-lease receipts-without-a-crash -->"
    )
    classroom.advance_to("voting")
    fields = select(classroom.page("speaker"), "#class-hands input[type=hidden]")
    hidden = {field["name"]: field["value"] for field in fields}
    while (classroom.room.state.item, classroom.room.state.phase) != (1, "voting"):
        classroom.press()

    assert classroom.post("hands", **hidden, A=7).status_code == 409


def test_the_csv_says_that_it_is_utf_8_with_a_byte_order_mark(open_class):
    classroom = open_class("## Réessayer")
    classroom.advance_to("ended")
    data = classroom.instructor.get(f"{classroom.teach_url}/report.csv").data

    assert data.startswith(codecs.BOM_UTF8)
    assert "Réessayer".encode() in data


def test_the_csv_does_not_let_a_question_become_a_formula(open_class):
    classroom = open_class("<!-- /recap -->\n? =1+1?\n- Yes\n- No")
    classroom.advance_to("voting")
    classroom.vote(classroom.join(), "A")
    classroom.advance_to("ended")

    assert read_report(classroom)[0]["question"] == "'=1+1?"


def test_the_handout_links_to_each_item_without_notes(classroom):
    classroom.advance_to("wrap_up")
    page = classroom.page("handout?site=https://lab.example.org")

    assert "https://lab.example.org/redelivery?step=" in page
    assert "Private notes" not in page
    assert classroom.instructor.get(f"{classroom.teach_url}/handout?site=javascript:x").status_code == 400


@pytest.mark.parametrize(("directive", "text"), [("", "print(1 + 1)"), ("<!-- /redelivery -->", "")])
def test_the_handout_has_a_whole_question_but_not_its_answer(open_class, directive, text):
    def read_handout(options):
        plan = f"## Sums\n{directive}\n```\nprint(1 + 1)\n```\n? What does this print?\n{options}\n\nNote: It's 2."
        classroom = open_class(plan)
        classroom.advance_to("wrap_up")
        return parse_html(classroom.page("handout")).select_one(".handout .prose")

    handout = read_handout("- [x] `2`\n- `11`")
    for link in handout.select("a"):
        link.decompose()

    assert handout.text.split() == f"Sums {text} What does this print? 2 11".split()
    assert handout.ol == read_handout("- `2`\n- [x] `11`").ol


@pytest.mark.parametrize("above", ["", "Context", "Context\n\n--\nLATER"])
def test_the_handout_has_only_the_text_that_was_on_screen_during_a_vote(open_class, above):
    classroom = open_class(f"## Sums\n{above}\n\n? What is 1 + 1?\n- [x] 2\n  LATER\n- 11\n\nLATER")
    classroom.advance_to("wrap_up")
    handout = parse_html(classroom.page("handout")).select_one(".handout .prose")

    assert handout.text.split() == ["Sums", *above.split()[:1], *["What", "is", "1", "+", "1?", "2", "11"]]


def test_the_handout_does_not_unfold_what_was_folded_during_a_vote(open_class):
    classroom = open_class("## Sums\n<details><summary>Answer</summary>2</details>\n\n? What is 1 + 1?\n- [x] 2\n- 11")
    classroom.advance_to("wrap_up")

    assert parse_html(classroom.page("handout")).select_one(".handout details").attrs == {}


def test_the_handout_prints_a_question_once_when_its_slide_has_no_other_text(open_class):
    classroom = open_class("## Sums\n? What is 1 + 1?\n- [x] 2\n- 11")
    classroom.advance_to("voting")

    assert classroom.page("handout").count("What is 1 + 1?") == 1


def test_a_poll_that_has_no_answer_to_give_away_keeps_its_title(open_class):
    classroom = open_class("## Your experience\n? Have you used a queue?\n- Yes\n- No")
    classroom.advance_to("wrap_up")

    assert "Your experience" in classroom.page("handout")
    assert "Your experience" in classroom.page("class.html")


def test_an_exercise_solved_in_saved_progress_counts_in_the_work_period(classroom, app):
    student = classroom.join()
    with app.extensions["database"].transaction(write=True) as connection:
        learner = create_learner(connection)
        learner.mark_exercise_solved("full-jitter")
    student.set_cookie(cookie_name(student, "learner"), learner.token)
    classroom.advance_to("working")
    student.post(f"{classroom.url}/check-in")

    assert 'id="solved">1<' in classroom.page("speaker")


@pytest.mark.keeps_postgres
@pytest.mark.usefixtures("each_database")
def test_the_instructor_sees_how_many_students_have_passed_each_round(open_class, app):
    classroom = open_class("<!-- 15 min work rounds=2 /build -->")
    classroom.advance_to("working")
    for passed in ([], ["build-1"], ["build-1", "build-2", "build-mailer"]):
        student = classroom.join()
        with app.extensions["database"].transaction(write=True) as connection:
            learner = create_learner(connection)
            for slug in passed:
                learner.mark_exercise_solved(slug)
        student.set_cookie(cookie_name(student, "learner"), learner.token)
        student.post(f"{classroom.url}/check-in", data={"path": "/build"})

    assert [count.text for count in select(classroom.page("speaker"), "[id^=passed]")] == ["2", "1"]
    classroom.advance_to("ended")
    (row,) = read_report(classroom)
    assert [row[column] for column in ("started", "solved", "passed each round")] == [
        "3",
        "1",
        "round 1: 2, round 2: 1",
    ]


def watch_crashes(classroom):
    """Press Next until the closing screen, and return the outcome that the projector shows for each run."""
    outcomes = []
    while classroom.room.state.phase != "wrap_up":
        classroom.press()
        room = classroom.room
        assert room.state.phase != "voting"
        if (room.state.phase, room.state.step) == ("showing", room.item.last_step):
            outcomes.append(select(classroom.page("projector"), "[data-testid=outcome]")[0].text.strip())
    return outcomes


@pytest.mark.sample("ACC-C")
@pytest.mark.parametrize(("answers", "played"), [("ACC", "C"), ("BBC", "BC"), ("DA", "AC"), ("", "C")])
def test_the_projector_plays_the_winning_crash_and_then_one_that_reaches_the_goal(open_class, answers, played):
    classroom = open_class("<!-- 5 min /redelivery two-receipts -->")
    classroom.advance_to("voting")
    question = classroom.room.item.question
    assert question.option("C").text == "Before it can ack the job"
    for answer in answers:
        student = classroom.join()
        classroom.vote(student, answer)
        assert not any(option.feedback in student.get(classroom.url).text for option in question.options)

    assert watch_crashes(classroom) == [question.option(letter).feedback for letter in played]
    assert question.option("C").feedback.startswith("2 receipts")


@pytest.mark.parametrize(("answers", "is_tie"), [("DB", True), ("DBB", False)])
def test_a_tied_crash_vote_is_not_called_the_choice_of_the_class(open_class, answers, is_tie):
    classroom = open_class("<!-- 5 min /redelivery two-receipts -->")
    classroom.advance_to("voting")
    for answer in answers:
        classroom.vote(classroom.join(), answer)
    classroom.press()

    assert ("B and D are tied" in classroom.page("speaker")) == is_tie
    classroom.press()
    assert ("Crash B:" if is_tie else "The class chose B:") in classroom.page("projector")


def test_back_from_the_next_item_returns_to_the_crash_that_was_played(open_class):
    classroom = open_class("<!-- /redelivery/ack-early where-to-crash -->\n<!-- /recap -->")
    while classroom.room.state.item == 0:
        classroom.press()
    classroom.press("back")

    assert "never sent" in select(classroom.page("projector"), "[data-testid=caption]")[0].text


@pytest.mark.parametrize(("url", "is_safe"), [("/outbox/one-transaction", True), ("/outbox/dual-write", False)])
def test_a_class_can_vote_that_no_crash_breaks_the_code_and_still_watches_one(open_class, url, is_safe):
    classroom = open_class(f"<!-- {url} where-to-crash -->\nThe idea.")
    nowhere = classroom.room.item.question.options[-1]
    classroom.advance_to("voting")
    assert "Nowhere" in select(classroom.page("projector"), ".vote-listing")[0].text
    classroom.vote(classroom.join(), nowhere.letter)
    phases = []
    while "The idea." not in classroom.page("projector"):
        classroom.press()
        phases.append(classroom.room.state.phase)
    classroom.press()

    assert nowhere.correct == is_safe
    assert (phases[:3], classroom.room.state.phase) == (["closed", "results", "showing"], "wrap_up")


def test_the_results_replace_the_code_when_the_class_votes_for_no_crash(open_class):
    classroom = open_class("<!-- /outbox/one-transaction where-to-crash -->")
    classroom.advance_to("voting")
    classroom.vote(classroom.join(), classroom.room.item.question.options[-1].letter)
    classroom.press()
    assert "play" not in select(classroom.page("speaker"), ".advice")[0].text
    classroom.press()

    assert "Nowhere" in select(classroom.page("projector"), ".choice.correct")[0].text
    assert not select(classroom.page("projector"), ".vote-listing")  # Beside the code, the options are hidden.


def test_a_slide_stays_on_the_screen_while_the_class_votes_on_it(open_class):
    classroom = open_class("---\nThe ack comes first.\n? Is `ack()` safe?\n- Use `<T>`\n- [x] No")
    student = classroom.join()
    classroom.advance_to("voting")

    for html in (classroom.page("projector"), student.get(classroom.url).text):
        assert select(html, ".slide-text")[0].text.strip() == "The ack comes first."
        assert [code.text for code in select(html, "#class-screen code")] == ["ack()", "<T>"]


def test_the_results_of_a_missed_crash_vote_are_revealed_only_once(open_class):
    classroom = open_class("<!-- 5 min /redelivery two-receipts -->")
    classroom.advance_to("voting")
    classroom.vote(classroom.join(), "B")
    phases = []
    while "wrap_up" not in phases:
        classroom.press()
        phases.append(classroom.room.state.phase)

    assert phases.count("results") == 1


def test_students_are_told_that_a_crash_vote_is_not_open_yet(open_class):
    classroom = open_class("<!-- 5 min /redelivery two-receipts -->")
    student = classroom.join()
    notice = "The vote isn't open right now."

    classroom.advance_to("showing")
    assert notice in student.get(classroom.url).text
    assert notice not in classroom.page("projector")

    classroom.advance_to("voting")
    assert notice not in student.get(classroom.url).text
