"""Tests for a primary and two standbys that share one connection string."""

import contextlib
import os
import re
import signal
import stat
import subprocess
from collections.abc import Iterator
from pathlib import Path

import asyncpg
import pytest

from relay.embedded import running_dsn
from relay.embedded.errors import ServerInUse
from relay.embedded.layout import ServerPaths
from relay.embedded.postgres.postmaster import Postmaster, pid_path, wait_until
from relay.embedded.programs import find_programs, program_environment
from relay.embedded.replication.replicas import EmbeddedReplicas
from relay.portability.processes import list_processes
from tests.embedded.conftest import READY_SECONDS, copy, message_with, rows, temp_data_dir
from tests.support.processes import children

STREAMING = """
    SELECT application_name, sync_state FROM pg_stat_replication WHERE state = 'streaming' ORDER BY application_name
"""


@pytest.fixture(scope="module")
def three(replicas_template) -> Iterator[Path]:
    """Provide the directory of three running servers, for tests that do not disrupt them."""
    with temp_data_dir() as folder:
        copy(replicas_template, folder)
        servers = EmbeddedReplicas(folder, 3, quorum=2)
        servers.start()
        try:
            yield folder
        finally:
            servers.stop()


def dsn_of(folder: Path) -> str:
    address = running_dsn(folder)
    assert address is not None
    return address


def pid_of(folder: Path, name: str) -> int:
    running = Postmaster.running(ServerPaths(folder, name).cluster)
    assert running is not None
    return running.pid


def test_two_standbys_stream_in_quorum_mode(three: Path) -> None:
    expected = [("r2", "quorum"), ("r3", "quorum")]
    assert wait_until(lambda: rows(dsn_of(three), STREAMING) == expected, READY_SECONDS)


async def test_commit_waits_for_one_standby(three: Path) -> None:
    connection = await asyncpg.connect(dsn_of(three))
    try:
        await connection.execute("CREATE TABLE waited (n int)")
        with frozen_receivers(three, "r2", "r3"), pytest.raises(TimeoutError):
            await connection.execute("INSERT INTO waited VALUES (1)", timeout=0.5)
        with frozen_receivers(three, "r2"):
            await connection.execute("INSERT INTO waited VALUES (2)", timeout=READY_SECONDS)
    finally:
        await connection.close()


@contextlib.contextmanager
def frozen_receivers(folder: Path, *names: str) -> Iterator[None]:
    """Freeze these standbys' WAL receivers. Keep the block shorter than the primary's replication timeout."""
    pids = [receiver_of(pid_of(folder, name)) for name in names]
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def receiver_of(postmaster: int) -> int:
    (found,) = [
        process.pid
        for process in list_processes()
        if process.parent == postmaster and ": walreceiver" in process.command
    ]
    return found


def test_dsn_connects_to_primary_in_any_host_order(three: Path) -> None:
    address = dsn_of(three)
    backwards = re.sub(r"host=([^&]*)", lambda found: "host=" + ",".join(reversed(found[1].split(","))), address)
    assert rows(backwards, "SELECT pg_is_in_recovery()") == [(False,)]


def test_dsn_works_with_psql(three: Path) -> None:
    command = [find_programs().path("psql"), "-XAtc", "SELECT pg_is_in_recovery()", dsn_of(three)]
    done = subprocess.run(command, env=program_environment(), capture_output=True, text=True, check=True, timeout=30.0)
    assert done.stdout == "f\n"


def test_passwords_appear_only_in_private_files(three: Path) -> None:
    passwords = re.findall(rb"[0-9a-f]{48}", (three / "pg" / "credentials.json").read_bytes())
    assert len(passwords) == 2
    lines = [os.fsencode(process.command) for process in list_processes()]
    logs = [content(path) for path in (three / "pg").glob("r*.log")]
    assert not any(password in text for password in passwords for text in (*lines, *logs))
    files = [path for path in three.rglob("*") if any(password in content(path) for password in passwords)]
    assert {path.name for path in files} == {"credentials.json", "replication.pass"}
    assert {stat.S_IMODE(path.stat().st_mode) for path in files} == {0o600}


def content(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError:  # The process or file is gone, or the path is a directory or socket.
        return b""


def test_second_relay_on_same_directory_is_rejected(three: Path) -> None:
    with pytest.raises(ServerInUse, match=message_with(three / "pg", os.getpid())):
        EmbeddedReplicas(three).start()


@pytest.mark.slow
def test_dsn_is_stable_across_restart(folder) -> None:
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start()
    before = dsn_of(folder)
    servers.stop()
    servers.start()
    assert running_dsn(folder) == before
    servers.stop()


@pytest.mark.slow
def test_frozen_servers_are_stopped_cleanly(folder) -> None:
    lines = []
    servers = EmbeddedReplicas(folder, 3, quorum=2)
    servers.start(lines.append)
    try:
        assert re.findall(r"\br\d\b", lines[-1]) == ["r1", "r2", "r3"], "the last line names the primary and standbys"
        for name in ("r2", "r3"):
            for pid in (pid_of(folder, name), *children(pid_of(folder, name))):
                os.kill(pid, signal.SIGSTOP)
    finally:
        servers.stop()
    assert running_dsn(folder) is None
    for name in ("r1", "r2", "r3"):
        assert "immediate shutdown" not in ServerPaths(folder, name).log.read_text(encoding="utf-8")
        assert not pid_path(ServerPaths(folder, name).cluster).exists()
