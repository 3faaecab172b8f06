"""Run the database queries for `relay verify`.

Each check is one statement over a bounded range, so it sees a consistent snapshot and holds it only briefly. The only
write is the result of a completed verification.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.events.envelope import JournalPosition
from relay.domain.events.verification import Fault, FaultKind, Tally, Verification, stretch
from relay.store.db import statements
from relay.store.db.database import Database

MOST_STRAYS = 1_000
"""Maximum number of out-of-range rows reported per partition or day."""

_OF_DELIVERIES = {
    FaultKind.DELIVERY_WITHOUT_RECEIPT,
    FaultKind.MISPLACED_DELIVERY,
    FaultKind.DELIVERY_DIFFERS,
    FaultKind.DELIVERY_WITHOUT_ENDPOINT,
    FaultKind.IMPOSSIBLE_STATE,
    FaultKind.VOID_MISMATCH,
    FaultKind.LEFTOVER_DELIVERY,
}


@dataclass(frozen=True, slots=True)
class Extent:
    """The journal's size at one time: each partition's next number, and the highest id (None if empty).

    `positions` counts the assigned positions that have not been pruned.
    """

    next_numbers: dict[int, int]
    last_id: UUID | None
    positions: int


@dataclass(frozen=True, slots=True)
class Positions:
    """The result of checking one partition's positions up to `below` (exclusive)."""

    below: int
    events: int
    first: int | None
    last: int | None
    pruned: int
    faults: tuple[Fault, ...]


@dataclass(frozen=True, slots=True)
class Strays:
    """Rows that lie outside the ranges covered by the normal scan."""

    faults: tuple[Fault, ...]


@dataclass(frozen=True, slots=True)
class Records:
    """The totals and inconsistencies in a range of ids."""

    tally: Tally
    faults: tuple[Fault, ...]


@dataclass(frozen=True, slots=True)
class KeyPlace:
    """A position in the scan of idempotency keys."""

    tenant: str = ""
    source: str = ""
    key: str = ""


@dataclass(frozen=True, slots=True)
class Keys:
    """The result of checking a window of idempotency keys. `after` is the next cursor, or None at the end."""

    after: KeyPlace | None
    faults: tuple[Fault, ...]


class Verifying:
    """Journal consistency checks. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def extent(self) -> Extent:
        """Return the journal's current size.

        Every number below a partition's next number is final, because an append locks the partition's head until it
        commits or rolls back. A number that is missing there will never appear.
        """
        row = await self._row("measure_extent")
        heads = dict(zip(row["partitions"], row["next_numbers"], strict=True))
        return Extent(heads, row["last_id"], max(sum(heads.values()) - len(heads) - row["pruned"], 0))

    async def strays(self) -> Strays:
        """Find positions that no partition head has assigned."""
        rows = await self._rows("stray_positions", MOST_STRAYS)
        positions = (JournalPosition(row["partition"], row["number"]) for row in rows)
        return Strays(tuple(Fault(FaultKind.STRAY_POSITION, str(position)) for position in positions))

    async def positions(self, partition: int, start: int, below: int, window: int) -> Positions:
        """Check the next `window` positions of a partition, from `start` up to `below` (exclusive)."""
        row = await self._row("walk_positions", partition, start, below, window)
        missing = list(zip(row["missing_firsts"], row["missing_lasts"], strict=True))
        risen = list(zip(row["risen_firsts"], row["risen_lasts"], strict=True))
        twins = [(number, number) for number in row["twins"]]
        faults = [
            Fault(kind, stretch(partition, first, last), last - first + 1)
            for kind, stretches in (
                (FaultKind.MISSING_POSITION, missing),
                (FaultKind.PRUNED_POSITION, risen),
                (FaultKind.DUPLICATE_POSITION, twins),
            )
            for first, last in stretches
        ]
        return Positions(
            below=row["below"],
            events=row["rows"],
            first=row["first"],
            last=row["last"],
            pruned=row["pruned"],
            faults=tuple(faults),
        )

    async def next_day(self, day: date) -> date | None:
        """Return the first day on or after `day` that has any rows, or None."""
        row = await self._row("next_records", ids.first_of(day), day)
        found = [ids.day_of(each) for each in (row["receipt"], row["delivery"]) if each is not None]
        if row["day"] is not None:
            found.append(row["day"])
        return min(found, default=None)

    async def events_of_other_days(self, day: date) -> Strays:
        """Find events stored under `day` whose ids belong to another day."""
        rows = await self._rows("events_of_other_days", day, ids.first_of(day), ids.last_of(day), MOST_STRAYS)
        return Strays(tuple(_fault(FaultKind.WRONG_DAY, row["receipt_id"]) for row in rows))

    async def end_of_window(self, day: date, first: UUID, last: UUID, window: int) -> UUID:
        """Return the last id, at most `last`, of a range with about `window` rows per table.

        The range never separates a receipt from its deliveries.
        """
        row = await self._row("end_of_window", first, last, day, window)
        beyond: UUID | None = row[0]
        if beyond is None:
            return last
        start = ids.delivery_range(beyond)[0]
        if start <= first:  # One receipt has more deliveries than the window.
            return min(ids.delivery_range(first)[1], last)
        return UUID(int=start.int - 1)

    async def records(self, day: date, first: UUID, last: UUID) -> Records:
        """Cross-check one day's events, receipts and deliveries in an id range."""
        row = await self._row("examine_records", first, last, day)
        faults = (
            _fault(FaultKind(kind), identity, deliveries)
            for kind, identity, deliveries in zip(row["kinds"], row["ids"], row["deliveries"], strict=True)
        )
        return Records(
            Tally(
                events=row["events"],
                void=row["void"],
                matched=row["matched"],
                delivered=row["delivered"],
                waiting=row["waiting"],
                dead=row["dead"],
                discarded=row["discarded"],
                no_route=row["no_route"],
            ),
            tuple(faults),
        )

    async def keys(self, after: KeyPlace, window: int) -> Keys:
        """Check the next `window` idempotency keys after the cursor."""
        row = await self._row("examine_keys", after.tenant, after.source, after.key, window)
        named = zip(row["tenants"], row["sources"], row["keys"], strict=True)
        faults = tuple(Fault(FaultKind.KEY_WITHOUT_EVENT, " ".join(parts)) for parts in named)
        if row["last_tenant"] is None:
            return Keys(None, faults)
        return Keys(KeyPlace(row["last_tenant"], row["last_source"], row["last_key"]), faults)

    async def keep(self, verification: Verification) -> None:
        """Store the result of a completed verification for the metrics."""
        async with self._database.connection() as connection:
            await connection.execute(
                statements.text("keep_verification"),
                verification.ok,
                verification.tally.events,
                verification.unaccounted,
                sum(found.count for found in verification.faults),
            )

    async def _rows(self, statement: str, *arguments: object) -> list[asyncpg.Record]:
        async with self._database.connection() as connection:
            return list(await connection.fetch(statements.text(statement), *arguments))

    async def _row(self, statement: str, *arguments: object) -> asyncpg.Record:
        (row,) = await self._rows(statement, *arguments)
        return row


def _fault(kind: FaultKind, identity: UUID, deliveries: int = 0) -> Fault:
    place = str(identity) if kind in _OF_DELIVERIES else ids.write(ids.RECEIPT, identity)
    return Fault(kind, place, deliveries=deliveries)
