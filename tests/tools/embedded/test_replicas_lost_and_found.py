"""Tests that three servers recover from crashes, lost directories and stalls without losing committed data."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from relay.tools.embedded import DataFolderRefused, EmbeddedReplicas, StartFailed, running_dsn
from relay.tools.embedded.layout import Layout
from relay.tools.embedded.postgres.control_file import control_data
from relay.tools.embedded.postgres.postmaster import Postmaster, look_up, wait_until
from relay.tools.embedded.programs import find_programs
from relay.tools.embedded.replication.configuration import REPLICAS, is_standby
from relay.tools.embedded.replication.roles import ALONE_FILE, Standing, check_alone, check_promotable
from relay.tools.embedded.timing import Timing
from tests.tools.embedded.conftest import READY_SECONDS, OtherUser, as_root, give_up_at, message_with, rows

STREAMING = "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' ORDER BY application_name"


@pytest.fixture
def servers(folder, request):
    """Start the three servers. Each `mend` checks the standbys. A test may pass more `Timing` fields as a parameter."""
    three = EmbeddedReplicas(folder, 3, quorum=2, timing=Timing(watch=0.0, **getattr(request, "param", {})))
    three.start()
    try:
        yield three
    finally:
        three.stop()


def mark(folder, name):
    """Create a file in a standby's data directory. It survives a restart but not a new copy of the primary."""
    marker = Layout(folder, name).cluster / "marker"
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


def kept(folder: Path) -> list[object]:
    return [row[0] for row in rows(address(folder), "SELECT n FROM kept ORDER BY n")]


def pid_of(folder: Path, name: str) -> int:
    running = Postmaster.running(Layout(folder, name).cluster)
    assert running is not None
    return running.pid


def kill(folder: Path, *names: str) -> None:
    """Kill these servers simultaneously."""
    pids = [pid_of(folder, name) for name in names]
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    assert wait_until(lambda: all(look_up(pid) is None for pid in pids), READY_SECONDS)


def remove(folder: Path, name: str) -> None:
    """Remove a data directory. Rename it first, because a running server may still write to it."""
    cluster = Layout(folder, name).cluster
    cluster.rename(cluster.with_name("removed"))
    shutil.rmtree(cluster.with_name("removed"), ignore_errors=True)


def primary_of(folder: Path) -> list[str]:
    clusters = {name: Layout(folder, name).cluster for name in REPLICAS}
    return [name for name, cluster in clusters.items() if cluster.exists() and not is_standby(cluster)]


def all_stream(folder: Path, servers: EmbeddedReplicas, told: list[str] | None = None) -> bool:
    """Repair the servers repeatedly and return whether two standbys are streaming before the timeout."""

    def look() -> bool:
        well = servers.mend((told if told is not None else []).append)
        return well and len(rows(address(folder), STREAMING)) == 2

    return wait_until(look, READY_SECONDS)


@pytest.mark.slow
def test_a_standby_that_was_killed_is_started_again(folder: Path, servers: EmbeddedReplicas) -> None:
    marker = mark(folder, "r2")
    kill(folder, "r2")
    told: list[str] = []
    assert all_stream(folder, servers, told)
    assert "r2" in told[0]
    assert marker.exists()


@pytest.mark.slow
def test_a_standby_whose_folder_is_gone_is_copied_anew(folder: Path, servers: EmbeddedReplicas) -> None:
    remove(folder, "r3")
    told: list[str] = []
    assert all_stream(folder, servers, told)
    assert any(str(folder / "pg" / "r1") in line and str(folder / "pg" / "r3") in line for line in told)


def test_killed_servers_are_restarted_and_a_standby_that_cannot_start_is_copied_anew(folder, servers) -> None:
    write(folder)
    intact = mark(folder, "r2")
    kill(folder, *REPLICAS)
    control = folder / "pg" / "r3" / "global" / "pg_control"
    control.write_bytes(bytes(len(control.read_bytes())))
    damaged = mark(folder, "r3")
    assert all_stream(folder, servers)
    assert (intact.exists(), damaged.exists()) == (True, False)
    assert (primary_of(folder), kept(folder)) == (["r1"], [1, 2])


