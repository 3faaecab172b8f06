"""Parse the `Retry-After` header (RFC 9110, 10.2.3 and 5.6.7).

Parsing never raises, and returns None or a finite, non-negative number of seconds. The caller applies any cap.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime

_SECONDS = re.compile(r"0*([0-9]+)")
_MAX_DIGITS = 10
"""Maximum number of digits in a delay in seconds. A longer number is over three centuries, so it is clamped."""

_TIME = r"(?P<hour>[0-9]{2}):(?P<minute>[0-9]{2}):(?P<second>[0-9]{2})"
_ZONE = r"(?: (?:GMT|UTC|UT|Z|[+-]0000))?"
_DATE_FORMATS = tuple(
    re.compile(pattern, re.IGNORECASE)
    for pattern in (
        rf"[a-z]{{3}}, (?P<day>[0-9]{{2}}) (?P<month>[a-z]{{3}}) (?P<year>[0-9]{{4}}) {_TIME}{_ZONE}",
        rf"[a-z]{{6,9}}, (?P<day>[0-9]{{2}})-(?P<month>[a-z]{{3}})-(?P<year>[0-9]{{2}}) {_TIME}{_ZONE}",
        rf"[a-z]{{3}} (?P<month>[a-z]{{3}}) (?P<day>[ 0-9][0-9]) {_TIME} (?P<year>[0-9]{{4}}){_ZONE}",
    )
)
"""The three HTTP date formats: IMF-fixdate, RFC 850 and asctime. A date without a time zone is in UTC."""

_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")


def parse(value: str, now: datetime) -> float | None:
    """Return the seconds from `now` (timezone-aware) until the requested retry, or None if the value is invalid.

    A number of seconds must consist of digits only. A date in the past gives 0. The weekday is not checked.
    """
    text = value.strip(" \t")
    if digits := _SECONDS.fullmatch(text):
        return float(digits[1]) if len(digits[1]) <= _MAX_DIGITS else 10.0**_MAX_DIGITS
    for pattern in _DATE_FORMATS:
        if match := pattern.fullmatch(text):
            retry_at = _to_datetime(match, now.astimezone(UTC))
            return None if retry_at is None else max(0.0, (retry_at - now).total_seconds())
    return None


def _to_datetime(match: re.Match[str], now: datetime) -> datetime | None:
    month = match["month"].lower()
    if month not in _MONTHS:
        return None
    fields = (
        _MONTHS.index(month) + 1,
        int(match["day"]),
        int(match["hour"]),
        int(match["minute"]),
        59 if match["second"] == "60" else int(match["second"]),  # `datetime` rejects leap seconds.
    )
    year = int(match["year"])
    if len(match["year"]) == 2:
        year = _full_year(year, fields, now)
    try:
        return datetime(year, *fields, tzinfo=UTC)
    except ValueError:
        return None


def _full_year(two_digits: int, month_to_second: tuple[int, ...], now: datetime) -> int:
    """Expand a two-digit year. A date more than 50 years in the future belongs to the previous century."""
    # The distance to the nearest year with these last digits, from -49 to 50.
    years_ahead = (two_digits - now.year + 49) % 100 - 49
    if years_ahead == 50 and month_to_second > (now.month, now.day, now.hour, now.minute, now.second):
        years_ahead -= 100
    return now.year + years_ahead
