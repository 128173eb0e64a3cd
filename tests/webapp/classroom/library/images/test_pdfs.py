import io
import socket
import unicodedata
import zipfile
from types import SimpleNamespace

import pytest
from bs4 import BeautifulSoup

from tests.pdfs import Page, link, make_locked_pdf, make_pdf, make_wide_pdf, text
from tests.webapp.classroom.conftest import JSON, KEY, Classroom
from webapp import create_app
from webapp.classroom.library import pdf_files
from webapp.classroom.library.images import image_store
from webapp.classroom.pictures import worker
from webapp.classroom.plans import lesson_plans
from webapp.cli import main

LECTURE = make_pdf(Page(text("Queues") + text("Why they help", y=280, size=18)), "Acks", "The answer")
TITLES = ["Page 1 · Queues", "Page 2 · Acks", "Page 3 · The answer"]
SVG = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'


def sign_in(app):
    client = app.test_client()
    client.post("/teach/sign-in", data={"key": KEY})
    return client


def start_server(folder, **config):
    return create_app({"TESTING": True, "DATABASE": folder / "data.sqlite3", "INSTRUCTOR_KEY": KEY, **config})


def make_zip(files):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return data.getvalue()


def upload(client, data, name="lecture.pdf", **form):
    return client.post("/teach/plans/upload", data={"file": (io.BytesIO(data), name), **form}, headers=JSON)


def read(client, url):
    return BeautifulSoup(client.get(url).text, "html.parser")


def list_titles(client, url):
    return [heading.text for heading in read(client, url).select(".preview-items .card:has(.pdf-page img) h2")]


def start_class(app, client, name):
    classroom = Classroom.__new__(Classroom)
    classroom.app, classroom.instructor = app, client
    classroom.id = client.post("/teach", data={"name": name}, headers=JSON).json["id"]
    classroom.url, classroom.teach_url = f"/class/{classroom.id}", f"/teach/{classroom.id}"
    return classroom


def count_rows(app):
    with app.extensions["database"].transaction() as connection:
        return [connection.execute(f"SELECT count(*) FROM {name}").fetchone()[0] for name in ("images", "saved_plans")]


@pytest.fixture
def teacher(app):
    return sign_in(app)


@pytest.mark.integration
def test_uploaded_pdf_is_taught_and_students_get_only_the_pages_that_were_shown(app, teacher):
    url = upload(teacher, LECTURE, "Week_3 *queues* [v2] #1.pdf").json["location"]
    classroom = start_class(app, teacher, url.rpartition("/")[2])
    student = classroom.join()

    classroom.press()

    assert classroom.room.plan.title == "Week_3 *queues* [v2] #1"
    assert [item.title for item in classroom.room.plan.items] == list_titles(teacher, url) == TITLES
    (picture,) = read(student, classroom.url).select("img.plan-image")
    assert picture["alt"] == "Queues Why they help"
    assert student.get(picture["src"]).mimetype == "image/webp"
    classroom.post("move", command="end", version=classroom.room.version)
    classroom.press()
    kept = student.get(f"{classroom.url}/class.html").text
    assert kept.count("data:image/webp") == 1
    assert "The answer" not in kept


@pytest.mark.integration
def test_downloaded_plan_works_on_another_server_as_an_upload_and_as_its_plan_file(teacher, tmp_path):
    url = upload(teacher, LECTURE).json["location"]
    download = teacher.get(f"{url}/download").data
    zipfile.ZipFile(io.BytesIO(download)).extractall(tmp_path)

    other = sign_in(start_server(tmp_path, PLAN=tmp_path / "lecture.md"))

    assert list_titles(other, upload(other, download, "lecture.zip").json["location"]) == TITLES
    assert list_titles(other, "/teach/plans/new?copy=your-plan") == TITLES


@pytest.mark.integration
@pytest.mark.parametrize(
    "files",
    [
        {"week 3/lecture.pdf": LECTURE, "week 3/lecture.pptx": "x", "__MACOSX/._lecture.pdf": "x"},
        {"plan.md": "# Queues\n\n![](pdf/My lecture.pdf)\n", "pdf/My lecture.pdf": LECTURE, "other.pdf": "x"},
    ],
)
def test_pdf_works_in_a_zip(teacher, files):
    assert list_titles(teacher, upload(teacher, make_zip(files), "deck.zip").json["location"]) == TITLES


@pytest.mark.parametrize("other", ["talk/img/plot.pdf", "talk/slides.pdf", "talk/handout.odt"])
def test_zip_of_a_deck_with_images_asks_nothing_about_its_other_files(teacher, other):
    files = {"talk/slides.md": "# Talk\n\n## Plot\n\n![](img/plot.svg)\n", "talk/img/plot.svg": SVG, other: LECTURE}

    url = upload(teacher, make_zip(files), "talk.zip").json["location"]

    assert "![](img/plot.svg)" in teacher.get(f"{url}/plan.md").text


