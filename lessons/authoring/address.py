"""The address of a run, such as "/redelivery/short-lease?lease=5s&step=crash". Only this module parses and builds one.

The path names a scenario. The query holds the run's settings, and the view fields that say how it is shown.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Self
from urllib.parse import parse_qsl, urlencode, urlsplit

PLAYBACK_FIELDS = ("step", "move", "to", "view", "play", "pace", "tab")
VIEW_FIELDS = (*PLAYBACK_FIELDS, "scene", "tried", "skip", "highlights", "was", "optional_crash")
"""The query fields that choose how a run is shown. All other fields are the run's settings."""


@dataclass(frozen=True)
class Address:
    """A URL on this site, taken apart. `str(address)` puts it together again. Nothing is checked against the lesson."""

    path: str
    fields: tuple[tuple[str, str], ...] = ()
    """The query's names and values, in order. Blank and repeated fields are kept, so that they can be reported."""
    fragment: str = ""

    @classmethod
    def parse(cls, url: str) -> Self:
        """Take a URL apart, and ignore its scheme and host. Raises ValueError if the host is malformed."""
        parts = urlsplit(url)
        return cls(parts.path, tuple(parse_qsl(parts.query, keep_blank_values=True)), parts.fragment)

    def __str__(self) -> str:
        url = self.path
        if self.fields:
            url += "?" + "&".join(_encode_field(name, value) for name, value in self.fields)
        return f"{url}#{self.fragment}" if self.fragment else url

    @property
    def slug(self) -> str:
        """The scenario's slug, such as "redelivery/short-lease"."""
        return self.path.strip("/")

    @property
    def chapter_slug(self) -> str:
        """The first part of the path, such as "redelivery"."""
        return self.slug.partition("/")[0]

    @property
    def query(self) -> dict[str, str]:
        """Every field, by name."""
        return dict(self.fields)

    @property
    def settings(self) -> dict[str, str]:
        """The fields that choose the run, without those that choose how it is shown."""
        return {name: value for name, value in self.fields if name not in VIEW_FIELDS}

    def with_fields(self, **changes: object) -> Self:
        """Return the address with these fields added or replaced."""
        query = self.query | {name: str(value) for name, value in changes.items()}
        return replace(self, fields=tuple(query.items()))

    def with_only(self, names: Collection[str]) -> Self:
        """Return the address without the fields that aren't in `names`."""
        return replace(self, fields=tuple(field for field in self.fields if field[0] in names))

    def with_fragment(self, fragment: str) -> Self:
        """Return the address of an element on the same page."""
        return replace(self, fragment=fragment)


def build_url(path: str, query: Mapping[str, object]) -> str:
    """Return the URL with this path and these fields."""
    return str(Address(path, tuple([(name, str(value)) for name, value in query.items()])))


@lru_cache(256)  # A stage has dozens of links, which share most of their fields.
def _encode_field(name: str, value: str) -> str:
    return urlencode({name: value}, safe=",")
