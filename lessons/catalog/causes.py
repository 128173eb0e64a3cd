"""Load the troubleshooting guide: seven symptoms, and one file per cause in `lessons/causes/`.

A file is named `NNN_slug.md`. The number orders the causes, most common first, and the slug is the URL.

    # The job takes longer than its lease

    One or two sentences that explain the cause.

    symptoms: ran-twice, ran-late
    chapter: /redelivery/short-lease
    stack: hold
    broken: [A 30 s lease](/playground?duration=45s)
    fixed: [With a heartbeat](/playground?duration=45s&heartbeat=10s)
    keywords: the words and error messages that people search for

    ## How to recognize it
    ## The fix
    ## What it costs
    ## Settings

    - SQS: `VisibilityTimeout`, 30 s by default.

The broken run shows the first symptom, and the cause is cross-referenced under the others. `stack` is a question in
`queue_questions.md`. The two runs are either both playground URLs or both scenario URLs. For playground runs, an
optional `show` line names a chart to draw instead of the diagram.

Only `symptoms` and `keywords` are required. If no run really shows the cause, leave out both runs. Leave out `chapter`
and `stack` if none is about it. Settings can be in any order, and are shown alphabetically.
"""

import re
from dataclasses import dataclass
from functools import cache
from urllib.parse import parse_qsl, urlsplit

from lessons.catalog.excerpts import LESSONS

REQUIRED_FIELDS = ("symptoms", "keywords")
OPTIONAL_FIELDS = ("chapter", "stack", "broken", "fixed", "show")
SECTIONS = ("How to recognize it", "The fix", "What it costs", "Settings")
INTRO = re.compile(r"# (?P<title>.+)\n\n(?P<summary>.+)\n\n(?P<fields>(?:\w+: .+\n?)+)")
LINK = re.compile(r"\[(.+)\]\((/\S+)\)")


@dataclass(frozen=True)
class Symptom:
    """Something that people notice. `icon` is a Lucide name, and `keywords` are other ways to say it.

    `also_check` is Markdown about causes that are too simple to need a page of their own.
    """

    slug: str
    title: str
    summary: str
    icon: str
    keywords: str
    also_check: str = ""


SYMPTOMS = (
    Symptom(
        "ran-twice",
        "A job ran twice",
        "Duplicate emails, double charges or repeated runs.",
        "repeat",
        "executed multiple times, processed more than once, duplicate email",
    ),
    Symptom(
        "never-ran",
        "A job never ran",
        "It's stuck, was killed or gave up before it finished.",
        "pause",
        "not running, not processed, not executed, stuck",
    ),
    Symptom(
        "ran-late",
        "A job ran late",
        "It worked, but minutes or hours after it should have.",
        "clock",
        "delayed, slow to start, long wait",
        "If a job is always off by whole hours, check the scheduler's time zone and daylight saving time.",
    ),
    Symptom(
        "was-lost",
        "A job was lost",
        "It's gone, with no error and no result.",
        "eye-off",
        "missing, disappeared, vanished, dropped",
        "If each consumer gets only some of the messages, they share a queue and need [one each](/fan-out).",
    ),
    Symptom(
        "ran-out-of-order",
        "Jobs ran out of order",
        "A later job took effect before an earlier one.",
        "shuffle",
        "wrong order, reordered, sequence",
    ),
    Symptom(
        "backlog-grows",
        "The backlog keeps growing",
        "The queue gets longer and never catches up.",
        "trending-up",
        "queue backed up, piling up",
    ),
    Symptom(
        "retry-storm",
        "Retries overwhelm a provider",
        "Failures lead to more calls, and more failures.",
        "zap",
        "retry storm, overload, too many retries",
    ),
)


@dataclass(frozen=True)
class Product:
    """A queue system that readers can choose, to see its settings first.

    `title` is its name in the causes' settings. `aliases` are other lowercase words that identify it in a search.
    """

    slug: str
    title: str
    aliases: tuple[str, ...] = ()


PRODUCTS = {
    product.slug: product
    for product in (
        Product("azure-service-bus", "Azure Service Bus", ("service bus", "servicebus")),
        Product("bullmq", "BullMQ", ("bull",)),
        Product("celery", "Celery", ("kombu",)),
        Product("django-q2", "Django-Q2", ("django q", "djangoq", "qcluster")),
        Product("google-pubsub", "Google Pub/Sub", ("pub sub", "pubsub")),
        Product("hangfire", "Hangfire"),
        Product("kafka", "Kafka"),
        Product("laravel", "Laravel", ("artisan", "horizon", "illuminate")),
        Product("nats-jetstream", "NATS JetStream", ("nats", "jetstream")),
        Product("pg-boss", "pg-boss", ("pgboss",)),
        Product("rabbitmq", "RabbitMQ", ("rabbit", "pika")),
        Product("rq", "RQ"),
        Product("sidekiq", "Sidekiq"),
        Product("solid-queue", "Solid Queue", ("solidqueue",)),
        Product("sqs", "SQS"),
    )
}


