"""Tests for starting after a crash or an interruption."""

import contextlib
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import asyncpg
import pytest

from relay.embedded import running_dsn
from relay.embedded.errors import ServerInUse, StartFailed
from relay.embedded.postgres import postmaster
from relay.embedded.postgres.log import LogFile, LogTrimmer
from relay.embedded.postgres.postmaster import find_orphans, read_process, wait_until
from relay.embedded.programs import find_programs
from relay.embedded.server import EmbeddedServer
from relay.embedded.timing import Timing
from relay.portability.processes import list_processes
from tests.embedded.conftest import (
    READY_SECONDS,
    cancel_at,
    fetch,
    has_exited,
    message_with,
    rows,
    server_process,
)
from tests.support.logs import logged_text

pytestmark = pytest.mark.slow

MakeServer = Callable[..., EmbeddedServer]
ENDLESS = "SELECT count(*) FROM generate_series(1, 1000000000000)"


@contextlib.contextmanager
def unrelated_process(cluster: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Run an unrelated process as the server's user."""
    owner = cluster.stat()
    process = subprocess.Popen(
        ["sleep", "600"], user=owner.st_uid, group=owner.st_gid, extra_groups=[] if os.geteuid() == 0 else None
    )
    with process:
        try:
            yield process
        finally:
            process.kill()


def kill(server: EmbeddedServer) -> None:
    """Kill the server and release its lock, as if Relay had been killed with it."""
    os.kill(server.pid, signal.SIGKILL)
    assert wait_until(lambda: read_process(server.pid) is None, READY_SECONDS)
    server.stop()


async def test_only_committed_data_survives_sigkill(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.start()
    await fetch(server.dsn, "CREATE TABLE events AS SELECT 'committed' AS what")
    client = await asyncpg.connect(server.dsn)
    await client.execute("BEGIN")
    await client.execute("INSERT INTO events VALUES ('not committed')")
    kill(server)
    client.terminate()
    server.start()
    assert await fetch(server.dsn, "SELECT what FROM events") == [("committed",)]


async def test_recovery_progress_is_reported(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.start()
    await fetch(server.dsn, "CREATE TABLE events AS SELECT generate_series(1, 1000) AS n")
    kill(server)
    lines: list[str] = []
    server.start(lines.append)
    assert any("database system was interrupted" in line for line in lines)
    assert any("redo starts at" in line for line in lines)


@pytest.mark.parametrize("again", ["server", "socket"])
def test_reused_pid_does_not_block_start(initialized: Path, make_server: MakeServer, again: str) -> None:
    cluster, sockets = initialized / "pg" / "r1", initialized / "pg" / "r1.run"
    with unrelated_process(cluster) as other:
        leftover = f"{other.pid}\n{cluster}\n1700000000\n5432\n{sockets}\n\n  5432001 1\nready   \n"
        if again == "server":
            (cluster / "postmaster.pid").write_text(leftover)
            os.chown(cluster / "postmaster.pid", cluster.stat().st_uid, -1)
        else:
            sockets.mkdir()
            (sockets / ".s.PGSQL.5432.lock").write_text(leftover)
        assert running_dsn(initialized) is None
        make_server(initialized).start()
        assert other.poll() is None


def test_zombie_server_does_not_block_start(initialized: Path, make_server: MakeServer) -> None:
    cluster = initialized / "pg" / "r1"
    with unrelated_process(cluster) as other:
        other.kill()
        assert wait_until(lambda: read_process(other.pid) is None, READY_SECONDS)
        (cluster / "postmaster.pid").write_text(f"{other.pid}\n{cluster}\n")
        make_server(initialized).start()


def test_empty_pid_file_does_not_block_start(initialized: Path, make_server: MakeServer) -> None:
    (initialized / "pg" / "r1" / "postmaster.pid").write_text("")
    make_server(initialized).start()


def test_orphaned_backends_are_terminated(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized, timing=Timing(orphans=1.0))
    server.start()
    ((name,),) = rows(server.dsn, "SHOW cluster_name")
    with subprocess.Popen([find_programs().path("psql"), server.dsn, "-c", ENDLESS], stderr=subprocess.PIPE) as client:
        busy = "SELECT pid FROM pg_stat_activity WHERE query LIKE '%generate_series%' AND pid <> pg_backend_pid()"
        assert wait_until(lambda: len(rows(server.dsn, busy)) == 1, READY_SECONDS)
        ((child,),) = rows(server.dsn, busy)
        assert isinstance(child, int)
        assert find_orphans(str(name)) == []
        kill(server)
        assert wait_until(lambda: find_orphans(str(name)) == [child], READY_SECONDS)
        server.start()
        assert has_exited(child)
        client.communicate(timeout=READY_SECONDS)
        assert client.returncode != 0


async def test_orphaned_server_is_adopted(initialized: Path, make_server: MakeServer) -> None:
    with server_process(initialized) as relay:
        address = running_dsn(initialized)
        assert address is not None
        relay.kill()
        relay.wait()
    (before,) = await fetch(address, "SELECT pg_postmaster_start_time()")
    server = make_server(initialized)
    server.start()
    assert server.dsn == address
    assert await fetch(server.dsn, "SELECT pg_postmaster_start_time()") == [before]
    pid = server.pid
    server.stop()
    assert has_exited(pid)


async def test_orphaned_server_with_other_settings_is_restarted(initialized: Path, make_server: MakeServer) -> None:
    with server_process(initialized) as relay:
        relay.kill()
        relay.wait()
    server = make_server(initialized, settings={"work_mem": "9MB"})
    server.start()
    assert await fetch(server.dsn, "SHOW work_mem") == [("9MB",)]


async def test_start_waits_for_stopping_server(initialized: Path, make_server: MakeServer) -> None:
    with server_process(initialized) as relay:
        address = running_dsn(initialized)
        assert address is not None
        relay.kill()
        relay.wait()
    client = await asyncpg.connect(address)
    pid = int((initialized / "pg" / "r1" / "postmaster.pid").read_text().splitlines()[0])
    os.kill(pid, signal.SIGTERM)  # The server now waits for the client and rejects new connections.
    assert wait_until(lambda: "stopping" in (initialized / "pg" / "r1" / "postmaster.pid").read_text(), READY_SECONDS)
    server = make_server(initialized)
    server.start()
    assert server.pid != pid
    assert await fetch(server.dsn, "SELECT 1") == [(1,)]
    client.terminate()


INTERRUPTED = """
import os, signal, sys
from pathlib import Path
from relay.embedded.server import EmbeddedServer
from relay.embedded.postgres import data_directory

def killed(*_):
    os.kill(os.getpid(), signal.SIGKILL)

setattr(data_directory, sys.argv[2], killed)
EmbeddedServer(Path(sys.argv[1])).start()
"""


@pytest.mark.parametrize(
    "step",
    [
        "initialize",
        "create_roles",
        "publish",
    ],
)
def test_interrupted_creation_is_redone(data: Path, make_server: MakeServer, step: str) -> None:
    done = subprocess.run([sys.executable, "-c", INTERRUPTED, str(data), step], check=False)
    assert done.returncode == -signal.SIGKILL
    assert not (data / "pg" / "r1").exists()
    server = make_server(data)
    server.start()
    assert rows(server.dsn, "SELECT 1") == [(1,)]
    assert sorted(path.name for path in (data / "pg").iterdir() if path.is_dir()) == ["r1", "r1.run"]


def test_failed_initdb_leaves_no_partial_directory(data: Path, make_server: MakeServer) -> None:
    with pytest.raises(StartFailed, match="initdb"):
        make_server(data, timing=Timing(initdb=0.001)).start()
    assert [path.name for path in (data / "pg").iterdir() if path.is_dir()] == ["r1.run"]


@pytest.fixture
def hanging(initialized):
    """Make the server hang silently at startup, by replacing a configuration file with a pipe that has no writer."""
    settings = initialized / "pg" / "r1" / "postgresql.auto.conf"
    settings.unlink()
    os.mkfifo(settings)
    settings.chmod(0o644)
    return initialized


def kill_soon(**timeouts):
    """Return timing for a hanging server, which has not installed its signal handlers yet."""
    return Timing(fast_stop=0.05, hard_stop=0.05, **timeouts)


def assert_no_server(directory):
    assert [each for each in list_processes() if str(directory / "pg" / "r1") in each.args] == []


def test_silent_start_times_out_and_names_log(hanging: Path, make_server: MakeServer) -> None:
    with pytest.raises(StartFailed, match=message_with(hanging / "pg" / "r1.log")):
        make_server(hanging, timing=kill_soon(silence=0.1)).start()
    assert_no_server(hanging)


def test_hanging_start_can_be_canceled(hanging: Path, make_server: MakeServer) -> None:
    with pytest.raises(StartFailed):
        make_server(hanging, timing=kill_soon()).start(**cancel_at(hanging / "pg" / "r1"))
    assert_no_server(hanging)


def test_canceled_creation_leaves_nothing(data: Path, make_server: MakeServer) -> None:
    with pytest.raises(StartFailed, match="initdb"):
        make_server(data).start(**cancel_at(data / "pg" / "r1"))
    assert [path.name for path in (data / "pg").iterdir() if path.is_dir()] == ["r1.run"]


@contextlib.contextmanager
def server_started_by_hand(cluster: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Run a fake server whose PID is in the PID file and whose arguments name no data directory."""
    owner = cluster.stat()
    process = subprocess.Popen(["postgres", "600"], executable="sleep", cwd="/", user=owner.st_uid, group=owner.st_gid)
    with process:
        try:
            (cluster / "postmaster.pid").write_text(f"{process.pid}\n{cluster}\n1700000000\n5432\n/\n\n1 1\nready\n")
            os.chown(cluster / "postmaster.pid", owner.st_uid, -1)
            yield process
        finally:
            process.kill()


def test_server_of_another_directory_is_left_alone(initialized: Path, make_server: MakeServer) -> None:
    with server_started_by_hand(initialized / "pg" / "r1") as other:
        make_server(initialized).start()
        assert other.poll() is None


def test_server_with_unknown_directory_blocks_start_and_is_not_signaled(
    initialized: Path, make_server: MakeServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(postmaster, "working_directory", lambda _: None)
    with server_started_by_hand(initialized / "pg" / "r1") as other:
        with pytest.raises(ServerInUse, match=str(other.pid)):
            EmbeddedServer(initialized, settings={"work_mem": "5MB"}).start()
        assert other.poll() is None


def test_failed_log_trim_is_retried(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    tries, trimmed = iter([OSError("disk full"), None]), threading.Event()

    def trim(_: LogFile) -> None:
        error = next(tries, None)
        if error is not None:
            raise error
        trimmed.set()

    monkeypatch.setattr(LogFile, "trim", trim)
    trimmer = LogTrimmer(LogFile(tmp_path / "r1.log"), interval=0.01)
    assert trimmed.wait(READY_SECONDS)
    trimmer.stop()
    assert "disk full" in logged_text(caplog)


def test_interrupted_start_leaves_no_server(initialized: Path, make_server: MakeServer) -> None:
    def interrupt(line: str) -> None:
        if "database system was interrupted" in line:
            raise KeyboardInterrupt

    server = make_server(initialized)
    server.start()
    kill(server)
    with pytest.raises(KeyboardInterrupt):
        server.start(interrupt)
    assert running_dsn(initialized) is None
    server.start()


def test_recovery_times_out(hanging: Path, make_server: MakeServer) -> None:
    with pytest.raises(StartFailed, match=message_with(hanging / "pg" / "r1.log")):
        make_server(hanging, timing=kill_soon(recovery=0.1)).start()
    assert_no_server(hanging)
