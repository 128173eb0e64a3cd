"""Load the registry of queue products: one file per product in `lessons/queue_products/`.

A file starts with TOML between two `+++` lines. Its keys are the fields of `QueueProduct`, `Preset` and
`ProductSetting`. `title`, `docs` and `docs_url` are required. docs/content-reference.md has an example.

A product that is in the comparison also has a `summary`, and answers each question of `lessons/queue_questions.md`,
in the same order:

    ## death

    The answer in Markdown, with the real name of the setting and a link to its documentation.

    verified: celery/crash-before-effect celery-acks-late/child-crash

The optional `verified` line names the recorded runs that show the behavior in the answer, each as SYSTEM/SCENARIO.
In the file of questions, each `## key` section holds the question, then a paragraph about the lesson's own queue.
"""

import inspect
import re
import tomllib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any, NamedTuple, TypeVar

from lessons import ContentError
from lessons.authoring.mistakes import check_name, located
from lessons.catalog.excerpts import LESSONS, read_source
from lessons.catalog.markdown import split_sections
from lessons.simulation.durations import UNITS_MS

FRONT_MATTER = re.compile(r"\+\+\+\n(?P<toml>.*)\n\+\+\+", re.DOTALL)
RECORDING_NAME = re.compile(r"[a-z0-9_-]+/[a-z0-9_-]+")

Table = TypeVar("Table")


@dataclass(frozen=True)
class ComparisonQuestion:
    """A question asked of every product. `key` appears in URLs, and `lesson_answer` is Markdown."""

    key: str
    text: str
    lesson_answer: str


@dataclass(frozen=True)
class ProductAnswer:
    """One product's answer as Markdown, and the SYSTEM/SCENARIO of each run that verifies it."""

    text: str
    verified: tuple[str, ...] = ()


class AutoRule(NamedTuple):
    """A rule that computes a setting's default from other settings.

    The rule applies if the settings in `when` have the given values. If `of` names a setting, the default is that
    setting × `times` + `plus`. Otherwise, the default is `value`.
    """

    when: Mapping[str, str] = {}
    value: str = ""
    of: str = ""
    times: float = 1
    plus: int = 0


@dataclass(frozen=True)
class ProductSetting:
    """What a product calls one of the playground's settings, and what it allows. Values are text, as in a URL."""

    name: str = ""
    unit: str = ""
    """The unit of a duration that is written as a bare number: "s" or "ms"."""
    offset: int = 0
    """What to add to the playground's number to get the product's. Celery's max_retries is attempts - 1."""
    hint: str = ""
    """What to enter in the playground's field, if that isn't simply this setting's value."""
    broker: str = ""
    """The broker that `name` applies to, if the product's `other_brokers` have other names."""
    other_brokers: Sequence["ProductSetting"] = ()
    minimum: str = ""
    """The lowest value. Only the troubleshooting forms check it."""
    maximum: str = ""
    """The highest value. A setting that has one can't be "never"."""

    # The remaining fields are used only for a product that has a `Preset`.
    default: str = ""
    auto: Sequence[AutoRule] = ()
    """Rules for a default that depends on other settings. The first rule that applies is used."""
    choices: Sequence[str] = ()
    """The values that the product has, if it lacks some of the playground's."""
    workaround: str = ""
    """For a setting that users have to build themselves, text that completes "You have to ..."."""

    @property
    def formula(self) -> str:
        """What to enter in the playground's field."""
        if self.offset and not self.hint:
            sign = "+" if self.offset < 0 else "−"  # The formula undoes the offset, so it has the opposite sign.
            return f"{self.name} {sign} {abs(self.offset)}"
        return self.hint or self.name

    def spell(self, value: int, text: str) -> str:
        """Return the line of configuration that gives this setting a value, such as "max_retries = 4".

        `value` is a count or a duration in ms. `text` is the same value in words, and is used if the setting has
        neither a `unit` nor an `offset`.
        """
        if self.unit:
            text = f"{value / UNITS_MS[self.unit]:.12g}"
        elif self.offset:
            text = str(value + self.offset)
        is_command_line_option = self.name.startswith("--")
        if is_command_line_option:
            return f"{self.name}={text}"
        return f"{self.name} = {text}"


