"""The time before which an event is not delivered."""

from datetime import UTC, datetime, timedelta

from relay.domain.times import parse_rfc_3339

HEADER = "relay-deliver-at"

MAX_WAIT_DAYS = 7
MAX_WAIT_SECONDS = MAX_WAIT_DAYS * 86_400
"""The limit for an event's `deliver_at` and for an endpoint's `delay_seconds`."""


class InvalidDeliverAt(ValueError):
    """The time is malformed, ambiguous or too far ahead. The message says how to fix it."""


def parse_deliver_at(text: object, now: datetime) -> datetime | None:
    """Parse an RFC 3339 time, and return it in UTC, or None if it has passed. May raise `InvalidDeliverAt`."""
    time = parse_rfc_3339(text)
    if time is None:
        raise InvalidDeliverAt("Use one valid RFC 3339 time with Z or an offset, such as 2026-11-30T09:00:00+01:00")
    if time - now > timedelta(seconds=MAX_WAIT_SECONDS):
        raise InvalidDeliverAt(f"Use a time that is at most {MAX_WAIT_DAYS} days ahead")
    return time.astimezone(UTC) if time > now else None
