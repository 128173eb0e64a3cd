"""A vote about a page of a PDF, in a running class."""

import pytest

from tests.pdfs import make_pdf
from tests.webapp.classroom.conftest import JSON
from tests.webapp.classroom.library.images.test_pdfs import read, sign_in, start_class, upload
from tests.webapp.classroom.rooms.test_class_updates import list_choices, read_form

pytestmark = pytest.mark.integration


def upload_with_question(teacher, words, below=""):
    url = upload(teacher, make_pdf(words)).json["location"]
    text = f"# lecture\n\n---\n![](lecture.pdf#page=1)\n\n? Why?\n- A\n- [x] B\n{below}"
    assert teacher.post(url, data={"plan": text, "version": 1}, headers=JSON).status_code == 200
    return url


def test_students_see_the_page_that_they_vote_on_and_a_changed_page_gets_a_new_vote(app):
    teacher = sign_in(app)
    classroom = start_class(app, teacher, upload_with_question(teacher, "Acks").rpartition("/")[2])
    student = classroom.join()
    classroom.advance_to("voting")
    classroom.vote(student, "A")
    picture = read(student, classroom.url).select_one(".poll-question .pdf-page img")
    assert (picture["alt"], student.get(picture["src"]).status_code) == ("Acks", 200)
    old_key = classroom.room.item_key

    update = f"{upload_with_question(teacher, 'Nacks')}/update/{classroom.id}"
    asked = teacher.post(update, data={"version": 2}, headers=JSON)

    assert "restart-1" in list_choices(asked)
    form = {"version": 2, "choice": "restart-1", "form": read_form(asked).select_one("[name=form]")["value"]}
    assert teacher.post(update, data=form, headers=JSON).status_code == 200
    assert classroom.room.item_key != old_key
    assert "0 voted" in classroom.page("speaker")
    assert read(student, classroom.url).select_one(".poll-question .pdf-page img")["alt"] == "Nacks"


@pytest.mark.parametrize(
    "answer",
    [
        "  - ANSWER",
        "\nANSWER",
        "  - ANSWER\n\n? Second?\n- C\n- D",
        "\n---\nANSWER",
        "\n---\nANSWER\n\n? Second?\n- C\n- D",
    ],
    ids=["explanation", "other text", "above another question", "separated by a button", "both"],
)
def test_the_handout_lacks_the_text_below_a_pages_question(app, answer):
    teacher = sign_in(app)
    url = upload_with_question(teacher, "Acks", f"{answer}\n\n## Next\nNEXT\n")
    classroom = start_class(app, teacher, url.rpartition("/")[2])
    classroom.advance_to("wrap_up")

    handout = classroom.page("handout")

    assert ("Why?" in handout, "ANSWER" in handout, "NEXT" in handout) == (True, False, True)


@pytest.mark.parametrize("more", ["", "\n\n? Second?\n- C\n- D"])
def test_an_export_prints_the_text_below_a_pages_question_with_the_answers(app, more):
    teacher = sign_in(app)
    name = upload_with_question(teacher, "Acks", f"  - BECAUSE{more}").rpartition("/")[2]

    paper = read(teacher, f"/teach/plans/{name}/plan.html").select_one(".paper").text

    assert paper.index("Answers") < paper.index("Answer: B. B") < paper.index("BECAUSE")


@pytest.mark.parametrize(("addition", "start"), [("slide", "## Your title"), ("question", "## A question")])
def test_a_slide_added_after_a_page_follows_its_explanations(app, addition, start):
    teacher = sign_in(app)
    name = upload_with_question(teacher, "Acks").rpartition("/")[2]
    text = "# lecture\n\n---\n![](lecture.pdf#page=1)\n\n? Why?\n- A\n- [x] B\n  - BECAUSE\n"

    edit = teacher.post(f"/teach/plans/edit?id={name}", data={"plan": text, "add": addition, "after": 1})

    (change,) = edit.json["changes"]
    edited = text[: change["start"]] + change["text"] + text[change["end"] :]
    assert edited.index("BECAUSE") < edited.index(start)
