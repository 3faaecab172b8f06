"""Scan the receipts of one subject."""

from __future__ import annotations

from collections.abc import Sequence
from uuid import UUID

from relay.domain.auth.tenants import AllTenants
from relay.store.db.calls import on
from relay.store.db.paging import WindowScan
from relay.store.history.all_tenants import AllTenantsScan


def subject_scan(tenant: str | AllTenants, across: AllTenantsScan) -> WindowScan[UUID]:
    """Return a function for `scan_page` that reads the index of subjects. `across` checks the other filters."""
    # The statement takes either a tenant or an organization.
    within = (tenant, None) if isinstance(tenant, str) else (None, tenant.organization)
    filters = across.filters

    async def read(before: UUID, window: int, limit: int) -> tuple[UUID | None, Sequence[UUID]]:
        (row,) = await on(across.connection).fetch(
            "receipts_of_subject", *within, filters.subject, before, across.first, window, filters.event_id
        )
        batch_end = row["floor"]
        return batch_end, await across.matching(row["found"], limit)

    return read
