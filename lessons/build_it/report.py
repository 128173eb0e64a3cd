"""Check a learner's file, and turn the result into something to read and a run to watch."""

import io
import random
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, Literal, NamedTuple

from lessons.authoring.moment import Moment
from lessons.authoring.outcome import Outcome
from lessons.authoring.scenario import Run, Scenario
from lessons.build_it.diagram import draw
from lessons.build_it.explorer import Progress, Search, explore
from lessons.build_it.hints import Hint, choose_hint
from lessons.build_it.program import CodeError, Program
from lessons.build_it.promises import PROMISES, Breach, find_breach
from lessons.build_it.replay import RecordedTrial, replay
from lessons.build_it.rounds import Round
from lessons.build_it.trial import Injected, Schedule, Trial
from lessons.simulation import facts
from lessons.simulation.narration import capitalize, join_names, plural
from lessons.simulation.recording import Recording

MARK_LABELS = {
    "crash": "Crashed here",
    "error": "Failed here",
    "timeout": "Timed out here",
    "stall": "Stalled here",
    "race": "Overtaken here",
}
BLIND_SPOTS = (
    "Faults only happened between calls, with at most two orders in a run. The database never failed, and the queue "
    "never lost a job."
)
MAILER_BLIND_SPOT = "The mailer never forgot a key."
UNREPEATABLE = (
    "Your code failed in one run, but behaved differently when the check repeated that run. It may depend on "
    "something outside the database, the queue and the mailer, such as a file or the real time."
)


class Mark(NamedTuple):
    """A label to show in the learner's code, before, on or after a line."""

    line: int
    position: Literal["before", "on", "after"]
    label: str


@dataclass(frozen=True)
class Report:
    """The result of a check. Its texts put code in backticks.

    `status` is "failed" for a broken promise, and "error" for an ordinary mistake. `schedules[n]` is the number of
    schedules with n faults that were run.
    """

    round: int
    status: Literal["passed", "failed", "error"]
    headline: str
    story: str
    schedules: list[int] = field(default_factory=list)
    promise: str | None = None
    faults: list[dict[str, Any]] = field(default_factory=list)
    marks: list[Mark] = field(default_factory=list)
    hint: Hint | None = None
    notes: list[str] = field(default_factory=list)
    run: Run | None = None
    """The failing run or, after a pass, a run without faults. Its key step "fault" is just before the first fault."""
    step_lines: dict[int, int | None] = field(default_factory=dict)
    """The line of the learner's code that made each step of the run happen."""

    def to_json(self) -> dict[str, Any]:
        """Return everything but the run, as JSON-ready data."""
        data = {name: value for name, value in vars(self).items() if name not in ("run", "step_lines")}
        return data | {"marks": [mark._asdict() for mark in self.marks], "hint": self.hint and self.hint._asdict()}


@dataclass(frozen=True)
class NoSettings:
    """A learner's run is defined by their code, so its URL has no settings."""


def check(source: str, round: Round, on_progress: Progress = lambda faults, done, total: None) -> Report:
    """Check a file against a round. This executes the file, so never call it on a server with a learner's code."""
    try:
        program = Program(source)
    except CodeError as error:
        return _report_error(round, error)
    random_state = random.getstate()
    try:
        with redirect_stdout(_Discard()), redirect_stderr(_Discard()):
            search = explore(program, round, on_progress)
        trial, recording = replay(program, search.failure.schedule if search.failure else Schedule(1), round)
    finally:
        random.setstate(random_state)
        program.remove_log_handlers()

    if not search.failure:
        report = _report_pass(round, search)
    elif _verdict(trial, round) != _verdict(search.failure, round):
        return replace(_report_error(round, CodeError(UNREPEATABLE)), headline="The check can't repeat a failure.")
    else:
        report = _report_failure(round, trial)
    run = _make_run(trial, recording, round) if recording else None
    return replace(report, schedules=search.counts, run=run, step_lines=trial.step_lines)


def _verdict(trial: Trial, round: Round) -> object:
    """Return what must be equal in two runs of one schedule. Sentences may differ, because IDs can be random."""
    faults = [injected.fault for injected in trial.injected]
    if trial.error:
        return faults, trial.error.line
    breach = find_breach(trial, round)
    return faults, breach and (breach.promise, breach.label)


def _report_pass(round: Round, search: Search) -> Report:
    bound = "up to one fault" if round.max_faults == 1 else "up to two faults"
    headline = f"Your code survived {plural(sum(search.counts), 'schedule')} of {bound}."
    story = f"That isn't a proof. {round.untested} {BLIND_SPOTS}"
    if round.has_receipts:
        story += f" {MAILER_BLIND_SPOT}"
    return Report(round.number, "passed", headline, story, notes=list(search.notes.values()))


