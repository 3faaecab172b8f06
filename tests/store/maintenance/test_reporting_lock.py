"""One process at a time holds the reporting lock, and loses it when its session ends."""

import asyncio

import pytest

from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance import health as health_module
from relay.store.maintenance.health import HealthStore
from tests.store.harness import POLL_SECONDS, Harness


async def test_one_process_reports_at_a_time(health: HealthStore, other_health: HealthStore) -> None:
    async with health.reporting() as first:
        assert first is not None
        async with other_health.reporting() as second:
            assert second is None
        await first.measure()
    async with other_health.reporting() as third:
        assert third is not None


async def can_report(health: HealthStore) -> bool:
    async with health.reporting() as reporting:
        return reporting is not None


async def test_canceled_reporter_releases_lock(
    harness: Harness, health: HealthStore, other_health: HealthStore
) -> None:
    measuring = asyncio.Event()

    async def report() -> None:
        async with health.reporting() as reporting:
            assert reporting is not None
            measuring.set()
            await reporting.measure()

    async with harness.database.transaction() as blocking:
        await blocking.execute("lock table deliveries in access exclusive mode")
        reporter = asyncio.create_task(report())
        async with asyncio.timeout(30):
            await measuring.wait()
        reporter.cancel()
        await asyncio.wait([reporter], timeout=10)
    assert reporter.cancelled()
    async with asyncio.timeout(30):  # The session ends when the server notices the disconnect.
        while not await can_report(other_health):  # noqa: ASYNC110 - polls the server
            await asyncio.sleep(POLL_SECONDS)


async def test_disconnected_reporter_raises_and_another_takes_over(
    harness: Harness, health: HealthStore, other_health: HealthStore
) -> None:
    async def report_while_the_connection_is_cut() -> None:
        async with health.reporting() as reporting:
            assert reporting is not None
            await harness.sql("select pg_terminate_backend(pid) from pg_locks where locktype = 'advisory'")
            await reporting.measure()

    with pytest.raises(StoreUnavailable):
        await report_while_the_connection_is_cut()
    async with other_health.reporting() as reporting:
        assert reporting is not None


async def test_stalled_reporter_loses_lock_and_notices(harness: Harness, other_health: HealthStore) -> None:
    health = HealthStore(harness.database, silent_seconds=1.0)

    async def stall() -> None:
        async with health.reporting() as reporting:
            assert reporting is not None
            async with asyncio.timeout(30):
                await reporting.lost()
                while not await can_report(other_health):  # noqa: ASYNC110 - polls the server
                    await asyncio.sleep(POLL_SECONDS)
            await reporting.measure()

    with pytest.raises(StoreUnavailable):
        await stall()


async def test_idle_timeout_is_reset_after_reporting(harness: Harness, health: HealthStore) -> None:
    assert await can_report(health)
    # The pool hands out the most recently returned connection.
    assert await harness.value("show idle_session_timeout") == "0"


def test_reporter_times_out_before_its_lock_expires() -> None:
    worst_case = health_module.REPORTING_INTERVAL_SECONDS + health_module.MEASUREMENT_TIMEOUT_SECONDS
    assert worst_case < health_module.REPORTER_IDLE_TIMEOUT_SECONDS
