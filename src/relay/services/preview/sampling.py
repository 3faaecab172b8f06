"""Choose the recent events on which a preview, a filter test or a script test runs.

An endpoint's `Rule` is its event types, source, channels and filter.

The search starts with a window of the tenant's newest events. Busy types can fill that window, so if it is full, the
rule's types are also looked up one by one. A preview's sample takes turns among types, so that it includes rare ones.
"""

from collections.abc import Iterable, Sequence
from uuid import UUID

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.events.routing import ALL, Rule, RuleSet
from relay.domain.filters.pattern import stored_filter
from relay.domain.preview import interleave
from relay.services.context import Context
from relay.store.journal.matching import StoredEvents

MAX_SCANNED = 10_000
"""Number of the newest events that are searched for a rule's types."""

FIRST_SCANNED = 1_000
"""A preview's first window. It widens to `MAX_SCANNED` if the search for older types hits a limit."""

MAX_TYPES = 100
"""Number of a rule's types that are also looked up among older events."""

MAX_PROBES = 2_000
"""Number of index lookups in one search for types or for customers."""

EVENTS_OF_EACH_TYPE = 20

TypeByReceipt = dict[UUID, str]

MISSING_TYPES = f"The sample may lack types that are not among the newest {MAX_SCANNED:,} events."


def rule_of(tenant: str, endpoint_id: UUID, config: EndpointConfig) -> Rule:
    own_filter = stored_filter(config.filter) if config.filter else None
    channels = frozenset(config.channels) or None
    patterns, vendors = tuple(config.event_types), config.wildcard_sources
    return Rule(
        endpoint_id, config.name, tenant, patterns, own_filter, channels, config.source, wildcard_sources=vendors
    )


class Sampler:
    """One request's searches in the caller's tenant.

    `window` is the number of newest events to search. `may_miss_types` is set if a search for older types hit its
    limit.
    """

    def __init__(self, ctx: Context, window: int = MAX_SCANNED) -> None:
        self.may_miss_types = False
        self._window = window
        self._tenant = ctx.tenant
        self._samples = ctx.deps.store(StoredEvents).samples
        self._recent: TypeByReceipt | None = None
        self._stored_types: list[str] | None = None

    async def newest(self, rule: Rule, limit: int) -> Sequence[UUID]:
        """Return the newest receipts that have one of the rule's types."""
        return list(await self._subscribed(rule, limit))[:limit]

    async def for_change(self, rules: Sequence[Rule], limit: int) -> list[UUID]:
        """Return receipts for an endpoint's old and new rules, ordered so that any prefix is a fair sample.

        `rules` has the old rule and then the new one, or a single rule if the endpoint is created or deleted.
        """
        old_rule, new_rule = rules[0], rules[-1]
        old_events = await self._subscribed(old_rule, limit)
        if (old_rule.patterns, old_rule.source) == (new_rule.patterns, new_rule.source):
            groups = _sample_groups(old_events)
        else:
            new_events = await self._subscribed(new_rule, limit)
            only_old = _without(old_events, new_events)
            only_new = _without(new_events, old_events)
            groups = []
            for events in (old_events, only_old, new_events, only_new):
                groups += _sample_groups(events)
        # Add events that were routed to the endpoint. If its rule checks more than the type, events that it rejects
        # could otherwise fill the sample.
        if old_rule.reads_event or self.may_miss_types:
            groups.append(await self._samples.of_endpoint(old_rule.endpoint_id, limit))
        # One more than the limit lets the caller notice that the sample is truncated.
        return interleave(group[: limit + 1] for group in groups)

    async def _scan_window(self) -> TypeByReceipt:
        """Return the tenant's newest events. Widen the window first if a search for older types hit its limit."""
        if self.may_miss_types and self._window < MAX_SCANNED:
            self._window, self._recent = MAX_SCANNED, None
        if self._recent is None:
            self._recent = await self._samples.of_tenant(self._tenant, self._window)
        if len(self._recent) != self._window:  # The window holds all of the tenant's events.
            self.may_miss_types = False
        return self._recent

    async def _subscribed(self, rule: Rule, limit: int) -> TypeByReceipt:
        """Return the events of the rule's types, newest first. Those of the rule's source come before all others."""
        events = await self._scan_window()
        if len(events) == self._window:
            older = await self._look_up_types(rule, set(events.values()), limit)
            recent = await self._scan_window()  # This widens the window if the lookup hit a limit.
            events = recent | older
        if rule.source is not None:
            source_events = await self._of_source(rule.source)
            events = source_events | events
        types = _matching_types(rule, events.values())
        return {receipt: event_type for receipt, event_type in events.items() if event_type in types}

    async def _of_source(self, source: str) -> TypeByReceipt:
        events = await self._samples.of_source(self._tenant, source, self._window)
        # Other tenants' sources can have the same name, so a short result may be incomplete. Search further back.
        if len(events) < self._window and self._window < MAX_SCANNED:
            events = await self._samples.of_source(self._tenant, source, MAX_SCANNED)
        return events

    async def _look_up_types(self, rule: Rule, recent_types: set[str], limit: int) -> TypeByReceipt:
        """Return some events of each of the rule's types, newest first, even if they are older than the window."""
        types = await self._types_of(rule, recent_types)
        older_types = types - recent_types
        if len(older_types) > MAX_TYPES:
            self.may_miss_types = True
        by_priority = sorted(older_types) + sorted(types & recent_types)
        chosen = by_priority[:MAX_TYPES]
        # Divide twice the limit among the types. Dividing by at least 2 keeps a single type's share near the limit.
        share = 1 + 2 * limit // max(len(chosen), 2)
        keys = [(self._tenant, event_type) for event_type in chosen]
        receipts_by_key = await self._samples.of_types(keys, max(share, EVENTS_OF_EACH_TYPE))
        events: TypeByReceipt = {}
        for (_, event_type), receipts in receipts_by_key.items():
            events.update(dict.fromkeys(receipts, event_type))
        return dict(sorted(events.items(), reverse=True))  # Receipt IDs sort by time.

    async def _types_of(self, rule: Rule, recent_types: set[str]) -> set[str]:
        """Return the types that the rule names, and the stored types that its wildcards match."""
        named = {pattern for pattern in rule.patterns if ALL not in pattern}
        has_wildcard = any(ALL in pattern for pattern in rule.patterns)
        if not has_wildcard:
            return named
        if self._stored_types is None:
            self._stored_types, is_complete = await self._samples.types(self._tenant, MAX_PROBES)
            if not is_complete:
                self.may_miss_types = True
        return named | _matching_types(rule, {*self._stored_types, *recent_types})


def _matching_types(rule: Rule, types: Iterable[str]) -> set[str]:
    rules = RuleSet(version=0, rules=[rule])
    return {event_type for event_type in set(types) if rules.route(rule.tenant, event_type)}


def _without(events: TypeByReceipt, others: TypeByReceipt) -> TypeByReceipt:
    return {receipt: event_type for receipt, event_type in events.items() if receipt not in others}


def _sample_groups(events: TypeByReceipt) -> list[Sequence[UUID]]:
    """Return two lists of receipts to draw from: all in their order, and a few of each type in turn."""
    by_type: dict[str, list[UUID]] = {}
    for receipt, event_type in events.items():
        by_type.setdefault(event_type, []).append(receipt)
    of_each_type = interleave(receipts[:EVENTS_OF_EACH_TYPE] for receipts in by_type.values())
    return [list(events), of_each_type]
