import io
from urllib.parse import urlsplit

import pytest
from bs4 import BeautifulSoup

from tests.pdfs import make_locked_pdf, make_pdf
from tests.webapp.classroom.conftest import JSON
from tests.webapp.classroom.library.images.test_pdfs import (
    LECTURE,
    TITLES,
    count_rows,
    list_titles,
    read,
    sign_in,
    start_class,
    start_server,
    upload,
)
from webapp.classroom.library.editing import image_edits, preview, slide_edits
from webapp.classroom.library.editing.slide_edits import Draft
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.page_ranges import Page

PDFS = {"a.pdf": [Page(f"a/{number}.webp", "") for number in range(1, 5)]}
NOTED = "# lecture\n\n---\n![](lecture.pdf#page=1-2)\n\nNote: Mine.\n\n---\n![](lecture.pdf#page=3)\n"
REVISED = make_pdf("Welcome", "Queues\nWhy they help", "Acks, again", "The answer")
NEW_TITLES = ["Page 1 · Welcome", "Page 2 · Queues Why they help", "Page 3 · Acks, again", "Page 4 · The answer"]


@pytest.mark.parametrize(
    "text",
    [
        "# T\n\n---\n![](a.pdf#page=1-4)\n\nNote: Last.\n",
        "# T\n![](a.pdf)",
        "# T\n## Part\n![](a.pdf#page=1-2)\n![](a.pdf#page=3-4&check)\nText",
        "---\nmarp: true\n---\n# T\n![](a.pdf#page=1-3)\n\n---\n<!-- 9 min optional -->\n![](a.pdf#page=2-4)\n",
    ],
)
def test_slide_or_note_can_be_added_at_any_page(app, text):
    with app.test_request_context():
        draft = Draft(text, PDFS)
        for index, slide in enumerate(draft.slides):
            [change] = slide_edits.add_slide(draft, index, slide_edits.TEMPLATES["slide"]).changes
            assert change.text.removesuffix(change.rest).rstrip("\n-").endswith("A speaker note.")
            titles = [slide.title for slide in draft.after(change).slides]
            assert titles.pop(index + 1) == "Your title"
            assert titles == [slide.title for slide in draft.slides]
            if slide.title.startswith("Page") and not slide.notes:
                [change] = slide_edits.add_note(draft, index).changes
                assert draft.after(change).slides[index].notes_text == slide_edits.NOTE_PLACEHOLDER


@pytest.mark.parametrize("start", ["# T\n\n---\n", "---\nmarp: true\n---\n# T\n\n---\n"], ids=["plan", "deck"])
@pytest.mark.parametrize("rest", ["\n", "\n\nNote: Mine.\n", "\n\n? Why?\n- A\n- B\n", "\n![](a.pdf#page=3-4)\n"])
def test_image_added_at_a_range_gets_the_slide_after_its_pages(app, start, rest):
    above = f"{start}![](a.pdf#page=1-2)"
    with app.test_request_context():
        draft = Draft(above + rest, PDFS)

        [change] = image_edits.add_image(draft, len(above), "fig.png", "new.png").changes

        contents = draft.after(change).contents
    added = contents.pop(3)
    assert (added.screen, added.notes, added.questions) == (["![fig](<new.png>)"], [], [])
    assert contents == draft.contents


def test_slide_without_a_heading_is_not_listed_as_the_page_before_it(app):
    with app.test_request_context():
        plan = lesson_plans.parse("# T\n\n---\n![](a.pdf#page=1-2)\n\nText\n", PDFS)

    assert [item.title for item in plan.items] == ["Page 1", "Page 2", "After page 2"]


def compare(client, url, data, name="lecture.pdf", text=NOTED):
    """Send a PDF with the preview's button."""
    button = read(client, url).select_one("button[name=pdf]")
    form = {"plan": text, "pdf": button["value"], "file": (io.BytesIO(data), name)}
    return client.post(button["data-url"], data=form, headers=JSON)


def open_dialog(client, url, data, text=NOTED):
    return BeautifulSoup(compare(client, url, data, text=text).json["questions"], "html.parser")


def replace_pdf(client, url, data, text=NOTED):
    return confirm(client, open_dialog(client, url, data, text), text)


def confirm(client, dialog, text=NOTED, **answers):
    """Unless `answers` say otherwise, this accepts the pages that the dialog suggests, and shows the rest."""
    form = dialog.select_one("#pdf-answers")
    places = (f"{pair['data-old']}:{pair.select_one('[type=number]')['value']}" for pair in form.select("[data-old]"))
    show = " ".join(page["data-new"] for page in form.select("[data-new]"))
    fields = {"pdf": "lecture.pdf", "new_pdf": form["data-new-pdf"], "places": " ".join(places), "show": show}
    return client.post(form["action"], data={"plan": text, **fields, **answers}, headers=JSON)


def save(client, url, text, version):
    return client.post(url, data={"plan": text, "version": version}, headers=JSON).json["location"]


