"""Tests that three servers recover from crashes, lost directories and stalls without losing committed data."""

import os
import shutil
import signal
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

import pytest

from relay.embedded import running_dsn
from relay.embedded.errors import StartFailed, UnusableDataDirectory
from relay.embedded.layout import ServerPaths
from relay.embedded.postgres.control_file import control_data
from relay.embedded.postgres.postmaster import Postmaster, read_process, wait_until
from relay.embedded.programs import find_programs
from relay.embedded.replication.configuration import REPLICAS, is_standby
from relay.embedded.replication.replicas import EmbeddedReplicas
from relay.embedded.replication.roles import ALONE_FILE, ServerRoles, check_promotable, check_standalone
from relay.embedded.timing import Timing
from tests.embedded.conftest import READY_SECONDS, OtherUser, as_root, cancel_at, has_exited, message_with, rows

pytestmark = pytest.mark.slow

STREAMING = "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' ORDER BY application_name"

REPAIR_INTERVAL_SECONDS = 0.2
"""Each repair starts several `psql` processes, so tests pause between repairs."""


@pytest.fixture
def servers(folder, request):
    """Start the three servers. Each `repair` checks the standbys. Parametrize it to set more `Timing` fields."""
    three = EmbeddedReplicas(folder, 3, quorum=2, timing=Timing(watch=0.0, **getattr(request, "param", {})))
    three.start()
    try:
        yield three
    finally:
        three.stop()


def mark(folder, name):
    """Create a file in a standby's data directory. It survives a restart but not a new copy of the primary."""
    marker = ServerPaths(folder, name).cluster / "marker"
    marker.touch()
    marker.chmod(0o644)
    return marker


def address(folder: Path) -> str:
    found = running_dsn(folder)
    assert found is not None
    return found


def write(folder: Path) -> None:
    """Insert the next number and wait until the commit is confirmed."""
    rows(address(folder), "INSERT INTO kept SELECT count(*) + 1 FROM kept")


def stored_rows(folder: Path) -> list[object]:
    return [row[0] for row in rows(address(folder), "SELECT n FROM kept ORDER BY n")]


def pid_of(folder: Path, name: str) -> int:
    running = Postmaster.running(ServerPaths(folder, name).cluster)
    assert running is not None
    return running.pid


def kill(folder: Path, *names: str) -> None:
    """Kill these servers simultaneously."""
    pids = [pid_of(folder, name) for name in names]
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    assert wait_until(lambda: all(read_process(pid) is None for pid in pids), READY_SECONDS)


def remove(folder: Path, name: str) -> None:
    """Remove a data directory. Rename it first, because a running server may still write to it."""
    cluster = ServerPaths(folder, name).cluster
    cluster.rename(cluster.with_name("removed"))
    shutil.rmtree(cluster.with_name("removed"), ignore_errors=True)


@contextmanager
def unreachable(folder: Path, name: str):
    """Replace a data directory with a link to itself. Unlike a mode of 0, that also stops root."""
    cluster = ServerPaths(folder, name).cluster
    moved = cluster.rename(cluster.with_name("moved"))
    cluster.symlink_to(cluster)
    try:
        yield
    finally:
        cluster.unlink()
        moved.rename(cluster)


def primary_of(folder: Path) -> list[str]:
    clusters = {name: ServerPaths(folder, name).cluster for name in REPLICAS}
    return [name for name, cluster in clusters.items() if cluster.exists() and not is_standby(cluster)]


def repair_until_streaming(folder: Path, servers: EmbeddedReplicas, lines: list[str] | None = None) -> bool:
    """Repair the servers repeatedly and return whether two standbys are streaming before the timeout."""

    def check() -> bool:
        healthy = servers.repair((lines if lines is not None else []).append)
        if healthy and len(rows(address(folder), STREAMING)) == 2:
            return True
        time.sleep(REPAIR_INTERVAL_SECONDS)
        return False

    return wait_until(check, READY_SECONDS)


