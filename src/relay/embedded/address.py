"""Build the connection URL of a running embedded database.

With replicas, one URL lists all servers and selects the primary, so it stays valid after a failover.
"""

from pathlib import Path

from relay.embedded.account import account_for
from relay.embedded.credentials import read_credentials
from relay.embedded.errors import UnusableDataDirectory
from relay.embedded.layout import ServerPaths, translate_os_errors
from relay.embedded.postgres.postmaster import Postmaster, is_listening
from relay.embedded.replication.configuration import REPLICAS, existing_replicas
from relay.embedded.sockets import choose_socket_dir


def running_dsn(data_dir: Path) -> str | None:
    """Return the connection URL of the database running in `data_dir`, or None if none is running.

    The URL logs in as the database owner. The server may have been started by another process and may still be
    recovering. Raise `EmbeddedError` if the directory is inaccessible.
    """
    layout = ServerPaths(data_dir)
    with translate_os_errors(layout):
        existing = existing_replicas(data_dir)
        if not any(is_listening(_active_socket_dir(ServerPaths(data_dir, name))) for name in existing):
            return None
        credentials = read_credentials(layout.credentials)
        if credentials is None:
            raise UnusableDataDirectory(f"{layout.credentials} is missing. Restart Relay to set new passwords.")
        is_single_server = existing == REPLICAS[:1]  # Only the first of the possible servers exists.
        # Include replicas that are still being built, because any of them may become the primary.
        names = existing if is_single_server else REPLICAS
        return credentials.url(*(_socket_dir(ServerPaths(data_dir, name), existing) for name in names))


def _active_socket_dir(layout: ServerPaths) -> str:
    """Return the socket directory that a running server reports, or an empty string."""
    running = Postmaster.running(layout.cluster)
    pid_file = running.read_status() if running is not None else None
    return "" if pid_file is None else pid_file.sockets


def _socket_dir(layout: ServerPaths, existing: tuple[str, ...]) -> Path:
    """Return the server's socket directory. If the server is not running, return the directory that it will use."""
    if active := _active_socket_dir(layout):
        return Path(active)
    # A replica without a data directory will run under the same account as the existing ones.
    owner = layout.replica if layout.replica in existing else existing[0]
    return choose_socket_dir(layout, account_for(ServerPaths(layout.data_dir, owner).cluster))
