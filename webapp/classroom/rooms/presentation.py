"""A plan as a plain presentation: the screens that a class would see, with no room and no votes."""

from webapp.classroom.plans.models import Plan
from webapp.classroom.rooms import flow


def list_screens(plan: Plan, crash: str | None = None) -> list[flow.State]:
    """Return the states that pressing Next leads through, from the opening screen to the closing one.

    `crash` is a key from `list_crashes`, and picks the winner of one crash vote. Every other crash vote plays a crash
    that reaches its goal.
    """
    return [press.state for press in list_presses(plan, crash)]


def list_presses(plan: Plan, crash: str | None = None) -> list[flow.Move]:
    """Return each state of `list_screens`, with a label that says what the press that leads to it does."""
    state = flow.State()
    presses = [flow.Move("", state)]
    leaving = ""  # One press can make several of a class's moves. The move that leaves an item says the most.
    while state.phase != "wrap_up":
        leaders = tuple(letter for key, letter in list_crashes(plan, state.item).items() if key == crash)
        votes = flow.RoundSummary(turnout=1, correct_share=None, leaders=leaders)
        move = flow.next_move(plan, state, votes, now=0)
        if move.state.item != state.item or state.phase in ("lobby", "working"):
            leaving = leaving or move.label
        label = move.label
        if move.state.phase == "results":  # Nobody has voted, so there are no results.
            label = "Show the answer"
        elif state.phase == "closed" and move.state.poll.crash:  # A class's label has the letter.
            label = "Play the crash that you chose" if leaders else "Play the answer"
        state = move.state
        if needs_screen(plan, state):
            presses.append(flow.Move(leaving or label, state))
            leaving = ""
    return presses


def find_first_screens(screens: list[flow.State]) -> dict[int, int]:
    """Map each item's index to the number of its first screen, counting from 1."""
    numbers: dict[int, int] = {}
    for number, state in enumerate(screens, start=1):
        if state.is_in_item:
            numbers.setdefault(state.item, number)
    return numbers


def list_crashes(plan: Plan, index: int) -> dict[str, str]:
    """Return the letters of the crashes that the presenter can pick at the item with this index, by their URL keys."""
    question = plan.items[index].question
    if question is None:
        return {}
    return {_crash_key(index, run.letter): run.letter for run in question.crash_runs}


def find_crash(plan: Plan, crash: str) -> int:
    """Return the number of the screen, from 1, at which a crash from `list_crashes` starts to play."""
    for number, state in enumerate(list_screens(plan, crash), start=1):
        if state.poll.crash and _crash_key(state.item, state.poll.crash) == crash:
            return number
    raise ValueError(f"the plan has no crash {crash}")


def _crash_key(index: int, letter: str) -> str:
    """Return the name of a crash in a presentation's URL, such as "3B" for option B of the third item."""
    return f"{index + 1}{letter}"


def needs_screen(plan: Plan, state: flow.State) -> bool:
    """Return whether a state is worth a screen. Some exist only to run a vote or a timer."""
    item = plan.items[state.item]
    if state.pause:
        return not state.ending
    if item.question and state.phase == "results":
        return bool(item.question.correct_letter)
    if item.question and state.phase == "showing" and not state.step:
        # The vote's own screen comes next, so this one is needed only if the slide has more than the question.
        return item.html != item.question.html and not item.question.crash_runs
    if item.is_activity and state.phase == "showing" and not state.step:
        return False
    return state.phase != "closed" and not state.ending
