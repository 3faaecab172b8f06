"""Test servers can be traced to their test run, so that it can clean up after a killed worker."""

import os
from collections.abc import Callable
from pathlib import Path

import psutil
import pytest

from tests.support.installation import WaitTimeout
from tests.support.processes import environment_of
from tests.support.servers.stream_server import StreamServer
from tests.support.tools import Program


def started_in(directory: Path) -> list[int]:
    """Return the PIDs whose environment mentions the directory, the way `tests.support.run` finds them."""
    others = (pid for pid in psutil.pids() if pid != os.getpid())
    return [pid for pid in others if any(str(directory) in value for value in environment_of(pid).values())]


def test_server_is_identified_by_its_environment(own_server: Callable[..., StreamServer]) -> None:
    server = own_server()
    assert len(started_in(server.directory)) == 1


def test_unresponsive_server_is_not_left_running(tmp_path: Path) -> None:
    (script := tmp_path / "silent").write_text("#!/bin/sh\nexec sleep 60\n")
    script.chmod(0o755)
    with pytest.raises(WaitTimeout), StreamServer(Program(script), tmp_path, ready_seconds=0.1):
        pass
    assert started_in(tmp_path) == []