@pytest.mark.slow
def test_a_primary_that_was_killed_is_started_in_its_place_with_all_that_it_had(
    folder: Path, servers: EmbeddedReplicas
) -> None:
    write(folder)
    kill(folder, "r1")
    assert all_stream(folder, servers)
    assert primary_of(folder) == ["r1"]
    assert kept(folder) == [1, 2]


@pytest.mark.slow
def test_all_killed_at_once_come_back_as_they_were(folder: Path, servers: EmbeddedReplicas) -> None:
    write(folder)
    kill(folder, *REPLICAS)
    assert all_stream(folder, servers)
    assert primary_of(folder) == ["r1"]
    assert kept(folder) == [1, 2]


@pytest.mark.parametrize(("behind", "ahead"), [("r2", "r3"), pytest.param("r3", "r2", marks=pytest.mark.slow)])
def test_when_the_primary_s_folder_is_gone_the_furthest_takes_over_and_the_others_follow(
    folder: Path, servers: EmbeddedReplicas, behind: str, ahead: str
) -> None:
    before = address(folder)
    kill(folder, behind)
    write(folder)  # Only the other standby confirms this write.
    old_primary = pid_of(folder, "r1")
    remove(folder, "r1")
    assert all_stream(folder, servers)
    assert look_up(old_primary) is None
    assert primary_of(folder) == [ahead]
    assert rows(before, "SELECT n FROM kept ORDER BY n") == [(1,), (2,)]
    write(folder)


@pytest.mark.slow
def test_whoever_was_not_promoted_follows_by_itself(folder: Path, servers: EmbeddedReplicas) -> None:
    third = pid_of(folder, "r3")
    remove(folder, "r1")
    assert all_stream(folder, servers)
    assert pid_of(folder, "r3") == third
    assert rows(address(folder), STREAMING) == [("r1",), ("r3",)]


@pytest.mark.slow
def test_a_primary_that_goes_on_without_its_folder_is_ended_before_another_takes_over(
    folder: Path, servers: EmbeddedReplicas
) -> None:
    astray = pid_of(folder, "r1")
    remove(folder, "r1")
    servers.mend()
    assert look_up(astray) is None


@pytest.mark.slow
@pytest.mark.parametrize("servers", [{"status_query": 1.0}], indirect=True, ids=["short-queries"])
def test_a_standby_that_does_not_answer_is_started_anew_to_be_compared(folder: Path, servers: EmbeddedReplicas) -> None:
    frozen = pid_of(folder, "r3")
    os.kill(frozen, signal.SIGSTOP)
    remove(folder, "r1")
    assert all_stream(folder, servers)
    assert look_up(frozen) is None
    assert kept(folder) == [1]


@pytest.mark.slow
def test_a_second_primary_may_be_lost_as_the_first(folder: Path, servers: EmbeddedReplicas) -> None:
    for _ in range(2):
        write(folder)
        (primary,) = primary_of(folder)
        remove(folder, primary)
        assert all_stream(folder, servers)
    assert kept(folder) == [1, 2, 3]


@pytest.mark.slow
def test_one_standby_alone_is_not_promoted_but_by_a_person(folder: Path, servers: EmbeddedReplicas) -> None:
    kill(folder, "r1", "r2")
    remove(folder, "r1")
    remove(folder, "r2")
    with pytest.raises(DataFolderRefused, match=message_with("r1", "r2", folder / "pg" / "r3" / "standby.signal")):
        servers.mend()
    servers.stop()
    (folder / "pg" / "r3" / "standby.signal").unlink()
    servers.start()
    assert all_stream(folder, servers)
    assert primary_of(folder) == ["r3"]
    assert kept(folder) == [1]


@pytest.mark.slow
def test_a_standby_that_needs_what_its_primary_has_no_more_is_copied_anew(
    folder: Path, servers: EmbeddedReplicas
) -> None:
    superuser = servers.superuser_dsn("r1")
    rows(superuser, "ALTER SYSTEM SET max_slot_wal_keep_size = '48MB'")
    rows(superuser, "ALTER SYSTEM SET wal_keep_size = '0'")
    rows(superuser, "SELECT pg_reload_conf()")
    kill(folder, "r2")
    for _ in range(5):
        write(folder)
        rows(superuser, "SELECT pg_switch_wal()")
    rows(superuser, "CHECKPOINT")
    marker = mark(folder, "r2")
    assert all_stream(folder, servers)
    assert not marker.exists()


