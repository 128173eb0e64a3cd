import io
import re
from types import SimpleNamespace

import pypdfium2
import pytest
from PIL import Image

from tests.pdfs import PHOTO, Page, link, make_pdf, make_wide_pdf, text
from webapp.classroom.pictures import page_labels, pdf_rendering
from webapp.classroom.pictures.models import ConversionError

INK = "/Annots [<< /Subtype /Ink /Rect [0 0 720 405] /C [1 0 0] /BS << /W 2 >> /InkList [[0 0 720 405]] >>]"
LINK = "/Annots [<< /Subtype /Link /Rect [0 0 99 99] /A << /S /URI /URI (https://example.com) >> >>]"


@pytest.fixture
def render(tmp_path):
    def render(page, **options):
        file = tmp_path / f"{len(list(tmp_path.iterdir()))}.pdf"
        file.write_bytes(make_pdf(page, **options))
        return pdf_rendering.render_page(str(file), 1)

    return render


@pytest.mark.parametrize(
    "hidden",
    [
        pytest.param(text("Answer", y=100) + "0 0 1 rg 0 50 720 100 re f ", id="covered"),
        pytest.param(text("Answer", y=100) + PHOTO, id="covered by a photo"),
        pytest.param(text("Answer") + "1 g 0 300 720 99 re f ", id="covered by a box with text"),
        pytest.param(text("Answer", y=310) + "1 g 0 300 720 99 re f ", id="covered, between two lines"),
        pytest.param(text("Answer", style="3 Tr"), id="invisible below other text"),
        pytest.param(text("Answer", y=100, style="1 g"), id="white"),
        pytest.param("q 0 0 9 9 re W n " + text("Answer", y=100) + "Q ", id="clipped"),
        pytest.param(text("Answer", y=100, style="3 Tr"), id="invisible"),
        pytest.param(PHOTO + text("Answer", y=100, style="3 Tr"), id="invisible on a photo"),
        pytest.param(text("Answer", x=2000, y=2000), id="off the page"),
    ],
)
def test_only_text_that_shows_is_kept(render, hidden):
    picture = render(Page(hidden + "0 g " + text("I'll fill - it.\nSecond <line> & more")))

    assert page_labels.read(picture)[:2] == ("I'll fill - it.\nSecond <line> & more", False)


def test_scan_keeps_its_recognized_text_where_it_has_marks(render):
    page = Page("0 g 60 338 300 4 re f " + text("Scanned", style="3 Tr") + text("Blank", y=100, style="3 Tr"))

    assert page_labels.read(render(page))[0] == "Scanned"


@pytest.mark.parametrize(
    ("entries", "size"),
    [("", (1920, 1080)), ("/Rotate 90", (608, 1080)), ("/CropBox [0 305 400 405]", (1920, 480))],
)
def test_page_fits_a_projector_whatever_its_shape(render, entries, size):
    picture = render(Page(text("Title"), entries))

    assert Image.open(io.BytesIO(picture)).size == size
    assert page_labels.read(picture)[0] == "Title"


def test_ink_is_left_out_and_reported_but_a_link_is_not_a_comment(render):
    plain, inked, linked = (render(Page(text("Title"), entries)) for entries in ("", INK, LINK))

    assert Image.open(io.BytesIO(inked)).tobytes() == Image.open(io.BytesIO(plain)).tobytes()
    assert [page_labels.read(picture)[1] for picture in (plain, inked, linked)] == [False, True, False]


BOX = "/Rect [50 80 400 140]"
HIGHLIGHT = f"/Subtype /Highlight {BOX} /QuadPoints [50 140 400 140 50 80 400 80]"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("annotation", "covers"),
    [
        pytest.param(f"/Subtype /Square {BOX} /IC [1 1 1] /C [1 1 1]", True, id="white box"),
        pytest.param("/Subtype /Circle /Rect [0 50 300 170] /IC [1 0 0] /Contents (Hide it)", True, id="red oval"),
        pytest.param(f"/Subtype /Ink {BOX} /C [0 0 1] /BS << /W 50 >> /InkList [[50 110 400 110]]", True, id="marker"),
        pytest.param(f"{HIGHLIGHT} /C [0 0 0]", True, id="black highlight"),
        pytest.param(f"{HIGHLIGHT} /C [1 1 0]", False, id="yellow highlight"),
        pytest.param(f"/Subtype /Square {BOX} /C [1 0 0]", False, id="frame"),
        pytest.param(f"/Subtype /Square {BOX} /IC [1 0 0] /CA 0.5", False, id="translucent box"),
        pytest.param(f"/Subtype /Square {BOX} /IC [1 0 0] /F 2", False, id="hidden box"),
        pytest.param("/Subtype /Text /Rect [60 100 80 120] /Contents (Reword)", False, id="note's icon"),
    ],
)
def test_what_a_comment_covered_stays_blank(render, annotation, covers):
    question, answer = "0.8 0.9 1 rg 0 0 720 405 re f 0 g " + text("Question"), text("Answer", y=100)

    picture = render(Page(question + answer, f"/Annots [<< {annotation} >>]"))

    expected = render(Page(question if covers else question + answer))
    assert page_labels.read(picture) == page_labels.read(expected)._replace(has_comments=True)
    assert Image.open(io.BytesIO(picture)).tobytes() == Image.open(io.BytesIO(expected)).tobytes()


