"""Nothing that a deck holds back reaches a student early, and a pause's text arrives with its press."""

import random
import re
from collections import Counter

import pytest

from tests.markup import parse_html
from webapp.classroom.library.editing.preview import render_preview
from webapp.classroom.plans import lesson_plans
from webapp.classroom.rooms import presentation

QUESTION = "? What happens?\n- It is lost\n- [x] It comes back"
DECK = f"""---
theme: default
---
# Queues
---
# The worker dies
Context.

<v-click>

LATER it runs again.

</v-click>

{QUESTION}
---
# Acks
"""
FRAGMENT = '<!-- .element: class="fragment" -->'
TAG_PAUSES = (
    "<v-click>\n\n{}\n\n</v-click>",
    "<v-clicks>\n\n- {}\n\n</v-clicks>",
    '<div v-click="3">\n\n### {}\n\n</div>',
    '<p class="fragment">{}</p>',
    f"- {{}} {FRAGMENT}",
    f"```\n{{}}\n```\n{FRAGMENT}",
    '<img class="fragment" src="https://a.test/{}.png">',
)
HIDDEN = ("<aside>{}</aside>", "<span hidden>{}</span>", "%%\n{}\n%%", "Text %%{}%%", "<!-- {} -->")
NOTES = ("Note: {}", "**Note:**\n\n{}", "^ {}", "Note:\n<v-click>{}</v-click>")
# Each tool's start of a file, its separators and its own pauses.
TOOLS = {
    "plan": ("<!-- Headings start slides too -->\n# Talk", ["---"], ["--\n{}"]),
    "marp": ("---\nmarp: true\n---\n# Talk", ["---", "***", "___"], ["* {}"]),
    "slidev": ("---\ntheme: default\n---\n# Talk", ["---"], ["{}{{v-click}}"]),
    "reveal": ("---\ntheme: black\n---\n# Talk", ["---", "--", "---v"], ["[{}]{{.fragment}}"]),
    "remark": ("# Talk\n???\nPRIVATE", ["---"], ["--\n{}", "???\nPRIVATE\n--\n{}"]),
}
WORD = re.compile(r"PRIVATE|WORD\d+x\d+")


def write_deck(rng, tool, reached):
    """Return a deck in which WORD2x3 follows the third pause of item 2, and each item's number of pauses."""
    start, separators, own_pauses = TOOLS[tool]
    parts, counts = [start], []
    separator = "---"
    for item in range(4):
        parts += [separator, f"WORD{item}x0"]
        asks = rng.random() < 0.5
        if asks:
            parts += [QUESTION, f"WORD{item}x1"]
            reached["question"] += 1
        counts.append(asks + rng.randint(0, 3))
        for pause in range(asks + 1, counts[-1] + 1):
            parts.append(rng.choice(HIDDEN).format("PRIVATE"))
            is_own = rng.random() < 0.4
            parts.append(rng.choice(own_pauses if is_own else TAG_PAUSES).format(f"WORD{item}x{pause}"))
            reached["own pause" if is_own else "tag"] += 1
        parts.append(rng.choice(NOTES).format("PRIVATE"))
        separator = rng.choice(separators)
        if rng.random() < 0.3:
            parts += ["---\n# Later\nhide: true\n---\nPRIVATE", separator, "PRIVATE" * (separator != "---")]
            separator = "---"
            reached["hidden slide"] += 1
    return "\n\n".join(parts), counts


def find_words(html):
    return set(WORD.findall(html))


def list_words(item, pause):
    return {f"WORD{item}x{number}" for number in range(pause + 1)}


@pytest.mark.integration
@pytest.mark.parametrize("tool", TOOLS)
def test_each_press_in_a_random_deck_shows_only_its_own_word(tool):
    rng, reached = random.Random(tool), Counter()
    for _ in range(40):
        text, counts = write_deck(rng, tool, reached)
        plan = lesson_plans.parse(text)

        assert [len(item.pauses) for item in plan.items] == counts, text
        for index, item in enumerate(plan.items):
            for pause in range(len(item.pauses) + 1):
                assert find_words(plan.html + item.title + item.html_at(pause)) == list_words(index, pause), text
    assert len(reached) == 4


@pytest.mark.sample("slidev")
@pytest.mark.parametrize("tool", TOOLS)
def test_a_student_never_gets_a_word_early_however_the_instructor_moves(open_class, tool):
    rng = random.Random(tool)
    text, counts = write_deck(rng, tool, Counter())
    classroom = open_class(text)
    student = classroom.join()
    shown = set()
    asking = [index for index, item in enumerate(classroom.room.plan.items) if item.question]
    below_questions = {f"WORD{index}x{pause + 1}" for index in asking for pause in range(counts[index])}
    while (state := classroom.room.state).phase != "wrap_up":
        if state.is_in_item:
            current = list_words(state.item, state.pause)
            shown |= current
            assert find_words(student.get(classroom.url).text) == current
            assert not state.pause or not classroom.room.item.question or state.poll.settled
        if rng.random() < 0.2:
            assert find_words(student.get(f"{classroom.url}/class.html").text) == shown
            assert find_words(classroom.page("handout")) == shown - below_questions
        classroom.press("back" if state.is_in_item and state.phase == "showing" and rng.random() < 0.2 else "next")

    assert len(shown) == sum(counts) + len(counts) > len(counts)
    assert find_words(student.get(f"{classroom.url}/class.html").text) == shown


def test_a_vote_comes_before_the_first_pause(open_class):
    classroom = open_class(DECK)
    student = classroom.join()
    classroom.advance_to("voting")
    classroom.vote(student, "B")
    classroom.advance_to("results")

    assert "LATER" not in student.get(classroom.url).text + student.get(f"{classroom.url}/class.html").text
    assert "LATER" not in classroom.page("projector")
    assert "LATER" in parse_html(classroom.page("speaker")).select_one(".next-caption").text
    classroom.press()
    assert "LATER" in student.get(classroom.url).text
    classroom.press("back")
    assert "LATER" not in student.get(classroom.url).text


def test_back_into_a_skipped_question_stops_before_its_pauses(open_class):
    classroom = open_class(DECK)
    classroom.post("move", item=1, version=classroom.room.version)
    classroom.press("back")

    assert (classroom.room.state.phase, classroom.room.state.item, classroom.room.state.pause) == ("showing", 0, 0)


def test_a_presentation_has_a_screen_for_each_pause_but_lists_the_slide_once():
    screens = presentation.list_screens(lesson_plans.parse(DECK))

    assert [(state.phase, state.pause) for state in screens[1:5]] == [
        ("showing", 0),
        ("voting", 0),
        ("results", 0),
        ("showing", 1),
    ]
    assert presentation.find_first_screens(screens) == {0: 2, 1: 6}


def test_the_preview_and_the_paper_keep_a_questions_pauses_after_it(app, open_class):
    with app.test_request_context():
        preview = render_preview(DECK)
    classroom = open_class(DECK)
    student = classroom.join()
    classroom.advance_to("wrap_up")
    paper = parse_html(student.get(f"{classroom.url}/class.html").text).select_one(".paper").text

    assert preview.index("Context.") < preview.index("What happens?") < preview.index("LATER")
    assert paper.index("Context.") < paper.index("Answers") < paper.index("LATER")
    assert paper.count("LATER") == 1