@pytest.mark.parametrize("servers", [{"standstill": 0.5}], indirect=True, ids=["short-standstill"])
def test_a_standby_that_does_not_follow_is_started_and_then_copied_anew(
    folder: Path, servers: EmbeddedReplicas
) -> None:
    marker, first = mark(folder, "r2"), pid_of(folder, "r2")
    rows(servers.superuser_dsn("r2"), "ALTER SYSTEM SET primary_conninfo = 'host=/nowhere'")
    rows(servers.superuser_dsn("r2"), "SELECT pg_reload_conf()")
    restarts = set()

    def copied() -> bool:
        restarts.update({pid_of(folder, "r2")} - {first})
        servers.mend()
        return not marker.exists()

    assert wait_until(copied, READY_SECONDS)
    assert len(restarts) == 1
    assert all_stream(folder, servers)


@pytest.mark.slow
def test_an_installation_with_one_server_gets_two_more(used: Path) -> None:
    one = EmbeddedReplicas(used)
    one.start()
    rows(address(used), "CREATE TABLE kept AS SELECT 1 AS n")
    one.stop()
    three = EmbeddedReplicas(used, 3, quorum=2)
    three.start()
    assert rows(address(used), STREAMING) == [("r2",), ("r3",)]
    assert kept(used) == [1]
    three.stop()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["with space", "größe, it's 50% #1", "x" * 120])
def test_the_folder_of_three_may_be_renamed_to_anything(folder: Path, name: str) -> None:
    renamed = folder.rename(folder.with_name(name))
    remove(renamed, "r3")
    servers = EmbeddedReplicas(renamed, 3, quorum=2)
    servers.start()
    assert rows(address(renamed), STREAMING) == [("r2",), ("r3",)]
    servers.stop()


def test_two_primaries_are_refused_with_what_tells_them_apart(folder: Path) -> None:
    (folder / "pg" / "r2" / "standby.signal").unlink()
    checkpoint = control_data(find_programs(), folder / "pg" / "r1")["Time of latest checkpoint"]
    with pytest.raises(DataFolderRefused, match=message_with("r1", "r2", checkpoint)):
        EmbeddedReplicas(folder, 3, quorum=2).start()
    assert running_dsn(folder) is None


def test_one_server_alone_is_neither_a_standby_nor_a_second_database_beside_the_standbys(folder: Path) -> None:
    (folder / "pg" / "r1" / "standby.signal").touch()
    with pytest.raises(DataFolderRefused, match=message_with(folder / "pg" / "r1", "--replicas 3")):
        EmbeddedReplicas(folder).start()
    assert running_dsn(folder) is None

    remove(folder, "r1")
    with pytest.raises(DataFolderRefused, match=message_with("r2", "r3", "--replicas 3")):
        EmbeddedReplicas(folder).start()
    assert not (folder / "pg" / "r1").exists()


@pytest.mark.slow
def test_what_the_primary_took_alone_reaches_its_standbys(folder: Path) -> None:
    alone = EmbeddedReplicas(folder)
    alone.start()
    write(folder)
    alone.stop()
    three = EmbeddedReplicas(folder, 3, quorum=2)
    three.start()
    assert all_stream(folder, three)
    remove(folder, "r1")
    assert all_stream(folder, three)
    assert kept(folder) == [1, 2]
    three.stop()


def test_a_primary_that_was_lost_after_it_ran_alone_is_not_replaced_in_silence(folder: Path) -> None:
    alone = EmbeddedReplicas(folder)
    alone.start()
    write(folder)
    alone.stop()
    remove(folder, "r1")
    with pytest.raises(DataFolderRefused, match=message_with(folder / "pg" / ALONE_FILE)):
        EmbeddedReplicas(folder, 3, quorum=2).start()
    assert running_dsn(folder) is None


@pytest.mark.slow
def test_the_number_of_connections_may_change_between_starts(folder: Path) -> None:
    for count, connections in ((3, 150), (3, 100), (1, 200), (1, 100), (3, 120)):
        servers = EmbeddedReplicas(folder, count, quorum=min(2, count), connections=connections)
        servers.start()
        if count == 3:
            assert all_stream(folder, servers)
            allowed = {rows(servers.superuser_dsn(name), "SHOW max_connections")[0][0] for name in REPLICAS}
            assert len(allowed) == 1
            assert int(str(allowed.pop())) >= connections
        servers.stop()