@pytest.mark.sample("README.md-")
@pytest.mark.parametrize(
    ("name", "about"),
    [
        ("README.md", "# About\n\nSee [the slides](lecture.pdf)."),
        ("README.md", ""),
        ("week 3/Readme.md", "# About\n\n![](/logo.svg)"),
        ("notes.md", "# About\n\n![](missing.png)"),
    ],
)
def test_zip_with_a_readme_asks_which_file_has_the_slides(teacher, name, about):
    files = {name: about, "logo.svg": SVG, "week 3/logo.svg": SVG}
    with_pdf, with_pptx = (make_zip({**files, slides: LECTURE}) for slides in ("lecture.pdf", "a.pptx"))

    assert upload(teacher, with_pdf, "a.zip").json["markdown_names"] == [name, "lecture.pdf"]
    assert upload(teacher, with_pptx, "a.zip").json["markdown_names"] == [name, "a.pptx"]
    assert list_titles(teacher, upload(teacher, with_pdf, "a.zip", markdown="lecture.pdf").json["location"]) == TITLES


def test_pdf_that_is_added_as_an_image_is_told_where_to_go(teacher):
    response = teacher.post("/teach/plans/upload/image", data={"file": (io.BytesIO(LECTURE), "a.pdf")}, headers=JSON)

    assert response.status_code == 400
    assert "is a PDF, not an image. Upload it on Teach" in response.json["message"]


@pytest.mark.integration
def test_plan_file_can_be_a_pdf_that_changes(tmp_path):
    file = tmp_path / "Lecture (50% done) #3.pdf"
    file.write_bytes(LECTURE)
    app = start_server(tmp_path, PLAN=file)
    client = sign_in(app)
    assert [item.title for item in start_class(app, client, "your-plan").room.plan.items] == TITLES

    file.write_bytes(make_pdf("Retries"))

    picture = read(client, "/teach/plans/your-plan/present?screen=2").select_one(".pdf-page img")
    assert picture["alt"] == "Retries"
    assert client.get(picture["src"]).status_code == 200


@pytest.mark.integration
@pytest.mark.parametrize("name", ["Week 3: Queues.pdf", unicodedata.normalize("NFD", "강의 Übung.pdf")])
def test_any_name_works_in_an_upload_and_in_a_link_as_the_plan_file(tmp_path, name):
    (tmp_path / "slides.pdf").write_bytes(LECTURE)
    (tmp_path / "today").mkdir()
    (tmp_path / "today" / name).symlink_to(tmp_path / "slides.pdf")

    client = sign_in(start_server(tmp_path, PLAN=tmp_path / "today" / name))

    assert list_titles(client, "/teach/plans/new?copy=your-plan") == TITLES
    assert list_titles(client, upload(client, LECTURE, name).json["location"]) == TITLES


@pytest.mark.integration
def test_abandoned_upload_leaves_the_pages_that_its_repetition_is_using(app, teacher, monkeypatch):
    pdf = make_pdf("Sent twice")
    first_request = app.app_context()
    first_upload = image_store.all_or_nothing()
    with first_request:
        first_upload.__enter__()
        image_store.store_sent_pdf([pdf])

    def abandon_the_first():
        with first_request:
            first_upload.__exit__(TimeoutError, TimeoutError(), None)

    monkeypatch.setattr("webapp.classroom.views.plan_files.refuse_abandoned_write", abandon_the_first)

    assert list_titles(teacher, upload(teacher, pdf).json["location"]) == ["Page 1 · Sent twice"]


