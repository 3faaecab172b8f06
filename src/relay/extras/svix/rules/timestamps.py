"""Read the timestamps that Svix accepts, which are more varied than RFC 3339 and than Python's `datetime`."""

import re

# For example, `2026-01-05T09:30:00Z` or `2026-1-5 9:30:00.25 +0100`.
# An unencoded plus sign in a query string arrives as a space.
_TIMESTAMP = re.compile(
    r"(\d{4})-(\d\d?)-(\d\d?)[T ](\d\d?):(\d\d?):(\d\d?)(\.\d+)? ?(?:Z|UTC|([ +-]\d\d):?(\d\d))",
    re.ASCII | re.IGNORECASE,
)
# Clients send their language's lowest or highest time for "no bound". Dates are clamped to these days, so that applying
# a time zone offset cannot overflow.
_FIRST_DAY, _LAST_DAY = "0001-01-02", "9999-12-30"


def to_rfc_3339(text: str) -> str:
    """Return the timestamp in RFC 3339 form, without a leap second. Return any other text unchanged."""
    found = _TIMESTAMP.fullmatch(text.strip())
    if found is None:
        return text
    year, month, day, hour, minute, second, fraction, offset_hours, offset_minutes = found.groups("")
    date = min(max(f"{year}-{month:0>2}-{day:0>2}", _FIRST_DAY), _LAST_DAY)
    seconds = "59.999999" if second == "60" else f"{second:0>2}{fraction}"
    return f"{date}T{hour:0>2}:{minute:0>2}:{seconds}{offset_hours or '+00'}:{offset_minutes or '00'}"
