"""Adapt the reserve file and the WAL to the volume's free space while the servers run.

The reserve file holds some disk space back, so that Relay can release it when the volume fills up.
"""

import time
from collections.abc import Callable, Mapping
from pathlib import Path

from relay.embedded.account import account_for
from relay.embedded.errors import EmbeddedError
from relay.embedded.postgres.wal import shrink_wal, wal_bytes, wal_limit, write_wal_settings
from relay.embedded.query import PsqlClient
from relay.embedded.replication.configuration import is_standby
from relay.store.disk.volume import Volume

INTERVAL_SECONDS = 5.0
RETRY_SECONDS = 60.0
"""The wait after an error, or after a checkpoint that freed nothing."""


class SpaceKeeper:
    """The periodic work on the volume that holds the servers' data directories."""

    def __init__(self, volume: Volume) -> None:
        self._volume = volume
        self._limit = 0  # The `max_wal_size` that was last applied, in bytes, or 0 before the first time.
        self._due_at = 0.0

    def step(self, servers: Mapping[Path, PsqlClient], report: Callable[[str], None]) -> None:
        """Do the work that is due. `servers` has a client for the data directory of each running server."""
        try:
            self._volume.shrink_reserve_if_needed()
            if time.monotonic() >= self._due_at:
                self._due_at = time.monotonic() + INTERVAL_SECONDS
                self._limit_wal(servers)
                self._shrink_wal(servers)
                self._volume.hold_reserve_if_possible()
        except (OSError, EmbeddedError) as error:
            self._due_at = time.monotonic() + RETRY_SECONDS
            report(f"Cannot manage the space in {self._volume.directory}: {' '.join(str(error).split())}")

    def _limit_wal(self, servers: Mapping[Path, PsqlClient]) -> None:
        limit = wal_limit(self._volume)
        if limit == self._limit:
            return
        is_replicated = len(self._volume.clusters()) > 1
        for cluster, client in servers.items():
            owner = account_for(cluster).chown_ids
            has_file_changed = write_wal_settings(cluster, limit, is_replicated=is_replicated, owner=owner)
            # After the first time, reload even an unchanged file. An earlier step may have failed to reload it.
            if has_file_changed or self._limit:
                client.query("SELECT pg_reload_conf()")
        self._limit = limit

    def _shrink_wal(self, servers: Mapping[Path, PsqlClient]) -> None:
        """Remove excess WAL before it makes Relay reject events. An idle server would keep it indefinitely."""
        space = self._volume.measure()
        if not space.is_nearly_full:
            return
        before = wal_bytes(self._volume)
        if before <= 1.5 * self._limit * space.servers:  # Tolerate WAL up to 50% above the limit.
            return
        for cluster in sorted(servers, key=is_standby):  # The primary comes first.
            shrink_wal(servers[cluster], is_standby=is_standby(cluster))
        if wal_bytes(self._volume) >= before:
            self._due_at = time.monotonic() + RETRY_SECONDS