def _report_error(round: Round, error: CodeError) -> Report:
    headline = f"There's an error on line {error.line}." if error.line else "There's an error in the file."
    marks = [Mark(error.line, "on", "Error")] if error.line else []
    return Report(round.number, "error", headline, error.message, marks=marks)


def _report_failure(round: Round, trial: Trial) -> Report:
    marks = [mark for injected in trial.injected if (mark := _mark(trial.program, injected))]
    faults = [{**injected.fault._asdict(), "line": injected.line} for injected in trial.injected]
    causes = [_describe_fault(trial.program, injected) for injected in trial.injected]
    if len(causes) == 2 and causes[0] == causes[1]:
        causes[1], marks[1:] = "the same thing happened again", [mark._replace(label="And again") for mark in marks[1:]]
    notes = list(trial.notes.values())
    exceptions = [*trial.raised, *trial.swallowed]

    # Without a fault, an exception is the likely cause of the broken promise, and the more useful thing to report.
    if error := trial.error or (exceptions[0] if exceptions and not causes else None):
        report = _report_error(round, error)
        if causes:
            notes.insert(0, f"This happened after {join_names(causes)}.")
        return replace(report, faults=faults, marks=[*report.marks, *marks], notes=notes)

    breach = find_breach(trial, round)
    assert breach
    notes += [f"Line {error.line} raised {error.message.rstrip('.')}." for error in exceptions[:1] if error.line]
    story = f"{', then '.join(causes)}, and {breach.clause}." if causes else f"{breach.clause}."
    headline = f"{_count_faults(trial)}: {breach.label}."
    hint = choose_hint(trial, breach)
    promise = PROMISES[breach.promise]
    return Report(round.number, "failed", headline, capitalize(story), [], promise, faults, marks, hint, notes)


def _count_faults(trial: Trial) -> str:
    kinds = [injected.fault.kind for injected in trial.injected]
    if not kinds:
        return "It breaks without any fault"
    return f"One {kinds[0]} breaks it" if len(kinds) == 1 else "Two faults break it"


def _mark(program: Program, injected: Injected) -> Mark | None:
    fault, point, line = injected
    if line is None:
        return None
    label = MARK_LABELS[fault.kind]
    first, last = program.statement_at(line)
    if fault.kind in ("error", "timeout"):
        return Mark(first, "on", label)
    if point.call.name == "commit" and (end := program.end_of_with_block(line)):
        return Mark(end, "after", label)
    return Mark(last, "after", label) if point.is_end else Mark(first, "before", label)


def _describe_fault(program: Program, injected: Injected) -> str:
    """Return a clause such as "worker A crashed before it could ack the job (line 14)"."""
    fault, point, _ = injected
    mark = _mark(program, injected)
    where = f" ({'after ' if mark.position == 'after' else ''}line {mark.line})" if mark else ""
    if fault.kind in ("error", "timeout"):
        result = "failed" if fault.kind == "error" else "went through but timed out"
        return f"{fault.process}'s call to {point.call.target} {result}{where}"
    verb = {"crash": "crashed", "stall": "stalled", "race": "was overtaken by another order"}[fault.kind]
    return f"{fault.process} {verb} {point.description.replace(' can ', ' could ')}{where}"


def _make_run(trial: RecordedTrial, recording: Recording, round: Round) -> Run:
    ids = [str(order["order_id"]) for order in trial.placed]
    before_fault = recording.steps[trial.fault_steps[0] - 2] if trial.fault_steps else None
    scenario = Scenario(
        name="build",
        slug="build",
        title="Build it",
        intro=f"This run has {'one order' if len(ids) == 1 else 'these orders'}: {join_names(ids)}.",
        Params=NoSettings,
        run=lambda settings, recorder: None,
        diagram=partial(draw, trial),
        outcome=partial(_outcome, trial, None if trial.error else find_breach(trial, round)),
        caption=lambda moment: trial.captions.get(moment.number),
        key_steps={"fault": lambda end: before_fault},
    )
    return Run(scenario, NoSettings(), recording)


def _outcome(trial: RecordedTrial, breach: Breach | None, moment: Moment) -> Outcome:
    if not moment.finished:
        return Outcome("pending", "No verdict yet", "The run hasn't finished.")
    effects = [*moment.steps(facts.RowsWritten, table="loyalty"), *moment.steps(facts.SideEffect)]
    evidence = (*effects, *(moment.recording.steps[number - 1] for number in trial.fault_steps))
    if trial.error:
        where = f" on line {trial.error.line}" if trial.error.line else ""
        return Outcome("bad", "Error", f"An error{where} stops the run.", evidence)
    if breach:
        return Outcome("bad", capitalize(breach.label), f"{capitalize(breach.clause)}.", evidence)
    return Outcome("good", "Promises kept", "This run kept every promise.", evidence)


class _Discard(io.TextIOBase):
    def write(self, text: str) -> int:
        return len(text)
