"""Decks whose headings start slides, as Quarto's do."""

import pytest

from tests.webapp.classroom.slides.test_decks import QUESTION, listed, mistakes, shown
from tests.webapp.classroom.slides.test_pauses import words
from tests.webapp.classroom.slides.test_separators import titles
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.dialects import DECK_MARKER
from webapp.classroom.slides.reader.settings import INCLUDES_FILE

QUARTO = "---\ntitle: Queues\nformat:\n  revealjs:\n    smaller: true\n---\n\n"  # The next line is 8.
TITLED = "---\ntitle: Queues\n---\n\n"


@pytest.mark.parametrize("start", [QUARTO, TITLED])
def test_headings_start_slides_and_the_deck_opens_on_its_title(start):
    plan = lesson_plans.parse(f"{start}# Intro\nHi\n\n. . .\n\nLATER\n## Acks\n### Ada\n{QUESTION}\n## Answer\nLATER")

    assert (plan.title, plan.html) == ("Queues", "")
    assert [(item.title, len(item.pauses)) for item in plan.items] == [("Intro", 1), ("Acks", 0), ("Answer", 0)]
    assert "LATER" not in plan.items[0].html + plan.items[1].html


def test_a_heading_without_a_title_starts_a_slide():
    asking, answer = lesson_plans.parse(f"{QUARTO}## Acks\n{QUESTION}\n##\n\nLATER").items

    assert "LATER" not in asking.html
    assert answer.html == "<p>LATER</p>"


@pytest.mark.parametrize(
    ("start", "separator", "expected"),
    [
        (QUARTO, "---", ["One", "Two", "Three"]),
        (TITLED, "---", ["Two"]),
        (TITLED, "--", ["Two"]),
        ("---\nmarp: true\n---\n", "***", ["Two"]),
        (f"{DECK_MARKER}\n{QUARTO}", "---", ["Two"]),
        (TITLED, "```\n---\n```\n<!--\n---\n-->", ["One", "Two", "Three"]),
    ],
)
def test_a_deck_with_separators_needs_a_format_for_its_headings_to_start_slides(start, separator, expected):
    assert titles(f"{start}## One\n\n{separator}\n\n## Two\nText\n## Three") == expected


def test_without_a_title_the_first_slide_opens_unless_it_pauses():
    start = "---\nformat: revealjs\n---\n"

    assert titles(f"{start}# Queues\n## One") == ["One"]
    assert titles(f"{start}# Queues\n\n. . .\n\nLATER\n## One") == ["Queues", "One"]


@pytest.mark.parametrize("start", [QUARTO, TITLED])
@pytest.mark.parametrize(
    "private",
    [
        "Note: Hi\n\n## PRIVATE\n\n. . .\n\n# PRIVATE\n##\nPRIVATE",
        "**Note:** Hi\n## PRIVATE",
        "???\n## PRIVATE",
        "^ Hi\n## PRIVATE",
        "<!--\n## PRIVATE\n-->",
        "<aside>\n## PRIVATE\n</aside>",
        "<div hidden>\n\n## PRIVATE\n</div>",
        "::: notes\n## PRIVATE\n:::",
        ":::: notes\n::: incremental\n- Hi\n:::\n## PRIVATE\n::::",
        '## PRIVATE {visibility="hidden"}\nNote: Hi\n## PRIVATE',
        '# PRIVATE {visibility="hidden"}\n## PRIVATE',
        '## PRIVATE {visibility="hidden"}\n<!-- hide: true -->\n## PRIVATE',
        '## PRIVATE {visibility="hidden"}\n#\nPRIVATE\n##\nPRIVATE',
        ":::: notes\n::: notes\n:::\n## PRIVATE\n::::",
    ],
)
def test_a_heading_ends_no_note_and_no_hidden_text(start, private):
    text = f"{start}## One\nPublic\n## Two\nAlso public\n\n{private}"

    assert "PRIVATE" not in shown(text)
    assert titles(text) == ["One", "Two"]


def test_the_slide_after_a_closed_note_or_a_hidden_slide_shows():
    text = f'{QUARTO}## One\n::: notes\n::: a\n:::\n:::\n## Two\n## PRIVATE {{visibility="hidden"}}\nHi\n## Three'

    assert titles(text) == ["One", "Two", "Three"]
    assert list(listed(text)) == [1, 14]


def test_a_comment_hides_all_that_is_between_its_separators():
    text = f"{QUARTO}## One\n\n---\n# PRIVATE\n## PRIVATE\n<!-- hide: true -->\n## PRIVATE\n\n---\n## Two"

    assert titles(text) == ["One", "Two"]
    assert "hidden" in listed(text)[10]


def test_a_comment_hides_the_headings_above_it_before_the_first_separator_too():
    text = f"{QUARTO}## PRIVATE\n## PRIVATE\n<!-- hide: true -->\nPRIVATE\n\n---\n## Two"

    assert titles(text) == ["Two"]
    assert "PRIVATE" not in shown(text)


def test_a_heading_in_a_block_starts_no_slide_and_ends_no_hidden_one():
    block = ":::: columns\n::: {.callout-tip}\n## Tip\n:::\n## Tab\n::::\n"
    text = f'{QUARTO}## One\nSetup\n{block}{QUESTION}\n## Exam {{visibility="hidden"}}\n{block}PRIVATE\n## Two'
    asking = lesson_plans.parse(text).items[0]

    assert titles(text) == ["One", "Two"]
    assert asking.question
    assert all(word in asking.html for word in ("Setup", "Tip", "Tab"))
    assert "PRIVATE" not in shown(text)


