"""The Next and Back commands of a class: a pure state machine over a plan.

    lobby -> showing -> ... -> showing -> wrap_up -> ended
               |  at the question:    voting -> closed (-> voting -> closed)
               |  at the answer:      results
               |  (a crash vote that missed its goal then shows a crash that reaches it)
               |  (a slide's pauses are shown one at a time, after its vote)
               |  after an activity:  working

Nothing here reads a clock, a database or a run.
"""

import json
from dataclasses import asdict, dataclass, field, replace
from typing import Literal

from lessons.authoring.scenario import step_after
from webapp.classroom.plans.models import CrashRun, Plan, PlanItem, load_fields

Phase = Literal["lobby", "showing", "voting", "closed", "results", "working", "wrap_up", "ended"]
Panel = Literal["log", "code"]
PANELS: tuple[Panel, ...] = ("log", "code")
COMMANDS = ("next", "back", "skip_revote", "skip_item", "reopen", "end", *PANELS)

# Peer discussion helps most when 35% to 70% answer correctly (Crouch and Mazur, "Peer Instruction: Ten years of
# experience and results", 2001). Below that range, the instructor should explain again first.
SPLIT_MIN = 0.35
SPLIT_MAX = 0.70
MIN_TURNOUT = 0.5  # A vote that closes with a lower turnout was probably closed by mistake.


@dataclass(frozen=True)
class PollProgress:
    """How far a poll has got.

    `rounds` counts the closed rounds of voting. A poll is `settled` once the class has moved on toward the answer.
    `crash` is the letter of the option that a settled crash vote is playing.
    """

    rounds: int = 0
    settled: bool = False
    crash: str | None = None


@dataclass(frozen=True)
class State:
    """A class's position. `item` indexes the plan's items, and so do the keys of `polls`. Times are Unix seconds.

    While `ending` is set, another Next ends the work period or the class, and Back cancels. `panel` is what the
    projector shows beside the diagram. `pause` is how many of the item's pauses are on the screen. It's 0 during a vote
    and its results.

    The timer counts from `started_at`. It stops in the lobby, where `started_at` is None and `paused_s` is its reading.
    """

    phase: Phase = "lobby"
    item: int = 0
    step: int = 0
    ending: Literal["work", "class"] | None = None
    panel: Panel | None = None
    polls: dict[int, PollProgress] = field(default_factory=dict)
    started_at: int | None = None
    paused_s: int = 0
    work_ends_at: int | None = None
    pause: int = 0

    @property
    def poll(self) -> PollProgress:
        """The progress of the current item's poll."""
        return self.polls.get(self.item, PollProgress())

    @property
    def round(self) -> int:
        """The round that is open, or else the last one that closed (0 if none has)."""
        if self.phase == "voting":
            return self.poll.rounds + 1
        return self.poll.rounds

    @property
    def is_in_item(self) -> bool:
        return self.phase not in ("lobby", "wrap_up", "ended")

    def elapsed_s(self, now: int) -> int:
        """Return the seconds that the class has spent outside the lobby."""
        return self.paused_s if self.started_at is None else now - self.started_at

    def find_item(self, plan: Plan) -> PlanItem:
        """Return the current item, with the run of the crash that it is playing, if any."""
        return plan.items[self.item].with_crash(self.poll.crash)

    def to_json(self) -> str:
        """Serialize the state for storage."""
        return json.dumps(asdict(self))

    @classmethod
    def from_json(cls, text: str) -> "State":
        """Rebuild a state from the output of `to_json`."""
        data = json.loads(text)
        data["polls"] = {int(item): load_fields(PollProgress, poll) for item, poll in data["polls"].items()}
        return load_fields(cls, data)


@dataclass(frozen=True)
class Move:
    """The label of a button, and the state that pressing it leads to."""

    label: str
    state: State


@dataclass(frozen=True)
class RoundSummary:
    """How the latest round of the current poll went.

    `turnout` is the number of votes per student present. `correct_share` is the fraction of correct votes, or None if
    there are no votes or the question has no correct answer. `leaders` are the letters with the most votes.
    """

    turnout: float
    correct_share: float | None
    leaders: tuple[str, ...] = ()


def available_moves(plan: Plan, state: State, votes: RoundSummary, now: int, is_blank: bool = False) -> dict[str, Move]:
    """Return the moves that the instructor can make, keyed by their names in COMMANDS.

    While the projector `is_blank`, Next and Back only bring back what it was showing.
    """
    if state.phase == "ended":
        return {}
    if is_blank:
        return dict.fromkeys(("next", "back"), Move("Unblank the projector", state))
    moves = {"next": next_move(plan, state, votes, now)}
    if state.ending:
        return moves | {"back": Move("Cancel", replace(state, ending=None))}
    if back := _back(plan, state, votes, now):
        moves["back"] = back
    if _needs_revote(plan, state, votes.correct_share):
        moves["skip_revote"] = Move("Continue without a second vote", _leave_question(plan, state, votes).state)
    if _is_at_question(plan, state) and state.poll.rounds:
        moves["reopen"] = reopen(state)
    upcoming = moves["next"].state
    if upcoming.item > state.item and plan.items[upcoming.item].is_optional:
        moves["skip_item"] = _skip_item(plan, upcoming, now)
    if state.phase == "showing" and state.step and state.find_item(plan).has_code:
        for panel in PANELS:
            if state.panel == panel:
                moves[panel] = Move(f"Hide the {panel}", replace(state, panel=None))
            else:
                moves[panel] = Move(f"Show the {panel}", replace(state, panel=panel))
    if state.phase != "wrap_up":
        moves["end"] = Move("End the class", replace(state, ending="class"))
    return moves