def test_killed_standby_is_restarted(folder: Path, servers: EmbeddedReplicas) -> None:
    marker = mark(folder, "r2")
    kill(folder, "r2")
    lines: list[str] = []
    assert repair_until_streaming(folder, servers, lines)
    assert "r2" in lines[0]
    assert marker.exists()


def test_standby_with_missing_directory_is_rebuilt(folder: Path, servers: EmbeddedReplicas) -> None:
    remove(folder, "r3")
    lines: list[str] = []
    assert repair_until_streaming(folder, servers, lines)
    assert any(str(folder / "pg" / "r1") in line and str(folder / "pg" / "r3") in line for line in lines)


def test_killed_servers_restart_and_corrupt_standby_is_rebuilt(folder, servers) -> None:
    write(folder)
    intact = mark(folder, "r2")
    kill(folder, *REPLICAS)
    control = folder / "pg" / "r3" / "global" / "pg_control"
    control.write_bytes(bytes(len(control.read_bytes())))
    damaged = mark(folder, "r3")
    assert repair_until_streaming(folder, servers)
    assert (intact.exists(), damaged.exists()) == (True, False)
    assert (primary_of(folder), stored_rows(folder)) == (["r1"], [1, 2])


def test_killed_primary_restarts_with_its_data(folder: Path, servers: EmbeddedReplicas) -> None:
    write(folder)
    kill(folder, "r1")
    assert repair_until_streaming(folder, servers)
    assert primary_of(folder) == ["r1"]
    assert stored_rows(folder) == [1, 2]


def test_all_servers_recover_after_being_killed(folder: Path, servers: EmbeddedReplicas) -> None:
    write(folder)
    kill(folder, *REPLICAS)
    assert repair_until_streaming(folder, servers)
    assert primary_of(folder) == ["r1"]
    assert stored_rows(folder) == [1, 2]


@pytest.mark.parametrize(("behind", "ahead"), [("r2", "r3"), ("r3", "r2")])
def test_furthest_standby_is_promoted_when_primary_is_lost(
    folder: Path, servers: EmbeddedReplicas, behind: str, ahead: str
) -> None:
    before = address(folder)
    kill(folder, behind)
    write(folder)  # Only the other standby confirms this write.
    old_primary = pid_of(folder, "r1")
    remove(folder, "r1")
    assert repair_until_streaming(folder, servers)
    assert has_exited(old_primary)
    assert primary_of(folder) == [ahead]
    assert rows(before, "SELECT n FROM kept ORDER BY n") == [(1,), (2,)]
    write(folder)


def test_unreadable_primary_is_not_replaced(folder: Path, servers: EmbeddedReplicas) -> None:
    write(folder)
    pids = servers.pids
    with unreachable(folder, "r1"), pytest.raises(UnusableDataDirectory, match=message_with(folder / "pg" / "r1")):
        servers.repair()
    assert repair_until_streaming(folder, servers)
    write(folder)
    assert (primary_of(folder), servers.pids, stored_rows(folder)) == (["r1"], pids, [1, 2, 3])


def test_all_servers_stop_although_the_primary_is_unreadable(folder: Path, servers: EmbeddedReplicas) -> None:
    pids = servers.pids
    with unreachable(folder, "r1"):
        servers.stop()
    assert all(map(has_exited, pids))


def test_unreadable_primary_prevents_a_start(folder: Path) -> None:
    with unreachable(folder, "r1"), pytest.raises(UnusableDataDirectory, match=message_with(folder / "pg" / "r1")):
        EmbeddedReplicas(folder, 3, quorum=2).start()
    assert (primary_of(folder), running_dsn(folder)) == (["r1"], None)