@pytest.mark.slow
def test_lost_passwords_are_set_anew_for_all(folder: Path) -> None:
    (folder / "pg" / "credentials.json").unlink()
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert all_stream(folder, servers)
    assert kept(folder) == [1]
    servers.stop()


HOLDER = """
import sys
from pathlib import Path
from relay.tools.embedded import EmbeddedReplicas
servers = EmbeddedReplicas(Path(sys.argv[1]), 3, quorum=2)
servers.start(lambda line: print(line, flush=True))
print("<up>", flush=True)
sys.stdin.read()
servers.stop()
"""


def holder(folder: Path, user: OtherUser | None = None) -> subprocess.Popen[str]:
    """Run the three servers from another process."""
    return subprocess.Popen(
        [user.python if user else sys.executable, "-c", HOLDER, str(folder)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        **(user.switch() if user else {}),
    )


def said(process: subprocess.Popen[str], text: str) -> bool:
    assert process.stdout is not None
    return any(text in line for line in process.stdout)


@pytest.mark.slow
def test_servers_whose_relay_was_killed_are_taken_over(folder: Path) -> None:
    with holder(folder) as relay:
        assert said(relay, "<up>")
        relay.kill()
    before = [pid_of(folder, name) for name in REPLICAS]
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert [pid_of(folder, name) for name in REPLICAS] == before
    servers.stop()


def test_a_primary_that_outlives_its_relay_and_its_folder_is_ended_before_another_takes_over(folder: Path) -> None:
    with holder(folder) as relay:
        assert said(relay, "<up>")
        relay.kill()
    write(folder)
    astray = pid_of(folder, "r1")
    remove(folder, "r1")
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert look_up(astray) is None
    assert primary_of(folder) == ["r2"]
    assert kept(folder) == [1, 2]
    servers.stop()


@pytest.mark.slow
def test_a_copy_that_was_interrupted_is_made_anew(folder: Path) -> None:
    remove(folder, "r3")
    with holder(folder) as relay:
        assert said(relay, str(folder / "pg" / "r3"))
        relay.kill()
    assert not (folder / "pg" / "r3").exists()
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    assert all_stream(folder, servers)
    servers.stop()
    assert list((folder / "pg").glob("*.new-*")) == []


def test_a_start_can_be_given_up_while_a_copy_is_made_and_nothing_runs(folder: Path) -> None:
    remove(folder, "r3")
    with pytest.raises(StartFailed):
        EmbeddedReplicas(folder, 3, quorum=2).start(**give_up_at(folder / "pg" / "r1", folder / "pg" / "r3"))
    assert running_dsn(folder) is None
    assert list((folder / "pg").glob("*.new-*")) == []


@as_root
def test_folders_of_different_accounts_are_refused(folder: Path) -> None:
    os.chown(folder / "pg" / "r2", 64000, 64000)
    with pytest.raises(DataFolderRefused, match=message_with("r2", "chown -R")):
        EmbeddedReplicas(folder, 3, quorum=2).start()


@pytest.mark.slow
@as_root
def test_an_ordinary_user_can_run_all_three(data: Path, nobody: OtherUser) -> None:
    os.chown(data.parent, nobody.uid, nobody.gid)
    with holder(data, nobody) as relay:
        assert said(relay, "<up>")
        assert len(rows(address(data), STREAMING)) == 2
        relay.communicate(timeout=READY_SECONDS)
        assert relay.returncode == 0


def test_the_only_remaining_standby_is_not_promoted(tmp_path: Path) -> None:
    with pytest.raises(DataFolderRefused, match=message_with(tmp_path / "pg" / "r3" / "standby.signal")):
        check_promotable(tmp_path, REPLICAS, Standing(primary=None, standbys=("r3",), gone=("r1", "r2")))


def test_a_former_primary_that_was_put_back_is_not_started_alone(tmp_path: Path) -> None:
    for name in ("r1", "r2"):
        control = Layout(tmp_path, name).cluster / "global" / "pg_control"
        control.parent.mkdir(parents=True)
        control.touch()
    with pytest.raises(DataFolderRefused, match=message_with("r1", "r2", "--replicas 3")):
        check_alone(tmp_path)
    (Layout(tmp_path, "r2").cluster / "standby.signal").touch()
    check_alone(tmp_path)
