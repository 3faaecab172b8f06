"""Follow the end of a tenant's journal and send new events to each listener.

A listener receives every event after its cursor once, in journal order, or a count of the events that were skipped. The
cursor is part of the stream, so any process can resume it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from functools import cached_property

from relay.console.feeds import Event
from relay.console.pages.tail.cursor import NO_EVENT, ON_PAGE, Bookmark
from relay.console.pages.tail.rows import Row, row_of
from relay.console.rendering import render_macro
from relay.domain.events.envelope import JournalPosition
from relay.domain.events.routing import matching_patterns
from relay.domain.runtime import Ambient
from relay.domain.telemetry.maintenance import rest_seconds
from relay.store.journal.tail import MOST_EVENTS, Arrival, Became, Followed, Tail

_ROWS = "tail/rows.html"

TOLD_AT_ONCE = 50
"""Maximum number of new rows that one poll sends to a page. The rest are counted."""

WATCHED_FOR = timedelta(minutes=10)
"""How long an event's status is kept up to date after it arrives."""

LONGEST_REST_SECONDS = 10.0
"""Maximum pause after an expensive poll."""


class Line:
    """An event in the tail. Its HTML is rendered once and shared by all listeners.

    `read_at` is a monotonic time. Of two entries for one event, the later is current.
    """

    def __init__(self, arrival: Arrival, became: Became, gates: frozenset[str], read_at: float) -> None:
        self.arrival = arrival
        self.became = became
        self.gates = gates
        self.read_at = read_at

    @cached_property
    def row(self) -> Row:
        return row_of(self.arrival, self.became, self.gates)

    @cached_property
    def markup(self) -> str:
        return render_macro(_ROWS, "event_row", self.row)

    @cached_property
    def change(self) -> str:
        """Return the HTML that replaces the row's status."""
        return render_macro(_ROWS, "event_status", self.row)

    def is_watched(self, now: datetime) -> bool:
        """Return whether the event's status still needs to be polled."""
        return self.became.outcome is None and now - self.arrival.received_at < WATCHED_FOR


@dataclass(frozen=True, slots=True)
class Wanted:
    """The filter of a tail page."""

    type: str | None = None
    consumer: str | None = None

    def among(self, found: Followed) -> list[Arrival]:
        """Return the matching events. `found` must have been read with this filter's consumer."""
        return [
            each
            for each in found.arrivals
            if each.is_for_consumer and (self.type is None or self.type in matching_patterns(each.type))
        ]


@dataclass(frozen=True, slots=True, eq=False)
class Seen:
    """The result of a poll.

    `numbers` are the retained matching events, and `lines` are the entries that a page may show. The poll covered
    `since` to `place` and skipped `left_out` events. `changed` are the events whose status changed.
    """

    numbers: tuple[int, ...]
    lines: Mapping[int, Line]
    since: int
    place: JournalPosition
    left_out: int
    changed: frozenset[int]


