"""Updating a running class from the editor."""

import csv
import io
import secrets
from concurrent.futures import ThreadPoolExecutor

import pytest
from PIL import Image

from tests.decks import make_zip, picture
from tests.markup import parse_html
from tests.webapp.classroom.conftest import JSON, KEY, Classroom
from webapp.classroom.library.images import image_lookup
from webapp.classroom.rooms import class_updates, service

WELCOME = "## Welcome\nA queue holds jbos."
QUESTION = "## Acks\n? Who acks?\n- The provider\n- [x] The worker"
OTHER_QUESTION = "## Leases\n? What expires?\n- [x] The lease\n- The job"
WORK = "## Build it\n<!-- 10 min work rounds=1 /build -->\nPass the rounds."
NEW = "## Bread\nMix flour with water."
RESTARTED = "Your instructor changed the question, so the vote has started again."

pytestmark = pytest.mark.usefixtures("each_database", "clock")


def write(*slides):
    return "\n\n".join(["# A class to correct", *slides]) + "\n"


class EditedClass(Classroom):
    """A class that was started from the editor."""

    def __init__(self, app, *slides):
        self.app = app
        self.instructor = sign_in(app)
        self.plan_url = f"/teach/plans/{secrets.token_hex(16)}"
        self.version = 1
        form = {"plan": write(*slides), "version": 0, "action": "start"}
        self.id = self.instructor.post(self.plan_url, data=form, headers=JSON).json["id"]
        self.url = f"/class/{self.id}"
        self.teach_url = f"/teach/{self.id}"

    def update(self, *slides, client=None, text=None):
        """Save and update, as the editor's script does."""
        fields = {"plan": text or write(*slides), "version": self.version}
        self.version = self.instructor.post(self.plan_url, data=fields, headers=JSON).json["version"]
        url = f"{self.plan_url}/update/{self.id}"
        return (client or self.instructor).post(url, data={"version": self.version}, headers=JSON)

    def answer(self, asked, choice=None):
        """Send the form of a response, with the button whose value is `choice`."""
        form = read_form(asked)
        fields = {field["name"]: field["value"] for field in form.select("[type=hidden]")}
        fields |= {"choice": choice} if choice else {}
        return self.instructor.post(form["action"], data=fields, headers=JSON, content_type=form["enctype"])

    def confirm(self, slides, choice):
        """Update the class, and say which slide is on the screen now."""
        response = self.answer(self.update(*slides), choice)
        assert response.status_code == 200, response.json["message"]

    def report(self):
        rows = csv.DictReader(io.StringIO(self.page("report.csv").lstrip("\ufeff")))
        return [
            (row["title"], row["minutes"], row["option text"], row["first vote"], row["second vote"]) for row in rows
        ]


def read_form(response):
    assert response.status_code == 409
    return parse_html(response.json["form"]).form


def list_choices(response):
    return [button["value"] for button in read_form(response).select("[name=choice]")]


def sign_in(app):
    client = app.test_client()
    client.post("/teach/sign-in", data={"key": KEY})
    return client


@pytest.fixture
def voting(app, each_database, clock):
    """A class whose vote is open, with one student's vote for A."""
    service.install(app)
    classroom = EditedClass(app, WELCOME, QUESTION)
    classroom.student = classroom.join()
    classroom.advance_to("voting")
    classroom.vote(classroom.student, "A")
    return classroom


def read_ballot(classroom, student):
    fields = parse_html(student.get(classroom.url).text).select("#vote input")
    return {field["name"]: field["value"] for field in fields}


def count_voted(classroom):
    return parse_html(classroom.page("speaker")).select_one(".voted b").text


def test_a_typo_is_corrected_on_a_students_open_page(app):
    classroom = EditedClass(app, WELCOME, QUESTION)
    classroom.press()
    with classroom.join().get(f"{classroom.url}/stream") as stream:
        events = stream.iter_encoded()
        assert b"jbos" in next(events)

        classroom.confirm([NEW, WELCOME.replace("jbos", "jobs"), QUESTION], "slide-2")

        assert b"A queue holds jobs." in next(events)
    assert classroom.attendance() == (1, 1)


