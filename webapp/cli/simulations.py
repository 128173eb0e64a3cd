"""`queue-lab list` and `queue-lab run`."""

import argparse
import json
import shlex
import sys
from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING

from webapp.cli.arguments import CommandError, Subparsers
from webapp.extras import commands as extras  # extras

if TYPE_CHECKING:
    from lessons.authoring.scenario import Scenario

MAX_SUGGESTIONS = 3
SYNONYMS = {
    "dlq": "dead-letters",
    "dead-letter-queue": "dead-letters",
    "retry": "retries",
    "backoff": "retries",
    "lease": "job-queue",
    "visibility-timeout": "redelivery/short-lease",
    "at-least-once": "redelivery",
    "idempotency": "idempotent-consumer",
    "deduplication": "idempotent-consumer",
    "pubsub": "fan-out",
}
"""Terms that people may try as a simulation's name, and the simulation to suggest."""


def add_list_command(commands: Subparsers) -> None:
    summary = "list the simulations, or describe one"
    parser = commands.add_parser("list", help=summary, description=f"{summary.capitalize()}.")
    parser.set_defaults(handler=_list)
    parser.add_argument("name", nargs="?", metavar="NAME", help="show this simulation's parameters and related runs")
    parser.add_argument("--json", action="store_true", help="print every simulation, or the named one, as JSON")


def _list(args: argparse.Namespace) -> int:
    from lessons.catalog import contents

    if args.json:
        _print_json(args.name)
    elif args.name is None:
        pages = [page for page in contents.pages() if page.scenarios]
        titles = {page.scenarios[0].slug: page.title for page in pages}
        titles["playground"] = "Your own system"  # extras
        _print_table("Simulations", titles)
        print("Run one with `queue-lab run NAME`. `queue-lab list NAME` shows its parameters,")
        print("and the other simulations in its chapter.")
    elif args.name == "playground":  # extras
        _print_table("Parameters, with their defaults", extras.describe_playground_parameters())  # extras
    else:
        scenario = _find_scenario(args.name)
        print(f"{scenario.slug}: {scenario.title}\n")
        rows = {f"{each['name']}={each['default']}": str(each["allowed"]) for each in _describe_parameters(scenario)}
        _print_table("Parameters, with their defaults", rows)
        others = [other for other in contents.chapter(scenario.chapter_slug).scenarios if other is not scenario]
        _print_table("Also in this chapter", {other.slug: other.title for other in others})
    return 0


def _print_json(name: str | None) -> None:
    from lessons.catalog import contents

    if name == "playground":  # extras
        raise CommandError("--json describes only the lesson's simulations, and not the playground")  # extras
    if name is None:
        data: object = {"simulations": [_describe_scenario(scenario) for scenario in contents.scenarios()]}
    else:
        data = _describe_scenario(_find_scenario(name))
    print(json.dumps(data, indent=2, ensure_ascii=False))


def _describe_scenario(scenario: "Scenario") -> dict[str, object]:
    return {
        "name": scenario.slug,
        "title": scenario.title,
        "chapter": scenario.chapter_slug,
        "url": f"/{scenario.slug}",
        "parameters": _describe_parameters(scenario),
    }


def _describe_parameters(scenario: "Scenario") -> list[dict[str, object]]:
    """Return each parameter's name, default, allowed values as a phrase, and its choices if it has a fixed set."""
    from lessons.authoring import params

    parameters: list[dict[str, object]] = []
    for field in params.fields(scenario.Params):
        allowed = field.allowed
        choices = [value for value, _label in getattr(field.kind, "options", ())]
        if isinstance(field.kind, params.CrashPoint):  # Only a run knows the names of its points.
            points = scenario.crash_points(scenario.Params())
            choices = [params.NO_CRASH, *(point.name for point in points)]
            allowed = f"one of {', '.join(choices)}"
        parameters.append(
            {"name": field.name, "default": field.default_text, "allowed": allowed, "choices": choices or None}
        )
    return parameters


