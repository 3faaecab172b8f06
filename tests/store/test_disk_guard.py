"""The guard notices a burst between two samples, even from several processes."""

import asyncio
from dataclasses import replace

import pytest

from relay.app.wiring.runtime import system_runtime
from relay.domain.disk import MIB
from relay.store.db.errors import DiskFull
from relay.store.disk.guard import DiskGuard
from relay.store.disk.volume import Volume
from tests.support.volumes import SimulatedVolume

FROZEN = replace(system_runtime(), monotonic=lambda: 0.0)


def test_volume_is_measured_again_after_a_mebibyte(tmp_path):
    disk = SimulatedVolume(tmp_path)
    guard = DiskGuard(disk.volume, FROZEN)
    guard.check()
    disk.leave(99)
    guard.check(MIB // 2)
    with pytest.raises(DiskFull):
        guard.check(MIB // 2)


async def test_concurrent_large_writes_leave_half_of_the_reserve(tmp_path):
    disk = SimulatedVolume(tmp_path)
    disk.leave(200)

    async def write():
        async with DiskGuard(disk.volume, FROZEN).writing(25 * MIB):
            await asyncio.sleep(0)
            disk.free -= 50 * MIB

    results = await asyncio.gather(*(write() for _ in range(5)), return_exceptions=True)
    assert (sum(isinstance(each, DiskFull) for each in results), disk.free) == (2, 50 * MIB)


@pytest.mark.parametrize("usage", [(0, 0, 0), (4096, 4096, 0)])
def test_file_system_without_a_real_size_is_never_full(tmp_path, usage):
    assert Volume(tmp_path, lambda _: usage).measure().admits(25 * MIB)


def test_data_directory_on_another_disk_is_measured_there(tmp_path):
    (tmp_path / "r1").mkdir()
    disks = {tmp_path: (500 * MIB, 0, 0), tmp_path / "r1": (5000 * MIB, 0, 4000 * MIB)}
    assert Volume(tmp_path, disks.get).measure().admits(25 * MIB)


@pytest.mark.parametrize(("data", "accepts"), [(40, True), (2000, False)])
def test_only_a_small_database_accepts_events_on_a_nearly_full_large_disk(tmp_path, data, accepts):
    (tmp_path / "r1/base/5").mkdir(parents=True)
    with (tmp_path / "r1/base/5/1234").open("wb") as table:
        table.truncate(data * MIB)
    assert Volume(tmp_path, lambda _: (500_000 * MIB, 0, 150 * MIB)).measure().admits(MIB) is accepts
