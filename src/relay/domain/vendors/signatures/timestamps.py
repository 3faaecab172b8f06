"""Read and write the times that vendors sign: Unix seconds, Unix milliseconds, or ISO 8601 with an offset."""

import re
from datetime import UTC, datetime

# Examples for `format_timestamp`.
SECONDS = "1700000000"
MILLISECONDS = "1700000000000"
RFC_3339 = "2023-11-14T22:13:20.000000000Z"
FORMATS = {
    "seconds": SECONDS,
    "milliseconds": MILLISECONDS,
    "iso8601": "2023-11-14T22:13:20Z",
    "iso8601_milliseconds": "2023-11-14T22:13:20.000Z",
}

# The groups capture a time's style: its dash, the separator before the hour, its colon, fraction and offset.
_ISO_8601 = re.compile(r"\d{4}(-?)\d\d-?\d\d([Tt ])\d\d(:?)\d\d:?\d\d([.,]\d+)?(.+)")


def parse_timestamp(text: bytes) -> float | None:
    """Return Unix seconds, or None if the text is not a time."""
    if not text:
        return None
    if text.isdigit():
        return float(text) / (1_000 if len(text) > len(SECONDS) else 1)
    try:
        time = datetime.fromisoformat(text.decode())
    except ValueError:
        return None
    return time.timestamp() if time.tzinfo else None


def format_timestamp(now: float, example: str) -> str:
    """Write a time, in whole seconds, with the unit, punctuation and offset of a valid example."""
    if example.isdigit():
        return str(int(now) * (1_000 if len(example) > len(SECONDS) else 1))
    match = _ISO_8601.fullmatch(example)
    if match is None:
        return datetime.fromtimestamp(int(now), UTC).isoformat()
    dash, middle, colon, fraction, offset = match.groups("")
    time = datetime.fromtimestamp(int(now), datetime.fromisoformat(example).tzinfo)
    zero_fraction = re.sub(r"\d", "0", fraction)
    return f"{time:%Y{dash}%m{dash}%d{middle}%H{colon}%M{colon}%S}{zero_fraction}{offset}"
