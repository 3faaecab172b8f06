"""The reserve file and the WAL give way when the volume fills."""

import pytest

from relay.domain.disk import MIB
from relay.embedded.layout import ServerPaths
from relay.embedded.postgres.full_disk import make_space_to_start
from relay.embedded.postgres.wal import wal_bytes
from relay.embedded.space import SpaceKeeper
from tests.support.volumes import SimulatedVolume


def test_reserve_file_shrinks_on_a_full_volume_and_goes_for_a_start(tmp_path):
    disk = SimulatedVolume(tmp_path)
    SpaceKeeper(disk.volume).step({}, pytest.fail)
    assert (tmp_path / "reserve").stat().st_size == disk.volume.measure().reserve_file
    disk.leave(0)
    SpaceKeeper(disk.volume).step({}, pytest.fail)
    assert (tmp_path / "reserve").stat().st_size == 26 * MIB
    make_space_to_start(ServerPaths(tmp_path), disk.volume, lambda _: None)
    assert not (tmp_path / "reserve").exists()


def test_space_for_the_next_start_is_held_again_and_kept(tmp_path):
    disk = SimulatedVolume(tmp_path)
    for free in (30, 0):
        disk.leave(free)
        SpaceKeeper(disk.volume).step({}, pytest.fail)
        assert (tmp_path / "reserve").stat().st_size == 6 * MIB


def test_start_on_a_full_volume_deletes_only_caches_and_logs(tmp_path):
    layout = ServerPaths(tmp_path)
    kept = {layout.cluster / name for name in ("base/4/1255", "base/4/1255_fsm", "pg_wal/000000010000000000000009")}
    for path in (*kept, layout.log, layout.cluster / "global/pg_internal.init"):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("data")
    disk = SimulatedVolume(layout.home)
    (layout.cluster / "base/1/simulated").unlink()
    disk.leave(0)
    make_space_to_start(layout, disk.volume, lambda _: None)
    assert {path: path.read_text() for path in tmp_path.rglob("*") if path.is_file()} == dict.fromkeys(kept, "data")


@pytest.mark.slow
def test_idle_server_gives_up_its_recycled_wal(initialized, make_server):
    layout, server = ServerPaths(initialized), make_server(initialized)
    server.start()
    client, disk = server.client(), SimulatedVolume(layout.home)
    (layout.cluster / "base/1/simulated").unlink()
    client.query("select pg_logical_emit_message(false, '', repeat('x', 1000000)) from generate_series(1, 100)")
    client.query("checkpoint")
    assert wal_bytes(disk.volume) > 90 * MIB
    disk.leave(90)
    SpaceKeeper(disk.volume).step({layout.cluster: client}, pytest.fail)
    assert wal_bytes(disk.volume) < 48 * MIB
