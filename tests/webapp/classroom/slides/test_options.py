"""An option is one line, and whatever else is in its list waits until after the results."""

import pytest

from tests.webapp.classroom.slides.test_decks import DECK, PLAN, listed, mistakes, shown
from tests.webapp.classroom.slides.test_heading_decks import QUARTO
from tests.webapp.classroom.slides.test_pauses import REMARK, steps
from tests.webapp.classroom.slides.test_separators import MARP
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.plan_markup import STAYS_HIDDEN
from webapp.classroom.slides.plan_syntax import split_blocks
from webapp.classroom.slides.reader.questions import (
    CLOSE_GAP,
    HELD_BACK,
    IN_NOTES,
    JOIN,
    JOIN_OR_INDENT,
    LINE_UP,
    MARK_IN_NOTES,
    ONE_SPACE,
    PAUSE_IN_QUESTION,
)
from webapp.classroom.slides.reader.settings import SKIPPED


def list_options(item):
    return ", ".join("*" * option.correct + option.text for option in item.question.options[:-1])


@pytest.mark.parametrize("start", [PLAN, DECK, MARP])
@pytest.mark.parametrize(
    ("options", "expected", "remedy"),
    [
        (" - A\n- B\n - [x] C", "A, B, *C", None),
        ("  - A\n  - [x] B", "A, *B", None),
        ("- A\n* B\n+ [x] C", "A, B, *C", None),
        ("- A\n\n- B\n- [x] C", "A, B, *C", None),
        ("- A\n\n\n- B\n\n\n- [x] C", "A, B, *C", None),
        # What is indented under an option
        ("- [ ] A\n  LATER\n- [x] B\n\tLATER\n- C\n LATER", "A, *B, C", JOIN),
        ("- A\n  LATER, which\n  wraps\n- [x] B", "A, *B", JOIN),
        ("- A\n  LATER\n\n- B\n  LATER\n\n- [x] C", "A, B, *C", JOIN),
        ("- A\n  1.5 LATER\n- [x] B\n  `LATER`", "A, *B", JOIN),
        ("- A\n  > because LATER\n- [x] B\n  1. LATER\n  2. LATER", "A, *B", JOIN),
        ("- A\n  <details>LATER</details>\n- [x] B", "A, *B", JOIN),
        ("- A\n  <div>\n  LATER\n  </div>\n- [x] B", "A, *B", JOIN),
        ("- A\n  - because LATER\n- [x] B\n    - LATER\n      LATER", "A, *B", None),
        ("- A\n\n  - LATER\n\n- [x] B", "A, *B", None),
        ("- [x] A\n- B\n #1 LATER\n- C", "*A, B, C", JOIN),
        ("- [x] A\n  # LATER\n- B\n  ### LATER\n- C", "*A, B, C", JOIN),
        ("- [x] A\n\n- B\n\n  ## LATER\n  LATER\n\n- C", "*A, B, C", None),
        # The blank lines around a paragraph
        ("- A\n- B\n\n  because LATER\n\n- [x] C", "A, B, *C", None),
        ("- A\n- B\n\n\n  LATER\n\n\n- [x] C", "A, B, *C", None),
        ("- A\n\n  LATER\n\n- B\n\n- [x] C", "A, B, *C", None),
        ("- A\n\n  LATER\n\n- [x] B\n- C\n\n  LATER\n\n- D", "A, *B, C, D", None),
        ("- A\n\n- [x] B\n\n  LATER\n\n  - LATER", "A, *B", None),
        # Where the options end
        ("- A\n- [x] B\nLATER\n- LATER", "A, *B", JOIN_OR_INDENT),
        ("- A\n- [x] B\n> LATER\n- LATER", "A, *B", JOIN_OR_INDENT),
        ("- A\n- [x] B\n**LATER**\n- LATER", "A, *B", JOIN_OR_INDENT),
        ("- A\n- [x] B\n→ LATER\n- LATER", "A, *B", JOIN_OR_INDENT),
        ("- A\n- [x] B\n<b>LATER</b>\n- LATER", "A, *B", JOIN_OR_INDENT),
        ("- A\n- [x] B\n</div>", "A, *B", None),
        ("- A\n- [x] B\n\nLATER\n- LATER", "A, *B", None),
        ("- A\n- [x] B\n\n- LATER", "A, *B", CLOSE_GAP),
        ("- A\n\n- [x] B\n\n\n- LATER", "A, *B", CLOSE_GAP),
        ("- A\n\n- [x] B\n- C\n\n- LATER", "A, *B, C", CLOSE_GAP),
        ("- A\n\n- [x] B\n\n+ LATER\n\n- LATER", "A, *B", CLOSE_GAP),
        ("  - A\n  - [x] B\n- LATER", "A, *B", LINE_UP),
    ],
)
def test_only_the_options_are_in_the_vote_and_the_preview_lists_the_rest(start, options, expected, remedy):
    text = f"{start}? Who?\n{options}"
    (item,) = lesson_plans.parse(text).items
    (unmarked,) = lesson_plans.parse(text.replace("[x] ", "")).items

    assert list_options(item) == expected
    assert list_options(unmarked) == expected.replace("*", "")
    assert "LATER" not in item.html
    assert item.whole_html.count("LATER") == options.count("LATER")
    assert set(listed(text).values()) - {SKIPPED} == ({HELD_BACK.format(remedy)} if remedy else set())