def test_votes_hands_and_minutes_follow_their_question_into_the_report(voting, clock):
    voting.post("hands", item=1, round=1, B=1)
    clock.now += 120
    voting.press()
    voting.press()
    voting.vote(voting.student, "B")
    clock.now += 60

    assert voting.update(WELCOME, OTHER_QUESTION, NEW, QUESTION).status_code == 200

    assert (voting.room.item.title, voting.room.state.phase, voting.room.state.round) == ("Acks", "voting", 2)
    assert parse_html(voting.student.get(voting.url).text).select_one("#vote [aria-pressed=true]")["value"] == "B"
    voting.advance_to("ended")
    report = voting.report()
    assert report[1:3] == [("Acks", "3", "The provider", "1", "0"), ("Acks", "", "The worker", "1", "1")]
    assert {title for title, *_ in report} == {"Welcome", "Acks"}
    clock.now += 3 * 24 * 3600  # Only counts are left.
    assert sign_in_again(voting).report() == report


def sign_in_again(classroom):
    classroom.instructor.post("/teach/sign-in", data={"key": KEY})
    return classroom


@pytest.mark.keeps_postgres
def test_a_vote_and_hands_that_were_sent_before_the_update_count_for_their_question(voting):
    late = voting.join()
    ballot = read_ballot(voting, late)
    voting.update(WELCOME, OTHER_QUESTION, QUESTION)

    assert late.post(f"{voting.url}/vote", data=ballot | {"answer": "B"}, headers=JSON).status_code == 200
    assert voting.post("hands", item=ballot["item"], round=1, B=3).status_code == 200
    assert count_voted(voting) == "5 voted"


def test_a_vote_and_hands_that_were_sent_for_a_changed_question_count_for_nothing(voting):
    ballot = read_ballot(voting, voting.student)
    assert RESTARTED not in voting.student.get(voting.url).text
    voting.confirm([WELCOME, QUESTION.replace("Who acks", "Who never acks")], "restart-2")

    assert RESTARTED in voting.student.get(voting.url).text
    assert voting.student.post(f"{voting.url}/vote", data=ballot | {"answer": "B"}, headers=JSON).status_code == 409
    assert voting.post("hands", item=ballot["item"], round=1, B=3).status_code == 409
    assert count_voted(voting) == "0 voted"
    fresh = read_ballot(voting, voting.student) | {"answer": "B"}
    assert voting.student.post(f"{voting.url}/vote", data=fresh, headers=JSON).status_code == 200
    assert voting.post("hands", item=fresh["item"], round=1, B=3).status_code == 200
    assert count_voted(voting) == "4 voted"


@pytest.mark.parametrize(
    ("slides", "value"), [((WELCOME,), "skip-1"), ((WELCOME, "## Acks\n? Why?\n- A\n- B\n- C"), "restart-2")]
)
def test_the_results_of_a_deleted_or_replaced_question_stay_in_the_report(voting, clock, slides, value):
    voting.post("hands", item=1, round=1, B=2)
    clock.now += 120
    voting.press()
    before = voting.room

    asked = voting.update(*slides)

    assert "keeps its 3 votes" in read_form(asked).text
    assert (voting.room, count_voted(voting)) == (before, "3 voted")
    assert voting.answer(asked, value).status_code == 200
    assert voting.update(*slides, NEW).status_code == 200
    voting.advance_to("ended")
    results = [("Acks", "2", "The provider", "1", ""), ("Acks", "", "The worker", "2", "")]
    assert voting.report()[1:3] == results
    assert "Who acks?" in parse_html(voting.page("report")).select(".class-screen")[-1].text
    clock.now += 3 * 24 * 3600  # Only counts are left.
    assert sign_in_again(voting).report()[1:3] == results


SAFE = "? Is this safe?\n- Yes\n- [x] No"
RUN = "## Crash\n<!-- /redelivery?step={} -->\n" + SAFE


def start_with_a_vote(app, *slides):
    classroom = EditedClass(app, *slides)
    classroom.advance_to("voting")
    classroom.vote(classroom.join(), "A")
    return classroom