@pytest.mark.integration
def test_command_exports_a_pdf_and_names_what_is_wrong_with_one(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "lecture.pdf").write_bytes(LECTURE)
    (tmp_path / "locked.pdf").write_bytes(make_locked_pdf())

    assert main(["export", "lecture.pdf"]) == 0
    assert main(["export", "locked.pdf"]) != 0

    assert (tmp_path / "lecture.html").read_text().count("data:image/webp") == 3
    assert "locked.pdf needs a password" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("name", "data", "cause"),
    [
        ("a.pdf", make_locked_pdf(), "needs a password"),
        ("a.pdf", LECTURE[:-500], "is a damaged PDF"),
        ("a.pdf", b"<html>Sign in</html>", "is a damaged PDF"),
        ("a.pdf", make_pdf(*["x"] * 501), "has 501 pages"),
        ("a.pdf", make_pdf("New", "x").replace(b"6 0 R]", b"9 0 R]"), "its page 2 is damaged"),
        ("a.pdf", make_wide_pdf("(Typst 0.15.1)"), 'Turn off "show notes on second screen"'),
        ("a.zip", make_zip({"a.md": "# A\n![](b.pdf)", "b.pdf": make_locked_pdf()}), '"b.pdf", which needs a pass'),
        ("a.zip", make_zip({"week 3/b.pptx": "x"}), '"week 3/b.pptx", which is a PowerPoint'),
        ("a.PNG", b"\x89PNG", "is an image"),
        ("a.svg", b"<svg/>", "is an image"),
        ("a.ppt", b"\xd0\xcf\x11\xe0", "export it as a PDF"),
        ("a.key", make_zip({"Data/figure.pdf": LECTURE}), "export it as a PDF"),
        ("renamed.pdf", make_zip({"ppt/presentation.xml": ""}), "export it as a PDF"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_bad_file_is_refused_with_its_cause_and_saves_nothing(app, teacher, name, data, cause):
    before = count_rows(app)

    response = upload(teacher, data, name)

    assert response.status_code == 400
    assert cause in response.json["message"]
    assert count_rows(app) == before


@pytest.mark.sample("MAX_DECK_BYTES-must be at most")
@pytest.mark.parametrize(("limit", "cause"), [("MAX_DECK_BYTES", "must be at most"), ("MAX_PDF_S", "takes more than")])
def test_pdf_over_a_limit_is_refused(teacher, monkeypatch, limit, cause):
    monkeypatch.setattr(pdf_files, limit, 0)

    assert cause in upload(teacher, LECTURE).json["message"]


@pytest.mark.integration
def test_wait_for_other_uploads_does_not_count_toward_the_time_limit(teacher, monkeypatch):
    clock, convert_each = SimpleNamespace(monotonic=lambda: 1), worker.convert_each

    def wait_and_convert(*arguments):
        clock.monotonic = lambda: 1000
        yield from convert_each(*arguments)

    monkeypatch.setattr(pdf_files, "time", clock)
    monkeypatch.setattr(worker, "convert_each", wait_and_convert)

    assert "location" in upload(teacher, LECTURE).json


@pytest.mark.integration
def test_conversion_stops_when_its_browser_leaves(app, teacher, monkeypatch):
    server_end, browser_end = socket.socketpair()
    teacher.environ_base["queue_lab.socket"] = server_end
    before, stored, store = count_rows(app), [], image_store.store

    def store_and_leave(*arguments):
        browser_end.close()
        stored.append(store(*arguments))

    monkeypatch.setattr(image_store, "store", store_and_leave)

    with server_end:
        response = upload(teacher, make_pdf("Left 1", "Left 2", "Left 3"))

    assert (response.status_code, len(stored), count_rows(app)) == (408, 1, before)


@pytest.mark.integration
def test_title_and_links_reach_the_preview_the_students_and_their_download(app, teacher):
    address = 'https://example.org/?a=1&copy=2"><b>'
    page = Page(text("Footer", y=20, size=9) + text("Homework"), f"/Annots [{link(address)}]")
    url = upload(teacher, make_pdf(page)).json["location"]
    classroom = start_class(app, teacher, url.rpartition("/")[2])
    student = classroom.join()
    classroom.press()
    screen = read(student, classroom.url)
    classroom.post("move", command="end", version=classroom.room.version)

    assert list_titles(teacher, url) == ["Page 1 · Homework"]
    for shown in (read(teacher, url), screen, read(student, f"{classroom.url}/class.html")):
        assert [(found["href"], found.text) for found in shown.select(".pdf-links a")] == [(address, address)]


@pytest.mark.integration
def test_scripts_comments_and_attachments_are_not_kept(teacher):
    note = "/Annots [<< /Subtype /FreeText /Rect [9 9 400 99] /Contents (Grade harshly) /DA (/F 20 Tf) >>]"
    attachment = "/Names << /EmbeddedFiles << /Names [(a) << /F (answers.txt) /EF << /F 5 0 R >> >>] >> >>"
    script = "/OpenAction << /S /JavaScript /JS (while (true) {}) >>"

    url = upload(teacher, make_pdf("One", Page(text("Two"), note), catalog=script + attachment)).json["location"]

    assert "without the comments or ink on page 2." in read(teacher, url).select_one("#left-out").text
    download = zipfile.ZipFile(io.BytesIO(teacher.get(f"{url}/download").data))
    assert download.namelist() == ["lecture.md", "lecture.pdf-pages/1.webp", "lecture.pdf-pages/2.webp"]
    assert not any(b"Grade harshly" in download.read(name) for name in download.namelist())


@pytest.mark.integration
def test_only_the_speaker_sees_the_next_page(app, teacher):
    classroom = start_class(app, teacher, upload(teacher, LECTURE).json["location"].rpartition("/")[2])

    classroom.press()

    picture = read(teacher, f"{classroom.teach_url}/speaker").select_one(".next-page img")
    assert picture["alt"] == "Acks"
    assert "Acks" not in classroom.page("projector")


@pytest.mark.parametrize(
    "title", ["第3讲：队列", "C++ & Go_1 _x_ $5 $x$ #", "Note: <!-- a --> `b`", "??? {.hidden} [a](b) &amp;", "1. 50%"]
)
def test_any_file_name_becomes_the_title_as_it_is(app, title):
    plan = pdf_files.write_plan(title, pdf_files.make_path(title), 3)

    with app.test_request_context():
        summary = lesson_plans.summarize(plan)

    assert (summary.title, summary.minutes) == (title, 3)
