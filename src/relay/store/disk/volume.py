"""Measure the embedded database's volume, and hold a part of its reserve in a file.

The reserve is the space that new events may not use. The file keeps other programs from taking it, and is shrunk or
deleted when the database needs the space.
"""

import math
import os
import shutil
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from relay.domain.disk import MIB, DiskSpace
from relay.portability.allocation import allocate_file

RESERVE_FILE = "reserve"
WORKING_BYTES = 6 * MIB
"""Enough for a server's lock files, its settings and two new WAL segments."""

_MIN_CHANGE = 8 * MIB
"""The tables are measured again once the free space has changed by a sixteenth, and by at least this much."""

_MIN_TOTAL = 16 * MIB
_UNLIMITED = 1 << 50
"""The assumed size of a file system that reports less than `_MIN_TOTAL`, as some FUSE mounts do.

No database fits in that, so the report must be wrong.
"""


class Volume:
    """The file system of `directory`, which contains the servers' data directories. Methods may raise `OSError`.

    `usage` replaces `shutil.disk_usage`.
    """

    def __init__(self, directory: Path, usage: Callable[[Path], tuple[int, int, int]] | None = None) -> None:
        self.directory = directory
        self.pending_deliveries = 0
        """The pending deliveries that need space, as this process's `DiskForecast` last counted them."""
        self._usage = usage or shutil.disk_usage
        self._reserve_file = directory / RESERVE_FILE
        clusters = self.clusters()
        self._servers = max(len(clusters), 1)
        # An operator may have moved the only data directory to a larger disk, with a symlink or a mount.
        self._measured_path = clusters[0] if len(clusters) == 1 else directory
        self._tables_directory = (clusters[0] if clusters else directory / "r1") / "base"
        self._table_bytes: int | None = None  # The size of one server's tables.
        self._free_when_sized = -math.inf  # The free space when `_table_bytes` was measured.

    def clusters(self) -> list[Path]:
        """Return the servers' data directories, which are named `r1`, `r2` and so on."""
        return sorted(self.directory.glob("r[1-9]"))

    def measure(self) -> DiskSpace:
        """Return the volume's space. The reserve file counts as free, because the database can have it back."""
        total, _, free = self._usage(self._measured_path)
        if total < _MIN_TOTAL:
            return DiskSpace(_UNLIMITED, _UNLIMITED, self._servers)
        free += file_size(self._reserve_file)
        if abs(free - self._free_when_sized) > max(free // 16, _MIN_CHANGE):
            self._table_bytes = _data_bytes(self._tables_directory)
            self._free_when_sized = free
        return DiskSpace(total, free, self._servers, self.pending_deliveries, self._table_bytes)

    def release_reserve_if_needed(self) -> None:
        """Delete the reserve file if the free space, which includes it, is under twice the file's full size."""
        space = self.measure()
        full_size = space.reserve_file
        if space.free < 2 * full_size:
            self._reserve_file.unlink(missing_ok=True)

    def shrink_reserve_if_needed(self) -> None:
        """Shrink the reserve file just enough to keep `WORKING_BYTES` free.

        If it released more, a program that is filling the disk would take that too. The file keeps at least
        `WORKING_BYTES` for the next start.
        """
        size = max(self.measure().free - WORKING_BYTES, WORKING_BYTES)
        if size < file_size(self._reserve_file):
            with os.fdopen(os.open(self._reserve_file, os.O_WRONLY | os.O_NOFOLLOW), "wb") as file:
                file.truncate(size)

    def hold_reserve_if_possible(self) -> None:
        """Grow the reserve file to its full size, or else to `WORKING_BYTES`, within a third of the free space."""
        space = self.measure()
        for size in (space.reserve_file, WORKING_BYTES):
            if space.free >= 3 * size and file_size(self._reserve_file) < size:
                allocate_file(self._reserve_file, size)


def _data_bytes(base: Path) -> int | None:
    """Return the size of a server's tables, or None if this user may not read its directory."""
    total = 0
    try:
        with suppress(FileNotFoundError):  # The server has not been created yet.
            for database in base.iterdir():
                with suppress(FileNotFoundError, NotADirectoryError), os.scandir(database) as files:
                    for file in files:
                        with suppress(FileNotFoundError):  # Pruning has just dropped it.
                            total += file.stat().st_size
    except PermissionError:
        return None
    return total


def file_size(path: Path) -> int:
    """Return the file's size, or 0 if it does not exist."""
    try:
        return path.lstat().st_size
    except FileNotFoundError:
        return 0
