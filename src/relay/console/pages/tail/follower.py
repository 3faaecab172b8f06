"""Poll a tenant's journal for new events and stream them to browsers on the live tail page.

Each browser receives each event once, in order. If events arrive too fast to show, it receives a count of the skipped
events instead. The stream includes the browser's cursor, so any process can resume it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from functools import cached_property

from relay.console.feeds import ServerSentEvent
from relay.console.pages.tail.cursor import MAX_ROWS, NO_EVENT, TailCursor
from relay.console.pages.tail.rows import TailRow
from relay.console.rendering import render_macro
from relay.domain.events.envelope import JournalPosition
from relay.domain.events.routing import matching_patterns
from relay.domain.runtime import Runtime
from relay.domain.telemetry.maintenance import poll_delay
from relay.store.journal.tail import MAX_EVENTS, EventStatus, JournalEntry, JournalTail, TailPage

_ROWS = "tail/rows.html"

MAX_ROWS_PER_POLL = 50
"""Maximum number of new rows that one poll sends to a page. Further events are only counted."""

WATCHED_FOR = timedelta(minutes=10)
"""How long an event's status is kept up to date after it arrives."""

MAX_REST_SECONDS = 10.0
"""Maximum pause between polls. Polling backs off after a slow poll to limit the database load."""


class TailEntry:
    """An event in the live tail. Its HTML is rendered once and shared by all listeners.

    `read_at` is the monotonic time when the event's status was read.
    """

    def __init__(self, arrival: JournalEntry, status: EventStatus, limits: frozenset[str], read_at: float) -> None:
        self.arrival = arrival
        self.status = status
        self.limits = limits
        self.read_at = read_at

    @cached_property
    def row(self) -> TailRow:
        return TailRow(self.arrival, self.status, self.limits)

    @cached_property
    def markup(self) -> str:
        return render_macro(_ROWS, "event_row", self.row)

    @cached_property
    def change(self) -> str:
        """Return the HTML that replaces the row's status."""
        return render_macro(_ROWS, "event_status", self.row)

    def is_watched(self, now: datetime) -> bool:
        return self.status.outcome is None and now - self.arrival.received_at < WATCHED_FOR


@dataclass(frozen=True, slots=True)
class TailFilter:
    """The event type pattern and endpoint name that a live tail is limited to."""

    type: str | None = None
    consumer: str | None = None

    def matching(self, found: TailPage) -> list[JournalEntry]:
        """Return the events in `found` that match this filter. The query for `found` must have used this filter's
        endpoint.
        """
        return [
            each
            for each in found.arrivals
            if each.is_for_consumer and (self.type is None or self.type in matching_patterns(each.type))
        ]


@dataclass(frozen=True, slots=True, eq=False)
class TailSnapshot:
    """The result of one poll of the journal."""

    numbers: tuple[int, ...]
    """The sequence numbers of the recent events that match the filter."""
    lines: Mapping[int, TailEntry]
    """The events that a page may show, keyed by sequence number."""
    since: int
    """The sequence number after which the poll started reading."""
    place: JournalPosition
    """The position at which the poll stopped reading."""
    left_out: int
    """The number of events that the poll skipped because too many had arrived."""
    changed: frozenset[int]
    """The sequence numbers of the events whose status changed."""


