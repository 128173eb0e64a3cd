from collections import Counter
from itertools import pairwise
from random import Random
from types import SimpleNamespace

import pytest

from lessons import quiz
from lessons.quiz import rules


def draw_attempts(count, seed):
    history = []
    attempts = []
    random = Random(seed)
    for _ in range(count):
        attempts.append(quiz.draw(history, random))
        history += [question.name for question in attempts[-1]]
    return attempts


def use_bank(monkeypatch, **sizes):
    """Replace the bank with this many questions of each kind, spread evenly over seven objectives."""
    kinds = Counter(sizes).elements()
    bank = {
        str(number): SimpleNamespace(name=str(number), kind=kind, objective=number % 7)
        for number, kind in enumerate(kinds)
    }
    monkeypatch.setattr(rules, "questions", lambda: bank)


@pytest.mark.parametrize("seed", range(10))
@pytest.mark.parametrize("sizes", [None, {"choose": 7, "predict": 5, "write": 2}], ids=["real bank", "uneven bank"])
def test_attempts_use_up_a_kind_before_repeating_it_and_differ_from_the_previous_one(sizes, seed, monkeypatch):
    if sizes:
        use_bank(monkeypatch, **sizes)
    bank = rules.questions().values()
    attempts = draw_attempts(len(bank), seed)

    for kind in set(rules.KINDS):
        available = sum(question.kind == kind for question in bank)
        asked = []
        for attempt in attempts:
            asked += [question.name for question in attempt if question.kind == kind]
            assert len(set(asked)) == min(len(asked), available)
    for attempt, next_attempt in pairwise(attempts):
        assert [question.kind for question in attempt] == ["choose", "choose", "choose", "predict", "write"]
        assert len({question.name for question in attempt + next_attempt}) == 10


@pytest.mark.parametrize("seed", range(10))
def test_each_attempt_covers_several_objectives(seed, monkeypatch):
    use_bank(monkeypatch, choose=33, predict=11, write=11)

    for attempt in draw_attempts(22, seed):
        assert len({question.objective for question in attempt}) >= 4


@pytest.mark.parametrize("seed", range(10))
def test_the_first_attempts_at_the_real_bank_cover_several_objectives(seed):
    # Later attempts take what is left, so their spread depends on how even the bank is.
    for attempt in draw_attempts(5, seed):
        assert len({question.objective for question in attempt}) >= 4


def test_history_may_name_questions_that_were_removed():
    assert len(quiz.draw(["removed"] * 5, Random(1))) == 5
