"""What students get of an image, and what an image may cost the server."""

import errno
import shutil
from argparse import Namespace
from base64 import b64decode, b64encode
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from flask import Request
from PIL import Image

from tests.decks import encode, make_zip, picture
from tests.pdfs import make_pdf
from tests.webapp.classroom.library.images.test_images import (
    DECK,
    KEY,
    RED,
    addresses,
    count_images,
    join,
    move,
    post_file,
    select,
    sign_in,
    slide_with,
    start,
    upload,
)
from webapp import create_app
from webapp.classroom.library import pdf_files
from webapp.classroom.library.images import image_copies, image_lookup
from webapp.classroom.limits import RESERVED_DISK_BYTES
from webapp.classroom.pictures import worker
from webapp.classroom.views import images as image_views
from webapp.cli import serve
from webapp.db.sqlite import SQLiteDatabase


@pytest.fixture
def author(app, each_database, clock):
    image_views._read.cache_clear()  # Otherwise, an image that an earlier test loaded isn't read from this database.
    return sign_in(app)


@pytest.fixture
def conversions(monkeypatch):
    """Each image that is sent to a worker."""
    items = []
    convert = worker._Worker.convert
    monkeypatch.setattr(worker._Worker, "convert", lambda self, item: items.append(item) or convert(self, item))
    return items


def set_free_bytes(app, monkeypatch, measure):
    if not isinstance(app.extensions["database"], SQLiteDatabase):
        pytest.skip("a client can't see PostgreSQL's disk")
    monkeypatch.setattr(shutil, "disk_usage", lambda path: SimpleNamespace(free=measure()))


@pytest.mark.integration
def test_the_server_never_decodes_an_image_itself(author, monkeypatch):
    largest = encode(Image.new("1", (10_000, 8_000)), transparency=0)
    monkeypatch.delattr(Image, "open")

    assert post_file(author, largest, "/teach/plans/upload/image").json["path"].endswith(".png")


@pytest.mark.sample("sqlite-0")
@pytest.mark.parametrize("images_that_fit", [0, 2])
def test_a_zip_that_leaves_no_room_for_classes_is_refused_and_nothing_is_kept(
    app, author, monkeypatch, images_that_fit
):
    set_free_bytes(app, monkeypatch, lambda: 2 * RESERVED_DISK_BYTES if count_images(app) < images_that_fit else 10**6)
    response = post_file(author, make_zip(DECK), headers={})

    assert response.status_code == 507
    assert "disk is too full" in select(response, "ul.problems")[0].text
    assert count_images(app) == 0


def test_a_pasted_image_is_refused_when_the_disk_is_full(app, author, monkeypatch):
    set_free_bytes(app, monkeypatch, lambda: 10**6)

    assert "disk is too full" in post_file(author, RED, "/teach/plans/upload/image").json["message"]


def test_a_full_folder_for_temporary_files_is_a_full_disk_too(author, monkeypatch):
    monkeypatch.setattr(Request, "_get_file_stream", Mock(side_effect=OSError(errno.ENOSPC, "No space left")))

    assert post_file(author, make_zip(DECK)).status_code == 507


@pytest.mark.integration
@pytest.mark.keeps_postgres
def test_a_refused_zip_keeps_none_of_its_images_and_takes_none_from_other_plans(app, author):
    upload(author, {"a.md": slide_with("a.png"), "a.png": RED})
    files = DECK | {"img/red.png": encode(Image.new("1", (10_000, 9_000))), "img/green.png": RED}

    assert '"img/red.png", which has more than 80 megapixels' in post_file(author, make_zip(files)).json["message"]
    assert count_images(app) == 1


@pytest.mark.integration
def test_the_plan_files_images_are_prepared_when_the_server_starts(tmp_path, monkeypatch, conversions):
    (tmp_path / "plan.md").write_text(slide_with("a.png", "bad.png"))
    (tmp_path / "a.png").write_bytes(RED)
    (tmp_path / "bad.png").write_bytes(b"no")
    monkeypatch.setenv("QUEUE_LAB_INSTRUCTOR_KEY", KEY)
    plan = str(tmp_path / "plan.md")
    app = serve._create_app(Namespace(dev=False, database=str(tmp_path), prefix=None, class_mode=False, plan=plan))
    assert count_images(app) == 1

    conversions.clear()
    assert start(sign_in(app), "your-plan")
    assert conversions == []


