"""Decide what to tell a recipient about a tenant's endpoints.

Emails are not queued. Each reports the difference between the endpoints' present state and its recipient's last
email. A delayed email is therefore never out of date, and only a reported failure is followed by a recovery.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from typing import NamedTuple
from uuid import UUID

DEFAULT_NOTIFY_AFTER_SECONDS = 3_600
TEAM_NOTIFY_AFTER_SECONDS = 120
MAX_NOTIFY_AFTER_SECONDS = 30 * 86_400

BURST = 6
REFILL = timedelta(hours=1)
"""A recipient gets up to `BURST` emails at once, and then one per `REFILL`."""

RECOVERY_TIME = timedelta(minutes=10)
"""The time after a widespread failure that an organization has to re-enable endpoints before they are reported."""

Reported = Mapping[UUID, datetime | None]
"""The endpoints that a recipient knows to be failing, each with the last `disabled_at` that was reported."""


class Change(StrEnum):
    """The kinds of news about an endpoint, most urgent first."""

    DISABLED = "disabled"
    UNDELIVERED = "undelivered"
    FAILING = "failing"
    RECOVERED = "recovered"


@dataclass(frozen=True, slots=True)
class WatchedEndpoint:
    """An endpoint's present state.

    `disabled_at` is set only if Relay disabled it. `last_failed_at` is set only if it is active, and has failed since
    it last succeeded or was resumed. `customer` names its tenant in an email to the organization. `dead_letter_at` is
    the time of its latest dead letter of a vendor's event, unless the recipient already knows of one that remains.
    """

    id: UUID
    name: str
    url: str = ""
    description: str | None = None
    is_ok: bool = False
    failing_since: datetime | None = None
    last_failed_at: datetime | None = None
    last_error: str | None = None
    disabled_at: datetime | None = None
    customer: str | None = None
    dead_letter_at: datetime | None = None


class Item(NamedTuple):
    """One item of an email."""

    change: Change
    endpoint: WatchedEndpoint


def due_items(
    endpoints: Sequence[WatchedEndpoint], reported: Reported, *, after: timedelta, held_at: datetime, now: datetime
) -> list[Item]:
    """Return the items of the email that is due, if any. `held_at` is the last time of a widespread failure."""

    def items(failing_before: datetime) -> list[Item]:
        changes = ((_change(each, reported, failing_before, held_at, now), each) for each in endpoints)
        undelivered = [Item(Change.UNDELIVERED, each) for each in endpoints if each.dead_letter_at is not None]
        return [Item(change, each) for change, each in changes if change is not None] + undelivered

    # Endpoints that are halfway to an email of their own join one that is due anyway.
    return items(now - after) and items(now - after / 2)


def _change(
    endpoint: WatchedEndpoint, reported: Reported, failing_before: datetime, held_at: datetime, now: datetime
) -> Change | None:
    if endpoint.disabled_at is not None:
        awaits_recovery = endpoint.disabled_at <= held_at and now < held_at + RECOVERY_TIME
        return None if awaits_recovery or reported.get(endpoint.id) == endpoint.disabled_at else Change.DISABLED
    if endpoint.id in reported:
        return Change.RECOVERED if endpoint.is_ok else None
    if endpoint.failing_since is None or endpoint.last_failed_at is None:
        return None
    # After a widespread failure, a working endpoint still counts as failing until its next attempt.
    return Change.FAILING if endpoint.failing_since <= failing_before and endpoint.last_failed_at > held_at else None


def after_sending(reported: Reported, items: Sequence[Item]) -> Reported:
    """Return what a recipient knows after an email."""
    news = {endpoint.id: endpoint.disabled_at for change, endpoint in items if change is not Change.UNDELIVERED}
    known = {**reported, **news}
    recovered = {endpoint.id for change, endpoint in items if change is Change.RECOVERED}
    return {endpoint: disabled_at for endpoint, disabled_at in known.items() if endpoint not in recovered}


def reported_dead_letters(items: Sequence[Item]) -> dict[UUID, datetime]:
    """Return the time of the latest dead letter that an email reports, by endpoint."""
    return {endpoint.id: endpoint.dead_letter_at for _, endpoint in items if endpoint.dead_letter_at is not None}


def retry_delay(earlier_failures: int, *, is_rejected: bool) -> timedelta:
    """Return the wait after a failed email. Even a rejection is retried, because the server may be misconfigured."""
    return timedelta(hours=1) if is_rejected else timedelta(seconds=5 << min(earlier_failures, 5))
