"""The time before which an event is not delivered."""

from __future__ import annotations

MAX_WAIT_DAYS = 7
MAX_WAIT_SECONDS = MAX_WAIT_DAYS * 86_400
"""The limit for an event's `deliver_at` and for an endpoint's `delay_seconds`."""
