"""The three signals as a person reads them: their names, values, normal ranges, marks and verdicts.

Owns the words that the console's overview and `relay top` share. Pure: made of the JSON of `GET /v1/signals`.
Invariant: no verdict is made here; each is the API's.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from relay.web.story.durations import span

Json = Mapping[str, Any]

COMMIT, OLDEST, NO_ROUTE = "Commit latency", "Oldest open receipt", "no route"

VERDICTS = {"normal": "ok", "warn": "warning", "page": "page", "unknown": "no events"}

NOT_KNOWN_YET = "not known yet"
"""Of what is normal, before there are enough days."""


def whole(number: float) -> str:
    """A count, with its thousands apart."""
    return f"{number:,.0f}".replace(",", "\N{NARROW NO-BREAK SPACE}")


def seconds(value: float) -> str:
    """A time as it is shown: in its unit, and whole where nobody cares for more."""
    if value == 0 or 1.0 <= value < 120.0:
        return f"{value:.0f} s"
    return span(value * 1000).replace(".0 ", " ")


def letters(value: float) -> str:
    """A number of dead letters."""
    return whole(value) if value == int(value) else f"{value:.1f}"


def normal_range(normal: Json, words: Callable[[float], str]) -> str:
    """Between which values a signal usually lies."""
    low, high = words(normal["low"]), words(normal["high"])
    if low == high:
        return low
    return f"up to {high}" if normal["low"] == 0 else f"{low} to {high}"


def inflow_marks(row: Json, marks: Json) -> Json:
    """Any event that no endpoint wanted pages, and any address that was refused warns."""
    if row["consumer"] is None:
        return {"warn": None, "page": 1.0}
    return {**marks, "warn": 1.0} if "refused" in row["reasons"] else marks
