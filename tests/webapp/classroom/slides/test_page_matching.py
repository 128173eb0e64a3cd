import pytest

from webapp.classroom.slides import page_matching
from webapp.classroom.slides.page_ranges import Page

EXERCISE = "Exercise\nA worker sends the receipt and crashes before its ack\nHow many receipts arrive"
SOLUTION = f"{EXERCISE}\nTwo"
LEASES = "Leases hide a job from other workers for thirty seconds"


def match(old, new, left_out=(), footers=("", "")):
    """Return each old page's successor, with "?" if that isn't sure. Pages have the same picture if they read alike."""
    texts = (
        [f"{text}\n{footer.format(number)}" for number, text in enumerate(pages, 1)]
        for pages, footer in zip((old, new), footers, strict=True)
    )
    old, new = ([Page("", text, image_id=text) for text in pages] for pages in texts)
    matches = sorted(page_matching.match(old, new, set(left_out)).items())
    return " ".join(f"{number}{'' if is_sure else '?'}" for _, (number, is_sure, _) in matches)


def test_new_footer_and_new_page_numbers_leave_matches_sure():
    footers = ("Distributed Systems in the autumn {}", "Large Programs, spring term\n{}")

    assert match(["Acks", "Leases", "Retries"], ["Hi", "Retries", "Acks", "Leases"], footers=footers) == "3 4 2"


def test_word_that_changed_on_every_page_leaves_matches_sure():
    old, new = (
        [f"All about {food}\nThe shop {verb} fresh {food}" for food in ("jam", "figs", "kale")]
        for verb in ("sells", "stocks")
    )

    assert match(old, new, left_out=[3]) == "1 2? 3"


def test_pages_that_are_alike_are_paired_in_order_but_neither_is_sure():
    assert match([EXERCISE, SOLUTION], [LEASES, EXERCISE, SOLUTION], footers=("1", "2")) == "2? 3?"


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        pytest.param(["a", "7", "8"], ["8", "a", "7"], "2 3 1", id="no words"),
        pytest.param([EXERCISE, SOLUTION], [LEASES, EXERCISE, SOLUTION], "2 3", id="nearly the same words"),
        pytest.param(["a", "b", "b"], ["a", "b", "b"], "1 2 3", id="same file"),
        pytest.param(["a", "b"], ["a", "b", "b"], "1 2?", id="copied"),
    ],
)
def test_picture_makes_a_match_sure_if_no_other_page_has_it(old, new, expected):
    assert match(old, new) == expected


def test_page_like_no_other_gets_the_place_after_the_page_before_it():
    assert match(["a", "b", "c", "d"], ["x", "a", "y", "c"]) == "2 3? 4 4?"


@pytest.mark.parametrize(
    ("new", "footer", "expected"),
    [
        pytest.param("abef", "Spring", "1 2? 3? 4? 3? 4", id="gone"),
        pytest.param("abcdef", "Spring", "1 2? 3 4 5? 6", id="with sure matches, which may be overruled"),
        pytest.param("abef", "Autumn", "1 2 3? 4? 3 4", id="same pictures"),
    ],
)
def test_nearest_shown_pages_around_left_out_ones_are_unsure_if_they_changed(new, footer, expected):
    assert match("abcdef", new, left_out=[3, 4], footers=("Autumn", footer)) == expected


@pytest.mark.parametrize("answer", ["Twenty", "2", "0.5", "receipts", "Thirty seconds"])
def test_page_that_gained_a_word_of_a_left_out_page_is_unsure(answer):
    old, new = [EXERCISE, LEASES, "a", answer], [f"{EXERCISE}\n{answer}", LEASES, "a", answer]

    assert (match(old, new), match(old, new, left_out=[4])) == ("1 2 3 4", "1? 2 3 4")


def test_word_of_a_new_footer_is_gained_only_where_it_also_comes_elsewhere():
    old, new = [EXERCISE, LEASES, "a", "b", "Two"], [SOLUTION, LEASES, "a", "b", "Two"]

    assert match(old, new, left_out=[5], footers=("Autumn", "Lecture two")) == "1? 2 3 4? 5"


@pytest.mark.parametrize("rest", [[], ["Key\nTrue True True"]])
def test_answer_that_most_pages_gained_is_no_footer(rest):
    claims = [f"{word} can be {word}ed by {word}ing" for word in ("Ack", "Fail", "Lock")]
    old, new = [*claims, "End", "Key\nTrue True True"], [*(f"{claim} True" for claim in claims), "End", *rest]

    assert match(old, new, left_out=[5]).startswith("1? 2? 3? 4 ")


def test_matching_lets_other_requests_run_for_every_page(monkeypatch):
    turns = []
    monkeypatch.setattr(page_matching, "yield_to_others", lambda: turns.append(1))

    match(list("abcdefgh"), list("stuvwxyz"))

    assert len(turns) >= 16
