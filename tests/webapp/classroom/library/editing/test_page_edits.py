import random
import re
from collections import Counter
from functools import partial
from textwrap import indent

import pytest
from markupsafe import Markup

from webapp.classroom.library.editing import deletions, explained_pages, page_edits, slide_edits
from webapp.classroom.library.editing.slide_edits import Draft, EditError
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.page_ranges import Page, PageBlock, list_ranges
from webapp.classroom.slides.pdf_replacement import Answers, Replacement
from webapp.classroom.slides.plan_syntax import split_blocks

PDFS = {name: [Page(f"{name}/{n}.webp", text) for n, text in enumerate("abccdeef", 1)] for name in ("a.pdf", "b.pdf")}
QUESTION = "? Why?\n- A\n- [x] B"
FROM_B = 'Note: From the left-out page "b":'
OTHER_PDF = "---\n![](b.pdf)"


@pytest.fixture(autouse=True)
def _context(app):
    with app.test_request_context():
        yield


def write(*slides):
    """Return a plan in which a slide that starts with a digit is a range."""
    return "\n\n".join(["# T", *(re.sub(r"^\d\S*", r"---\n![](a.pdf#page=\g<0>)", slide) for slide in slides)]) + "\n"


def timed(directive, pages):
    return f"---\n<!-- {directive} -->\n![](a.pdf#page={pages})"


def press(text, button, *arguments):
    edit = button(Draft(text, PDFS), *arguments)
    result = edit.changes[0].apply(text)
    assert not edit.offer or edit.offer.change.apply(result) == text
    return result


@pytest.mark.parametrize(
    ("before", "button", "arguments", "after"),
    [
        (["1-8"], "leave_out", [3], ["1-2", "4-8"]),
        (["1-2", "## Q", "3-8"], "leave_out", [2], ["1", "## Q", "3-8"]),
        (["1", "## Q", "2-8"], "leave_out", [1], ["## Q", "2-8"]),
        (["1-3&check", "## Q", "4-8"], "leave_out", [3], ["1-2", "## Q", "4-8"]),
        (["1-3&check", "4-8"], "leave_out", [2], ["1", "3&check", "4-8"]),
        (["1-7", "## Q", OTHER_PDF, "## End"], "put_back", [1, 8], ["1-7", "## Q", "8", OTHER_PDF, "## End"]),
        ([timed("9 min optional", "1-2"), "4"], "put_back", [1, 3], [timed("9 min optional", "1-3"), "4"]),
        ([timed("9 min optional", 2)], "put_back", [1, 1], [timed("0 min optional", 1), timed("9 min optional", 2)]),
        ([timed("9 min optional", "1"), "2-3"], "move", [1, 3], ["1-2", timed("9 min optional", 3)]),
        (["1-2", "4-8"], "put_back", [1, 3], ["1-8"]),
        (["1", "## Q", "3-8"], "put_back", [1, 2], ["1", "## Q", "2-8"]),
        (["1-2", "## Q", "3-8"], "move", [3, 5], ["1-5", "## Q", "6-8"]),
        (["1", "## A", "2-8", "## Q"], "move", [10, 1], ["1", "## Q", "## A", "2-8"]),
        (["1\n\nNote: N", "2-8\n\nText"], "move", [9, 1], ["1\n\nNote: N", "---\n\nText", "2-8"]),
        (["1\n\nNote: N", "## A", "## B", "2-8"], "move", [1, 4], ["1-4\n\nNote: N", "## A", "## B", "5-8"]),
        (["1", "## Q", "2-8\n\nNote: N"], "move", [1, 8], ["1-8\n\nNote: N", "## Q"]),
        (["1\n\nNote: A", "2-8\n\nNote: B"], "move", [1, 8], ["1-8\n\nNote: B\n\nA"]),
        (["1\n\nNote: A", f"2-8\n\n{QUESTION}"], "move", [1, 8], [f"1-8\n\n{QUESTION}\n\nNote: A"]),
        ([f"1\n\n{QUESTION}\nNote: A", "2-8\n\nNote: B"], "move", [1, 8], [f"1-8\n\n{QUESTION}\n\nNote: B\n\nA"]),
        (["1-2\n\nNote: N", "## Q\nNote: M", "3"], "leave_out", [2], [f"1\n\n{FROM_B}\nN", "## Q\nNote: M", "3"]),
        (["1", "## Q", "2\n\nNote:\n- N", "3"], "leave_out", [3], [f"1\n\n{FROM_B}\n- N", "## Q", "3"]),
        ([f"1\n\n{QUESTION}", "2\n\nNote: N"], "leave_out", [2], [f"1\n\n{QUESTION}\n\n{FROM_B}\nN"]),
        (["2\n\nNote: N", "## Q", "3-8"], "leave_out", [1], ["## Q", f"3\n\n{FROM_B}\nN", "4-8"]),
    ],
)
def test_button_rewrites_the_ranges(before, button, arguments, after):
    assert press(write(*before), getattr(page_edits, button), *arguments) == write(*after)


