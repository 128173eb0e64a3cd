"""Validation of query strings and forms. Every invalid field is reported, not only the first."""

import re
from collections.abc import Collection, Mapping
from difflib import get_close_matches
from typing import Any

from flask import request
from werkzeug.datastructures import ImmutableMultiDict, MultiDict

from lessons.authoring import params
from webapp.http.exceptions import BadRequestError

FORM_CONTENT_TYPES = ("application/x-www-form-urlencoded", "multipart/form-data")
STRICT_PATH_ENDINGS = (".json", ".txt", "/stream")
MIN_TYPO_LENGTH = 3
LONG_NAME_LENGTH = 8
MIN_TYPO_SIMILARITY = 0.8  # On difflib's scale, from 0 to 1. Any lower, and "page" would be a typo of "pace".
# Newsletters identify a reader with a name such as `subscriber_id`, which resembles our `subscriber` setting.
NEWSLETTER_FIELD = re.compile(r"\w+_subscriber|subscriber_?id")


def ignore_unrelated_fields(known: Collection[str]) -> None:
    """Remove the fields that other sites add to a link, such as `ref`, from a page's `request.args`.

    The `known` fields stay, and so do typos of them, for validation to report. JSON, text and streams keep every field.
    """
    if request.path.endswith(STRICT_PATH_ENDINGS):
        return
    request.args = keep_related_fields(request.args, known)


def keep_related_fields(query: MultiDict[str, str], known: Collection[str]) -> ImmutableMultiDict[str, str]:
    """Return a query with only the `known` fields and typos of them."""
    kept = {name: values for name, values in query.lists() if name in known or _is_typo(name, known)}
    return ImmutableMultiDict(kept)


def _is_typo(name: str, known: Collection[str]) -> bool:
    name = name.lower().removesuffix("_ms")  # A setting has this suffix in Python, but not in a URL.
    if len(name) < MIN_TYPO_LENGTH:
        return name in known
    if NEWSLETTER_FIELD.fullmatch(name):
        return False
    # Short names often resemble each other by chance, so their first letters must match too.
    candidates = [field for field in known if field[0] == name[0] or len(name) >= LONG_NAME_LENGTH]
    has_swapped_letters = sorted(name) in map(sorted, candidates)  # difflib gives "setp" a low score.
    return has_swapped_letters or bool(get_close_matches(name, candidates, cutoff=MIN_TYPO_SIMILARITY))


def validate_query(
    fields: Mapping[str, tuple[str, ...]], repeatable: str = "", query: MultiDict[str, str] | None = None
) -> None:
    """Raise BadRequestError if the query string has an unknown, repeated or invalid field.

    `fields` maps each name to its allowed values, where an empty tuple allows any value. Only the field named by
    `repeatable` may appear more than once. `query` defaults to the current request's, after `ignore_unrelated_fields`.
    """
    if query is None:
        ignore_unrelated_fields(fields)
        query = request.args
    if problems := _find_problems(query, fields, repeatable):
        raise BadRequestError(problems)


def validate_choice(name: str, allowed: tuple[str, ...]) -> str:
    """Return an optional query field, or "" if it's missing. Raises BadRequestError if its value isn't allowed."""
    value = request.args.get(name, "")
    if name in request.args and value not in allowed:
        raise BadRequestError([params.invalid_value(name, value, " or ".join(allowed))])
    return value


def validate_form(*fields: str) -> None:
    """Raise BadRequestError unless the request body is a form with only these fields, each at most once."""
    problems = _find_problems(request.form, dict.fromkeys(fields, ()))
    if request.mimetype and request.mimetype not in FORM_CONTENT_TYPES:
        problems.append(params.invalid_value("Content-Type", request.mimetype, " or ".join(FORM_CONTENT_TYPES)))
    if problems:
        raise BadRequestError(problems)


def parse_params(
    params_class: type,
    values: Mapping[str, str],
    query: MultiDict[str, str],
    repeatable: str = "",
    reserved: tuple[str, ...] = (),
) -> tuple[Any, list[params.FieldError]]:
    """Parse `values` into an instance of `params_class`, and return it (or None) with a list of problems.

    `query` is checked for repeated fields, except the one named by `repeatable`. `reserved` lists the fields that the
    caller parses itself.
    """
    labels = {field.name: field.label for field in params.fields(params_class)}
    problems = find_repeats(query, labels, repeatable)
    try:
        return params.parse(params_class, values, reserved), problems
    except params.ValidationError as error:
        return None, [*problems, *error.problems]


def _find_problems(
    data: MultiDict[str, str], fields: Mapping[str, tuple[str, ...]], repeatable: str = ""
) -> list[params.FieldError]:
    problems = find_repeats(data, {}, repeatable)
    for name, values in data.lists():
        if name not in fields:
            problems.append(params.unknown_field(name, values[0], fields))
        elif allowed := fields[name]:
            # Any other field that has several values was already reported as repeated.
            values_to_check = values if name == repeatable else values[:1]
            for value in values_to_check:
                if value not in allowed:
                    problems.append(params.invalid_value(name, value, " or ".join(filter(None, allowed))))
    return problems


def find_repeats(data: MultiDict[str, str], labels: Mapping[str, str], repeatable: str = "") -> list[params.FieldError]:
    """Return a problem for each field that is given more than once, except `repeatable`."""
    problems = []
    for name, values in data.lists():
        if len(values) > 1 and name != repeatable:
            rule = f"must be given once, not {len(values)} times"
            label = labels.get(name, "")
            problems.append(params.invalid_value(params.truncate(name), ", ".join(values), "one value", label, rule))
    return problems
