"""Read which sources a tenant has, and which events its endpoints ask for."""

import json
from collections.abc import Collection
from dataclasses import fields
from uuid import UUID

import asyncpg

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.credentials import masked_url
from relay.domain.endpoints.operational import OperationalEvents
from relay.domain.endpoints.routing_warnings import MAX_CHECKED, EndpointRouting, SourceRouting, TenantRouting
from relay.store.db.calls import read_row
from relay.store.db.database import Database
from relay.store.db.timelines import untracked

_ROW_LIMIT = MAX_CHECKED + 1
"""The extra row reveals that a tenant has more sources or endpoints than a `TenantRouting` checks."""

_MAX_SUBSCRIPTION_BYTES = 256 * 1024
"""`by_urgency` stops adding endpoints once their event types, filters and channels reach this total size."""


def _read_endpoint(row: asyncpg.Record) -> EndpointRouting:
    values = {field.name: row[field.name] for field in fields(EndpointRouting)}
    values["filter"] = json.loads(row["filter"]) if row["filter"] else None
    return EndpointRouting(**values)


class TenantRoutingReader:
    """Reads sources and subscriptions, without their credentials."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def sources(self, tenant: str) -> dict[str, SourceRouting]:
        sources = await self._database.fetch("list_producers", tenant, _ROW_LIMIT, into=SourceRouting)
        return {source.name: source for source in sources}

    async def find_sources(self, wanted: Collection[tuple[str, str]]) -> dict[tuple[str, str], SourceRouting]:
        """Return the sources that exist, by tenant and name."""
        if not wanted:
            return {}
        tenants, names = zip(*wanted, strict=True)
        rows = await self._database.fetch("find_producers", tenants, names)
        return {(row["tenant"], row["name"]): read_row(row, SourceRouting) for row in rows}

    async def endpoints(self, tenant: str) -> dict[str, EndpointRouting]:
        rows = await self._database.fetch("list_subscribers", tenant, _ROW_LIMIT)
        return {row["name"]: _read_endpoint(row) for row in rows}

    async def by_urgency(self, tenant: str, limit: int) -> tuple[dict[UUID, EndpointRouting], bool]:
        """Return endpoints, with the failing and stopped ones first, and whether the tenant has more."""
        rows = await self._database.fetch("list_subscribers_by_urgency", tenant, limit, _MAX_SUBSCRIPTION_BYTES)
        endpoints = {row["id"]: _read_endpoint(row) for row in rows}
        total = rows[0]["total"] if rows else 0
        return endpoints, total > len(rows)

    async def with_similar_url(self, tenant: str, config: EndpointConfig, limit: int) -> dict[UUID, EndpointRouting]:
        """Return the newest endpoints whose URL differs from that of `config` at most in its credentials."""
        with untracked():  # This read only prepares a warning, so it need not record PostgreSQL's timeline.
            rows = await self._database.fetch("list_subscribers_with_url", tenant, masked_url(config), limit)
        return {row["id"]: _read_endpoint(row) for row in rows}

    async def read(self, tenant: str, *, is_organization: bool) -> TenantRouting:
        return TenantRouting(await self.sources(tenant), await self.endpoints(tenant), is_organization)

    async def operational_events(self, tenants: Collection[str]) -> dict[str, OperationalEvents]:
        """Return each tenant's setting for operational events, which Relay publishes about endpoints and deliveries."""
        if not tenants:
            return {}
        rows = await self._database.fetch("find_operational_events", list(tenants))
        return {row["id"]: OperationalEvents(row["events"]) for row in rows}
