"""Route events to endpoints by event type.

The result depends only on the tenant, the event type and the rule set. It lists each endpoint once, in rule order.

A pattern is an exact type, a prefix such as `invoice.*` that matches one or more further segments, or `*`. A type with
n segments matches at most n + 1 patterns, so routing takes that many lookups however many rules there are.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import chain
from uuid import UUID

ALL = "*"
MAX_EVENT_TYPE_LENGTH = 128

_TYPE = re.compile(r"[A-Za-z0-9_/-]+(?:\.[A-Za-z0-9_/-]+)*")
_WILDCARD_SUFFIX = ".*"


class InvalidEventType(ValueError):
    """The event type is invalid. The message describes the expected format."""


class InvalidPattern(ValueError):
    """The event type pattern is invalid. The message describes the expected format."""


def check_event_type(text: str) -> str:
    """Return the event type unchanged, or raise `InvalidEventType`. Types are case-sensitive."""
    if len(text) > MAX_EVENT_TYPE_LENGTH or not _TYPE.fullmatch(text):
        raise InvalidEventType(
            f"an event type must be 1 to {MAX_EVENT_TYPE_LENGTH} characters from A-Z a-z 0-9 _ - /, in segments "
            "separated by single dots"
        )
    return text


def check_pattern(text: str) -> str:
    """Return the pattern unchanged, or raise `InvalidPattern`."""
    stem = text.removesuffix(_WILDCARD_SUFFIX)
    if text != ALL and (len(stem) > MAX_EVENT_TYPE_LENGTH or not _TYPE.fullmatch(stem)):
        raise InvalidPattern("a pattern must be an event type, a prefix followed by .*, or * for all types")
    return text


@dataclass(frozen=True, slots=True)
class Rule:
    """A routing rule, which subscribes an endpoint to its tenant's events whose type matches any of `patterns`."""

    endpoint_id: UUID
    consumer: str
    tenant: str
    patterns: tuple[str, ...]


class RuleSet:
    """An immutable, versioned set of routing rules.

    If an endpoint has several rules, their patterns are merged into its first rule.
    """

    __slots__ = ("_tenants", "version")

    def __init__(self, version: int, rules: Iterable[Rule]) -> None:
        self.version = version
        by_tenant: dict[str, list[Rule]] = {}
        for rule in rules:
            by_tenant.setdefault(rule.tenant, []).append(rule)
        self._tenants = {tenant: _TenantRules(tuple(tenant_rules)) for tenant, tenant_rules in by_tenant.items()}

    @property
    def rules(self) -> tuple[Rule, ...]:
        return tuple(chain.from_iterable(tenant_rules.rules for tenant_rules in self._tenants.values()))

    def for_tenant(self, tenant: str) -> tuple[Rule, ...]:
        return self._tenants.get(tenant, _NO_RULES).rules

    def route(self, tenant: str, event_type: str) -> tuple[Rule, ...]:
        """Return one matching rule per endpoint, or an empty tuple if the event has no route."""
        tenant_rules = self._tenants.get(tenant, _NO_RULES)
        by_pattern = tenant_rules.positions
        found = [by_pattern[pattern] for pattern in matching_patterns(event_type) if pattern in by_pattern]
        # A single list is already sorted and has no duplicates.
        positions = found[0] if len(found) == 1 else sorted(set(chain.from_iterable(found)))
        return tuple([tenant_rules.rules[position] for position in positions])

    def patterns(self, tenant: str) -> Iterable[str]:
        return self._tenants.get(tenant, _NO_RULES).positions.keys()

    def with_changes(self, version: int, rules: Iterable[Rule], removed: Iterable[tuple[str, UUID]] = ()) -> RuleSet:
        """Return a copy of the rule set with changes applied.

        Each rule in `rules` replaces its endpoint's existing rule, or is appended if there is none. `removed` lists the
        (tenant, endpoint ID) pairs whose rules are deleted.
        """
        changes: dict[str, dict[UUID, Rule | None]] = {}
        for tenant, endpoint in removed:
            changes.setdefault(tenant, {})[endpoint] = None
        for rule in rules:
            changes.setdefault(rule.tenant, {})[rule.endpoint_id] = rule
        rule_set = RuleSet(version, ())
        # Only the affected tenants are rebuilt. Copying the table for the others takes about 2 ms per 100,000 tenants.
        rule_set._tenants = dict(self._tenants)  # The new instance is not shared yet.
        for tenant, tenant_rules in changes.items():
            rule_set._tenants.pop(tenant, None)
            if remaining := tuple(_apply_changes(self.for_tenant(tenant), tenant_rules)):
                rule_set._tenants[tenant] = _TenantRules(remaining)
        return rule_set


class _TenantRules:
    """One tenant's rules, with an index that is built on first use.

    The index maps each pattern to positions in `rules`. An endpoint with several rules is represented by the position
    of its first rule.
    """

    __slots__ = ("_positions", "rules")

    def __init__(self, rules: tuple[Rule, ...]) -> None:
        self.rules = rules
        self._positions: dict[str, tuple[int, ...]] | None = None

    @property
    def positions(self) -> dict[str, tuple[int, ...]]:
        if self._positions is None:
            self._positions = _index(self.rules)
        return self._positions


def matching_patterns(event_type: str) -> Iterator[str]:
    """Yield every pattern that matches the event type, most specific first."""
    yield event_type
    end = event_type.rfind(".")
    while end > 0:
        yield event_type[:end] + _WILDCARD_SUFFIX
        end = event_type.rfind(".", 0, end)
    yield ALL


def _apply_changes(rules: Iterable[Rule], changes: Mapping[UUID, Rule | None]) -> Iterator[Rule]:
    remaining = dict(changes)
    for rule in rules:
        current = remaining.pop(rule.endpoint_id, None) if rule.endpoint_id in changes else rule
        if current is not None:
            yield current
    yield from (rule for rule in remaining.values() if rule is not None)


def _index(rules: Iterable[Rule]) -> dict[str, tuple[int, ...]]:
    first_position: dict[UUID, int] = {}
    by_pattern: dict[str, set[int]] = {}
    for position, rule in enumerate(rules):
        first = first_position.setdefault(rule.endpoint_id, position)
        for pattern in rule.patterns:
            by_pattern.setdefault(pattern, set()).add(first)
    return {pattern: tuple(sorted(positions)) for pattern, positions in by_pattern.items()}


_NO_RULES = _TenantRules(())
