"""Tests for several Relay processes that use one data directory."""

import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from relay.embedded import running_dsn
from relay.embedded.errors import ServerInUse
from relay.embedded.server import EmbeddedServer
from tests.embedded.conftest import READY_SECONDS, SERVER_PROGRAM, rows, server_process


def test_one_concurrent_start_wins_and_others_report_its_pid(initialized: Path) -> None:
    starts = [
        subprocess.Popen(
            [sys.executable, "-c", SERVER_PROGRAM, str(initialized)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        for _ in range(3)
    ]
    try:
        # The losers exit on their own. The winner runs until its stdin is closed.
        first_lines = [start.stdout.readline() for start in starts if start.stdout is not None]
        (winner,) = [start for start, line in zip(starts, first_lines, strict=True) if line.startswith("up ")]
        losers = [start for start in starts if start is not winner]
        errors = [start.communicate(timeout=READY_SECONDS)[1] for start in losers]
        assert [start.returncode for start in losers] == [1, 1]
        assert all(re.match(rf"ServerInUse: .*\b{winner.pid}\b", line) for line in errors)
        winner.communicate(timeout=READY_SECONDS)
        assert winner.returncode == 0
    finally:
        for start in starts:
            with start:
                start.kill()


def test_second_start_does_not_disturb_running_server(initialized: Path) -> None:
    with server_process(initialized) as relay:
        address = running_dsn(initialized)
        assert address is not None
        with pytest.raises(ServerInUse, match=rf"\b{relay.pid}\b"):
            EmbeddedServer(initialized).start()
        assert rows(address, "SELECT 1") == [(1,)]
        relay.communicate(timeout=READY_SECONDS)
        assert relay.returncode == 0


def test_two_servers_in_one_process_cannot_share_directory(
    initialized: Path, make_server: Callable[..., EmbeddedServer]
) -> None:
    make_server(initialized).start()
    with pytest.raises(ServerInUse):
        make_server(initialized).start()


@pytest.mark.slow
def test_another_process_can_start_stopped_server(
    initialized: Path, make_server: Callable[..., EmbeddedServer]
) -> None:
    server = make_server(initialized)
    server.start()
    server.stop()
    with server_process(initialized):
        assert running_dsn(initialized) is not None
