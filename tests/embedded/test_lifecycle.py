"""Tests for creating, starting and stopping an embedded server."""

import os
import signal
from collections.abc import Callable
from pathlib import Path

import asyncpg
import pytest

from relay.embedded import EmbeddedError, running_dsn
from relay.embedded.postgres.postmaster import Postmaster, wait_until
from relay.embedded.programs import find_programs
from relay.embedded.server import EmbeddedServer
from relay.embedded.timing import Timing
from tests.embedded.conftest import READY_SECONDS, fetch, rows
from tests.support.installation import kill
from tests.support.processes import children

MakeServer = Callable[..., EmbeddedServer]


async def test_start_creates_database_in_missing_directory(data: Path, make_server: MakeServer) -> None:
    directory = data / "it's größe, 50% #1"
    lines = []
    server = make_server(directory)
    server.start(lines.append)
    assert await fetch(server.dsn, "SELECT current_user, current_database()") == [("relay", "relay")]
    creating, starting, ready = (line for line in lines if str(directory / "pg" / "r1") in line)
    assert len({creating, starting, ready}) == 3
    assert find_programs().version in starting
    assert ready == lines[-1]


async def test_committed_data_survives_restart(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.start()
    before = server.dsn
    await fetch(before, "CREATE TABLE kept AS SELECT 1 AS n")
    server.stop()
    server.start()
    assert server.dsn == before
    assert await fetch(before, "SELECT n FROM kept") == [(1,)]


def test_stopped_server_has_no_process_or_dsn(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.start()
    pid = server.pid
    server.stop()
    assert running_dsn(initialized) is None
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)
    with pytest.raises(EmbeddedError):
        assert server.dsn


def test_start_and_stop_are_idempotent(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.stop()
    server.start()
    pid = server.pid
    server.start()
    assert server.pid == pid
    server.stop()
    server.stop()


def test_crash_is_detected_and_server_restarts(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    assert not server.alive()
    server.start()
    assert server.alive()
    address = server.dsn
    os.kill(server.pid, signal.SIGKILL)
    assert wait_until(lambda: not server.alive(), READY_SECONDS)
    server.stop()
    server.start()
    assert server.alive()
    assert server.dsn == address


def test_running_dsn_finds_the_server(shared: EmbeddedServer) -> None:
    assert running_dsn(data_dir_of(shared)) == shared.dsn


def test_running_dsn_is_none_without_server(data: Path) -> None:
    assert running_dsn(data) is None


def test_terminal_signals_do_not_reach_server(shared: EmbeddedServer) -> None:
    # Ctrl-C goes to the foreground process group of the terminal's session.
    assert os.getsid(shared.pid) == shared.pid
    assert os.getpgid(shared.pid) == shared.pid


@pytest.mark.parametrize(
    "name",
    [
        pytest.param('it\'s "größe" 50% #1 back\\slash', id="special-characters"),
        "a,b",
        pytest.param("x" * 120, id="long"),
        # One special character may still allow a socket in the directory, whereas the combination does not.
        *(
            pytest.param(name, marks=pytest.mark.slow)
            for name in ("with space", "größe", "it's", "50% #1", 'say "hi"', "back\\slash")
        ),
    ],
)
def test_data_directory_can_have_any_name(initialized: Path, make_server: MakeServer, name: str) -> None:
    renamed = initialized.rename(initialized.with_name(name))
    server = make_server(renamed)
    server.start()
    assert rows(server.dsn, "SELECT 1") == [(1,)]
    assert running_dsn(renamed) == server.dsn


async def test_slow_shutdown_escalates_without_data_loss(
    initialized: Path, make_server: MakeServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    server = make_server(initialized)
    server.start()
    await fetch(server.dsn, "CREATE TABLE kept AS SELECT 1 AS n")
    end = Postmaster.signal_and_wait

    def ignore_fast_shutdown(postmaster: Postmaster, how: signal.Signals, seconds: float) -> bool:
        return how is not signal.SIGINT and end(postmaster, how, seconds)

    monkeypatch.setattr(Postmaster, "signal_and_wait", ignore_fast_shutdown)
    server.stop()
    assert "immediate shutdown" in (initialized / "pg" / "r1.log").read_text()
    monkeypatch.undo()
    server.start()
    assert await fetch(server.dsn, "SELECT n FROM kept") == [(1,)]


async def test_connected_clients_do_not_block_shutdown(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.start()
    client = await asyncpg.connect(server.dsn)
    server.stop()
    with pytest.raises((asyncpg.PostgresError, asyncpg.InterfaceError, OSError)):
        await client.execute("SELECT 1")
    client.terminate()


def test_frozen_server_is_resumed_and_stopped_cleanly(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.start()
    for pid in (server.pid, *children(server.pid)):
        kill(pid, signal.SIGSTOP)
    server.stop()
    assert "immediate shutdown" not in (initialized / "pg" / "r1.log").read_text()
    assert not (initialized / "pg" / "r1" / "postmaster.pid").exists()


def test_frozen_server_is_killed(initialized: Path, make_server: MakeServer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("relay.embedded.postgres.postmaster.Postmaster.resume", lambda _: None)
    server = make_server(initialized, timing=Timing(fast_stop=0.1, hard_stop=0.1))
    server.start()
    os.kill(server.pid, signal.SIGSTOP)
    server.stop()
    assert running_dsn(initialized) is None


def data_dir_of(server: EmbeddedServer) -> Path:
    return Path(server.dsn.partition("host=")[2].partition("/pg/")[0])
