"""Check the integrity of all stored events, receipts and deliveries (`relay admin verify`).

The scan has three steps:

1. Check that the events in each journal partition are numbered without gaps.
2. Match events, receipts and deliveries by ID, one day at a time.
3. Check the idempotency keys.

The scan is safe to interrupt and to run on a live system. It ignores events added after it began.

The store calls the violations that it finds `faults`.
"""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from datetime import date, timedelta
from functools import partial
from uuid import UUID

from relay.app.installation import Installation, database_errors, one_line
from relay.app.wiring.runtime import system_runtime
from relay.domain import ids
from relay.domain.events.verification import PartitionSummary, VerificationBuilder, VerificationReport, ViolationKind
from relay.store.db.errors import CannotWrite, NotMigrated
from relay.store.db.migrate import check_migrated
from relay.store.journal.verify import (
    JournalExtent,
    JournalVerifier,
    KeyCursor,
    KeyScan,
    PositionScan,
    RecordScan,
    StrayScan,
)

STATEMENT_SECONDS = 60.0
"""The timeout for one query, which normally takes a quarter of a second."""

POSITIONS_WINDOW = 20_000
KEYS_WINDOW = 5_000

OnProgress = Callable[[int, int], None]
"""A callback that receives the number of completed steps and the total number of steps."""


@dataclass(slots=True)
class AdaptiveWindow:
    """The number of rows per query.

    `window` is for step 2, and is adjusted to keep queries short regardless of row size. `positions` and `keys` are the
    fixed sizes for steps 1 and 3.
    """

    window: int = 256
    minimum: int = 16
    maximum: int = 8_192
    short_seconds: float = 0.1
    long_seconds: float = 0.3
    positions: int = POSITIONS_WINDOW
    keys: int = KEYS_WINDOW

    def adjust(self, seconds: float) -> None:
        """Double the number of rows per query if the last query was fast, or halve it if the query was slow."""
        if seconds < self.short_seconds:
            self.window = min(self.window * 2, self.maximum)
        elif seconds > self.long_seconds:
            self.window = max(self.window // 2, self.minimum)


@dataclass(slots=True)
class _Progress:
    """The scan's progress. Each event counts as two steps: checking its journal position, and matching it with its
    receipt and deliveries.
    """

    total: int
    on_progress: OnProgress
    done: int = 0

    def advance(self, count: int) -> None:
        self.done = min(self.done + count, self.total)
        self.on_progress(self.done, self.total)


class Verifier:
    """A single scan of the journal for integrity violations. `clock` returns monotonic time in seconds."""

    def __init__(
        self,
        store: JournalVerifier,
        *,
        clock: Callable[[], float],
        on_progress: OnProgress,
        window_size: AdaptiveWindow | None = None,
    ) -> None:
        self._store = store
        self._clock = clock
        self._on_progress = on_progress
        self._window_size = window_size or AdaptiveWindow()
        self._builder = VerificationBuilder()

    async def run(self) -> VerificationReport:
        """Run the scan and return the report. May raise `StoreUnavailable`."""
        # Each query reads one batch of rows from a consistent snapshot, and only that batch is held in memory.
        extent = await self._store.extent()
        progress = _Progress(2 * extent.positions, self._on_progress)
        strays = await _confirmed(self._store.strays)  # Events at positions that were never assigned.
        self._builder.add(strays.faults)
        partitions = []
        for partition, next_number in sorted(extent.next_numbers.items()):
            if next_number > 1:  # Positions start at 1.
                partitions.append(await self._verify_partition(partition, next_number, progress))
        await self._verify_records(extent, progress)
        await self._verify_keys()
        # Leave out empty summaries. A restore also advances the positions of partitions that never had an event.
        used = [summary for summary in partitions if summary != PartitionSummary(summary.partition)]
        return replace(self._builder.build(used), restores=await self._store.restores())

    async def _verify_partition(self, partition: int, below: int, progress: _Progress) -> PartitionSummary:
        """Check a journal partition's positions from 1 up to, but not including, `below`."""
        summary = PartitionSummary(partition)
        start = 1
        while start < below:
            result = await _confirmed(
                partial(self._store.positions, partition, start, below, self._window_size.positions)
            )
            self._builder.add(result.faults)
            gap_sizes = [
                violation.count for violation in result.faults if violation.kind is ViolationKind.MISSING_POSITION
            ]
            summary = replace(
                summary,
                first=result.first if summary.first is None else summary.first,
                last=summary.last if result.last is None else result.last,
                gaps=summary.gaps + len(gap_sizes),
                missing=summary.missing + sum(gap_sizes),
                pruned=summary.pruned + result.pruned,
            )
            start = result.below  # The query covered the positions below this one.
            progress.advance(result.events)
        return summary

    async def _verify_records(self, extent: JournalExtent, progress: _Progress) -> None:
        """Check that events, receipts and deliveries match. Skip events that were added after the scan began."""
        day = await self._store.next_day(date.min)
        while day is not None:
            strays = await _confirmed(partial(self._store.events_of_other_days, day))
            self._builder.add(strays.faults)
            last_id = ids.last_of(day)
            if extent.last_id is not None:
                last_id = min(last_id, extent.last_id)
            await self._verify_day(day, last_id, progress)
            if day == date.max:
                return
            day = await self._store.next_day(day + timedelta(days=1))

    async def _verify_day(self, day: date, last: UUID, progress: _Progress) -> None:
        first = ids.first_of(day)
        while first <= last:
            started = self._clock()
            end = await self._store.end_of_window(day, first, last, self._window_size.window)
            result = await _confirmed(partial(self._store.records, day, first, end))
            self._window_size.adjust(self._clock() - started)
            self._builder.add(result.faults)
            self._builder.tally += result.tally
            # A void event was stored but not replicated, so Relay never accepted it.
            progress.advance(result.tally.events + result.tally.void)
            if end == last:
                return
            first = UUID(int=end.int + 1)

    async def _verify_keys(self) -> None:
        after: KeyCursor | None = KeyCursor()
        while after is not None:
            result = await _confirmed(partial(self._store.keys, after, self._window_size.keys))
            self._builder.add(result.faults)
            after = result.after


async def _confirmed[ScanResult: (StrayScan, PositionScan, RecordScan, KeyScan)](
    query: Callable[[], Awaitable[ScanResult]],
) -> ScanResult:
    """Run a verification query. If it finds violations, repeat it and keep only the violations found both times."""
    result = await query()
    if not result.faults:
        return result
    before = set(result.faults)
    again = await query()
    return replace(again, faults=tuple(violation for violation in again.faults if violation in before))


async def verify(
    installation: Installation, on_progress: OnProgress, warn: Callable[[str], None]
) -> VerificationReport:
    """Check the database's integrity and save the result in the database. May raise `CannotRun`.

    The scan uses one connection. If the result cannot be saved, as on a read-only standby, `warn` is called.
    """
    async with installation.database("relay verify", 1, timeout=STATEMENT_SECONDS) as database:
        with database_errors(NotMigrated):
            await check_migrated(database)
            store = JournalVerifier(database)
            report = await Verifier(store, clock=system_runtime().monotonic, on_progress=on_progress).run()
            await _save_report(store, report, warn)
    return report


async def _save_report(store: JournalVerifier, report: VerificationReport, warn: Callable[[str], None]) -> None:
    try:
        await store.save_result(report)
    except CannotWrite as error:
        warn(
            f"Could not save the result, so the relay_unaccounted_deliveries metric was not updated: {one_line(error)}"
        )
