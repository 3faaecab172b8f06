"""Verifying a healthy database accounts for every state and for pruned events."""

import asyncio
from datetime import date
from uuid import UUID

import pytest

from relay.domain.events.verification import PartitionSummary, VerificationCounts, VerificationReport, ViolationKind
from relay.store.journal.verify import JournalVerifier, RecordScan
from tests.store import bulk
from tests.store.harness import Harness, event
from tests.store.verification import (
    EVENTS,
    MATCHED,
    NO_ROUTE,
    OTHER_PARTITION,
    VOID,
    populate_all_states,
    run_verification,
    run_verifier,
    violation_kinds,
)

EMPTY = VerificationReport(VerificationCounts(), (), (), 0)
LAST = EVENTS + VOID - 3
"""The last position in the default tenant's partition, which has all events except the other tenant's three."""


async def test_empty_journal_passes(harness: Harness) -> None:
    report = await run_verification(harness)
    assert report == EMPTY
    assert report.ok
    assert report.gapless


@pytest.mark.parametrize("window", [1, 2, 256])
async def test_every_state_is_counted_at_any_window_size(harness: Harness, window: int) -> None:
    await populate_all_states(harness)
    report = await run_verification(harness, window=window)
    assert report.faults == ()
    assert report.tally == VerificationCounts(
        events=EVENTS, void=VOID, matched=MATCHED, delivered=14, waiting=5, dead=2, discarded=1, no_route=NO_ROUTE
    )
    assert report.partitions == (PartitionSummary(6, 1, LAST), PartitionSummary(OTHER_PARTITION, 1, 3))
    assert report.ok


async def test_appends_during_verification_are_harmless(harness: Harness) -> None:
    await populate_all_states(harness)
    endpoint = await harness.add_endpoint()
    loop = asyncio.get_running_loop()
    appending: list[asyncio.Task[list[UUID]]] = []

    def append_another(_: int, __: int) -> None:
        appending.append(loop.create_task(harness.enqueue(1, endpoint)))

    report = await run_verification(harness, window=1, on_progress=append_another)
    await asyncio.gather(*appending)
    assert len(appending) > EVENTS
    assert report.faults == ()
    assert report.ok


async def test_pruned_positions_are_not_gaps(harness: Harness) -> None:
    await populate_all_states(harness)
    await prune(harness, OTHER_PARTITION, 1, 2)
    report = await run_verification(harness)
    assert report.faults == ()
    assert report.partitions[1] == PartitionSummary(OTHER_PARTITION, 3, 3, pruned=2)


async def test_fully_pruned_partition_has_no_first_or_last(harness: Harness) -> None:
    await populate_all_states(harness)
    await prune(harness, OTHER_PARTITION, 1, 3)
    report = await run_verification(harness)
    assert report.ok
    assert report.partitions[1] == PartitionSummary(OTHER_PARTITION, pruned=3)


@pytest.mark.own_database
async def test_pruned_range_covers_only_its_positions(harness: Harness) -> None:
    await populate_all_states(harness)
    await prune(harness, 6, 4, 6)
    await harness.sql("update pruned_ranges set first = 5")
    report = await run_verification(harness)
    (violation,) = report.faults
    assert (violation.kind, violation.count, violation.first) == (ViolationKind.MISSING_POSITION, 1, ("p06:4",))
    assert report.partitions[0] == PartitionSummary(6, 1, LAST, gaps=1, missing=1, pruned=2)


async def test_leftovers_of_recently_pruned_day_are_allowed(harness: Harness) -> None:
    await populate_all_states(harness)
    await prune_events(harness, OTHER_PARTITION, 1, 1)
    assert (await run_verification(harness)).faults == ()


async def test_leftovers_of_long_pruned_day_are_violations(harness: Harness) -> None:
    await populate_all_states(harness)
    await prune_events(harness, OTHER_PARTITION, 1, 1)
    await harness.sql("update pruned_ranges set pruned_at = now() - interval '2 days'")
    report = await run_verification(harness)
    assert violation_kinds(report) == {ViolationKind.LEFTOVER_RECEIPT}
    assert report.unaccounted == 0
    await harness.sql("delete from receipts where journal_day = (select day from pruned_ranges)")
    assert violation_kinds(await run_verification(harness)) == {ViolationKind.LEFTOVER_DELIVERY}


