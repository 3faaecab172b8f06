"""Timeouts and intervals for running the embedded servers."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Timing:
    """Timeouts and intervals, in seconds."""

    initdb: float = 600.0
    """Timeout for creating a data directory. That usually takes about a second, but much longer on a slow disk."""

    recovery: float = 6 * 3600.0
    """Timeout for a server's start, including crash recovery, which usually takes minutes at most."""

    archive_recovery: float = 24 * 3600.0
    """Timeout for replaying a WAL archive after a restore."""

    silence: float = 15 * 60.0
    """Startup fails if the server logs nothing for this long. A recovering server logs every two seconds."""

    fast_stop: float = 60.0
    """Timeout for a fast shutdown. Relay then tries an immediate shutdown, which loses no committed data."""

    hard_stop: float = 15.0
    """Timeout for an immediate shutdown. When it expires, Relay sends SIGKILL."""

    kill: float = 15.0
    """How long to wait for a server to exit after SIGKILL."""

    orphans: float = 5.0
    """How long to wait for a killed server's child processes to exit. The wait is repeated after each signal."""

    watch: float = 5.0
    """Interval between queries to the primary about its standbys."""

    status_query: float = 5.0
    """Timeout for a query about the state of replication."""

    standstill: float = 20.0
    """How long a disconnected standby may make no progress before Relay restarts it."""


DEFAULT_TIMING = Timing()
