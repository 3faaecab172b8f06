"""Find the endpoints whose signing secret is also a vendor source's.

Such a secret is called a copy. The vendor and its handlers may keep using a secret after its source was rotated or
deleted. A copy is therefore marked with its source's name before the source drops it. It is treated as that source's
secret until the endpoint gets another one.

`held_sources` returns the sources whose secret an endpoint holds. `is_customers` means that a customer's own key set a
source's secret.
"""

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
_HIGHEST_ID = UUID(int=2**128 - 1)
_SECRET_COLUMNS = (("secret_id", "ciphertext"), ("previous_secret_id", "previous_ciphertext"))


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
            sources = held_sources(endpoint.config.url, secret, vendors)
            set_by_customer = {name: vendors[name].is_customers for name in sources}
            if row["copied_from"]:  # The mark, which names a source that may no longer have the secret.
                set_by_customer[row["copied_from"]] = row["is_customers"]
            origins = tuple(SecretOrigin(name, is_customers) for name, is_customers in set_by_customer.items())
            if row["is_current"]:
                current = SigningSecret(secret, origins)
            else:
                previous = SigningSecret(secret, origins)
        return current, previous

    async def mark(self, tenant: str) -> None:
        """Mark the copies of the tenant's vendor secrets."""
        if vendors := await self._vendors(tenant):
            async for page in self._pages(tenant):
                await self._mark_page(page, vendors)

    async def _mark_page(self, page: Sequence[asyncpg.Record], vendors: Vendors) -> None:
        """Mark the copies among these endpoints' current and previous secrets. A mark names only one source."""
        for row in page:
            for id_column, ciphertext_column in _SECRET_COLUMNS:
                secret = readable_secret(self._vault, row[ciphertext_column])
                if sources := held_sources(row["url"], secret, vendors):
                    set_by_customer = all(vendors[name].is_customers for name in sources)
                    await self._database.execute("mark_secret_copy", row[id_column], sources[0], set_by_customer)

    async def exposed(self) -> AsyncIterator[ExposedSecret]:
        """Yield every endpoint that signs with a vendor's secret and can get events posted with an API key."""
        async for tenant in self._tenants():
            vendors = await self._vendors(tenant)
            async for page in self._pages(tenant):
                for row in page:
                    if row["source"] is not None:  # The endpoint gets only that source's events.
                        continue
                    sources = held_sources(row["url"], readable_secret(self._vault, row["ciphertext"]), vendors)
                    if not sources:
                        continue
                    endpoint = await self._database.fetch_one("get_endpoint", tenant, row["id"])
                    if endpoint and gets_api_events(read_config(endpoint)):
                        yield ExposedSecret(tenant, endpoint["name"], sorted(sources))

    async def _tenants(self) -> AsyncIterator[str]:
        """Yield the tenants that have or had a vendor source, and that have an endpoint without a source."""
        after, seen = UUID(int=0), set[str]()
        while after is not None:
            # The query reads one page of sources. It returns the last one's ID, or None if the page is empty.
            ((after, tenants),) = await self._database.fetch("list_vendor_tenants", after, _PAGE_SIZE)
            for tenant in sorted(set(tenants) - seen):
                yield tenant
            seen.update(tenants)

    async def _pages(self, tenant: str) -> AsyncIterator[Sequence[asyncpg.Record]]:
        """Yield the tenant's endpoints with their encrypted secrets, one page at a time, newest first."""
        before: UUID | None = _HIGHEST_ID
        while before is not None:
            page = await self._database.fetch("list_endpoint_secrets", tenant, before, _PAGE_SIZE)
            yield page
            before = page[-1]["id"] if len(page) == _PAGE_SIZE else None

    async def _vendors(self, tenant: str) -> Vendors:
        return read_vendor_secrets(await self._database.fetch("list_vendor_secrets", tenant), self._vault)
