"""What an upload and the commands ask and say about a file."""

import io
from argparse import Namespace
from textwrap import indent
from zipfile import ZipFile

import pytest

from tests.decks import make_zip, picture
from tests.markup import parse_html
from tests.webapp.classroom.conftest import JSON, KEY
from tests.webapp.classroom.slides.test_separators import DASHES_IN_NOTE, HEADING_IN_NOTE
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.dialects import DECK_MARKER, PLAN_MARKER
from webapp.cli import main, serve
from webapp.cli.arguments import CommandError

LOSSY = '---\ntheme: default\n---\n# Queues\n---\nsrc: ./more.md\n---\n---\n## Demo\n<video src="demo.mp4"></video>\n'


@pytest.fixture
def instructor(app):
    client = app.test_client()
    client.post("/teach/sign-in", data={"key": KEY})
    return client


def upload(client, headers=JSON, text=HEADING_IN_NOTE, **form):
    file = (io.BytesIO(text.encode()), "talk.md")
    return client.post("/teach/plans/upload", data={"file": file, **form}, headers=headers)


def start_server(path):
    serve._create_app(Namespace(dev=False, database=path.parent / "db", prefix="", class_mode=True, plan=str(path)))


@pytest.mark.parametrize(("text", "words"), [(HEADING_IN_NOTE, "may be private"), (DASHES_IN_NOTE, 'has "--"')])
def test_an_upload_asks_whether_only_dashes_start_a_slide(instructor, text, words):
    response = upload(instructor, text=text)
    page = parse_html(upload(instructor, headers={"Accept": "text/html"}, text=text).text)

    assert words in response.json["slides_question"]
    assert (response.status_code, response.json["problems"][0]["field"]) == (400, "slides")
    assert page.select_one("label[for=slides]").text == response.json["slides_question"]
    assert not page.select_one("#slides").has_attr("disabled")


@pytest.mark.parametrize(("answer", "count"), [("dashes", 2), ("headings", 3)])
@pytest.mark.parametrize("margin", ["", "    "])
def test_the_answer_is_kept_in_the_plan(instructor, answer, count, margin):
    url = upload(instructor, text=indent(HEADING_IN_NOTE, margin), slides=answer).json["location"]

    assert len(lesson_plans.parse(instructor.get(f"{url}/plan.md").text).items) == count


@pytest.mark.parametrize("note", ["", "Note: Hi\n\n## More\n"])
def test_a_zip_keeps_the_images_that_either_answer_would_show(instructor, note):
    text = f'# Talk\n{note}\n---\n<!-- .slide: data-background-image="a.png" -->\n## A picture'
    file = (io.BytesIO(make_zip({"talk.md": text, "a.png": picture("red")})), "talk.zip")
    url = instructor.post("/teach/plans/upload", data={"file": file, "slides": "dashes"}, headers=JSON).json["location"]
    download = instructor.post(f"{url}/download", data={"plan": f"{DECK_MARKER}\n{text}"})

    assert ZipFile(io.BytesIO(download.data)).read("a.png") == picture("red")


def test_a_zip_can_have_a_quarto_file(instructor):
    file = (io.BytesIO(make_zip({"talk.qmd": "---\ntitle: Talk\n---\n## One"})), "talk.zip")

    assert "location" in instructor.post("/teach/plans/upload", data={"file": file}, headers=JSON).json


def test_the_commands_name_the_line_to_add_for_either_answer(tmp_path, capsys):
    path = tmp_path / "talk.md"
    path.write_text(HEADING_IN_NOTE)

    assert main(["export", str(path), "--output", str(tmp_path / "talk.html")]) != 0
    with pytest.raises(CommandError) as refusal:
        start_server(path)
    for message in (capsys.readouterr().err, str(refusal.value)):
        assert all(text in message for text in ("Line 10", DECK_MARKER, PLAN_MARKER))


def test_the_commands_say_what_they_left_out(tmp_path, capsys):
    path = tmp_path / "talk.md"
    path.write_text(LOSSY)

    assert main(["export", str(path), "--output", str(tmp_path / "talk.html")]) == 0
    start_server(path)
    output = capsys.readouterr().err
    assert output.count("Line 6 includes another file") == output.count("Line 10 has <video>") == 2


def test_an_uploaded_deck_of_headings_gets_a_format(instructor):
    url = upload(instructor, text="---\ntitle: Queues\n---\n## One\n## Two\n").json["location"]

    assert instructor.get(f"{url}/plan.md").text == "---\ntitle: Queues\nformat: revealjs\n---\n## One\n## Two\n"
