import random
import re
from collections import Counter
from itertools import count, product

import pytest

from webapp.classroom.plans import lesson_plans, poll_questions
from webapp.classroom.slides.page_ranges import Page, PageBlock, list_ranges
from webapp.classroom.slides.pdf_replacement import GONE, AnswerError, Answers, Replacement
from webapp.classroom.slides.plan_syntax import split_blocks

OPTIONS = "- A\n- [x] B"


@pytest.fixture(autouse=True, scope="module")
def _context(app):
    with app.test_request_context():
        yield


def write(slides):
    """Return a plan in which "1-2" is a range, "1-2?q:x" has the question q and the note x, and a word is a slide."""
    parts = ["# Title"]
    for slide in slides.split():
        rest, _, note = slide.partition(":")
        pages, _, question = rest.partition("?")
        parts.append(f"---\n![](a.pdf#page={pages})" if slide[0].isdigit() else f"## {pages}")
        parts += [f"? {question}\n{OPTIONS}"] if question else []
        parts += [f"Note: {note}"] if note else []
    return "\n\n".join(parts) + "\n"


def compare(text, old, new):
    """Compare two PDFs, given each page's text. Pages have the same picture if they read alike."""
    old, new = ([Page("page.webp", words, image_id=words) for words in pages] for pages in (old, new))
    opening, blocks = split_blocks(text)
    return Replacement(text, [each for each in list_ranges((opening, *blocks)) if each.source == "a.pdf"], old, new)


def confirm(replacement, places=(), leave_out=()):
    """Return the text after keeping the sure matches and pressing Show the rest."""
    sure = {number: replacement.sure[number] for number in replacement.asked & replacement.sure.keys()}
    show = set(range(1, len(replacement.new) + 1)) - replacement.settled
    return replacement.write("b.pdf", Answers(sure | dict(places), show, set(leave_out)))


def read(text, pages):
    review = lesson_plans.review(text, {"b.pdf": pages})
    assert not review.problems
    return [entry.block for entry in review.entries]


def list_blocks(text, old, new, places=(), leave_out=()):
    replacement = compare(text, old, new)
    return read(confirm(replacement, places, leave_out), replacement.new)


def describe(block):
    name = block.page.text if isinstance(block, PageBlock) else block.heading
    questions = "".join(f"?{question.prompt}" for question in block.questions)
    return name + questions + "".join(f":{word}" for word in block.notes_text.split())


@pytest.mark.parametrize(
    ("slides", "old", "new", "places", "expected"),
    [
        pytest.param("1-2?q:n RUN 3", "abc", "xaybcz", {}, "x a y b?q:n RUN c z", id="pages added"),
        pytest.param("1:n 2 RUN 3", "abc", "cba", {}, "c b RUN a:n", id="pages moved"),
        pytest.param("1-2?q:n RUN 3", "abc", "axyc", {2: 3}, "a x y?q:n RUN c", id="page rewritten"),
        pytest.param("1-2:n 3", "abc", "abc", {2: 3}, "a b c:n", id="sure match overruled"),
        pytest.param("1-2?q:n RUN 3", "abc", "axc", {2: GONE}, "a:n ?q RUN x c", id="page gone"),
        pytest.param("1?p:m A 2?q:n B 3", "abc", "ac", {2: GONE}, "a?p:m:n A ?q B c", id="gone after a question"),
        pytest.param("1?q:n RUN 2", "ab", "b", {1: GONE}, "?q RUN b:n", id="first page gone"),
        pytest.param("1 2?p 3?q:n", "abc", "a", {2: GONE, 3: GONE}, "a:n ?p ?q", id="end gone"),
        pytest.param("1-3:n RUN 4", "abcd", "axd", {3: GONE}, "a x:n RUN d", id="gone after a rewritten page"),
        pytest.param("1:m A 2?q:n B", "ab", "x", {1: 1, 2: 1}, "x?q:n:m A B", id="pages merged"),
        pytest.param("1?p A 2?q B", "ab", "x", {1: 1, 2: 1}, "x?p A ?q B", id="merged with two questions"),
        pytest.param("1?p:m 2?q:n", "ab", "x", {1: 1, 2: 1}, "x?p:m ?q:n", id="merged questions keep their notes"),
        pytest.param("1 3", "abc", "xabyc", {}, "x a y c", id="page stays left out"),
        pytest.param("1 3", "abc", "axyc", {2: 3}, "a x c", id="left-out page rewritten"),
        pytest.param("1 3", "abc", "acx", {2: GONE}, "a c x", id="left-out page gone"),
        pytest.param("1-3", "abcd", "abc", {4: 1}, "b c", id="leaving out beats a sure match"),
        pytest.param("INTRO 3 1-2 3:again", "abc", "axbc", {}, "INTRO c a x b c:again", id="own order"),
        pytest.param("1-2 RUN 4", "", "abcd", {2: 2, 3: 3}, "a b RUN d", id="old PDF missing"),
    ],
)
def test_additions_go_where_the_answers_say(slides, old, new, places, expected):
    assert " ".join(map(describe, list_blocks(write(slides), old, new, places))) == expected


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        pytest.param(["a", "b", "c", "x y", "y x"], ["a", "x y", "y x"], ["a:n", "?q", "x y", "y x"], id="alike"),
        pytest.param(["a", "b", "c", "d e f"], ["a", "d y z"], ["a:n", "?q", "d y z"], id="later page reworded"),
        pytest.param(["a", "b", "c", "d"], ["a", "x"], ["a:n", "?q", "x"], id="later page rewritten"),
        pytest.param(["a", "d e", "c", "d e f"], ["a", "d e f g"], ["a:n", "?q", "d e f g"], id="like a later page"),
        pytest.param(["a", "b e f", "c", "d"], ["a", "w", "b y z"], ["a", "w", "b y z:n", "?q"], id="it remains"),
    ],
)
def test_additions_of_a_gone_page_go_to_the_nearest_earlier_page_that_remains(old, new, expected):
    new = [new[0], *(f"{page}\n2" for page in new[1:])]  # Each page after the first gets a new picture.

    blocks = list_blocks(write(f"1-3?q:n 4-{len(old)}"), old, new, {3: GONE})

    assert [describe(block).replace("\n2", "") for block in blocks] == expected