@pytest.mark.parametrize(
    ("slide", "edited"),
    [
        (f"## Ack first\n{SAFE}", f"## The outbox\n{SAFE}"),
        (f"## Quiz\n`send(); ack()`\n\n{SAFE}", f"## Quiz\n`ack(); send()`\n\n{SAFE}"),
        (f"## Quiz\n{SAFE}", f"## Quiz\n`ack(); send()`\n\n{SAFE}"),
        (RUN.format("first-receipt"), RUN.format("crash")),
        (f"## Quiz\n{SAFE}", f"## Quiz\n{SAFE.replace('this', 'that')}"),
        (f"## Quiz\n{SAFE}", f"## Quiz\n{SAFE.replace('Yes', 'Always')}"),
    ],
    ids=["title", "similar text", "new text", "step", "wording", "option"],
)
def test_the_instructor_decides_whether_votes_still_count_on_a_changed_slide(app, slide, edited):
    for choice, voted in (("votes-1", "1 voted"), ("restart-1", "0 voted")):
        classroom = start_with_a_vote(app, slide)

        asked = classroom.update(edited)

        assert list_choices(asked) == ["votes-1", "restart-1", "skip-1"]
        assert classroom.answer(asked).status_code == 409
        assert classroom.answer(asked, choice).status_code == 200
        assert (classroom.room.state.phase, count_voted(classroom)) == ("voting", voted)


def test_correcting_the_right_answer_keeps_the_votes_and_their_letters(voting):
    assert voting.update(WELCOME, "## Acks\n? Who acks?\n- The worker\n- [x] The provider").status_code == 200

    option = voting.room.item.question.option("A")
    assert (option.text, option.correct, count_voted(voting)) == ("The provider", True, "1 voted")


@pytest.mark.keeps_postgres
def test_a_new_question_does_not_reorder_the_options_of_a_lessons_question_that_was_asked(app):
    prediction = "## Crash\n<!-- 5 min /redelivery?step=crash receipts-after-a-crash -->"
    classroom = EditedClass(app, prediction)
    classroom.advance_to("voting")
    question = classroom.room.item.question
    same_letter = "\n".join(f"- {'[x] ' * option.correct}{option.letter}" for option in question.options[:-1])

    classroom.update(f"## New\n? Which?\n{same_letter}", prediction)

    assert classroom.room.item.question == question


def test_a_press_of_next_from_before_the_update_is_refused_and_a_blank_projector_stays_blank(voting):
    voting.post("settings", blank=1, locked=1)
    version = voting.room.version
    voting.update(NEW, WELCOME, QUESTION)

    assert voting.post("move", command="next", version=version).status_code == 409
    assert (voting.room.state.phase, voting.room.is_blank, voting.room.is_locked) == ("voting", True, True)


@pytest.mark.keeps_postgres
@pytest.mark.parametrize(("meanwhile", "status", "phase"), [("next", 200, "closed"), ("update", 409, "voting")])
def test_an_update_does_not_undo_what_happened_while_it_was_prepared(voting, monkeypatch, meanwhile, status, phase):
    compare = class_updates.compare

    def interrupt(old, new):
        monkeypatch.setattr(class_updates, "compare", compare)
        with ThreadPoolExecutor() as pool:
            pool.submit(voting.press if meanwhile == "next" else lambda: voting.update(QUESTION)).result()
        return compare(old, new)

    monkeypatch.setattr(class_updates, "compare", interrupt)

    assert voting.update(NEW, WELCOME, QUESTION).status_code == status
    assert (voting.room.item.title, voting.room.state.phase, count_voted(voting)) == ("Acks", phase, "1 voted")


@pytest.mark.keeps_postgres
def test_a_work_period_goes_on_with_its_counts_and_its_new_length(app, clock):
    classroom = EditedClass(app, WORK)
    student = classroom.join()
    classroom.advance_to("working")
    student.post(f"{classroom.url}/check-in", data={"path": "/build"})
    clock.now += 240

    assert classroom.update(NEW, WORK.replace("10 min", "15 min")).status_code == 200

    checked_in = classroom.join().post(f"{classroom.url}/check-in", data={"path": "/build"}, headers=JSON)
    assert checked_in.json == {"phase": "working", "minutes_left": 11}
    assert count_started(classroom) == [(2, 2)]
    classroom.confirm([NEW, WORK.replace("Pass the", "Pass all")], "slide-2")
    assert count_started(classroom) == [(2, 2)]
    classroom.confirm([NEW, WORK.replace("rounds=1", "rounds=2")], "slide-2")
    assert count_started(classroom) == [(None, 2), (2, 0)]


