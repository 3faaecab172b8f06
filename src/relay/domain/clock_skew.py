"""Estimate the skew between two clocks from one round trip."""

from datetime import datetime


def seconds_ahead(sent_at: datetime, remote_time: datetime, received_at: datetime) -> float:
    """Estimate how many seconds the local clock is ahead of a remote clock. The result is negative if it is behind.

    `remote_time` was read between the local times `sent_at` and `received_at`. The estimate is the smallest skew that
    is consistent with those times, so it is 0 if `remote_time` lies between them.
    """
    if remote_time < sent_at:
        return (sent_at - remote_time).total_seconds()
    return min((received_at - remote_time).total_seconds(), 0.0)
