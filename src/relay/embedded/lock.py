"""A file lock that lets only one Relay process manage a server.

The kernel releases the lock when its holder exits, so it cannot go stale. It also works between containers that share a
directory.
"""

import errno
import fcntl
import os
from pathlib import Path

from relay.embedded.errors import ServerInUse


class FileLock:
    """An exclusive lock, acquired on construction."""

    def __init__(self, path: Path) -> None:
        """Acquire the lock. Raise `ServerInUse` if another process holds it. May raise `OSError`."""
        # The descriptor is not inherited, so a server that outlives a killed Relay does not keep the lock.
        self._descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
        try:
            fcntl.flock(self._descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            holder = os.read(self._descriptor, 20).decode(errors="replace").strip() or "unknown"
            os.close(self._descriptor)
            raise ServerInUse(
                f"The database in {path.with_suffix('')} is in use by another Relay (process {holder}). Stop "
                "it first, or use another data directory."
            ) from error
        # Record the process ID. Only the error message above uses it, so a full disk is not an error.
        os.ftruncate(self._descriptor, 0)
        try:
            os.pwrite(self._descriptor, f"{os.getpid()}\n".encode(), 0)
        except OSError as error:
            if error.errno not in (errno.ENOSPC, errno.EDQUOT):
                raise

    def release(self) -> None:
        os.close(self._descriptor)
