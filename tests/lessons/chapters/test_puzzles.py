"""Every arrangement of both "Fix it" puzzles, judged by the chapter and by a model that shares none of its code.

The model runs the text that the learner sees against plain lists, with its own crashes and its own idea of success.
"""

from collections import Counter
from contextlib import contextmanager, suppress
from functools import cache
from itertools import count
from types import SimpleNamespace

import pytest

from lessons.catalog import contents

CONSUMER = "idempotent-consumer/fix-it"
CHECKOUT = "outbox/fix-it"
BOTH = pytest.mark.parametrize("path", [CONSUMER, CHECKOUT])
# Judging all of the consumer's arrangements takes seconds.
BOTH_JUDGED = pytest.mark.parametrize("path", [pytest.param(CONSUMER, marks=pytest.mark.integration), CHECKOUT])


def arrangements(lines, blocks):
    """Yield every way to use some of the lines and blocks, with no block empty."""
    yield ()
    for line in lines:
        yield from ((line, *rest) for rest in arrangements(lines - {line}, blocks))
    for block in blocks:
        for body in filter(None, arrangements(lines, blocks - {block})):
            for rest in arrangements(lines - {*body}, blocks - {block, *body}):
                yield (block, *body, "end", *rest)


ARRANGEMENTS = {
    CONSUMER: sorted(arrangements({"add", "ack"}, {"mark", "first", "tx"})),
    CHECKOUT: sorted(arrangements({"save", "enqueue", "outbox"}, {"tx"})),
}


class Crash(Exception):
    pass


class Model:
    """A database, whose rows a crash can roll back, and a queue, whose calls it can't."""

    def __init__(self, source, crash_before_call):
        self.rows = []
        self.sent = []
        self.deliveries = 0
        self.crashed = False
        self._calls_left = crash_before_call
        helpers = {
            "transaction": self.transaction,
            "mark_processed": lambda db, id: self.insert_once("id"),
            "add_points": lambda db, payload: self.call(self.rows, "points"),
            "save_order": lambda db, order: self.call(self.rows, "order"),
            "add_to_outbox": lambda db, type, order: self.call(self.rows, "message"),
            "publish": lambda queue, type, order: self.call(self.sent, "job"),
        }
        defined = {}
        exec(source, helpers, defined)
        (self.function,) = defined.values()

    def call(self, log=None, entry=None):
        self._calls_left -= 1
        if self._calls_left == 0:
            self.crashed = True
            raise Crash
        if log is not None:
            log.append(entry)

    def insert_once(self, row):
        is_new = row not in self.rows
        self.call(self.rows if is_new else None, row)
        return is_new

    @contextmanager
    def transaction(self, db):
        self.call()
        saved = list(self.rows)
        try:
            yield
            self.call()
        except Crash:
            self.rows[:] = saved
            raise

    def claim(self):
        self.call()
        self.deliveries += 1
        return SimpleNamespace(id=1, token=1, payload=None, attempts=self.deliveries)

    def ack(self, token):
        self.call(self.sent, "ack")

    def consumer_succeeds(self):
        for _ in range(10):
            with suppress(Crash):
                self.function(None, self)
                self.call()  # It can also crash after its last call.
            if self.sent:
                return self.rows.count("points") == 1
        return False

    def checkout_succeeds(self):
        with suppress(Crash):
            self.function(None, None, None)
            self.call()
        orders = self.rows.count("order")
        receipts = self.rows.count("message") + len(self.sent)
        return receipts == orders and (orders == 1 or self.crashed)


def model_results(path, source):
    """Return whether the code survives each crash, in order, or None if it fails without one."""
    succeeds = Model.consumer_succeeds if path == CONSUMER else Model.checkout_succeeds
    if not source.partition("\n")[2].strip(" ").removeprefix("if job := queue.claim():"):
        source += " pass"
    if not succeeds(Model(source, crash_before_call=-1)):
        return None
    results = []
    for call in count(1):
        model = Model(source, call)
        survives = succeeds(model)
        if not model.crashed:
            return results
        results.append(survives)


