"""Give each test run its own temporary directory, and clean up everything that the run started.

A run leaves no process, directory or socket behind, however its workers exit. Its directory is in memory if there is
enough space, because the tests create thousands of databases. Only pytest's own temporary directories are elsewhere,
because pytest keeps some of them. A process belongs to the run if its environment mentions one of these directories, or
if it is a PostgreSQL server that works in one.

Docker mounts that memory with `noexec`, so put a program or a library in `tmp_path` or `executable_directory()`.

Each test must still stop what it starts. This module is for workers and runs that were killed.
"""

import contextlib
import fcntl
import os
import pickle
import re
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import psutil

from relay.embedded.errors import ServerInUse
from relay.embedded.lock import FileLock
from tests.support.processes import command_line, directory_of, environment_of

_PREFIX = "relay-run-"
_WATCHED = "places"
_SHARED = "shared"
_INTERNAL_FILES = {"lock", _WATCHED, _SHARED}
_EXIT_SECONDS = 15.0
_KILLED_SECONDS = 15.0
_POLL_SECONDS = 0.05
_MEMORY = Path("/dev/shm")  # noqa: S108 - mkdtemp creates the directory inside it
_SHORT = Path("/tmp")  # noqa: S108 - mkdtemp creates the directory inside it
_MAX_PARENT_BYTES = 16
"""A longer temporary directory, such as macOS's, leaves too little of a Unix socket's path for the tests."""
_MIN_FREE_BYTES = 6 * 1024**3
"""Twice the peak usage of six workers' servers."""


class Run:
    """A test run and its directory, which stays locked until the run ends."""

    def __init__(self, directory: Path) -> None:
        """Lock the directory. Raises `ServerInUse` if a live run holds it, or `OSError`."""
        self.directory = directory
        self._lock = FileLock(directory / "lock")

    @classmethod
    def begin(cls) -> Run:
        """Clean up after this user's killed runs. Then create a directory and make it the temporary directory."""
        given = Path(tempfile.gettempdir()).resolve()
        disk = given if len(bytes(given)) <= _MAX_PARENT_BYTES or not os.access(_SHORT, os.W_OK) else _SHORT.resolve()
        parents = [parent for parent in (disk, _MEMORY) if os.access(parent, os.W_OK)]
        for directory in [each for parent in parents for each in parent.glob(f"{_PREFIX}*")]:
            with contextlib.suppress(OSError, ServerInUse):  # The run is alive, or another one is removing it.
                if directory.lstat().st_uid == os.geteuid():
                    cls(directory).end(timeout=0)
        created = Path(tempfile.mkdtemp(prefix=f"new-{_PREFIX}", dir=_MEMORY if _has_space(_MEMORY) else disk))
        created.chmod(0o711)  # Test servers may run as another user.
        run = cls(created)
        run.directory = created.rename(created.with_name(created.name.removeprefix("new-")))
        run.watch(run.directory)
        os.environ.setdefault("PYTEST_DEBUG_TEMPROOT", str(given))
        os.environ["TMPDIR"] = tempfile.tempdir = str(run.directory)
        return run

    def watch(self, path: Path) -> None:
        """Treat processes that use this directory as part of the run."""
        with (self.directory / _WATCHED).open("a") as paths:
            paths.write(f"{path}\n")

    def processes(self) -> dict[int, str]:
        """Return the command lines of the run's other processes, by process id."""
        paths = (self.directory / _WATCHED).read_text().splitlines()
        others = (pid for pid in psutil.pids() if pid != os.getpid())
        return {pid: " ".join(command_line(pid)).strip() for pid in others if _belongs_to(pid, paths)}

    def end(self, *, timeout: float = _EXIT_SECONDS) -> list[str]:
        """Kill the processes that outlast the timeout, remove the directory, and return a list of the leftovers."""
        deadline = time.monotonic() + timeout
        while self.processes() and time.monotonic() < deadline:
            time.sleep(_POLL_SECONDS)
        leftovers = [f"process {pid}: {command}" for pid, command in self.processes().items()]
        deadline = time.monotonic() + _KILLED_SECONDS
        while (processes := self.processes()) and time.monotonic() < deadline:
            for pid in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(_POLL_SECONDS)
        leftovers += [str(entry) for entry in self.directory.iterdir() if entry.name not in _INTERNAL_FILES]
        _unmount_below(self.directory)
        shutil.rmtree(self.directory)
        self._lock.release()
        return leftovers


def once[T](name: str, make: Callable[[], T]) -> T:
    """Compute a picklable value once per run, and share it between the workers."""
    directory = Path(tempfile.gettempdir()) / _SHARED
    directory.mkdir(exist_ok=True)
    cache_file = directory / name
    with (directory / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not cache_file.exists():
            cache_file.write_bytes(pickle.dumps(make()))
        result: T = pickle.loads(cache_file.read_bytes())  # noqa: S301 - written by this run
    return result


@contextlib.contextmanager
def executable_directory() -> Iterator[Path]:
    """Yield a directory for programs. Unlike `tmp_path`, it is open to a server that runs as another user."""
    with tempfile.TemporaryDirectory(prefix="relay-programs-", dir=os.environ["PYTEST_DEBUG_TEMPROOT"]) as name:
        directory = Path(name)
        directory.chmod(0o755)
        yield directory


def is_in_memory() -> bool:
    """Return whether the temporary directory is in memory."""
    return Path(tempfile.gettempdir()).is_relative_to(_MEMORY)


def _unmount_below(directory: Path) -> None:
    """Unmount the file systems that tests mounted below the directory."""
    paths = [mount.mountpoint for mount in psutil.disk_partitions(all=True)]
    for path in paths:
        if Path(path).is_relative_to(directory):
            subprocess.run(["umount", "--lazy", path], check=True, timeout=_KILLED_SECONDS)


def _has_space(directory: Path) -> bool:
    return os.access(directory, os.W_OK) and shutil.disk_usage(directory).free > _MIN_FREE_BYTES


def _belongs_to(pid: int, paths: list[str]) -> bool:
    """Return whether a process belongs to the run that uses these paths."""
    used = "\0".join(environment_of(pid).values())
    if "postgres" in " ".join(command_line(pid)):
        used += f"\0{directory_of(pid)}"
    return any(re.search(re.escape(path) + r"(?![\w.-])", used) for path in paths)  # Do not match a longer name.