def count_started(classroom):
    with classroom.app.app_context():
        return [(each.number, each.activity.started) for each in service.get_report(classroom.room) if each.activity]


def test_only_the_chosen_class_of_a_plan_is_updated(voting):
    other_id = voting.instructor.post("/teach", data={"name": voting.plan_url[-32:]}, headers=JSON).json["id"]
    assert len(parse_html(voting.instructor.get(voting.plan_url).text).select("[data-update-class]")) == 2

    voting.update(NEW, WELCOME, QUESTION)

    assert "Bread" in voting.page("speaker")
    assert "Bread" not in voting.instructor.get(f"/teach/{other_id}/speaker").text


def test_another_instructor_with_the_plans_link_has_to_continue_the_class_first(app, voting):
    colleague = sign_in(app)
    assert "Update the class" not in colleague.get(voting.plan_url).text
    for client in (colleague, voting.student):
        assert voting.update(NEW, WELCOME, QUESTION, client=client).status_code == 403

    colleague.post(f"{voting.teach_url}/pair", data={"token": voting.plan_url[-32:]})
    assert voting.update(NEW, WELCOME, QUESTION, client=colleague).status_code == 200
    assert colleague.get(f"/teach/plans/of-class/{voting.id}").status_code == 403

    voting.post("reset-access")
    assert voting.update(WELCOME, QUESTION, client=colleague).status_code == 403
    assert voting.id not in colleague.get(voting.plan_url).text
    assert "Update the class" in voting.instructor.get(voting.plan_url).text


def test_the_owners_speaker_window_says_that_a_colleague_has_updated_the_class(app, voting):
    def is_told(client):
        notice = parse_html(client.get(f"{voting.teach_url}/speaker").text).select_one("#class-continued")
        return "Another computer updated" in notice.text and not notice.has_attr("hidden")

    colleague = sign_in(app)
    pair_link = parse_html(voting.page("speaker")).select_one("#move-link")["href"]
    colleague.post(f"{voting.teach_url}/pair", data={"token": pair_link.partition("#")[2]})
    copy = {"plan": write(WELCOME, QUESTION, NEW), "version": 1}
    assert colleague.post(f"{voting.plan_url}/update/{voting.id}", data=copy, headers=JSON).status_code == 200
    assert (is_told(voting.instructor), is_told(colleague)) == (True, False)

    asked = voting.update(WELCOME, QUESTION)
    assert "changes that another computer made" in read_form(asked).text
    assert voting.answer(asked).status_code == 200
    assert not is_told(voting.instructor)


def test_the_csv_has_an_items_time_once_however_many_options_it_has(voting, clock):
    clock.now += 315
    voting.press()

    rows = list(csv.DictReader(io.StringIO(voting.page("report.csv").lstrip("\ufeff"))))
    assert [(row["minutes"], row["seconds"]) for row in rows if row["title"] == "Acks"] == [
        ("5", "315"),
        ("", ""),
        ("", ""),
    ]


def test_an_update_says_what_becomes_of_the_votes_on_a_changed_slide(voting):
    voting.advance_to("wrap_up")
    changed = QUESTION.replace("Who acks?", "Who sends the ack?")

    unvoted = voting.update(NEW, QUESTION).text
    voted = voting.update(NEW, changed).text
    later = voting.update(NEW, changed, WORK).text

    assert "The votes on 1 changed or deleted slide stay in the report." in voted
    assert "Showing such a slide again starts a new vote." in voted
    assert "The class is updated" in unvoted
    assert "vote" not in unvoted + later


def test_a_plan_with_a_mistake_or_a_class_that_has_ended_changes_nothing(voting):
    plan = voting.room.plan
    assert voting.update(WELCOME, QUESTION, "## Run\n<!-- 2 min /nowhere -->").status_code == 400
    voting.advance_to("ended")

    assert voting.update(NEW, WELCOME, QUESTION).json["message"] == "This class has ended, so it wasn't updated."
    assert voting.room.plan == plan


def press(client, page, label, text):
    """Press one of the editor's buttons as a browser without JavaScript does."""
    button = page.find("button", string=label)
    form = {"plan": text} | {field["name"]: field["value"] for field in page.select("#plan-form [type=hidden]")}
    return parse_html(client.post(button["formaction"], data=form).text)


