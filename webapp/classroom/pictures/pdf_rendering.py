"""Turn the pages of a PDF into pictures. A PDF can crash or hang PDFium, so only a worker calls these functions."""

import ctypes
import io
import math
import unicodedata
from contextlib import closing, suppress
from functools import lru_cache

import pypdfium2 as pdfium
from PIL import Image, ImageChops
from pypdfium2 import raw

from webapp.classroom.limits import MAX_PAGE_CHARACTERS, MAX_SLIDES
from webapp.classroom.pictures import page_labels, pdf_comments, pdf_links, pdf_titles
from webapp.classroom.pictures.models import ConversionError

DAMAGED = "is a damaged PDF. Save it again from the program that made it"
HAS_NOTES = (
    "seems to have notes next to its slides, where the class would see them: page {} is as {} as two slides. "
    'Turn off "show notes on second screen" in Beamer or Typst. '
    "If it has no notes, save it with 16:9, A4 or Letter pages"
)
MAX_PAGE_RATIO = 2.45  # Of width to height. "21:9" screens have up to 2.4, and two 5:4 slides side by side have 2.5.
SLIDE_RATIOS = (4 / 3, 16 / 10, 16 / 9)  # Two of these, one above the other, have a shape that A4 and Letter don't.
SCREEN_PX = (1920, 1080)
MIN_CONTRAST = 8  # Of 255. Anything fainter looks like one flat color.
MAX_EXAMINED_CHARACTERS = 4 * MAX_PAGE_CHARACTERS
MAX_TEXT_LAYERS = 4  # The page is drawn once more for each.
LINE_END_HYPHEN = 2  # PDFium's code for a hyphen that divides a word.

Texts = dict[int, dict[int, tuple[int, int, int, int]]]
"""For each of PDFium's text objects, the boxes of its characters in pixels, by their index on the page."""


def count_pages(path: str) -> int:
    """Return the number of pages in the PDF at a path. Raises ConversionError, also for notes next to a slide."""
    pdf = _open(path)
    doubled: list[int] = []
    for index in range(min(len(pdf), MAX_SLIDES)):
        with suppress(pdfium.PdfiumError):  # `render_page` reports a damaged page.
            width, height = pdf.get_page_size(index)
            if width > MAX_PAGE_RATIO * height:
                raise ConversionError(HAS_NOTES.format(index + 1, "wide"))
            if any(math.isclose(2 * width, ratio * height, rel_tol=0.005) for ratio in SLIDE_RATIOS):
                doubled.append(index + 1)
    if len(doubled) > len(pdf) / 2:  # A photo or a book's page among the slides can have that shape too.
        raise ConversionError(HAS_NOTES.format(doubled[0], "high"))
    return len(pdf)


def render_page(path: str, number: int) -> bytes:
    """Return a WebP file with `page_labels` for a page, counting from 1. Raises ConversionError."""
    try:
        with closing(_open(path)[number - 1]) as page:
            return _render(page)
    except pdfium.PdfiumError:
        raise ConversionError("is damaged") from None


@lru_cache(1)  # A worker converts one PDF, and its pages share their fonts.
def _open(path: str) -> pdfium.PdfDocument:
    try:
        pdf = pdfium.PdfDocument(path)
    except pdfium.PdfiumError as error:
        if error.err_code in (raw.FPDF_ERR_PASSWORD, raw.FPDF_ERR_SECURITY):
            raise ConversionError("needs a password. Save a copy of the PDF without one") from None
        raise ConversionError(DAMAGED) from None
    # PDFium repairs a file that was cut short, and then shows its pages without the fonts and images that it lost.
    if not raw.FPDF_DocumentHasValidCrossReferenceTable(pdf) and b"%%EOF" not in _read_end(path):
        raise ConversionError(DAMAGED)
    # Drawing form fields takes a form environment, in which a PDFium with a JavaScript engine runs the PDF's scripts.
    if "V8" not in pdfium.PDFIUM_INFO.flags:
        pdf.init_forms()
    return pdf


def _read_end(path: str) -> bytes:
    with open(path, "rb") as file:
        file.seek(max(file.seek(0, io.SEEK_END) - 1024, 0))
        return file.read()


def _render(page: pdfium.PdfPage) -> bytes:
    scale = min(screen / side for screen, side in zip(SCREEN_PX, page.get_size(), strict=True))
    covered = pdf_comments.remove(page, scale)
    bitmap = page.render(scale, rev_byteorder=True, prefer_bgrx=True)
    label = page_labels.write(_read_label(page, bitmap, scale, covered))
    picture = bitmap.to_pil()
    if covered:
        pdf_comments.blank(picture, covered)
    file = io.BytesIO()
    picture.save(file, "WEBP", quality=82, method=2, xmp=label)
    return file.getvalue()


