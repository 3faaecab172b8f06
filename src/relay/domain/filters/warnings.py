"""Warn about a valid filter that no event can match, or that compares the time of arrival with a malformed time.

The `Solver` decides whether any value of a given shape meets a set of conditions. `_EVENT` is the shape of an event.
Each `_fits_` function says whether a string field can contain `part`. `at_start` and `at_end` require the part to be at
that end of the string. With both, it is the whole string.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache, partial
from typing import Any

from relay.domain.events.routing import ALL, MAX_EVENT_TYPE_LENGTH, TYPE_SYNTAX
from relay.domain.filters.event import WorkLimitExceeded
from relay.domain.filters.satisfiability import AnyJson, Condition, Record, Solver, Text
from relay.domain.filters.times import parse_time

MAX_STEPS = 3000
"""Work limit per filter. A filter that is too intricate to check gets no warning."""

_TIME_FORM = "0000-00-00T00:00:00Z"
# Text that looks like a date, such as "20261130" or "30/11/2026".
_DATE = re.compile(r"\d{8}|\d+[-/.]\d+[-/.]\d+")


def _fits_type(part: str, at_start: bool, at_end: bool) -> bool:
    # A letter stands for the rest of the type on each open side.
    completed = f"{'' if at_start else 'a'}{part}{'' if at_end else 'a'}"
    return len(part) <= MAX_EVENT_TYPE_LENGTH and re.fullmatch(TYPE_SYNTAX, completed) is not None


def _fits_time(part: str, at_start: bool, at_end: bool) -> bool:
    form = re.sub("[0-9]", "0", part)
    # NUL marks the ends of the text, so that a substring test can anchor the part there.
    start_mark = "\0" if at_start else ""
    end_mark = "\0" if at_end else ""
    return f"{start_mark}{form}{end_mark}" in f"\0{_TIME_FORM}\0"


def _fits_name(part: str, at_start: bool, at_end: bool) -> bool:
    # A name can be any text, but not empty.
    return bool(part) or not (at_start and at_end)


def _fits_source(part: str, at_start: bool, at_end: bool) -> bool:
    # A source can contain an asterisk (`ALL`) only in the name of an API key, which follows a colon.
    has_misplaced_asterisk = at_start and ALL in part.partition(":")[0]
    return not has_misplaced_asterisk and _fits_name(part, at_start, at_end)


_EVENT = Record(
    {
        "data": AnyJson(),
        "id": Text(_fits_name),
        "type": Text(_fits_type),
        "time": Text(_fits_time),
        "metadata": Record({"source": Text(_fits_source)}),
    },
    aliases={"topic": "type"},
)

# Every event's time of arrival is in this range.
_ANY_TIME = Condition({"time": {"$gte": "1970", "$lt": "9999-13"}})

_ONE_STRING = 'is one string. Use {"$in": [...]} for a choice of values, and $startsWith or $endsWith instead of *.'
_HINTS = {
    "type": f"The event type {_ONE_STRING}",
    "topic": f"The event type {_ONE_STRING}",
    "id": f"The event ID {_ONE_STRING}",
    "time": 'The time is a string such as "2026-11-30T09:05:00Z". Compare it with $gte, $lt or $startsWith.',
    "metadata": f"The only metadata is source, which {_ONE_STRING}",
}
_CONFLICT = "All conditions in an object must hold at once. Use $or for alternatives."


def filter_warnings(pattern: Mapping[str, Any] | None, event_types: Sequence[str]) -> list[str]:
    """Return a warning if no event of the given types can match a valid filter, or if it has an unreadable time."""
    warning = _warning(json.dumps(pattern), tuple(event_types)) if pattern else None
    return [warning] if warning else []


def can_match_source(
    pattern: Mapping[str, Any] | None, event_types: Sequence[str], source: str, type_start: str, solver: Solver | None
) -> bool:
    """Return whether a filter might match a subscribed event of a source, whose types start with `type_start`.

    Calls that pass the same `solver` share its work limit.
    """
    if not pattern:
        return True
    sent = {"metadata": {"source": source}, "type": {"$startsWith": type_start}}
    subscribed = [] if ALL in event_types else [_subscription(event_types)]
    return _can_match(solver or Solver(MAX_STEPS), pattern, sent, *subscribed)


def named_types(pattern: object, *, in_type: bool = False) -> Iterator[str]:
    """Yield the types that a filter compares the event's type with. The operand of `$startsWith` gets a wildcard.

    `in_type` means that `pattern` is nested in the filter's `type` or `topic` field.
    """
    if in_type and isinstance(pattern, str):
        yield pattern
    elif isinstance(pattern, list):
        for item in pattern:
            yield from named_types(item, in_type=in_type)
    elif isinstance(pattern, dict):
        for name, member in pattern.items():
            is_choice = name in ("$in", "$nin") and isinstance(member, list)
            if is_choice or name in ("type", "topic", "$and", "$or", "$not", "$eq", "$neq"):
                yield from named_types(member, in_type=in_type or name in ("type", "topic"))
            elif name == "$startsWith":
                yield from (prefix + ALL for prefix in named_types(member, in_type=in_type))


def _can_match(solver: Solver, *patterns: object) -> bool:
    """Return whether one event could match all of the filters. Assume so if the solver reaches its work limit."""
    with suppress(WorkLimitExceeded):
        return solver.can_match([*map(Condition, patterns), _ANY_TIME], _EVENT)
    return True


@lru_cache(maxsize=1024)
def _warning(text: str, event_types: tuple[str, ...]) -> str | None:
    """Return a filter's first warning. The filter is passed as JSON text, because the cache needs a hashable key."""
    pattern = json.loads(text)
    can_match = partial(_can_match, Solver(MAX_STEPS))
    if not can_match(pattern):
        path = _impossible_field(pattern, (), can_match)
        subject = f"value of {'.'.join(path)}" if path else "event"
        hint = _HINTS.get(path[0], _CONFLICT) if path else _CONFLICT
        return f"The filter can never match: no {subject} meets its conditions. {hint}"
    if ALL not in event_types and not can_match(pattern, _subscription(event_types)):
        return "The filter can never match: it excludes all of the endpoint's event types. Change one or the other."
    for limit in _time_limits(pattern):
        if _DATE.match(limit) and not (parse_time(limit) or _fits_time(limit, at_start=True, at_end=False)):
            example = "2026-11-30T18:05:00+09:00"
            return f"{json.dumps(limit)} is not an ISO 8601 time, so it is compared as text. Use the form {example}."
    return None