def test_guess_beyond_the_next_known_page_takes_no_question_past_its_answer():
    old, new = ["a", "b c d", "exercise", "answer"], ["a", "answer", "b x y"]

    blocks = list_blocks(write("1-3?q 4"), old, new, {3: GONE})

    assert list(map(describe, blocks)) == ["a", "?q", "answer", "b x y"]


@pytest.mark.parametrize(
    ("places", "show", "leave_out", "reason"),
    [
        ({1: 1}, {2, 3, 4}, set(), "what became of page 2"),
        ({1: 1, 2: 2}, {3}, set(), "Show or Leave out for new page 4"),
        ({1: 1, 2: 1}, {2, 3, 4}, set(), "page 1 can't be left out.* show it, .* old page 2.* out, .* old page 1"),
        ({1: 1, 2: 2}, {3, 4}, {1}, "page 1 can't be left out.* change the answer that leaves it out"),
        ({1: 1, 2: 2, 3: 3}, {4}, set(), "Page 3 needs no answer"),
        ({1: 1, 2: 5}, {2, 3, 4}, set(), "no page 5"),
        ({1: GONE, 2: 2}, set(), {1, 3, 4}, "at least one page"),
    ],
)
def test_answers_must_be_complete_and_agree(places, show, leave_out, reason):
    with pytest.raises(AnswerError, match=reason):
        compare(write("1:n 3"), "abc", "axcy").write("b.pdf", Answers(places, show, leave_out))


def test_leave_out_beats_show_and_a_sure_match():
    assert list(map(describe, list_blocks(write("1-2"), "ab", "abx", leave_out={2, 3}))) == ["a"]


def test_page_that_an_earlier_release_was_unsure_of_needs_an_answer():
    replacement = compare(write("1-2&check 3"), "abc", "abc")

    assert (replacement.settled, replacement.may_leave_out) == ({1, 3}, True)
    assert confirm(replacement) == write("1-3").replace("a.pdf", "b.pdf")


def test_deck_keeps_its_front_matter_and_a_range_keeps_its_directive():
    text = "---\ntitle: T\n---\n![](a.pdf#page=1)\n\n---\n\n<!-- 5 min optional -->\n![](a.pdf#page=2)\n"

    assert confirm(compare(text, "ab", "xayb")) == (
        "---\ntitle: T\n---\n\n---\n![](b.pdf#page=1-3)\n\n---\n<!-- 5 min optional -->\n![](b.pdf#page=4)\n"
    )