@pytest.mark.integration
@pytest.mark.keeps_postgres
@pytest.mark.usefixtures("each_database")
def test_replaced_pdf_keeps_a_note_and_the_earlier_text_still_has_the_earlier_pages(app):
    teacher = sign_in(app)
    url = upload(teacher, LECTURE).json["location"]

    text = replace_pdf(teacher, url, REVISED).json["plan"]

    assert list_titles(teacher, url) == TITLES
    assert list_titles(teacher, save(teacher, url, text, 1)) == NEW_TITLES
    (noted,) = read(teacher, url).select(".card:has(.preview-notes)")
    assert "Acks, again" in noted.h2.text
    assert noted.select_one(".pdf-page a")["href"] == noted.img["src"]
    assert list_titles(teacher, save(teacher, url, NOTED, 2)) == TITLES
    refusal = compare(teacher, url, REVISED, text=NOTED.replace("1-2", "1,2"))
    assert "Line 4 has a range that can't be read" in refusal.json["message"]


@pytest.mark.integration
def test_another_instructor_replaces_the_pdf_in_a_copy_that_outlasts_the_original(app):
    owner, other = sign_in(app), sign_in(app)
    url = upload(owner, LECTURE).json["location"]

    copy_url = save(other, url, replace_pdf(other, url, REVISED).json["plan"], 1)

    assert urlsplit(copy_url).path != url
    assert list_titles(owner, url) == TITLES
    assert owner.post(f"{url}/delete", data={"version": 1}, headers=JSON).status_code == 200
    assert list_titles(other, copy_url) == NEW_TITLES


@pytest.mark.integration
def test_class_is_updated_with_a_replaced_pdf_and_keeps_its_vote(app):
    teacher = sign_in(app)
    text = "# lecture\n![](lecture.pdf#page=1)\n## Vote\n? Why?\n- A\n- B\n---\n![](lecture.pdf#page=2-3)\n"
    url = save(teacher, upload(teacher, LECTURE).json["location"], text, 1)
    classroom = start_class(app, teacher, url.rpartition("/")[2])
    student = classroom.join()
    classroom.advance_to("voting")
    classroom.vote(student, "A")

    form = {"plan": replace_pdf(teacher, url, REVISED, text=text).json["plan"], "version": 2}
    response = teacher.post(f"{url}/update/{classroom.id}", data=form, headers=JSON)

    assert response.status_code == 200
    assert [item.title for item in classroom.room.plan.items] == [*NEW_TITLES[:2], "Vote", *NEW_TITLES[2:]]
    assert "1 voted" in classroom.page("speaker")
    while classroom.room.state.item < 3:
        classroom.press()
    picture = read(student, classroom.url).select_one(".pdf-page img")
    assert (picture["alt"], student.get(picture["src"]).status_code) == ("Acks, again", 200)


@pytest.mark.integration
@pytest.mark.parametrize(("last", "chosen"), [("3", ["show"] * 4), ("2", [])], ids=["all shown", "one left out"])
def test_dialog_preselects_only_sure_matches_and_show_if_nothing_is_left_out(app, last, chosen):
    teacher = sign_in(app)
    url = upload(teacher, LECTURE).json["location"]
    text = f"# T\n![](lecture.pdf#page=1)\nNote: A\n---\n![](lecture.pdf#page=2-{last})\nNote: B\n"

    dialog = open_dialog(teacher, url, make_pdf("New", "Queues\nWhy they help", "Nacks", "A reply"), text)

    pairs = [(pair["data-old"], bool(pair.select("[checked]"))) for pair in dialog.select("[data-old]")]
    assert pairs == [*((number, False) for number in sorted({last, "3"})), ("1", True)]
    assert [choice["value"] for choice in dialog.select("[data-new] [checked]")] == chosen
    assert {teacher.get(picture["src"]).status_code for picture in dialog.select("img")} == {200}


@pytest.mark.integration
def test_bad_answers_are_refused_by_name(app):
    teacher = sign_in(app)
    url = upload(teacher, LECTURE).json["location"]
    dialog = open_dialog(teacher, url, REVISED)
    answers = [("places", ""), ("places", "2=3"), ("places", "2:9"), ("show", ""), ("show", "9" * 5_000)]
    answers += [("leave_out", "x"), ("new_pdf", "\0-0123456789ab.pdf"), ("pdf", "other.pdf")]

    for field, value in answers:
        response = confirm(teacher, dialog, **{field: value})
        assert (response.status_code, response.json["problems"][0]["field"]) == (400, field)
    assert "Choose it again" in confirm(teacher, dialog, new_pdf="a-0123456789ab.pdf").json["message"]