def go_to_item(plan: Plan, state: State, index: int, now: int) -> State:
    """Return the state at the start of the plan item with this index."""
    step = plan.items[index].first_step
    return State("showing", index, step, polls=state.polls, started_at=now - state.elapsed_s(now))


def go_to_opening(state: State, now: int) -> State:
    """Return the state at the opening screen, where the timer stops."""
    return State(polls=state.polls, paused_s=state.elapsed_s(now))


def advise(plan: Plan, state: State, votes: RoundSummary) -> str:
    """Return advice for the instructor about a vote that has just closed, or an empty string."""
    if state.phase != "closed":
        return ""
    if votes.turnout < MIN_TURNOUT:
        return "Less than half of the class has voted. Press Back to reopen the vote."
    if _is_crash_vote(plan, state):
        if len(votes.leaders) > 1:
            *others, last = votes.leaders
            return f"{', '.join(others)} and {last} are tied. Next plays {others[0]}, or you can reopen the vote."
        return "Ask someone who chose the winning option what they expect, then continue."
    if state.round > 1 or votes.correct_share is None:
        return ""
    if votes.correct_share < SPLIT_MIN:
        return "Step back and explain it again, then take a second vote."
    if votes.correct_share <= SPLIT_MAX:
        return "The class is split. Let neighbors discuss it, then take a second vote."
    return "Most of the class has it. Continue."


def shows_answer(plan: Plan, state: State) -> bool:
    """Return whether the run has reached the answer to the current item's question."""
    question = state.find_item(plan).question
    if question is None or not state.poll.settled or _play_correct_crash(plan, state):
        return False
    return state.step >= question.shown_at


def _confirm(plan: Plan, state: State, now: int) -> Move:
    if state.ending == "work":
        return Move("Yes, end the work period", _next_item(plan, state, now).state)
    return Move("Yes, end the class and show the report", replace(state, phase="ended", ending=None))


def next_move(plan: Plan, state: State, votes: RoundSummary, now: int) -> Move:
    """Return the move that Next makes in a class that hasn't ended."""
    if state.ending:
        return _confirm(plan, state, now)
    match state.phase:
        case "lobby":
            return Move(f"Start: {plan.items[0].title}", go_to_item(plan, state, 0, now))
        case "voting":
            return Move("Close the vote", _with_poll(state, "closed", rounds=state.round))
        case "results":
            return _play_correct_crash(plan, state) or _advance(plan, state, now)
        case "working":
            return Move("End the work period", replace(state, ending="work"))
        case "wrap_up":
            return Move("End the class", replace(state, ending="class"))
    if _is_at_question(plan, state):
        if state.poll.rounds == 0:
            return Move("Open the vote", replace(state, phase="voting"))
        if state.phase == "showing" and state.round == 1 and not votes.turnout:
            # The instructor has come back to a question whose vote closed before anyone had answered.
            return reopen(state)
        if _needs_revote(plan, state, votes.correct_share):
            return Move("Open a second vote", replace(state, phase="voting"))
        return _leave_question(plan, state, votes)
    question = state.find_item(plan).question
    # A crash vote plays a crash other than the class's choice only after it has revealed the results.
    has_seen_results = state.poll.crash and votes.leaders and state.poll.crash != votes.leaders[0]
    if question and state.step == question.shown_at and state.poll.rounds and not (has_seen_results or state.pause):
        return Move("Reveal the results", replace(state, phase="results"))
    return _advance(plan, state, now)


def _back(plan: Plan, state: State, votes: RoundSummary, now: int) -> Move | None:
    match state.phase:
        case "lobby" | "working":  # One stray key must not end a work period.
            return None
        case "closed" if votes.turnout < MIN_TURNOUT:
            return reopen(state)
        case "voting" | "closed" | "results" | "wrap_up":
            return Move("Back to the lesson", replace(state, phase="showing"))
    if state.pause:
        return Move("Previous part", replace(state, pause=state.pause - 1))
    item = state.find_item(plan)
    # After a vote, the instructor can go further back than where the item started, to explain how the run got there.
    earliest_step = item.stops[0] if state.poll.rounds else item.first_step
    if state.step > earliest_step:
        return Move("Previous step", replace(state, step=step_after(item.stops, state.step, -1)))
    if state.item == 0:
        return Move("Back to the opening screen", go_to_opening(state, now))
    previous = replace(state, item=state.item - 1).find_item(plan)
    state = replace(state, item=state.item - 1, step=previous.last_step, pause=len(previous.pauses), panel=None)
    if previous.question and not state.poll.settled:  # The item was skipped, so don't give its answer away.
        state = replace(state, step=previous.question.asked_at, pause=0)
    return Move(f"Back to: {previous.title}", state)


