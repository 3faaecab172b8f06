"""The server starts after a platform has changed the modes of its volume."""

import stat
import subprocess

import pytest

from relay.embedded import running_dsn
from relay.embedded.account import account_for
from relay.embedded.layout import ServerPaths
from relay.embedded.permissions import repair_permissions
from relay.embedded.replication.replicas import EmbeddedReplicas
from tests.embedded.conftest import as_root, rows


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


@pytest.mark.parametrize("change", ["g+rwXs", "777"])
def test_starts_after_a_recursive_chmod(initialized, make_server, change):
    (initialized / "lost+found").mkdir()
    subprocess.run(["chmod", "-R", change, initialized], check=True)
    others = {path: mode(path) for path in (initialized, initialized / "lost+found")}
    server = make_server(initialized)
    server.start()
    assert rows(server.dsn, "SELECT 1") == [(1,)]
    server.stop()
    assert {mode(path) for path in (initialized / "pg").rglob("*")} == {0o600, 0o700}
    assert {path: mode(path) for path in others} == others


@pytest.mark.slow
def test_standbys_stream_after_a_recursive_chmod(folder):
    subprocess.run(["chmod", "-R", "g+rwX", folder], check=True)
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    try:
        assert rows(running_dsn(folder), "UPDATE kept SET n = 2 RETURNING n") == [(2,)]
    finally:
        servers.stop()


@as_root
def test_linked_files_are_unchanged(tmp_path):
    layout, outside = ServerPaths(tmp_path / "data"), tmp_path / "outside"
    layout.cluster.mkdir(parents=True)
    outside.mkdir()
    for name in ("soft", "hard"):
        (outside / name).touch()
    (layout.cluster / "directory").symlink_to(outside)
    (layout.cluster / "soft").symlink_to(outside / "soft")
    (layout.cluster / "hard").hardlink_to(outside / "hard")
    before = {path: (mode(path), path.owner()) for path in (outside, *outside.iterdir())}
    repair_permissions(layout, account_for(layout.cluster), print)
    assert mode(layout.cluster) == 0o700
    assert {path: (mode(path), path.owner()) for path in before} == before