def test_unreadable_standby_is_kept_while_the_primary_restarts(folder: Path, servers: EmbeddedReplicas) -> None:
    marker, lines = mark(folder, "r2"), []
    kill(folder, "r1")
    with unreachable(folder, "r2"):
        assert not servers.repair(lines.append)
        assert rows(servers.superuser_dsn("r1"), "SELECT n FROM kept") == [(1,)]
    assert any(str(folder / "pg" / "r2") in line for line in lines)
    assert repair_until_streaming(folder, servers)
    assert marker.exists()


def test_other_standby_follows_new_primary_without_restart(folder: Path, servers: EmbeddedReplicas) -> None:
    third = pid_of(folder, "r3")
    remove(folder, "r1")
    assert repair_until_streaming(folder, servers)
    assert pid_of(folder, "r3") == third
    assert rows(address(folder), STREAMING) == [("r1",), ("r3",)]


def test_primary_without_directory_is_stopped_before_promotion(folder: Path, servers: EmbeddedReplicas) -> None:
    old_primary = pid_of(folder, "r1")
    remove(folder, "r1")
    servers.repair()
    assert has_exited(old_primary)


@pytest.mark.parametrize("servers", [{"status_query": 1.0}], indirect=True, ids=["short-queries"])
def test_unresponsive_standby_is_restarted_before_promotion(folder: Path, servers: EmbeddedReplicas) -> None:
    frozen = pid_of(folder, "r3")
    os.kill(frozen, signal.SIGSTOP)
    remove(folder, "r1")
    assert repair_until_streaming(folder, servers)
    assert has_exited(frozen)
    assert stored_rows(folder) == [1]


def test_second_failover_keeps_all_data(folder: Path, servers: EmbeddedReplicas) -> None:
    for _ in range(2):
        write(folder)
        (primary,) = primary_of(folder)
        remove(folder, primary)
        assert repair_until_streaming(folder, servers)
    assert stored_rows(folder) == [1, 2, 3]


def test_last_standby_requires_manual_promotion(folder: Path, servers: EmbeddedReplicas) -> None:
    kill(folder, "r1", "r2")
    remove(folder, "r1")
    remove(folder, "r2")
    with pytest.raises(UnusableDataDirectory, match=message_with("r1", "r2", folder / "pg" / "r3" / "standby.signal")):
        servers.repair()
    servers.stop()
    (folder / "pg" / "r3" / "standby.signal").unlink()
    servers.start()
    assert repair_until_streaming(folder, servers)
    assert primary_of(folder) == ["r3"]
    assert stored_rows(folder) == [1]


def test_standby_missing_wal_is_rebuilt(folder: Path, servers: EmbeddedReplicas) -> None:
    superuser = servers.superuser_dsn("r1")
    rows(superuser, "ALTER SYSTEM SET max_slot_wal_keep_size = '6MB'")
    rows(superuser, "ALTER SYSTEM SET wal_keep_size = '0'")
    rows(superuser, "SELECT pg_reload_conf()")
    kill(folder, "r2")
    for _ in range(5):
        write(folder)
        rows(superuser, "SELECT pg_switch_wal()")
    rows(superuser, "CHECKPOINT")
    marker = mark(folder, "r2")
    assert repair_until_streaming(folder, servers)
    assert not marker.exists()


@pytest.mark.parametrize("servers", [{"standstill": 0.5}], indirect=True, ids=["short-standstill"])
def test_stalled_standby_is_restarted_then_rebuilt(folder: Path, servers: EmbeddedReplicas) -> None:
    marker, first = mark(folder, "r2"), pid_of(folder, "r2")
    rows(servers.superuser_dsn("r2"), "ALTER SYSTEM SET primary_conninfo = 'host=/nowhere'")
    rows(servers.superuser_dsn("r2"), "SELECT pg_reload_conf()")
    restarts = set()

    def copied() -> bool:
        time.sleep(REPAIR_INTERVAL_SECONDS)
        restarts.update({pid_of(folder, "r2")} - {first})
        servers.repair()
        return not marker.exists()

    assert wait_until(copied, READY_SECONDS)
    assert len(restarts) == 1
    assert repair_until_streaming(folder, servers)


