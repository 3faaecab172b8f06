"""Format timestamps for responses: RFC 3339 in UTC with milliseconds. The strings sort chronologically."""

from __future__ import annotations

from datetime import UTC, datetime

_UTC_OFFSET = len("+00:00")


def write(time: datetime) -> str:
    """Format a timezone-aware time as `2026-01-31T09:05:00.120Z`, truncated to milliseconds."""
    if time.tzinfo is not UTC:
        time = time.astimezone(UTC)
    return time.isoformat(timespec="milliseconds")[:-_UTC_OFFSET] + "Z"


def write_optional(time: datetime | None) -> str | None:
    return None if time is None else write(time)
