"""The journal followed by its positions: what came in since a place, and what became of it.

Owns the reading. Positions are gapless and in the order of commits, so whoever goes on behind the last one that he was
told misses nothing and is told nothing twice, in whichever process he asks. Invariants: an event is told once it is on
the quorum, and none that is void; a place that is answered has nothing unseen below it.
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
"""How many positions are looked back at most, other tenants' of the same partition among them."""

MOST_EVENTS = 500
"""How many events one look tells of; the rest is counted."""


@dataclass(frozen=True, slots=True)
class Became:
    """What became of an event so far. `trouble` is one consumer that has not acked it, and why."""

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
    """An event that came in. `is_for_consumer`: for the one that the look named; true where it named none."""

    number: int
    receipt_id: UUID
    type: str
    source: str
    received_at: datetime
    payload_bytes: int
    is_for_consumer: bool


@dataclass(frozen=True, slots=True)
class Followed:
    """A look: `place` is where the next one goes on. `arrivals` are the newest, in their order; `came` counts all, as
    far back as was looked."""

    place: JournalPosition
    came: int
    arrivals: tuple[Arrival, ...]


class Tail:
    """The end of one database's journal. Everything here raises `StoreUnavailable`."""

    def __init__(self, database: Database, barrier: Barrier, *, most_back: int = MOST_BACK) -> None:
        self._most_back = most_back
        self._database = database
        self._barrier = barrier

    async def follow(
        self, tenant: str, after: int, *, from_day: date, most: int = MOST_EVENTS, consumer: str | None = None
    ) -> Followed | None:
        """What came in behind a number, of the days from that one on. None while it cannot be known to stay."""
        timeline = self._barrier.timeline
        async with self._database.connection() as connection:
            rows = await connection.fetch(
                statements.text("follow_journal"), tenant, after, from_day, self._most_back, most, consumer
            )
        if not rows:
            return None
        return await self._confirmed(_followed(rows), after, timeline)

    async def at(self, tenant: str, numbers: Collection[int], *, from_day: date) -> list[Arrival]:
        """The tenant's events at these numbers, which were told before, of the days from that one on."""
        async with self._database.connection() as connection:
            rows = await connection.fetch(statements.text("events_at"), tenant, list(numbers), from_day)
        return [_arrival(row) for row in rows]

    async def became(self, tenant: str, receipts: Collection[UUID]) -> dict[UUID, Became]:
        """What became of these events so far. Left out are those that are void, pruned, or not the tenant's."""
        return {row["id"]: _became(row) for row in await self._about("sum_up_receipts", tenant, receipts)}

    async def gates(self, tenant: str, receipts: Collection[UUID]) -> dict[UUID, set[str]]:
        """The gates at which the first 100 pending deliveries of each of these events wait, `paused` among them."""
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
        # one that became void before the proof came is void for good; now no other can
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
