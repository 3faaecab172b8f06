"""The size limit of an event whose source allows more than RELAY_MAX_PAYLOAD_BYTES.

It is stored among the event's forwarded headers, so that it outlasts a change to the source. It is never forwarded.
"""

from collections.abc import Iterable

from relay.domain.events import marks

HEADER = marks.SIZE_LIMIT


def size_limit_as_headers(limit: int) -> tuple[tuple[str, str], ...]:
    return ((HEADER, str(limit)),)


def size_limit(forwarded: Iterable[tuple[str, str]], default: int) -> int:
    """Return the limit for an event's payload and for its scripts' output."""
    stored_limits = [int(value) for name, value in forwarded if name == HEADER]
    return max([default, *stored_limits])
