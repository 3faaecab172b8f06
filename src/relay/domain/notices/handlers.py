"""Tell a vendor's events that lost their handler from those that nobody asked for.

Both reach no endpoint, and leave no dead letter. A type is lost if no endpoint subscribes to it, although one was meant
to: the source has no working handler left, the type's handler was deleted, or a subscription misspells it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import lru_cache

from relay.domain.endpoints.flow import HEARTBEAT_PREFIX, Producer, Subscriber
from relay.domain.events.routing import ALL, matching_patterns
from relay.domain.filters.satisfiability import Solver
from relay.domain.filters.warnings import MAX_STEPS

MAX_TYPOS = 2
REPLACEMENT_TIME = timedelta(hours=1)
"""A handler that was created up to this long before another was deleted, or later, replaces it."""

# `opened` and `reopened` are different types, however alike they look.
_OPPOSITE = re.compile(r"(?<![a-z])(?:un|re|de)")


@dataclass(frozen=True, slots=True)
class SeenType:
    """The time of a type's latest event. None has reached an endpoint since `missed_since`, if that is set."""

    at: datetime
    missed_since: datetime | None = None
    was_routed: bool = False


@dataclass(frozen=True, slots=True)
class Handler:
    """An endpoint that has this source or none. Its state is left out, because a pause loses no handler."""

    settings: Subscriber
    created_at: datetime
    removed_at: datetime | None = None


@dataclass(frozen=True, slots=True)
class Routing:
    """A vendor source's latest event types, and its present and deleted handlers."""

    source: str
    type_prefix: str
    types: dict[str, SeenType]
    handlers: tuple[Handler, ...]


def lost_types(routing: Routing | None) -> dict[str, SeenType]:
    """Return the types that lost their handler, with the latest first."""
    if routing is None or routing.type_prefix == HEARTBEAT_PREFIX:
        return {}
    producer, solver = Producer(routing.source, routing.type_prefix), Solver(MAX_STEPS)
    present = [handler for handler in routing.handlers if handler.removed_at is None]
    working = [handler for handler in present if handler.settings.receives(producer, solver)]
    subscribed = {pattern for handler in working for pattern in handler.settings.event_types}
    matching = {pattern for name in routing.types for pattern in matching_patterns(name)}
    wanted = set(_former_patterns(routing, working))
    guesses = set(_intended_patterns(routing, present, matching, has_handler=bool(working)))

    had_handler = any(seen.was_routed for seen in routing.types.values())
    had_handler = had_handler or any(handler.settings.source for handler in routing.handlers)
    lost = {}
    for name, seen in sorted(routing.types.items(), key=lambda pair: pair[1].at, reverse=True):
        patterns = set(matching_patterns(name))
        if seen.missed_since is None or patterns & subscribed:
            continue
        is_cut_off = seen.was_routed and subscribed.isdisjoint(matching) if working else had_handler
        if is_cut_off or patterns & wanted or any(_misspells(guess, name) for guess in guesses):
            lost[name] = seen
    return lost


def _former_patterns(routing: Routing, working: Sequence[Handler]) -> Iterator[str]:
    """Yield the patterns of the handlers that no longer work. One that took everything shows no need for a type."""
    for handler in routing.handlers:
        if handler.removed_at is None:
            is_former = handler.settings.source is not None and handler not in working
        else:
            is_former = all(other.created_at < handler.removed_at - REPLACEMENT_TIME for other in working)
        if is_former:
            yield from set(handler.settings.event_types) - {ALL, f"{routing.type_prefix}.{ALL}"}


def _intended_patterns(
    routing: Routing, present: Sequence[Handler], matching: set[str], *, has_handler: bool
) -> Iterator[str]:
    """Yield what the subscriptions that match none of the source's types may have meant."""
    start = f"{routing.type_prefix}."
    for handler in present:
        patterns = handler.settings.event_types
        # Any other endpoint's `invoice.*` is for the tenant's own events.
        is_for_source = handler.settings.source or any(pattern.startswith(start) for pattern in patterns)
        for pattern in set(patterns) - matching:
            spellings = [pattern, start + pattern] if is_for_source or not has_handler else [pattern]
            for spelling in spellings:
                stem = spelling.removesuffix(f".{ALL}")
                yield from (stem, f"{stem}.{ALL}")


@lru_cache(maxsize=16_384)
def _misspells(guess: str, event_type: str) -> bool:
    guess = guess.lower()
    for pattern in matching_patterns(event_type.lower()):
        is_opposite = guess != pattern and _OPPOSITE.sub("", guess) == _OPPOSITE.sub("", pattern)
        if (ALL in guess) == (ALL in pattern) and not is_opposite and _is_near(guess, pattern, MAX_TYPOS):
            return True
    return False


def _is_near(first: str, second: str, edits: int) -> bool:
    """Return whether changing, adding or removing up to this many characters makes two texts equal."""
    if first == second or edits == 0:
        return first == second
    while first[:1] == second[:1]:
        first, second = first[1:], second[1:]
    rests = ((first[1:], second[1:]), (first[1:], second), (first, second[1:]))
    return any(_is_near(*rest, edits - 1) for rest in rests)
