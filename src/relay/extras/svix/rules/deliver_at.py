"""Recognize a `deliverAt` that asks for no wait, even if it is not an RFC 3339 time.

Releases before 0.5.0 ignored the field, so programs send it in any format. A value passes only if it is empty, or if
every reading of it is in the past.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone

_MAX_LENGTH = 100
# The time zone in which any date and time comes last.
_LAST_ZONE = timezone(timedelta(hours=-12))
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")

# Placeholders for no time, such as `null`, `-1` and `0000-00-00 00:00:00`.
_EMPTY = re.compile(r"null|none|nil|undefined|-\d+|[-0:.tz ]*")
# Seconds since 1979, or a smaller unit. Any other number may be a delay, or a date without separators.
_UNIX_TIME = re.compile(r"([3-9]\d{8}|\d{10})(\d{3})*(\.\d+)?")
# A time with an optional offset, such as `t12:30:05.5+02:00`. Its numbers must not be read as part of the date.
_TIME_OF_DAY = re.compile(r"t?\d\d?:\d\d(:\d\d([.,]\d+)?)? ?((gmt|utc)?[+-]\d\d(:?\d\d)?)?")


def asks_for_no_wait(value: object, now: datetime) -> bool:
    if not value:
        return True
    if not isinstance(value, str | int | float) or len(text := str(value).strip().lower()) > _MAX_LENGTH:
        return False
    if _EMPTY.fullmatch(text):
        return True
    if unix_time := _UNIX_TIME.fullmatch(text):
        return int(unix_time[1]) <= now.timestamp()
    try:
        time = datetime.fromisoformat(text.upper())
    except ValueError:
        today = now.astimezone(_LAST_ZONE).timetuple()[:3]
        return max(_possible_dates(text), default=today) < today
    return time.replace(tzinfo=time.tzinfo or _LAST_ZONE) <= now


def _possible_dates(text: str) -> Iterator[tuple[int, int, int]]:
    """Yield each year, month and day that a text with a four-digit year can mean. A missing part is the latest."""
    numbers = re.findall(r"\d+", _TIME_OF_DAY.sub(" ", text))
    named_months = [number for number, name in enumerate(_MONTHS, 1) if name in text]
    years = [int(number) for number in numbers if len(number) == len("yyyy")]
    days_or_months = [int(number) for number in numbers if len(number) != len("yyyy")]
    match years, named_months, days_or_months:
        case [year], [month], [day]:
            yield year, month, day
        case [year], [], [first, second]:
            if first <= len(_MONTHS):
                yield year, first, second
            # The day can come before the month, unless the year comes first.
            if second <= len(_MONTHS) and int(numbers[0]) != year:
                yield year, second, first
        case [year], [], _ if re.fullmatch(r"\d{4}(-\d\d)?", text):
            yield year, 12, 31
        case _:
            return