@pytest.mark.parametrize("start", [PLAN, DECK, f"{QUARTO}## One\n"])
@pytest.mark.parametrize("gap", ["\n", "\n\n"])
@pytest.mark.parametrize(
    "block", ["- Right", "1. Right", "> Right", "## Right", "```\n  a\n  ```", "::: notes\n  a\n  :::", "- A\n\n  Text"]
)
def test_the_blank_lines_around_anything_but_a_paragraph_are_a_gap(start, block, gap):
    text = f"{start}? Who?\n- A\n- [x] B\n\n  {block}{gap}- LATER"
    (item,) = lesson_plans.parse(text).items

    assert list_options(item) == "A, *B"
    assert "LATER" not in item.html
    assert listed(text)[text.count("\n") + 1] == HELD_BACK.format(CLOSE_GAP)


@pytest.mark.parametrize("start", [PLAN, f"{QUARTO}## One\n"])
def test_a_heading_with_a_stray_space_below_the_options_starts_a_slide(start):
    _, second = lesson_plans.parse(f"{start}? Who?\n- A\n- [x] B\n\n ## Next\n? Why?\n- C\n- D").items

    assert (second.title, list_options(second)) == ("Next", "C, D")


@pytest.mark.parametrize("start", [QUARTO, "---\nmarp: true\nheadingDivider: 2\n---\n# Talk\n\n---\n"])
def test_a_heading_under_an_option_neither_starts_nor_names_a_slide(start):
    (item,) = lesson_plans.parse(f"{start}? Who?\n- [x] A\n  ## LATER\n- B").items

    assert list_options(item) == "*A, B"
    assert "LATER" not in item.title + item.html
    assert "PRIVATE" not in shown(f'{start}? Who?\n- A\n- B\n  ## PRIVATE {{visibility="hidden"}}\nPRIVATE')


@pytest.mark.parametrize("gap", ["\n", "\n\n"])
@pytest.mark.parametrize(
    "private",
    ["<!-- PRIVATE -->", "- %%PRIVATE%%", "  <aside>PRIVATE</aside>", "  ::: notes\n  PRIVATE\n\n  :::"],
)
def test_private_text_between_two_options_does_not_end_them(private, gap):
    text = DECK + gap.join(["? Who?", "- A", "- B", private, "- [x] C"])

    assert list_options(lesson_plans.parse(text).items[0]) == "A, B, *C"
    assert "PRIVATE" not in shown(text)


@pytest.mark.parametrize("label", ["Note:", "note:", "**Note:**"])
def test_an_indented_note_is_no_explanation(label):
    text = f"{PLAN}? Who?\n- A\n- [x] B\n  {label} PRIVATE\n- PRIVATE"

    assert list_options(lesson_plans.parse(text).items[0]) == "A, *B"
    assert "PRIVATE" not in shown(text)
    assert listed(text)[8] == IN_NOTES


