"""Timeouts and intervals for running the embedded servers."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Timing:
    """Timeouts and intervals, in seconds."""

    initdb: float = 600.0
    """Timeout for creating a data directory. This usually takes a second and waits for the disk."""

    recovery: float = 6 * 3600.0
    """Timeout for a server's start, including crash recovery, which usually takes minutes at most."""

    silence: float = 15 * 60.0
    """How long a starting server may log nothing. During recovery it logs every two seconds."""

    fast_stop: float = 60.0
    """Timeout for a fast shutdown. An immediate shutdown follows, which loses no committed data."""

    hard_stop: float = 15.0
    """Timeout for an immediate shutdown. SIGKILL follows."""

    kill: float = 15.0
    """How long to wait for a server to exit after SIGKILL."""

    orphans: float = 5.0
    """How long to wait for the children of a killed server to exit, at first and again after each signal."""

    watch: float = 5.0
    """Interval between queries to the primary about its standbys."""

    status_query: float = 5.0
    """Timeout for a query about the state of replication."""

    standstill: float = 20.0
    """How long a disconnected standby may make no progress before Relay restarts it."""


DEFAULT_TIMING = Timing()