DECK_NOTES = ["Note: {}", "**Note:** {}", "<!-- {} -->", "???\n{}", "::: notes\n{}\n:::", "<aside>{}</aside>"]


@pytest.mark.parametrize("moved", DECK_NOTES)
@pytest.mark.parametrize("staying", DECK_NOTES)
def test_move_joins_a_decks_notes_however_they_are_written(moved, staying):
    slides = f"1\n\n{QUESTION}\n\n{moved.format('MOVED')}", f"2\n\n{staying.format('STAYING')}"
    text = "---\ntheme: default\n---\n" + write(*slides)

    _opening, first, second = Draft(press(text, page_edits.move, 1, 2), PDFS).contents

    assert (first.notes, first.questions, len(second.questions)) == ([], [], 1)
    assert [word for word in second.notes if word.isupper()] == ["STAYING", "MOVED"]


def test_move_refuses_to_lose_a_word_of_the_notes():
    text = write("1\n\nNote: <!-- Ask why -->", "2\n\nNote: Stays")  # Without its label, the note is a comment.
    assert "why" in Draft(text, PDFS).contents[1].notes

    with pytest.raises(EditError, match="would also change another slide"):
        press(text, page_edits.move, 1, 2)


@pytest.mark.parametrize("staying", ["", *DECK_NOTES])
@pytest.mark.parametrize("page", ["<!-- N -->\n![](a.pdf#page=2)", *(f"![](a.pdf#page=2)\n\n{n}" for n in DECK_NOTES)])
def test_leave_out_hands_over_a_decks_notes_however_they_are_written(page, staying):
    text = "---\ntheme: default\n---\n" + write(f"1\n\n{staying.format('STAYS')}", f"---\n{page.format('N')}", "3")

    _opening, first, third = Draft(press(text, page_edits.leave_out, 2), PDFS).slides

    assert re.search('From the left-out page "b":.*\\bN\\b', Markup(first.notes_html).striptags())
    assert ("STAYS" in first.notes_text, third.notes) == (bool(staying), [])


@pytest.mark.parametrize(("index", "heir"), [(1, 3), (2, 1), (3, 3)])
def test_leave_out_says_which_page_got_the_notes_and_put_back_leaves_them_there(index, heir):
    text = write("1\n\nNote: ONE", "3\n\nNote: THREE", "5\n\nNote: FIVE")
    page = Draft(text, PDFS).slides[index]

    message = page_edits.leave_out(Draft(text, PDFS), index).offer.message
    slides = Draft(press(press(text, page_edits.leave_out, index), page_edits.put_back, 1, page.number), PDFS).slides

    assert message == f"Page {page.number} is left out. Its notes are now on page {heir}."
    assert [slide.number for slide in slides if page.notes_text in slide.notes_text] == [heir]
    assert page_edits.leave_out(Draft(write("1-3"), PDFS), 3).offer.message == "Page 3 is left out."


