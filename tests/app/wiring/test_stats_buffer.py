"""Tests for the statistics buffer, which writes every count exactly once in the background."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

import pytest

from relay.app.wiring.stats_buffer import FLUSH_INTERVAL_SECONDS, StatsBuffer, flushing_stats
from relay.domain.delivery.attempt import AckTelemetry
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry.events import (
    AppendCommitted,
    DeadLettered,
    DeliveriesAcked,
    Loop,
    LoopRetrying,
    LoopSucceeded,
)
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.signals.signals import SignalStore
from tests.support.attempt_facts import ref
from tests.support.deliveries import new_id
from tests.support.runtime import EventRecorder, real_runtime

TENANT = "acct_default"
TIMEOUT_SECONDS = 20.0


class FlakySignals(SignalStore):
    """A signals store whose writes can be made to fail."""

    is_unavailable = False

    async def add_commits(self, counts: Sequence[int]) -> None:
        if self.is_unavailable:
            raise StoreUnavailable("away")
        await super().add_commits(counts)


async def total(database: Database, sql: str) -> int:
    async with database.connection() as connection:
        return int(await connection.fetchval(sql) or 0)


COMMITS = "select sum(commits)::bigint from commit_minutes"
ACKS = "select sum(acks)::bigint from acks_counted"


def committed(number: int) -> AppendCommitted:
    return AppendCommitted(number, number, (0.007,) * number)


async def test_counts_from_two_workers_are_summed(database: Database) -> None:
    for _ in range(2):
        stats = StatsBuffer(SignalStore(database), real_runtime())
        stats(committed(3))
        stats(DeliveriesAcked((AckTelemetry(new_id(), new_id(), TENANT, "ledger", 0.1, ref("billing").id),)))
        await stats.flush()
        await stats.flush()
    assert await total(database, COMMITS) == 6
    assert await total(database, ACKS) == 2


async def test_nothing_is_written_when_idle(database: Database) -> None:
    stats = StatsBuffer(SignalStore(database), real_runtime())
    await stats.flush()
    assert await total(database, "select count(*) from commit_minutes") == 0
    assert await total(database, "select count(*) from acks_counted") == 0


async def test_failed_write_is_included_in_next_write(database: Database) -> None:
    store = FlakySignals(database)
    stats = StatsBuffer(store, real_runtime())
    stats(committed(2))
    store.is_unavailable = True
    with pytest.raises(StoreUnavailable):
        await stats.flush()
    stats(committed(1))
    store.is_unavailable = False
    await stats.flush()
    assert await total(database, COMMITS) == 3


async def test_database_outage_is_reported_and_retried(database: Database) -> None:
    store, recorder = FlakySignals(database), EventRecorder()
    store.is_unavailable = True
    runtime = replace(real_runtime(), sleep=_no_sleep)
    stats = StatsBuffer(store, runtime)
    stats(committed(1))
    async with asyncio.timeout(TIMEOUT_SECONDS), flushing_stats(stats, runtime, recorder):
        await recorder.until(lambda: len(recorder.of_type(LoopRetrying)) >= 2)
        store.is_unavailable = False
        await recorder.until(lambda: len(recorder.of_type(LoopSucceeded)) >= 1)
    assert {each.loop for each in recorder.of_type(LoopRetrying)} == {Loop.TALLY}
    assert await total(database, COMMITS) == 1


async def test_remaining_counts_are_flushed_on_shutdown(database: Database) -> None:
    stats = StatsBuffer(SignalStore(database), real_runtime())
    async with asyncio.timeout(TIMEOUT_SECONDS), flushing_stats(stats, real_runtime(), EventRecorder()):
        stats(committed(5))
    assert await total(database, COMMITS) == 5


async def test_failed_final_flush_is_reported(database: Database) -> None:
    store, recorder = FlakySignals(database), EventRecorder()
    store.is_unavailable = True
    stats = StatsBuffer(store, real_runtime())
    async with asyncio.timeout(TIMEOUT_SECONDS), flushing_stats(stats, real_runtime(), recorder):
        stats(committed(5))
    (reported,) = recorder.of_type(LoopRetrying)
    assert (reported.loop, "away" in reported.reason) == (Loop.TALLY, True)


async def test_worker_waits_full_interval_between_writes(database: Database) -> None:
    sleeps: asyncio.Queue[float] = asyncio.Queue()

    async def sleep(seconds: float) -> None:
        sleeps.put_nowait(seconds)
        await asyncio.Event().wait()

    runtime = replace(real_runtime(), sleep=sleep)
    async with (
        asyncio.timeout(TIMEOUT_SECONDS),
        flushing_stats(StatsBuffer(SignalStore(database), runtime), runtime, EventRecorder()),
    ):
        assert await sleeps.get() == FLUSH_INTERVAL_SECONDS


async def test_unrouted_events_are_rolled_up_without_dispatcher(database: Database) -> None:
    async with database.connection() as connection:
        await connection.execute("insert into dead_letters_noted (tenant, reason) values ($1, 'no_route')", TENANT)
    stats = StatsBuffer(SignalStore(database), real_runtime())
    await stats.flush()
    assert await total(database, "select count(*) from dead_letters_noted") == 1
    stats(DeadLettered(None, DeadReason.NO_ROUTE))
    await stats.flush()
    assert await total(database, "select count(*) from dead_letters_noted") == 0
    assert await total(database, "select letters from dead_letter_minutes") == 1


async def _no_sleep(_: float) -> None:
    await asyncio.sleep(0)
