"""The reserve file and the WAL give way when the volume fills."""

import pytest

from relay.domain.disk import MIB
from relay.tools.embedded.layout import ServerPaths
from relay.tools.embedded.postgres.full_disk import make_space_to_start
from relay.tools.embedded.postgres.wal import wal_bytes
from relay.tools.embedded.space import SpaceKeeper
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


@pytest.mark.slow
def test_space_that_a_start_borrowed_is_given_back(data, make_server):
    layout, server = ServerPaths(data), make_server(data)
    server.start()
    server.stop()

    def template():
        return {path.name: path.read_bytes() for path in layout.cluster.glob("base/4/[0-9]*") if "fsm" not in path.name}

    disk, before = SimulatedVolume(layout.home), template()
    disk.leave(0)
    make_space_to_start(layout, disk.volume, lambda _: None)
    assert sum(map(len, before.values())) - sum(map(len, template().values())) > 5 * MIB
    server.start()
    disk.leave(400)
    SpaceKeeper(disk.volume).step({layout.cluster: server.client()}, pytest.fail)
    assert template() == before


@pytest.mark.slow
def test_idle_server_gives_up_its_recycled_wal(initialized, make_server):
    layout, server = ServerPaths(initialized), make_server(initialized)
    server.start()
    client, disk = server.client(), SimulatedVolume(layout.home)
    client.query("select pg_logical_emit_message(false, '', repeat('x', 1000000)) from generate_series(1, 100)")
    client.query("checkpoint")
    assert wal_bytes(disk.volume) > 90 * MIB
    disk.leave(99)
    SpaceKeeper(disk.volume).step({layout.cluster: client}, pytest.fail)
    assert wal_bytes(disk.volume) < 48 * MIB
