"""Find ready deliveries for the one dispatcher that publishes them to the broker.

The broker is an optional message queue that tells the dispatchers which deliveries to claim.

At most one process holds the publishing lock. A stalled or unreachable holder loses it within
`LEADER_IDLE_TIMEOUT_SECONDS`. The holder tracks in memory which deliveries it has published.
"""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

import asyncpg

from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from relay.store.db import statements
from relay.store.db.calls import Connection
from relay.store.db.database import Database, discard_connection
from relay.store.maintenance.health import DISPATCHER, PRESENT_SECONDS
from relay.store.queue.limits import DEFAULT_LIMITS, QueueLimits
from relay.store.queue.scans import FIRST_ENDPOINT, holder_of, scan_page

PUBLISHING_LOCK = 0x52454C50  # The key of the advisory lock: "RELP" in ASCII.

LEADER_IDLE_TIMEOUT_SECONDS = 5.0
"""PostgreSQL ends the session that holds the publishing lock after it has been idle for this long."""

MAX_ENDPOINTS, MAX_OPEN_ENDPOINTS = 512, 64
"""Limits on one scan for ready deliveries. Both values must match the `find_ready` SQL statement.

The scan stops after `MAX_ENDPOINTS` endpoints in total, or after `MAX_OPEN_ENDPOINTS` responsive, unblocked endpoints.
"""

MAX_PER_ENDPOINT = 2_000
"""Maximum number of deliveries per endpoint in one scan, regardless of the number of dispatchers."""

ReadyDelivery = tuple[UUID, datetime | None]
"""A delivery id and the time of its last claim. A claim uses up the broker message, so a retry needs a new one."""


@dataclass(frozen=True, slots=True)
class ReadyQueue:
    """An endpoint's claimable deliveries, in the order in which to claim them.

    Attributes:
        block_marker: An opaque value that changes each time the endpoint becomes blocked.
        rows: The deliveries. Empty if the endpoint is blocked, for example by a circuit breaker.
        holder: The endpoint's tenant, and how likely the endpoint is to respond soon. Ignore it if `rows` is empty.
    """

    endpoint_id: UUID
    block_marker: str | None
    rows: tuple[ReadyDelivery, ...]
    holder: CapacityHolder


@dataclass(frozen=True, slots=True)
class ReadyScan:
    """The result of one scan for ready deliveries, which started at the cursor `after`.

    `resume_after` is the next cursor, or `FIRST_ENDPOINT` if the scan reached the end. `is_unmarked` means that a limit
    is blocking one of the endpoints, but the database has no record of that yet.
    """

    after: UUID
    queues: tuple[ReadyQueue, ...]
    resume_after: UUID
    is_unmarked: bool


class PublisherSession:
    """Queries for ready deliveries, run on the database session of the dispatcher that publishes to the broker."""

    def __init__(self, connection: Connection, limits: QueueLimits) -> None:
        self._connection = connection
        self._limits = limits

    async def scan(self, *, after: UUID, max_per_endpoint: int) -> ReadyScan:
        """Return the claimable deliveries of the endpoints that follow the cursor `after`.

        The limit for each endpoint is `max_per_endpoint` times the number of running dispatchers.
        """
        rows = await self._find_ready(after, max_per_endpoint, None)
        responsive = [row for row in rows if row["standing"] == EndpointStanding.RESPONSIVE]
        open_count = sum(1 for row in responsive if row["capacity"] > 0)
        is_truncated = len(rows) >= MAX_ENDPOINTS or open_count >= MAX_OPEN_ENDPOINTS
        return ReadyScan(
            after=after,
            queues=tuple(map(_ready_queue, rows)),
            resume_after=rows[-1]["endpoint_id"] if is_truncated else FIRST_ENDPOINT,
            is_unmarked=any(row["is_unmarked"] for row in rows),
        )

    async def read(self, endpoints: Sequence[UUID], *, max_per_endpoint: int) -> Sequence[ReadyQueue]:
        """Like `scan`, for up to `MAX_OPEN_ENDPOINTS` given endpoints."""
        # A cursor just below an endpoint's id makes the scan start at that endpoint.
        cursors = [UUID(int=max(endpoint.int - 1, 0)) for endpoint in sorted(endpoints)]
        rows = await self._find_ready(FIRST_ENDPOINT, max_per_endpoint, cursors)
        found = {row["endpoint_id"]: row for row in rows}
        return [_ready_queue(found[endpoint]) for endpoint in endpoints if endpoint in found]

    async def _find_ready(self, after: UUID, limit: int, cursors: list[UUID] | None) -> list[asyncpg.Record]:
        use_breaker = self._limits.breaker is not None
        return await self._connection.fetch(
            statements.text("find_ready"),
            after,
            limit,
            use_breaker,
            MAX_PER_ENDPOINT,
            DISPATCHER,
            PRESENT_SECONDS,
            cursors,
        )

    async def seconds_to_next_due(self, horizon_seconds: float = 0.0) -> float | None:
        """Return the seconds until a delivery can be claimed, ignoring concurrency limits.

        This checks only the first page of endpoints, for deliveries that are due within `horizon_seconds`. Polling
        covers the others.
        """
        page = await scan_page(self._connection, self._limits, FIRST_ENDPOINT, horizon_seconds=horizon_seconds)
        return min(page.due_in.values(), default=None)


def _ready_queue(row: asyncpg.Record) -> ReadyQueue:
    deliveries = tuple(zip(row["deliveries"] or (), row["claims"] or (), strict=True))
    return ReadyQueue(row["endpoint_id"], row["block_marker"], deliveries, holder_of(row))


class PublisherElection:
    """The election of the dispatcher that publishes ready deliveries."""

    def __init__(
        self,
        database: Database,
        limits: QueueLimits = DEFAULT_LIMITS,
        *,
        silent_seconds: float = LEADER_IDLE_TIMEOUT_SECONDS,
    ) -> None:
        self._database = database
        self._idle_timeout_seconds = silent_seconds
        self._limits = limits

    @asynccontextmanager
    async def leading(self) -> AsyncIterator[PublisherSession | None]:
        """Try to become the dispatcher that publishes to the broker, until the block ends.

        Yield None if another process is the publisher. Raise `StoreUnavailable` if the database becomes unavailable or
        ends the session.
        """
        async with self._database.dedicated_connection() as connection:
            held = await connection.fetchval(
                statements.text("try_publishing_lock"), PUBLISHING_LOCK, f"{self._idle_timeout_seconds:g}s"
            )
            if not held:
                yield None
                return
            try:
                yield PublisherSession(connection, self._limits)
                await connection.fetchval(statements.text("release_session_lock"))
            finally:
                # Closing the session releases the lock and drops its idle timeout.
                discard_connection(connection)