def test_single_server_installation_gains_two_standbys(initialized: Path) -> None:
    one = EmbeddedReplicas(initialized)
    one.start()
    rows(address(initialized), "CREATE TABLE kept AS SELECT 1 AS n")
    one.stop()
    three = EmbeddedReplicas(initialized, 3, quorum=2)
    three.start()
    assert rows(address(initialized), STREAMING) == [("r2",), ("r3",)]
    assert stored_rows(initialized) == [1]
    three.stop()


@pytest.mark.parametrize("name", ["with space", "größe, it's 50% #1", "x" * 120])
def test_data_directory_can_have_any_name(folder: Path, name: str) -> None:
    renamed = folder.rename(folder.with_name(name))
    remove(renamed, "r3")
    servers = EmbeddedReplicas(renamed, 3, quorum=2)
    servers.start()
    assert rows(address(renamed), STREAMING) == [("r2",), ("r3",)]
    servers.stop()


def test_two_primaries_are_rejected_with_checkpoint_times(folder: Path) -> None:
    (folder / "pg" / "r2" / "standby.signal").unlink()
    checkpoint = control_data(find_programs(), folder / "pg" / "r1")["Time of latest checkpoint"]
    with pytest.raises(UnusableDataDirectory, match=message_with("r1", "r2", checkpoint)):
        EmbeddedReplicas(folder, 3, quorum=2).start()
    assert running_dsn(folder) is None


def test_single_server_is_rejected_when_r1_is_standby_or_missing(folder: Path) -> None:
    (folder / "pg" / "r1" / "standby.signal").touch()
    with pytest.raises(UnusableDataDirectory, match=message_with(folder / "pg" / "r1", "--replicas 3")):
        EmbeddedReplicas(folder).start()
    assert running_dsn(folder) is None

    remove(folder, "r1")
    with pytest.raises(UnusableDataDirectory, match=message_with("r2", "r3", "--replicas 3")):
        EmbeddedReplicas(folder).start()
    assert not (folder / "pg" / "r1").exists()


def test_writes_made_without_standbys_replicate_later(folder: Path) -> None:
    alone = EmbeddedReplicas(folder)
    alone.start()
    write(folder)
    alone.stop()
    three = EmbeddedReplicas(folder, 3, quorum=2)
    three.start()
    assert repair_until_streaming(folder, three)
    remove(folder, "r1")
    assert repair_until_streaming(folder, three)
    assert stored_rows(folder) == [1, 2]
    three.stop()


def test_primary_lost_after_running_alone_is_not_replaced(folder: Path) -> None:
    alone = EmbeddedReplicas(folder)
    alone.start()
    write(folder)
    alone.stop()
    remove(folder, "r1")
    with pytest.raises(UnusableDataDirectory, match=message_with(folder / "pg" / ALONE_FILE)):
        EmbeddedReplicas(folder, 3, quorum=2).start()
    assert running_dsn(folder) is None


def test_max_connections_can_change_between_starts(folder: Path) -> None:
    for count, connections in ((3, 150), (3, 100), (1, 200), (1, 100), (3, 120)):
        servers = EmbeddedReplicas(folder, count, quorum=min(2, count), connections=connections)
        servers.start()
        if count == 3:
            assert repair_until_streaming(folder, servers)
            allowed = {rows(servers.superuser_dsn(name), "SHOW max_connections")[0][0] for name in REPLICAS}
            assert len(allowed) == 1
            assert int(str(allowed.pop())) >= connections
        servers.stop()


def test_lost_passwords_are_reset_on_all_servers(folder: Path) -> None:
    (folder / "pg" / "credentials.json").unlink()
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert repair_until_streaming(folder, servers)
    assert stored_rows(folder) == [1]
    servers.stop()


