from dataclasses import replace

import pytest

from lessons.authoring.predictions import Answer, Question, resolve
from lessons.catalog import contents
from lessons.simulation import facts

QUESTION = Question(
    name="receipts",
    prompt="How many receipts?",
    scenario="crash-before-ack",
    ask_at="crash",
    reveal_at="last",
    answer=lambda run: len(run.end.steps(facts.SideEffect)),
    choices=[Answer(1, "Just one", ""), Answer(2, "Two!", "")],
)


def resolve_with(**changes):
    return resolve(replace(QUESTION, **changes), contents.scenario("redelivery"))


@pytest.mark.parametrize(("crash", "correct"), [("before-ack", "two"), ("after-ack", "just-one")])
def test_correct_option_is_computed_from_the_run(crash, correct):
    prediction = resolve_with(settings={"crash": crash})

    assert [option.key for option in prediction.options if option.correct] == [correct]
    assert prediction.option("missing") is None


@pytest.mark.parametrize(
    "mistake", [{"answer": lambda run: 3}, {"choices": [QUESTION.choices[1]] * 2}, {"reveal_at": "crash"}]
)
def test_inconsistent_question_is_rejected(mistake):
    with pytest.raises(ValueError, match=r"exactly one choice|must come before"):
        resolve_with(**mistake)
