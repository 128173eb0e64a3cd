"""A goal's tick and the outcome beside it must tell the same story, on every short run that a learner can make."""

from collections import Counter
from dataclasses import replace

import pytest

from lessons.catalog import contents
from lessons.chapters.c02_job_queue.interactive import box_actions
from tests.lessons.chapters.helpers import button_presses, combinations

BY_HAND = contents.scenario("job-queue/by-hand")
BY_HAND_GOALS = [
    goal for scene in contents.chapter_of(BY_HAND).scenes if scene.scenario is BY_HAND for goal in scene.goals
]
FINISHED = {"1 receipt", "Duplicate receipt"}
LABELS_WHEN_REACHED = {
    "claim-and-ack": FINISHED,
    "tried-again": FINISHED,
    "back-after-a-crash": FINISHED,
    "delivered-twice": {"0 receipts so far", "1 receipt so far", "Duplicate receipt"},
    "late-ack-loses-a-job": {"1 job lost"},
    "late-ack-refused": {"0 receipts so far"},
}
FIXES = {"short-sale", "long-sale", "every-receipt-in-time", "clear-the-dead-letters"}
"""The goals that ask for a good outcome. All the others ask the learner to break something."""
OTHER_SCENES = [
    scene
    for page in contents.pages()
    for scene in page.scenes
    if scene.goals and scene.scenario is not BY_HAND and not scene.scenario.puzzle  # test_puzzles.py has those.
]


def reached(ops, queue="basic"):
    end = BY_HAND.play(ops=ops, queue=queue).end
    return {goal.id for goal in BY_HAND_GOALS if goal.is_reached(end)}


def useful_presses(moment):
    """Yield the sessions that one more press gives, with one job, and without an empty poll or an idle wait."""
    actions = box_actions(moment)
    lanes = moment.state.by_name["jobs"].counts
    if lanes["leased"] or lanes["delayed"]:
        yield actions["clock"][-1].changes["ops"]
    for action in actions["worker A"] + actions["worker B"] + actions["dead"]:
        if not action.disabled and (action.primary or action.label != "Claim"):
            yield action.changes["ops"]


def first_reaches(queue, ops, presses, earlier=frozenset()):
    """Yield (goal ID, run) wherever a goal is first reached, in every session with up to `presses` more presses."""
    run = BY_HAND.play(queue=queue, ops=ops)
    goals = {goal.id for goal in BY_HAND_GOALS if goal.is_reached(run.end)}
    assert goals >= earlier, f"a press took a goal away: {ops}"
    yield from ((goal, run) for goal in goals - earlier)
    for longer in useful_presses(run.end) if presses else ():
        yield from first_reaches(queue, longer, presses - 1, goals)


@pytest.mark.parametrize(
    "presses", [pytest.param(5, marks=pytest.mark.integration), pytest.param(6, marks=pytest.mark.slow)]
)
def test_a_goal_reached_by_hand_agrees_with_the_outcome(presses):
    seen = Counter()
    for queue in ("basic", "hardened"):
        for goal, run in first_reaches(queue, "enqueue claim.A", presses):
            assert run.outcome().label in LABELS_WHEN_REACHED[goal], (goal, run.params)
            seen[goal] += 1
    assert seen.keys() == LABELS_WHEN_REACHED.keys()


@pytest.mark.parametrize(
    ("ending", "counts"),
    [
        ("claim.B ack.A fail.B", True),
        ("claim.B ack.A crash.B", True),
        ("claim.B crash.B ack.A", True),
        ("claim.B fail.B ack.A", True),
        ("claim.B wait.30s ack.A fail.B", True),
        ("claim.B crash.B wait.30s ack.A", True),
        ("send.A claim.B ack.A fail.B", False),
        ("claim.B ack.A send.B fail.B", False),
        ("claim.B ack.B ack.A", False),
        ("ack.A", False),
    ],
)
def test_a_late_ack_counts_only_if_nothing_was_sent_and_the_job_had_gone_to_the_other_worker(ending, counts):
    ops = f"enqueue claim.A wait.30s {ending}"

    assert ("late-ack-loses-a-job" in reached(ops)) is counts
    assert ("late-ack-refused" in reached(ops, "hardened")) is counts
    if counts:
        assert "Use the hardened queue" in [action.label for action in BY_HAND.actions(BY_HAND.play(ops=ops).end)]


def test_a_job_that_a_late_failure_brought_back_did_not_come_back_after_its_crash():
    ops = "enqueue claim.A wait.30s claim.B crash.B fail.A wait.2s claim.A send.A ack.A"

    assert reached(ops) == {"delivered-twice", "claim-and-ack", "tried-again"}


def attempts(scene):
    """Yield the runs of a scene's controls and buttons. A race is played to its end, in every order."""
    if hasattr(scene.params, "order"):
        yield from races(scene.scenario, scene.params)
        return
    for changes in [*combinations(scene), *button_presses(scene.scenario, scene.params)]:
        yield scene.scenario.play(**vars(replace(scene.params, **changes)))


def races(scenario, settings):
    run = scenario.play(**vars(settings))
    yield run
    buttons = [
        *scenario.actions(run.end),
        *(action for box in scenario.diagram(run.end).boxes for action in box.actions),
    ]
    for button in buttons:
        if not button.disabled and button.label.startswith("Run"):
            yield from races(scenario, replace(settings, **button.changes))


@pytest.mark.slow
@pytest.mark.parametrize("scene", OTHER_SCENES, ids=lambda scene: f"{scene.scenario.chapter_slug}.{scene.id}")
def test_a_fix_counts_only_with_a_good_outcome_and_a_break_only_with_a_bad_one(scene):
    seen = set()
    for run in attempts(scene):
        for goal in scene.goals:
            if goal.is_reached(run.end):
                assert run.outcome().status == ("good" if goal.id in FIXES else "bad"), (goal.id, run.params)
                seen.add(goal)
    assert seen == set(scene.goals)
