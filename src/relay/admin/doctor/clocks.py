"""Check for clock skew. The remote time is known only as an interval, and only skew beyond that interval counts."""

from __future__ import annotations

from datetime import datetime

from relay.admin.doctor.findings import Finding, ok, warning

TOLERANCE_SECONDS = 2.0
"""Signatures tolerate 300 seconds of skew, but a synchronized clock is off by only milliseconds."""


def compare_clocks(
    component: str, remote_range: tuple[datetime, datetime], sent_at: datetime, received_at: datetime
) -> Finding:
    """Compare the local times of a request and its response with the earliest and latest possible remote time."""
    check = f"{component} clock"
    earliest, latest = remote_range
    ahead = (earliest - received_at).total_seconds()
    behind = (sent_at - latest).total_seconds()
    if max(ahead, behind) <= TOLERANCE_SECONDS:
        return ok(check, f"In sync with this machine (within {TOLERANCE_SECONDS:g} s)")
    direction = f"{ahead:.0f} s ahead of" if ahead > behind else f"{behind:.0f} s behind"
    return warning(check, f"The {component} is {direction} this machine. Synchronize both clocks with NTP.")
