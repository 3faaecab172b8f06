"""Choose the statement that reads a page of endpoints from the fewest rows."""

from uuid import UUID

import asyncpg

from relay.domain.auth.tenants import AllTenants
from relay.domain.endpoints.config import EndpointState
from relay.store.auth.small_organizations import customers_if_few
from relay.store.db.calls import Connection, on


async def fetch_page(
    connection: Connection,
    tenant: str | AllTenants,
    state: EndpointState | None,
    search: str | None,
    before: UUID,
    limit: int,
    source: str | None,
) -> list[asyncpg.Record]:
    """Return a page of the endpoints of one tenant, of an organization and its customers, or of all tenants."""
    page = (before, limit, state)
    if isinstance(tenant, str):
        return await on(connection).fetch("list_endpoints", tenant, *page, search, source)
    organization = tenant.organization
    if search is None and source is None:
        if (customers := await customers_if_few(connection, organization)) is not None:
            return await on(connection).fetch("list_endpoints_among", [organization, *customers], *page)
        if state not in (None, EndpointState.ACTIVE):
            return await on(connection).fetch("list_stopped_endpoints_of_all", organization, *page)
    return await on(connection).fetch("list_endpoints_of_all", organization, *page, search, source)


async def fetch_failing_page(
    connection: Connection,
    tenant: str | AllTenants,
    state: EndpointState | None,
    search: str | None,
    before: UUID,
    limit: int,
    source: str | None,
) -> list[asyncpg.Record]:
    """Like `fetch_page`, but return only the failing endpoints."""
    if isinstance(tenant, str):
        owner: str | None = tenant
        customers: list[str] | None = []
    else:
        owner = tenant.organization
        customers = await customers_if_few(connection, owner)
    tenants = None if customers is None else [owner, *customers]  # None if there are too many to list.
    return await on(connection).fetch("list_failing_endpoints", owner, before, limit, state, search, tenants, source)
