"""The images of a deck that no slide shows yet, or that aren't where its Markdown file is."""

import io
import zipfile

import pytest

from tests.decks import make_zip
from tests.webapp.classroom.library.images.test_images import (
    BLUE,
    GREEN,
    JSON,
    RED,
    load_handout_images,
    load_images,
    post_file,
    sign_in,
    slide_with,
    start,
    upload,
)
from tests.webapp.classroom.slides.test_decks import DECK
from webapp.classroom.clock import DAY_S
from webapp.classroom.library.images import hidden_images, image_lookup
from webapp.classroom.library.repository import images
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.plan_lines import Omission
from webapp.classroom.slides.reader.settings import UNSHOWN_PICTURE

HIDE = "---\nhide: true\n---\n"
TEXT = f"{DECK}![](red.png)\n\n[map]: blue.png\n\n{HIDE}![](green.png)\n\nNote: Hi\n\n{HIDE}![][map]\n"
FILES = {"slides.md": TEXT, "red.png": RED, "green.png": GREEN, "blue.png": BLUE}


@pytest.fixture
def author(app, clock):
    return sign_in(app)


def list_download(author, url):
    return set(zipfile.ZipFile(io.BytesIO(author.get(f"{url}/download", buffered=True).data)).namelist())


def test_a_hidden_slides_images_are_there_when_it_is_unhidden_long_after_a_save(app, author, clock):
    url = upload(author, FILES)
    assert author.post(url, data={"plan": f"{TEXT}\nMore", "version": 1}, headers=JSON).status_code == 200
    images.delete_unused(app.extensions["database"], clock.now + (images.SPARE_DAYS + 1) * DAY_S)
    author.post(url, data={"plan": TEXT.replace(HIDE, "---\n"), "version": 2}, headers=JSON)

    assert load_images(author, url) == [RED, GREEN, BLUE]


def test_a_download_has_a_hidden_slides_images_but_a_class_does_not(app, author):
    url = upload(author, FILES)
    room_id = start(author, url)

    assert list_download(author, url) == {"talk.md", "red.png", "green.png", "blue.png"}
    assert load_handout_images(author, room_id) == [RED]
    with app.app_context():
        assert list(image_lookup.list_for_room(room_id)) == ["red.png"]


@pytest.mark.parametrize("fault", ["not an image", "damaged in the zip", "too large", "no room"])
def test_a_hidden_image_that_cannot_be_kept_is_skipped(author, monkeypatch, fault):
    large = GREEN.ljust(1_000, b"\0")
    if fault == "too large":
        monkeypatch.setattr(hidden_images, "MAX_IMAGE_BYTES", len(large) - 1)
    if fault == "no room":
        monkeypatch.setattr(hidden_images, "MAX_DECK_BYTES", len(RED) + len(large))
    archive = make_zip(FILES | {"green.png": b"Text" if fault == "not an image" else large}, zipfile.ZIP_STORED)
    if fault == "damaged in the zip":
        archive = archive.replace(large, large[::-1])

    assert list_download(author, post_file(author, archive).json["location"]) == {"talk.md", "red.png", "blue.png"}


def test_a_zips_image_is_looked_for_in_each_folder_above_the_markdown_nearest_first(author):
    text = slide_with("images/a.png", "images/b.png", "images/c.png")
    files = {"talk/slides/week7.md": text, "talk/slides/images/a.png": RED, "talk/images/b.png": GREEN}
    above = {"talk/images/a.png": BLUE, "images/b.png": BLUE, "images/c.png": BLUE}

    assert load_images(author, upload(author, files | above)) == [RED, GREEN, BLUE]


@pytest.mark.parametrize(
    ("setting", "is_picture"),
    [
        ("<!-- _backgroundImage: url(img/a.png) -->", True),
        ("<!-- backgroundImage: \"url('a.png')\" -->", True),
        ("<!-- _backgroundImage: linear-gradient(#fff, rgba(0, 0, 0, 0.5)) -->", False),
        ("background: /a.png\n---", True),
        ("background: https://a.test/cover\n---", True),
        ("background: '#fff'\n---", False),
    ],
)
def test_the_preview_says_that_a_background_picture_is_left_out(setting, is_picture):
    left_out = lesson_plans.review(f"{DECK}{setting}\n\n---\n# After").left_out

    assert (Omission(8, UNSHOWN_PICTURE) in left_out) == is_picture


def test_a_slide_that_one_comment_hides_and_gives_a_background_keeps_it(author):
    text = f'{DECK}A\n\n---\n<!-- .slide: data-visibility="hidden" data-background-image="red.png" -->\nB'

    assert "red.png" in list_download(author, upload(author, {"slides.md": text, "red.png": RED}))
