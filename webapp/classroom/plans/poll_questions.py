"""Build poll questions from a run's predictions, from the quiz, or from the instructor's own words.

Every student gets the same options in the same order, so neighbors can discuss "B".
"""

import random
import re
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace
from string import ascii_uppercase
from typing import NamedTuple

from markupsafe import Markup

from lessons import quiz
from lessons.authoring import params
from webapp.classroom.plans import crash_votes
from webapp.classroom.plans.locations import Location
from webapp.classroom.plans.models import PollOption, PollQuestion
from webapp.content import markdown
from webapp.stage.templating import keep_together

DONT_KNOW = PollOption("?", "I don't know")
DEFAULT_QUIZ_SEED = "1"
MAX_OPTIONS = 6
MAX_PROMPT_CHARACTERS = 300
MAX_OPTION_CHARACTERS = 120
CHECKBOX = re.compile(r"\[([ xX]?)\]\s*")
CODE_SPAN = re.compile("`([^`]+)`")


class InvalidQuestionError(ValueError):
    """A question is malformed, or can't be asked where the plan asks it. The message says why."""


class _Answer(NamedTuple):
    """An option that doesn't have its letter yet."""

    text: str
    correct: bool
    feedback: str = ""


def find_question(name: str, location: Location) -> PollQuestion:
    """Return one of the lesson's questions. Raises InvalidQuestionError.

    `name` is the name of one of the run's predictions or crash votes, "quiz/NAME" or "quiz/NAME/SEED".
    """
    if name.startswith("quiz/"):
        return _from_quiz(name, location.step)
    if location.run and name in crash_votes.list_prompts(location.run):
        return crash_votes.build_vote(name, location.run)
    return _from_prediction(name, location)


def list_quiz_names() -> list[str]:
    """Return the names of the quiz questions that can be polls."""
    return [f"quiz/{question.name}" for question in quiz.questions().values() if question.kind == "choose"]


def write_question(prompt: str, options: Sequence[str], first_step: int, last_step: int) -> PollQuestion:
    """Return the instructor's own question, asked at `first_step`. Raises InvalidQuestionError.

    An option that starts with "[x]" is correct. The run then plays to `last_step` before the answer is revealed.
    """
    if not 1 <= len(prompt) <= MAX_PROMPT_CHARACTERS:
        raise InvalidQuestionError(f'Write a question of up to {MAX_PROMPT_CHARACTERS} characters after the "?"')
    if not 2 <= len(options) <= MAX_OPTIONS:
        raise InvalidQuestionError(
            f'List 2 to {MAX_OPTIONS} options below the question, each as "- Text". Write "- [x] Text" for a right one'
            ". Put any listing or picture above the question"
        )
    answers = [_parse_option(option) for option in options]
    shown_at = last_step if any(answer.correct for answer in answers) else first_step
    return PollQuestion(str(format_text(prompt)), _assign_letters(answers), first_step, shown_at)


def format_text(text: str) -> Markup:
    """Escape a prompt or an option, and show the parts between backticks as code."""
    return Markup(CODE_SPAN.sub(r"<code>\1</code>", str(keep_together(text))))


def balance(question: PollQuestion, used: Counter[str]) -> PollQuestion:
    """Rotate a question's options so that always voting for the same letter doesn't pay.

    `used` counts how many times each letter is already correct in the plan. The answer goes to one of the least
    used letters, chosen by the question's text, so a plan has the same letters every time that it's parsed.
    """
    options = [option for option in question.options if option != DONT_KNOW]
    fewest = min(used[option.letter] for option in options)
    candidates = [index for index, option in enumerate(options) if used[option.letter] == fewest]
    target = random.Random(question.html).choice(candidates)
    correct_index = next(index for index, option in enumerate(options) if option.correct)
    shift = correct_index - target
    rotated = options[shift:] + options[:shift]
    answers = [_Answer(option.text, option.correct, option.feedback) for option in rotated]
    return replace(question, options=_assign_letters(answers))


def _parse_option(line: str) -> _Answer:
    checkbox = CHECKBOX.match(line)
    text = line[checkbox.end() :] if checkbox else line
    if not 1 <= len(text) <= MAX_OPTION_CHARACTERS:
        raise InvalidQuestionError(f"Each option needs a text of up to {MAX_OPTION_CHARACTERS} characters")
    is_checked = checkbox is not None and checkbox[1].lower() == "x"
    return _Answer(text, correct=is_checked)


def _from_prediction(name: str, location: Location) -> PollQuestion:
    predictions = {prediction.name: prediction for prediction in location.predictions}
    if name not in predictions:
        allowed = " or ".join([*predictions, *crash_votes.list_prompts(location.run), "quiz/NAME"])
        raise InvalidQuestionError(
            f'This run has no question "{params.truncate(name)}". Use {allowed}, '
            'or write your own on a line that starts with "?"'
        )
    prediction = predictions[name]
    if location.step > prediction.asked_at:
        raise InvalidQuestionError(f"{name} is asked at step {prediction.asked_at}, so start there or earlier")
    options = _assign_letters(_Answer(option.text, option.correct, option.feedback) for option in prediction.options)
    return PollQuestion(str(format_text(prediction.prompt)), options, prediction.asked_at, prediction.shown_at)


def _from_quiz(text: str, step: int) -> PollQuestion:
    name, _, seed = text.removeprefix("quiz/").partition("/")
    seed = seed or DEFAULT_QUIZ_SEED
    names = list_quiz_names()
    if f"quiz/{name}" not in names:
        raise InvalidQuestionError(f'There is no quiz question "{params.truncate(name)}". Use {", ".join(names)}')
    if not seed.isdecimal() or len(seed) > 6:
        raise InvalidQuestionError("The seed of a quiz question must be an integer from 0 to 999999")
    question = quiz.build_question(name, int(seed))
    options = _assign_letters(
        _Answer(option.text, option.correct, option.feedback or question.explanation) for option in question.options
    )
    return PollQuestion(str(markdown.render(question.prompt)), options, step, step)


def _assign_letters(answers: Iterable[_Answer]) -> tuple[PollOption, ...]:
    """Return the answers as options A, B, C and so on, followed by "I don't know"."""
    options = [PollOption(letter, *answer) for letter, answer in zip(ascii_uppercase, answers, strict=False)]
    return (*options, DONT_KNOW)
