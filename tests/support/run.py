"""Give each test run its own temporary directory, and clean up everything that the run started.

A run leaves no process, directory or socket behind, however its workers exit. Its directory is in memory if there is
enough space, because the tests create thousands of databases. Only pytest's own temporary directories are elsewhere,
because pytest keeps some of them. A process belongs to the run if its environment mentions one of these directories, or
if it is a PostgreSQL server that works in one.

Each test must still stop what it starts. This module is for workers and runs that were killed.
"""

from __future__ import annotations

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
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from relay.tools.embedded import ServerInUse
from relay.tools.embedded.lock import Lock

Made = TypeVar("Made")

_PREFIX = "relay-run-"
_PLACES = "places"
_SHARED = "shared"
_OURS = {"lock", _PLACES, _SHARED}
_ENDS_SECONDS = 15.0
_KILLED_SECONDS = 15.0
_LOOK_AGAIN_SECONDS = 0.05
_MEMORY = Path("/dev/shm")  # noqa: S108 - mkdtemp creates the directory inside it
_ROOM = 6 * 1024**3
"""Twice the peak usage of six workers' servers."""


class Run:
    """A test run and its directory, which stays locked until the run ends."""

    def __init__(self, folder: Path) -> None:
        """Lock the directory. Raises `ServerInUse` if a live run holds it, or `OSError`."""
        self.folder = folder
        self._lock = Lock(folder / "lock")

    @classmethod
    def begin(cls) -> Run:
        """Clean up after this user's killed runs. Then create a directory and make it the temporary directory."""
        disk = Path(tempfile.gettempdir())
        for folder in [*disk.glob(f"{_PREFIX}*"), *_MEMORY.glob(f"{_PREFIX}*")]:
            with contextlib.suppress(OSError, ServerInUse):  # The run is alive, or another one is removing it.
                if folder.lstat().st_uid == os.geteuid():
                    cls(folder).end(within=0)
        made = Path(tempfile.mkdtemp(prefix=f"new-{_PREFIX}", dir=_MEMORY if _has_room(_MEMORY) else disk))
        made.chmod(0o711)  # Test servers may run as another user.
        run = cls(made)
        run.folder = made.rename(made.with_name(made.name.removeprefix("new-")))
        run.watch(run.folder)
        os.environ.setdefault("PYTEST_DEBUG_TEMPROOT", str(disk))
        os.environ["TMPDIR"] = tempfile.tempdir = str(run.folder)
        return run

    def watch(self, place: Path) -> None:
        """Treat processes that use this directory as part of the run."""
        with (self.folder / _PLACES).open("a") as places:
            places.write(f"{place}\n")

    def processes(self) -> dict[int, str]:
        """Return the command lines of the run's other processes, by process id."""
        places = (self.folder / _PLACES).read_text().splitlines()
        found = {}
        for entry in Path("/proc").iterdir():
            if entry.name.isdigit() and int(entry.name) != os.getpid():
                with contextlib.suppress(OSError):  # The process has exited or belongs to another user.
                    if any(_is_of(entry, place) for place in places):
                        found[int(entry.name)] = (entry / "cmdline").read_bytes().replace(b"\0", b" ").decode().strip()
        return found

    def end(self, *, within: float = _ENDS_SECONDS) -> list[str]:
        """Kill the processes that outlast the timeout, remove the directory, and return a list of the leftovers."""
        ends = time.monotonic() + within
        while self.processes() and time.monotonic() < ends:
            time.sleep(_LOOK_AGAIN_SECONDS)
        left = [f"process {pid}: {words}" for pid, words in self.processes().items()]
        ends = time.monotonic() + _KILLED_SECONDS
        while (processes := self.processes()) and time.monotonic() < ends:
            for pid in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(_LOOK_AGAIN_SECONDS)
        left += [str(path) for path in self.folder.iterdir() if path.name not in _OURS]
        _unmount_below(self.folder)
        shutil.rmtree(self.folder)
        self._lock.release()
        return left


def once(name: str, make: Callable[[], Made]) -> Made:
    """Compute a picklable value once per run, and share it between the workers."""
    folder = Path(tempfile.gettempdir()) / _SHARED
    folder.mkdir(exist_ok=True)
    kept = folder / name
    with (folder / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not kept.exists():
            kept.write_bytes(pickle.dumps(make()))
        made: Made = pickle.loads(kept.read_bytes())  # noqa: S301 - written by this run
    return made


def is_in_memory() -> bool:
    """Return whether the temporary directory is in memory."""
    return Path(tempfile.gettempdir()).is_relative_to(_MEMORY)


def _unmount_below(folder: Path) -> None:
    """Unmount the file systems that tests mounted below the directory."""
    places = [line.split()[1] for line in Path("/proc/self/mounts").read_text().splitlines()]
    for place in places:
        if Path(place).is_relative_to(folder):
            subprocess.run(["umount", "--lazy", place], check=True, timeout=_KILLED_SECONDS)


def _has_room(folder: Path) -> bool:
    return os.access(folder, os.W_OK) and shutil.disk_usage(folder).free > _ROOM


def _is_of(process: Path, place: str) -> bool:
    """Return whether a process belongs to the run that uses this path. Raises `OSError`."""
    here = re.compile(re.escape(place).encode() + rb"(?![\w-])")  # Do not match a longer directory name.
    if here.search((process / "environ").read_bytes()):
        return True
    works_here = here.search(os.fsencode((process / "cwd").readlink())) is not None
    return works_here and b"postgres" in (process / "cmdline").read_bytes()
