"""Find ready deliveries for the one dispatcher that publishes them to the broker.

At most one process holds the publishing lock. A stalled or unreachable holder loses it within
`LEADER_IDLE_TIMEOUT_SECONDS`. The holder tracks in memory which deliveries it has published.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

from relay.store.db import statements
from relay.store.db.database import Connection, Database, throw_away
from relay.store.maintenance.health import DISPATCHER, PRESENT_SECONDS
from relay.store.queue.deliveries import DEFAULT_GATES, EVERYTHING, FIRST_LANE, Gates

PUBLISHING_LOCK = 0x52454C50
"""The advisory lock held by the publishing dispatcher."""

SILENT_SECONDS = 5.0
"""Idle time after which the server frees the lock. The leader must query more often than this."""

MOST_LANES, MOST_OPEN_LANES = 512, 64
"""Limits per scan on all endpoints and on unblocked, non-suspect endpoints. They must match `find_ready`."""

MOST_OF_A_LANE = 2_000
"""Maximum number of deliveries per endpoint in one scan, regardless of the number of dispatchers."""

Row = tuple[UUID, datetime | None]
"""A delivery id and its last claim time. After another claim, the publisher treats the delivery as new."""


@dataclass(frozen=True, slots=True)
class ReadyLane:
    """An endpoint's claimable deliveries in due order. `rows` is empty if the endpoint is blocked.

    `block_marker` changes whenever the endpoint has been blocked. `is_suspect` means that it failed to respond last
    time or has not responded recently.
    """

    endpoint_id: UUID
    closings: str | None
    rows: tuple[Row, ...]
    is_doubtful: bool = False


@dataclass(frozen=True, slots=True)
class Look:
    """The result of scanning the endpoints after `after`.

    `resume_after` is the next cursor, or `FIRST_LANE` after the last endpoint. `is_unmarked` means that an endpoint is
    blocked and no claim has recorded that yet.
    """

    after: UUID
    lanes: tuple[ReadyLane, ...]
    resume_after: UUID
    is_unmarked: bool


class Leadership:
    """Queries on the session that holds the publishing lock."""

    def __init__(self, connection: Connection, gates: Gates) -> None:
        self._connection = connection
        self._gates = gates

    async def look(self, *, after: UUID, most_of_a_lane: int) -> Look:
        """Return the claimable deliveries of the next endpoints, up to `max_per_endpoint` per running dispatcher.

        Driver errors are translated by the enclosing `leading` block.
        """
        rows = await self._connection.fetch(
            statements.text("find_ready"),
            after,
            most_of_a_lane,
            self._gates.breaker is not None,
            MOST_OF_A_LANE,
            DISPATCHER,
            PRESENT_SECONDS,
        )
        opens = sum(row["room"] > 0 and not row["doubtful"] for row in rows)
        is_cut = len(rows) >= MOST_LANES or opens >= MOST_OPEN_LANES
        return Look(
            after=after,
            lanes=tuple(
                ReadyLane(
                    row["endpoint_id"],
                    row["closings"],
                    tuple(zip(row["deliveries"] or (), row["claims"] or (), strict=True)),
                    row["doubtful"],
                )
                for row in rows
            ),
            resume_after=rows[-1]["endpoint_id"] if is_cut else FIRST_LANE,
            is_unmarked=any(row["is_unmarked"] for row in rows),
        )

    async def seconds_to_next_due(self) -> float | None:
        """Return `Queue.seconds_to_next_due` for a process with nothing in flight."""
        everything = EVERYTHING
        seconds: float | None = await self._connection.fetchval(
            statements.text("next_due"),
            everything.lanes,
            everything.busy,
            everything.windows,
            everything.others,
            self._gates.breaker is not None,
            everything.doubtful,
        )
        return seconds


class Announcing:
    """The election of the dispatcher that publishes ready deliveries."""

    def __init__(
        self, database: Database, gates: Gates = DEFAULT_GATES, *, silent_seconds: float = SILENT_SECONDS
    ) -> None:
        self._database = database
        self._silent_seconds = silent_seconds
        self._gates = gates

    @asynccontextmanager
    async def leading(self) -> AsyncIterator[Leadership | None]:
        """Hold the publishing lock for the block. Yield None if another process holds it.

        Raise `StoreUnavailable` if the database becomes unavailable or ends the session.
        """
        async with self._database.kept_connection() as connection:
            held = await connection.fetchval(
                statements.text("try_publishing_lock"), PUBLISHING_LOCK, f"{self._silent_seconds:g}s"
            )
            if not held:
                yield None
                return
            try:
                yield Leadership(connection, self._gates)
                await connection.fetchval(statements.text("release_session_lock"))
            finally:
                # Closing the session releases the lock and drops its idle timeout.
                throw_away(connection)