@pytest.mark.parametrize("separator", ["---\n", ""])
@pytest.mark.parametrize(
    ("new", "optional"),
    [("abcde", "bc"), ("axbycze", "byc"), ("acbde", "cb"), ("abdce", "bc"), ("acde", "c"), ("abxde", "bx")],
)
def test_directive_stays_with_the_pages_of_its_range(separator, new, optional):
    text = (
        f"# T\n\n![](a.pdf#page=1)\n\n{separator}<!-- 5 min optional -->\n![](a.pdf#page=2-3)\n\n"
        "---\n![](a.pdf#page=4-5)\n"
    )

    blocks = list_blocks(text, "abcde", new, {2: new.find("b") + 1})

    assert "".join(block.page.text for block in blocks) == new
    assert "".join(block.page.text for block in blocks if "optional" in block.directive.flags) == optional
    assert sum(block.directive.minutes for block in blocks) == 5 + len(new) - len(optional)


def test_new_last_page_comes_before_the_next_pdf():
    text = "# T\n\n---\n![](a.pdf)\n\n## Part 2\n![](c.pdf)\n"

    assert confirm(compare(text, "a", "ab")) == text.replace("a.pdf", "b.pdf#page=1-2")


@pytest.mark.parametrize(("place", "minutes"), [(GONE, 5), (1, 8)])
def test_minutes_of_a_gone_page_are_dropped_and_those_of_merged_pages_add_up(place, minutes):
    text = "# T\n\n<!-- 5 min -->\n![](a.pdf#page=1)\n\n<!-- 3 min -->\n![](a.pdf#page=2)\n"

    assert [block.directive.minutes for block in list_blocks(text, "ab", "a", {2: place})] == [minutes]


def test_answer_that_moved_from_the_end_onto_its_exercise_needs_an_answer():
    quiz = "Quiz\nWhich order does a queue use\nFIFO or LIFO or random"
    rest = ["The answer to overload is backpressure", "Summary of today"]

    replacement = compare(write("1-3"), [quiz, *rest, "Answer\nFIFO"], [f"{quiz}\nAnswer: FIFO", *rest])

    with pytest.raises(AnswerError, match="Show or Leave out for new page 1"):
        replacement.write("b.pdf", Answers({4: GONE}, set(), set()))


def test_quiz_question_of_a_gone_page_keeps_its_directive():
    name = poll_questions.list_quiz_names()[0]
    text = f"# T\n\n![](a.pdf#page=1)\n\n---\n<!-- 3 min optional {name} -->\n![](a.pdf#page=2)\n\nNote: N\n"

    page, question = list_blocks(text, "ab", "a", {2: GONE})

    assert (describe(page), page.has_question) == ("a:N", False)
    assert str(question.directive) == f"<!-- 3 min optional {name} -->"


@pytest.mark.parametrize(("new", "notes"), [("axb", ["One", "", "Two lines"]), ("a", ["Two lines One"])])
def test_notes_in_a_decks_comments_follow_their_page(new, notes):
    text = (
        "---\nmarp: true\n---\n# T\n\n---\n![](a.pdf#page=1) <!-- One -->\n\n"
        "---\n<!--\nTwo\nlines\n-->\n![](a.pdf#page=2)\n"
    )

    blocks = list_blocks(text, "ab", new, {2: new.find("b") + 1})

    assert [" ".join(block.notes_text.split()) for block in blocks] == notes


def test_slide_never_becomes_the_opening_screen():
    text = "---\nmarp: true\n---\n![](a.pdf#page=1)\n\n---\n# The answer\n\n---\n![](a.pdf#page=2)\n"

    with pytest.raises(AnswerError, match="would also change another slide"):
        confirm(compare(text, "ab", "b"), {1: GONE})


