"""Every exercise accepts its solution, and rejects its starter and common mistakes with a short counterexample."""

import importlib
import re

import pytest

from lessons.authoring import exercise_checker, params
from lessons.catalog import exercises
from lessons.reference.backoff import full_jitter

each_coding_exercise = pytest.mark.parametrize("slug", [item.slug for item in exercises.exercises() if item.code])

# exercise -> mistake -> (text in the solution, replacement, maximum length of the counterexample)
MISTAKES = {
    "full-jitter": {
        "no cap": ("min(cap_ms, base_ms * 2 ** (attempt - 1))", "base_ms * 2 ** (attempt - 1)", 2),
        "attempts counted from zero": ("2 ** (attempt - 1)", "2 ** attempt", 2),
        "equal jitter": ("random() * max_delay_ms", "(1 + random()) * max_delay_ms / 2", 2),
        "built-in round": ("return round_half_up(", "return round(", 2),
        "extra random call": ("return round_half_up(", "random(); return round_half_up(", 2),
        "float overflow": ("base_ms * 2 **", "base_ms * 2.0 **", 2),
        "a string": (
            "return round_half_up(random() * max_delay_ms)",
            "return str(round_half_up(random() * max_delay_ms))",
            2,
        ),
        "a float": ("round_half_up(random() * max_delay_ms)", "(random() * max_delay_ms + 0.5) // 1", 2),
        "stops doubling early": ("2 ** (attempt - 1)", "2 ** min(attempt - 1, 10)", 2),
        "stops doubling late": ("2 ** (attempt - 1)", "2 ** min(attempt - 1, 24)", 2),
        "jumps to the cap": ("= min(cap_ms,", "= cap_ms if attempt > 10 else min(cap_ms,", 2),
        "jumps to the cap late": ("= min(cap_ms,", "= cap_ms if attempt > 25 else min(cap_ms,", 2),
        "rounded fraction": ("random() * max", "round(random(), 2) * max", 2),
    },
    "sms-consumer": {
        "recorded before sending": (
            "self.send_sms(message",
            "self.processed.add(message.id); self.send_sms(message",
            2,
        ),
        "deduplicated by order": ("message.id", "str(message.order_id)", 2),
        "deduplicated by hash": ("message.id", "hash(message.id)", 4),
        "deduplicated by address": ("message.id", "id(message.id)", 3),
        "set lost on restart": ("self.processed = processed", "self.processed = set()", 3),
        "only the last ID is kept": ("self.processed.add(", "self.processed.clear(); self.processed.add(", 3),
        "set shared between instances": ("self.processed = processed", "SmsConsumer.processed = processed", 3),
    },
}


def check(slug, source, on_progress=None):
    return importlib.import_module(exercises.exercise(slug).code.checker).check(source, on_progress)


def grade(slug, **answers):
    form = exercises.exercise(slug).form
    return form.grade(params.parse(form.Params, answers))


@pytest.mark.integration
@each_coding_exercise
def test_solution_passes_edge_cases_and_random_schedules(slug):
    progress = []
    verdict = check(slug, exercises.exercise(slug).code.solution, lambda: progress.append(True))

    assert verdict.solved, verdict
    assert len(progress) >= verdict.test_count  # Otherwise the browser would stop the check on a slow machine.
    assert verdict.test_count > exercise_checker.RANDOM_SCHEDULES


@pytest.mark.sample("full-jitter")
@each_coding_exercise
def test_starter_fails_with_a_short_counterexample(slug):
    verdict = check(slug, exercises.exercise(slug).code.starter)

    assert not verdict.solved
    assert 1 <= len(verdict.steps) <= 6


