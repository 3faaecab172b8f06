"""Cache the routing rules and the schema catalog.

If an append was based on outdated rules or schemas, the database rejects it and the cache is reloaded. Each snapshot is
immutable, so routes computed from it stay valid until it is replaced.
"""

import asyncio
from collections.abc import Sequence
from itertools import compress, count
from operator import attrgetter
from uuid import UUID

from msgspec import Struct

from relay.domain.auth.source_names import tenant_partition
from relay.domain.events.envelope import Envelope
from relay.domain.events.routing import Rule, RuleSet
from relay.domain.filters.event import FilterInput
from relay.domain.filters.index import RuleIndex
from relay.gateway.ingest.routes import responses
from relay.store.catalog.schemas import SchemaCatalog, SchemaStore
from relay.store.endpoints.config import EndpointStore
from relay.store.journal.append import Versions
from relay.store.journal.filtering import apply_rules
from relay.store.journal.payload_memory import LARGE_BYTES
from relay.store.journal.routing_rules import RoutingSnapshot

_MAX_CACHED_ROUTES = 10_000

_MAX_UNINDEXED = 16
_MAX_APPLIED_AT_ONCE = 64
"""More candidates than this wait for `narrowed_to`, which takes turns with other tasks."""

_ENDPOINT, _IS_CONDITIONAL = attrgetter("endpoint_id"), attrgetter("is_conditional")
_NONE_SKIPPING = frozenset[UUID]()  # Most routes share it, because even an empty set takes 200 bytes.


class EventRoute(Struct, frozen=True):
    """The endpoints that receive an event type. `targets` has each endpoint's JSON fragment for the 202 response.

    A rule is an endpoint's subscription. It is conditional if it has a filter or channels, which must be checked for
    each event. `rules` has each endpoint's rule until that is done, and is empty if none is conditional. `undecided`
    has the rules of those `endpoints` whose filters could not examine the payload.
    """

    endpoints: tuple[UUID, ...]
    targets: tuple[bytes, ...]
    rules: tuple[Rule, ...] = ()
    undecided: tuple[Rule, ...] = ()
    index: RuleIndex | None = None
    # These describe all of the type's subscribers, including any that have been ruled out.
    is_conditional: bool = False
    has_channels: bool = False
    skipping: frozenset[UUID] = _NONE_SKIPPING

    @classmethod
    def to(cls, rules: tuple[Rule, ...]) -> EventRoute:
        """Return the route to the endpoints of `rules`."""
        endpoints, targets = tuple(map(_ENDPOINT, rules)), tuple(map(responses.target, rules))
        skipping = frozenset(rule.endpoint_id for rule in rules if rule.skips) or _NONE_SKIPPING
        if not any(map(_IS_CONDITIONAL, rules)):
            return cls(endpoints, targets, skipping=skipping)
        index = RuleIndex(rules) if len(rules) > _MAX_UNINDEXED else None
        has_channels = any(rule.channels for rule in rules)
        return cls(
            endpoints, targets, rules, index=index, is_conditional=True, has_channels=has_channels, skipping=skipping
        )

    def looked_up(self, envelope: Envelope) -> EventRoute:
        """Return the route without the endpoints that the index rules out. Apply the others' rules if that is quick."""
        assert self.index is not None, "only a route with many rules has an index"
        event, is_small = _filter_input(envelope), len(envelope.payload) <= LARGE_BYTES
        candidates = self.index.candidates(event, reads_payload=is_small)
        if is_small and len(candidates) <= _MAX_APPLIED_AT_ONCE:
            accepting = [position for position in candidates if self.rules[position].accepts(event)]
            if not event.undecided:
                return self._with_only(accepting)
        return self._with_only(candidates, rules=tuple([self.rules[position] for position in candidates]))

    async def narrowed_to(self, envelope: Envelope) -> EventRoute:
        """Return the route without the endpoints that do not accept this event.

        Call this only if `rules` is not empty.
        """
        event = _filter_input(envelope)
        accepted = await apply_rules(self.rules, event)
        if all(accepted) and not event.undecided:
            return self
        rules = compress(self.rules, accepted) if event.undecided else ()
        undecided = tuple(rule for rule in rules if rule.filter and rule.filter.text in event.undecided)
        return self._with_only(list(compress(count(), accepted)), undecided=undecided)

    def _with_only(
        self, positions: Sequence[int], rules: tuple[Rule, ...] = (), undecided: tuple[Rule, ...] = ()
    ) -> EventRoute:
        endpoints = tuple([self.endpoints[position] for position in positions])
        targets = tuple([self.targets[position] for position in positions])
        return EventRoute(
            endpoints,
            targets,
            rules,
            undecided,
            is_conditional=True,
            has_channels=self.has_channels,
            skipping=self.skipping,
        )