class TailPoller:
    """Polls a tenant's journal for the events that match a filter."""

    def __init__(self, tail: JournalTail, tenant: str, tail_filter: TailFilter, runtime: Runtime) -> None:
        self._tail = tail
        self._tenant = tenant
        self._filter = tail_filter
        self._runtime = runtime
        self._numbers: tuple[int, ...] = ()
        self._lines: dict[int, TailEntry] = {}
        self._at: int | None = None
        self._rests_until = runtime.monotonic()

    async def poll(self) -> TailSnapshot | None:
        """Return the changes since the last poll, or None if there are none or the poller is backing off."""
        if self._runtime.monotonic() < self._rests_until:
            return None
        found = await self.read_after(self._at or 0)
        if found is None:
            return None
        # Waiting for the quorum uses no resources, so it does not count toward the pause.
        began = self._runtime.monotonic()
        snapshot = await self._apply(found)
        now = self._runtime.monotonic()
        self._rests_until = now + poll_delay(now - began, interval=0.0, maximum=MAX_REST_SECONDS)
        return snapshot

    async def missed(self, cursor: TailCursor) -> TailSnapshot:
        """Return what a client missed: the events after its cursor, and the current status of its visible rows."""
        since = cursor.place.number
        found = await self.read_after(since) or TailPage(cursor.place, 0, ())
        new = self._filter.matching(found)
        visible = await self._tail.at(self._tenant, cursor.rows, from_day=first_day(self._runtime.now()))
        lines = await self.lines([*visible, *new[-MAX_ROWS_PER_POLL:]][-MAX_ROWS:])
        numbers = tuple(each.number for each in new)
        return TailSnapshot(
            numbers, lines, since, found.position, found.total - len(found.arrivals), frozenset(cursor.rows)
        )

    async def read_after(self, number: int, limit: int = MAX_EVENTS) -> TailPage | None:
        """Read the events after a sequence number. See `JournalTail.follow`."""
        from_day = first_day(self._runtime.now())
        return await self._tail.follow(
            self._tenant, number, from_day=from_day, limit=limit, consumer=self._filter.consumer
        )

    async def lines(self, arrivals: Collection[JournalEntry]) -> dict[int, TailEntry]:
        """Look up each event's current status, and return the resulting entries keyed by sequence number."""
        at = self._runtime.monotonic()
        statuses = await self._tail.statuses(self._tenant, [each.receipt_id for each in arrivals])
        limits = await self._tail.blocking_limits(
            self._tenant, [key for key, each in statuses.items() if each.outcome is None]
        )
        return {
            each.number: TailEntry(each, statuses[each.receipt_id], frozenset(limits.get(each.receipt_id, ())), at)
            for each in arrivals
            if each.receipt_id in statuses
        }

    async def _apply(self, found: TailPage) -> TailSnapshot | None:
        now, since, new = self._runtime.now(), self._at, self._filter.matching(found)
        numbers = (*self._numbers, *(each.number for each in new))[-MAX_EVENTS:]
        kept = {number: self._lines[number] for number in numbers[-MAX_ROWS:] if number in self._lines}
        read = await self.lines([*(line.arrival for line in kept.values() if line.is_watched(now)), *new[-MAX_ROWS:]])
        updated = {n: line for n, line in read.items() if n not in kept or line.row != kept[n].row}
        self._numbers, self._lines, self._at = numbers, kept | updated, found.position.number
        if since == self._at and not updated:
            return None
        left_out = 0 if since is None else found.total - len(found.arrivals)
        return TailSnapshot(numbers, self._lines, since or 0, found.position, left_out, frozenset(updated))


class Listener:
    """Tracks which live tail rows one browser has received. `missed` has the events to send first when it connects."""

    def __init__(
        self, tail_filter: TailFilter, at: TailCursor | None = None, missed: TailSnapshot | None = None
    ) -> None:
        self._filter = tail_filter
        self._at = at
        self._missed = missed

    def write(self, snapshot: TailSnapshot) -> Iterator[ServerSentEvent]:
        """Yield server-sent events for new rows, and for status changes in the rows that the browser shows."""
        at, snapshots = self._at or TailCursor(snapshot.place), [snapshot]
        lines, changed = snapshot.lines, snapshot.changed
        if self._missed is not None:
            snapshots.insert(0, self._missed)
            lines, changed, self._missed = _latest(snapshots), self._missed.changed, None
        changed = changed.intersection(at.rows)
        for each_snapshot in snapshots:
            if each_snapshot.place.number > at.place.number:
                rows = self._rows(each_snapshot, lines, at.place.number)
                at = at.advance(each_snapshot.place, rows)
                yield ServerSentEvent("rows" if rows else "passed", "".join(reversed(rows.values())), str(at))
        self._at = at
        changes = [lines[number].change for number in at.rows if number in changed and number in lines]
        if changes:
            yield ServerSentEvent("became", "".join(changes))

    def _rows(self, snapshot: TailSnapshot, lines: Mapping[int, TailEntry], after: int) -> dict[int, str]:
        """Return the HTML of each new row, keyed by sequence number. If events were skipped, an "and N more" row is
        first.
        """
        fresh = [number for number in snapshot.numbers if number > after]
        rendered = {number: lines[number].markup for number in fresh[-MAX_ROWS_PER_POLL:] if number in lines}
        # Events skipped before this listener's cursor do not count.
        more, left_out = len(fresh) - len(rendered), snapshot.left_out if after <= snapshot.since else 0
        if self._filter == TailFilter():
            more, left_out = more + left_out, 0
        if not (more or left_out):
            return rendered
        return {NO_EVENT: render_macro(_ROWS, "summary_row", more, left_out, snapshot.place), **rendered}


def _latest(snapshots: Iterable[TailSnapshot]) -> dict[int, TailEntry]:
    lines = sorted((line for snapshot in snapshots for line in snapshot.lines.values()), key=lambda line: line.read_at)
    return {line.arrival.number: line for line in lines}


def first_day(now: datetime) -> date:
    """Return the first date to search in the journal: yesterday, to include events from just before midnight."""
    return now.date() - timedelta(days=1)
