"""Sample recent events, to preview the effect of a configuration change. Receipts are returned newest first."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from uuid import UUID

from relay.store.db.database import Database
from relay.store.journal.withholding import find_withheld

_SOURCE_SAMPLE = (5_000, 1_000, 20)
"""How many of a source's newest events, how many types, and how many events of each type `types_of_source` examines."""

_FIRST_SOURCE_SAMPLE = (20, 0, 0)
"""The same limits for a first try, which reads only the newest events."""


@dataclass(frozen=True, slots=True)
class SampledEvent:
    """A stored event without its payload of `size` bytes. `schema` names the version that validated it.

    `is_schema_pinned` says whether the sender chose that version. It is None if the event has no schema, or was
    stored without that fact.
    """

    receipt: UUID
    tenant: str
    event_id: str
    type: str
    source: str
    received_at: datetime
    schema: str | None
    is_schema_pinned: bool | None
    size: int
    channels: list[str]
    is_erased: bool
    is_from_vendor: bool


class Samples:
    """Bounded searches for recent events, one for each index."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def of_tenant(self, tenant: str, limit: int) -> dict[UUID, str]:
        """Return event types by receipt."""
        return {row["id"]: row["type"] for row in await self._database.fetch("recent_receipts", tenant, limit)}

    async def of_source(self, tenant: str, source: str, limit: int) -> dict[UUID, str]:
        """Return event types by receipt."""
        return {row["id"]: row["type"] for row in await self._database.fetch("sample_of_source", tenant, source, limit)}

    async def types_of_source(
        self, tenant: str, names: Sequence[str], since: datetime, *, needs_all: bool
    ) -> tuple[list[str], bool]:
        """Return the types that a source has published since a time, and whether the search was complete.

        Unless the caller `needs_all`, the search stops if the source's latest events have any.
        """
        if not needs_all:
            (row,) = await self._database.fetch("recent_types_of_source", tenant, names, since, *_FIRST_SOURCE_SAMPLE)
            if row["types"]:
                return row["types"], row["is_complete"]
        (row,) = await self._database.fetch("recent_types_of_source", tenant, names, since, *_SOURCE_SAMPLE)
        return row["types"], row["is_complete"]

    async def of_types(
        self, pairs: Sequence[tuple[str, str]], limit: int, before: datetime | None = None
    ) -> dict[tuple[str, str], list[UUID]]:
        """Return up to `limit` receipts for each pair of a tenant and a type."""
        tenants, types = [tenant for tenant, _ in pairs], [event_type for _, event_type in pairs]
        found: dict[tuple[str, str], list[UUID]] = {}
        for row in await self._database.fetch("sample_of_types", tenants, types, limit, before):
            found.setdefault((row["tenant"], row["type"]), []).append(row["id"])
        return found

    async def of_endpoint(self, endpoint: UUID, limit: int) -> list[UUID]:
        return [row["receipt_id"] for row in await self._database.fetch("sample_of_endpoint", endpoint, limit)]

    async def types(self, tenant: str, limit: int, *, with_customers: bool = False) -> tuple[list[str], bool]:
        """Return the types of stored events, and whether the search was complete."""
        (row,) = await self._database.fetch("stored_types", tenant, with_customers, limit)
        return row["types"], row["is_complete"]

    async def tenants_and_types(self, organization: str, limit: int) -> tuple[list[tuple[str, str]], bool]:
        """Return the pairs of a tenant and a type, most recently active first, and whether the search was complete."""
        (row,) = await self._database.fetch("tenants_and_types", organization, limit)
        return list(zip(row["tenants"], row["types"], strict=True)), row["is_complete"]

    async def customers_with(self, organization: str, event_type: str, limit: int) -> tuple[list[str], bool]:
        """Return the customers that have events of a type, and whether the search was complete."""
        (row,) = await self._database.fetch("customers_with_type", organization, event_type, limit)
        return row["customers"], row["is_complete"]

    async def active_customers(self, organization: str, limit: int) -> list[tuple[str, str]]:
        """Return the pairs of a customer and a type among the installation's newest events."""
        rows = await self._database.fetch("recent_customer_types", organization, limit)
        return [(row["tenant"], row["type"]) for row in rows]

    async def describe(self, tenants: Sequence[str], receipts: Sequence[UUID]) -> Sequence[SampledEvent]:
        """Return these tenants' events in the given order, except tests and events canceled for lack of a quorum."""
        events = await self._database.fetch("describe_sample", tenants, receipts, into=SampledEvent)
        withheld = await find_withheld(self._database, receipts)
        return [replace(event, size=0, is_erased=True) if event.receipt in withheld else event for event in events]