def test_pen_leaves_no_trace_on_a_page_as_small_as_beamers(render):
    content, size = "0 0 0.4 rg 0 240 363 32 re f 0 g " + text("Answer", y=100, size=11), "/MediaBox [0 0 363 272]"
    pen = "/Subtype /Ink /Rect [0 0 363 272] /C [1 0 0] /BS << /W 3 >> /InkList [[70 90 70 270] [20 255 200 255]]"

    plain, inked = render(Page(content, size)), render(Page(content, f"{size} /Annots [<< {pen} >>]"))

    assert Image.open(io.BytesIO(inked)).tobytes() == Image.open(io.BytesIO(plain)).tobytes()


FOOTER = text("Footer", y=20, size=9)


@pytest.mark.parametrize(
    ("content", "title"),
    [
        pytest.param(text("Why a worker\nneeds 2 leases"), "Why a worker needs 2 leases", id="two lines"),
        pytest.param(text("Acks") + text("42 %", y=100, size=90), "Acks", id="large number"),
        pytest.param(text("Acks") + text("Answer", y=100, size=90, style="1 g"), "Acks", id="hidden text"),
        pytest.param("BT /F 1 Tf 28 0 0 28 60 330 Tm (Acks) Tj ET", "Acks", id="scaled up"),
        pytest.param(f"{text('Acks')} 0.1 0 0 0.1 0 0 cm {text('Label', y=999, size=90)}", "Acks", id="scaled down"),
        pytest.param("BT /F 28 Tf 0 1 -1 0 60 100 Tm (Acks) Tj ET", "Acks", id="turned"),
        pytest.param(text("Acks") + text("Week three", x=600, size=9), "Acks", id="running head"),
        pytest.param("BT /F 28 Tf 60 330 Td (A) Tj /F 22 Tf (CKS) Tj ET", "ACKS", id="small capitals"),
        pytest.param(text("Acks") + text("Body", y=200, size=24) + text("Last", y=99), "Acks", id="two as large"),
    ],
)
def test_title_is_the_largest_text_that_shows(render, content, title):
    assert page_labels.read(render(Page(FOOTER + content))).title == title


def test_only_web_links_over_text_that_shows_are_kept(render):
    links = [
        link("https://a.example/"),
        link("HTTP://b.example/caf\xc3\xa9 1", "400 360 50 320"),
        link("https://a.example/"),
        link("javascript:alert//https://a.example/"),
        link("mailto:ada@a.example"),
        link("https://over-white-text.example/", "50 90 400 130"),
        link("https://over-nothing.example/", "50 290 400 332"),  # It touches the line above.
        "<< /Subtype /Link /Rect [50 320 400 360] /Dest [4 0 R /Fit] >>",
    ]

    picture = render(Page(text("Read this") + text("Answer", y=100, style="1 g"), f"/Annots [{' '.join(links)}]"))

    assert page_labels.read(picture).links == ("https://a.example/", "HTTP://b.example/caf%C3%A9%201")


def test_label_from_a_zip_gives_only_whole_web_addresses_within_the_limit():
    links = ("javascript:alert(1)", "https://a.example/", "//b.example", "https://c.example/" + "x" * 3000)

    assert page_labels.read(page_labels.write(page_labels.Label(links=links))).links == ("https://a.example/",)


def test_page_element_stays_as_earlier_releases_write_and_read_it():
    earlier = b'<page xmlns="urn:queue-lab:pdf" comments="1">a &lt; b</page>'

    written = page_labels.write(page_labels.Label("a < b", True, "<page", ("https://a.example/<page",)))

    assert re.findall(b"<page.*</page>", written) == [earlier]
    assert written.count(b"<page") == 1
    assert page_labels.read(earlier + b"</x:xmpmeta>") == ("a < b", True, "", ())


