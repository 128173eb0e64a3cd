"""Every setting of the application, with its default and its environment variable.

Values passed to `create_app()`, which is where command-line options go, override environment variables. Code reads
a setting from Flask's config, as in `current_app.config["DATABASE"]`.
"""

import difflib
import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Setting:
    """A default value, and optionally an environment variable with the function that parses it."""

    default: Any
    env: str | None = None
    parse: Callable[[str], Any] = str


def parse_count(text: str) -> int:
    """Parse a non-negative integer, or raise ValueError."""
    if not (text.isascii() and text.isdigit()):
        raise ValueError(f'must be an integer of 0 or more, not "{text}"')
    return int(text)


def parse_positive(text: str) -> int:
    """Parse a positive integer, or raise ValueError."""
    if not (text.isascii() and text.isdigit() and int(text) > 0):
        raise ValueError(f'must be an integer of 1 or more, not "{text}"')
    return int(text)


def parse_log_format(text: str) -> str:
    """Return "text" or "json", or raise ValueError."""
    if text not in ("text", "json"):
        raise ValueError(f'must be text or json, not "{text}"')
    return text


SETTINGS = {
    # Where progress and classes are stored: a SQLite path or a postgresql:// URL. None means a file in ~/.queue-lab.
    "DATABASE": Setting(None, "QUEUE_LAB_DATABASE"),
    # "text", or "json" for one JSON object per line.
    "LOG_FORMAT": Setting("text", "QUEUE_LAB_LOG_FORMAT", parse_log_format),
    # The bearer token that Prometheus must send to /metrics. Without it, metrics are off.
    "METRICS_TOKEN": Setting("", "QUEUE_LAB_METRICS_TOKEN"),
    # After SIGTERM, Gunicorn keeps serving for this many seconds while /readyz fails, so a load balancer can react.
    "SHUTDOWN_DELAY_S": Setting(0, "QUEUE_LAB_SHUTDOWN_DELAY_S", parse_count),
    # The URL path to serve the site under, such as "/queue-lab".
    "PREFIX": Setting("", "QUEUE_LAB_PREFIX"),
    # Class mode: a browser on the server's own machine can sign in with a one-time link instead of the instructor key.
    "CLASS": Setting(False),
    # On a shared server, the key that instructors enter to start a class. Without it, only class mode can teach.
    "INSTRUCTOR_KEY": Setting("", "QUEUE_LAB_INSTRUCTOR_KEY"),
    # The path of the instructor's lesson plan.
    "PLAN": Setting(None, "QUEUE_LAB_PLAN"),
    # How many reverse proxies are in front of the server. With 0, X-Forwarded-For and X-Forwarded-Proto are ignored.
    "TRUSTED_PROXIES": Setting(0, "QUEUE_LAB_TRUSTED_PROXIES", parse_count),
    # The CPU seconds that one simulation may use.
    "SIMULATION_CPU_S": Setting(10, "QUEUE_LAB_SIMULATION_CPU_S", parse_positive),
    # When one IP address has this many playback streams open, its new ones send their events without pauses.
    "MAX_STREAMS": Setting(2_500, "QUEUE_LAB_MAX_STREAMS", parse_count),
}


def load_config(overrides: Mapping[str, Any] | None = None) -> dict[str, Any]:
    """Return all settings, taken from `overrides`, the environment and the defaults, in that order.

    An override of None counts as not given. Raises ValueError if an environment variable is invalid.
    """
    config = {name: value for name, value in (overrides or {}).items() if value is not None}
    for name, setting in SETTINGS.items():
        if name not in config:
            config[name] = _read_environment(setting)
    return config


def find_misspelled_variables() -> dict[str, str]:
    """Return the environment variables that only resemble a setting, each with the name that was probably meant."""
    known = [setting.env for setting in SETTINGS.values() if setting.env]
    unknown = [name for name in os.environ if name.startswith("QUEUE_LAB_") and name not in known]
    misspelled = {}
    for name in unknown:
        if matches := difflib.get_close_matches(name, known, n=1, cutoff=0.85):
            misspelled[name] = matches[0]
    return misspelled


def _read_environment(setting: Setting) -> Any:
    if not setting.env or not (text := os.environ.get(setting.env)):
        return setting.default
    try:
        return setting.parse(text)
    except ValueError as error:
        raise ValueError(f"{setting.env} {error}") from None
