"""Decide when to tell an organization that a widespread failure has started or ended.

A failure is widespread if many of the organization's customers fail at once. `telemetry.customers` has the exact rule.

Each recipient gets both notices, in that order, even if the mail server was down for the whole failure. A failure that
returns before its end was reported counts as the same failure. While it lasts, there is a daily reminder.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import Enum, auto

from relay.domain.notices.changes import REMINDER_TIME
from relay.domain.telemetry.customers import CustomerActivity

MIN_DURATION = timedelta(minutes=3)
"""A shorter failure is not reported. The alert RelayManyCustomersFailing waits as long."""

QUIET_TIME = timedelta(minutes=10)
"""A failure has ended once it has not been widespread for this long."""


class Stage(Enum):
    """The notices about a widespread failure."""

    STARTED = auto()
    CONTINUES = auto()
    ENDED = auto()


@dataclass(frozen=True, slots=True)
class WidespreadFailure:
    """A failure that Relay first saw at `since` and last saw at `until`, with the counts at its `peak`."""

    since: datetime
    until: datetime
    peak: CustomerActivity
    is_reported: bool


def due_stage(
    failure: WidespreadFailure, current: CustomerActivity, now: datetime, sent_at: datetime | None = None
) -> Stage | None:
    """Return the notice that is due, if any. `sent_at` is the time of the last one, if that is known."""
    if not failure.is_reported:
        return Stage.STARTED if failure.until - failure.since >= MIN_DURATION else None
    if current.is_widespread:
        # A notice from before this failure began does not count.
        last_notice_at = max(sent_at or failure.since, failure.since)
        return Stage.CONTINUES if now >= last_notice_at + REMINDER_TIME else None
    return Stage.ENDED if now - failure.until >= QUIET_TIME else None
