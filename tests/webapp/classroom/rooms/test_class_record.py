"""A class keeps what it showed, whatever happens to its plan, until its instructor removes it."""

import io
import random
import re
from collections import Counter
from dataclasses import dataclass, replace
from itertools import count

import pytest

from tests.decks import make_zip, picture
from tests.markup import parse_html
from tests.pdfs import make_pdf
from tests.webapp.classroom.conftest import JSON
from tests.webapp.classroom.rooms.test_class_updates import (
    NEW,
    QUESTION,
    WELCOME,
    EditedClass,
    count_voted,
    list_choices,
    sign_in_again,
    start_with_a_vote,
    write,
)
from tests.webapp.classroom.rooms.test_update_form import FIXED, SECRET, jump, paused, read_as_student
from webapp.classroom.library.images import image_lookup
from webapp.classroom.rooms import service
from webapp.classroom.rooms.shown_items import list_shown_items

RUN = "## The rerun\n<!-- steps=last /redelivery -->"

pytestmark = pytest.mark.usefixtures("clock")


def list_titles(classroom):
    """Return the titles in the handout that aren't removed, which must be those of the download."""
    titles = [title.text for title in parse_html(classroom.page("handout")).select(".handout > ol > :not(.removed) h2")]
    assert [title.text for title in parse_html(classroom.page("class.html")).select("#slide-list [dir]")] == titles
    return titles


def press_in_handout(classroom, title, label):
    row = next(
        row for row in parse_html(classroom.page("handout")).select(".handout > ol > li") if title in row.h2.text
    )
    assert row.button.text == label
    fields = {field["name"]: field["value"] for field in row.select("input")}
    assert classroom.instructor.post(row.form["action"], data=fields).status_code == 303


def upload(classroom, name, data):
    """Update a class from a new upload with the same title."""
    done = classroom.instructor.post("/teach/plans/upload", data={"file": (io.BytesIO(data), name)}, headers=JSON)
    classroom.plan_url, classroom.version = done.json["location"], 1
    editor = parse_html(classroom.instructor.get(classroom.plan_url).text)
    return classroom.update(text=editor.select_one("#plan").text.lstrip())


@pytest.mark.usefixtures("each_database")
def test_changed_and_deleted_slides_stay_where_they_stood_without_a_question(app):
    classroom = start_with_a_vote(app, WELCOME, NEW, QUESTION, RUN, "## Bye")
    classroom.advance_to("wrap_up")

    done = classroom.update(SECRET, FIXED, NEW, QUESTION.replace("Who", "Who really"), "## Bye")

    assert "keep 3 changed or deleted slides" in done.json["message"]
    assert classroom.update(SECRET, FIXED, NEW, "## Bye", "## More").json["message"] == "The class is updated."
    assert list_titles(classroom) == ["Welcome", "Bread", "Acks", "The rerun", "Bye"]
    assert list(dict.fromkeys(row[0] for row in classroom.report())) == list_titles(classroom)
    seen = read_as_student(classroom)
    assert [text in seen for text in ("jbos", "The correct answer is", "Who really", "unique key")] == [1, 1, 0, 0]


@pytest.mark.sample("ABCD-bCDA-BCDA")
@pytest.mark.parametrize(
    ("old", "new", "kept"),
    [
        ("ABCD", "bCDA", "BCDA"),
        ("ABCD", "CAbD", "CABD"),
        ("ABCDUVW", "UVWAbCD", "ABCD"),
        ("AUVWBCD", "AbCDUVW", "ABCD"),
        ("UBC", "UbC", "UBC"),
    ],
)
def test_a_kept_slide_does_not_follow_a_neighbor_that_has_moved(app, old, new, kept):
    """Each letter is a slide, and a small one has been edited. The class hasn't seen U, V or W before the update."""
    classroom = EditedClass(app, *(f"## {letter}" for letter in old))
    for letter in sorted(set(old) - set("UVW")):
        jump(classroom, old.index(letter))

    assert classroom.update(*(f"## {letter}" for letter in new)).status_code == 200
    jump(classroom, new.index(kept[0] if kept[0] in new else "A"))

    assert "".join(list_titles(classroom)) == kept


def test_students_get_both_versions_of_a_question_and_each_has_its_own_votes(app):
    classroom = start_with_a_vote(app, QUESTION, NEW)
    jump(classroom, 1)
    classroom.update(QUESTION.replace("Acks", "Acks, again"), NEW)
    jump(classroom, 0)
    classroom.advance_to("voting")

    assert count_voted(classroom) == "0 voted"
    assert [row[0] for row in classroom.report() if row[3] == "1"] == ["Acks"]
    rows = [row.text for row in parse_html(classroom.page("handout")).select(".handout > ol > li")]
    assert ["Changed or deleted later" in row for row in rows if "Who acks?" in row] == [True, False]