@cache
def verdicts(path):
    scenario = contents.scenario(path)
    return {code: scenario.try_every_crash(scenario.Params(code=code)) for code in ARRANGEMENTS[path]}


@pytest.mark.integration
@pytest.mark.parametrize(
    ("path", "answers", "fail_without_a_crash", "fail_with_a_crash"),
    [
        pytest.param(CONSUMER, {"tx.mark.add.end.end.ack"}, 33, 211, marks=pytest.mark.integration),
        (CHECKOUT, {"tx.save.outbox.end", "tx.outbox.save.end"}, 57, 14),
    ],
)
def test_exactly_the_right_arrangements_pass(path, answers, fail_without_a_crash, fail_with_a_crash):
    assert {".".join(code) for code, verdict in verdicts(path).items() if verdict.passed} == answers
    failures = Counter(bool(verdict.shown.point) for verdict in verdicts(path).values() if not verdict.passed)
    assert failures == {False: fail_without_a_crash, True: fail_with_a_crash}


@BOTH_JUDGED
def test_every_crash_in_every_arrangement_agrees_with_the_model(path):
    puzzle = contents.scenario(path).puzzle
    for code, verdict in verdicts(path).items():
        results = [result.outcome.status == "good" for result in verdict.crashes] or None
        assert results == model_results(path, puzzle.source(code)), code


@BOTH_JUDGED
def test_failure_sentences(path, snapshot):
    """Each sentence is listed with the shortest arrangement that leads to it."""
    examples = {}
    for code, verdict in sorted(verdicts(path).items(), key=lambda item: len(item[0])):
        for result in verdict.crashes or [verdict.shown]:
            if result.outcome.status != "good":
                examples.setdefault(result.outcome.summary, f"code={'.'.join(code)} crash={result.crash}")
    assert examples == snapshot


@pytest.mark.parametrize("crash", ["before-claim", "after-ack"])
def test_a_crash_is_not_blamed_for_points_that_the_code_never_adds(crash):
    run = contents.scenario(CONSUMER).play(code=("ack",), crash=crash)
    assert run.outcome().summary.endswith("the consumer acked the job without adding them.")


@BOTH
def test_the_moves_reach_every_arrangement_and_never_an_invalid_one(path):
    scenario = contents.scenario(path)
    puzzle = scenario.puzzle
    start = scenario.Params().code
    reached = {start}
    frontier = [start]
    for code in frontier:
        assert puzzle.parse(puzzle.format(code)) == code
        moves = {puzzle.add(code, name) for name in puzzle.names if name not in code}
        for name in set(code) - {"end"}:
            moves |= {puzzle.remove(code, name), puzzle.move(code, name, -1), puzzle.move(code, name, 1)}
        frontier += moves - reached
        reached |= moves
    assert sorted(filter(puzzle.is_complete, reached)) == ARRANGEMENTS[path]


@pytest.mark.parametrize(
    ("path", "code", "zones"),
    [
        (CONSUMER, "tx.mark.add.end.end.ack", ["One transaction"]),
        (CONSUMER, "mark.tx.add.end.end.ack", ["One commit", "Another commit"]),
        (CONSUMER, "add.ack", ["Database"]),
        (CHECKOUT, "tx.save.outbox.end", ["One transaction, committed"]),
        (CHECKOUT, "tx.save.end.outbox", ["Database"]),
    ],
)
def test_the_diagram_only_draws_a_transaction_around_writes_that_are_in_it(path, code, zones):
    scenario = contents.scenario(path)
    run = scenario.play(code=scenario.puzzle.parse(code), crash="none")
    assert [zone.title for zone in scenario.diagram(run.end).zones] == zones


@pytest.mark.slow
@BOTH
def test_every_arrangement_can_be_shown_at_every_step(path):
    scenario = contents.scenario(path)
    for code, verdict in verdicts(path).items():
        for result in verdict.crashes or [verdict.shown]:
            run = scenario.play(code=code, crash=result.crash)
            for step in run.stops:
                assert run.caption(step).endswith(".")
                assert scenario.diagram(run.at(step)).boxes
                assert run.outcome(step).status != "good" or step == run.last
