"""List and group dead letters, and select them for bulk operations.

Dead deliveries and events that matched no routing rule appear in one list. Each page comes from one snapshot. Discarded
and re-driven dead letters are excluded.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import starmap
from typing import NamedTuple
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.events.routing import RuleSet
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.db.filters import DeadLetterFilter, endpoints_of, types
from relay.store.db.paging import Page, Stretch, walk

PICK_WINDOWS = (1_000, 5_000, 5_000, 5_000, 5_000)
"""Sizes of the successive windows scanned for one bulk operation, in rows."""

LONG_AGO = datetime.min.replace(tzinfo=UTC)

MOST_COUNTED = 10_000
MOST_COUNTED_OF_A_GROUP = 10_000
"""Limits on counting for a page of groups, in total and per group. They keep the cost constant with millions of dead
letters, where each row that has not been vacuumed yet needs a heap fetch.
"""

_FIRST = UUID(int=0)


class DeadPlace(NamedTuple):
    """A position in the dead-letter list, with microsecond precision."""

    at: datetime
    id: UUID


DEAD_NEWEST = DeadPlace(datetime.max.replace(tzinfo=UTC), UUID(int=(1 << 128) - 1))
"""The cursor for the first page."""


@dataclass(frozen=True, slots=True)
class DeadLetter:
    """A dead delivery, or an event that matched no rule. The latter has no delivery, endpoint or consumer.

    `display_url` is the URL of the last attempt, if there was one. `was_received` means that the endpoint received the
    event but never acknowledged it.
    """

    receipt_id: UUID
    delivery_id: UUID | None
    endpoint_id: UUID | None
    consumer: str | None
    type: str
    event_id: str
    reason: DeadReason
    last_error: str | None
    attempts: int
    display_url: str | None
    dead_at: datetime
    was_received: bool = False

    @property
    def place(self) -> DeadPlace:
        """This dead letter's position in the list."""
        return DeadPlace(self.dead_at, self.delivery_id or self.receipt_id)


class GroupPlace(NamedTuple):
    """A position in the list of groups."""

    endpoint: UUID
    reason: str


FIRST_GROUP = GroupPlace(_FIRST, DeadReason.EXHAUSTED)
"""The cursor for the first page of groups. No endpoint has this id. Unrouted events are listed first."""


@dataclass(frozen=True, slots=True)
class DeadGroup:
    """The dead letters of one endpoint and reason. Unrouted events form one group without an endpoint.

    `more` means that counting stopped at `count`.
    """

    endpoint_id: UUID | None
    consumer: str | None
    is_removed: bool
    reason: DeadReason
    count: int
    more: bool
    oldest_at: datetime
    newest_at: datetime

    @property
    def place(self) -> GroupPlace:
        """This group's position in the list."""
        return GroupPlace(self.endpoint_id or _FIRST, self.reason)


@dataclass(frozen=True, slots=True)
class Grouped:
    """A page of groups, with the next cursor and the time of its snapshot."""

    groups: tuple[DeadGroup, ...]
    next: GroupPlace | None
    as_of: datetime


@dataclass(frozen=True, slots=True)
class Picked:
    """The dead letters selected for a bulk operation, oldest first. `next` is None if none remain."""

    deliveries: tuple[UUID, ...]
    unrouted: tuple[UUID, ...]
    next: DeadPlace | None

    @property
    def count(self) -> int:
        """The number of selected dead letters."""
        return len(self.deliveries) + len(self.unrouted)


