"""Runs with random settings and random presses of the buttons on their pages. A seed always gives the same run."""

from contextlib import suppress
from dataclasses import replace
from random import Random

from lessons.authoring import params
from lessons.authoring.diagram import Action
from lessons.authoring.puzzles import Puzzle
from lessons.authoring.scenario import Run, Scenario

ROUND_DURATIONS_MS = (
    0,
    500,
    1_000,
    1_500,
    2_000,
    3_000,
    5_000,
    10_000,
    15_000,
    20_000,
    30_000,
    35_000,
    60_000,
    120_000,
)
"""Events coincide at round times, and that is where a sentence tends to go wrong."""
MAX_PRESSES = 25
BUTTON_WEIGHTS = {"Enqueue": 0.1, "Send email": 0.4, "Ack": 0.5, "Crash": 0.2, "Fail": 1, "Renew": 0.3, "+10 s": 0.2}
"""These keep a few jobs alive through many setbacks. Any other button has a weight of 2."""
BACKWARD_BUTTONS = ("Undo", "Reset", "Start over")


def random_run(scenario: Scenario, seed: int, largest: int) -> Run:
    """Record a run with random settings, a random crash and random presses. No count is much above `largest`."""
    random = Random(f"{scenario.slug} {seed}")
    settings = _random_settings(scenario, random, largest)
    if scenario.crashing_process:
        points = [point.name for point in scenario.crash_points(settings)]
        settings = replace(settings, crash=random.choice([params.NO_CRASH, *points]))
    run = Run(scenario, settings, scenario.record(settings))
    for _ in range(random.randint(0, MAX_PRESSES)):
        buttons = _buttons(run)
        if not buttons:
            break
        [button] = random.choices(buttons, [_weight(button) for button in buttons])
        run = scenario.play(**vars(run.params) | dict(button.changes))
    return run


def _weight(button: Action) -> float:
    if button.label == "Claim":
        return 6 if button.primary else 0.1  # It's primary while there is a job to claim.
    return BUTTON_WEIGHTS.get(button.label, 2)


def _buttons(run: Run) -> list[Action]:
    buttons = list(run.scenario.actions(run.end))
    if run.scenario.interactive:
        buttons += [action for box in run.scenario.diagram(run.end).boxes for action in box.actions]
    return [button for button in buttons if not button.disabled and button.label not in BACKWARD_BUTTONS]


def _random_settings(scenario: Scenario, random: Random, largest: int) -> object:
    while True:
        texts = {field.name: _random_text(field.kind, random, largest) for field in params.fields(scenario.Params)}
        with suppress(params.ValidationError):  # Some combinations conflict.
            return scenario.parse({name: text for name, text in texts.items() if text and random.random() < 0.75})


def _random_text(kind: params.FieldType, random: Random, largest: int) -> str | None:
    match kind:
        case params.Duration(low=low, high=high):
            choices = [ms for ms in ROUND_DURATIONS_MS if low <= ms <= high]
            return kind.format(random.choice([*choices, random.randint(low, min(high, 10 * max(choices))), high]))
        case params.Integer(low=low, high=high):
            return str(min(high, low + random.choice([0, 1, 1, 2, random.randint(0, 9), random.randint(0, largest)])))
        case Puzzle():
            return _random_code(kind, random)
        case params.Choice() | params.Flag():
            return random.choice(kind.options)[0]
    return None


def _random_code(puzzle: Puzzle, random: Random) -> str:
    while True:
        words = [*random.sample(puzzle.names, random.randint(1, len(puzzle.names))), *["end"] * random.randint(0, 3)]
        random.shuffle(words)
        if puzzle.accepts_text(code := ".".join(words)):
            return code