@pytest.mark.parametrize("start", ["", "---\ntheme: default\n---\n"], ids=["plan", "deck"])
@pytest.mark.parametrize(
    ("title", "shown"),
    [("", "Page 2"), ("A · B", "A · B"), ("<!-- /outbox -->", "‹!-- /outbox --›"), ("![a](b.png)", "!(a)(b.png)")],
)
def test_title_of_a_left_out_page_is_only_text_in_the_notes(start, title, shown):
    pdfs = {"a.pdf": [Page("1.webp", "a"), Page("2.webp", title)]}
    text = start + write("1\n\nNote: A", "2\n\nNote: B")

    (change,) = page_edits.leave_out(Draft(text, pdfs), 2).changes

    assert Draft(change.apply(text), pdfs).slides[1].notes_text == f'A\n\nFrom the left-out page "{shown}":\nB'


@pytest.mark.parametrize(
    ("slides", "number", "name"),
    [
        (["1", "## A", "## Q", "3"], 2, "“Q”"),
        (["1", f"---\n{QUESTION}", "3"], 2, "“Why?”"),
        (["1", "---\nText", "3"], 2, "the item on line 6"),
        (["## Q", "2"], 1, "“Q”"),
        (["1", "3", "## Q"], 2, None),
        (["2", "## Q"], 1, None),
    ],
)
def test_put_back_says_where_the_page_went_if_that_is_after_another_item(slides, number, name):
    message = page_edits.put_back(Draft(write(*slides), PDFS), 1, number).offer.message

    place = f" It comes after {name}. If that item should follow the page, press its Move button." if name else ""
    assert message == f"Page {number} is back.{place}"


@pytest.mark.parametrize("below", ["", "\n\nText\n\nNote: N"])
@pytest.mark.parametrize(
    "explanation",
    [
        "\n  - Why",
        "\n  > Why",
        "\n\n  Why\n",
        "\n  Why",
        "\n  <v-click>\n  Why\n  </v-click>",
        "\n    Why\n    ```\n    if a:\n      b\n    ```",
    ],
)
def test_a_pages_question_keeps_its_options_and_their_explanations(explanation, below):
    text = write(f"1-2\n\n? Why?\n- A\n- [x] B{explanation}\n- C{explanation}\n- D{below}", "3-8")
    contents = Draft(text, PDFS).contents

    assert Draft(press(text, replace_with_itself, 0), PDFS).contents == contents
    assert Draft(press(text, page_edits.leave_out, 1), PDFS).contents == contents[:1] + contents[2:]
    page, explained = Draft(press(text, page_edits.move, 2, 8), PDFS).slides[-2:]
    assert (page.number, page.questions[0].options) == (8, ["A", "[x] B", "C", "D"])
    assert explained.html == Draft(text, PDFS).slides[3].html


def test_a_note_between_explained_options_moves_with_their_question():
    text = "---\ntheme: default\n---\n" + write("1\n\n? Why?\n- A\n  No\n- B\n  <!-- N -->\n- [x] C", "2")

    slides = Draft(press(text, page_edits.move, 1, 2), PDFS).contents

    assert [(slide.notes, len(slide.questions)) for slide in slides[1:]] == [([], 0), (["N"], 1), ([], 0)]


@pytest.mark.parametrize(("below", "owner"), [("", 0), ("Text\n\n", 1)])
def test_a_note_below_explained_options_is_the_pages_unless_text_comes_first(below, owner):
    text = write(f"1-2\n\n? Why?\n- A\n  No\n- [x] B\n  Yes\n\n{below}Note: N", "3-8")
    contents = Draft(text, PDFS).contents

    assert [slide.notes for slide in contents[2:4]].index(["N"]) == owner
    assert Draft(press(text, replace_with_itself, 0), PDFS).contents == contents
    assert Draft(press(text, page_edits.move, 2, 8), PDFS).contents[-2 + owner].notes == ["N"]


