"""On a slide, each explanation appears below its option."""

import pytest

from tests.markup import parse_html
from tests.webapp.classroom.slides.test_below_question import PAGE, PDFS
from tests.webapp.classroom.slides.test_decks import DECK, PLAN
from tests.webapp.classroom.slides.test_pauses import steps, words
from tests.webapp.classroom.slides.test_separators import MARP
from webapp.classroom import limits
from webapp.classroom.plans import lesson_plans
from webapp.classroom.plans.poll_questions import format_text

EXPLAINED = "? Who?\n- [ ] Ada\n  No\n- Bola\n- [x] The worker\n  - Yes\n"


@pytest.mark.parametrize("start", [PLAN, DECK, MARP])
def test_an_explanation_follows_its_options_letter_and_text(start):
    assert words(f"{start}Context\n\n{EXPLAINED}") == ["Context", "Context A. Ada No C. The worker Yes"]


@pytest.mark.parametrize(
    "option",
    ["`__exit__`, *always*", "<b>A</b> &amp; `<i>`", "[a](/b) or $1 + 2$", "a ` b", "`a``b`", "``a``", "\\* | ~~é~~"],
)
def test_the_option_looks_as_it_did_in_the_vote(option):
    label = parse_html(steps(f"{PLAN}? Who?\n- {option}\n  No\n- B")[-1]).b

    assert label == parse_html(f'<b class="option-label">A. {format_text(option)}</b>').b


@pytest.mark.parametrize(
    ("start", "explanation"),
    [
        (MARP, "* Yes"),
        (DECK, "<v-click>Yes</v-click>"),
        (DECK, "- <span v-click>Yes</span>"),
        (DECK, "<div>\n  <p v-click>Yes</p>\n  </div>"),
        (DECK, ". . .\n  Yes"),
        (DECK, '- Yes <!-- .element: class="fragment" -->'),
    ],
)
def test_the_option_waits_for_the_same_press_as_its_explanation(start, explanation):
    assert words(f"{start}? Who?\n- Ada\n  No\n- Bola\n  {explanation}")[1:] == ["A. Ada No", "A. Ada No B. Bola Yes"]


def test_a_rule_parts_the_last_explanation_from_the_text_below_the_options():
    assert steps(f"{PLAN}{EXPLAINED}\nSo")[-1].endswith("</ul>\n<hr>\n<p>So</p>")
    assert ["<hr>" in html for html in steps(f"{PLAN}{EXPLAINED}\n--\nSo")] == [False, False, True]
    assert "<hr>" not in steps(f"{PLAN}{EXPLAINED}\n[a]: /a")[-1]


@pytest.mark.parametrize("margin", ["\t", "    "])
def test_bullets_below_indented_options_do_not_become_code(margin):
    lines = ["- Ada", f"{margin}- No", "- [x] Bola", "", "- So"]
    html = steps(f"{PLAN}? Who?\n" + "\n".join(margin + line for line in lines))[-1]

    assert html.endswith("<hr>\n<ul>\n<li>So</li>\n</ul>")


@pytest.mark.parametrize("above", ["<!-- /redelivery -->", f"<!-- work {PAGE} -->", "![](a.pdf#page=1)\n"])
def test_runs_work_periods_and_pages_show_explanations_alone(above):
    item = lesson_plans.parse(f"{PLAN}{above}\n{EXPLAINED}", PDFS).items[-1]

    assert parse_html(item.whole_html).text.split() == ["No", "Yes"]


def test_a_slide_with_no_room_for_the_options_keeps_its_text():
    explanation = "N" * (limits.MAX_SLIDE_CHARACTERS - 5)

    assert words(f"{PLAN}? Who?\n- Ada\n  {explanation}\n- Bola")[-1] == explanation