def test_a_heading_in_a_block_below_a_question_waits_for_the_vote():
    assert words(f"{QUARTO}## One\nA\n\n{QUESTION}\n::: callout-tip\n## Answer\nB\n:::") == ["A", "A Answer B"]


def test_a_block_that_is_never_closed_takes_no_slides():
    assert titles(f"{QUARTO}## One\n::: a\n## Two\n::: b\n## Tip\n:::\n## Three") == ["One", "Two", "Three"]


def test_notes_that_are_never_closed_end_with_the_next_notes():
    text = f"{QUARTO}## One\n::: notes\nPRIVATE :::\n## PRIVATE\n::: notes\nPRIVATE\n:::\n## Three"

    assert titles(text) == ["One", "Three"]
    assert "PRIVATE" not in shown(text)


@pytest.mark.parametrize(
    "name", ["{ .notes }", "notes :::", "Notes", "{#a .notes .b}", "{.content-hidden}", '{.content-hidden a="b"}']
)
def test_a_private_block_stays_private_however_it_is_spelled(name):
    text = f"{QUARTO}## One\nA\n\n::: {name}\nPRIVATE\n:::\n\nB [PRIVATE]{{.content-hidden}}"

    assert words(text) == ["A B"]
    assert (11 in listed(text)) == ("hidden" in name)


def test_a_headings_attributes_are_skipped_and_listed():
    text = f'{QUARTO}## One {{background-image="a.png"}}\n## Two {{#two .small}}\n## Get {{id}}\n## Set `{{a=1}}`'

    assert titles(text) == ["One", "Two", "Get {id}", "Set {a=1}"]
    assert list(listed(text)) == [1, 8, 9]


@pytest.mark.parametrize("note", ["Note: Hi", "::: notes"])
def test_a_heading_that_a_note_has_taken_is_listed(note):
    assert "starts no slide" in listed(f"{QUARTO}## One\n{note}\n## Two")[10]


@pytest.mark.parametrize(
    "pause",
    [". . .", ".\xa0.\xa0. <!-- Wait -->", "::: incremental", "::: {.incremental}", ":::: {#a .incremental .b}"],
)
def test_quartos_pauses_are_one_pause_each(pause):
    assert words(f"{QUARTO}## One\nA\n\n{pause}\n\n- B\n- C\n\n:::\nD") == ["A", "A B C D"]


@pytest.mark.parametrize("text", ["::: {.nonincremental}", "Wait . . .", "```\n. . .\n```", "Note: Hi\n. . ."])
def test_what_only_resembles_quartos_pauses_is_none(text):
    assert len(words(f"{QUARTO}## One\nA\n\n{text}\n\nB")) == 1


@pytest.mark.parametrize(
    ("start", "end"),
    [('<div class="fragment">\n<div>\n</div>', "</div>"), ("<v-click>", "</v-click>"), (".fragment[", "]")],
)
def test_a_heading_in_a_pausing_tag_starts_no_slide(start, end):
    text = f"{QUARTO}## One\nSetup\n\n{start}\n\n## LATER\n\n{end}\n\n{QUESTION}\n## Two"
    asking = lesson_plans.parse(text).items[0]

    assert titles(text) == ["One", "Two"]
    assert asking.question
    assert "Setup" in asking.html
    assert "LATER" not in asking.html
    assert "LATER" in asking.html_at(1)


@pytest.mark.parametrize("hidden", ["", '## PRIVATE {visibility="hidden"}\n\n'])
def test_a_directive_directly_above_a_heading_goes_with_it(hidden):
    text = f"{QUARTO}## A\nOne\n\n{hidden}<!-- 5 min -->\n## B\nTwo\n<!-- 7 min -->\n## C\nThree"

    assert [(item.title, item.minutes, bool(item.url), item.html) for item in lesson_plans.parse(text).items] == [
        ("A", 1, False, "<p>One</p>"),
        ("B", 5, False, "<p>Two</p>"),
        ("C", 7, False, "<p>Three</p>"),
    ]


@pytest.mark.parametrize("below", ["## LATER", '## LATER {visibility="hidden"}'])
def test_a_run_between_two_slides_is_given_to_neither(below):
    run = "<!-- 4 min /redelivery -->"

    assert "its own heading" in mistakes(f"{QUARTO}## Predict\nAnswer\n{run}\n{below}\nText")[0]
    assert lesson_plans.parse(f"{QUARTO}## Predict\n{run}\nAnswer\n{below}\nText").items[0].url
    assert lesson_plans.parse(f"{QUARTO}{run}\n## Predict\nAnswer").items[0].url


def test_a_directive_directly_between_two_headings_stays_with_the_first():
    items = lesson_plans.parse(f"{QUARTO}## A\n<!-- 5 min -->\n## B\nText").items

    assert [(item.title, item.minutes) for item in items] == [("A", 5), ("B", 1)]


@pytest.mark.parametrize("name", ["Notes", "{.content-hidden}"])
@pytest.mark.parametrize("note", ["Note: Hi", "**Note:** Hi", "???", "^ Hi"])
def test_the_end_of_another_private_block_ends_no_note_that_starts_in_it(name, note):
    assert words(f"{QUARTO}## One\nA\n\n::: {name}\n{note}\n:::\nPRIVATE") == ["A"]
    assert words(f"{QUARTO}## One\nA\n\n::: notes\n{note}\n:::\nB") == ["A B"]


@pytest.mark.parametrize("code", ["{{< include _intro.qmd >}}", "{{<include a.qmd>}}", "{{< embed plots.ipynb#fig >}}"])
def test_the_preview_says_that_another_file_is_left_out(code):
    assert listed(f"{QUARTO}## One\n{code}").get(9) == INCLUDES_FILE
    assert 9 not in listed(f"{QUARTO}## One\nWrite `{code}`")