@pytest.mark.parametrize("rest", ["  provider", "\tprovider", " émetteur", "  (or its proxy)", "  **provider**"])
def test_a_line_that_may_be_a_wrap_is_a_mistake(rest):
    (problem,) = lesson_plans.review(f"{PLAN}? Who?\n- The mail\n{rest}\n- [x] The worker").problems

    assert problem.message.startswith("line 6 ")
    assert "Join it to its option, or start it with a capital letter or put a blank line above" in problem.message
    assert not lesson_plans.review(f"{PLAN}? Who?\n- The mail\n\n{rest}\n- [x] The worker").problems


@pytest.mark.parametrize(
    ("rest", "marked", "start", "remedy"),
    [
        ("\n- [x] C", 8, 8, CLOSE_GAP),
        ("\n- C\n- D [x]", 9, 8, CLOSE_GAP),
        ("\n* [x] C", 8, 8, CLOSE_GAP),
        ("  - LATER\n\n- [x] C", 9, 9, CLOSE_GAP),
        ("  - [x] C", 7, 7, LINE_UP),
        ("  Too [x]", 7, 7, JOIN),
        ("wraps\n- [x] C", 8, 7, f"{JOIN}. If it explains that option, indent it"),
    ],
)
def test_a_mark_that_is_not_on_an_option_is_a_mistake_that_says_what_to_change(rest, marked, start, remedy):
    (problem,) = lesson_plans.review(f"{PLAN}? Who?\n- A\n- B\n{rest}").problems

    assert problem.message.startswith(f'line {marked} has an "[x]"')
    assert f"If line {start} belongs in the vote, {remedy}" in problem.message


@pytest.mark.parametrize("options", ["- A\n  - B\n  - C", "- A\n- [x]\n\n  B", "- A\n- %%B%%\n  - C", "- A\n\n* B"])
def test_no_explanation_stands_in_for_a_missing_option(options):
    assert lesson_plans.review(f"{PLAN}? Who?\n{options}").problems


@pytest.mark.parametrize("margin", ["  ", "    ", "\t"])
def test_an_explanation_keeps_its_layout_whatever_its_margin(margin):
    lines = ["**Why**", "- One", "  - Two", "", "```", "if a:", "    b", "```"]
    explanation = "\n".join(margin + line for line in lines)
    unindented = "\n".join(["<b>A. A</b>", "", *lines])

    shown = [html.replace(' class="option-label"', "") for html in steps(f"{PLAN}? Who?\n- A\n{explanation}\n- B")]

    assert shown == steps(f"{PLAN}? Who?\n- A\n- B\n\n{unindented}")


def test_a_listing_under_an_option_does_not_end_the_options():
    (item,) = lesson_plans.parse(f"{PLAN}? Who?\n- A\n  ```\n  LATER\n\n  - [x] C\n  ```\n- [x] B").items

    assert (list_options(item), "LATER" in item.html, "LATER" in item.whole_html) == ("A, *B", False, True)


def test_the_reader_records_a_questions_lines():
    _opening, (block,) = split_blocks("## Q\n? Who?\n- A\n  No\n\n  ```\n  a\n  ```\n- B\n  - Yes\n\nText")

    assert (block.questions[0].line_number, block.questions[0].last_line_number) == (2, 11)
    assert block.questions[0].explanations == [range(4, 9), range(10, 11)]


@pytest.mark.parametrize("start", [PLAN, DECK])
@pytest.mark.parametrize(
    "options", ["- A\n - Wrong\n- [x] B", "  - A\n\n   - [x] B", "- A\n  Why\n - B\n- C", "- A\n\xa0- B"]
)
def test_a_bullet_that_is_one_space_deeper_than_the_first_option_is_a_mistake(start, options):
    (message,) = mistakes(f"{start}? Who?\n{options}")

    assert message.endswith(ONE_SPACE)


