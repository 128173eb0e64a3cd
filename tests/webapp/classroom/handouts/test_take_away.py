"""What students keep of a class: its file, its handout and the links on its closing screen."""

from itertools import groupby

import pytest

from tests.markup import parse_html
from tests.webapp.classroom.rooms.test_class_updates import EditedClass
from webapp.classroom.clock import DAY_S
from webapp.classroom.handouts import offline_plan
from webapp.classroom.library import plan_library
from webapp.classroom.plans import lesson_plans
from webapp.classroom.rooms import presentation, service
from webapp.offline import serving

PLAN = """# Receipts
Note: Opening notes.

## First slide
Welcome, everyone.
Note: Private notes.

## Ada gets two
<!-- 5 min /redelivery?step=crash receipts-after-a-crash -->
The lease ran out.

## The solution
Use a key.

## Last slide
Goodbye, everyone.
"""
SECRETS = ("Ada gets two", "The lease ran out", "order 1001 again", "2 receipts")


@pytest.fixture
def classroom(open_class):
    return open_class(PLAN)


@pytest.fixture
def builds(monkeypatch):
    """The screens of each file that was built."""
    render = offline_plan.render_plan_file
    builds = []

    def count(plan, screens, **options):
        builds.append(screens)
        return render(plan, screens, **options)

    serving.files.clear()
    monkeypatch.setattr(offline_plan, "render_plan_file", count)
    return builds


def download(classroom, student):
    response = student.get(f"{classroom.url}/class.html")
    assert response.status_code == 200
    assert response.headers["Content-Disposition"].startswith("attachment")
    return response.text


def read(html):
    return html.replace("\xa0", " ").replace("\\u00a0", " ")


def screens_of(classroom):
    with classroom.app.app_context():
        _, screens = service.list_shown_screens(classroom.room)
    return [(state.phase, state.item, state.step, state.poll.crash) for state in screens if state.is_in_item]


def jump(classroom, index):
    assert classroom.post("move", item=index, version=classroom.room.version).status_code == 200


def end(classroom):
    classroom.press("end")
    classroom.press()


@pytest.mark.keeps_postgres
@pytest.mark.usefixtures("each_database")
def test_a_student_downloads_a_whole_class_without_its_notes_or_its_id(classroom):
    student = classroom.join()
    classroom.advance_to("wrap_up")

    assert parse_html(student.get(classroom.url).text).select_one("#take-away")["href"] == f"{classroom.url}/class.html"
    html = read(download(classroom, student))
    assert [text for text in (*SECRETS, "Welcome, everyone", "Use a key") if text not in html] == []
    assert [text for text in ("Opening notes", "Private notes", classroom.id) if text in html] == []
    assert classroom.page("class.html") == download(classroom, student)


def test_a_skipped_slide_and_an_answer_that_was_not_revealed_are_nowhere(classroom):
    student = classroom.join()
    classroom.advance_to("voting")
    while classroom.room.state.step != classroom.room.item.question.shown_at:
        classroom.press()
    jump(classroom, 3)
    end(classroom)

    file, handout, closing = download(classroom, student), classroom.page("handout"), student.get(classroom.url).text

    for html in (file, handout, closing):
        assert [text for text in (*SECRETS, "The solution", "Use a key") if text in read(html)] == []
    for html in (file, handout):
        assert "Goodbye, everyone" in html
        assert classroom.room.plan.items[1].question.html in html


def test_before_the_class_starts_the_handout_and_the_file_have_no_slide(classroom):
    for html in (classroom.page("handout"), download(classroom, classroom.join())):
        assert "Receipts" in html
        assert "First slide" not in html
        assert "Use a key" not in html


def test_a_question_that_was_not_asked_is_left_out(classroom):
    jump(classroom, 1)
    question = classroom.room.item.question.html

    assert question not in classroom.page("handout")
    assert question not in classroom.page("class.html")


def test_going_back_loses_nothing_and_repeats_nothing(classroom):
    classroom.advance_to("wrap_up")
    whole = screens_of(classroom)

    while classroom.room.state.item:
        classroom.press("back")

    assert [screen for screen in screens_of(classroom) if screen in whole] == whole


@pytest.mark.integration
@pytest.mark.parametrize("name", ["30-minutes", pytest.param("90-minutes", marks=pytest.mark.integration)])
def test_a_class_that_went_through_a_plan_has_the_screens_of_its_presentation(app, open_class, name):
    with app.test_request_context():
        text = plan_library.read_text(name)
        expected = presentation.list_screens(lesson_plans.parse(text))
    classroom = open_class(text)

    classroom.advance_to("wrap_up")

    assert screens_of(classroom) == [(s.phase, s.item, s.step, s.poll.crash) for s in expected if s.is_in_item]


def test_the_file_is_built_once_for_the_class(classroom, builds):
    students = [classroom.join() for _ in range(3)]
    classroom.advance_to("wrap_up")
    first = download(classroom, students[0])

    classroom.advance_to("ended")

    assert [download(classroom, student) for student in students] == [first] * 3
    assert len(builds) == 1


