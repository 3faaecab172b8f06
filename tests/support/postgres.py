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

from relay.tools.embedded import EmbeddedServer, ServerInUse
from relay.tools.embedded.layout import Layout
from relay.tools.embedded.lock import Lock
from relay.tools.embedded.postgres.postmaster import Postmaster
from tests.support.installation import children, kill

RELAXED = {"fsync": "off", "full_page_writes": "off", "scram_iterations": "1"}
"""Commits survive anything but a power loss, and logins skip the deliberately slow password hashing."""

_REPLICAS = ("r1", "r2", "r3")
_PREFIX = "relay-test-servers-"
_REMOVED_PREFIX = "removed-relay-test-servers-"
_IN_USE = "in-use.lock"
_STOP_SECONDS = 30.0


@contextmanager
def throwaway_folder() -> Iterator[Path]:
    """Yield a temporary directory for servers. Stop the servers before the block ends.

    Directories that killed test runs left behind are removed first.
    """
    for left in sorted(Path(tempfile.gettempdir()).glob(f"{_PREFIX}*")):
        if left.lstat().st_uid == os.geteuid():
            remove_if_left(left)
    folder = Path(tempfile.mkdtemp(prefix=_PREFIX))
    lock = Lock(folder / _IN_USE)
    try:
        yield folder
    finally:
        remove(folder)
        lock.release()


@contextmanager
def throwaway_server(settings: Mapping[str, str] = RELAXED) -> Iterator[EmbeddedServer]:
    """Run a server in a temporary directory, and remove both on exit."""
    with throwaway_folder() as folder:
        server = EmbeddedServer(folder, settings=settings)
        try:
            server.start()
            yield server
        finally:
            server.stop()


def remove_if_left(folder: Path) -> None:
    """Stop the servers in a directory and remove it, unless a live process holds one of its locks.

    A run may hold a directory in which no server is running. It takes that lock before it creates any server directory.
    """
    layouts = [Layout(folder, name) for name in _REPLICAS]
    held = [folder / _IN_USE] if (folder / _IN_USE).exists() else []
    with ExitStack() as locks:
        for path in (*held, *(layout.lock for layout in layouts)):
            try:
                lock = Lock(path)
            except (OSError, ServerInUse):  # It is another user's, still being created, or in use.
                return
            locks.callback(lock.release)
        for layout in layouts:
            if (left := Postmaster.running(layout.cluster)) is not None:
                _go_on(left.pid)
                left.end(signal.SIGQUIT, _STOP_SECONDS)
        remove(folder)


def _go_on(server: int) -> None:
    """Resume a server that a test may have frozen. Suspended processes cannot exit."""
    for pid in (server, *children(server)):
        kill(pid, signal.SIGCONT)


def remove(folder: Path) -> None:
    """Remove a directory, unless another process is already removing it.

    Any run may clean up a stopped server. The one whose rename succeeds removes the directory.
    """
    mine = folder.with_name(f"{_REMOVED_PREFIX}{os.getpid()}-{folder.name}")
    try:
        folder.rename(mine)
    except FileNotFoundError:
        return
    shutil.rmtree(mine)
