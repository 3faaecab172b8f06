"""List receipts and deliveries, newest first.

The filters determine which index is scanned. Each page comes from one snapshot.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.db.filters import ReceiptFilter, endpoints_of, types
from relay.store.db.paging import WINDOWS, Page, Stretch, walk
from relay.store.history.receipts import (
    DeliveryView,
    PastGeneration,
    ReceiptView,
    delivery_view,
    past_generations,
    receipt_view,
)

NEWEST = UUID(int=(1 << 128) - 1)
"""The cursor for the first page."""

OLDEST = UUID(int=0)

MOST_DELIVERIES = 100
"""Maximum number of deliveries shown for each receipt in a list."""

_SHOWN = tuple(status for status in DeliveryStatus if status is not DeliveryStatus.VOID)


@dataclass(frozen=True, slots=True)
class _Walk:
    """A scan statement and its filter arguments. `over_deliveries` marks a scan of the deliveries table."""

    statement: str
    arguments: tuple[object, ...]
    over_deliveries: bool = False


class History:
    """Paginated lists of receipts and deliveries."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def receipts(
        self,
        tenant: str,
        wanted: ReceiptFilter,
        *,
        before: UUID = NEWEST,
        limit: int,
        deliveries: int = MOST_DELIVERIES,
    ) -> Page[ReceiptView, UUID]:
        """List the tenant's receipts older than `before`, each with up to `deliveries` of its deliveries.

        Can raise `UnknownConsumer`.
        """
        first = ids.first_at(wanted.since) if wanted.since else OLDEST
        before = min(before, ids.first_at(wanted.until)) if wanted.until else before
        async with self._database.snapshot() as connection:
            chosen = _choose(wanted, await endpoints_of(connection, tenant, wanted.consumer))
            stretch = _stretch(connection, chosen, tenant, first)
            windows = (limit + 1,) if chosen.arguments == _EVERYTHING else WINDOWS
            page = await walk(stretch, before, limit, windows)
            return Page(await _show(connection, tenant, page.items, deliveries), page.next)

    async def deliveries(
        self, tenant: str, endpoint: UUID, *, status: DeliveryStatus | None = None, before: UUID = NEWEST, limit: int
    ) -> Page[DeliveryView, UUID]:
        """List the deliveries of the tenant's endpoint, optionally filtered by status."""
        statuses = [status] if status else list(_SHOWN)
        async with self._database.connection() as connection:
            rows = await connection.fetch(
                statements.text("list_endpoint_deliveries"), tenant, endpoint, before, limit + 1, statuses
            )
        shown = tuple(delivery_view(row) for row in rows[:limit])
        return Page(shown, shown[-1].id if len(rows) > limit else None)


_EVERYTHING = (None, None, None)


def _choose(wanted: ReceiptFilter, endpoints: list[UUID] | None) -> _Walk:
    """Choose the scan with the most selective index for the filters."""
    kind = types(wanted.type)
    if wanted.event_id is not None:
        own = _receipt_of(wanted.event_id)
        rest = (wanted.event_id, own, endpoints or [], endpoints is None)
        return _Walk("walk_receipts_of_event", (wanted.open, kind.exact, kind.prefix, *rest))
    if endpoints is not None:
        arguments = (wanted.open, kind.exact, kind.prefix, endpoints)
        return _Walk("walk_receipts_of_consumer", arguments, over_deliveries=True)
    if kind.exact is not None:
        return _Walk("walk_receipts_of_type", (wanted.open, kind.exact))
    if wanted.open:
        return _Walk("walk_open_receipts", (kind.prefix,), over_deliveries=True)
    return _Walk("walk_receipts", (wanted.open, kind.exact, kind.prefix))


def _receipt_of(event_id: str) -> UUID | None:
    """Return the receipt id that a Relay-generated event id was derived from, or None for other event ids."""
    try:
        return ids.parse(ids.EVENT, event_id)
    except ids.InvalidId:
        return None


def _stretch(connection: Connection, chosen: _Walk, tenant: str, first: UUID) -> Stretch[UUID]:
    async def read(before: UUID, window: int, wanted: int) -> tuple[UUID | None, Sequence[UUID]]:
        if before <= first:
            return None, ()
        arguments = chosen.arguments
        if chosen.over_deliveries:
            # Add the highest delivery id that a receipt before the cursor can have.
            arguments = (*arguments, ids.delivery_range(UUID(int=before.int - 1))[1])
        row = await connection.fetchrow(
            statements.text(chosen.statement), tenant, before, first, window, wanted, *arguments
        )
        assert row is not None, "a window scan returns one row"
        return row["floor"], row["found"]

    return read


async def _show(connection: Connection, tenant: str, receipts: Sequence[UUID], most: int) -> tuple[ReceiptView, ...]:
    if not receipts:
        return ()
    rows = await connection.fetch(statements.text("show_receipts"), tenant, receipts)
    if not most:
        return tuple(receipt_view(row, ()) for row in rows)
    deliveries: dict[UUID, list[DeliveryView]] = defaultdict(list)
    for row in await connection.fetch(statements.text("show_deliveries_of_receipts"), tenant, receipts, most):
        deliveries[row["receipt_id"]].append(delivery_view(row))
    of = {delivery.id: receipt for receipt, owed in deliveries.items() for delivery in owed}
    past: dict[UUID, list[PastGeneration]] = defaultdict(list)
    for generation in await past_generations(connection, rows):
        if generation.delivery_id in of:
            past[of[generation.delivery_id]].append(generation)
    return tuple(receipt_view(row, tuple(deliveries[row["id"]]), tuple(past[row["id"]])) for row in rows)
