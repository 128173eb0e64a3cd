"""The rules of an attempt, and how its questions are drawn."""

from collections import Counter
from collections.abc import Sequence
from random import Random

from lessons.quiz.bank import questions
from lessons.quiz.question import Kind, QuizQuestion

# The kinds of question in one attempt, in order.
KINDS: tuple[Kind, ...] = ("choose", "choose", "choose", "predict", "write")
QUESTIONS_PER_ATTEMPT = len(KINDS)
PASS_MARK = 4
MAX_ANSWER_LENGTH = 20_000  # characters


def draw(history: Sequence[str], random: Random) -> list[QuizQuestion]:
    """Pick the questions for an attempt. `history` names the questions of all earlier attempts, oldest first.

    An attempt repeats questions only if their kind has too few unused ones, and never those of the previous attempt.
    """
    times_asked = Counter(history)
    previous_attempt = history[-QUESTIONS_PER_ATTEMPT:]
    pool = [question for question in questions().values() if question.name not in previous_attempt]
    random.shuffle(pool)
    fewest_times = min(times_asked[name] for name in questions())
    least_asked = [question for question in pool if times_asked[question.name] == fewest_times]
    left_by_objective = Counter(question.objective for question in least_asked)
    drawn: list[QuizQuestion] = []

    def priority(question: QuizQuestion) -> tuple[int, int, int]:
        """Rank a question, with the lowest rank drawn first.

        The questions that have been asked least come first. Among those, an objective that this attempt hasn't covered
        comes first, and then the objective with the most questions left, so that later attempts get a spread too.
        """
        same_objective = [other for other in drawn if other.objective == question.objective]
        return times_asked[question.name], len(same_objective), -left_by_objective[question.objective]

    # KINDS ends with the kinds that have the fewest questions. Draw those first, before other questions have taken
    # their objectives.
    for kind in reversed(KINDS):
        question = min((question for question in pool if question.kind == kind), key=priority)
        pool.remove(question)
        drawn.append(question)
    return drawn[::-1]
