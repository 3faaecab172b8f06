"""Read which sources a tenant has, and which events its endpoints ask for."""

from __future__ import annotations

import json
from collections.abc import Collection
from uuid import UUID

from relay.domain.endpoints.flow import MAX_CHECKED, Flow, Producer, Subscriber
from relay.store.db.calls import read_row
from relay.store.db.database import Database

_NEWEST = UUID(int=2**128 - 1)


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
        rows = await self._database.fetch("list_subscribers", tenant, _NEWEST, MAX_CHECKED + 1)
        return {row["name"]: Subscriber(**{**row, "filter": json.loads(row["filter"] or "null")}) for row in rows}

    async def flow(self, tenant: str, *, is_organization: bool) -> Flow:
        return Flow(await self.sources(tenant), await self.endpoints(tenant), is_organization)

    async def top_level_tenants(self, limit: int) -> list[tuple[str, bool]]:
        """List the tenants other than customers, each with whether it is an organization."""
        rows = await self._database.fetch("list_top_level_tenants", limit)
        return [(row["id"], row["is_organization"]) for row in rows]
