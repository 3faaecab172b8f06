"""Format timestamps for responses: RFC 3339 in UTC with milliseconds. The strings sort chronologically."""

from datetime import UTC, datetime

import msgspec

_UP_TO_SECONDS = slice(1, 1 + len("2026-01-31T09:05:00"))  # The 1 skips the JSON string's opening quote.


def write(time: datetime) -> str:
    """Format a timezone-aware time as `2026-01-31T09:05:00.120Z`, truncated to milliseconds."""
    if time.tzinfo is not UTC:
        time = time.astimezone(UTC)
    # msgspec is three times as fast as `isoformat`.
    return f"{msgspec.json.encode(time)[_UP_TO_SECONDS].decode()}.{time.microsecond // 1000:03d}Z"


def write_optional(time: datetime | None) -> str | None:
    return None if time is None else write(time)
