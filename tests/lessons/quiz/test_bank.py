import ast
import builtins
import re
from dataclasses import replace
from http import HTTPStatus
from itertools import repeat
from unittest.mock import Mock
from urllib.parse import parse_qsl, urlsplit

import pytest

from lessons import quiz
from lessons.authoring.blocks import join
from lessons.authoring.mistakes import located, look_up
from lessons.authoring.scenes import find_scene
from lessons.catalog import contents, excerpts
from lessons.quiz.bank import describe_place

PHONE_COLUMNS = 40


def of_kind(kind):
    return [question for question in quiz.questions().values() if question.kind == kind]


def check(question, source):
    module = {"__name__": __name__}
    exec(question.checker, module)
    return module["check"](source)


@pytest.mark.parametrize("question", of_kind("write"), ids=lambda question: question.name)
def test_solution_passes_and_starter_fails(question):
    assert check(question, question.solution).solved
    assert not check(question, question.starter).solved


@pytest.mark.parametrize(
    ("name", "correct", "mistake"),
    [
        ("write-backoff", "random() * longest", "min(cap, random() * base * 2 ** (attempt - 1))"),
        ("write-backoff", "random() * longest", "int(random() * longest)"),
        ("write-backoff", "random() * longest", "round(random() * longest)"),
        ("write-backoff", "random() * longest", "round(random() * longest, 2)"),
        ("write-backoff", "random() * longest", "round(random() * longest, 6)"),
        (
            "write-backoff",
            "min(cap, base * 2 ** (attempt - 1))",
            "base * 2 ** (attempt - 1)\n    if longest > 60: longest = cap",
        ),
        ("write-claim", "= now + lease", "+= lease"),
        ("write-failure-policy", "attempt < max", "attempt <= max"),
        ("write-failure-policy", "status >= 500", "status > 429"),
        ("write-failure-policy", "(408, 429)", "(408, 409, 429)"),
        ("write-delivery-limit", 'job["attempts"] += 1\n    run(job)', 'run(job)\n    job["attempts"] += 1'),
        ("write-idempotent-consumer", "with db.transaction()", "if True"),
        ("write-idempotency-key", "refund_id", "order_id"),
        ("write-relay", 'row["sent"] = True', "pass"),
        ("write-fan-out", ":{subscriber}", ""),
        ("write-backlog-alert", "max(ages, default=0)", "sum(ages) / max(len(ages), 1)"),
        ("write-version-check", "> current", "!= current"),
        ("write-version-check", '> current["version"]', "== 3"),
        ("write-version-check", '> current["version"]', ">= 3"),
        ("write-version-check", 'current["version"]', 'current["version"] and update["price"] != current["price"]'),
        ("write-version-check", "] = update", '] = {**(current or update), "version": update["version"]}'),
        ("write-version-check", "] = update", '] = update\n    else: current["price"] = update["price"]'),
        ("write-version-check", "latest[update", "latest.clear(); latest[update"),
        ("write-version-check", "latest[update", "if current: latest.clear()\n        latest[update"),
    ],
)
def test_plausible_mistake_fails(name, correct, mistake):
    question = quiz.questions()[name]

    assert not check(question, question.solution.replace(correct, mistake)).solved


@pytest.mark.parametrize(
    ("correct", "mistake", "jobs"),
    [("return job", "return None", "jobs 'a' and 'b'"), ("now + lease", "now + 30", "only job 'a'")],
)
def test_the_messages_for_claim_say_which_jobs_the_ids_belong_to(correct, mistake, jobs):
    question = quiz.questions()["write-claim"]

    message = check(question, question.solution.replace(correct, mistake)).message

    assert message.startswith("The ID of the job claimed")
    assert jobs in message


def test_a_claim_that_returns_only_the_id_gets_a_message_instead_of_a_traceback():
    question = quiz.questions()["write-claim"]

    verdict = check(question, question.solution.replace("return job", 'return job["id"]'))

    assert verdict.message == "The type of claim's return value: expected 'dict', got 'str'."


