"""Verify the whole journal and its receipts and deliveries (`relay verify`).

The scan first checks each partition's positions, up to the head at the start of the run. It then matches events,
receipts and deliveries by id, one day at a time, and finally checks the idempotency keys.

It is safe on a live system. Each query reads one snapshot of settled rows, and a violation counts only if a second
query confirms it. Only one window of rows is in memory, and an interrupted scan leaves nothing behind.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from datetime import date, timedelta
from functools import partial
from typing import TypeVar
from uuid import UUID

from relay.app.installation import Installation, away, one_line
from relay.app.wiring.runtime import ambient
from relay.domain import ids
from relay.domain.events.verification import Account, FaultKind, PartitionAccount, Verification
from relay.process.errors import CannotRun
from relay.store.db.errors import CannotWrite, NotMigrated, StoreUnavailable
from relay.store.db.migrate import check_migrated
from relay.store.journal.verify import Extent, KeyPlace, Keys, Positions, Records, Strays, Verifying

STATEMENT_SECONDS = 60.0
"""The timeout for one query, which normally takes a quarter of a second."""

POSITIONS_WINDOW = 20_000
KEYS_WINDOW = 5_000

Tell = Callable[[int, int], None]
"""Receives the number of completed steps and the total."""


ScanResult = TypeVar("ScanResult", Strays, Positions, Records, Keys)


@dataclass(slots=True)
class Pace:
    """The number of rows per query, adjusted to keep queries short regardless of row size."""

    window: int = 256
    least: int = 16
    most: int = 8_192
    short_seconds: float = 0.1
    long_seconds: float = 0.3
    positions: int = POSITIONS_WINDOW
    keys: int = KEYS_WINDOW

    def took(self, seconds: float) -> None:
        """Adjust the window size, given the duration of the last query."""
        if seconds < self.short_seconds:
            self.window = min(self.window * 2, self.most)
        elif seconds > self.long_seconds:
            self.window = max(self.window // 2, self.least)


@dataclass(slots=True)
class _Steps:
    """The scan's progress. Each event counts twice: once by position and once by id."""

    total: int
    tell: Tell
    done: int = 0

    def more(self, steps: int) -> None:
        self.done = min(self.done + steps, self.total)
        self.tell(self.done, self.total)


class Walk:
    """One verification run. `clock` is a monotonic clock in seconds."""

    def __init__(self, store: Verifying, *, clock: Callable[[], float], tell: Tell, pace: Pace | None = None) -> None:
        self._store = store
        self._clock = clock
        self._tell = tell
        self._pace = pace or Pace()
        self._account = Account()

    async def run(self) -> Verification:
        """Run the scan and return the report. May raise `StoreUnavailable`."""
        extent = await self._store.extent()
        steps = _Steps(2 * extent.positions, self._tell)
        self._account.add((await _confirmed(self._store.strays)).faults)
        partitions = [
            await self._partition(partition, below, steps)
            for partition, below in sorted(extent.next_numbers.items())
            if below > 1
        ]
        await self._records(extent, steps)
        await self._keys()
        return self._account.closed(partitions)

    async def _partition(self, partition: int, below: int, steps: _Steps) -> PartitionAccount:
        account = PartitionAccount(partition)
        start = 1
        while start < below:
            seen = await _confirmed(partial(self._store.positions, partition, start, below, self._pace.positions))
            self._account.add(seen.faults)
            missing = [fault.count for fault in seen.faults if fault.kind is FaultKind.MISSING_POSITION]
            account = replace(
                account,
                first=seen.first if account.first is None else account.first,
                last=account.last if seen.last is None else seen.last,
                gaps=account.gaps + len(missing),
                missing=account.missing + sum(missing),
                pruned=account.pruned + seen.pruned,
            )
            start = seen.below
            steps.more(seen.events)
        return account

    async def _records(self, extent: Extent, steps: _Steps) -> None:
        """Check by id all records that existed at the start, one daily partition at a time."""
        day: date | None = date.min
        while day is not None and (day := await self._store.next_day(day)) is not None:
            strays = await _confirmed(partial(self._store.events_of_other_days, day))
            self._account.add(strays.faults)
            await self._day(day, min(ids.last_of(day), extent.last_id or ids.last_of(day)), steps)
            day = day + timedelta(days=1) if day < date.max else None

    async def _day(self, day: date, last: UUID, steps: _Steps) -> None:
        first = ids.first_of(day)
        while first <= last:
            began = self._clock()
            end = await self._store.end_of_window(day, first, last, self._pace.window)
            seen = await _confirmed(partial(self._store.records, day, first, end))
            self._pace.took(self._clock() - began)
            self._account.add(seen.faults)
            self._account.tally += seen.tally
            steps.more(seen.tally.events + seen.tally.void)
            if end == last:
                return
            first = UUID(int=end.int + 1)

    async def _keys(self) -> None:
        after: KeyPlace | None = KeyPlace()
        while after is not None:
            seen = await _confirmed(partial(self._store.keys, after, self._pace.keys))
            self._account.add(seen.faults)
            after = seen.after


async def _confirmed(ask: Callable[[], Awaitable[ScanResult]]) -> ScanResult:
    """Run the query. If it finds violations, run it again and keep only those found both times."""
    seen = await ask()
    if not seen.faults:
        return seen
    before = set(seen.faults)
    again = await ask()
    return replace(again, faults=tuple(fault for fault in again.faults if fault in before))


async def verify(installation: Installation, tell: Tell, note: Callable[[str], None]) -> Verification:
    """Verify the database and store the result. May raise `CannotRun`.

    The scan uses one connection. On a standby the result cannot be stored, and `warn` is called instead.
    """
    async with installation.database("relay verify", 1, within=STATEMENT_SECONDS) as database:
        try:
            await check_migrated(database)
            store = Verifying(database)
            found = await Walk(store, clock=ambient().monotonic, tell=tell).run()
            await _keep(store, found, note)
        except NotMigrated as fault:
            raise CannotRun(str(fault)) from fault
        except StoreUnavailable as fault:
            raise away(fault) from fault
    return found


async def _keep(store: Verifying, found: Verification, note: Callable[[str], None]) -> None:
    try:
        await store.keep(found)
    except CannotWrite as fault:
        note(f"The gauge of unaccounted deliveries was not updated: {one_line(fault)}")
