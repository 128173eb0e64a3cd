"""Each answer in answers.md gets a true verdict, and a wrong one gets feedback that says what went wrong."""

import re
import textwrap
from pathlib import Path

import pytest

from lessons import quiz

TEXT = Path(__file__).with_name("answers.md").read_text(encoding="utf-8")
ENTRY = re.compile(r"^## (\S+): (.+)\n(?:Right|Wrong: (.+))\n```python\n((?s:.*?))```", re.MULTILINE)


def write_file(name, code):
    top, _, body = code.rpartition("---\n")
    signature = next(line for line in quiz.questions()[name].starter.splitlines() if line.startswith("def "))
    return f"{top}{signature}\n{textwrap.indent(body, '    ')}"


ANSWERS = [
    pytest.param(name, write_file(name, code), feedback, id=f"{name}: {title}")
    for name, title, feedback, code in ENTRY.findall(TEXT)
]


def check(name, source):
    module = {"__name__": __name__}
    exec(quiz.questions()[name].checker, module)
    return module["check"](source)


@pytest.mark.parametrize(("name", "source", "feedback"), ANSWERS)
def test_answer_gets_a_true_verdict(name, source, feedback):
    verdict = check(name, source)

    assert verdict.solved == (not feedback), verdict.message
    assert feedback in verdict.message


def test_every_entry_is_read_and_every_question_has_a_right_and_a_wrong_answer():
    names = [name for name, question in quiz.questions().items() if question.kind == "write"]
    found = {(answer.values[0], bool(answer.values[2])) for answer in ANSWERS}

    assert len(ANSWERS) == TEXT.count("\n## ")
    assert found == {(name, is_wrong) for name in names for is_wrong in (False, True)}


def test_a_renamed_function_gets_a_message_instead_of_a_traceback():
    assert "a function named relay" in check("write-relay", "def my_relay(rows, publish): pass").message


def test_an_answer_prints_once_for_each_call_although_the_tests_run_twice(capsys):
    solution = quiz.questions()["move-work-to-a-job"].solution

    check("move-work-to-a-job", "print('top')\n" + solution.replace("    charge(", "    print(order_id); charge("))

    assert capsys.readouterr().out == "7\n8\n9\n"
