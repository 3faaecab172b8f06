"""The facts about a tenant that decide an endpoint's configuration and warnings."""

from collections.abc import Collection, Container, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from relay.domain.endpoints.implied_links import Vendors
from relay.domain.endpoints.operational import OperationalEvents
from relay.domain.endpoints.routing_warnings import SourceRouting
from relay.domain.events.routing import matching_patterns
from relay.services.context import Context
from relay.services.endpoints.defaults import inherited_defaults
from relay.store.catalog.event_types import EventTypeStore


@dataclass(slots=True)
class TenantSnapshot:
    """The caller's tenant. A field that is None is read from the database on its first use.

    `relay apply` sets every field to its value after the apply, so that planning an endpoint reads none of them.
    """

    ctx: Context
    defaults: Mapping[str, Any] | None = None
    vendors: Vendors | None = None
    catalog: Collection[str] | None = None  # The patterns that match a type in the event catalog.
    operational_events: OperationalEvents | None = None
    planned_sources: Mapping[str, SourceRouting] | None = None
    invalid_sources: Container[str] = ()  # A file's sources that have errors. A link to one is not another error.

    async def read_defaults(self) -> Mapping[str, Any]:
        if self.defaults is None:
            self.defaults = await inherited_defaults(self.ctx)
        return self.defaults

    async def read_vendors(self) -> Vendors:
        if self.vendors is None:
            self.vendors = await self.ctx.sources.vendor_secrets(self.ctx.tenant)
        return self.vendors

    async def read_catalog(self) -> Collection[str]:
        if self.catalog is None:
            self.catalog = catalog_patterns(await self.ctx.deps.store(EventTypeStore).names(self.ctx.tenant))
        return self.catalog

    async def read_operational_events(self) -> OperationalEvents:
        if self.operational_events is None:
            found = await self.ctx.deps.endpoints.routing.operational_events([self.ctx.tenant])
            self.operational_events = found.get(self.ctx.tenant, OperationalEvents.ON)
        return self.operational_events

    async def read_sources(self, name: str | None) -> list[SourceRouting]:
        """Return the sources that can reach an endpoint whose `source` is `name`. For None, that is all of them."""
        if (planned := self.planned_sources) is not None:
            if name is None:
                return list(planned.values())
            return [planned[name]] if name in planned else []
        reader, tenant = self.ctx.deps.endpoints.routing, self.ctx.tenant
        found = await (reader.find_sources({(tenant, name)}) if name else reader.sources(tenant))
        return list(found.values())

    async def has_source(self, name: str) -> bool:
        if self.planned_sources is not None:
            return name in self.planned_sources
        return await self.ctx.sources.has_source(self.ctx.tenant, name)


def catalog_patterns(event_types: Iterable[str]) -> set[str]:
    return {pattern for event_type in event_types for pattern in matching_patterns(event_type)}