def _time_limits(pattern: object, *, in_time: bool = False) -> Iterator[str]:
    """Yield the strings that bound the time of arrival."""
    if isinstance(pattern, list):
        for item in pattern:
            yield from _time_limits(item, in_time=in_time)
    elif isinstance(pattern, dict):
        for name, member in pattern.items():
            if name in ("time", "$and", "$or", "$not"):
                yield from _time_limits(member, in_time=in_time or name == "time")
            elif in_time and name in ("$gt", "$gte", "$lt", "$lte") and isinstance(member, str):
                yield member


def _impossible_field(pattern: object, path: tuple[str, ...], can_match: Callable[[object], bool]) -> tuple[str, ...]:
    """Return the path to the deepest field whose conditions cannot match even on their own."""
    if not isinstance(pattern, dict):
        return path
    for name, member in pattern.items():
        alone = {name: member}
        for parent in reversed(path):
            alone = {parent: alone}
        if not name.startswith("$") and not can_match(alone):
            return _impossible_field(member, (*path, name), can_match)
    return path


def _subscription(event_types: Sequence[str]) -> object:
    """Return a filter that matches the event types."""
    choices = [
        {"$in": [pattern for pattern in event_types if ALL not in pattern]},
        {"$startsWith": [pattern[:-1] for pattern in event_types if pattern.endswith(ALL)]},
        {"$endsWith": [pattern[1:] for pattern in event_types if pattern.startswith(ALL)]},
    ]
    return {"type": {"$or": choices}}