def test_a_class_is_updated_from_its_speaker_window_without_javascript(voting):
    link = parse_html(voting.page("speaker")).find("a", string="Edit the plan")["href"]
    editor = parse_html(voting.instructor.get(link, follow_redirects=True).text)

    asked = press(voting.instructor, editor, "Update the class", write(WELCOME))
    form = asked.select_one(".update-form")
    assert "keeps its 1 vote" in form.text
    fields = {field["name"]: field["value"] for field in form.select("[type=hidden], [value=skip-1]")}
    done = parse_html(voting.instructor.post(form["action"], data=fields).text)

    status = done.select_one(".rooms [role=status]")
    assert "The class is updated. Students keep 1 changed or deleted slide" in " ".join(status.text.split())
    assert "They get a correction only if you show it." in status.text
    assert status.a["href"] == f"{voting.teach_url}/handout"
    assert [item.title for item in voting.room.plan.items] == ["Welcome"]


def test_a_class_with_a_built_in_plan_is_updated_from_a_copy(app):
    client = sign_in(app)
    room_id = client.post("/teach", data={"name": "redelivery"}, headers=JSON).json["id"]
    assert room_id not in client.get("/teach/plans/new").text
    assert room_id not in sign_in(app).get("/teach/plans/new?copy=redelivery").text
    editor = parse_html(client.get(f"/teach/plans/of-class/{room_id}", follow_redirects=True).text)

    press(client, editor, "Update the class", f"{editor.textarea.text}\n{NEW}")

    assert "Bread" in client.get(f"/teach/{room_id}/speaker").text
    assert "copy=" not in client.get(f"/teach/plans/of-class/{room_id}").location


def test_another_lecture_with_the_same_title_replaces_a_class_only_after_a_question(app):
    classroom = EditedClass(app, WELCOME, QUESTION)
    classroom.plan_url, classroom.version = f"/teach/plans/{secrets.token_hex(16)}", 0

    asked = classroom.update(WELCOME, NEW)

    assert "replaces 1 of the class's 2 slides, starting with “Acks”" in " ".join(read_form(asked).text.split())
    assert [item.title for item in classroom.room.plan.items] == ["Welcome", "Acks"]
    assert classroom.answer(asked).status_code == 200
    assert classroom.update(NEW).status_code == 200  # It's now the class's own plan.


@pytest.mark.keeps_postgres
def test_another_lecture_that_differs_only_in_its_images_is_asked_about_too(app):
    client = sign_in(app)
    text = write("## One\n![](1.png)")

    def upload(color):
        file = io.BytesIO(make_zip({"a.md": text, "1.png": picture(color)}))
        return client.post("/teach/plans/upload", data={"file": (file, "a.zip")}, headers=JSON).json["location"]

    room_id = client.post("/teach", data={"name": upload("red")[-32:]}, headers=JSON).json["id"]
    asked = client.post(f"{upload('blue')}/update/{room_id}", data={"plan": text, "version": 1}, headers=JSON)

    assert "This is a different plan" in read_form(asked).text


def test_a_class_gets_the_plans_new_images_and_keeps_no_others(app):
    def paste(color):
        file = io.BytesIO()
        Image.new("RGB", (4, 4), color).save(file, "PNG")
        file.seek(0)
        return classroom.instructor.post(
            "/teach/plans/upload/image", data={"file": (file, "image.png")}, headers=JSON
        ).json["path"]

    def read_shown():
        source = parse_html(student.get(classroom.url).text).select_one("#class-screen img")["src"]
        return Image.open(io.BytesIO(student.get(source).data)).convert("RGB").getpixel((0, 0))

    classroom = EditedClass(app, WELCOME)
    student = classroom.join()
    classroom.press()
    classroom.confirm([f"{WELCOME}\n\n![A square]({paste('black')})"], "slide-1")
    first_color = read_shown()
    path = paste("white")
    classroom.confirm([f"{WELCOME}\n\n![A square]({path})"], "slide-1")

    assert (first_color, read_shown()) == ((0, 0, 0), (255, 255, 255))
    with app.app_context():
        assert list(image_lookup.list_for_room(classroom.id)) == [path]
