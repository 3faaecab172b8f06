"""Test servers can be traced to their test run, so that it can clean up after a killed worker."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.installation import WaitTimeout
from tests.support.servers.stream_server import StreamServer
from tests.support.tools import Program


def started_in(directory: Path) -> list[int]:
    """Return the PIDs whose environment mentions the directory, the way `tests.support.run` finds them."""
    found = []
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit() and int(entry.name) != os.getpid():
            try:
                if os.fsencode(directory) in (entry / "environ").read_bytes():
                    found.append(int(entry.name))
            except OSError:  # The process has exited or belongs to another user.
                continue
    return found


def test_server_is_identified_by_its_environment(own_server: Callable[..., StreamServer]) -> None:
    server = own_server()
    assert len(started_in(server.directory)) == 1


def test_unresponsive_server_is_not_left_running(tmp_path: Path) -> None:
    (script := tmp_path / "silent").write_text("#!/bin/sh\nexec sleep 60\n")
    script.chmod(0o755)
    with pytest.raises(WaitTimeout), StreamServer(Program(script), tmp_path, ready_seconds=0.1):
        pass
    assert started_in(tmp_path) == []
