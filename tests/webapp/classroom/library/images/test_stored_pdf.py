"""A PDF that version 0.2.0 stored."""

import subprocess
import sys

import pytest

from tests.pdfs import PHOTO, Page, make_pdf, text
from tests.webapp.classroom.library.editing.test_pdf_editing import replace_pdf, save
from tests.webapp.classroom.library.images.test_pdfs import read, sign_in, start_server
from tests.webapp.classroom.rooms.test_two_releases import unpack_release

# This runs in 0.2.0, so it imports that release's tests.
UPLOAD = """
import pathlib, sys
from tests.webapp.classroom.library.test_pdfs import sign_in, start_server, upload
folder = pathlib.Path(sys.argv[1])
print(upload(sign_in(start_server(folder)), (folder / "lecture.pdf").read_bytes()).json["location"])
"""
FOOTER_FIRST = Page(text("Course", y=20, size=9) + text("Why a worker\nneeds a lease"))
PAGES = ["Queues", FOOTER_FIRST, "Step 1", "Step 2", Page(PHOTO), "Acks", "Acks\nand nacks"]


@pytest.mark.slow
def test_replacing_it_with_the_same_file_moves_no_question(tmp_path):
    old_release = unpack_release("61b1c50b", tmp_path)
    lecture = make_pdf(*PAGES)
    (tmp_path / "lecture.pdf").write_bytes(lecture)
    url = subprocess.check_output([sys.executable, "-c", UPLOAD, tmp_path], cwd=old_release, text=True).strip()
    teacher = sign_in(start_server(tmp_path))
    numbers = range(1, len(PAGES) + 1)
    plan = "# T\n" + "".join(f"---\n![](lecture.pdf#page={n})\n## Vote {n}\n? Why?\n- A\n- B\n" for n in numbers)
    assert "Page 2 · Course" in read(teacher, url).text

    page = read(teacher, save(teacher, url, replace_pdf(teacher, url, lecture, text=plan).json["plan"], 1))

    titles = [title.text.partition(" · ")[0] for title in page.select(".preview-items h2")]
    assert titles[1:] == [title for n in numbers for title in (f"Page {n}", f"Vote {n}")]
    assert "Page 2 · Why a worker needs a lease" in page.text
