"""Describe the space on the embedded database's volume."""

from __future__ import annotations

from relay.domain.disk import MIB, DiskState

TITLES = {DiskState.LOW: "Disk space is running low", DiskState.FULL: "The disk is full, so new events are rejected"}
REMEDY = (
    "Enlarge the volume or delete other files on it. If old events fill it, you can restart with a lower "
    "RELAY_RETAIN_DELIVERED_DAYS or RELAY_RETAIN_DEAD_DAYS."
)
HISTORY_OMITTED = "This history is incomplete. Some attempts or waits were not stored, because the disk was full."


def format_space(size: int) -> str:
    return f"{size / MIB:,.0f} MiB" if size < 1024 * MIB else f"{size / 1024 / MIB:,.1f} GiB"


def format_days_left(days: float | None) -> str:
    if days is None:
        return "Enough for the current traffic and retention"
    if days < 1:
        return "Less than a day left at the current traffic" if days else "Deliveries continue"
    return f"About {int(days):,} {'day' if days < 2 else 'days'} left at the current traffic"