@pytest.mark.integration
def test_a_kept_slide_has_its_old_pictures_in_each_part_that_was_shown(app):
    def deck(color):
        text = write(paused("Second. ![](2.png)", "Hidden.").replace("First.", "![](1.png) ![](1.png)"), NEW)
        return make_zip({"a.md": text, "1.png": picture(color), "2.png": picture("green")})

    def read_slide():
        slide = parse_html(classroom.page("handout")).select_one(".handout > ol .prose")
        assert all(classroom.instructor.get(image["src"]).status_code == 200 for image in slide.select("img"))
        return str(slide)

    classroom = EditedClass(app, WELCOME)
    classroom.answer(upload(classroom, "a.zip", deck("red")))
    classroom.press()
    classroom.press()
    jump(classroom, 1)
    before = read_slide()

    for color in ("blue", "black"):
        assert classroom.answer(upload(classroom, "a.zip", deck(color))).status_code == 200

    assert (read_slide(), before.count("<img"), "Hidden" in read_as_student(classroom)) == (before, 3, False)
    with app.app_context():
        assert len(set(image_lookup.list_for_room(classroom.id).values())) == 3


@pytest.mark.integration
def test_a_pdf_with_page_numbers_is_replaced_with_one_answer(app):
    def lecture(*titles):
        return make_pdf(*(f"{title}\n{number} / {len(titles)}" for number, title in enumerate(titles, start=1)))

    classroom = EditedClass(app, WELCOME)
    classroom.answer(upload(classroom, "a.pdf", lecture("Queues", "Acks", "Leases", "Retries", "Outbox")))
    for _ in range(3):
        classroom.press()

    asked = upload(classroom, "a.pdf", lecture("Queues", "Acks", "Hints", "Leases", "Retries", "Outbox"))

    assert classroom.answer(asked, "slide-4").status_code == 200
    pictures = parse_html(classroom.page("handout")).select(".handout img")
    assert [" ".join(each["alt"].split()) for each in pictures] == [
        "Queues 1 / 5",
        "Acks 2 / 5",
        "Leases 4 / 6",
    ]
    assert "Hints" not in read_as_student(classroom)


def test_an_order_that_does_not_match_the_plan_is_ignored(app):
    classroom = EditedClass(app, WELCOME, NEW, SECRET)
    classroom.advance_to("wrap_up")
    classroom.update(NEW, SECRET)

    for order in ("0 2 1", "1 2", "0 1 2 3"):
        with app.extensions["database"].transaction(write=True) as connection:
            query = "UPDATE rooms SET item_order = ?, version = version + 1 WHERE id = ?"
            connection.execute(query, (order, classroom.id))
        assert list_titles(classroom) == ["Bread", "Solution", "Welcome"]


@pytest.mark.keeps_postgres
@pytest.mark.usefixtures("each_database")
def test_a_removed_slide_stays_out_until_it_is_put_back_even_if_it_is_shown_again(app):
    classroom = EditedClass(app, WELCOME, RUN, "---\nA picture.")
    classroom.advance_to("wrap_up")
    assert "The rerun" in read_as_student(classroom)

    press_in_handout(classroom, "The rerun", "Remove")
    jump(classroom, 1)
    classroom.advance_to("wrap_up")

    assert "The rerun" not in read_as_student(classroom)
    assert list_titles(classroom) == ["Welcome", "Welcome"]
    press_in_handout(classroom, "The rerun", "Put back")
    assert list_titles(classroom) == ["Welcome", "The rerun", "The rerun"]


def test_a_slide_that_an_update_restores_is_kept_once_it_is_shown_and_needs_a_new_remove(app):
    classroom = EditedClass(app, WELCOME, RUN)
    classroom.advance_to("wrap_up")
    press_in_handout(classroom, "The rerun", "Remove")

    classroom.update(WELCOME)
    classroom.update(WELCOME, RUN)
    assert list_titles(classroom) == ["Welcome"]
    jump(classroom, 1)

    assert list_titles(classroom) == ["Welcome", "The rerun"]


def test_a_removed_question_stays_out_when_its_vote_starts_again(app):
    classroom = start_with_a_vote(app, WELCOME, QUESTION)
    press_in_handout(classroom, "A question", "Remove")

    done = classroom.answer(classroom.update(WELCOME, QUESTION.replace("Who", "Who really")), "restart-2")

    assert "until you put it back" in done.json["message"]
    assert list_titles(classroom) == ["Welcome"]
    assert classroom.post("handout", item=1, removed=0).status_code == 409


def test_only_the_instructor_removes_a_slide_also_long_after_the_class(app, clock):
    classroom = EditedClass(app, WELCOME, SECRET)
    student = classroom.join()
    classroom.advance_to("ended")
    assert student.post(f"{classroom.teach_url}/handout", data={"item": 1, "removed": 1}).status_code == 403
    assert classroom.post("handout", item="x", removed=1).status_code == 400
    clock.now += 30 * 24 * 3600

    press_in_handout(sign_in_again(classroom), "Solution", "Remove")

    assert list_titles(classroom) == ["Welcome"]
    assert "Solution" in classroom.page("report")


