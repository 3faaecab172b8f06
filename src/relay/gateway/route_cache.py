"""Cache the routing rules and the schema catalog.

The append rejects outdated versions, and the cache then loads the changes. A snapshot is immutable, so routes computed
from it stay valid as long as it does.
"""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from uuid import UUID

from relay.domain.events.routing import RuleSet
from relay.gateway.routes import responses
from relay.store.endpoints.config import Endpoints
from relay.store.journal.append import Versions
from relay.store.journal.routing_rules import Snapshot
from relay.store.journal.schemas import Catalogue, Schemas

_ROUTES_KEPT = 10_000


@dataclass(frozen=True, slots=True)
class Route:
    """The endpoints for one event type, and each one's prebuilt fragment of the response."""

    endpoints: tuple[UUID, ...]
    targets: tuple[str, ...]


class Routes:
    """A snapshot of the routing rules, with a cache of computed routes."""

    def __init__(self, snapshot: Snapshot, catalogue: Catalogue) -> None:
        self.versions: Versions = snapshot.versions
        self.catalogue = catalogue
        self._rules: RuleSet = snapshot.rules
        self._partitions = snapshot.partitions
        self._known: dict[tuple[str, str], Route] = {}

    def partition(self, tenant: str) -> int:
        """Return the tenant's journal partition."""
        return self._partitions[tenant]

    def route(self, tenant: str, event_type: str) -> Route:
        """Return the route for an event type."""
        asked = (tenant, event_type)
        known = self._known.get(asked)
        if known is None:
            if len(self._known) >= _ROUTES_KEPT:
                # Clients can send any number of distinct types.
                self._known.clear()
            rules = self._rules.route(tenant, event_type)
            known = self._known[asked] = Route(
                tuple(rule.endpoint_id for rule in rules), tuple(responses.target(rule) for rule in rules)
            )
        return known

    def only(self, tenant: str, endpoint: UUID) -> Route:
        """Return a route to one specific endpoint. It is empty if the endpoint does not exist."""
        rules = [rule for rule in self._rules.of(tenant) if rule.endpoint_id == endpoint]
        return Route(tuple(rule.endpoint_id for rule in rules), tuple(responses.target(rule) for rule in rules))


class Snapshots:
    """The latest routing table that this process has loaded."""

    def __init__(self, endpoints: Endpoints, schemas: Schemas) -> None:
        self._endpoints = endpoints
        self._schemas = schemas
        self._catalogue: Catalogue | None = None
        self._loading = asyncio.Lock()
        self._snapshot: Snapshot | None = None
        self._routes: Routes | None = None

    async def current(self) -> Routes:
        """Return the routing table. Concurrent callers share one load. Raises `StoreUnavailable`."""
        if self._routes is not None:
            return self._routes
        async with self._loading:
            if self._routes is None:
                snapshot = self._snapshot = await self._endpoints.snapshot(self._snapshot)
                # The catalog changes less often than the rules, so it is loaded separately. If it is newer than the
                # snapshot, the append fails and triggers a reload.
                if self._catalogue is None or self._catalogue.version != snapshot.versions.schemas:
                    self._catalogue = await self._schemas.catalogue()
                self._routes = Routes(snapshot, self._catalogue)
            return self._routes

    def forget(self, stale: Routes) -> None:
        """Reload on next use, unless `stale` has already been replaced."""
        if self._routes is stale:
            self._routes = None