@pytest.mark.parametrize("status", [status.value for status in HTTPStatus if status >= 500])
def test_a_failure_policy_must_retry_every_5xx_status(status):
    question = quiz.questions()["write-failure-policy"]

    assert not check(question, question.solution.replace(">= 500", f">= 500 and status != {status}")).solved


@pytest.mark.parametrize(
    ("name", "ours", "theirs"),
    [
        ("write-failure-policy", "status >= 500", "str(status).startswith('5')"),
        ("write-version-check", "] = update", '] = {"price": update["price"], "version": update["version"]}'),
        ("write-version-check", "> current", ">= current"),
    ],
)
def test_another_correct_answer_passes(name, ours, theirs):
    question = quiz.questions()[name]

    assert ours in question.solution
    assert check(question, question.solution.replace(ours, theirs)).solved


@pytest.mark.parametrize("question", of_kind("write"), ids=lambda question: question.name)
def test_no_constant_can_replace_a_number_or_a_string_that_the_solution_reads(question, monkeypatch):
    """Record the values that each expression takes, and then replace the expression with each value in turn."""
    spy = Mock()
    monkeypatch.setattr(builtins, "spy", spy, raising=False)
    accepted = []
    for expression, source in spy_on_each_read(question.solution):
        spy.reset_mock()
        spy.side_effect = lambda value: value
        assert check(question, source).solved
        values = [call.args[0] for call in spy.call_args_list]

        for constant in {value for value in values if isinstance(value, int | float | str)}:
            spy.side_effect = repeat(constant)
            if check(question, source).solved:
                accepted.append(f"{constant!r} for {expression}")

    assert accepted == []