async def test_event_pruned_with_pending_delivery_is_unaccounted(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    await prune_events(harness, 6, 1, 1)
    report = await run_verification(harness)
    assert (violation_kinds(report), report.unaccounted) == ({ViolationKind.LEFTOVER_RECEIPT}, 1)
    await harness.sql("delete from receipts")
    report = await run_verification(harness)
    assert (violation_kinds(report), report.unaccounted) == ({ViolationKind.LEFTOVER_DELIVERY}, 1)


@pytest.mark.own_database
async def test_verification_is_fast_without_statistics(harness: Harness) -> None:
    """Without statistics, a join may be planned for one row. A 10,000 by 10,000 nested loop would take minutes."""
    async with harness.database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, 3)
        await bulk.enqueue(connection, 10_000, endpoints)
    async with asyncio.timeout(30):
        report = await run_verification(harness, window=10_000)
    assert report.tally.matched == report.tally.waiting == 10_000


async def test_window_exceeds_limit_only_for_single_event(harness: Harness) -> None:
    endpoints = [await harness.add_endpoint() for _ in range(5)]
    await harness.enqueue(1, *endpoints)
    await harness.enqueue(4, endpoints[0])
    windows: list[int] = []

    class RecordingVerifier(JournalVerifier):
        async def records(self, day: date, first: UUID, last: UUID) -> RecordScan:
            scan = await super().records(day, first, last)
            windows.append(scan.tally.matched)
            return scan

    assert (await run_verifier(RecordingVerifier(harness.database), window=2)).ok
    assert [each for each in sorted(windows) if each] == [2, 2, 5]


async def test_progress_counts_each_event_twice_and_never_overshoots(harness: Harness) -> None:
    await populate_all_states(harness)
    progress: list[tuple[int, int]] = []
    await run_verification(harness, window=3, on_progress=lambda done, total: progress.append((done, total)))
    assert progress == sorted(progress)
    assert progress[-1] == (2 * (EVENTS + VOID), 2 * (EVENTS + VOID))


@pytest.mark.own_database
async def test_verification_writes_nothing(harness: Harness) -> None:
    await populate_all_states(harness)
    before = await rows_written(harness)
    await run_verification(harness)
    assert await rows_written(harness) == before


async def rows_written(world: Harness) -> int:
    """Count the rows inserted, updated or deleted in this database so far."""
    await world.sql("select pg_stat_force_next_flush()")
    rows = await world.value("select sum(n_tup_ins + n_tup_upd + n_tup_del)::bigint from pg_stat_user_tables")
    return int(rows)


async def prune_events(world: Harness, partition: int, first: int, last: int) -> None:
    """Delete events and record the range, as retention does, leaving their dependent rows."""
    await world.sql(
        "with pruned as (delete from journal where partition = $1 and number between $2 and $3 returning day, number)"
        " insert into pruned_ranges (day, partition, first, last)"
        " select day, $1, min(number), max(number) from pruned group by day",
        partition,
        first,
        last,
    )


async def prune(world: Harness, partition: int, first: int, last: int) -> None:
    """Delete events and all their dependent rows."""
    await prune_events(world, partition, first, last)
    orphaned = "not exists (select from journal j where j.receipt_id = {}.receipt_id)"
    await world.sql(f"delete from deliveries where {orphaned.format('deliveries')}")  # noqa: S608 - test constant
    await world.sql(f"delete from idempotency_keys where {orphaned.format('idempotency_keys')}")  # noqa: S608 - test constant
    await world.sql("delete from receipts r where not exists (select from journal j where j.receipt_id = r.id)")


async def test_result_is_saved_for_gauge(harness: Harness) -> None:
    await harness.append(event())
    store = JournalVerifier(harness.database)
    await store.save_result(EMPTY)
    report = await run_verification(harness)
    await store.save_result(report)
    rows = await harness.sql("select ok, events, unaccounted, faults from last_verification")
    assert [tuple(row) for row in rows] == [(True, 1, 0, 0)]