def _filter_input(envelope: Envelope) -> FilterInput:
    return FilterInput(
        envelope.event_id,
        envelope.type,
        envelope.source,
        envelope.received_at,
        envelope.payload,
        channels=envelope.channels,
        content_type=envelope.content_type,
        forwarded=envelope.forwarded,
    )


class RoutingTable:
    """A snapshot of the routing rules, with a cache of computed routes."""

    def __init__(self, snapshot: RoutingSnapshot, catalog: SchemaCatalog) -> None:
        self.versions: Versions = snapshot.versions
        self.mark = snapshot.mark  # A UUID that identifies this version of the rules.
        self.catalog = catalog
        self._rules: RuleSet = snapshot.rules
        self._partitions = snapshot.partitions
        self._cache: dict[tuple[str, str, str, bool], EventRoute] = {}  # By the arguments of `route`.
        # Types with the same subscribers share a route, and so its index.
        self._by_endpoints: dict[tuple[UUID, ...], EventRoute] = {}
        # By tenant: the sources that its endpoints are limited to.
        self._linked_sources: dict[str, set[str | None]] = {}

    def partition(self, tenant: str) -> int:
        """Return the journal partition for the tenant's events."""
        stored = self._partitions.get(tenant)
        return tenant_partition(tenant) if stored is None else stored

    def route(self, tenant: str, event_type: str, source: str, is_from_vendor: bool = False) -> EventRoute:
        key = (tenant, event_type, source, is_from_vendor)
        cached = self._cache.get(key)
        if cached is None:
            if len(self._cache) >= _MAX_CACHED_ROUTES:
                # Clients can send any number of distinct types.
                self._cache.clear()
                self._by_endpoints.clear()
            subscribed = self._rules.route(tenant, event_type)
            # Omit the endpoints that are limited to another source. One whose filter also names its source stays, so
            # that the event counts as filtered out instead of having no route.
            rules = [rule for rule in subscribed if rule.admits(source) or rule.filters_source]
            if is_from_vendor:
                rules = [rule for rule in rules if rule.names_vendor(event_type, source)]
            endpoints = tuple(map(_ENDPOINT, rules))
            cached = self._by_endpoints.get(endpoints) or EventRoute.to(tuple(rules))
            self._cache[key] = self._by_endpoints[endpoints] = cached
        return cached

    def has_endpoint_for(self, tenant: str, source: str) -> bool:
        """Return whether any of the tenant's endpoints is limited to this source."""
        linked = self._linked_sources.get(tenant)
        if linked is None:
            if len(self._linked_sources) >= _MAX_CACHED_ROUTES:
                self._linked_sources.clear()
            linked = self._linked_sources[tenant] = {rule.source for rule in self._rules.for_tenant(tenant)}
        return source in linked

    def route_test(self, tenant: str, event_type: str, source: str) -> EventRoute:
        """Return the route of a source's test event. It goes only to the endpoints that are limited to that source."""
        return EventRoute.to(tuple(rule for rule in self._rules.route(tenant, event_type) if rule.source == source))

    def route_to(self, tenant: str, endpoint: UUID) -> EventRoute:
        """Return a route to one specific endpoint. It is empty if the endpoint does not exist."""
        rules = [rule for rule in self._rules.for_tenant(tenant) if rule.endpoint_id == endpoint]
        return EventRoute(tuple(rule.endpoint_id for rule in rules), tuple(map(responses.target, rules)))


class RouteCache:
    """The latest routing table that this process has loaded. `loaded` is None while it must be reloaded."""

    def __init__(self, endpoints: EndpointStore, schemas: SchemaStore) -> None:
        self._endpoints = endpoints
        self._schemas = schemas
        self._catalog: SchemaCatalog | None = None
        self._loading = asyncio.Lock()
        self._snapshot: RoutingSnapshot | None = None
        self.loaded: RoutingTable | None = None

    async def current(self) -> RoutingTable:
        """Return the routing table. Concurrent callers share one load. Raises `StoreUnavailable`."""
        if self.loaded is not None:
            return self.loaded
        async with self._loading:
            if self.loaded is None:
                snapshot = self._snapshot = await self._endpoints.snapshot(self._snapshot)
                # The schema catalog changes less often than the routing rules, so it is loaded separately. If the
                # catalog is newer than the snapshot, the append fails and triggers a reload.
                if self._catalog is None or self._catalog.version != snapshot.versions.schemas:
                    self._catalog = await self._schemas.catalog(self._catalog)
                self.loaded = RoutingTable(snapshot, self._catalog)
            return self.loaded

    def invalidate(self, stale: RoutingTable) -> None:
        """Force a reload of the routing table, unless a newer table has already replaced `stale`."""
        if self.loaded is stale:
            self.loaded = None
