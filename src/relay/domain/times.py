"""The strict parser of times, for requests. `relay.domain.filters.times` has the lenient one."""

import re
from datetime import datetime

_RFC_3339 = re.compile(
    r"(?P<minute>\d{4}-\d\d-\d\d[T ](?:[01]\d|2[0-3]):\d\d):(?P<second>\d\d)(?P<rest>(?:\.\d+)?(?:Z|[+-]\d\d:[0-5]\d))",
    re.ASCII | re.IGNORECASE,
)


def parse_rfc_3339(text: object) -> datetime | None:
    """Return a time such as `2026-11-30T09:00:00+01:00`, truncated to microseconds, or None for any other value."""
    found = _RFC_3339.fullmatch(text) if isinstance(text, str) else None
    if found is None:
        return None
    second = "59" if found["second"] == "60" else found["second"]  # `datetime` has no leap seconds.
    try:
        return datetime.fromisoformat(f"{found['minute']}:{second}{found['rest']}".upper())
    except ValueError:
        return None