@pytest.mark.integration
def test_a_bad_pdf_beside_the_plan_file_is_converted_once_and_leaves_no_pages(tmp_path, conversions):
    (tmp_path / "plan.md").write_text(slide_with("a.pdf"))
    (tmp_path / "a.pdf").write_bytes(make_pdf("Whole", "Damaged").replace(b"6 0 R]", b"9 0 R]"))
    app = create_app({"TESTING": True, "DATABASE": tmp_path, "INSTRUCTOR_KEY": KEY, "PLAN": tmp_path / "plan.md"})
    with app.app_context():
        image_lookup.prepare_file_plan()
    conversions.clear()

    assert "missing or unreadable PDF" in sign_in(app).get("/teach/plans/new?copy=your-plan").text
    assert (conversions, count_images(app)) == ([], 0)


@pytest.mark.integration
def test_a_pdf_beside_the_plan_file_is_tried_again_if_its_worker_could_not_start(tmp_path, monkeypatch):
    (tmp_path / "a.pdf").write_bytes(make_pdf("One"))
    app = create_app({"TESTING": True, "DATABASE": tmp_path, "INSTRUCTOR_KEY": KEY, "PLAN": tmp_path / "a.pdf"})
    with app.app_context():
        with monkeypatch.context() as patch:
            patch.setattr(pdf_files, "count_pages", lambda file: 1)
            patch.setattr(worker, "WorkerProcess", Mock(side_effect=OSError))
            image_lookup.prepare_file_plan()
        assert count_images(app) == 0

        image_lookup.prepare_file_plan()

    assert count_images(app) == 1


@pytest.mark.integration
def test_an_image_in_a_data_url_loses_its_metadata(app, author):
    sources = [f"data:image/png;base64,{b64encode(data).decode()}" for data in (RED + b"PRIVATE", b"PRIVATE")]
    url = upload(author, {"a.md": slide_with(*sources)})
    room_id = start(author, url)
    student = join(app, room_id)
    move(author, room_id, item=0)

    assert [b64decode(address.partition(",")[2]) for address in addresses(student, f"/class/{room_id}")] == [RED]
    for page in (f"/class/{room_id}", f"/class/{room_id}/class.html"):
        assert not any(source in student.get(page).text for source in sources)
    assert "can't be read as an image" in select(author.get(url), "#preview")[0].text


def store_as_an_earlier_release_did(app, author, color):
    """Return the address of an image that browsers got with its metadata, its ID, and the copy that it should get."""
    clean = picture(color)
    [address] = addresses(author, upload(author, {"a.md": slide_with("a.png"), "a.png": clean + b"PRIVATE"}))
    with app.extensions["database"].transaction(write=True) as connection:
        connection.execute("UPDATE images SET scaled = NULL, scaled_version = 0")
    return address, address.split("/")[-1], clean


def test_only_drawings_are_copied_again_to_remove_hidden_objects(app, author, conversions):
    svg = b'<svg xmlns="http://www.w3.org/2000/svg"><g><text>Shown</text><text display="none">PRIVATE</text></g></svg>'
    url = upload(author, {"a.md": slide_with("a.svg", "b.png"), "a.svg": svg, "b.png": picture("teal")})
    with app.extensions["database"].transaction(write=True) as connection:
        connection.execute("UPDATE images SET scaled = NULL, scaled_version = 2")
    conversions.clear()
    drawing, _ = (author.get(address).data for address in addresses(author, url))

    assert b"Shown" in drawing
    assert b"PRIVATE" not in drawing
    assert [original for _, original in conversions] == [svg]


def test_a_browser_that_has_an_old_copy_gets_the_new_one(app, author):
    address, image_id, clean = store_as_an_earlier_release_did(app, author, "orange")

    assert author.get(address, headers={"If-None-Match": f'W/"{image_id}"'}).data == clean
    with app.app_context():
        assert image_lookup.read_original(image_id) == clean + b"PRIVATE"


@pytest.mark.keeps_postgres
def test_a_whole_class_shares_one_conversion_of_a_stored_image_and_it_is_kept(app, author, conversions):
    _, image_id, clean = store_as_an_earlier_release_did(app, author, "purple")
    conversions.clear()

    def read(_):
        with app.app_context():
            return image_copies.read(image_id).data

    with ThreadPoolExecutor(8) as pool:
        assert set(pool.map(read, range(300))) == {clean}
    image_copies._new_copies.clear()
    assert read(None) == clean
    assert len(conversions) == 1
