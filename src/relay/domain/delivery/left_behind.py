"""Decide which period to offer for the events that an endpoint was not subscribed to.

Such events have no delivery, so they need a recovery's `missing_since`. Relay cannot know whether a user left them
out on purpose, so it only counts them and offers the recovery.

- After a change of subscription, or a resume that follows one, the offer goes back to the endpoint's creation.
- After resuming an endpoint that was turned off, it goes back to the time at which that happened.
- After a recovery without a period, it goes back to the first time at which the endpoint was turned off.

It starts after any dismissed events that have no dead letter, and after the last change of channels. Suppose that an
endpoint moves from `v1` to `v2` on Tuesday, and its filter is fixed on Friday. Monday's events must not arrive again as
`v2`. For the same reason, a change of channels is no repair.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from relay.domain.endpoints.config import SUBSCRIPTION_FIELDS, EndpointConfig

_ROUTING_MARGIN = timedelta(minutes=1)
"""An event gets its ID before it is routed, so it can be a little older than the change that excluded it."""

_REPAIRED_FIELDS = {"url", "http_version", "tls", "transformation", *SUBSCRIPTION_FIELDS} - {"channels"}


@dataclass(frozen=True, slots=True)
class TurnedOff:
    """A period in which an endpoint got no new events."""

    since: datetime
    until: datetime


@dataclass(frozen=True, slots=True)
class History:
    """When an endpoint was created, and when each kind of change last happened."""

    created_at: datetime
    subscribed_at: datetime | None = None
    # An earlier event may have arrived in another payload version.
    channels_changed_at: datetime | None = None
    stopped_at: datetime | None = None
    resumed_at: datetime | None = None
    # The last change of any kind, including those above.
    changed_at: datetime | None = None
    # The end of the skipped events that a user dismissed, and that have no discarded dead letter.
    dismissed_until: datetime | None = None
    turned_off: Sequence[TurnedOff] = ()


@dataclass(frozen=True, slots=True)
class LeftBehind:
    """The matching events that were never queued, and their period.

    Unless `is_complete`, the search stopped early. `count` is then a lower bound, and can be zero.
    """

    count: int
    since: datetime
    until: datetime
    is_complete: bool


def is_repair(old: EndpointConfig, new: EndpointConfig) -> bool:
    return any(getattr(old, name) != getattr(new, name) for name in _REPAIRED_FIELDS)


def start_after_change(history: History) -> datetime | None:
    """Return the start of the period to offer after the endpoint's last change, or None if that needs no offer.

    Nothing can be sent to a stopped endpoint, so a resume also covers the changes since it stopped.
    """
    began = history.changed_at or history.created_at
    if history.resumed_at == began:
        began = history.stopped_at or history.created_at
    starts = _turned_off_starts(history, ended_after=began)
    if history.subscribed_at is not None and history.subscribed_at >= began:
        starts.append(history.channels_changed_at or history.created_at)
    return _earliest_allowed(history, starts)


def start_after_recovery(history: History) -> datetime | None:
    """Return the start of the period that covers every time that the endpoint was turned off, if there is one."""
    return _earliest_allowed(history, _turned_off_starts(history, ended_after=history.created_at))


def _turned_off_starts(history: History, *, ended_after: datetime) -> list[datetime]:
    """No version of an event reaches an endpoint that is turned off, so a change of channels meanwhile is harmless."""
    channels_since = history.channels_changed_at or history.created_at
    starts = []
    for period in history.turned_off:
        if period.until >= max(ended_after, channels_since):
            starts.append(max(period.since - _ROUTING_MARGIN, min(period.since, channels_since)))
    return starts


def _earliest_allowed(history: History, starts: Sequence[datetime]) -> datetime | None:
    if not starts:
        return None
    return max(min(starts), history.dismissed_until or history.created_at)