class DeadLetters:
    """Read access to the dead-letter queue."""

    def __init__(
        self, database: Database, *, most_counted: int = MOST_COUNTED, most_of_a_group: int = MOST_COUNTED_OF_A_GROUP
    ) -> None:
        self._database = database
        self._most_counted = most_counted
        self._most_of_a_group = most_of_a_group

    async def list(
        self, tenant: str, wanted: DeadLetterFilter, *, before: DeadPlace = DEAD_NEWEST, limit: int
    ) -> Page[DeadLetter, DeadPlace]:
        """List the tenant's dead letters older than `before`, newest first. Can raise `UnknownConsumer`."""
        before = before if wanted.until is None else min(before, DeadPlace(wanted.until, _FIRST))
        async with self._database.snapshot() as connection:
            endpoints = await endpoints_of(connection, tenant, wanted.consumer)
            unrouted: set[UUID] = set()
            if wanted.receipt is not None:
                found = await _of_receipt(connection, tenant, wanted, endpoints, unrouted)
                page = _cut([place for place in reversed(found) if place < before], limit)
            else:
                page = await walk(_stretch(connection, tenant, wanted, endpoints, unrouted), before, limit)
            return Page(await _show(connection, tenant, page.items, unrouted), page.next)

    async def groups(self, tenant: str, *, after: GroupPlace = FIRST_GROUP, limit: int) -> Grouped:
        """List the tenant's dead letters grouped and ordered by endpoint and reason."""
        async with self._database.snapshot() as connection:
            unrouted = await connection.fetchrow(statements.text("group_unrouted"), tenant, self._most_of_a_group)
            rows = await connection.fetch(
                statements.text("group_dead_letters"),
                tenant,
                *after,
                limit + 1,
                self._most_counted,
                self._most_of_a_group,
            )
        assert unrouted is not None, "an aggregate returns one row"
        if after == FIRST_GROUP and unrouted["count"]:
            rows.insert(0, unrouted)
        groups = tuple(_group(row) for row in rows[:limit])
        return Grouped(groups, groups[-1].place if len(rows) > limit else None, unrouted["as_of"])


async def pick(
    connection: Connection,
    tenant: str,
    wanted: DeadLetterFilter,
    *,
    limit: int,
    after: DeadPlace | None = None,
    redrivable: RuleSet | None = None,
    windows: tuple[int, ...] = PICK_WINDOWS,
) -> Picked:
    """Select up to `limit` matching dead letters after the cursor, oldest first.

    The scan is bounded, so it can return fewer when few rows match. Pass the current rules as `redrivable` to skip
    deliveries to removed endpoints and events that still match no rule. Otherwise, those would fill every batch. Can
    raise `UnknownConsumer`.
    """
    endpoints = await endpoints_of(connection, tenant, wanted.consumer)
    unrouted: set[UUID] = set()
    first = DeadPlace(wanted.since or LONG_AGO, _FIRST)
    if wanted.receipt is not None:
        found = await _of_receipt(connection, tenant, wanted, endpoints, unrouted, redrivable)
        page = _cut([place for place in found if place > (after or first)], limit)
    else:
        stretch = _pick_stretch(connection, tenant, wanted, _pick_of(tenant, wanted, endpoints, redrivable), unrouted)
        page = await walk(stretch, max(first, after or first), limit, windows)
    return Picked(
        deliveries=tuple(place.id for place in page.items if place.id not in unrouted),
        unrouted=tuple(place.id for place in page.items if place.id in unrouted),
        next=page.next,
    )


def _routable(tenant: str, rules: RuleSet | None) -> tuple[bool, list[str], list[str]]:
    """Return the SQL arguments for routable event types: whether all match, the exact types, and the prefixes."""
    if rules is None:
        return True, [], []
    patterns = [types(pattern) for pattern in rules.patterns(tenant)]
    exact = [each.exact for each in patterns if each.exact is not None]
    prefixes = [each.prefix for each in patterns if each.prefix is not None]
    return len(exact) + len(prefixes) < len(patterns), exact, prefixes


def _pick_of(
    tenant: str, wanted: DeadLetterFilter, endpoints: list[UUID] | None, redrivable: RuleSet | None
) -> tuple[str, tuple[object, ...]]:
    living = redrivable is not None
    if endpoints is not None:
        return "pick_dead_letters_of_consumer", (living, endpoints, wanted.reason)
    if wanted.reason is DeadReason.NO_ROUTE:
        return "pick_unrouted", _routable(tenant, redrivable)
    if wanted.reason is not None:
        return "pick_dead_letters_of_reason", (living, wanted.reason)
    return "pick_dead_letters", (living, *_routable(tenant, redrivable))


def _pick_stretch(
    connection: Connection,
    tenant: str,
    wanted: DeadLetterFilter,
    picking: tuple[str, tuple[object, ...]],
    unrouted: set[UUID],
) -> Stretch[DeadPlace]:
    """Like `_list_scan`, but oldest first."""
    name, more = picking
    kind = types(wanted.type)

    async def read(after: DeadPlace, window: int, most: int) -> tuple[DeadPlace | None, Sequence[DeadPlace]]:
        row = await connection.fetchrow(
            statements.text(name), tenant, *after, window, most, kind.exact, kind.prefix, *more
        )
        floor, places = _read(row, unrouted)
        if wanted.until is None:
            return floor, places
        is_over = floor is not None and floor.at >= wanted.until
        return None if is_over else floor, [place for place in places if place.at < wanted.until]

    return read


