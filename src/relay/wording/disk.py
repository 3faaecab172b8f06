"""Describe the space on the embedded database's volume."""

from relay.domain.disk import MIB, DiskState
from relay.domain.plurals import count_of

TITLES = {DiskState.LOW: "Disk space is running low", DiskState.FULL: "The disk is full, so new events are rejected"}
REMEDY = (
    "Enlarge the volume or delete other files on it. If old events fill it, you can restart with a lower "
    "RELAY_RETAIN_DELIVERED_DAYS or RELAY_RETAIN_DEAD_DAYS."
)
HISTORY_OMITTED = "This history is incomplete. Some attempts or waits were not stored, because the disk was full."


def format_space(size: int) -> str:
    return f"{size / MIB:,.0f} MiB" if size < 1024 * MIB else f"{size / 1024 / MIB:,.1f} GiB"


def format_days_left(days: float | None) -> str:
    """Say when the disk will be full. `days` is None if it never will, and 0 if it already is."""
    if days is None:
        return "Enough for the current traffic and retention"
    if days == 0:
        return "Deliveries continue"
    if days < 1:
        return "Less than a day left at the current traffic"
    return f"About {count_of(int(days), 'day')} left at the current traffic"