@dataclass(frozen=True)
class RunLink:
    """A titled link to a run in the playground or in a chapter."""

    title: str
    url: str

    @property
    def in_playground(self) -> bool:
        return urlsplit(self.url).path == "/playground"

    @property
    def page_url(self) -> str:
        """The URL to link to. Without a step, a chapter would open on its first scene, which may be another run."""
        return self.url if self.in_playground or self.settings else f"{self.url}?step=1"

    @property
    def settings(self) -> dict[str, str]:
        return dict(parse_qsl(urlsplit(self.url).query))


@dataclass(frozen=True)
class Cause:
    """One cause. `signs`, `fix` and `cost` are Markdown, and `settings` pairs a product's name with Markdown.

    `broken` and `fixed` are both None if no run shows the cause. `chapter_url` and `stack_question` may be empty.
    """

    slug: str
    title: str
    summary: str
    symptoms: tuple[Symptom, ...]
    chapter_url: str
    stack_question: str
    broken: RunLink | None
    fixed: RunLink | None
    show: str
    keywords: str
    signs: str
    fix: str
    cost: str
    settings: tuple[tuple[str, str], ...]

    @property
    def url(self) -> str:
        return f"/troubleshoot/{self.slug}"

    @property
    def chapter_slug(self) -> str:
        return urlsplit(self.chapter_url).path.split("/")[1]

    def setting_in(self, product: Product | None) -> str:
        """Return the Markdown about this product's setting, or "" if there is none."""
        return dict(self.settings).get(product.title, "") if product else ""


@cache
def causes() -> tuple[Cause, ...]:
    """Return every cause, in the order of the file names."""
    paths = sorted((LESSONS / "causes").glob("*.md"))
    return tuple(parse_cause(path.stem.partition("_")[2], path.read_text(encoding="utf-8")) for path in paths)


def cause(slug: str) -> Cause:
    """Return the cause with this slug. Raises KeyError if there is none."""
    return {cause.slug: cause for cause in causes()}[slug]


def causes_of(symptom: Symptom) -> list[Cause]:
    """Return the causes whose main symptom this is, most common first."""
    return [cause for cause in causes() if cause.symptoms[0] == symptom]


def related_to(symptom: Symptom) -> list[Cause]:
    """Return the causes that belong under another symptom, but can also look like this one."""
    return [cause for cause in causes() if symptom in cause.symptoms[1:]]


def parse_cause(slug: str, text: str) -> Cause:
    """Parse a cause's file. Raises ValueError if it doesn't follow the format in the module docstring."""
    opening, *parts = (part.strip() for part in re.split(r"^## (.+)$", text, flags=re.MULTILINE))
    intro = INTRO.fullmatch(opening)
    if not intro:
        raise ValueError(f"{slug} must start with a title, a one-line summary and 'name: value' lines")
    fields = dict(line.split(": ", 1) for line in intro["fields"].splitlines())
    if fields.keys() - set(OPTIONAL_FIELDS) != set(REQUIRED_FIELDS):
        required, optional = ", ".join(REQUIRED_FIELDS), ", ".join(OPTIONAL_FIELDS)
        raise ValueError(f"{slug} must have these fields: {required}. It may also have: {optional}")
    if tuple(parts[::2]) != SECTIONS:
        raise ValueError(f"{slug} must have these sections, in order: {', '.join(SECTIONS)}")

    signs, fix, cost, settings = parts[1::2]
    broken, fixed = (_parse_run(slug, fields[name]) if name in fields else None for name in ("broken", "fixed"))
    if (broken and broken.in_playground) != (fixed and fixed.in_playground):
        raise ValueError(f"{slug}: the runs must be two playground URLs or two scenario URLs")
    return Cause(
        slug=slug,
        title=intro["title"],
        summary=intro["summary"],
        symptoms=_parse_symptoms(slug, fields["symptoms"]),
        chapter_url=fields.get("chapter", ""),
        stack_question=fields.get("stack", ""),
        broken=broken,
        fixed=fixed,
        show=fields.get("show", "diagram"),
        keywords=fields["keywords"],
        signs=signs,
        fix=fix,
        cost=cost,
        settings=_parse_settings(slug, settings),
    )


def _parse_run(slug: str, text: str) -> RunLink:
    if link := LINK.fullmatch(text):
        return RunLink(link[1], link[2])
    raise ValueError(f"{slug}: a run must be a link such as [Title](/playground?jobs=3), not {text}")


def _parse_settings(slug: str, text: str) -> tuple[tuple[str, str], ...]:
    settings: dict[str, str] = {}
    for line in text.splitlines():
        setting = re.fullmatch(r"- (.+?): (.+)", line)
        if not setting:
            raise ValueError(f"{slug}: each setting must be one line such as '- Product: text', not {line}")
        if setting[1] in settings:
            raise ValueError(f"{slug}: {setting[1]} is listed twice in the settings")
        settings[setting[1]] = setting[2]
    return tuple(sorted(settings.items(), key=lambda setting: setting[0].lower()))


def _parse_symptoms(slug: str, text: str) -> tuple[Symptom, ...]:
    known = {symptom.slug: symptom for symptom in SYMPTOMS}
    try:
        return tuple(known[name] for name in text.split(", "))
    except KeyError:
        raise ValueError(f"{slug}: the symptoms must be among {', '.join(known)}") from None
