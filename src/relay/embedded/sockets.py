"""Choose and create the directory for the server's Unix socket.

Only the server's account and the user who runs Relay can enter the directory, so other users cannot even attempt to log
in. If Relay runs as root, members of its group can also enter it.
"""

import contextlib
import hashlib
import os
import tempfile
from pathlib import Path

from relay.embedded.account import Account
from relay.embedded.credentials import PORT
from relay.embedded.errors import UnusableDataDirectory
from relay.embedded.layout import ServerPaths
from relay.portability.network import MAX_SOCKET_PATH_BYTES

SOCKET_NAME = f".s.PGSQL.{PORT}"


def is_usable_socket_dir(directory: Path) -> bool:
    """Return whether a Unix socket can be placed in this directory.

    The socket's path must fit the length limit, be printable UTF-8, and contain no quotes, backslashes or commas.
    """
    try:
        length = len(str(directory / SOCKET_NAME).encode())
    except UnicodeEncodeError:
        return False
    # Quotes and backslashes would need escaping, and clients use commas to separate hosts.
    has_special_character = any(character in str(directory) for character in ",\"'\\")
    return length <= MAX_SOCKET_PATH_BYTES and str(directory).isprintable() and not has_special_character


def choose_socket_dir(layout: ServerPaths, account: Account) -> Path:
    """Return the socket directory, without creating it. May raise `UnusableDataDirectory`.

    Prefer a directory next to the data directory. If that path is unsuitable for a socket, use one in the system's
    temporary directory. The path stays the same across restarts, so clients can reconnect.
    """
    for directory in (layout.sockets, _temporary_socket_dir(layout, account)):
        if is_usable_socket_dir(directory):
            return directory
    raise UnusableDataDirectory(
        f"Neither {layout.home} nor {tempfile.gettempdir()} is short enough for a Unix socket path. Use a data "
        "directory with a shorter path, or set TMPDIR."
    )


def prepare_socket_dir(layout: ServerPaths, account: Account) -> Path:
    """Create the socket directory if needed, check its owner and return it. May raise `OSError` or `EmbeddedError`."""
    directory = choose_socket_dir(layout, account)
    with contextlib.suppress(FileExistsError):
        directory.mkdir(mode=0o700)
    # Use a descriptor, because a path in a shared temporary directory could be replaced by a symlink.
    descriptor = _open_directory(directory)
    try:
        if os.fstat(descriptor).st_uid not in (account.uid, os.geteuid()):
            raise UnusableDataDirectory(
                f"Cannot use {directory}: it is not owned by the current user or by {account.name}."
            )
        os.fchown(descriptor, account.uid, os.getegid())
        os.fchmod(descriptor, 0o700 if account.is_current else 0o710)
    finally:
        os.close(descriptor)
    return directory


def _temporary_socket_dir(layout: ServerPaths, account: Account) -> Path:
    identity = f"{account.uid}\0{layout.cluster.resolve()}".encode(errors="surrogateescape")
    return Path(tempfile.gettempdir()) / f"relay-{hashlib.sha256(identity).hexdigest()[:16]}"


def _open_directory(directory: Path) -> int:
    try:
        return os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    except (NotADirectoryError, PermissionError) as error:
        raise UnusableDataDirectory(
            f"Cannot use {directory}: it is not an accessible directory ({error.strerror})."
        ) from error


def remove_stale_sockets(directory: Path) -> None:
    """Remove a killed server's socket and lock file. The server must not be running.

    A stale lock file prevents PostgreSQL from starting if another process has reused the pid in it.
    """
    for name in (SOCKET_NAME, f"{SOCKET_NAME}.lock"):
        (directory / name).unlink(missing_ok=True)


def remove_socket_dir(directory: Path) -> None:
    """Remove a stopped server's socket directory. Raise `OSError` if it contains other files."""
    remove_stale_sockets(directory)
    with contextlib.suppress(FileNotFoundError):
        directory.rmdir()