def _walk_of(wanted: DeadLetterFilter, endpoints: list[UUID] | None) -> tuple[str, tuple[object, ...]]:
    """Choose the statement with the most selective index, and return its name and extra arguments."""
    if endpoints is not None:
        return "walk_dead_letters_of_consumer", (endpoints, wanted.reason)
    if wanted.reason is DeadReason.NO_ROUTE:
        return "walk_unrouted", ()
    if wanted.reason is not None:
        return "walk_dead_letters_of_reason", (wanted.reason,)
    return "walk_dead_letters", ()


def _stretch(
    connection: Connection,
    tenant: str,
    wanted: DeadLetterFilter,
    endpoints: list[UUID] | None,
    unrouted: set[UUID],
) -> Stretch[DeadPlace]:
    """Return a window scan that also collects the ids of unrouted receipts in `unrouted`."""
    name, more = _walk_of(wanted, endpoints)
    kind = types(wanted.type)
    since = wanted.since or LONG_AGO

    async def read(before: DeadPlace, window: int, most: int) -> tuple[DeadPlace | None, Sequence[DeadPlace]]:
        row = await connection.fetchrow(
            statements.text(name), tenant, *before, since, window, most, kind.exact, kind.prefix, *more
        )
        return _read(row, unrouted)

    return read


async def _of_receipt(
    connection: Connection,
    tenant: str,
    wanted: DeadLetterFilter,
    endpoints: list[UUID] | None,
    unrouted: set[UUID],
    redrivable: RuleSet | None = None,
) -> list[DeadPlace]:
    """Return the cursors of a receipt's dead letters, oldest first. They are few enough to read at once."""
    kind = types(wanted.type)
    rows = await connection.fetch(
        statements.text("find_dead_letters_of_receipt"),
        tenant,
        wanted.receipt,
        *ids.delivery_range(wanted.receipt or _FIRST),
        kind.exact,
        kind.prefix,
        endpoints,
        wanted.reason,
        redrivable is not None,
        *_routable(tenant, redrivable),
    )
    unrouted.update(row["id"] for row in rows if not row["delivery"])
    since, until = wanted.since or LONG_AGO, wanted.until or DEAD_NEWEST.at
    return [DeadPlace(row["at"], row["id"]) for row in rows if since <= row["at"] < until]


def _cut(places: Sequence[DeadPlace], limit: int) -> Page[DeadPlace, DeadPlace]:
    return Page(tuple(places[:limit]), places[limit - 1] if len(places) > limit else None)


def _group(row: asyncpg.Record) -> DeadGroup:
    told = {name: row[name] for name in DeadGroup.__slots__}
    return DeadGroup(**{**told, "reason": DeadReason(row["reason"])})


def _read(row: asyncpg.Record | None, unrouted: set[UUID]) -> tuple[DeadPlace | None, Sequence[DeadPlace]]:
    assert row is not None, "a window scan returns one row"
    unrouted.update(each for each, is_delivery in zip(row["ids"], row["deliveries"], strict=True) if not is_delivery)
    floor = DeadPlace(row["floor_at"], row["floor_id"]) if row["floor_at"] else None
    return floor, list(starmap(DeadPlace, zip(row["ats"], row["ids"], strict=True)))


async def _show(
    connection: Connection, tenant: str, places: Sequence[DeadPlace], unrouted: set[UUID]
) -> tuple[DeadLetter, ...]:
    deliveries = [place.id for place in places if place.id not in unrouted]
    receipts = [place.id for place in places if place.id in unrouted]
    shown: dict[UUID, DeadLetter] = {}
    if deliveries:
        rows = await connection.fetch(statements.text("show_dead_deliveries"), tenant, deliveries)
        shown |= {row["delivery_id"]: _dead(row) for row in rows}
    if receipts:
        rows = await connection.fetch(statements.text("show_unrouted"), tenant, receipts)
        shown |= {row["receipt_id"]: _no_route(row) for row in rows}
    return tuple(shown[place.id] for place in places)


def _dead(row: asyncpg.Record) -> DeadLetter:
    return DeadLetter(**{**dict(row), "reason": DeadReason(row["reason"])})


def _no_route(row: asyncpg.Record) -> DeadLetter:
    return DeadLetter(
        **dict(row),
        delivery_id=None,
        endpoint_id=None,
        consumer=None,
        reason=DeadReason.NO_ROUTE,
        last_error=None,
        attempts=0,
        display_url=None,
    )
