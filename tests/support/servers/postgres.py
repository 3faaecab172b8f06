"""Disposable PostgreSQL servers.

These servers trade durability for speed, because their data never outlives the test run. Relay itself has no such
option.

They run the bundled PostgreSQL. `RELAY_TEST_POSTGRES=15` selects that major version instead.
"""

import os
import shutil
import signal
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import cache
from pathlib import Path
from unittest import mock

import pytest

from relay.embedded.account import ProgramRunner
from relay.embedded.errors import ServerInUse
from relay.embedded.layout import ServerPaths
from relay.embedded.lock import FileLock
from relay.embedded.postgres import data_directory
from relay.embedded.postgres.postmaster import Postmaster
from relay.embedded.programs import find_programs
from relay.embedded.server import EmbeddedServer
from tests.support.installation import kill
from tests.support.processes import children
from tests.support.tools import downloaded

SELECTED_MAJOR = os.environ.get("RELAY_TEST_POSTGRES")

NON_DURABLE = {"fsync": "off", "full_page_writes": "off", "scram_iterations": "1"}
"""Commits survive anything but a power loss, and logins skip the deliberately slow password hashing."""

_PLANNER_DEFAULTS = {
    "random_page_cost": "4",
    "effective_cache_size": "4GB",
    "max_parallel_workers_per_gather": "2",
    "default_statistics_target": "100",
}
"""Another version is always an external server, which lacks the embedded server's tuning."""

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
        server = start_server(directory, settings=settings)
        try:
            yield server
        finally:
            server.stop()


def start_server(directory: Path, name: str = "r1", *, settings: Mapping[str, str]) -> EmbeddedServer:
    """Start a server of the selected version."""
    with ExitStack() as starting:
        if SELECTED_MAJOR:
            starting.enter_context(mock.patch.object(data_directory, "initialize", initialize_any_version))
            settings = {**_PLANNER_DEFAULTS, **settings}
            settings.pop("scram_iterations", None)  # It is new in PostgreSQL 16.
        server = EmbeddedServer(directory, name, settings=settings, bin_dir=selected_bin_dir())
        server.start()
    return server


@cache
def selected_bin_dir() -> Path | None:
    """Return the directory of the selected version's programs, or None for the bundled ones. Never skip the test."""
    if not SELECTED_MAJOR:
        return None
    try:
        directory = bin_dir_of(SELECTED_MAJOR)
    except pytest.skip.Exception as missing:
        pytest.fail(f"RELAY_TEST_POSTGRES={SELECTED_MAJOR}: {missing}")
    assert find_programs(directory).major == SELECTED_MAJOR, f"{directory} has another version"
    return directory


def bin_dir_of(major: str) -> Path:
    """Return the directory of a major version's programs: Debian's if they are installed, or else downloaded ones."""
    if (installed := Path(f"/usr/lib/postgresql/{major}/bin/postgres")).exists():
        return installed.parent
    return downloaded(f"postgresql-{major}") / "bin"


def initialize_any_version(directory: Path, runner: ProgramRunner, timeout: float) -> None:
    """Replace `data_directory.initialize`, whose locale provider is new in PostgreSQL 17."""
    options = ("--username=postgres", "--auth=reject", "--encoding=UTF8", "--locale=C.UTF-8", "--wal-segsize=2")
    runner.run("initdb", f"--pgdata={directory}", *options, "--no-sync", timeout=timeout)
    data_directory.append(directory / "postgresql.conf", data_directory.INCLUDE)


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
            except OSError, ServerInUse:  # It is another user's, still being created, or in use.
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
