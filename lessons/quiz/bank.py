"""Load the questions in questions/, which has one Markdown file per objective. See docs/content-reference.md."""

import re
from dataclasses import dataclass, replace
from functools import cache
from random import Random
from string import Template, ascii_lowercase

from lessons import ContentError
from lessons.authoring.mistakes import check_name, check_unique, located
from lessons.catalog import excerpts
from lessons.catalog.markdown import split_sections
from lessons.quiz.question import Option, QuizQuestion

FOLDER = "quiz/questions"
SETTING = re.compile(r"^(Evidence|Vary): (.+)\n", re.MULTILINE)
VARY = re.compile(r"(?P<variable>\w+) = (?P<values>[^,]+(?:, [^,]+)+)")
OPTION = re.compile(r"^- \[([ x])\] (.+)((?:\n  .+)*)", re.MULTILINE)
SECTIONS_BY_KIND = (
    {"Options", "Explanation"},
    {"Program", "Explanation"},
    {"Starter", "Solution", "Tests", "Explanation"},
)


@dataclass(frozen=True)
class _Source:
    """A question before it is parsed: its file, the number of its objective, and the Markdown below its heading."""

    file: str
    objective: int
    text: str


@cache
def objectives() -> dict[int, str]:
    """Return the title of each learning objective, by number."""
    titles = {}
    for number, file in _list_files().items():
        heading, _, _ = excerpts.read_source(file).partition("\n")
        titles[number] = heading.removeprefix("# ")
    return titles


@cache
def questions() -> dict[str, QuizQuestion]:
    """Return one variant of every question, by name. Raises ContentError for an author's mistake."""
    return {name: build_question(name, seed=0) for name in _sources()}


def build_question(name: str, seed: int) -> QuizQuestion:
    """Return the variant of a question that `seed` selects. Raises KeyError if there is no such question."""
    source = _sources()[name]
    with located(describe_place(name)):
        return parse_question(name, source.objective, source.text, seed)


def describe_place(name: str) -> str:
    """Return a question's file and heading, for messages to its author."""
    return f'lessons/{_sources()[name].file}, under "{name}"'


def parse_question(name: str, objective: int, text: str, seed: int) -> QuizQuestion:
    """Parse the Markdown below a question's heading. Raises ContentError if it's malformed.

    The seed picks the value of the `Vary` setting and shuffles the options.
    """
    random = Random(f"{name}/{seed}")
    settings = dict(SETTING.findall(text))
    text = SETTING.sub("", text)
    text = _vary(text, settings.get("Vary"), random)

    prompt, pairs = split_sections(text, level=3)
    sections = dict(pairs)
    if "Evidence" not in settings:
        raise ContentError('the question needs a line such as "Evidence: /redelivery?step=crash"')
    check_unique((title for title, _ in pairs), "section")
    if set(sections) not in SECTIONS_BY_KIND:
        alternatives = [", ".join(sorted(titles)) for titles in SECTIONS_BY_KIND]
        allowed = "; or ".join(alternatives)
        raise ContentError(f"the question must have these sections: {allowed}. It has: {', '.join(sections) or 'none'}")

    question = QuizQuestion(name, objective, prompt, sections.pop("Explanation"), settings["Evidence"])
    if "Options" in sections:
        return replace(question, options=_parse_options(sections["Options"], random))
    code = {title: body.removeprefix("```python\n").removesuffix("```") for title, body in sections.items()}
    if "Program" in code:
        return replace(question, program=code["Program"])
    return replace(question, starter=code["Starter"], solution=code["Solution"], tests=code["Tests"])


def _vary(text: str, setting: str | None, random: Random) -> str:
    """Replace the variable that a `Vary` setting names. Raises ContentError if the setting and the text disagree."""
    template = Template(text)
    used = template.get_identifiers()
    values = {}
    if setting:
        vary = VARY.fullmatch(setting)
        if not vary:
            raise ContentError(f'write the line like "Vary: lease = 25, 30, 45", not "Vary: {setting}"')
        check_name(vary["variable"], used, "$variable in the question named")
        values[vary["variable"]] = random.choice(vary["values"].split(", "))
    for variable in used:
        if variable not in values:
            raise ContentError(f'${variable} needs a line such as "Vary: {variable} = 1, 2". Write $$ for a plain $')
    return template.safe_substitute(values)


def _parse_options(text: str, random: Random) -> tuple[Option, ...]:
    if stray := OPTION.sub("", text).strip():
        line = stray.splitlines()[0]
        raise ContentError(
            f'"{line}" isn\'t an option. Start an option with "- [ ] " or "- [x] ", and indent its feedback'
        )
    found = OPTION.findall(text)
    random.shuffle(found)  # Shuffle before assigning the keys a, b and c, so that a key doesn't give the answer away.
    options = tuple(
        Option(key, label, mark == "x", " ".join(feedback.split()))
        for key, (mark, label, feedback) in zip(ascii_lowercase, found, strict=False)
    )
    if sum(option.correct for option in options) != 1:
        raise ContentError("the question needs exactly one option marked [x]")
    if not all(option.correct or option.feedback for option in options):
        raise ContentError("the question needs feedback under each wrong option")
    return options


@cache
def _sources() -> dict[str, _Source]:
    sources: dict[str, _Source] = {}
    for objective, file in _list_files().items():
        _, sections = split_sections(excerpts.read_source(file))
        with located(f"lessons/{file}"):
            check_unique([*sources, *(name for name, _ in sections)], "question name")
        sources |= {name: _Source(file, objective, body) for name, body in sections}
    return sources


def _list_files() -> dict[int, str]:
    """Return each file by the number of its objective, which the file's name starts with."""
    files = {}
    for path in sorted(excerpts.LESSONS.glob(f"{FOLDER}/*.md")):
        file = f"{FOLDER}/{path.name}"
        number, _, _ = path.name.partition("-")
        if not number.isdecimal() or int(number) in files:
            with located(f"lessons/{file}"):
                raise ContentError("the file's name must start with a number of its own, as in 5-outbox.md")
        files[int(number)] = file
    return files