def _is_at_question(plan: Plan, state: State) -> bool:
    question = state.find_item(plan).question
    if question is None or state.pause:
        return False
    return state.phase in ("showing", "closed") and state.step == question.asked_at


def _needs_revote(plan: Plan, state: State, correct_share: float | None) -> bool:
    if _is_crash_vote(plan, state):  # The class learns from watching its choice play out, even if it chose wrongly.
        return False
    after_first_round = _is_at_question(plan, state) and state.poll == PollProgress(rounds=1)
    is_split = correct_share is not None and correct_share <= SPLIT_MAX
    return after_first_round and is_split


def _is_crash_vote(plan: Plan, state: State) -> bool:
    question = plan.items[state.item].question
    return question is not None and bool(question.crash_runs)


def reopen(state: State) -> Move:
    """Return the move that opens the latest round of a poll again."""
    return Move("Reopen the vote", _with_poll(state, "voting", rounds=state.poll.rounds - 1))


def _leave_question(plan: Plan, state: State, votes: RoundSummary) -> Move:
    item = state.find_item(plan)
    if item.question and item.question.crash_runs:
        run = item.question.find_run(votes.leaders[0]) if votes.leaders else item.question.best_run
        if run is None:  # The class voted that no crash breaks the code, so there is nothing to play.
            return Move("Reveal the results", _with_poll(state, "results", settled=True))
        return Move(f"Play crash {run.letter}", _play_crash(state, run))
    if item.question and item.question.shown_at == state.step:
        return Move("Reveal the results", _with_poll(state, "results", settled=True))
    settled = _with_poll(state, "showing", settled=True)
    return Move("See what happens", replace(settled, step=step_after(item.stops, state.step)))


def _play_correct_crash(plan: Plan, state: State) -> Move | None:
    """Return the move that plays the answer to a crash vote, or None if the class has already seen it.

    The answer is a crash that reaches the goal. If no crash does, then any crash shows that the code is safe.
    """
    question = plan.items[state.item].question
    if not (question and question.crash_runs):
        return None
    run = question.best_run
    is_safe = not question.option(run.letter).correct
    if state.poll.crash and (is_safe or question.option(state.poll.crash).correct):
        return None
    effect = "does no harm" if is_safe else "reaches the goal"
    return Move(f"Play crash {run.letter}, which {effect}", _play_crash(state, run))


def _play_crash(state: State, run: CrashRun) -> State:
    poll = PollProgress(state.poll.rounds, settled=True, crash=run.letter)
    return replace(state, phase="showing", step=run.stops[0], polls=state.polls | {state.item: poll})


def _advance(plan: Plan, state: State, now: int) -> Move:
    item = state.find_item(plan)
    if state.step < item.last_step:
        return Move("Show the next step", replace(state, phase="showing", step=step_after(item.stops, state.step)))
    if item.is_activity:  # Its screen has all of the item's text, so a pause needs no press of its own.
        working = replace(state, phase="working", pause=0, work_ends_at=now + 60 * item.minutes)
        return Move(f"Start the work period ({item.minutes} min)", working)
    if state.pause < len(item.pauses):
        return Move("Show the next part", replace(state, phase="showing", pause=state.pause + 1))
    return _next_item(plan, state, now)


def _next_item(plan: Plan, state: State, now: int) -> Move:
    index = state.item + 1
    if index == len(plan.items):
        return Move("Show the closing screen", replace(state, phase="wrap_up", ending=None))
    item = plan.items[index]
    title = f"{item.title} (optional)" if item.is_optional else item.title
    return Move(f"Continue to: {title}", go_to_item(plan, state, index, now))


def _skip_item(plan: Plan, upcoming: State, now: int) -> Move:
    """Skip an optional item. The optional slides and runs right after a work period discuss it, so they go with it."""
    last_skipped = upcoming.item
    if plan.items[upcoming.item].is_activity:
        for item in plan.items[upcoming.item + 1 :]:
            if item.is_activity or not item.is_optional:
                break
            last_skipped += 1
    state = go_to_item(plan, upcoming, last_skipped, now)
    return Move("Skip the optional item", _next_item(plan, state, now).state)


def _with_poll(state: State, phase: Phase, *, rounds: int | None = None, settled: bool = False) -> State:
    poll = PollProgress(state.poll.rounds if rounds is None else rounds, settled)
    return replace(state, phase=phase, polls=state.polls | {state.item: poll})
