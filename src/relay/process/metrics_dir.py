"""Temporary directories in which the workers of a pool share their metrics.

The parent process removes its directory on exit. If the parent is killed, the directory is removed the next time the
service starts. Every process that uses a directory holds a shared lock on it, so a directory in use is never removed as
stale.
"""

import fcntl
import os
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory, gettempdir

_LOCK = "in-use"

_GRACE_SECONDS = 60.0
"""A directory younger than this is never removed as stale, because its creator may not have locked it yet."""


@contextmanager
def metrics_directory(prefix: str) -> Iterator[Path]:
    """Remove stale directories with this prefix, then yield a new temporary directory. May raise `OSError`."""
    _remove_stale(prefix)
    with TemporaryDirectory(prefix=prefix) as name:
        directory = Path(name)
        lock = lock_directory(directory)
        try:
            yield directory
        finally:
            os.close(lock)


def lock_directory(directory: Path) -> int:
    """Mark the directory as in use until the returned descriptor is closed. May raise `OSError`."""
    descriptor = os.open(directory / _LOCK, os.O_RDONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
    fcntl.flock(descriptor, fcntl.LOCK_SH)
    return descriptor


def _remove_stale(prefix: str) -> None:
    for directory in Path(gettempdir()).glob(f"{prefix}*"):
        with suppress(OSError):  # A directory that is in use, inaccessible or gone must not fail startup.
            if _is_owned(directory) and _is_stale(directory / _LOCK):
                shutil.rmtree(directory)


def _is_owned(directory: Path) -> bool:
    return not directory.is_symlink() and directory.stat().st_uid == os.geteuid()


def _is_stale(lock: Path) -> bool:
    descriptor = os.open(lock, os.O_RDONLY | os.O_NOFOLLOW | os.O_CLOEXEC)
    try:
        if time.time() - os.fstat(descriptor).st_mtime < _GRACE_SECONDS:
            return False
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    finally:
        os.close(descriptor)
    return True
