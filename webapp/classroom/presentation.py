"""A plan as a plain presentation: the screens that a class would see, with no room and no votes."""

from webapp.classroom import flow
from webapp.classroom.models import Plan

_NO_VOTES = flow.RoundSummary(turnout=1, correct_share=None)


def list_screens(plan: Plan) -> list[flow.State]:
    """Return the states that pressing Next leads through, from the opening screen to the closing one."""
    states = [flow.State()]
    while states[-1].phase != "wrap_up":
        states.append(flow.available_moves(plan, states[-1], _NO_VOTES, now=0)["next"].state)
    return [state for state in states if _needs_screen(plan, state)]


def _needs_screen(plan: Plan, state: flow.State) -> bool:
    """Leave out the states that exist only to run a vote or a timer."""
    question = plan.items[state.item].question
    if state.phase == "results":
        return question is not None and question.correct_letter is not None
    return state.phase != "closed" and not state.ending