@pytest.mark.parametrize(("slug", "mistake"), [(slug, mistake) for slug in MISTAKES for mistake in MISTAKES[slug]])
def test_common_mistake_fails_with_a_short_counterexample(slug, mistake, monkeypatch):
    monkeypatch.setattr(exercise_checker, "RANDOM_SCHEDULES", 50)  # For speed. The full set includes these seeds.
    original, replacement, max_steps = MISTAKES[slug][mistake]
    source = exercises.exercise(slug).code.solution.replace(original, replacement)

    verdict = check(slug, source)

    assert not verdict.solved
    assert 1 <= len(verdict.steps) <= max_steps
    {"full-jitter": replay_jitter, "sms-consumer": replay_sms}[slug](source, verdict)


def replay_jitter(source, verdict):
    """Make the calls that a counterexample prints. Ours must give what it expects, and the learner's what it got."""
    base_ms, cap_ms = map(int, re.search(r"\((\d+), (\d+), random", verdict.steps[0]).groups())
    attempt, fraction = re.fullmatch(r"backoff\((\d+)\), with random\(\) returning (.+)", verdict.steps[1]).groups()
    module = {"__name__": "answer"}
    exec(source, module)
    try:
        got = repr(module["full_jitter"](base_ms, cap_ms, lambda: float(fraction))(int(attempt)))
    except OverflowError:
        got = "OverflowError"

    assert verdict.expected == f"{full_jitter(base_ms, cap_ms, lambda: float(fraction))(int(attempt))} ms"
    assert re.split("[ ,]", verdict.got)[0] == got


def replay_sms(source, verdict):
    """Make the deliveries that a counterexample prints. The last must end as it says, unlike the solution's."""

    def deliver_all(source):
        def start():
            salt = object()  # Each process hashes strings differently.
            module = {"__name__": "answer", "hash": lambda text: hash((salt, text))}
            exec(source, module)
            return module

        def send_sms(to, text):
            if "is down" in step or "crashes" in step:
                raise ConnectionError

        module, consumers, processed, messages = start(), {}, {}, []
        for step in verdict.steps:
            instance = step.rpartition(": ")[0]
            if match := re.search(r"(order-(\d+)\S+) is delivered", step):
                if instance not in consumers:
                    consumers[instance] = module["SmsConsumer"](send_sms, processed.setdefault(instance, set()))
                messages.append(module["OrderShipped"](match[1], "+234", int(match[2])))
                try:
                    result = consumers[instance].on_order_shipped(messages[-1])
                except ConnectionError:
                    result = "an error"
            if "restarts" in step or "crashes" in step:
                module, consumers = start(), {}
        return result

    assert deliver_all(exercises.exercise("sms-consumer").code.solution) == verdict.expected
    assert deliver_all(source) == verdict.got


@pytest.mark.parametrize(
    "delay",
    [
        "min(cap_ms, round_half_up(random() * base_ms * 2 ** (attempt - 1)))",
        "round_half_up(min(cap_ms, random() * base_ms * 2 ** (attempt - 1)))",
    ],
)
def test_full_jitter_that_applies_the_cap_last_gets_a_small_counterexample(delay):
    solution = exercises.exercise("full-jitter").code.solution

    verdict = check("full-jitter", solution.replace("round_half_up(random() * max_delay_ms)", delay))

    assert verdict.steps[-1] == "backoff(6), with random() returning 0.5"
    assert (verdict.expected, verdict.got) == ("10000 ms", "16000 ms")


def test_full_jitter_may_limit_its_exponent_to_avoid_huge_numbers():
    solution = exercises.exercise("full-jitter").code.solution

    assert check("full-jitter", solution.replace("2 ** (attempt - 1)", "2 ** min(attempt - 1, 30)")).solved


@each_coding_exercise
def test_programs_run_and_solution_prints_the_expected_output(slug, capsys):
    code = exercises.exercise(slug).code
    for source in (code.starter, code.solution):
        exec(source, {"__name__": "__main__"})
        output = capsys.readouterr().out
        assert output
    if code.expected_output:
        assert output == code.expected_output


