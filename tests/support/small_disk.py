"""A small in-memory file system that a test can fill, and a PostgreSQL server on it.

Mounting it requires root. Other users skip the test.
"""

import contextlib
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from relay.embedded.server import EmbeddedServer
from tests.support.servers.postgres import throwaway_directory

MEGABYTES = 400
_CHUNK = 64 * 1024
_SETTINGS = {"min_wal_size": "96MB", "max_wal_size": "96MB"}
"""The server recycles this much WAL, so only growing tables need new space."""


@dataclass(frozen=True, slots=True)
class SmallDisk:
    """A mounted file system."""

    directory: Path

    @property
    def _ballast(self) -> Path:
        return self.directory / "ballast"

    def fill(self) -> None:
        """Use up all free space."""
        with self._ballast.open("wb", buffering=0) as ballast, contextlib.suppress(OSError):
            while ballast.write(bytes(_CHUNK)):
                pass
        assert shutil.disk_usage(self.directory).free < _CHUNK

    def empty(self) -> None:
        """Release the space that `fill` used."""
        self._ballast.unlink()


@contextmanager
def small_disk() -> Iterator[SmallDisk]:
    """Mount a small disk, or skip the test. Stop everything that uses the disk before the block ends."""
    with throwaway_directory() as directory:
        disk = directory / "disk"
        disk.mkdir()
        if (reason := mount(disk)) is not None:
            pytest.skip(reason)
        try:
            yield SmallDisk(disk)
        finally:
            subprocess.run(["umount", disk], check=True, timeout=60)


@contextmanager
def server_on(disk: SmallDisk) -> Iterator[EmbeddedServer]:
    """Run a server whose files are on the disk."""
    server = EmbeddedServer(disk.directory / "server", settings=_SETTINGS)
    try:
        server.start()
        _recycle_wal(server)
        yield server
    finally:
        server.stop()


def mount(directory: Path) -> str | None:
    """Mount an empty file system. Return None on success, or else the reason for the failure."""
    if os.geteuid() != 0 or shutil.which("mount") is None:
        return "only root may mount a small file system"
    command = ["mount", "-t", "tmpfs", "-o", f"size={MEGABYTES}m,mode=0711", "relay-small-disk", str(directory)]
    result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    return None if result.returncode == 0 else f"mount failed: {result.stderr.strip()}"


def _recycle_wal(server: EmbeddedServer) -> None:
    """Give a new server spare WAL segments. Without them, a full disk crashes it instead of failing a write."""
    server.client().query("select pg_logical_emit_message(false, '', repeat('x', 1000000)) from generate_series(1, 80)")
    server.client().query("checkpoint")