@pytest.mark.parametrize("creator", ["(LaTeX with Beamer class)", "(Typst 0.15.1)", "(Quartz)"])
@pytest.mark.parametrize("slide_ratio", [5 / 4, 4 / 3, 16 / 9])
def test_pages_as_wide_as_two_slides_are_refused_whatever_made_them(tmp_path, creator, slide_ratio):
    file = tmp_path / "a.pdf"
    file.write_bytes(make_wide_pdf(creator, 2 * slide_ratio * 405))

    with pytest.raises(ConversionError, match="show notes on second screen"):
        pdf_rendering.count_pages(str(file))


def test_notes_beside_a_slide_are_found_after_an_ordinary_cover(tmp_path):
    file = tmp_path / "a.pdf"
    file.write_bytes(make_pdf("Cover", Page(text("Slide"), "/MediaBox [0 0 1440 405]")))

    with pytest.raises(ConversionError, match="page 2 is as wide as two slides"):
        pdf_rendering.count_pages(str(file))


@pytest.mark.parametrize("slide", [(362.835, 272.126), (453.543, 283.465), (453.543, 255.118), (841.89, 473.56)])
def test_pages_as_high_as_two_slides_are_refused(tmp_path, slide):
    width, height = slide  # Beamer's 4:3, 16:10 and 16:9, and Touying's default.
    file = tmp_path / "a.pdf"
    file.write_bytes(make_pdf("Cover", *[Page(text("Note"), f"/MediaBox [0 0 {width} {2 * height}]")] * 2))

    with pytest.raises(ConversionError, match="page 2 is as high as two slides"):
        pdf_rendering.count_pages(str(file))


def test_one_upright_photo_among_slides_is_accepted(tmp_path):
    file = tmp_path / "a.pdf"
    file.write_bytes(make_pdf("Slide", Page(text("Photo"), "/MediaBox [0 0 400 600]")))

    assert pdf_rendering.count_pages(str(file)) == 2


def test_upright_paper_and_upright_slides_are_accepted(tmp_path):
    sizes = {"A4": "595 842", "Letter": "612 792", "Legal": "612 1008", "3:4": "540 720", "9:16": "405 720"}
    file = tmp_path / "a.pdf"
    file.write_bytes(make_pdf(*(Page(text(name), f"/MediaBox [0 0 {size}]") for name, size in sizes.items())))

    assert pdf_rendering.count_pages(str(file)) == len(sizes)


@pytest.mark.parametrize("ratio", [16 / 10, 16 / 9, 21 / 9, 3440 / 1440, 3840 / 1600])
def test_wide_slides_are_accepted(tmp_path, ratio):
    file = tmp_path / "a.pdf"
    file.write_bytes(make_wide_pdf("(LaTeX with Beamer class)", ratio * 405))

    assert pdf_rendering.count_pages(str(file)) == 1


@pytest.mark.parametrize(
    ("build_flags", "field_flags", "comment", "is_drawn"),
    [
        pytest.param((), 4, INK, True, id="filled"),
        pytest.param((), 2, INK, False, id="hidden"),
        pytest.param((), 4, f"/Annots [<< /Subtype /Square {BOX} /IC [1 1 1] /C [1 1 1] >>]", False, id="covered"),
        pytest.param(("V8",), 4, INK, False, id="JavaScript engine"),
    ],
)
def test_form_field_is_drawn_if_that_is_safe(render, monkeypatch, build_flags, field_flags, comment, is_drawn):
    monkeypatch.setattr(pypdfium2, "PDFIUM_INFO", SimpleNamespace(flags=build_flags))
    field = f"<< /Subtype /Widget /FT /Tx /T (a) /V (Ada) /DA (/F 20 Tf 0 g) /F {field_flags} {BOX} >>"
    form = "/AcroForm << /Fields [6 0 R] /DR << /Font << /F 3 0 R >> >> >>"

    picture = render(Page("", comment.replace("[<<", "[6 0 R <<")), catalog=form, extra_objects=[field])

    image = Image.open(io.BytesIO(picture)).convert("L")
    assert (image.getextrema()[0] < 200) == is_drawn
    assert image.crop((0, 0, 1920, 600)).getextrema()[0] > 250  # The ink is still left out.
