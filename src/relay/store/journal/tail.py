"""Follow the journal by position and report the status of its events.

Positions are gapless and in commit order, so a reader that resumes from its last position gets no gaps or duplicates,
whichever process it asks. An event is reported only after it reaches the quorum, and void events are never reported. No
new event can appear below a returned position.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, replace
from datetime import date, datetime
from uuid import UUID

import asyncpg

from relay.domain.events.envelope import JournalPosition
from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.replication.barrier import Barrier

MOST_BACK = 10_000
"""Maximum number of positions scanned, including those of other tenants in the same partition."""

MOST_EVENTS = 500
"""Maximum number of events returned per poll. The rest are only counted."""


@dataclass(frozen=True, slots=True)
class Became:
    """An event's delivery progress. `trouble` names one failing endpoint and its error."""

    expected: int
    acked: int
    discarded: int
    dead: int
    retrying: int
    received: int
    next_at: datetime | None
    trouble: str | None
    reason: str | None
    outcome: str | None


@dataclass(frozen=True, slots=True)
class Arrival:
    """An event in the journal. `is_for_consumer` is true if it matches the endpoint filter or there is no filter."""

    number: int
    receipt_id: UUID
    type: str
    source: str
    received_at: datetime
    payload_bytes: int
    is_for_consumer: bool


@dataclass(frozen=True, slots=True)
class Followed:
    """The result of one poll.

    `position` is the cursor for the next poll. `arrivals` holds the newest events in order, and `total` counts all new
    events in the scanned range.
    """

    place: JournalPosition
    came: int
    arrivals: tuple[Arrival, ...]


class Tail:
    """A reader for the end of the journal. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, barrier: Barrier, *, most_back: int = MOST_BACK) -> None:
        self._most_back = most_back
        self._database = database
        self._barrier = barrier

    async def follow(
        self, tenant: str, after: int, *, from_day: date, most: int = MOST_EVENTS, consumer: str | None = None
    ) -> Followed | None:
        """Return the events after position `after`, from `from_day` on. Return None until the quorum confirms them."""
        timeline = self._barrier.timeline
        async with self._database.connection() as connection:
            rows = await connection.fetch(
                statements.text("follow_journal"), tenant, after, from_day, self._most_back, most, consumer
            )
        if not rows:
            return None
        return await self._confirmed(_followed(rows), after, timeline)

    async def at(self, tenant: str, numbers: Collection[int], *, from_day: date) -> list[Arrival]:
        """Return the tenant's events at previously reported positions, from `from_day` on."""
        async with self._database.connection() as connection:
            rows = await connection.fetch(statements.text("events_at"), tenant, list(numbers), from_day)
        return [_arrival(row) for row in rows]

    async def became(self, tenant: str, receipts: Collection[UUID]) -> dict[UUID, Became]:
        """Return each event's status, omitting void and pruned events and those of other tenants."""
        return {row["id"]: _became(row) for row in await self._about("sum_up_receipts", tenant, receipts)}

    async def gates(self, tenant: str, receipts: Collection[UUID]) -> dict[UUID, set[str]]:
        """Return the limits, including `paused`, that block the first 100 pending deliveries of each event."""
        found: dict[UUID, set[str]] = {each: set() for each in receipts}
        for row in await self._about("gates_of_receipts", tenant, receipts):
            found[row["receipt_id"]].add(row["gate"])
        return found

    async def _about(self, statement: str, tenant: str, receipts: Collection[UUID]) -> list[asyncpg.Record]:
        if not receipts:
            return []
        async with self._database.connection() as connection:
            return await connection.fetch(statements.text(statement), tenant, list(receipts))

    async def _confirmed(self, found: Followed, after: int, timeline: int) -> Followed | None:
        if not self._barrier.standbys_needed or found.place.number <= after:
            return found
        if self._barrier.missing is not None or not await self._barrier.confirmed(timeline):
            return None
        # An event may have been voided before the confirmation arrived. None can be voided after it.
        told = [each.receipt_id for each in found.arrivals]
        async with self._database.connection() as connection:
            void = {row[0] for row in await connection.fetch(statements.text("void_among"), told)}
        left = tuple(each for each in found.arrivals if each.receipt_id not in void)
        return replace(found, arrivals=left, came=found.came - len(found.arrivals) + len(left))


def _followed(rows: list[asyncpg.Record]) -> Followed:
    first = rows[0]
    new = [row for row in rows if row["id"] is not None]
    void = sum(row["is_void"] for row in new)
    return Followed(
        place=JournalPosition(first["partition"], first["head"]),
        came=(new[0]["came"] if new else 0) - void,
        arrivals=tuple(_arrival(row) for row in new if not row["is_void"]),
    )


def _arrival(row: asyncpg.Record) -> Arrival:
    return Arrival(
        number=row["number"],
        receipt_id=row["id"],
        type=row["type"],
        source=row["source"],
        received_at=row["received_at"],
        payload_bytes=row["bytes"],
        is_for_consumer=row["is_for_consumer"],
    )


def _became(row: asyncpg.Record) -> Became:
    return Became(
        expected=row["expected"],
        acked=row["acked"],
        discarded=row["discarded"],
        dead=row["dead"],
        retrying=row["retrying"],
        received=row["received"],
        next_at=row["next_at"],
        trouble=row["trouble"],
        reason=row["reason"],
        outcome=row["outcome"],
    )