@pytest.mark.sample("id, phone, order_id = message")
@pytest.mark.parametrize(
    "line",
    [
        "id, phone, order_id = message",
        "message = OrderShipped(**message._asdict())",
        "assert repr(message) == repr(OrderShipped(*message))",
        "assert isinstance(message, OrderShipped)",
    ],
)
def test_sms_consumer_gets_the_named_tuple_that_the_starter_declares(line):
    solution = exercises.exercise("sms-consumer").code.solution
    source = solution.replace("if message.id in", f"{line}\n        if message.id in")

    assert source != solution
    assert check("sms-consumer", source).solved


def check_sms(*lines):
    """Check a consumer whose lines replace the sending and the recording. `send()` sends the SMS."""
    start, _, _ = exercises.exercise("sms-consumer").code.solution.partition("        self.send_sms(message")
    send = 'send = lambda: self.send_sms(message.phone, f"Order {message.order_id} is on its way")'
    body = "".join(f"        {line}\n" for line in (send, *lines, 'return "sent"'))
    return check("sms-consumer", f"{start}{body}import contextlib, threading\nLOCK = threading.Lock()")


@pytest.mark.integration
@pytest.mark.parametrize(
    ("lines", "note"),
    [
        (["try: send()", "except: self.processed.remove(message.id); raise"], "the except block on line 27"),
        (["try: send()", "except BaseException: self.processed.remove(message.id); raise"], "the except block"),
        (["ok = False", "try: send(); ok = True", "finally: ok or self.processed.remove(message.id)"], "the finally"),
        (["with contextlib.ExitStack() as undo:", "    undo.callback(self.processed.remove, message.id)",
          "    send(); undo.pop_all()"], "the process crashes"),
    ],
)  # fmt: skip
def test_sms_consumer_cannot_take_back_an_id_after_a_crash(lines, note):
    verdict = check_sms("self.processed.add(message.id)", *lines)

    assert (verdict.expected, verdict.got) == ("sent", "duplicate, skipped")
    assert note in " ".join(verdict.steps)


@pytest.mark.integration
@pytest.mark.parametrize(
    "lines",
    [
        ["with LOCK:", "    send()", "    self.processed |= {message.id}"],
        ["try: send()", "except: print('failed'); raise", "else: self.processed.add(message.id)", "finally: print()"],
        ["self.processed.add(f'started {message.id}')", "send()", "self.processed.add(message.id)"],
    ],
)
def test_sms_consumer_may_have_locks_handlers_and_records_of_its_own(lines):
    assert check_sms(*lines).solved


def test_every_exercise_has_a_task_hints_and_an_explanation():
    incomplete = [item.slug for item in exercises.exercises() if not (item.task and item.hints and item.explanation)]

    assert incomplete == []


@pytest.mark.parametrize(("answer", "correct"), [("lost", False), ("once", False), ("twice", True)])
def test_crash_between_sending_and_recording_duplicates_the_sms(answer, correct):
    assert [feedback.correct for feedback in grade("sms-consumer", crash=answer)] == [correct]


@pytest.mark.parametrize(
    ("job", "expected"),
    [
        ("wallet", [("at-least-once", "message-id"), ("at-least-once", "order-id")]),
        ("online", [("at-most-once", "nothing")]),
        ("reset", [("at-least-once", "single-use")]),
        ("warehouse", [("at-least-once", "order-id")]),
    ],
)
def test_only_the_cheapest_safe_guarantee_is_correct(job, expected):
    correct = [
        (guarantee, strategy)
        for guarantee in ("at-most-once", "at-least-once")
        for strategy in ("nothing", "single-use", "message-id", "order-id")
        if grade("pick-the-guarantee", **{job: guarantee, f"{job}_consumer": strategy})[0].correct
    ]

    assert correct == expected


def test_unsafe_guarantee_is_shown_failing_in_a_run():
    (feedback,) = grade("pick-the-guarantee", wallet="at-least-once", wallet_consumer="nothing")

    assert feedback.steps.count("₦5,000 is credited") == 2


def test_incomplete_answers_are_not_graded():
    assert grade("pick-the-guarantee", wallet="at-least-once") == []
    assert grade("sms-consumer") == []
