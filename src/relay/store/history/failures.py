"""List an endpoint's failed deliveries, newest first."""

from __future__ import annotations

from collections.abc import Sequence
from uuid import UUID

from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.db.paging import Page, scan_page
from relay.store.history.receipts import DeliveryView, delivery_views


class Failures:
    """A reader of dead letters and of the deliveries that will be retried."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def page(self, tenant: str, endpoint: UUID, *, before: UUID, limit: int) -> Page[DeliveryView, UUID]:
        """Return a page, which can be short if the endpoint has a large backlog of untried deliveries."""
        async with self._database.snapshot() as connection:

            async def scan(start: UUID, window: int, wanted: int) -> tuple[UUID | None, Sequence[UUID]]:
                (row,) = await on(connection).fetch("walk_failed_deliveries", endpoint, start, window, wanted)
                return row["floor"], row["found"]

            page = await scan_page(scan, before, limit)
            rows = await on(connection).fetch("show_failed_deliveries", tenant, page.items)
        return Page(delivery_views(rows), page.next)
