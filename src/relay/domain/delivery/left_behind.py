"""Decide which resends bring an endpoint the events that a repair left behind.

A repair is a resume, or a change of the endpoint's URL, script or subscription. A change of channels is not one.

A recovery sends the failed deliveries, and the events that were skipped while Relay had the endpoint disabled. The
other missed events need a resend of a period, which sends every matching event that has no delivery. Such a period must
therefore contain no discarded event. It must also begin after the endpoint last gained a channel, because an earlier
event may have arrived in another payload version. If a wrong subscription was stopping all events then, the channel
counts as gained when that mistake was made.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum

from relay.domain.endpoints.config import EndpointConfig

RECENT = timedelta(days=1)
"""A repair also reports the events that the other repairs of this period left behind."""

MAX_PERIODS = 3

_REPAIRED_FIELDS = ("url", "transformation", "event_types", "filter", "source")


class Remedy(StrEnum):
    """A way to send events. `DEAD` is for the deliveries that failed because a user disabled the endpoint."""

    RECOVER = "recover"
    MISSING = "missing"
    DEAD = "dead"


@dataclass(frozen=True, slots=True)
class Resend:
    """One command. `count` is the number of events that Relay found for it, and `until` is exclusive."""

    remedy: Remedy
    count: int
    since: datetime
    until: datetime | None = None


@dataclass(frozen=True, slots=True)
class History:
    """The times that limit the search for an endpoint's events. Each is None if there was no such thing."""

    outage_since: datetime | None = None  # Relay first disabled it, and it skipped events.
    has_recent_outage: bool = False
    missing_since: datetime | None = None  # Its creation if `is_widened`, or else when a user recently disabled it.
    is_widened: bool = False  # Whether a recent change may have added to its subscription.
    channel_added_at: datetime | None = None
    discarded_at: datetime | None = None  # The tenant's last discard.
    is_disabled_by_relay: bool = False
    has_versions: bool = False  # Whether its organization has default channels.


@dataclass(slots=True)
class Found:
    """The arrival times of the events that an endpoint lacks, by their remedy."""

    recoverable: list[datetime] = field(default_factory=list)
    missing: list[datetime] = field(default_factory=list)
    dead: list[datetime] = field(default_factory=list)
    discarded: list[datetime] = field(default_factory=list)
    unchecked_until: datetime | None = None  # Set if the search for events without a delivery stopped at this time.
    has_more_failures: bool = False


@dataclass(frozen=True, slots=True)
class LeftBehind:
    """The resends to run, in order. They may omit events up to `omitted_until`.

    Unless `is_complete`, the counts are lower bounds, and can be zero.
    """

    resends: Sequence[Resend]
    is_complete: bool
    omitted_until: datetime | None
    needs_resume: bool


def is_repair(old: EndpointConfig, new: EndpointConfig) -> bool:
    return any(getattr(old, name) != getattr(new, name) for name in _REPAIRED_FIELDS)


def plan_resends(history: History, found: Found, *, is_active: bool) -> LeftBehind:
    resends, omitted_until = _missing_periods(history, found)
    if found.dead:
        resends.append(Resend(Remedy.DEAD, len(found.dead), min(found.dead)))
    starts = list(found.recoverable)
    if found.unchecked_until and history.outage_since and (starts or history.has_recent_outage):
        starts.append(history.outage_since)
    if starts:
        resends.append(Resend(Remedy.RECOVER, len(found.recoverable), min(starts)))
    resends.sort(key=lambda resend: resend.since)
    needs_resume = False
    if resends and not is_active:
        # Only a recovery enables an endpoint, and only if Relay disabled it.
        resends.sort(key=lambda resend: resend.remedy is not Remedy.RECOVER)
        needs_resume = not (history.is_disabled_by_relay and starts)
    is_complete = found.unchecked_until is None and not found.has_more_failures
    return LeftBehind(resends, is_complete, omitted_until, needs_resume)


def _missing_periods(history: History, found: Found) -> tuple[list[Resend], datetime | None]:
    """Return the newest periods that are safe to resend, and the time of the last event that they may omit."""
    if history.missing_since is None:
        return [], None
    earliest = max(history.missing_since, history.channel_added_at or history.missing_since)
    events = [(time, 1) for time in found.missing if time >= history.missing_since]
    omitted = []
    if found.unchecked_until and found.unchecked_until >= history.missing_since:
        # Any unchecked event from before the last discard may have been discarded.
        safe_since = max(earliest, history.discarded_at or earliest)
        if safe_since <= found.unchecked_until:
            events.append((safe_since, 0))
        if safe_since > history.missing_since:
            omitted.append(min(safe_since, found.unchecked_until))
    periods: dict[datetime | None, Resend] = {}
    discarded = sorted(found.discarded)
    until = None
    for time, count in sorted(events, reverse=True):
        while discarded and discarded[-1] >= time:
            until = discarded.pop()
        is_one_too_many = until not in periods and len(periods) == MAX_PERIODS
        if time < earliest or time == until or is_one_too_many:
            omitted.append(time)
        else:
            counted = periods[until].count if until in periods else 0
            periods[until] = Resend(Remedy.MISSING, counted + count, time, until)
    return list(periods.values()), max(omitted, default=None)
