"""Find the endpoints whose signing secret is also a vendor source's.

Such a secret is called a copy. The vendor and its handlers may keep using a secret after its source was rotated or
deleted. A copy is therefore marked with its source's name before the source drops it. It is treated as that source's
secret until the endpoint gets another one.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from typing import NamedTuple
from uuid import UUID

import asyncpg

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import Endpoint
from relay.domain.endpoints.implied_links import Vendors, gets_api_events, held_sources
from relay.domain.endpoints.source_link import SecretOrigin
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault
from relay.store.endpoints.rows import read_config
from relay.store.sources.source_rows import read_vendor_secrets, readable_secret

_PAGE_SIZE = 500
_NEWEST = UUID(int=2**128 - 1)


class SigningSecret(NamedTuple):
    """An endpoint's secret, or None if it is missing or unreadable. `origins` are the sources that have or had it."""

    value: Secret | None = None
    origins: tuple[SecretOrigin, ...] = ()


class ExposedSecret(NamedTuple):
    """An endpoint that signs with the secret of these vendor sources, but also gets events posted with an API key."""

    tenant: str
    endpoint: str
    sources: list[str]


class SecretCopies:
    """Compares the secrets of endpoints with those of vendor sources."""

    def __init__(self, database: Database, vault: Vault) -> None:
        self._database = database
        self._vault = vault

    async def read(self, endpoint: Endpoint, vendors: Vendors) -> tuple[SigningSecret, SigningSecret]:
        """Return the endpoint's current secret, and the previous one if that still signs."""
        current = previous = SigningSecret()
        for row in await self._database.fetch("get_endpoint_secrets", endpoint.tenant, endpoint.id):
            secret = readable_secret(self._vault, row["ciphertext"])
            # For each source that has or had the secret, whether a customer's own key set it.
            owners = {name: vendors[name].is_customers for name in held_sources(endpoint.config.url, secret, vendors)}
            if row["copied_from"]:
                owners[row["copied_from"]] = row["is_customers"]
            origins = tuple(SecretOrigin(name, is_customers) for name, is_customers in owners.items())
            if row["is_current"]:
                current = SigningSecret(secret, origins)
            else:
                previous = SigningSecret(secret, origins)
        return current, previous

    async def mark(self, tenant: str) -> None:
        """Mark the copies of the tenant's vendor secrets."""
        if vendors := await self._vendors(tenant):
            async for page in self.pages(tenant):
                await self.mark_page(page, vendors)

    async def mark_page(self, page: Sequence[asyncpg.Record], vendors: Vendors) -> None:
        for row in page:
            for prefix in ("", "previous_"):
                if held := held_sources(row["url"], readable_secret(self._vault, row[f"{prefix}ciphertext"]), vendors):
                    is_customers = all(vendors[name].is_customers for name in held)
                    await self._database.execute("mark_secret_copy", row[f"{prefix}secret_id"], held[0], is_customers)

    async def exposed(self) -> AsyncIterator[ExposedSecret]:
        """Yield the endpoints of all tenants that sign other events than a vendor's with its secret."""
        async for tenant in self.tenants(unchecked=False):
            vendors = await self._vendors(tenant)
            async for page in self.pages(tenant):
                for row in page:
                    if row["source"] is not None:
                        continue
                    held = held_sources(row["url"], readable_secret(self._vault, row["ciphertext"]), vendors)
                    endpoint = await self._database.fetch_one("get_endpoint", tenant, row["id"]) if held else None
                    if endpoint and gets_api_events(read_config(endpoint)):
                        yield ExposedSecret(tenant, endpoint["name"], sorted(held))

    async def tenants(self, *, unchecked: bool) -> AsyncIterator[str]:
        """Yield the tenants that have or had a vendor source, and that have an endpoint without a source.

        With `unchecked`, look instead for an endpoint that `older_links` has not examined yet.
        """
        after, seen = UUID(int=0), set[str]()
        while after is not None:
            ((after, tenants),) = await self._database.fetch("list_vendor_tenants", after, _PAGE_SIZE, unchecked)
            for tenant in sorted(set(tenants) - seen):
                yield tenant
            seen.update(tenants)

    async def pages(self, tenant: str) -> AsyncIterator[Sequence[asyncpg.Record]]:
        before: UUID | None = _NEWEST
        while before is not None:
            page = await self._database.fetch("list_endpoint_secrets", tenant, before, _PAGE_SIZE)
            yield page
            before = page[-1]["id"] if len(page) == _PAGE_SIZE else None

    async def _vendors(self, tenant: str) -> Vendors:
        return read_vendor_secrets(await self._database.fetch("list_vendor_secrets", tenant), self._vault)
