"""Recognize a `deliverAt` that asks for no wait, even if it is not an RFC 3339 time.

A value asks for no wait if it is empty, or if every possible interpretation of it is in the past.
"""

import re
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone

_MAX_LENGTH = 100
# The westernmost time zone. A local time that has passed there has passed everywhere.
_LAST_ZONE = timezone(timedelta(hours=-12))
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")

# Placeholders for no time, such as `null`, `-1` and `0000-00-00 00:00:00`.
_EMPTY = re.compile(r"null|none|nil|undefined|-\d+|[-0:.tz ]*")
# A Unix time from mid-1979 on. The first group is the seconds, and each further three digits are a smaller unit, such
# as milliseconds. Any other number may be a delay, or a date without separators.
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
        # Compare only the dates. Text without a recognizable date counts as today, which is not in the past.
        local_now = now.astimezone(_LAST_ZONE)
        today = (local_now.year, local_now.month, local_now.day)
        latest_date = max(_possible_dates(text), default=today)
        return latest_date < today
    return time.replace(tzinfo=time.tzinfo or _LAST_ZONE) <= now


def _possible_dates(text: str) -> Iterator[tuple[int, int, int]]:
    """Yield each (year, month, day) that the text can mean. It must have a four-digit year.

    For example, `03/04/2026` is March 4 or April 3. `2026` and `2026-03` both count as the last day of that year.
    """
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
