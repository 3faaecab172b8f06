"""Retention in dispatchers that are also delivering, or are blocked by other sessions."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

import asyncpg
import pytest

from relay.dispatcher.maintenance import pruner
from relay.dispatcher.maintenance.runner import MaintenanceLoop
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import AttemptsRecorded, Loop, LoopRetrying, LoopSucceeded, ReceiptsClosed
from relay.domain.telemetry.maintenance import DaysDropped, DayTable, EventsPruned, QueueMeasured, RetentionMeasured
from relay.store.disk.reclaim import SpaceReclaimer
from relay.store.maintenance.retention import Retention, RetentionPeriods
from tests.support.consistency import assert_consistent
from tests.support.dispatching import DEADLINE, TUNING, DispatchHarness
from tests.support.installation import eventually
from tests.support.partitions import DROP_FUTURE_PARTITIONS, backdate, create_partition, move_to_just_before
from tests.support.runtime import fast_runtime
from tests.support.servers.receiver import Receiver

pytestmark = [pytest.mark.own_database, pytest.mark.usefixtures("housekeeping")]

FAST_RUNTIME = fast_runtime(0.3)
"""A runtime in which once-a-minute loops run several times a second."""


async def value(harness: DispatchHarness, sql: str) -> Any:  # The column can have any type.
    async with harness.database.connection() as connection:
        return await connection.fetchval(sql)


async def until_true(harness, sql):
    await eventually(lambda: value(harness, sql), DEADLINE, sql)


async def deliver_in_past(harness: DispatchHarness, receiver: Receiver, number: int, *, days: int) -> None:
    """Deliver `number` events with a temporary dispatcher, then backdate them by `days`."""
    before = len(harness.emitted(ReceiptsClosed))
    receipts = await harness.events(number, await harness.endpoint(receiver.url("/ok")))
    async with harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)[before:]) == number)
    await backdate(harness.database, receipts, days)


async def test_concurrent_dispatchers_prune_expired_data_once(harness: DispatchHarness, receiver: Receiver) -> None:
    await deliver_in_past(harness, receiver, 5, days=40)
    for days in (33, 34, 35):
        await create_partition(harness.database, "delivery_attempts", datetime.now(UTC).date() - timedelta(days=days))
    async with harness.dispatching(runtime=FAST_RUNTIME), harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(
            lambda: bool(harness.emitted(EventsPruned)) and len(dropped(harness, DayTable.ATTEMPTS)) == 3
        )
        await until_true(harness, "select count(*) = 0 from receipts")
    assert [(each.count, each.kept) for each in harness.emitted(EventsPruned)] == [(5, 0)]
    assert len(dropped(harness, DayTable.JOURNAL)) == 1
    await assert_consistent(harness.dsn)


async def test_pruner_helps_another_only_when_that_one_is_behind(harness):
    oldest = datetime.now(UTC).date() - timedelta(days=41)
    for day in (oldest, oldest + timedelta(days=1)):
        await create_partition(harness.database, "journal", day)
    now, dropped_by_round = 0.0, []

    async def sleep(seconds):
        nonlocal now
        if seconds == pruner.INTERVAL_SECONDS:
            now += pruner.RETENTION_INTERVAL_SECONDS
            dropped_by_round.append(sum(isinstance(each, DaysDropped) for each in emitted))
            if len(dropped_by_round) == 2:
                raise InterruptedError

    emitted, runtime = [], replace(FAST_RUNTIME, monotonic=lambda: now, sleep=sleep)
    second = pruner.Pruner(
        store=Retention(harness.database),
        reclaimer=SpaceReclaimer(harness.database, runtime),
        windows=RetentionPeriods(),
        runtime=runtime,
        emit=emitted.append,
    )
    async with harness.database.transaction() as first:
        await first.execute(
            "select pg_advisory_xact_lock(hashtext('prune_journal_day'), $1::date - date '2000-01-01')", oldest
        )
        with pytest.raises(InterruptedError):
            await MaintenanceLoop(Loop.PRUNER, second.step, pruner.INTERVAL_SECONDS).run(runtime, emitted.append)
    assert dropped_by_round == [0, 1]


async def test_configured_retention_windows_are_used(harness: DispatchHarness, receiver: Receiver) -> None:
    await deliver_in_past(harness, receiver, 2, days=9)
    async with harness.dispatching(replace(TUNING, windows=RetentionPeriods(delivered_days=7)), runtime=FAST_RUNTIME):
        await harness.until(lambda: bool(harness.emitted(EventsPruned)))
    assert [each.count for each in harness.emitted(EventsPruned)] == [2]


async def test_dead_letter_past_retention_expires_its_receipt(harness: DispatchHarness, receiver: Receiver) -> None:
    receipts = await harness.events(1, await harness.endpoint(receiver.url("/status/404")))
    async with harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    await backdate(harness.database, receipts, 91)
    async with harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(lambda: bool(harness.emitted(EventsPruned)))
    assert [(each.outcome, each.count) for each in harness.emitted(ReceiptsClosed)] == [(ReceiptOutcome.EXPIRED, 1)]
    await assert_consistent(harness.dsn)


@pytest.mark.slow
async def test_dead_letter_outlives_delivered_events(harness: DispatchHarness, receiver: Receiver) -> None:
    receipts = await harness.events(1, await harness.endpoint(receiver.url("/status/404")))
    async with harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    await backdate(harness.database, receipts, 50)
    await deliver_in_past(harness, receiver, 2, days=40)
    async with harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(lambda: bool(harness.emitted(EventsPruned)))
    assert [each.count for each in harness.emitted(EventsPruned)] == [2]
    assert ReceiptOutcome.EXPIRED not in {each.outcome for each in harness.emitted(ReceiptsClosed)}


@pytest.mark.slow
async def test_delivered_event_outlives_shorter_dead_letter_window(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    receipts = await harness.events(3, await harness.endpoint(receiver.url("/ok")))
    async with harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 3)
    await backdate(harness.database, receipts[:1], 40)
    await backdate(harness.database, receipts[1:], 60)
    async with harness.dispatching(
        replace(TUNING, windows=RetentionPeriods(delivered_days=50, dead_days=20)), runtime=FAST_RUNTIME
    ):
        await until_true(harness, "select exists (select from old_days where kept > 0)")
    assert [each.count for each in harness.emitted(EventsPruned)] == [2]
    assert await value(harness, "select count(*) from journal") == 1


def dropped(harness: DispatchHarness, table: DayTable) -> list[DaysDropped]:
    return [each for each in harness.emitted(DaysDropped) if each.table is table]


def blocked_events(harness: DispatchHarness, loop: Loop) -> list[LoopRetrying]:
    return [each for each in harness.emitted(LoopRetrying) if each.loop is loop]


def pruner_rounds(harness: DispatchHarness) -> list[LoopSucceeded]:
    return [each for each in harness.emitted(LoopSucceeded) if each.loop is Loop.PRUNER]


@pytest.mark.slow
async def test_long_read_postpones_retention_without_blocking_ingest(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    """A long `SELECT` blocks creating and dropping partitions while events arrive and two dispatchers run."""
    await deliver_in_past(harness, receiver, 3, days=40)
    await create_partition(harness.database, "delivery_attempts", datetime.now(UTC).date() - timedelta(days=40))
    await harness.execute(DROP_FUTURE_PARTITIONS)
    endpoint = await harness.endpoint(receiver.url("/ok"))
    reader = await asyncpg.connect(harness.dsn)
    try:
        await reader.execute("begin; select (select count(*) from journal), (select count(*) from delivery_attempts)")
        async with harness.dispatching(runtime=FAST_RUNTIME), harness.dispatching(runtime=FAST_RUNTIME):
            for _ in range(10):
                await harness.event(endpoint)
            await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 3 + 10)
            await harness.until(
                lambda: (
                    len(blocked_events(harness, Loop.MAINTAINER)) > 1 and len(blocked_events(harness, Loop.PRUNER)) > 1
                )
            )
            assert harness.emitted(DaysDropped) == harness.emitted(EventsPruned) == []
            assert not all(each.whole for each in pruner_rounds(harness))
            assert harness.emitted(RetentionMeasured)[-1] == RetentionMeasured(event_days=1, attempt_days=1)
            await reader.execute("rollback")
            await harness.until(
                lambda: len(dropped(harness, DayTable.ATTEMPTS)) == len(dropped(harness, DayTable.JOURNAL)) == 1
            )
            await until_true(harness, "select days_ahead('journal') + days_ahead('delivery_attempts') >= 28")
            await harness.until(lambda: pruner_rounds(harness)[-1].whole)
            await harness.until(lambda: harness.emitted(RetentionMeasured)[-1] == RetentionMeasured(0, 0))
    finally:
        await reader.close()
    await assert_consistent(harness.dsn)


async def test_ingest_and_delivery_work_without_partitions(harness: DispatchHarness, receiver: Receiver) -> None:
    """After a long idle period, even today has no partition. An event from just before midnight is attempted after it,
    and two dispatchers create the partitions at startup during writes.
    """
    await harness.execute(
        """
        do $$ declare child regclass; begin
            for child in select p.child from unnest('{journal,delivery_attempts}'::text[]) t (name)
                         cross join partitions_of(t.name) p where not p.is_default loop
                execute format('drop table %s', child);
            end loop;
        end $$
        """
    )
    _, yesterdays = await harness.events(2, await harness.endpoint(receiver.url("/ok")))
    midnight = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)
    await move_to_just_before(harness.database, yesterdays, midnight)
    assert await value(harness, "select count(*) from journal_default") == 2
    async with harness.dispatching(runtime=FAST_RUNTIME), harness.dispatching(runtime=FAST_RUNTIME):
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 2)
        await harness.until(
            lambda: any(dict(each.days_ahead).get(DayTable.JOURNAL) == 14 for each in measured(harness))
        )
    assert await value(harness, "select count(*) from journal_default") == 0
    assert await value(harness, "select count(*) from all_attempts where at >= date_trunc('day', now())") == 2
    await assert_consistent(harness.dsn)


def measured(harness: DispatchHarness) -> list[QueueMeasured]:
    return harness.emitted(QueueMeasured)


async def test_removed_endpoint_secret_is_deleted(harness: DispatchHarness, receiver: Receiver) -> None:
    await harness.endpoint(receiver.url("/ok"))
    await harness.execute("update endpoints set removed_at = now() - interval '2 hours'")
    await harness.execute("update secrets set created_at = now() - interval '2 hours'")
    async with harness.dispatching(runtime=FAST_RUNTIME):
        await until_true(harness, "select count(*) = 0 from secrets")
