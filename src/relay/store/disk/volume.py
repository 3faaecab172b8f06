"""Measure the embedded database's volume, and hold a part of its reserve in a file."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable
from pathlib import Path

from relay.domain.disk import MIB, DiskSpace
from relay.portability.allocation import allocate_file

RESERVE_FILE = "reserve"
WORKING_BYTES = 6 * MIB

_UNLIMITED = 1 << 50
"""The assumed size of a file system that reports none, as some FUSE mounts do."""


class Volume:
    """The file system of `directory`, which contains the servers' data directories. Methods may raise `OSError`.

    `usage` replaces `shutil.disk_usage`.
    """

    def __init__(self, directory: Path, usage: Callable[[Path], tuple[int, int, int]] | None = None) -> None:
        self.directory = directory
        self._usage = usage or shutil.disk_usage
        self._reserve_file = directory / RESERVE_FILE
        self._servers = max(len(self.clusters()), 1)

    def clusters(self) -> list[Path]:
        return sorted(self.directory.glob("r[1-9]"))

    def measure(self) -> DiskSpace:
        total, _, free = self._usage(self.directory)
        if not total:
            return DiskSpace(_UNLIMITED, _UNLIMITED, self._servers)
        return DiskSpace(total, free + file_size(self._reserve_file), self._servers)

    def release_reserve_if_needed(self) -> None:
        """Delete the reserve file if the rest of the volume is nearly used up."""
        space = self.measure()
        if space.free < 2 * space.reserve_file:
            self._reserve_file.unlink(missing_ok=True)

    def shrink_reserve_if_needed(self) -> None:
        """Release just enough to keep `WORKING_BYTES` free, because a program that fills the disk would take it all."""
        size = max(self.measure().free - WORKING_BYTES, 0)
        if size < file_size(self._reserve_file):
            with os.fdopen(os.open(self._reserve_file, os.O_WRONLY | os.O_NOFOLLOW), "wb") as file:
                file.truncate(size)

    def hold_reserve_if_possible(self) -> None:
        space = self.measure()
        if space.free >= 3 * space.reserve_file and file_size(self._reserve_file) < space.reserve_file:
            allocate_file(self._reserve_file, space.reserve_file)


def file_size(path: Path) -> int:
    """Return 0 if the file does not exist."""
    try:
        return path.lstat().st_size
    except FileNotFoundError:
        return 0