def spy_on_each_read(source):
    """Yield each expression that reads a variable or a key, with a copy of the source that passes it through `spy`."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Name | ast.Subscript) and isinstance(node.ctx, ast.Load):
            assert node.lineno == node.end_lineno, "Only an expression on one line can be replaced."
            lines = source.splitlines()
            line = lines[node.lineno - 1]
            expression = line[node.col_offset : node.end_col_offset]
            lines[node.lineno - 1] = f"{line[: node.col_offset]}spy({expression}){line[node.end_col_offset :]}"
            yield expression, "\n".join(lines)


@pytest.mark.parametrize(
    ("name", "ours", "theirs"),
    [
        ("write-backoff", "base * 2 ** (attempt - 1)", "base << (attempt - 1)"),
        ("write-backoff", "base * 2 ** (attempt - 1)", "base / 2 * 2.0**attempt"),
        ("write-backoff", "random() * longest", "longest - (1 - random()) * longest"),
        ("write-claim", "return job\n", "return dict(job)\n"),
        ("write-idempotency-key", "refund-", "{job['order_id']}-{job['amount']}-"),
        ("write-version-check", "> current", ">= current"),
        ("write-version-check", "= update\n", "= dict(update)\n"),
        ("write-backlog-alert", "max(ages, default=0) > max_wait", "any(age > max_wait for age in ages)"),
    ],
)
def test_another_right_answer_passes(name, ours, theirs):
    question = quiz.questions()[name]
    answer = question.solution.replace(ours, theirs)

    assert answer != question.solution
    assert check(question, answer).solved


@pytest.mark.integration
def test_the_evidence_for_every_question_opens_beside_the_main_path():
    scenarios = {f"/{scenario.slug}": scenario for scenario in contents.scenarios()}
    for question in quiz.questions().values():
        url = urlsplit(question.evidence)
        place = describe_place(question.name)
        with located(place):
            scenario = look_up(scenarios, url.path, "scenario")
            settings = scenario.parse({name: value for name, value in parse_qsl(url.query) if name != "step"})
        scene = find_scene(contents.chapter(scenario.chapter_slug).scenes, scenario.play(**vars(settings)))

        assert not scene.advanced, f'{place}: the evidence must come before "Going further"'
        assert re.search("step=[a-z]", url.query), f"{place}: the evidence needs a named step, as in ?step=crash"


def test_questions_use_only_the_glossary_terms_that_the_main_path_uses():
    sections = [section for chapter in contents.chapters() for section in chapter.sections if not section.advanced]
    main_path = " ".join(join(section.blocks) for section in sections).lower()
    terms = re.findall("^## (.+)", excerpts.read_source("glossary.md").lower(), re.MULTILINE)
    untaught = [term for term in terms if term not in main_path]

    for question in quiz.questions().values():
        options = [f"{option.text} {option.feedback}" for option in question.options]
        text = " ".join([question.prompt, question.program, question.tests, question.explanation, *options]).lower()

        assert [term for term in untaught if term in text] == [], question.name


def test_no_option_refers_to_the_others_because_they_are_shuffled():
    reference = re.compile(r"^(neither|none|both do)\b|\b(the above|of these)\b", re.IGNORECASE)
    options = [option.text for question in of_kind("choose") for option in question.options]

    assert [text for text in options if reference.search(text)] == []


def test_every_program_fits_on_a_phone():
    lines = [line for question in of_kind("predict") for line in question.program.splitlines()]

    assert [line for line in lines if len(line) > PHONE_COLUMNS] == []


def test_every_variant_of_a_program_prints_a_short_answer():
    for question in of_kind("predict"):
        for seed in range(10):
            assert 1 <= len(quiz.build_question(question.name, seed).output.splitlines()) <= 5


def test_varied_value_changes_the_expected_output():
    outputs = {quiz.build_question("who-gets-the-job", seed).output for seed in range(20)}

    assert outputs == {"A\nC\nA", "A\nB"}


def test_prediction_ignores_case_and_spacing_but_not_order():
    question = replace(of_kind("predict")[0], program="print('A')\nprint(1 + 1)")

    assert [question.is_correct(answer) for answer in (" a \n2\n", "2\nA", "A", "A2")] == [True, False, False, False]


@pytest.mark.parametrize("separator", [", ", ",", " , ", ",\n"])
def test_commas_can_separate_the_values_of_any_prediction(separator):
    for question in of_kind("predict"):
        values = question.output.split()

        assert question.is_correct(separator.join(values))
        assert not question.is_correct(separator.join(values[:-1]))


@pytest.mark.parametrize(("opening", "closing"), ['""', "''", "“”", "‘’", "„“", "‚‘"])
def test_quotes_around_the_values_of_any_prediction_are_ignored(opening, closing):
    for question in of_kind("predict"):
        values = [f"{opening}{value}{closing}" for value in question.output.split()]

        assert question.is_correct("\n".join(values))
        assert question.is_correct(", ".join(values))
        assert not question.is_correct("\n".join(values[:-1]))
        assert not question.is_correct("\n".join([*values[:-1], f"{opening}wrong{closing}"]))


@pytest.mark.parametrize("output", ["[1, 2]", "['a', 'b']"])
def test_output_that_contains_commas_or_quotes_can_be_typed_as_printed_or_without_the_quotes(output):
    question = replace(of_kind("predict")[0], program=f"print({output})")

    assert question.is_correct(output)
    assert question.is_correct(output.replace("'", ""))


def test_correct_option_is_not_given_away_by_its_length():
    ranked = [sorted(question.options, key=lambda option: len(option.text)) for question in of_kind("choose")]

    assert sum(options[-1].correct for options in ranked) <= len(ranked) / 3
    assert sum(options[0].correct for options in ranked) <= len(ranked) / 3


def test_correct_option_moves_with_the_seed():
    variants = [quiz.build_question("why-lease", seed) for seed in range(30)]

    assert {option.key for question in variants for option in question.options if option.correct} == set("abcd")
