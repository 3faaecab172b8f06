"""Select the events that GitHub should redeliver.

GitHub lists one row per attempt, and an event's attempts share a GUID. An event is missed if no attempt got a 2xx.
A missing receipt is not enough, because the webhook may have pointed straight at the user's handler until recently.
The change of the webhook's URL from the handler to Relay is called the move.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime, timedelta
from typing import Annotated

from msgspec import Meta, Struct

from relay.domain.auth.vendor_sources import INGEST_PATH
from relay.domain.events.idempotency import VENDOR_KEY_SECONDS
from relay.domain.events.routing import matching_patterns

GITHUB_HISTORY = timedelta(days=3)


class Attempt(Struct, frozen=True):
    """A row in a webhook's list of deliveries."""

    id: int
    guid: str
    delivered_at: Annotated[datetime, Meta(tz=True)]
    redelivery: bool
    status_code: int
    event: str
    action: str | None = None
    status: str = ""

    @property
    def succeeded(self) -> bool:
        return 200 <= self.status_code < 300

    @property
    def timed_out(self) -> bool:
        return self.status_code == 504 or "timed out" in self.status.lower()

    @property
    def type(self) -> str:
        return f"{self.event}.{self.action}" if self.action else self.event


class MissedEvent(Struct, frozen=True):
    """One webhook's attempts to send an event, newest first. `hook` is the webhook's path in GitHub's API."""

    hook: str
    original: Attempt
    attempts: tuple[Attempt, ...]

    @property
    def is_too_large(self) -> bool:
        return self.attempts[0].status_code == 413


class Selection(Struct, frozen=True):
    """The events to consider. Without `patterns`, every type counts.

    `after_restore` means that Relay's database was restored from a backup, so even an event that got a 2xx may be lost.
    """

    since: datetime
    type_prefix: str
    patterns: Sequence[str] = ()
    after_restore: bool = False

    def includes(self, attempt: Attempt) -> bool:
        if attempt.delivered_at < self.since:
            return False
        if not self.patterns:
            return True
        matching = matching_patterns(f"{self.type_prefix}.{attempt.type}")
        return any(pattern in self.patterns for pattern in matching)


def select_missed(hook: str, attempts: Iterable[Attempt], selection: Selection) -> list[MissedEvent]:
    """Return a webhook's missed events, given its attempts from newest to oldest.

    The original attempt must be at or after `selection.since`. If redeliveries counted, an event that keeps failing
    would be selected forever. After a restore, a successful redelivery counts as an original, because the restore may
    have lost the event that it delivered.
    """
    by_guid: defaultdict[str, list[Attempt]] = defaultdict(list)
    for attempt in attempts:
        by_guid[attempt.guid].append(attempt)
    missed = []
    for group in by_guid.values():
        originals = [attempt for attempt in group if not attempt.redelivery]
        if selection.after_restore:
            originals += [attempt for attempt in reversed(group) if attempt.succeeded]
        original = next(filter(selection.includes, originals), None)
        if original is None:
            continue
        has_succeeded = any(attempt.succeeded for attempt in group)
        if selection.after_restore or not has_succeeded:
            missed.append(MissedEvent(hook, original, tuple(group)))
    return missed


def timed_out_before_move(missed: Sequence[MissedEvent], url_of: Callable[[MissedEvent], str]) -> list[MissedEvent]:
    """Return the events that timed out while the webhook still pointed at the handler.

    These are not redelivered, because a handler usually finishes its work after GitHub stops waiting.

    `missed` has one webhook's events, oldest first. `url_of` asks GitHub where an event was sent, which costs a
    request, so a binary search finds the first event after the move. An unknown URL counts as Relay's, because a
    duplicate is better than a loss.
    """

    def went_to_relay(event: MissedEvent) -> bool:
        url = url_of(event)
        return not url or INGEST_PATH in url

    timed_out = [event for event in missed if event.original.timed_out]
    if not timed_out or went_to_relay(timed_out[0]):
        return []
    first_at_relay = bisect_left(timed_out, True, lo=1, key=went_to_relay)
    return timed_out[:first_at_relay]


def deduplication_window(retain_delivered_days: int) -> timedelta:
    """Return how long Relay recognizes a redelivered event as a duplicate."""
    return min(timedelta(seconds=VENDOR_KEY_SECONDS), timedelta(days=retain_delivered_days))


def points_to(hook_url: str, ingest_url: str) -> bool:
    """Return whether a webhook's URL is a source's ingest URL.

    Only the ingest paths are compared, because the host and prefix depend on how a client reaches Relay.
    """
    path = INGEST_PATH + ingest_url.rpartition(INGEST_PATH)[2]
    without_fragment = hook_url.partition("#")[0]
    without_query = without_fragment.partition("?")[0]
    return without_query.removesuffix("/").endswith(path)