@dataclass(frozen=True)
class Preset:
    """How the playground simulates a product. `traits` are fields of its model's `Traits`."""

    title: str
    summary: str = ""
    leaves_out: str = ""
    missing: Sequence[str] = ()
    """The settings that can't be changed from their defaults."""
    traits: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class QueueProduct:
    """A queue system. `slug` is its file name and appears in URLs.

    `title` is its display name, which Troubleshoot's cause pages also use to label their advice for it.
    """

    slug: str
    title: str
    aliases: Sequence[str] = ()
    """Other lowercase words that identify it in a search."""
    summary: str = ""
    docs: str = ""
    """The version or date of the documentation that its details were checked against: "version 5.6", "as of 2026"."""
    docs_url: str = ""
    """The address of that documentation."""
    answers: Mapping[str, ProductAnswer] = field(default_factory=dict)
    """By question key. Empty if the product isn't in the comparison."""
    settings: Mapping[str, ProductSetting] = field(default_factory=dict)
    """By the name of the playground's setting. A second job type's "b.duration" is looked up as "duration"."""
    preset: Preset | None = None

    def setting(self, name: str) -> ProductSetting:
        """Return what is known about a setting, which may be nothing."""
        return self.settings.get(name, UNKNOWN_SETTING)

    def lacks(self, name: str) -> bool:
        """Return whether the product's preset can't change a setting."""
        return self.preset is not None and name in self.preset.missing


UNKNOWN_SETTING = ProductSetting()


@cache
def questions() -> tuple[ComparisonQuestion, ...]:
    """Return the questions in display order."""
    _, sections = split_sections(read_source("queue_questions.md"))
    parsed = []
    for key, body in sections:
        text, lesson_answer = body.split("\n\n", 1)
        parsed.append(ComparisonQuestion(key, text, lesson_answer))
    return tuple(parsed)


@cache
def products() -> tuple[QueueProduct, ...]:
    """Return every product, in alphabetical order. Raises ContentError for an author's mistake."""
    parsed = []
    for path in sorted((LESSONS / "queue_products").glob("*.md")):
        with located(f"lessons/queue_products/{path.name}"):
            parsed.append(parse_product(path.stem, read_source(f"queue_products/{path.name}")))
    return tuple(parsed)


def compared_products() -> list[QueueProduct]:
    """Return the products that answer the comparison's questions."""
    return [product for product in products() if product.answers]


def parse_product(slug: str, text: str) -> QueueProduct:
    """Parse a product file. Raises ContentError if it doesn't follow the format in the module docstring."""
    intro, sections = split_sections(text)
    front_matter = FRONT_MATTER.fullmatch(intro)
    if not front_matter:
        raise ContentError("the file must start with TOML between two +++ lines")
    keys = [question.key for question in questions()]
    found = [key for key, _ in sections]
    if found and found != keys:
        raise ContentError(
            f"the file must have these sections, in order: {', '.join(keys)}. It has: {', '.join(found)}"
        )
    answers = {key: _parse_answer(body) for key, body in sections}
    try:
        data = tomllib.loads("\n" + front_matter["toml"])  # The newline makes an error's line number the file's.
    except tomllib.TOMLDecodeError as error:
        raise ContentError(f"the TOML is invalid: {error}") from None
    product = _build(QueueProduct, data, slug=slug, answers=answers)
    settings = {name: _parse_setting(table) for name, table in data.get("settings", {}).items()}
    preset = _build(Preset, data["preset"]) if "preset" in data else None
    if not (product.docs and product.docs_url.startswith("https://")):
        raise ContentError("the product needs a version in 'docs' and an https address in 'docs_url'")
    if answers and not product.summary:
        raise ContentError("the product answers the questions, so it needs a 'summary'")
    return replace(product, settings=settings, preset=preset)


def _build(table_class: Callable[..., Table], table: object, **other_fields: Any) -> Table:
    """Turn a TOML table into an object with the same fields. Raises ContentError for an unknown or missing key."""
    parameters = inspect.signature(table_class).parameters
    keys = [key for key in parameters if key not in other_fields]
    if not isinstance(table, dict):
        raise ContentError(f"{table!r} must be a table, with keys from: {', '.join(keys)}")
    for key in table:
        check_name(key, keys, "key")
    for key in keys:
        if key not in table and parameters[key].default is inspect.Parameter.empty:
            raise ContentError(f"the {table_class.__name__} needs a '{key}'")
    return table_class(**table, **other_fields)


def _parse_setting(table: Any) -> ProductSetting:
    setting = _build(ProductSetting, table)
    if setting.unit:
        check_name(setting.unit, ("s", "ms"), "unit")
    rules = [_build(AutoRule, rule) for rule in setting.auto]
    return replace(setting, auto=rules, other_brokers=[_parse_setting(each) for each in setting.other_brokers])


def _parse_answer(body: str) -> ProductAnswer:
    text, marker, names = body.partition("\nverified:")
    recordings = tuple(names.split())
    if marker and not (recordings and all(map(RECORDING_NAME.fullmatch, recordings))):
        raise ContentError("'verified:' must be the last line of an answer and name SYSTEM/SCENARIO")
    return ProductAnswer(text.strip(), recordings)