def test_preview_says_that_replacing_needs_javascript(app):
    response = sign_in(app).post("/teach/plans/preview", data={"plan": NOTED})

    page = BeautifulSoup(response.text, "html.parser")

    assert "needs JavaScript" in page.select_one(".preview-pdf .no-script-only").text
    assert page.select_one("button.script-only[name=pdf]")


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "data", "cause"),
    [("a.pdf", make_locked_pdf(), "needs a password"), ("a.pptx", b"PK", "as a PDF"), ("a.md", b"#", "must be a PDF")],
    ids=["locked", "PowerPoint", "Markdown"],
)
def test_bad_replacement_names_the_cause_and_stores_nothing(app, name, data, cause):
    teacher = sign_in(app)
    url = upload(teacher, LECTURE).json["location"]
    before = count_rows(app)

    assert cause in compare(teacher, url, data, name).json["message"]
    assert count_rows(app) == before


@pytest.mark.integration
def test_pdf_is_not_replaced_while_a_range_goes_past_its_end(app):
    teacher = sign_in(app)
    url = upload(teacher, LECTURE).json["location"]
    before = count_rows(app)

    response = compare(teacher, url, REVISED, text=NOTED.replace("page=3", "page=3-4"))

    assert "Line 9 goes past the end" in response.json["message"]
    assert count_rows(app) == before


@pytest.mark.integration
def test_stored_check_is_listed_and_a_pages_move_names_one_of_two_pdfs(app):
    teacher = sign_in(app)
    url = upload(teacher, LECTURE).json["location"]
    assert not read(teacher, "/teach").find("a", string="Pages to check")
    save(teacher, url, "# T\n---\n![](lecture.pdf#page=1-2&check)\nNote: Mine.\n---\n![](b.pdf)", 1)

    page = read(teacher, url)

    assert read(teacher, "/teach").find("a", string="Pages to check")["href"].endswith("#left-out")
    assert "Line 3 shows page 2, which you may have left out" in page.select_one("#left-out").text
    assert "lecture.pdf" in page.select_one("[data-page='2'] [data-arrange=move]")["data-label"]


def test_teach_says_how_to_upload_a_pdf_without_a_key(tmp_path):
    page = read(start_server(tmp_path, INSTRUCTOR_KEY="").test_client(), "/teach")

    assert "PDF" in page.select_one("#voting").text
    assert "queue-lab --class" in page.select_one("#voting").text


@pytest.mark.integration
def test_preview_has_left_out_pages_unreadable_ranges_and_the_size_of_the_download(app, monkeypatch):
    teacher = sign_in(app)
    url = upload(teacher, LECTURE).json["location"]
    save(teacher, url, "# T\n![](lecture.pdf#page=1-2)\n## More\n![](lecture.pdf#page=1,3)", 1)

    page = read(teacher, url)

    assert [picture["alt"] for picture in page.select("#unused-pages img")] == ["The answer"]
    assert [picture["loading"] for picture in page.select("#preview img")] == ["lazy"] * 3
    assert "shows no page" in page.select(".preview-items > li")[-1].text
    assert "able to download" not in page.text
    monkeypatch.setattr(preview, "MAX_FILE_IMAGE_BYTES", 100)
    assert "able to download" in read(teacher, url).text


@pytest.mark.integration
def test_plan_file_whose_pdf_has_lost_a_page_opens_as_a_copy_instead_of_a_class(tmp_path):
    (tmp_path / "plan.md").write_text(NOTED)
    (tmp_path / "lecture.pdf").write_bytes(LECTURE)
    app = start_server(tmp_path, PLAN=tmp_path / "plan.md")
    teacher = sign_in(app)
    (tmp_path / "lecture.pdf").write_bytes(make_pdf("Acks", "The answer"))
    form = {"name": "your-plan"}

    before = count_rows(app)
    address = read(teacher, "/teach").select_one(".plan [hx-get]")["hx-get"]
    assert count_rows(app) == before  # Teach doesn't wait for the PDF's pages.
    assert "goes past the end" in read(teacher, address).text
    assert app.test_client().get(address).status_code == 403
    assert teacher.post("/teach", data=form, headers=JSON).json["problems"]
    editor = read(teacher, teacher.post("/teach", data=form).location)
    assert "may now come before its vote" in editor.text
    assert len(editor.select(".pdf-page img")) == 2
    (tmp_path / "lecture.pdf").write_bytes(LECTURE)
    assert teacher.post("/teach", data=form, headers=JSON).json["id"]


@pytest.mark.parametrize("url", ["/teach/plans/upload/pdf", "/teach/plans/replace-pdf"])
def test_only_an_instructor_can_send_a_replacement(app, url):
    assert app.test_client().post(url, headers=JSON).status_code == 403


@pytest.mark.parametrize(
    ("text", "is_suggested"),
    [
        ("# T\n## A\n$x^2$", True),
        ("# T\n## A\n```mermaid\ngraph\n```", True),
        ("---\ntheme: gaia\n---\n# T\n\n---\n# A", True),
        ("# T\n## A\n![](missing.png)", False),
    ],
)
def test_preview_suggests_a_pdf_for_diagrams_math_and_themes(app, text, is_suggested):
    preview = sign_in(app).post("/teach/plans/preview", data={"plan": text}).text

    assert ("export it as a PDF" in preview) == is_suggested
