"""Choose and create the directory for the server's Unix socket.

Only the server's account and Relay's user (or, for root, its group) can enter it, so other users cannot even attempt to
log in.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import tempfile
from pathlib import Path

from relay.tools.embedded.account import Account
from relay.tools.embedded.credentials import PORT
from relay.tools.embedded.errors import DataFolderRefused
from relay.tools.embedded.layout import Layout

SOCKET_NAME = f".s.PGSQL.{PORT}"
LONGEST_PATH = 107
"""The maximum length of a Unix socket path on Linux, excluding the terminating null."""


def usable(folder: Path) -> bool:
    """Return whether the socket's path would be short enough, valid UTF-8 and free of characters that need quoting.

    Commas are excluded because clients use them to separate hosts.
    """
    try:
        length = len(str(folder / SOCKET_NAME).encode())
    except UnicodeEncodeError:
        return False
    return length <= LONGEST_PATH and str(folder).isprintable() and not set(str(folder)) & set(",\"'\\")


def choose_sockets(layout: Layout, account: Account) -> Path:
    """Return the socket directory, without creating it. May raise `DataFolderRefused`.

    It is next to the data directory or, if that path is unusable, in the temporary directory. Its name is stable, so
    clients can reconnect after a restart.
    """
    for folder in (layout.sockets, _temporary(layout, account)):
        if usable(folder):
            return folder
    raise DataFolderRefused(
        f"Neither {layout.home} nor {tempfile.gettempdir()} is short enough for a Unix socket path. Use a data "
        "directory with a shorter path, or set TMPDIR."
    )


def prepare_sockets(layout: Layout, account: Account) -> Path:
    """Create the socket directory if needed and return it. May raise `OSError` or `DataFolderRefused`."""
    folder = choose_sockets(layout, account)
    _make(folder, account)
    return folder


def _temporary(layout: Layout, account: Account) -> Path:
    identity = f"{account.uid}\0{layout.cluster.resolve()}".encode(errors="surrogateescape")
    return Path(tempfile.gettempdir()) / f"relay-{hashlib.sha256(identity).hexdigest()[:16]}"


def _make(folder: Path, account: Account) -> None:
    """Create the directory, or verify the owner of an existing one."""
    with contextlib.suppress(FileExistsError):
        folder.mkdir(mode=0o700)
    # Use a descriptor, because a path in a shared temporary directory could be replaced by a symlink.
    descriptor = _open_folder(folder)
    try:
        if os.fstat(descriptor).st_uid not in (account.uid, os.geteuid()):
            raise DataFolderRefused(f"Cannot use {folder}: it is not owned by the current user or by {account.name}.")
        os.fchown(descriptor, account.uid, os.getegid())
        os.fchmod(descriptor, 0o700 if account.is_us else 0o710)
    finally:
        os.close(descriptor)


def _open_folder(folder: Path) -> int:
    try:
        return os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    except (NotADirectoryError, PermissionError) as fault:
        raise DataFolderRefused(
            f"Cannot use {folder}: it is not an accessible directory ({fault.strerror})."
        ) from fault


def remove_stale_sockets(folder: Path) -> None:
    """Remove a killed server's socket and lock file. The server must not be running.

    PostgreSQL does not start if another process has reused the pid in the lock file.
    """
    for name in (SOCKET_NAME, f"{SOCKET_NAME}.lock"):
        (folder / name).unlink(missing_ok=True)


def discard_sockets(folder: Path) -> None:
    """Remove a stopped server's socket directory. Raise `OSError` if it contains other files."""
    remove_stale_sockets(folder)
    with contextlib.suppress(FileNotFoundError):
        folder.rmdir()
