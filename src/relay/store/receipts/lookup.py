"""Find the tenant that an id or a name belongs to."""

import re
from collections.abc import Collection
from typing import Literal, NamedTuple
from uuid import UUID

from relay.domain.auth.tenants import AllTenants
from relay.domain.egress.masking import MASK
from relay.store.db.calls import read_row
from relay.store.db.database import Database


class Located(NamedTuple):
    """A receipt or an endpoint, and its tenant. A receipt's name is its event's type."""

    kind: Literal["receipt", "endpoint"]
    id: UUID
    tenant: str
    name: str


class TenantLabel(NamedTuple):
    """The names by which people know a tenant."""

    id: str
    name: str
    uid: str | None


class EndpointNames(NamedTuple):
    """The fields by which people know an endpoint."""

    name: str
    description: str | None
    url: str


class EndpointCandidate(NamedTuple):
    """An endpoint that a user's text may stand for."""

    id: UUID
    tenant: str
    name: str
    description: str | None
    url: str
    is_removed: bool


class Lookup:
    """Lookups in the tenant `within` and its customers, or in every tenant if it is None."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def by_id(self, within: str | None, wanted: UUID) -> Located | None:
        """Find a receipt or an endpoint. A delivery's id finds its receipt."""
        return await self._database.fetch_one("locate_id", within=within, id=wanted, into=Located)

    async def owning_customer(self, organization: str, wanted: UUID) -> str | None:
        """Return the organization's customer that has a resource of any kind with this id."""
        customer: str | None = await self._database.fetch_value("owning_customer", organization=organization, id=wanted)
        return customer

    async def endpoints(self, within: str | None, reference: str, *, limit: int) -> list[Located]:
        """Find endpoints by their whole name, uid or imported Svix id."""
        return await self._database.fetch(
            "locate_endpoints", within=within, reference=reference, limit=limit, into=Located
        )

    async def endpoint_candidates(
        self, scope: str | AllTenants, text: str, endpoint: UUID | None, limit: int
    ) -> list[EndpointCandidate]:
        """Find the endpoints with this ID, with the text as their name or description, or whose URL may end with it."""
        literal = re.sub(r"[\\%_]", r"\\\g<0>", text)
        return await self._database.fetch(
            "endpoint_candidates",
            tenant=scope if isinstance(scope, str) else scope.organization,
            includes_customers=isinstance(scope, AllTenants),
            id=endpoint,
            text=text,
            url_pattern="%" + literal.replace(MASK, "%"),
            limit=limit,
            into=EndpointCandidate,
        )

    async def endpoints_by_names(self, scope: str | AllTenants, names: Collection[str]) -> list[EndpointCandidate]:
        """Return up to two current endpoints for each name, or else its newest removed one."""
        return await self._database.fetch(
            "endpoints_by_names",
            tenant=scope if isinstance(scope, str) else scope.organization,
            includes_customers=isinstance(scope, AllTenants),
            names=list(names),
            into=EndpointCandidate,
        )

    async def labels(self, within: str | None, tenants: Collection[str]) -> dict[str, TenantLabel]:
        labels = await self._database.fetch("tenant_labels", within=within, tenants=list(tenants), into=TenantLabel)
        return {label.id: label for label in labels}

    async def endpoint_names(self, within: str | None, endpoints: Collection[UUID]) -> dict[UUID, EndpointNames]:
        """Return the names of these endpoints, including removed ones."""
        rows = await self._database.fetch("endpoint_names", within=within, endpoints=list(endpoints))
        return {row["id"]: read_row(row, EndpointNames) for row in rows}
