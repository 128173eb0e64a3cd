import re

import pytest

from lessons import contents, excerpts, params
from lessons.run.facts import Claimed
from lessons.run.words import in_seconds
from webapp import listing, prose

TEXT = """## A *heading*, and more

Plain <b>text</b> and `code < 1`.

{{ code reference/clock.py ManualClock.advance }}

| A | B |
| --- | --- |
| 1 | <script> |

```python
x = "<b>" & 1
```

{{ code demo.py Params }}

The end, with a {{ code }} that is none.
"""


@pytest.fixture
def shown(app, read):
    """shown(text) -> the HTML of that text in the first section's folder, and its elements."""

    def show(text):
        with app.test_request_context():
            html = prose.markdown(text, contents.sections()[0].folder)
        return str(html), read(html)

    return show


@pytest.fixture(
    params=[one for chapter in contents.chapters() for one in (chapter, *chapter.experiments)],
    ids=lambda chapter: chapter.slug,
)
def chapter(request):
    return request.param


def quotes(chapter):
    """(file, name) of what a chapter's text quotes."""
    for file, name in re.findall(r"^\{\{ code (\S+) (\S+) \}\}$", chapter.text, re.MULTILINE):
        yield (file if "/" in file else f"{chapter.folder}/{file}"), name


def test_quotes_are_the_source_as_it_is(app, chapter, read):
    with app.test_request_context():  # what stands behind a question, too
        figures = read(prose.html(chapter)).all("figure", class_="quote")
    expected = [excerpts.named(*quote) for quote in quotes(chapter)]

    assert [(excerpt.name, excerpt.file) for excerpt in expected] == [
        (figure.one("figcaption").one("code").text, figure.one("figcaption").one("small").text) for figure in figures
    ]
    for excerpt, figure in zip(expected, figures, strict=True):
        margin = min(len(line) - len(line.lstrip()) for line in excerpt.lines if line.strip())
        lines = figure.one("pre").all(class_="line", data_line=True)
        assert [line[margin:] for line in excerpt.lines] == [line.raw.removesuffix("\n") for line in lines]
        assert [str(line.number) for line in listing.lines(excerpt)] == [line["data-line"] for line in lines]
        assert [] == figure.all(aria_current=True), "nothing runs in a quote"
        seen = [line.raw for line in lines if "aside" not in line["class"].split()]
        assert [] == [line for line in seen if re.search(r"\blab\.\w+\(|which_queue\.new", line)]


def test_no_sign_of_the_machinery_is_left(chapter, page):
    text = page(f"/{chapter.slug}").one("article", class_="prose").raw

    assert [] == [sign for sign in ("{{", "}}", "@@", "](/", "](?") if sign in text]


def test_headings_can_be_linked_to(chapter, page):
    headings = page(f"/{chapter.slug}").one("article", class_="prose").all("h2")

    assert re.findall(r"^## (.+)$", chapter.text, re.MULTILINE) == [heading.text for heading in headings]
    assert all(re.fullmatch(r"[a-z0-9-]+", heading["id"]) for heading in headings)


def test_title_and_summary_are_told_once(chapter, page):
    shown = page(f"/{chapter.slug}").one("main")

    assert [chapter.title] == [heading.text for heading in shown.all("h1")]
    assert chapter.summary not in shown.one("article", class_="prose").text


def test_tables_can_be_scrolled_and_have_headings(shown):
    _, page = shown(TEXT)
    table = page.one("table")

    assert [("scroll", "0", "region")] == [(box["class"], box["tabindex"], box["role"]) for box in page.all("div")]
    assert [["A", "B"], ["1", "<script>"]] == [[cell.text for cell in row.all()] for row in table.all("tr")]


def test_a_section_with_a_table_shows_it(page):
    rows = page("/dead-letters?open=1").one("article", class_="prose").one("table").all("tr")

    assert ["The error", "What it is", "What to do"] == [cell.text for cell in rows[0].all("th")]
    assert len(rows) > 1


def test_html_in_a_text_is_text(shown):
    html, page = shown(TEXT)

    assert [] == page.all("b") + page.all("script")
    assert "Plain <b>text</b> and code < 1." == page.all("p")[0].text
    assert "&lt;script&gt;" in html


def test_a_heading_is_named_by_its_words(shown):
    heading = shown(TEXT)[1].one("h2")

    assert ("a-heading-and-more", "A heading, and more") == (heading["id"], heading.text)


def test_a_block_of_code_is_shown_as_it_is_and_can_be_scrolled(shown):
    block = shown(TEXT)[1].one("pre", class_="plain")

    assert ('x = "<b>" & 1\n', "0", "region") == (block.raw, block["tabindex"], block["role"])


def test_all_that_can_be_scrolled_has_a_name_of_its_own(shown):
    _, page = shown(TEXT.replace("The end", "```\nplain\n```\n\n```\nplain\n```\n\n| C |\n| --- |\n| 3 |\n\nThe end"))
    names = [element["aria-label"] for element in page.all(tabindex="0")]

    assert 7 == len(names)
    assert sorted(set(names)) == sorted(names)