class Lecture:
    """A random lecture and its next version. A page is its lines, each with the old page that it comes from."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self._words = map("".join, product("abcdefghij", repeat=4))
        self.old = []
        for number in range(1, 15):
            # As a solution does, a page may repeat the one before it, and add a line.
            repeated = self.old[-1] if self.old and self.random.random() < 0.3 else []
            self.old.append([*repeated, *self.invent(number, 1 if repeated else self.random.randint(1, 5))])
        # A short answer has only words that other pages have too, or only digits.
        words = [word for page in self.old for _, line in page for word in line.split()[1::2]]
        self.answers = [(n, self.random.choice([self.random.choice(words), f"{n}00"])) for n in range(1, 15)]
        self.old = [[*page, answer] for page, answer in zip(self.old, self.answers, strict=True)]
        self.new = list(self.old)
        kinds = ["split", "copy", "merge", "reword", "move", "delete", "add", "move_answer"]
        self.changes = self.random.choices(kinds, k=5)
        for change in self.changes:
            page = self.new.pop(index := self.random.randrange(len(self.new) - 1))
            self.new[index:index] = getattr(self, change)(page, index)

    def invent(self, number, line_count):
        return [(number, f"the {next(self._words)} of {next(self._words)}") for _ in range(line_count)]

    def split(self, page, _index):
        return [page[: len(page) // 2], page[len(page) // 2 :]]

    def copy(self, page, _index):
        self.move(page, _index)
        return [page]

    def merge(self, page, index):
        target = self.random.choice([max(index - 1, 0), index, self.random.randrange(len(self.new))])
        self.new[target] = self.new[target] + page
        return self.random.choice([[], [page]])

    def move_answer(self, page, _index):
        target = self.random.randrange(len(self.new))
        self.new[target] = self.new[target] + [line for line in page if line in self.answers]
        return self.random.choice([[], [[line for line in page if line not in self.answers]]])

    def reword(self, page, _index):
        return [[(n, re.sub(r" \w+$", f" {next(self._words)}", line)) for n, line in page]]

    def move(self, page, _index):
        self.new.insert(self.random.randrange(len(self.new)), page)
        return []

    def delete(self, _page, _index):
        return []

    def add(self, page, _index):
        return [page, self.invent(0, 3)]

    def list_texts(self):
        footers = self.random.choice([("Autumn", "Autumn"), ("Autumn", "Spring"), ("Autumn {}", "Spring term {}")])
        for pages, footer in zip((self.old, self.new), footers, strict=True):
            yield ["\n".join([*(line for _, line in page), footer.format(n)]) for n, page in enumerate(pages, 1)]

    def write_plan(self, left_out):
        ids, slides = count(), []
        for number in sorted(set(range(1, len(self.old) + 1)) - left_out):
            question, note, slide = (self.random.random() < 0.2 for _ in range(3))
            slides.append(f"{number}{f'?q{next(ids)}' * question}{f':n{next(ids)}' * note}")
            slides += [self.random.choice([f"RUN:n{next(ids)}", f"Vote?q{next(ids)}"])] * slide
        text = write(" ".join(slides)).replace("## RUN", "---\n<!-- 3 min /redelivery -->")
        deck = "---\nmarp: true\n---\n" + text.replace("## Vote", "---\n## Vote")
        return self.random.choice([text, deck])


def take_stock(blocks):
    return Counter(
        name
        for block in blocks
        for name in (*block.notes_text.split(), block.directive.url, *(each.prompt for each in block.questions))
        if name
    )


@pytest.mark.parametrize("start", [0, *(pytest.param(start, marks=pytest.mark.slow) for start in range(50, 500, 50))])
@pytest.mark.integration
def test_no_revision_shows_a_left_out_page_without_an_answer_or_loses_an_addition(start):
    reached = Counter()
    for seed in range(start, start + 50):
        lecture = Lecture(seed)
        left_out = set(lecture.random.sample(range(1, len(lecture.old) + 1), 3))
        text = lecture.write_plan(left_out)
        replacement = compare(text, *lecture.list_texts())
        numbers = set(range(1, len(lecture.new) + 1))
        public = {line for n, page in enumerate(lecture.old, 1) if n not in left_out for line, _ in page}
        private = {n for n in numbers if any(line in left_out - public for line, _ in lecture.new[n - 1])}
        # This instructor keeps what is preselected, says that each other page is gone, and never presses Show.
        places = {number: replacement.sure.get(number, GONE) for number in replacement.asked}
        unanswered = numbers - replacement.settled - set(places.values())

        blocks = read(replacement.write("b.pdf", Answers(places, set(), unanswered)), replacement.new)

        shown = [block.number for block in blocks if isinstance(block, PageBlock)]
        assert not private.intersection(shown), seed
        assert shown == sorted(set(shown))
        assert take_stock(blocks) == take_stock(split_blocks(text)[1]), seed
        # This one puts the other additions on any page, and shows all that they may.
        free = sorted(numbers - {places[number] for number in left_out})
        places |= {number: lecture.random.choice(free) for number in replacement.asked - left_out}
        blocks = read(confirm(replacement, places), replacement.new)
        assert [block.number for block in blocks if isinstance(block, PageBlock)] == free
        assert take_stock(blocks) == take_stock(split_blocks(text)[1]), seed
        reached.update([*lecture.changes, *["private"] * len(private), *["shown"] * len(shown)])
    assert len(reached) == 10
    assert reached["shown"] > 50 * 4  # Asking about every page would also be safe.
