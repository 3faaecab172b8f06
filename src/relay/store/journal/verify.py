"""Run the database queries for `relay admin verify`.

Each check is one statement over a bounded range, so it sees a consistent snapshot and holds it only briefly. The only
write is the result of a completed verification.

An event's position is its number within one of the journal's partitions. Positions start at 1 and have no gaps, except
for those that were pruned or that a restore from a backup skipped. Independently of that, events are stored by day.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import date
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.events.envelope import JournalPosition
from relay.domain.events.restores import Restore
from relay.domain.events.verification import (
    VerificationCounts,
    VerificationReport,
    Violation,
    ViolationKind,
    format_position_range,
)
from relay.store.db.calls import read_row
from relay.store.db.database import Database

MAX_STRAYS = 1_000
"""Maximum number of misplaced journal rows to report per partition or day."""

# These violations name a delivery's id instead of a receipt's.
_DELIVERY_VIOLATIONS = {
    ViolationKind.DELIVERY_WITHOUT_RECEIPT,
    ViolationKind.MISPLACED_DELIVERY,
    ViolationKind.DELIVERY_DIFFERS,
    ViolationKind.DELIVERY_WITHOUT_ENDPOINT,
    ViolationKind.IMPOSSIBLE_STATE,
    ViolationKind.VOID_MISMATCH,
    ViolationKind.LEFTOVER_DELIVERY,
}


@dataclass(frozen=True, slots=True)
class JournalExtent:
    """The size of the journal at one point in time.

    `next_numbers` maps each partition to the next position that it will assign. `last_id` is the highest id, or None if
    the journal is empty. `positions` counts the assigned positions that were neither pruned nor skipped.
    """

    next_numbers: dict[int, int]
    last_id: UUID | None
    positions: int


@dataclass(frozen=True, slots=True)
class PositionScan:
    """The result of checking one partition's positions up to `below` (exclusive), where the next scan starts.

    `events` counts the events found, and `first` and `last` are their lowest and highest positions. `pruned` counts the
    pruned positions in the range.
    """

    below: int
    events: int
    first: int | None
    last: int | None
    pruned: int
    faults: tuple[Violation, ...]


@dataclass(frozen=True, slots=True)
class StrayScan:
    """The violations for misplaced events, which are stored at an unassigned position or under the wrong day."""

    faults: tuple[Violation, ...]


@dataclass(frozen=True, slots=True)
class RecordScan:
    """The counts and violations found by cross-checking events, receipts and deliveries in a range of ids."""

    tally: VerificationCounts
    faults: tuple[Violation, ...]


@dataclass(frozen=True, slots=True)
class KeyCursor:
    """A position in the scan of idempotency keys."""

    tenant: str = ""
    source: str = ""
    key: str = ""


@dataclass(frozen=True, slots=True)
class KeyScan:
    """The result of checking a batch of idempotency keys. `after` is the next cursor, or None at the end."""

    after: KeyCursor | None
    faults: tuple[Violation, ...]


class JournalVerifier:
    """Journal consistency checks. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def extent(self) -> JournalExtent:
        """Return the journal's current size.

        The result covers only committed appends, so a position that is missing within it is a real gap.
        """
        # An append locks its partition's position counter until it commits or rolls back, so every position below the
        # counter is final.
        row = await self._row("measure_extent")
        next_numbers = dict(zip(row["partitions"], row["next_numbers"], strict=True))
        assigned = sum(next_number - 1 for next_number in next_numbers.values())
        positions = assigned - row["pruned"] - row["skipped"]
        return JournalExtent(next_numbers, row["last_id"], max(positions, 0))

    async def restores(self) -> tuple[Restore, ...]:
        """Return the recorded restores, oldest first."""
        return tuple(await self._database.fetch("list_restores", into=Restore))

    async def strays(self) -> StrayScan:
        """Find events at journal positions that their partition has not assigned."""
        rows = await self._database.fetch("stray_positions", MAX_STRAYS)
        positions = (JournalPosition(row["partition"], row["number"]) for row in rows)
        return StrayScan(tuple(Violation(ViolationKind.STRAY_POSITION, str(position)) for position in positions))

    async def positions(self, partition: int, start: int, below: int, window: int) -> PositionScan:
        """Check the next `window` positions of a partition, from `start` up to `below` (exclusive)."""
        row = await self._row("walk_positions", partition, start, below, window)
        ranges_by_kind: dict[ViolationKind, Iterable[tuple[int, int]]] = {
            ViolationKind.MISSING_POSITION: zip(row["missing_firsts"], row["missing_lasts"], strict=True),
            # These are recorded as pruned, but still have events.
            ViolationKind.PRUNED_POSITION: zip(row["unexpected_firsts"], row["unexpected_lasts"], strict=True),
            ViolationKind.DUPLICATE_POSITION: [(number, number) for number in row["duplicates"]],
        }
        faults = []
        for kind, ranges in ranges_by_kind.items():
            for first, last in ranges:
                faults.append(Violation(kind, format_position_range(partition, first, last), count=last - first + 1))
        return read_row(row, PositionScan, events=row["rows"], faults=faults)

    async def next_day(self, day: date) -> date | None:
        """Return the first day on or after `day` that has any rows, or None."""
        row = await self._row("next_records", ids.first_of(day), day)
        days = [ids.day_of(row_id) for row_id in (row["receipt"], row["delivery"]) if row_id is not None]
        if row["day"] is not None:
            days.append(row["day"])
        return min(days, default=None)

    async def events_of_other_days(self, day: date) -> StrayScan:
        """Find events that are stored under `day` although the timestamp in their id is from another day."""
        rows = await self._database.fetch("events_of_other_days", day, ids.first_of(day), ids.last_of(day), MAX_STRAYS)
        return StrayScan(tuple(_violation(ViolationKind.WRONG_DAY, row["receipt_id"]) for row in rows))

    async def end_of_window(self, day: date, first: UUID, last: UUID, window: int) -> UUID:
        """Return the last id of the batch that starts at `first`.

        The batch has about `window` rows per table and ends at `last` or earlier. A receipt and its deliveries are
        always in the same batch.
        """
        row = await self._row("end_of_window", first, last, day, window)
        first_excluded: UUID | None = row[0]
        if first_excluded is None:
            return last
        # The ids of a receipt and its deliveries form one range. End the batch before the range that does not fit.
        next_batch_start, _ = ids.delivery_range(first_excluded)
        if next_batch_start <= first:  # One receipt has more deliveries than fit in a batch, so take all of them.
            _, last_delivery = ids.delivery_range(first)
            return min(last_delivery, last)
        return UUID(int=next_batch_start.int - 1)

    async def records(self, day: date, first: UUID, last: UUID) -> RecordScan:
        """Cross-check one day's events, receipts and deliveries in an id range."""
        row = await self._row("examine_records", first, last, day)
        faults = (
            _violation(ViolationKind(kind), row_id, deliveries)
            for kind, row_id, deliveries in zip(row["kinds"], row["ids"], row["deliveries"], strict=True)
        )
        return RecordScan(read_row(row, VerificationCounts), tuple(faults))

    async def keys(self, after: KeyCursor, window: int) -> KeyScan:
        """Check the next `window` idempotency keys after the cursor."""
        row = await self._row("examine_keys", after.tenant, after.source, after.key, window)
        keys_without_event = zip(row["tenants"], row["sources"], row["keys"], strict=True)
        faults = tuple(Violation(ViolationKind.KEY_WITHOUT_EVENT, " ".join(parts)) for parts in keys_without_event)
        if row["last_tenant"] is None:
            return KeyScan(None, faults)
        return KeyScan(KeyCursor(row["last_tenant"], row["last_source"], row["last_key"]), faults)

    async def save_result(self, verification: VerificationReport) -> None:
        """Store the result of a completed verification so that it can be reported in metrics."""
        await self._database.execute(
            "save_verification",
            verification.ok,
            verification.tally.events,
            verification.unaccounted,
            sum(violation.count for violation in verification.faults),
        )

    async def _row(self, statement: str, *arguments: object) -> asyncpg.Record:
        (row,) = await self._database.fetch(statement, *arguments)
        return row


def _violation(kind: ViolationKind, row_id: UUID, deliveries: int = 0) -> Violation:
    """Build a violation. `row_id` is a delivery's id or a receipt's, depending on `kind`."""
    printed_id = str(row_id) if kind in _DELIVERY_VIOLATIONS else ids.write(ids.RECEIPT, row_id)
    return Violation(kind, printed_id, deliveries=deliveries)
