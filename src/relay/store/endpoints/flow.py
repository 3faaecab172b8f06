"""Read which sources a tenant has, and which events its endpoints ask for."""

from __future__ import annotations

import json
from collections.abc import Collection
from dataclasses import fields
from uuid import UUID

import asyncpg

from relay.domain.endpoints.flow import MAX_CHECKED, Flow, Producer, Subscriber
from relay.domain.endpoints.operational import OperationalEvents
from relay.store.db.calls import read_row
from relay.store.db.database import Database

_MAX_SUBSCRIPTION_BYTES = 256 * 1024


def _read_subscriber(row: asyncpg.Record) -> Subscriber:
    values = {each.name: row[each.name] for each in fields(Subscriber)}
    return Subscriber(**values | {"filter": json.loads(row["filter"] or "null")})


class FlowReader:
    """Reads sources and subscriptions, without their credentials."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def sources(self, tenant: str) -> dict[str, Producer]:
        found = await self._database.fetch("list_producers", tenant, MAX_CHECKED + 1, into=Producer)
        return {each.name: each for each in found}

    async def find_sources(self, wanted: Collection[tuple[str, str]]) -> dict[tuple[str, str], Producer]:
        """Return the sources that exist, by tenant and name."""
        if not wanted:
            return {}
        tenants, names = zip(*wanted, strict=True)
        rows = await self._database.fetch("find_producers", tenants, names)
        return {(row["tenant"], row["name"]): read_row(row, Producer) for row in rows}

    async def endpoints(self, tenant: str) -> dict[str, Subscriber]:
        rows = await self._database.fetch("list_subscribers", tenant, MAX_CHECKED + 1)
        return {row["name"]: _read_subscriber(row) for row in rows}

    async def by_urgency(self, tenant: str, limit: int) -> tuple[dict[UUID, Subscriber], bool]:
        """Return endpoints, with the failing and stopped ones first, and whether the tenant has more."""
        rows = await self._database.fetch("list_subscribers_by_urgency", tenant, limit, _MAX_SUBSCRIPTION_BYTES)
        return {row["id"]: _read_subscriber(row) for row in rows}, bool(rows) and rows[0]["total"] > len(rows)

    async def flow(self, tenant: str, *, is_organization: bool) -> Flow:
        return Flow(await self.sources(tenant), await self.endpoints(tenant), is_organization)

    async def operational_events(self, tenants: Collection[str]) -> dict[str, OperationalEvents]:
        rows = await self._database.fetch("find_operational_events", list(tenants)) if tenants else ()
        return {row["id"]: OperationalEvents(row["events"]) for row in rows}

    async def top_level_tenants(self, limit: int) -> list[tuple[str, bool]]:
        """List the tenants other than customers, each with whether it is an organization."""
        rows = await self._database.fetch("list_top_level_tenants", limit)
        return [(row["id"], row["is_organization"]) for row in rows]
