"""Build the connection URL of a running embedded database.

With replicas, one URL lists all servers and selects the primary, so it stays valid after a failover.
"""

from __future__ import annotations

from pathlib import Path

from relay.tools.embedded.account import account_for
from relay.tools.embedded.credentials import read_credentials
from relay.tools.embedded.errors import DataFolderRefused
from relay.tools.embedded.layout import Layout, told_in_words
from relay.tools.embedded.postgres.postmaster import Postmaster, answers
from relay.tools.embedded.replication.configuration import REPLICAS, replicas_there
from relay.tools.embedded.sockets import choose_sockets


def running_dsn(data_dir: Path) -> str | None:
    """Return the owner's URL for the database running in this directory, or None if none is running.

    The server may have been started by another process and may still be recovering. Raise `EmbeddedFault` if the
    directory is inaccessible.
    """
    layout = Layout(data_dir)
    with told_in_words(layout):
        there = replicas_there(data_dir)
        if not any(_answers(Layout(data_dir, name)) for name in there):
            return None
        credentials = read_credentials(layout.credentials)
        if credentials is None:
            raise DataFolderRefused(f"{layout.credentials} is missing. Restart Relay to set new passwords.")
        # Include replicas that are still being built, because one may become the primary.
        names = REPLICAS if there != REPLICAS[:1] else there
        return credentials.url(*(_sockets(Layout(data_dir, name), there) for name in names))


def _answers(layout: Layout) -> bool:
    running = Postmaster.running(layout.cluster)
    said = running.said() if running is not None else None
    return said is not None and answers(said.sockets)


def _sockets(layout: Layout, there: tuple[str, ...]) -> Path:
    """Return a running server's socket directory, or the one it will use."""
    running = Postmaster.running(layout.cluster)
    said = running.said() if running is not None else None
    if said is not None and said.sockets:
        return Path(said.sockets)
    owner = layout.replica if layout.replica in there else there[0]
    return choose_sockets(layout, account_for(Layout(layout.data_dir, owner).cluster))