def test_a_table_is_named_by_the_heading_above_it_and_its_columns(shown):
    again = "| C *c* |\n| --- |\n| 3 |\n\n"
    _, page = shown(f'| "A" & B |\n| --- |\n| 1 |\n\n## One\n\n{again}{again}### Two `2`\n\n{again}')

    assert ['"A" & B', "One: C c", "One: C c (2)", "Two 2: C c"] == [box["aria-label"] for box in page.all("div")]


def test_every_table_of_the_lesson_has_such_a_name(chapter, page):
    text = page(f"/{chapter.slug}").one("article", class_="prose")
    headings = [heading.text for heading in text.all("h2") + text.all("h3")]

    for box in text.all("div", class_="scroll"):
        heading, _, columns = box["aria-label"].partition(": ")
        assert heading in headings
        assert ", ".join(cell.text for cell in box.all("th")) == columns


def test_quotes_stand_where_they_are_asked_for_and_markdown_does_not_read_them(shown):
    _, page = shown(TEXT)
    captions = [figure.one("figcaption") for figure in page.all("figure")]

    assert ["h2", "p", "figure", "div", "pre", "figure", "p"] == [
        child.tag for child in page.children if not isinstance(child, str)
    ]
    assert ["ManualClock.advance reference/clock.py", f"Params {contents.sections()[0].program}"] == [
        caption.text for caption in captions
    ]


def test_an_answer_is_folded_away_and_what_follows_is_not(shown):
    _, page = shown("Why?\n\n{{ fold Show <it> }}\n\nBecause *so*.\n\n{{ end }}\n\nOn it goes.")
    folded = page.one("details")

    assert ["p", "details", "p"] == [child.tag for child in page.children if not isinstance(child, str)]
    assert ("Show <it>", "Because so.") == (folded.one("summary").text, folded.one("p").text)
    assert "open" not in folded.attrs


def test_a_quote_in_a_line_of_words_is_left_alone(shown):
    assert "The end, with a {{ code }} that is none." == shown(TEXT)[1].all("p")[-1].text


@pytest.mark.parametrize(
    ("quote", "error"),
    [
        ("{{ code reference/clock.py ManualClock.rewind }}", LookupError),
        ("{{ code demo.py nothing }}", LookupError),
        ("{{ code reference/no_such.py thing }}", OSError),
    ],
)
def test_an_unknown_quote_is_an_error_and_no_hole_in_the_page(quote, error, shown):
    with pytest.raises(error):
        shown(quote)


def test_an_unknown_quote_is_named_with_what_there_is(shown):
    with pytest.raises(LookupError, match=r"reference/clock\.py has no rewind; it has .*ManualClock\.advance"):
        shown("{{ code reference/clock.py rewind }}")


@pytest.mark.parametrize(
    ("slug", "width_ms", "shows"), [("retries", 1_000, "data-over"), ("retries/crowd", 500, "data-go")]
)
def test_the_charts_of_tries_are_those_of_their_runs_with_the_limit_of_the_provider(
    page, follow, slug, width_ms, shows
):
    text = page(f"/{slug}?open=1").one("article", class_="prose")
    links = [figure.one("a") for figure in text.all("figure", class_="tries-run")]
    runs = [follow(link["href"])[1] for link in links]
    section = contents.section("retries/crowd")
    claims = [
        [
            step.at_ms
            for step in section.record(params.read(section.Params, run)).steps
            if isinstance(step.fact, Claimed)
        ]
        for run in runs
    ]
    table = text.one("table", aria_label=f"Tries in each {in_seconds(width_ms)}")
    told = [[cell.text for cell in row.all("td")] for row in table.one("tbody").all("tr")]

    assert ["none", "equal", "full"] == [run.get("jitter", "none") for run in runs]
    assert [len(each) for each in claims] == [sum(int(row[nth]) for row in told) for nth in (1, 2, 3)]
    for begins, *numbers in told:
        assert numbers == [
            str(sum(in_seconds(at_ms // width_ms * width_ms) == begins for at_ms in each)) for each in claims
        ]
    limit = int(runs[0]["takes"]) * width_ms // 100
    assert [f"takes {limit}"] * 3 == [words.text for words in text.all("text", class_="limit")]
    assert 3 == len(text.all("line", class_="limit"))
    assert all(link.get(shows) for link in links), "the run shows itself beside the text or over it"


def test_charts_of_tries_have_one_scale(page):
    for slug in ("/retries?open=1", "/retries/crowd?open=1"):
        shown = page(slug).all("figure", class_="tries-run")

        assert 3 == len(shown)
        assert 1 == len({one.one("svg", class_="scale").all("text")[0].text for one in shown})
        assert 1 == len({tuple(tick.text for tick in one.all("svg")[-1].all("text")) for one in shown})


def test_a_run_to_be_drawn_that_cannot_be_made_is_an_error(shown):
    with pytest.raises(params.Invalid):
        shown("{{ tries /retries?receipts=0 }}")


def test_a_run_of_another_chapter_can_show_itself_over_the_text(shown):
    _, page = shown("[two](/redelivery?step=13), [all of it](/redelivery), [yours](/in-your-stack?about=ack#ack)")

    assert [("At-least-once delivery", "/redelivery?step=13")] == [
        (link["data-over"], link["href"]) for link in page.all("a", data_over=True)
    ]
