"""Disposable PostgreSQL servers.

These servers trade durability for speed, because their data never outlives the test run. Relay itself has no such
option.
"""

from __future__ import annotations

import os
import shutil
import signal
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path

from relay.tools.embedded.errors import ServerInUse
from relay.tools.embedded.layout import ServerPaths
from relay.tools.embedded.lock import FileLock
from relay.tools.embedded.postgres.postmaster import Postmaster
from relay.tools.embedded.server import EmbeddedServer
from tests.support.installation import children, kill

NON_DURABLE = {"fsync": "off", "full_page_writes": "off", "scram_iterations": "1"}
"""Commits survive anything but a power loss, and logins skip the deliberately slow password hashing."""

_REPLICAS = ("r1", "r2", "r3")
_PREFIX = "relay-test-servers-"
_REMOVED_PREFIX = "removed-relay-test-servers-"
_IN_USE = "in-use.lock"
_STOP_SECONDS = 30.0


@contextmanager
def throwaway_directory() -> Iterator[Path]:
    """Yield a temporary directory for servers. Stop the servers before the block ends.

    Directories that killed test runs left behind are removed first.
    """
    for leftover in sorted(Path(tempfile.gettempdir()).glob(f"{_PREFIX}*")):
        if leftover.lstat().st_uid == os.geteuid():
            remove_if_abandoned(leftover)
    directory = Path(tempfile.mkdtemp(prefix=_PREFIX))
    lock = FileLock(directory / _IN_USE)
    try:
        yield directory
    finally:
        remove(directory)
        lock.release()


@contextmanager
def throwaway_server(settings: Mapping[str, str] = NON_DURABLE) -> Iterator[EmbeddedServer]:
    """Run a server in a temporary directory, and remove both on exit."""
    with throwaway_directory() as directory:
        server = EmbeddedServer(directory, settings=settings)
        try:
            server.start()
            yield server
        finally:
            server.stop()


def remove_if_abandoned(directory: Path) -> None:
    """Stop the servers in a directory and remove it, unless a live process holds one of its locks.

    A run may hold a directory in which no server is running. It takes that lock before it creates any server directory.
    """
    layouts = [ServerPaths(directory, name) for name in _REPLICAS]
    held = [directory / _IN_USE] if (directory / _IN_USE).exists() else []
    with ExitStack() as locks:
        for path in (*held, *(layout.lock for layout in layouts)):
            try:
                lock = FileLock(path)
            except (OSError, ServerInUse):  # It is another user's, still being created, or in use.
                return
            locks.callback(lock.release)
        for layout in layouts:
            if (leftover := Postmaster.running(layout.cluster)) is not None:
                _resume(leftover.pid)
                leftover.signal_and_wait(signal.SIGQUIT, _STOP_SECONDS)
        remove(directory)


def _resume(server: int) -> None:
    """Resume a server that a test may have frozen. Suspended processes cannot exit."""
    for pid in (server, *children(server)):
        kill(pid, signal.SIGCONT)


def remove(directory: Path) -> None:
    """Remove a directory, unless another process is already removing it.

    Any run may clean up a stopped server. The one whose rename succeeds removes the directory.
    """
    renamed = directory.with_name(f"{_REMOVED_PREFIX}{os.getpid()}-{directory.name}")
    try:
        directory.rename(renamed)
    except FileNotFoundError:
        return
    shutil.rmtree(renamed)