@pytest.mark.parametrize("start", [PLAN, DECK])
@pytest.mark.parametrize("note", ["Note: Hi", "**Note:** Hi\nthere", "  Note: Hi", "  Why\nNote:", "^ Hi", "::: notes"])
def test_a_bullet_in_a_note_that_touches_the_options_is_listed(start, note):
    text = f"{start}? Who?\n- A\n- [x] B\n{note}\n- C\n- [x] D\n\n- E"
    last = text.count("\n") + 1

    assert [number for number, message in listed(text).items() if message == IN_NOTES] == [last - 3, last - 2]
    assert not mistakes(text)


@pytest.mark.parametrize("bullet", ["- [x] C", "* [X] C", "- C [x]", "-[✓] C", "- **[x]** C", "- ［ｘ］ C", "3. [x] C"])
def test_a_note_that_has_the_only_right_option_is_a_mistake(bullet):
    assert mistakes(f"{PLAN}? Who?\n- A\n- B\nNote: Hi\n{bullet}") == [f"line 8 {MARK_IN_NOTES}"]


@pytest.mark.parametrize(
    "rest",
    [
        "\nNote: Hi\n- [x] C",
        "Note: Hi\n\n- [x] C",
        "  ::: notes\n  - [x] C\n  :::\n- [x] D",
        "Note:\n## Next\nNote:\n- [x] C",
    ],
)
def test_other_bullets_in_notes_are_only_notes(rest):
    review = lesson_plans.review(f"{PLAN}? Who?\n- A\n- B\n{rest}")

    assert (review.problems, review.left_out) == ([], [])


@pytest.mark.parametrize(
    ("option", "expected", "notice"),
    [
        ("[The worker]{.correct}", "The worker", None),
        ('[x] [The]{#a .b} [worker]{style="color: green"}', "*The worker", None),
        ("[The worker]{.correct} [x]", "*The worker", None),
        ("[`jobs[0]` or jobs[1]]{.correct}", "`jobs[0]` or jobs[1]", None),
        ("[[The]{.a} worker]{.correct}", "The worker", None),
        ("The worker {.correct}", "The worker", None),
        ('<span class="correct">The worker</span>', "The worker", None),
        (f"[{'W' * 120}]{{.correct}}", "W" * 120, None),
        ("The worker [✓]{.green}", "*The worker", None),
        ("[The worker]{.fragment}", "The worker", None),
        ("The worker [is right]{.fragment} [x]", "*The worker", PAUSE_IN_QUESTION),
        ("The [worker]{.fragment .highlight-green}, last", "The worker, last", None),
        ('The <span class="fragment highlight-green">worker</span>, last', "The worker, last", None),
        (
            'The <span class="strike fragment">queue</span> <span class="fragment">no</span>',
            "The queue",
            PAUSE_IN_QUESTION,
        ),
        (
            'The worker <span class="fragment grow">is <b class="fragment">it</b></span>',
            "The worker",
            PAUSE_IN_QUESTION,
        ),
        ('The worker <b class="fragment highlight-green">is right</b>', "The worker", PAUSE_IN_QUESTION),
        ('The worker <span class="fragment highlight-box" title="to grow">yes</span>', "The worker", PAUSE_IN_QUESTION),
        ("The worker [is right]{.fragment .fade-in .highlight-red}", "The worker", PAUSE_IN_QUESTION),
        ("The worker [is right]{.hidden}", "The worker", STAYS_HIDDEN),
        ("The worker [is right]{.notes}", "The worker", STAYS_HIDDEN),
        *((text, text, None) for text in ("`[A]{.b}`", "[0-9]{3}", "{{.Name}}", "{.name}", ".items[0]", "<span>")),
    ],
)
def test_a_decks_option_shows_no_markup_of_a_span(option, expected, notice):
    text = f"{DECK}? Who?\n- A\n- {option}"

    assert list_options(lesson_plans.parse(text).items[0]) == f"A, {expected}"
    assert listed(text).get(10) == notice


@pytest.mark.parametrize(("start", "option", "expected"), [(REMARK, ".red[B]", "B"), (PLAN, "[B]{.red}", "[B]{.red}")])
def test_what_a_span_is_depends_on_the_kind_of_plan(start, option, expected):
    assert list_options(lesson_plans.parse(f"{start}? Who?\n- A\n- {option}").items[0]) == f"A, {expected}"
