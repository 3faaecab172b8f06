"""What the pages with lists have in common: filters that stand in the url, and the way to older and newer pages.

Owns the form of such urls and what is said beside a field. What a filter means and whether it is a good one is the
API's. Pure. Invariant: a page is named by its url alone, so whoever is given one sees the same stretch of the list; and
the way back leads to the very pages that one came by, whatever came in meanwhile.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlencode

from starlette.datastructures import QueryParams

from relay.console.calls import ApiRefused
from relay.web.problems import ErrorCode

MOST_BACK = 20
"""How many pages the way back has, beside the newest; an url has to stay one."""

_MOST_CHARACTERS = 300
FROM = "from"
"""The parameter of the pages that one came by: the only one that comes more than once."""


_TIME = re.compile(r"(\d{4}-\d\d-\d\d)(?:[Tt ](\d\d:\d\d)(?::(\d\d(?:\.\d+)?))?)?", re.ASCII)


def moment(text: str) -> str:
    """A time as people write it, in the API's form: without an offset it is UTC, without a time the day's beginning.

    What is neither stays as it is: the API says what is wrong with it.
    """
    found = _TIME.fullmatch(text)
    if found is None:
        return text
    day, minute, second = found.groups()
    return f"{day}T{minute or '00:00'}:{second or '00'}Z"


@dataclass(frozen=True, slots=True)
class Asked:
    """What a list is asked for: the fields of its filter as they were typed, and the pages that one came by.

    `trail` are cursors; the last one is where this page begins, without any it is the newest.
    """

    path: str
    fields: Mapping[str, str]
    trail: tuple[str, ...] = ()
    moments: frozenset[str] = frozenset()

    @classmethod
    def read(cls, path: str, query: QueryParams, names: Iterable[str], *, moments: Iterable[str] = ()) -> Asked:
        """Out of an url's query. What is overlong is cut, which no filter is good with anyway."""
        fields = {name: (query.get(name) or "").strip()[:_MOST_CHARACTERS] for name in names}
        trail = tuple(each[:_MOST_CHARACTERS] for each in query.getlist(FROM) if each)
        return cls(path, fields, trail[-MOST_BACK:], frozenset(moments))

    @property
    def given(self) -> dict[str, str]:
        """The fields that are filled in."""
        return {name: text for name, text in self.fields.items() if text}

    @property
    def filter(self) -> dict[str, str]:
        """The fields in the API's form, those that are filled in."""
        return {name: moment(text) if name in self.moments else text for name, text in self.given.items()}

    @property
    def query(self) -> dict[str, str | None]:
        """What the API's list is asked with."""
        return {**self.filter, "cursor": self.trail[-1] if self.trail else None}

    def url(self, trail: Sequence[str] = (), *, path: str | None = None, **change: str) -> str:
        """A page of this list, or of another path with this filter."""
        fields = [(name, text) for name, text in {**self.given, **change}.items() if text]
        query = urlencode([*fields, *((FROM, each) for each in trail[-MOST_BACK:])])
        return f"{path or self.path}?{query}" if query else path or self.path

    def ways(self, next_cursor: str | None) -> Ways:
        """Where to from this page."""
        return Ways(
            newest=self.url() if len(self.trail) > 1 else None,
            newer=self.url(self.trail[:-1]) if self.trail else None,
            older=None if next_cursor is None else self.url((*self.trail, next_cursor)),
        )


@dataclass(frozen=True, slots=True)
class Ways:
    """The urls of a page's neighbours, None where there are none."""

    newest: str | None = None
    newer: str | None = None
    older: str | None = None


def wrong_fields(refused: ApiRefused, names: Iterable[str]) -> dict[str, str]:
    """What the API says of the fields of a filter, by the field; what is about none of them stands under no name.

    Raises it again where it is about something else than the filter.
    """
    if refused.code is ErrorCode.BAD_CURSOR:
        return {"": "This page is not of this list and filter. Begin with the newest."}
    if refused.code is not ErrorCode.BAD_FILTER:
        raise refused
    # "name: sentence; name: sentence"; no name is followed by a colon in a sentence
    begins = re.compile(rf"(?:^|; )({'|'.join(map(re.escape, names))}): ")
    parts = begins.split(refused.detail)
    wrong = dict(zip(parts[1::2], parts[2::2], strict=True))
    return {**({"": parts[0]} if parts[0] else {}), **wrong}
