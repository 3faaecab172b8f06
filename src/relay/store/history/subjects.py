"""Scan the receipts of one subject, which is the person or record that an event is about."""

from __future__ import annotations

from collections.abc import Sequence
from uuid import UUID

from relay.domain.auth.tenants import AllTenants
from relay.store.db.calls import on
from relay.store.db.paging import WindowScan
from relay.store.history.all_tenants import AllTenantsScan


def subject_scan(tenant: str | AllTenants, across: AllTenantsScan) -> WindowScan[UUID]:
    """Return a function for `scan_page` that finds one batch of the subject's receipts, newest first.

    `across` supplies the connection, the filters and the oldest receipt to read. It also checks each receipt that the
    index of subjects yields against the filters on state, type and endpoint.
    """
    # The statement takes either a tenant or an organization.
    tenant_and_organization = (tenant, None) if isinstance(tenant, str) else (None, tenant.organization)
    filters = across.filters

    async def read(before: UUID, window: int, limit: int) -> tuple[UUID | None, Sequence[UUID]]:
        (row,) = await on(across.connection).fetch(
            "receipts_of_subject",
            *tenant_and_organization,
            filters.subject,
            before,
            across.first,
            window,
            filters.event_id,
        )
        batch_end = row["floor"]  # None if no batch follows.
        return batch_end, await across.matching(row["found"], limit)

    return read
