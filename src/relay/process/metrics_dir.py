"""Temporary directories in which the workers of a pool share their metrics.

The parent removes its directory on exit. If it is killed, the next parent does so. Every process that uses a directory
holds a shared lock on it, so a directory in use is never removed as stale.
"""

from __future__ import annotations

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
"""A directory younger than this may still be being set up."""


@contextmanager
def number_folder(prefix: str) -> Iterator[Path]:
    """Remove stale directories with this prefix, then yield a new temporary directory. May raise `OSError`."""
    _remove_dead(prefix)
    with TemporaryDirectory(prefix=prefix) as name:
        folder = Path(name)
        held = hold(folder)
        try:
            yield folder
        finally:
            os.close(held)


def hold(folder: Path) -> int:
    """Mark the directory as in use until the returned descriptor is closed. May raise `OSError`."""
    descriptor = os.open(folder / _LOCK, os.O_RDONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
    fcntl.flock(descriptor, fcntl.LOCK_SH)
    return descriptor


def _remove_dead(prefix: str) -> None:
    for folder in Path(gettempdir()).glob(f"{prefix}*"):
        with suppress(OSError):  # A directory that is in use, inaccessible or gone must not fail startup.
            if _is_ours(folder) and _is_dead(folder / _LOCK):
                shutil.rmtree(folder)


def _is_ours(folder: Path) -> bool:
    return not folder.is_symlink() and folder.stat().st_uid == os.geteuid()


def _is_dead(lock: Path) -> bool:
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
