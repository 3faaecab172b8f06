"""Find the vendor sources whose kept rejections probably met a wrong or missing secret."""

from __future__ import annotations

from typing import NamedTuple
from uuid import UUID

from relay.domain.vendors.rejections import MAX_DAYS
from relay.store.db.database import Database

_MAX_CHECKED_FOR_TENANT, _MAX_CHECKED_FOR_ALL = 500, 10_000
"""How many sources with rejections to check, besides the tenant's own. The overview polls, so it checks fewer."""


class SuspectSource(NamedTuple):
    """A source whose secret is or was probably wrong."""

    id: UUID
    name: str
    tenant: str
    tenant_name: str
    is_in_other_tenant: bool


async def find_wrong_secrets(database: Database, tenant: str | None, limit: int) -> list[SuspectSource]:
    """Check a tenant and its customers, or all tenants. The tenant's own sources come first, then the newest."""
    checked = _MAX_CHECKED_FOR_ALL if tenant is None else _MAX_CHECKED_FOR_TENANT
    return await database.fetch("find_wrong_secrets", tenant, MAX_DAYS, checked, limit, into=SuspectSource)