def _print_table(heading: str, rows: dict[str, str]) -> None:
    if not rows:
        return
    width = max(map(len, rows))
    print(f"{heading}:")
    for name, text in rows.items():
        print(f"  {name:{width}}  {text}")
    print()


def _find_scenario(name: str) -> "Scenario":
    """Return the simulation with this name. Raises CommandError, suggesting the most similar names."""
    from lessons.catalog import contents

    contents.pages()  # A KeyError from a bug in an author's Python must not pass for an unknown name.
    with suppress(KeyError):
        return contents.scenario(name)
    suggestions = _find_similar_slugs(name)[:MAX_SUGGESTIONS]
    question = f" Did you mean {' or '.join(suggestions)}?" if suggestions else ""
    raise CommandError(f'unknown simulation "{name}".{question} `queue-lab list` shows the names.')


def _find_similar_slugs(name: str) -> list[str]:
    """Return the slugs of the simulations that a mistyped name may have meant, most similar first."""
    from difflib import get_close_matches

    from lessons.catalog import contents

    # Each pair is a term that someone might type, and the slug to suggest for it.
    candidates: list[tuple[str, str]] = []
    for scenario in contents.scenarios():
        candidates.append((scenario.slug, scenario.slug))
        candidates.append((scenario.name, scenario.slug))
    candidates += SYNONYMS.items()
    candidates.append(("playground", "playground"))  # extras

    path, _, _ = name.lower().partition("?")  # The name may have been copied from a URL, as in /retries?seed=2.
    typed = path.strip("/").replace(" ", "-")
    terms = [term for term, _ in candidates]
    similar_terms = get_close_matches(typed, terms, cutoff=0.7)
    if typed and not similar_terms:
        similar_terms = [term for term in terms if typed in term]

    slugs = []
    for similar_term in similar_terms:
        for term, slug in candidates:
            if term == similar_term and slug not in slugs:
                slugs.append(slug)
    return slugs


def add_run_command(commands: Subparsers) -> None:
    summary = "run a simulation and print its output"
    parser = commands.add_parser("run", help=summary, description=f"{summary.capitalize()}.")
    parser.set_defaults(handler=_run)
    parser.add_argument("name", metavar="NAME", help="a simulation from `queue-lab list`")
    parser.add_argument("params", nargs="*", default=[], metavar="name=value", help="override a parameter")
    parser.add_argument("--steps", action="store_true", help="print every step, not only the program's output")


def _run(args: argparse.Namespace) -> int:
    from lessons.authoring import params
    from lessons.authoring.mistakes import located
    from lessons.authoring.scenario import Run
    from webapp.stage.export import text_lines

    if args.name == "playground":  # extras
        return extras.run_playground(_parse_assignments(args.params), args.steps)  # extras
    scenario = _find_scenario(args.name)
    with located(f"the simulation {scenario.slug}"):
        try:
            values: object = scenario.parse(_parse_assignments(args.params))
        except params.ValidationError as error:
            from webapp.runs.query import suggest_scenarios

            problems = [suggest_scenarios(problem, scenario, _format_arguments) for problem in error.problems]
            raise CommandError("\n".join(problem.message for problem in problems)) from None
        run = Run(scenario, values, scenario.record(values))
    sys.stdout.writelines(text_lines(run, args.steps))
    if not (args.steps or run.recording.output):
        print("This program prints nothing. Add --steps to see what it does.", file=sys.stderr)
    return 0


def _format_arguments(scenario: "Scenario", settings: Mapping[str, str]) -> str:
    return shlex.join([scenario.slug, *(f"{name}={value}" for name, value in settings.items())])


def _parse_assignments(assignments: list[str]) -> dict[str, str]:
    values: dict[str, str] = {}
    for assignment in assignments:
        name, equals, value = assignment.partition("=")
        if not equals:
            raise CommandError(f'expected name=value, not "{assignment}"')
        if name in values:
            raise CommandError(f"{name} must be given only once")
        values[name] = value
    return values