@pytest.mark.parametrize("below", ["", "\n\nNote: N", "\n\nText\n\nNote: N"])
def test_deleting_a_pages_question_deletes_its_explanations_and_nothing_else(below):
    text = write(f"1-2\n\n? Why?\n- A\n  No\n- [x] B\n  Yes{below}", "3-8")

    deleted = press(text, partial(explained_pages.press, deletions.delete), 2)

    assert Draft(deleted, PDFS).contents == Draft(write(f"1-2{below}", "3-8"), PDFS).contents


def test_notes_and_delete_work_on_a_page_with_explained_options():
    text = write("1-2\n\n? Why?\n- A\n  - No\n- [x] B\n  - Yes", "3-8")
    opening, first, page, explained, *rest = Draft(text, PDFS).contents

    def after(button, index):
        return Draft(press(text, partial(explained_pages.press, button), index), PDFS).contents

    noted = page._replace(notes=slide_edits.NOTE_PLACEHOLDER.split())
    assert after(slide_edits.add_note, 2) == [opening, first, noted, explained, *rest]
    assert after(deletions.delete, 2) == [opening, first, page._replace(questions=[]), *rest]
    assert after(deletions.delete, 3) == [opening, first, page, *rest]
    with pytest.raises(EditError, match="Page 1 has no question"):
        after(deletions.delete, 1)


def replace_without_page_2(draft, _index):
    ranges = list_ranges(split_blocks(draft.text)[1])
    pages = PDFS["a.pdf"]
    text = Replacement(draft.text, ranges, pages, pages).write("a.pdf", Answers({2: 0, 8: 8}, set(), {2}))
    return slide_edits.Edit((slide_edits.Change(0, len(draft.text), text),))


@pytest.mark.parametrize("below", ["\n  Yes", "\n  - Yes", "\n\nYes"])
@pytest.mark.parametrize(
    ("button", "arguments"),
    [
        (page_edits.leave_out, [7]),
        (page_edits.move, [2, 5]),
        (partial(explained_pages.press, slide_edits.add_note), [2]),
        (page_edits.move, [10, 2]),
        (page_edits.move, [9, 2]),
        (page_edits.move, [3, 2]),
        (lambda draft, index: replace_with_itself(draft, index), [0]),
        (replace_without_page_2, [0]),
    ],
    ids=[
        "leave out",
        "move",
        "add notes",
        "slide to it",
        "page's slides to it",
        "to itself",
        "replace",
        "replace, page gone",
    ],
)
def test_the_text_below_a_pages_question_stays_out_of_the_handout_after_a_button(button, arguments, below):
    edited = press(write(f"1-2\n\n{QUESTION}{below}", "3-8", "## End"), button, *arguments)

    items = lesson_plans.parse(edited, PDFS).items

    assert [Markup(item.html).striptags() for item in items if item.is_below_page_question] == ["Yes"]


@pytest.mark.parametrize(
    "slides",
    [
        ["## Title\nText", "---\nText"],
        ["3", f"---\n{QUESTION}", f"---\nText\n\n{QUESTION}"],
        ["---\n<!-- /retries -->\nText"],
        ["3", "---\nText"],
        ["3", f"## Quiz\n{QUESTION}", "---\nText"],
    ],
)
def test_a_handout_keeps_the_other_slides_after_a_pages_question(slides):
    items = lesson_plans.parse(write(f"1-2\n\n{QUESTION}", *slides), PDFS).items

    assert not any(item.is_below_page_question for item in items)


def test_an_addition_to_a_page_with_explained_options_changes_no_other_page_and_takes_the_cursor():
    question = "? Why?\n- A\n  - No\n- [x] B"
    text = write(f"1\n\n{question}", f"2\n\n{question}", f"3-8\n\n{question}")
    add = partial(slide_edits.add_slide, slide=slide_edits.NewSlide("## New"))

    (change,) = explained_pages.press(add, Draft(text, PDFS), 3).changes

    assert change.apply(text).count(question) == 2
    assert change.text.removesuffix(change.rest).rstrip().endswith("## New")


