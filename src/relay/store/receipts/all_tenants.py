"""Scan the receipts of an organization and its customers.

No index orders receipts by organization, because it would slow down every append. A scan therefore collects candidates
from the narrowest index available, and then checks their tenants and the filters.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any
from uuid import UUID

from relay.store.db.calls import Connection, on
from relay.store.db.filters import ReceiptFilter, type_match

MAX_MERGED = 25_000
"""Maximum number of entries that one batch reads from an index, shared equally by the tenants."""


@dataclass(slots=True)
class AllTenantsScan:
    """A scan that `paging.scan_page` calls for each batch of receipts, from newer ones down to the receipt `first`.

    If `organization` is None, the scan covers every tenant. `customers` lists the organization's customers if it has
    only a few, and is None otherwise.

    The scan fills two sets. `tenants` gets the tenants of the matches. `endpoints` gets those tenants' endpoints that
    have the name in `filters.consumer`.
    """

    connection: Connection
    organization: str | None
    customers: Sequence[str] | None
    filters: ReceiptFilter
    first: UUID
    max_merged: int = MAX_MERGED
    tenants: set[str] = field(default_factory=set)
    endpoints: set[UUID] = field(default_factory=set)

    async def __call__(self, before: UUID, window: int, limit: int) -> tuple[UUID | None, Sequence[UUID]]:
        """Scan `window` receipts. Return the next call's `before` (None if no receipts remain), and the matches."""
        if before <= self.first:
            return None, ()
        statement, arguments = self._choose_index(window)
        (batch,) = await on(self.connection).fetch(
            statement, before_id=before, from_id=self.first, window=window, **arguments
        )
        return batch["floor"], await self.matching(batch["found"], limit)

    async def matching(self, candidates: Sequence[UUID], limit: int) -> Sequence[UUID]:
        """Return the first `limit` candidates that are the organization's and match the state, type and endpoint."""
        rows = await on(self.connection).fetch(
            "matching_candidates",
            receipts=candidates,
            organization=self.organization,
            limit=limit,
            open=self.filters.open,
            consumer=self.filters.consumer,
            **type_match(self.filters.type).arguments(),
        )
        for row in rows:
            self.tenants.add(row["tenant"])
            self.endpoints.update(row["endpoints"] or ())
        return [row["id"] for row in rows]

    def _choose_index(self, window: int) -> tuple[str, dict[str, Any]]:
        """Return the name and extra arguments of the statement that reads the narrowest index."""
        if self.filters.event_id is not None:
            return "candidate_receipts_of_event", {"organization": self.organization, **self.filters.event_arguments()}
        if self.customers is None:
            return "candidate_receipts", {}
        tenants = [self.organization, *self.customers]
        entries_per_tenant = min(window, self.max_merged // len(tenants))
        return "candidate_receipts_of_tenants", {"tenants": tenants, "share": entries_per_tenant}
