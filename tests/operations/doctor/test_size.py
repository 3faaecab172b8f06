"""The projection of the database's size."""

import pytest

from benchmarks.seed import history
from relay.operations.backup.programs import format_size
from relay.operations.doctor import machine
from relay.operations.doctor.findings import Level
from relay.operations.doctor.size import diagnose_size
from relay.settings import read
from relay.store.maintenance.growth import measure_growth
from relay.store.maintenance.retention import RetentionPeriods
from tests.store import bulk
from tests.support.volumes import SimulatedVolume, simulated_volume

pytestmark = pytest.mark.own_database


async def test_projection_matches_the_size_that_the_same_traffic_reaches(database):
    async def add_traffic(days_ago, events):
        async with database.connection() as connection:
            await history.events(connection, history.days_ago(days_ago), events)
            await history.attempts(connection, history.days_ago(days_ago), events)
            await connection.execute("select pg_stat_force_next_flush()")

    async with database.connection() as connection:
        await bulk.add_endpoints(connection, 1)
    await add_traffic(2, 4000)
    periods = RetentionPeriods(delivered_days=9, attempts_days=9)
    early = await measure_growth(database, periods)
    assert early.events == 4000
    assert 2 <= early.days < 3.1
    (finding,) = await diagnose_size(database, periods)
    assert format_size(early.database_bytes) in finding.text

    await add_traffic(9, round(4000 / early.days * 10) - 4000)
    full = await measure_growth(database, periods)
    assert early.projected_bytes(periods) == pytest.approx(full.database_bytes, rel=0.15)
    assert full.projected_bytes(periods) == pytest.approx(full.database_bytes, rel=0.15)


async def test_event_kept_in_a_pruned_day_does_not_lower_the_rate(database):
    async with database.connection() as connection:
        await bulk.add_endpoints(connection, 1)
        await history.events(connection, history.days_ago(7), 1)
        await history.events(connection, history.days_ago(1), 300)
        await connection.execute("select pg_stat_force_next_flush()")
    growth = await measure_growth(database, RetentionPeriods(delivered_days=1))
    assert growth.events / growth.days > 140


async def test_volume_that_fills_within_a_week_is_a_warning(database, tmp_path):
    async with database.connection() as connection:
        await bulk.add_endpoints(connection, 1)
        await history.events(connection, history.days_ago(1), 2000)
        await connection.execute("select pg_stat_force_next_flush()")
    with simulated_volume(database, tmp_path) as volume:
        for free_mib, level in ((500, Level.OK), (101, Level.WARNING)):
            volume.leave(free_mib)
            (finding,) = await diagnose_size(database, RetentionPeriods(delivered_days=3650))
            assert finding.level is level


def test_small_size_is_not_rounded_to_zero():
    assert [format_size(size) for size in (1, 41_000, 2_500_000)] == ["1 kB", "41 kB", "2.5 MB"]


def test_disk_check_excludes_the_reserve_as_the_console_does(tmp_path, monkeypatch):
    disk = SimulatedVolume(tmp_path)
    disk.leave(130)
    monkeypatch.setattr(machine, "Volume", lambda _: disk.volume)
    (finding,) = machine.diagnose_disk(read({"RELAY_DATA_DIR": str(tmp_path)}))
    assert finding.text.startswith("30 MiB")
    (finding,) = machine.diagnose_disk(read({"RELAY_DATA_DIR": str(tmp_path)}), pending_deliveries=60_000)
    assert finding.level is Level.FAULT