def test_a_button_turns_no_explanation_into_code_even_between_two_timed_ranges():
    text = write(f"{timed('4 min', '1-2')}\n\n{QUESTION}\n    - **Yes**", "![](a.pdf#page=3-8)")

    edited = press(text, partial(explained_pages.press, slide_edits.add_note), 2)

    assert Draft(edited, PDFS).slides[3].html == Draft(text, PDFS).slides[3].html


def test_replace_keeps_a_small_heading_that_starts_the_text_below_a_range():
    text = write(f"1-2\n\n{QUESTION}\n\n### Why\nText", "3-8")

    assert "### Why\nText" in press(text, replace_with_itself, 0)


@pytest.mark.parametrize("start", ["marp: true\n---\n# T", "title: T\n---"])
def test_deck_without_separators_keeps_the_slides_that_its_headings_start(start):
    text = f"---\n{start}\n\n![](a.pdf#page=1-3)\n\n## Vote\n{QUESTION}\n\n## More\nText\n\n![](a.pdf#page=4-8)\n"
    contents = Draft(text, PDFS).contents

    assert Draft(press(text, replace_with_itself, 0), PDFS).contents == contents
    assert Draft(press(text, page_edits.leave_out, 2), PDFS).contents == contents[:2] + contents[3:]


def test_range_keeps_its_minutes_without_its_first_page():
    text = write("---\n<!-- 9 min optional -->\n![](a.pdf#page=1-3)")

    assert press(text, page_edits.leave_out, 1) == text.replace("1-3", "2-3")


@pytest.mark.parametrize(
    ("slides", "button", "arguments", "reason"),
    [
        ([f"1-2\n{QUESTION}"], "leave_out", [2], "Page 2 has a question"),
        (["1", "---\n<!-- 5 min -->\n![](a.pdf#page=2)", "3"], "leave_out", [2], "has its own minutes"),
        (["1"], "leave_out", [1], "only page"),
        (["1", "2\n\nNote: N\n\n<!--\n## Old\nKEY\n-->", "3"], "leave_out", [2], "Fix any mistakes"),
        (["## A", "1", "<!-- 2 min /redelivery -->", "2"], "leave_out", [2], "would also change another slide"),
        (["1", "## Q"], "put_back", [1, 1], "page 1 isn't"),
        (["1", "## Q"], "move", [2, 2], "Page 2 is left out"),
        (["1", "## Q"], "move", [2, 9], "from 1 to 8"),
        (["1", "## Q", "1"], "move", [2, 1], "more than once"),
        ([f"1\n{QUESTION}", f"2\n{QUESTION}"], "move", [1, 2], "both have a question"),
        ([timed("quiz/any", 1), f"2\n{QUESTION}"], "move", [2, 1], "both have a question"),
        ([timed("9 min", "1"), timed("2 min", 2)], "move", [1, 2], "both have minutes"),
        (["1-3", "## Q", "4-9"], "leave_out", [2], "Line 9 goes past the end"),
        (["## Q"], "move", [1, 1], "no page of a PDF"),
    ],
)
def test_button_says_why_it_refuses(slides, button, arguments, reason):
    with pytest.raises(EditError, match=reason):
        press(write(*slides), getattr(page_edits, button), *arguments)


MIXED = write(
    "---\n<!-- 9 min optional -->\n![](a.pdf#page=1-3&check)\n\nNote: Secret one.",
    "---\n<!-- 4 min /redelivery -->\n\nNote: Secret two.",
    f"4-5&check\n\n{QUESTION}\n\nText below a range\n\nNote: Secret three.",
    "---\n<!-- 5 min -->\n![](a.pdf#page=6-7)\n![](b.pdf#page=1-2)",
    f"---\n## Vote\n{QUESTION}",
)
DECK = "---\nmarp: true\n---\n" + MIXED.replace("Note: Secret one.", "<!-- Secret one. -->")


