"""Find a vendor source's problems: rejected requests, events without a handler, and silence.

A "scanner" is a bot that probes URLs, whose rejected requests are no problem. "Kept mismatches" are requests that
probably met a wrong secret, and that Relay stores for a retry. `changes` explains the fields of a `Problem`.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timedelta

from relay.domain.auth.vendor_sources import RequestCount
from relay.domain.notices.changes import MEMORY_TIME, Problem, Report
from relay.domain.notices.handlers import lost_types
from relay.domain.notices.notice import Kind
from relay.domain.notices.subjects import WatchedSource
from relay.domain.vendors.providers import PROVIDERS

MIN_REJECTED = 3
"""Fewer rejections in a row may be stray requests."""
UNSIGNED_TIME = timedelta(days=1)
"""Requests that a scanner could have sent count only after this long, and only if the source misses events."""


def quiet_since(source: WatchedSource) -> datetime:
    return source.accepted_at or source.created_at


def sends_unsigned(source: WatchedSource) -> bool:
    """Return whether the vendor sends events without a signature. A scanner does not send the vendor's ID header."""
    provider = PROVIDERS.get(source.provider or "")
    if provider is None or source.unsigned_events < MIN_REJECTED:
        return False
    return any(place.startswith("header:") for place in provider.ids)


def rejected_in_a_row(source: WatchedSource, now: datetime) -> RequestCount | None:
    """Return the requests that a source has rejected since it last accepted one, if they are a problem."""
    # `signed` counts the rejected requests that no scanner would send, and `rejected` counts all of them.
    candidates: list[RequestCount | None] = [source.signed]
    misses_events = source.is_overdue or sends_unsigned(source)
    if misses_events and source.rejected and source.rejected.until >= source.rejected.since + UNSIGNED_TIME:
        candidates.append(source.rejected)
    for run in candidates:
        is_current = run is not None and run.since > quiet_since(source) and run.until > now - MEMORY_TIME
        if run and is_current and run.count >= MIN_REJECTED and source.rejection is not None:
            return run
    return None


def find_rejections(source: WatchedSource, delay: timedelta, now: datetime) -> Problem | None:
    """Report rejections in a row until a request is accepted, and kept mismatches until they are recovered."""
    run, kept = rejected_in_a_row(source, now), source.mismatches
    if kept is not None:
        since = min(run.since, kept.first_at) if run else kept.first_at
        problem = Problem(Kind.SOURCE_REJECTING, since, delay, grew_at=kept.last_at)
        # The rejections began before the oldest kept request, and so long ago that the first ones have expired.
        has_losses = since < min(kept.first_at, now - MEMORY_TIME)
        return replace(problem, kept=kept.count, expires_at=kept.expires_at, has_losses=has_losses)
    if run is not None:
        return Problem(Kind.SOURCE_REJECTING, run.since, delay, grew_at=run.until, expires_at=run.until + MEMORY_TIME)
    return None


def has_stopped_rejecting(source: WatchedSource, report: Report | None) -> bool:
    """Return whether a request was accepted, or the rejections were discarded. Their age alone proves nothing."""
    if report is None or report.since is None or source.rejected is None:
        return True
    return quiet_since(source) > report.since or source.rejected.since > report.sent_at


def find_lost_handler(source: WatchedSource, delay: timedelta, event_lifetime: timedelta | None) -> Problem | None:
    lost = lost_types(source.routing).values()
    if not lost:
        return None
    since = min(seen.missed_since or seen.at for seen in lost)
    latest = max(seen.at for seen in lost)
    expires_at = None if event_lifetime is None else since + event_lifetime
    return Problem(Kind.UNROUTED_EVENTS, since, delay, latest=latest, grew_at=latest, expires_at=expires_at)
