"""Find the events that Relay's own outages may have cost a source.

A gateway counts the requests that it drops, unless their vendor retries for hours. It records the count once it can
write to the database. A "gap" is a long time in which no gateway could accept anything, and is a loss for every vendor.

Relay cannot tell whether anyone gets those events back, so a loss has one notice and no end, and is not listed as an
open problem.
"""

from collections.abc import Sequence
from datetime import datetime, timedelta
from operator import attrgetter

from relay.domain.auth.vendor_sources import RequestCount
from relay.domain.notices.changes import MEMORY_TIME, Problem, Report
from relay.domain.notices.notice import Kind
from relay.domain.notices.sources import quiet_since
from relay.domain.notices.subjects import Loss, WatchedSource

SETTLE_TIME = timedelta(seconds=30)
"""A notice waits until a loss has not grown for this long, so that it includes every gateway's count."""

MIN_GAP = timedelta(minutes=45)
"""A shorter outage is no gap. Meta ends a subscription after an hour."""

ONGOING_TIME = timedelta(hours=1)
"""An outage that goes on, such as a full disk, gets a notice this often."""


def find_loss(source: WatchedSource, report: Report | None, now: datetime) -> Problem | None:
    """Return the sum of the losses that a recipient has yet to hear of. `report` is its last one about the source."""
    known = sorted(filter(None, (*source.losses, source.gap)), key=attrgetter("recorded_at"))
    losses = [loss for loss in known if loss.recorded_at > now - MEMORY_TIME and _is_unheard(loss, report)]
    if not losses:
        return None
    waiting_since, recorded_at = losses[0].first_recorded_at, losses[-1].recorded_at
    is_ongoing = now < recorded_at + SETTLE_TIME
    has_grown = False
    if report is not None and report.latest is not None:
        has_grown = recorded_at > report.latest
        waiting_since = max(waiting_since, report.sent_at)
        has_accepted_since = quiet_since(source) > report.latest
        if not has_accepted_since and now < report.sent_at + ONGOING_TIME:
            is_ongoing = True
    is_on_hold = is_ongoing and now < waiting_since + ONGOING_TIME
    if source.gap is not None and source.gap in losses:  # All sources become due together, so they share a notice.
        is_on_hold = now < source.gap.recorded_at + SETTLE_TIME
    dropped = total_requests([loss.requests for loss in losses])
    return Problem(
        Kind.EVENTS_LOST, dropped.since, latest=recorded_at, is_worse=has_grown, is_on_hold=is_on_hold, dropped=dropped
    )


def total_requests(counts: Sequence[RequestCount]) -> RequestCount:
    """Add up counts whose periods may overlap."""
    since, until = min(each.since for each in counts), max(each.until for each in counts)
    return RequestCount(sum(each.count for each in counts), since, until)


def _is_unheard(loss: Loss, report: Report | None) -> bool:
    if report is None or report.latest is None or report.since is None:
        return True
    is_in_undelivered_notice = report.unconfirmed is not None and loss.since >= report.since
    return loss.recorded_at > report.latest or is_in_undelivered_notice


def loss_explains_rejections(source: WatchedSource) -> bool:
    """Return whether a source's rejections in a row all belong to an outage that has ended."""
    if not source.losses or source.signed is None or source.mismatches is not None:
        return False
    loss = source.losses[-1]
    was_recorded_at_once = loss.recorded_at < loss.first_recorded_at + SETTLE_TIME
    return was_recorded_at_once and loss.since <= source.signed.since and source.signed.until <= loss.recorded_at