class Following:
    """Polls a tenant's journal for the events that match a filter."""

    def __init__(self, tail: Tail, tenant: str, wanted: Wanted, ambient: Ambient) -> None:
        self._tail = tail
        self._tenant = tenant
        self._wanted = wanted
        self._ambient = ambient
        self._numbers: tuple[int, ...] = ()
        self._lines: dict[int, Line] = {}
        self._at: int | None = None
        self._rests_until = ambient.monotonic()

    async def look(self) -> Seen | None:
        """Return the changes since the last poll, or None if there are none or polling is paused."""
        if self._ambient.monotonic() < self._rests_until:
            return None
        found = await self.behind(self._at or 0)
        if found is None:
            return None
        # Waiting for the quorum uses no resources, so it does not count toward the pause.
        began = self._ambient.monotonic()
        seen = await self._take(found)
        now = self._ambient.monotonic()
        self._rests_until = now + rest_seconds(now - began, every=0.0, longest=LONGEST_REST_SECONDS)
        return seen

    async def missed(self, bookmark: Bookmark) -> Seen:
        """Return the events after one page's cursor, and the current status of that page's rows."""
        since = bookmark.place.number
        found = await self.behind(since) or Followed(bookmark.place, 0, ())
        new = self._wanted.among(found)
        had = await self._tail.at(self._tenant, bookmark.rows, from_day=first_day(self._ambient.now()))
        lines = await self.lines([*had, *new[-TOLD_AT_ONCE:]][-ON_PAGE:])
        numbers = tuple(each.number for each in new)
        return Seen(numbers, lines, since, found.place, found.came - len(found.arrivals), frozenset(bookmark.rows))

    async def behind(self, number: int, most: int = MOST_EVENTS) -> Followed | None:
        """Read the events after a sequence number. See `Tail.follow`."""
        from_day = first_day(self._ambient.now())
        return await self._tail.follow(
            self._tenant, number, from_day=from_day, most=most, consumer=self._wanted.consumer
        )

    async def lines(self, arrivals: Collection[Arrival]) -> dict[int, Line]:
        """Return the events' current entries by sequence number, in order."""
        at = self._ambient.monotonic()
        became = await self._tail.became(self._tenant, [each.receipt_id for each in arrivals])
        gates = await self._tail.gates(self._tenant, [key for key, each in became.items() if each.outcome is None])
        return {
            each.number: Line(each, became[each.receipt_id], frozenset(gates.get(each.receipt_id, ())), at)
            for each in arrivals
            if each.receipt_id in became
        }

    async def _take(self, found: Followed) -> Seen | None:
        now, since, new = self._ambient.now(), self._at, self._wanted.among(found)
        numbers = (*self._numbers, *(each.number for each in new))[-MOST_EVENTS:]
        kept = {number: self._lines[number] for number in numbers[-ON_PAGE:] if number in self._lines}
        read = await self.lines([*(line.arrival for line in kept.values() if line.is_watched(now)), *new[-ON_PAGE:]])
        news = {n: line for n, line in read.items() if n not in kept or line.row != kept[n].row}
        self._numbers, self._lines, self._at = numbers, kept | news, found.place.number
        if since == self._at and not news:
            return None
        left_out = 0 if since is None else found.came - len(found.arrivals)
        return Seen(numbers, self._lines, since or 0, found.place, left_out, frozenset(news))


class Listener:
    """One client's position in the tail. `missed` covers the gap between its cursor and the start of this stream."""

    def __init__(self, wanted: Wanted, at: Bookmark | None = None, missed: Seen | None = None) -> None:
        self._wanted = wanted
        self._at = at
        self._missed = missed

    def write(self, seen: Seen) -> Iterator[Event]:
        """Yield the events for a snapshot. Status changes are sent only for rows that the page has."""
        at, looks = self._at or Bookmark(seen.place), [seen]
        lines, changed = seen.lines, seen.changed
        if self._missed is not None:
            looks.insert(0, self._missed)
            lines, changed, self._missed = _latest(looks), self._missed.changed, None
        changed = changed.intersection(at.rows)
        for look in looks:
            if look.place.number > at.place.number:
                rows = self._rows(look, lines, at.place.number)
                at = at.moved(look.place, rows)
                yield Event("rows" if rows else "passed", "".join(reversed(rows.values())), str(at))
        self._at = at
        yield from _changes(lines[number] for number in at.rows if number in changed and number in lines)

    def _rows(self, seen: Seen, lines: Mapping[int, Line], after: int) -> dict[int, str]:
        """Render the new rows by sequence number, oldest first. The summary of skipped events precedes them."""
        fresh = [number for number in seen.numbers if number > after]
        told = {number: lines[number].markup for number in fresh[-TOLD_AT_ONCE:] if number in lines}
        # Events skipped before this listener's cursor do not count.
        more, left_out = len(fresh) - len(told), seen.left_out if after <= seen.since else 0
        if self._wanted == Wanted():
            more, left_out = more + left_out, 0
        if not (more or left_out):
            return told
        return {NO_EVENT: render_macro(_ROWS, "summary_row", more, left_out, seen.place), **told}


def _latest(looks: Iterable[Seen]) -> dict[int, Line]:
    lines = sorted((line for look in looks for line in look.lines.values()), key=lambda line: line.read_at)
    return {line.arrival.number: line for line in lines}


def _changes(lines: Iterator[Line]) -> Iterator[Event]:
    changes = [line.change for line in lines]
    if changes:
        yield Event("became", "".join(changes))


def first_day(now: datetime) -> date:
    """Return the oldest journal day to read. Events from around midnight may belong to yesterday."""
    return now.date() - timedelta(days=1)