def test_a_class_that_is_too_large_is_tried_once_and_says_so(classroom, builds, monkeypatch):
    monkeypatch.setattr(offline_plan, "MAX_FILE_SCREENS", 1)
    classroom.press()

    for _ in range(2):
        response = classroom.join().get(f"{classroom.url}/class.html")
        assert (response.status_code, "too many screens or images" in response.text) == (409, True)
    assert len(builds) == 1


def test_only_those_who_joined_can_download_and_only_for_a_day(classroom, app, clock):
    student, stranger = classroom.join(), app.test_client()
    classroom.press()
    end(classroom)
    url = f"{classroom.url}/class.html"

    assert stranger.get(url).status_code == 403
    assert student.get(f"{classroom.teach_url}/class.html").status_code == 403
    assert student.get(f"{classroom.teach_url}/handout").location == url
    clock.now += DAY_S - 1
    assert "Welcome, everyone" in download(classroom, student)
    clock.now += 1
    assert student.get(url).status_code == 404


def test_a_students_cookie_outlasts_the_download_of_a_class_that_was_left_open(classroom, clock):
    student = classroom.join()
    cookie_ends_at = clock.now + student.get_cookie("student").max_age
    classroom.press()
    clock.now += 3600
    classroom.press()
    clock.now += 2 * DAY_S - 1  # The class was left open, so it ended by itself.
    assert "Welcome, everyone" in download(classroom, student)
    assert clock.now < cookie_ends_at


@pytest.mark.usefixtures("each_database")
def test_the_code_leads_back_to_an_ended_class_only_for_those_who_joined(classroom, app):
    student = classroom.join()
    end(classroom)
    form = {"code": classroom.room.code}

    assert parse_html(student.post("/join", data=form, follow_redirects=True).text).select("#take-away")
    assert app.test_client().post("/join", data=form).status_code == 404


RUN = "## A run\n<!-- /redelivery -->"
LEASE = "## Leases\nA lease hides a job from the other workers for a while. What happens when it expires?"


@pytest.mark.integration
@pytest.mark.usefixtures("clock")
@pytest.mark.parametrize(
    ("slide", "edited"),
    [
        (RUN, f"{RUN}\nUse a unique key."),
        (RUN, RUN.replace("A run", "Use a unique key")),
        (LEASE, f"{LEASE} Use a unique key."),
        (f"{LEASE}\n\n? Twice?\n- [x] Yes\n- No", f"{LEASE} Use a unique key.\n\n? Twice?\n- [x] Yes\n- No"),
        (f"{RUN}\n? Twice?\n- [x] Yes\n- No", f"{RUN}\nUse a unique key.\n\n? Twice?\n- [x] Yes\n- No"),
    ],
    ids=["under a run", "a run's title", "on a slide", "above a question", "an explanation"],
)
def test_students_get_a_past_slides_new_text_only_once_it_is_shown(app, slide, edited):
    classroom = EditedClass(app, slide)
    classroom.advance_to("wrap_up")
    shown = screens_of(classroom)

    assert classroom.update(edited).status_code == 200

    assert screens_of(classroom) == shown
    assert "unique key" not in classroom.page("class.html") + classroom.page("handout")
    jump(classroom, 0)
    classroom.advance_to("wrap_up")
    assert "unique key" in classroom.page("class.html")


@pytest.mark.usefixtures("clock")
def test_the_run_on_the_screen_keeps_its_earlier_steps_when_it_gets_text(app):
    classroom = EditedClass(app, RUN)
    for _ in range(3):
        classroom.press()
    shown = screens_of(classroom)

    classroom.confirm([f"{RUN}\nUse a unique key."], "slide-1")

    assert (screens_of(classroom), len(shown)) == (shown, 3)


def test_a_crash_vote_has_the_crash_that_the_class_chose_and_then_the_answer(app, open_class):
    with app.test_request_context():
        text = plan_library.read_text("30-minutes")
    classroom = open_class(text)
    items = classroom.room.plan.items
    index, question = next(
        (i, item.question) for i, item in enumerate(items) if item.question and item.question.listing
    )
    wrong = next(run.letter for run in reversed(question.crash_runs) if run.letter not in question.correct_letters)
    jump(classroom, index)
    classroom.advance_to("voting")
    classroom.vote(classroom.join(), wrong)
    classroom.advance_to("showing")
    assert screens_of(classroom) == [("voting", index, 0, None)]

    while classroom.room.state.item == index:
        classroom.press()

    parts = [(phase, crash) for phase, item, _, crash in screens_of(classroom) if item == index]
    expected = [("voting", None), ("showing", wrong), ("results", wrong), ("showing", question.best_run.letter)]
    assert [part for part, _ in groupby(parts)] == expected
    assert f"Crash {wrong}" in classroom.page("class.html")
