"""Estimate the skew between two clocks from one round trip."""

from __future__ import annotations

from datetime import datetime


def seconds_ahead(sent_at: datetime, remote_time: datetime, received_at: datetime) -> float:
    """Return the minimum number of seconds by which the local clock is ahead of the remote one.

    The remote clock was read between the local times `sent_at` and `received_at`. The result is negative if the local
    clock is behind, and 0 if the round-trip time explains the difference.
    """
    if remote_time < sent_at:
        return (sent_at - remote_time).total_seconds()
    return min((received_at - remote_time).total_seconds(), 0.0)
