"""The troubleshooting guide's symptoms, and the two questions that rank each one's causes.

An answer is a *clue*: something that people can see, not the mechanism behind it. For example, people don't see
leases expire in a prefetch buffer, but they do see that only slow jobs are affected. Each cause lists the clues that
fit it, and each symptom offers the clues that tell its causes apart.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple


class SymptomQuestion(NamedTuple):
    """A question on a symptom's page. `name` is its field in URLs, and `answers` maps each clue to its label."""

    name: str
    text: str
    answers: Mapping[str, str]


QUESTIONS = (
    SymptomQuestion(
        "logs",
        "What do the logs show?",
        {
            "no-error": "No error: the first run finished, or was still running",
            "new-id": "It was enqueued twice, with different job IDs",
            "no-trace": "Nothing: the queue has no trace of it",
            "waiting-idle": "It waits while workers are idle or silent",
            "waiting-busy": "It waits while workers are busy with other jobs",
            "received": "A worker received it long before it started",
            "started": "It started, and then there is nothing",
            "crash": "A worker crashed, was killed or ran out of memory",
            "deploy": "A deploy, a restart or a scale-down",
            "lock-lost": "A lost lock, a stalled job, a rejected ack or “attempted too many times”",
            "timeout": "A timeout",
            "not-found": "A record, a task or a class that wasn't found",
            "throttled": "A rate limit, such as 429 Too Many Requests",
            "waves": "Errors that come in waves",
            "tight-loop": "The same job fails many times a second",
            "same-error": "The same jobs fail with the same error every time",
            "error": "An error in the job, or from a service that it calls",
            "unexplained": "It's marked as failed or dead, but my code logged no error",
            "done": "It's marked as done, or was skipped",
            "overlap": "The jobs ran at the same time",
            "published-late": "They were already out of order when they were published",
        },
    ),
    SymptomQuestion(
        "jobs",
        "Which jobs does it happen to?",
        {
            "slow": "Slow or large jobs",
            "delayed": "Delayed jobs (countdown, ETA, run at)",
            "recurring": "Recurring jobs (cron)",
            "one-type": "Every job of one type or queue",
            "many": "Many at once, in a burst or under load",
            "all": "All jobs, from some moment on",
            "few": "A few, with no pattern",
        },
    ),
)
CLUES = [clue for question in QUESTIONS for clue in question.answers]


@dataclass(frozen=True)
class Symptom:
    """Something that people notice. `icon` is a Lucide name, and `keywords` are other ways to say it.

    A search that matches the regular expression `pattern` leads with its questions, and favors its causes. `clues`
    names the answers that those questions offer, and `also_check` is Markdown about causes that are too simple to need
    a page of their own.
    """

    slug: str
    title: str
    summary: str
    icon: str
    keywords: str
    pattern: str
    clues: str
    also_check: str = ""

    @property
    def url(self) -> str:
        return f"/troubleshoot/{self.slug}"

    @property
    def questions(self) -> list[SymptomQuestion]:
        """The questions to ask, each with only the answers that this symptom offers."""
        offered = self.clues.split()
        questions = (
            question._replace(answers={clue: label for clue, label in question.answers.items() if clue in offered})
            for question in QUESTIONS
        )
        return [question for question in questions if question.answers]


SYMPTOMS = (
    Symptom(
        "ran-twice",
        "A job ran twice",
        "Duplicate emails, double charges or repeated runs.",
        "repeat",
        "executed multiple times, processed more than once, duplicate email",
        r"duplicat\w*|dupes?|twice|double\w*|multiply\w*|multiplied|again|repeatedly|redeliver\w*|rerun\w*"
        r"|re (run|execut|process|deliver)\w*|reprocess\w*|more than once|(multiple|several|many|two|three|\d+) times",
        "no-error new-id received crash deploy lock-lost timeout error  slow delayed recurring one-type many few",
        "If your queue claims jobs with PostgreSQL's session locks, as GoodJob does by default, look for a pooler such "
        "as PgBouncer. In transaction mode it [breaks those locks](/troubleshoot/pool-too-small), and jobs run twice.",
    ),
    Symptom(
        "never-ran",
        "A job failed or never ran",
        "It's stuck, was killed or gave up before it finished.",
        "pause",
        "not running, not processed, not executed, stuck",
        r"stuck|hangs?|hanging|hung|frozen|freez\w*|unresponsive|never"
        r"|(not|t|stops?|stopped) (being |getting )?(run|start|process|execut|pick|consum|receiv|deliver|respond)\w*",
        "no-trace waiting-idle waiting-busy started crash deploy lock-lost timeout not-found error unexplained done  "
        "slow delayed recurring one-type many all few",
    ),
    Symptom(
        "ran-late",
        "A job ran late",
        "It worked, but minutes or hours after it should have.",
        "clock",
        "delayed, slow to start, long wait, clock skew",
        r"late(?! ack)|slow\w*|latency|delayed (by|for)|too long|long waits?",
        "waiting-idle waiting-busy received crash deploy error  delayed recurring one-type many all few",
        "If a job is always off by whole hours, check the scheduler's time zone and daylight saving time. "
        "If it's always off by some other amount, compare the clocks of the app's and the workers' machines.",
    ),
    Symptom(
        "was-lost",
        "A job was lost",
        "It's gone, with no error and no result.",
        "eye-off",
        "missing, disappeared, vanished, dropped",
        r"lost|los(e|es|ing|s)|disappear\w*|vanish\w*|dropped|missing (jobs?|tasks?|messages?|events?)"
        r"|(jobs?|tasks?|messages?|events?) (\w+ )?missing$",
        "no-trace started crash deploy not-found error unexplained done  slow delayed recurring one-type many all few",
        "If each consumer gets only some of the messages, they share a queue and need [one each](/fan-out). "
        "If you publish to a topic or an exchange, check that a matching subscription or binding existed at the time.",
    ),
    Symptom(
        "failed-but-finished",
        "It's marked as failed, but it finished",
        "The work was done, and the queue says that it wasn't.",
        "circle-question-mark",
        "marked as failed although it succeeded, false failure, failed but completed",
        r"fail\w* (\w+ ){0,3}(but|although|though|yet) (\w+ ){0,3}(succe|finish|complet)\w*|false failures?",
        "crash deploy lock-lost timeout error unexplained",
    ),
    Symptom(
        "ran-out-of-order",
        "Jobs ran out of order",
        "A later job took effect before an earlier one.",
        "shuffle",
        "wrong order, reordered, sequence",
        r"(of|wrong|in) order|order(ing|ed)|reorder\w*|sequen\w*|fifo",
        "not-found error overlap published-late",
    ),
    Symptom(
        "backlog-grows",
        "The backlog keeps growing",
        "The queue gets longer and never catches up.",
        "trending-up",
        "queue backed up, piling up",
        r"backlog|grow\w*|pil(e|es|ing) up|build\w* up|accumulat\w*|back(ed|ing|s) up|falling behind|keep up",
        "waiting-idle waiting-busy started crash deploy same-error error  recurring one-type many all",
    ),
    Symptom(
        "retry-storm",
        "Retries overwhelm a provider",
        "Failures lead to more calls, and more failures.",
        "zap",
        "retry storm, overload, too many retries",
        r"429|rate limit\w*|throttl\w*|storm|herd|hammer\w*|overwhelm\w*|too many retries",
        "throttled waves tight-loop same-error error",
    ),
)
SYMPTOMS_BY_SLUG = {symptom.slug: symptom for symptom in SYMPTOMS}
