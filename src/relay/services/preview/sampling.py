"""Choose the recent events on which a preview, a filter test or a script test runs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from uuid import UUID

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.events.routing import ALL, Rule, RuleSet
from relay.domain.filters.pattern import check_filter
from relay.domain.preview import interleave
from relay.services.context import Context
from relay.store.journal.matching import StoredEvents

MAX_SCANNED = 10_000
"""Number of the newest events that are searched for a rule's types."""

FIRST_SCANNED = 1_000
"""A preview searches only this many, if the index of types can find the older ones."""

MAX_TYPES = 100
"""Number of a rule's types that are also looked up among older events."""

MAX_PROBES = 2_000
"""Number of index lookups in one search for types or for customers."""

EVENTS_OF_EACH_TYPE = 20

MISSING_TYPES = f"The sample may lack types that are not among the newest {MAX_SCANNED:,} events."


def rule_of(tenant: str, endpoint_id: UUID, config: EndpointConfig) -> Rule:
    own_filter = check_filter(config.filter) if config.filter else None
    channels = frozenset(config.channels) or None
    return Rule(endpoint_id, config.name, tenant, tuple(config.event_types), own_filter, channels, config.source)


class Sampler:
    """One request's searches in the caller's tenant. `may_miss_types` is set if a search for older types was cut."""

    def __init__(self, ctx: Context, window: int = MAX_SCANNED) -> None:
        self.may_miss_types = False
        self._window = window
        self._tenant = ctx.tenant
        self._samples = ctx.deps.store(StoredEvents).samples
        self._recent: dict[UUID, str] | None = None
        self._stored_types: list[str] | None = None

    async def newest(self, rule: Rule, limit: int) -> Sequence[UUID]:
        """Return the newest receipts that have one of the rule's types."""
        return list(await self._subscribed(rule, limit))[:limit]

    async def for_change(self, rules: Sequence[Rule], limit: int) -> list[UUID]:
        """Return receipts for an endpoint's old and new rules, in an order in which any start is a fair sample."""
        subscriptions = {(rule.patterns, rule.source): rule for rule in rules}
        found = [await self._subscribed(rule, limit) for rule in subscriptions.values()]
        groups: list[Sequence[UUID]] = []
        for own, other in zip(found, reversed(found), strict=True):
            affected = {receipt: each for receipt, each in own.items() if receipt not in other}
            groups += [list(own), _of_each_type(own), list(affected), _of_each_type(affected)]
        if rules[0].reads_event or self.may_miss_types:  # Other traffic may hide the endpoint's own events.
            groups.append(await self._samples.of_endpoint(rules[0].endpoint_id, limit))
        return interleave(group[: limit + 1] for group in groups)

    async def _scan(self) -> Mapping[UUID, str]:
        if self.may_miss_types and self._window < MAX_SCANNED:
            self._window, self._recent = MAX_SCANNED, None
        if self._recent is None:
            self._recent = await self._samples.of_tenant(self._tenant, self._window)
        self.may_miss_types &= len(self._recent) == self._window
        return self._recent

    async def _subscribed(self, rule: Rule, limit: int) -> dict[UUID, str]:
        """Return event types by receipt, newest first. Those of the rule's source come before all others."""
        found = await self._scan()
        if len(found) == self._window:
            older = await self._older(rule, set(found.values()), limit)
            found = {**await self._scan(), **older}
        if rule.source is not None:
            own = await self._samples.of_source(self._tenant, rule.source, self._window)
            if len(own) < self._window < MAX_SCANNED:  # Other tenants' sources can have the same name.
                own = await self._samples.of_source(self._tenant, rule.source, MAX_SCANNED)
            found = {**own, **found}
        types = _matching(rule, found.values())
        return {receipt: each for receipt, each in found.items() if each in types}

    async def _older(self, rule: Rule, recent_types: set[str], limit: int) -> dict[UUID, str]:
        """Look up the rule's types one by one, because busy types can fill the newest events."""
        types = {each for each in rule.patterns if ALL not in each}
        if any(ALL in each for each in rule.patterns):
            if self._stored_types is None:
                self._stored_types, is_complete = await self._samples.types(self._tenant, MAX_PROBES)
                self.may_miss_types |= not is_complete
            types |= _matching(rule, {*self._stored_types, *recent_types})
        self.may_miss_types |= len(types - recent_types) > MAX_TYPES
        chosen = sorted(types, key=lambda each: (each in recent_types, each))[:MAX_TYPES]
        share = max(1 + 2 * limit // max(len(chosen), 2), EVENTS_OF_EACH_TYPE)
        found = await self._samples.of_types([(self._tenant, each) for each in chosen], share)
        return dict(sorted(((receipt, each) for (_, each), group in found.items() for receipt in group), reverse=True))


def _matching(rule: Rule, types: Iterable[str]) -> set[str]:
    rules = RuleSet(0, [rule])
    return {each for each in set(types) if rules.route(rule.tenant, each)}


def _of_each_type(events: Mapping[UUID, str]) -> list[UUID]:
    by_type: dict[str, list[UUID]] = {}
    for receipt, event_type in events.items():
        by_type.setdefault(event_type, []).append(receipt)
    return interleave(group[:EVENTS_OF_EACH_TYPE] for group in by_type.values())
