"""Find the endpoints that have deliveries to claim.

A dispatcher shares its capacity among groups of endpoints, called holders. A holder is one tenant's endpoints of one
standing, which says how likely they are to respond soon.

Claims read each endpoint's queue from a stored position. A delivery that commits late can land before that position, so
a scan moves the position back when it finds one.
"""

import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from uuid import UUID

import asyncpg

from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from relay.store.db import statements
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.queue.limits import QueueLimits

FIRST_ENDPOINT = UUID(int=0)
"""The cursor that precedes every endpoint."""

SCAN_SIZE = 512
"""The number of endpoints on one page of a scan."""


@dataclass(frozen=True, slots=True)
class Ownership:
    """A map from endpoint IDs to their holders.

    `has_several_tenants` describes the whole installation. It is meaningful only if `holders` is not empty.
    """

    holders: Mapping[UUID, CapacityHolder] = field(default_factory=dict)
    has_several_tenants: bool = True


@dataclass(frozen=True, slots=True)
class ScanPage:
    """One page of a scan of the queue.

    Attributes:
        due_in: The seconds until a claim should visit each endpoint, in id order. Zero or less means now. This accounts
            for rate limits, pauses after a 429 and circuit breakers, but not for concurrency limits.
        resume_after: The cursor for the next page, or `FIRST_ENDPOINT` if this is the last.
        ownership: The holders of the endpoints that are due now.
    """

    due_in: Mapping[UUID, float]
    resume_after: UUID
    ownership: Ownership = field(default_factory=Ownership)

    @property
    def due(self) -> list[UUID]:
        """The endpoints to visit now."""
        return [endpoint for endpoint, seconds in self.due_in.items() if seconds <= 0]


class ScanStore:
    """Scans of the delivery queue."""

    def __init__(self, database: Database, limits: QueueLimits) -> None:
        self._database = database
        self._limits = limits

    async def page(
        self, after: UUID = FIRST_ENDPOINT, *, narrow: bool = False, horizon_seconds: float = 0.0
    ) -> ScanPage:
        """Scan the next endpoints for deliveries that are due within `horizon_seconds`.

        A `narrow` scan reads only the recent part of each endpoint's queue. It stays fast when vacuum cannot remove old
        rows, but it can miss deliveries, and its pages include idle endpoints.
        """
        async with self._database.connection() as connection:
            return await scan_page(connection, self._limits, after, narrow=narrow, horizon_seconds=horizon_seconds)

    async def identify(self, endpoints: Sequence[UUID]) -> Ownership:
        """Return the holders of those endpoints that exist."""
        async with self._database.connection() as connection:
            rows = await connection.fetch(
                statements.text("identify_endpoints"), endpoints, self._limits.breaker is not None
            )
        return _ownership(rows)

    async def locate(self, deliveries: Sequence[UUID]) -> dict[UUID, list[UUID]]:
        """Return those of the deliveries that are due, grouped by endpoint. The endpoints are in random order."""
        async with self._database.connection() as connection:
            rows = await connection.fetch(statements.text("locate_deliveries"), deliveries)
            await _rewind(connection, rows)
        return {row["endpoint_id"]: row["deliveries"] for row in rows}


async def scan_page(
    connection: Connection, limits: QueueLimits, after: UUID, *, narrow: bool = False, horizon_seconds: float = 0.0
) -> ScanPage:
    arguments = (after, SCAN_SIZE, limits.breaker is not None)
    if narrow:
        rows = await connection.fetch(statements.text("scan_queue_narrowly"), *arguments)
    else:
        rows = await connection.fetch(statements.text("scan_queue"), *arguments, horizon_seconds)
    await _rewind(connection, rows)
    # `seconds` is null if an endpoint needs no visit, for example because nothing is due soon or it was removed.
    claimable = [row for row in rows if row["seconds"] is not None]
    return ScanPage(
        due_in={row["endpoint_id"]: row["seconds"] for row in claimable},
        resume_after=rows[-1]["endpoint_id"] if len(rows) == SCAN_SIZE else FIRST_ENDPOINT,
        ownership=_ownership([row for row in claimable if row["seconds"] <= 0]),
    )


def holder_of(row: asyncpg.Record) -> CapacityHolder:
    return CapacityHolder(sys.intern(row["tenant"]), EndpointStanding(row["standing"]))


def _ownership(rows: Sequence[asyncpg.Record]) -> Ownership:
    holders = {row["endpoint_id"]: holder_of(row) for row in rows}
    return Ownership(holders, has_several_tenants=not rows or rows[0]["has_several_tenants"])


async def _rewind(connection: Connection, rows: Sequence[asyncpg.Record]) -> None:
    """Move each endpoint's read position back to `missed_from`, the due time of a delivery that claims have missed."""
    if missed := {row["endpoint_id"]: row["missed_from"] for row in rows if row["missed_from"] is not None}:
        await connection.execute(statements.text("rewind_queues"), list(missed), list(missed.values()))