def take_stock(draft):
    """Return what no button may lose or repeat: the minutes of the directives, and the notes, runs and questions."""
    stock = Counter(minutes=sum(slide.directive.minutes for slide in draft.slides if slide.directive_line_number))
    for slide in draft.slides:
        stock.update(filter(None, [*slide.notes_text.split(), slide.directive.url]))
        stock.update(question.prompt for question in slide.questions)
    return stock


def list_pages(slides):
    return [slide.number for slide in slides if isinstance(slide, PageBlock) and slide.pages.source == "a.pdf"]


def replace_with_itself(draft, _index):
    opening, blocks = split_blocks(draft.text)
    ranges = [pages for pages in list_ranges((opening, *blocks)) if pages.source == "a.pdf"]
    replacement = Replacement(draft.text, ranges, PDFS["a.pdf"], PDFS["a.pdf"])
    answers = Answers({number: number for number in replacement.asked}, set(list_pages(draft.slides)), set())
    text = replacement.write("a.pdf", answers)
    return slide_edits.Edit((slide_edits.Change(0, len(draft.text), text),))


def check_pages(button, index, before, after):
    """Only the page whose button was pressed may lose its `optional`, and none may return unasked."""
    pressed = list_pages([before.slides[index]]) if button in (page_edits.leave_out, page_edits.move) else []
    was_optional, is_optional = (
        list_pages(slide for slide in draft.slides if "optional" in slide.directive.flags) for draft in (before, after)
    )
    assert set(was_optional) <= {*is_optional, *pressed}
    numbers = list_pages(after.slides)
    assert numbers == sorted(set(numbers))
    if button is not page_edits.put_back:
        assert set(numbers) <= set(list_pages(before.slides))


@pytest.mark.integration
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 5))])
@pytest.mark.parametrize("text", [MIXED, DECK, indent(MIXED, "  ")], ids=["plan", "deck", "indented"])
def test_random_presses_lose_nothing_and_show_nothing_private(text, seed):
    choose = random.Random(seed)
    done = set()
    for _ in range(80):
        draft = Draft(text, PDFS)
        index, number = choose.randrange(1, len(draft.slides)), choose.randint(1, 8)
        button, *arguments = choose.choice(
            [
                (page_edits.leave_out,),
                (replace_with_itself,),
                *[(page_edits.put_back, number), (page_edits.move, number)] * 2,
                choose.choice([(slide_edits.add_note,), (slide_edits.add_slide, slide_edits.TEMPLATES["question"])]),
            ]
        )
        try:
            text = press(text, button, index, *arguments)
        except EditError:
            continue
        done.add(button)
        changed = Draft(text, PDFS)
        adds_label = button is page_edits.leave_out and draft.slides[index].notes
        if adds_label or button in (slide_edits.add_note, slide_edits.add_slide):
            assert take_stock(changed) > take_stock(draft)
        else:
            assert take_stock(changed) == take_stock(draft)
        check_pages(button, index, draft, changed)
        plan = lesson_plans.parse(text, PDFS)
        assert not re.search(r"Secret|Only you|\[x]", "".join([plan.html, *(i.title + i.html for i in plan.items)]))
    assert done >= {page_edits.leave_out, page_edits.put_back, page_edits.move, replace_with_itself}


def test_leave_out_hands_over_notes_that_a_plan_has_in_an_aside():
    text = write("1", '2\n\n<aside class="notes">MOVES</aside>', "3")

    _opening, first, third = Draft(press(text, page_edits.leave_out, 2), PDFS).slides

    assert ("MOVES" in first.notes_text, "MOVES" in first.screen_text, third.notes) == (True, False, [])


@pytest.mark.parametrize("explanation", ["", "\n  - Yes"])
def test_move_does_not_take_the_next_question_for_a_pages_explanations(explanation):
    text = write(f"1-2\n\n{QUESTION}", f"---\n{QUESTION}{explanation}", "3-8", "## End")

    assert Draft(press(text, page_edits.move, 10, 2), PDFS).slides[3].title == "End"