@dataclass(frozen=True)
class Slide:
    """A slide whose only text is the word for its `topic`. A question also has options."""

    topic: int
    options: tuple[str, ...] = ()

    def __str__(self):
        lines = [f"? topic{self.topic}x", *(f"- {option}" for option in self.options)]
        return "\n".join(["## Quiz", *lines]) if self.options else f"## Slide\ntopic{self.topic}x"


def edit_at_random(rng, slides, topics):
    slides = list(slides)
    for _ in range(rng.randint(1, 3)):
        index = rng.randrange(len(slides))
        slide = slides[index]
        match rng.choice(["repeat", "insert", "delete", "move", "reword", "reword", "shuffle", "option"]):
            case "repeat":
                slides.insert(rng.randint(0, len(slides)), slide)
            case "insert":
                slides.insert(index, Slide(next(topics), rng.choice([(), ("Yes", "No")])))
            case "delete" if len(slides) > 1:
                del slides[index]
            case "move":
                slides.insert(rng.randrange(len(slides)), slides.pop(index))
            case "reword":
                slides[index] = replace(slide, topic=next(topics))
            case "shuffle":
                slides[index] = replace(slide, options=slide.options[::-1])
            case "option" if slide.options:
                slides[index] = replace(slide, options=(f"Maybe {next(topics)}", *slide.options[1:]))
    return slides


def describe(question):
    return question.html, frozenset(option.text for option in question.options)


class RandomClass:
    """A class, and what a spectator has noted of it by key: each slide's word, each vote, and the removed slides."""

    def __init__(self, app, rng, seen):
        self.rng, self.seen, self.topics = rng, seen, count(3)
        self.slides = [rng.choice([Slide(0), Slide(1, ("Yes", "No")), Slide(2, ("Yes", "No"))]) for _ in range(4)]
        self.classroom = EditedClass(app, *map(str, self.slides))
        self.student = self.classroom.join()
        self.shown, self.cast, self.removed = {}, {}, set()

    def watch(self):
        room = self.classroom.room
        self.shown[room.item_key] = re.search(r"topic\d+x", room.item.html)[0]

    def move(self):
        jump(self.classroom, self.rng.randrange(len(self.slides)))
        self.watch()
        room = self.classroom.room
        if room.item.question and room.item_key not in self.cast and self.rng.random() < 0.7:
            self.classroom.advance_to("voting")
            option = self.rng.choice(room.item.question.options)
            assert self.classroom.vote(self.student, option.letter).status_code == 200
            self.cast[room.item_key] = (describe(room.item.question), option.text)
            for _ in range(self.rng.randrange(2)):
                self.classroom.press()

    def remove_or_put_back(self):
        key = self.rng.choice(list(self.shown))
        self.removed ^= {key}
        assert self.classroom.post("handout", item=key, removed=int(key in self.removed)).status_code == 200

    def update(self):
        key = self.classroom.room.item_key
        self.slides = edit_at_random(self.rng, self.slides, self.topics)
        response, kind = self.classroom.update(*map(str, self.slides)), "no form"
        if response.status_code == 409:
            choice = self.rng.choice(list_choices(response))
            kind, _, number = choice.partition("-")
            response = self.classroom.answer(response, choice)
            assert self.classroom.room.state.item == int(number) - 1
        assert response.status_code == 200
        self.seen[kind] += 1
        room = self.classroom.room
        if kind == "restart":
            del self.shown[key]
            self.removed = {room.item_key if each == key else each for each in self.removed}
        if kind == "votes":
            (_, old_texts), text = self.cast[key]
            _, texts = describe(room.item.question)
            self.cast[key] = (describe(room.item.question), text if text in texts else min(texts - old_texts))
        if kind == "no form":
            assert self.shown[key] in room.item.html
        self.watch()

    def check(self):
        kept = [word for key, word in self.shown.items() if key not in self.removed]
        assert set(re.findall(r"topic\d+x", self.classroom.page("class.html"))) == set(kept)
        with self.classroom.app.app_context():
            items = list_shown_items(*service.list_shown_screens(self.classroom.room))
            assert Counter(re.search(r"topic\d+x", each.html)[0] for each in items) == Counter(kept)
            polls = [each.poll for each in service.get_report(self.classroom.room) if each.poll]
        votes = [
            (describe(poll), each.text) for poll in polls for each in poll.options for _ in range(sum(each.counts))
        ]
        assert Counter(votes) == Counter(self.cast.values())


@pytest.mark.integration
def test_the_download_has_exactly_what_was_shown_and_votes_move_only_when_they_are_kept(app, until_reached):
    rng, seen = random.Random(7), Counter()

    def run_class():
        random_class = RandomClass(app, rng, seen)
        for _ in range(5):
            random_class.move()
            if rng.random() < 0.3:
                random_class.remove_or_put_back()
            random_class.move()
            random_class.update()
            random_class.check()

    until_reached(run_class, seen, ["no form", "slide", "votes", "restart", "skip"], times=3)
