"""Find the few rules among many that can accept an event, without trying each.

A "term" is a channel, or a value at a path in the payload. A rule's "requirement" is a set of terms, of which an event
must have at least one. The index lists each rule under its rarest requirement. It never omits a rule that accepts an
event, but it can return others, so the caller still applies each candidate.
"""

import json
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, Sequence
from functools import lru_cache
from itertools import chain
from typing import Any

from relay.domain.events.operational import OPERATIONAL_SOURCE
from relay.domain.events.routing import Rule
from relay.domain.filters.event import FilterInput
from relay.domain.filters.operators import as_number
from relay.domain.filters.payload import LazyArray, LazyObject, TooComplex
from relay.domain.filters.times import parse_time

Path = tuple[str, ...]
"""The field names that lead from the event to a value, such as `("data", "shop")`."""

Requirement = frozenset[tuple[Path, Hashable]]

_CHANNEL: Path = ()


class _Node:
    """The rules that are listed under the values at one path, and the longer paths."""

    __slots__ = ("by_value", "children")

    def __init__(self) -> None:
        self.by_value: dict[Hashable, list[int]] = defaultdict(list)
        self.children: dict[str, _Node] = defaultdict(_Node)


class RuleIndex:
    """The positions of some rules, by the terms that they require."""

    def __init__(self, rules: Sequence[Rule]) -> None:
        self._unlisted: list[int] = []
        self._by_payload: list[int] = []
        self._root = _Node()  # Its own values are the channels.
        choices = [_requirements_of(rule) for rule in rules]
        uses = Counter(term for requirement in chain.from_iterable(choices) for term in requirement)
        for position, requirements in enumerate(choices):
            if requirements:
                self._add(position, min(requirements, key=lambda terms: sum(map(uses.__getitem__, terms))))
            else:
                self._unlisted.append(position)

    def _add(self, position: int, requirement: Requirement) -> None:
        for path, value in requirement:
            node = self._root
            for name in path:
                node = node.children[name]
            node.by_value[value].append(position)
        if any(path != _CHANNEL for path, _ in requirement):
            self._by_payload.append(position)

    def candidates(self, event: FilterInput, *, reads_payload: bool = True) -> list[int]:
        """Return the positions of the rules that may accept the event, in order."""
        assert event.source != OPERATIONAL_SOURCE, "Relay's own events ignore channels and filters"
        found = set(self._unlisted)
        for channel in event.channels:
            found.update(self._root.by_value.get(channel, ()))
        if self._by_payload:
            matching = self._search_payload(event) if reads_payload else None
            found.update(self._by_payload if matching is None else matching)
        return sorted(found)

    def _search_payload(self, event: FilterInput) -> set[int] | None:
        """Visit each value of the payload at most once. Return None if the payload is too large or deep for that."""
        try:
            pending: list[tuple[_Node, Any]] = [(self._root.children["data"], event.data())]
        except TooComplex:
            return None
        terms: set[tuple[_Node, Hashable]] = set()
        while pending:
            node, value = pending.pop()
            if isinstance(value, dict):
                pending += [(node.children[name], value[name]) for name in node.children.keys() & value.keys()]
            elif isinstance(value, list):  # A pattern can match any element.
                pending += [(node, element) for element in value]
            elif isinstance(value, LazyObject | LazyArray):
                return None
            else:
                terms.add((node, _comparable(value)))
        return set(chain.from_iterable(node.by_value.get(value, ()) for node, value in terms))


def _comparable(value: object) -> Hashable:
    """Return a key that is the same for any two scalars that a filter finds equal, such as 200 and "200.00"."""
    number = as_number(value)
    if number is not None:
        return float(number)
    return parse_time(value) or value


def _requirements_of(rule: Rule) -> list[Requirement]:
    by_channel = [frozenset((_CHANNEL, channel) for channel in rule.channels)] if rule.channels else []
    return [*by_channel, *(_filter_requirements(rule.filter.text) if rule.filter else ())]


@lru_cache(maxsize=20_000)  # Any change of an endpoint rebuilds the indexes.
def _filter_requirements(text: str) -> tuple[Requirement, ...]:
    return tuple(_requirements(json.loads(text), ()))


def _requirements(pattern: object, path: Path) -> Iterator[Requirement]:
    """Yield what a pattern requires of the value at a path. The empty path stands for the event."""
    if isinstance(pattern, list):  # Every pattern in the list must match.
        for item in pattern:
            yield from _requirements(item, path)
    elif not isinstance(pattern, dict):
        yield _any_of([pattern], path)
    else:
        for name, member in pattern.items():
            yield from _member_requirements(name, member, path)


def _member_requirements(name: str, member: Any, path: Path) -> Iterator[Requirement]:  # noqa: ANN401 - any JSON value
    is_payload_field = not name.startswith("$") if path else name == "data"
    if is_payload_field:
        yield from _requirements(member, (*path, name))
    elif name == "$and":
        yield from _requirements(member, path)
    elif name == "$or":
        branches = [next(_requirements(branch, path), None) for branch in member]
        if None not in branches:
            yield frozenset(chain.from_iterable(filter(None, branches)))
    elif name == "$eq" and not isinstance(member, dict | list):
        yield _any_of([member], path)
    elif name == "$in" and isinstance(member, list):
        yield _any_of(member, path)


def _any_of(values: Sequence[object], path: Path) -> Requirement:
    return frozenset((path, _comparable(value)) for value in values)