REPLICAS_PROGRAM = """
import sys
from pathlib import Path
from relay.embedded.replication.replicas import EmbeddedReplicas
servers = EmbeddedReplicas(Path(sys.argv[1]), 3, quorum=2)
servers.start(lambda line: print(line, flush=True))
print("<up>", flush=True)
sys.stdin.read()
servers.stop()
"""


def replicas_process(folder: Path, user: OtherUser | None = None) -> subprocess.Popen[str]:
    """Run the three servers from another process."""
    return subprocess.Popen(
        [user.python if user else sys.executable, "-c", REPLICAS_PROGRAM, str(folder)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        **(user.popen_options() if user else {}),
    )


def wait_for_output(process: subprocess.Popen[str], text: str) -> bool:
    assert process.stdout is not None
    return any(text in line for line in process.stdout)


def test_orphaned_servers_are_adopted(folder: Path) -> None:
    with replicas_process(folder) as relay:
        assert wait_for_output(relay, "<up>")
        relay.kill()
    before = [pid_of(folder, name) for name in REPLICAS]
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert [pid_of(folder, name) for name in REPLICAS] == before
    servers.stop()


def test_orphaned_primary_without_directory_is_stopped_before_promotion(folder: Path) -> None:
    with replicas_process(folder) as relay:
        assert wait_for_output(relay, "<up>")
        relay.kill()
    write(folder)
    old_primary = pid_of(folder, "r1")
    remove(folder, "r1")
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert has_exited(old_primary)
    assert primary_of(folder) == ["r2"]
    assert stored_rows(folder) == [1, 2]
    servers.stop()


def test_interrupted_base_backup_is_redone(folder: Path) -> None:
    remove(folder, "r3")
    with replicas_process(folder) as relay:
        assert wait_for_output(relay, str(folder / "pg" / "r3"))
        relay.kill()
    assert not (folder / "pg" / "r3").exists()
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert repair_until_streaming(folder, servers)
    servers.stop()
    assert list((folder / "pg").glob("*.new-*")) == []


def test_start_can_be_canceled_during_base_backup(folder: Path) -> None:
    remove(folder, "r3")
    with pytest.raises(StartFailed):
        EmbeddedReplicas(folder, 3, quorum=2).start(**cancel_at(folder / "pg" / "r1", folder / "pg" / "r3"))
    assert running_dsn(folder) is None
    assert list((folder / "pg").glob("*.new-*")) == []


@as_root
def test_directories_with_different_owners_are_rejected(folder: Path) -> None:
    os.chown(folder / "pg" / "r2", 64000, 64000)
    with pytest.raises(UnusableDataDirectory, match=message_with("r2", "chown -R")):
        EmbeddedReplicas(folder, 3, quorum=2).start()


@as_root
def test_an_ordinary_user_can_run_all_three(data: Path, nobody: OtherUser) -> None:
    os.chown(data.parent, nobody.uid, nobody.gid)
    with replicas_process(data, nobody) as relay:
        assert wait_for_output(relay, "<up>")
        assert len(rows(address(data), STREAMING)) == 2
        relay.communicate(timeout=READY_SECONDS)
        assert relay.returncode == 0


def test_the_only_remaining_standby_is_not_promoted(tmp_path: Path) -> None:
    with pytest.raises(UnusableDataDirectory, match=message_with(tmp_path / "pg" / "r3" / "standby.signal")):
        check_promotable(tmp_path, REPLICAS, ServerRoles(primary=None, standbys=("r3",), gone=("r1", "r2")))


def test_restored_former_primary_is_not_started_alone(tmp_path: Path) -> None:
    for name in ("r1", "r2"):
        control = ServerPaths(tmp_path, name).cluster / "global" / "pg_control"
        control.parent.mkdir(parents=True)
        control.touch()
    with pytest.raises(UnusableDataDirectory, match=message_with("r1", "r2", "--replicas 3")):
        check_standalone(tmp_path)
    (ServerPaths(tmp_path, "r2").cluster / "standby.signal").touch()
    check_standalone(tmp_path)