def _read_label(
    page: pdfium.PdfPage, bitmap: pdfium.PdfBitmap, scale: float, covered: Image.Image | None
) -> page_labels.Label:
    """Describe the text that a page's picture shows. PDFium also lists covered, clipped and hidden text."""
    text_page = page.get_textpage()
    count = min(text_page.count_chars(), MAX_EXAMINED_CHARACTERS)
    codes = (raw.FPDFText_GetUnicode(text_page, index) for index in range(count))
    characters = [chr(code) if code <= 0x10FFFF and code != LINE_END_HYPHEN else "-" for code in codes]
    to_pixels = bitmap.get_posconv(page).to_bitmap
    texts: Texts = {}
    for index in (index for index, character in enumerate(characters) if not character.isspace()):
        box = text_page.get_charbox(index)
        corners = zip(to_pixels(*box[:2]), to_pixels(*box[2:]), strict=True)
        (left, right), (top, bottom) = map(sorted, corners)
        # The margin keeps a letter that fills its box, such as "l", from counting as flat.
        area = (max(left - 1, 0), max(top - 1, 0), min(right + 1, bitmap.width), min(bottom + 1, bitmap.height))
        if area[0] < area[2] and area[1] < area[3]:
            texts.setdefault(_identify(raw.FPDFText_GetTextObject(text_page, index)), {})[index] = area

    shown = set()
    for layer in _separate(texts, (bitmap.width, bitmap.height)):
        ink = _find_ink(page, bitmap, scale, others=texts.keys() - layer.keys())
        if covered:
            ink.paste(0, mask=covered)
        shown |= {index for boxes in layer.values() for index, box in boxes.items() if not _is_flat(ink.crop(box))}
    kept = {index: text for index, text in enumerate(characters) if text.isspace() or index in shown}
    return page_labels.Label(
        text=_tidy("".join(kept.values())),
        has_comments=covered is not None,
        title=_tidy(pdf_titles.find(text_page, kept)),
        links=pdf_links.find(text_page, shown),
    )


def _identify(text: raw.FPDF_PAGEOBJECT) -> int:
    return ctypes.cast(text, ctypes.c_void_p).value or 0


def _separate(texts: Texts, size: tuple[int, int]) -> list[Texts]:
    """Divide texts into layers in which none lies over another, whose ink would make a covered one seem to show."""
    layers: list[tuple[Texts, Image.Image]] = []
    for key, boxes in texts.items():
        lefts, tops, rights, bottoms = zip(*boxes.values(), strict=True)
        area = (min(lefts), min(tops), max(rights), max(bottoms))
        free = next((layer for layer in layers if not layer[1].crop(area).getbbox()), None)
        if not free and len(layers) < MAX_TEXT_LAYERS:
            layers.append(({}, Image.new("1", size)))
        layer, taken = free or layers[-1]
        layer[key] = boxes
        taken.paste(1, area)
    return [layer for layer, _ in layers]


def _find_ink(page: pdfium.PdfPage, bitmap: pdfium.PdfBitmap, scale: float, others: set[int]) -> Image.Image:
    """Return a gray picture that is flat wherever no text shows, not counting the `others`. This changes the page."""
    picture = bitmap.to_pil()
    texts = list(page.get_objects(filter=[raw.FPDF_PAGEOBJ_TEXT]))
    if all(raw.FPDFTextObj_GetTextRenderMode(text) == raw.FPDF_TEXTRENDERMODE_INVISIBLE for text in texts):
        return picture.convert("L")  # It's a scan, whose recognized text lies invisibly over the picture of it.
    # A photo or a gradient can cover text without being flat, so find the pixels that the text changes.
    for text in texts:
        raw.FPDFPageObj_SetIsActive(text, _identify(text.raw) in others)
    background = page.render(scale, rev_byteorder=True, prefer_bgrx=True)
    return ImageChops.difference(picture, background.to_pil()).convert("L")


def _is_flat(area: Image.Image) -> bool:
    darkest, lightest = area.getextrema()
    return lightest - darkest < MIN_CONTRAST  # type: ignore[operator]


def _tidy(text: str) -> str:
    """Return text without empty lines, control characters, or the private characters that symbol fonts use."""
    text = text.encode("utf-16", "surrogatepass").decode("utf-16", "ignore")  # An emoji comes in two halves.
    kept = "".join(c for c in text if c.isspace() or unicodedata.category(c) not in ("Cc", "Cn", "Co"))
    lines = (" ".join(line.split()) for line in kept.splitlines())
    return "\n".join(filter(None, lines))[:MAX_PAGE_CHARACTERS]
