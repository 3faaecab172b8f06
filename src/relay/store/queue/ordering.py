"""Release parked deliveries in order, and reorder a backlog after its endpoint's options change."""

from __future__ import annotations

from dataclasses import dataclass
from uuid import UUID

from relay.store.db import statements
from relay.store.db.database import Database

RELEASE_BATCH = 1_000
"""The number of marks that one release consumes."""

CHANGE_BATCH = 5_000
"""The number of deliveries that one transaction reorders."""


@dataclass(frozen=True, slots=True)
class Release:
    """The result of one attempt to release parked deliveries.

    Attributes:
        marks: The number of marks consumed, or None if another process was releasing deliveries.
        released: The number of deliveries that became due.
        is_used: Whether any endpoint is ordered.
        has_changes: Whether any backlog is waiting to be reordered.
    """

    marks: int | None
    released: int
    is_used: bool
    has_changes: bool


class OrderingStore:
    """The queue operations of ordered delivery. `claims` may commit asynchronously: a lost release is repeated."""

    def __init__(self, claims: Database, records: Database) -> None:
        self._claims = claims
        self._records = records

    async def release(self, *, batch: int = RELEASE_BATCH) -> Release:
        """Check up to `batch` marked keys, and make the next delivery of each due if it has the turn."""
        async with self._claims.connection() as connection:
            (row,) = await connection.fetch(statements.text("release_ordered"), batch)
        return Release(*row)

    async def apply_change(self, *, batch: int = CHANGE_BATCH) -> None:
        """Reorder the next deliveries of the backlog that has waited longest."""
        await apply_order_change(self._records, None, batch)


async def apply_order_change(database: Database, endpoint: UUID | None, batch: int = CHANGE_BATCH) -> None:
    async with database.connection() as connection:
        await connection.execute(statements.text("apply_order_change"), endpoint, batch)
