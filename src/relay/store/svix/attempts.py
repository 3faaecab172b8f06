"""List attempts by message or endpoint for the Svix-compatible API, and erase their responses. A message is an event.

Attempts have no index by endpoint, because every delivery would pay for it. To list an endpoint's attempts, Relay goes
through time in batches. For each batch's period, it finds the deliveries that may have an attempt in that period, and
reads their attempts. IDs are UUIDv7, so a range of IDs is also a period. There are two kinds of deliveries:

- A regular delivery succeeded at its first attempt, soon after its event. It is found by the time in its ID.
- An irregular delivery failed, was retried or was sent late. See irregular_deliveries.sql for how it is found.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.audit import AuditAction, AuditActor
from relay.store.auth import audit
from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.db.paging import Page, scan_page
from relay.store.journal.withholding import find_withheld
from relay.store.svix.messages import Selection, receipts_if_few

WINDOWS = (200, 1_000, 5_000, 20_000)
"""The sizes of the successive batches that are read to fill one page. Each size, or "window", counts deliveries."""

ERASED_RESPONSE = "EXPUNGED"

_MARGIN = timedelta(minutes=2)
"""How far beyond a batch's period to search for deliveries, because an attempt comes a little after its delivery was
created and claimed. A delivery with a longer gap is irregular."""

_MILLISECOND = timedelta(milliseconds=1)
_LAST_MS = 1 << 47  # The cap on the time in an ID, which could otherwise overflow `datetime`.


@dataclass(frozen=True, slots=True)
class AttemptFilter:
    """The attempts to list. It needs a receipt, an endpoint or both.

    `status_class` is a multiple of 100, such as 500 for all 5xx responses. 0 selects attempts without a response.
    """

    receipt: UUID | None = None
    endpoint: UUID | None = None
    is_success: bool | None = None
    status_class: int | None = None

    @property
    def allows_successes(self) -> bool:
        """Whether successful attempts can match. If not, regular deliveries need not be read."""
        return self.is_success is not False


class Attempt(NamedTuple):
    """A request to an endpoint. `response` is the start of the response body, or the error if there was no response."""

    id: UUID
    at: datetime
    is_success: bool
    is_manual: bool
    status_code: int | None
    response: str | None
    total_ms: float | None
    display_url: str | None
    delivery_id: UUID
    receipt_id: UUID
    endpoint_id: UUID


class AttemptedEndpoint(NamedTuple):
    """An endpoint that a message was sent to, and the result of the latest attempt."""

    endpoint_id: UUID
    is_success: bool
    next_attempt: datetime | None
    is_open: bool


class AttemptStore:
    """The attempts of all tenants. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, *, windows: Sequence[int] = WINDOWS) -> None:
        self._database = database
        self._windows = windows

    async def list(self, tenant: str, selection: Selection, wanted: AttemptFilter) -> Page[Attempt, UUID]:
        """Return a page of attempts. `selection` has the range of IDs, the order, the limit and the event filters."""
        # If only a few known events can match, one query reads their attempts. None means that batches are needed.
        receipts: Sequence[UUID] | None
        if wanted.receipt is None:
            receipts = await receipts_if_few(self._database, tenant, selection.types)
        else:
            receipts = [wanted.receipt]
        # `scan_page` calls `scan` for each batch until the page is full. It handles only IDs, so attempts go here.
        found: dict[UUID, Attempt] = {}

        async def scan(cursor: UUID, window: int, limit: int) -> tuple[UUID | None, Sequence[UUID]]:
            """Read the batch that starts at `cursor`. Return its end (None for the last batch) and its attempt IDs."""
            batch = replace(selection, low=cursor) if selection.is_ascending else replace(selection, high=cursor)
            end = await self._end_of_batch(batch, wanted, window) if receipts is None else None
            if end is not None:
                batch = replace(batch, high=end) if selection.is_ascending else replace(batch, low=end)
            attempts = await self._read(tenant, replace(batch, limit=limit), wanted, receipts)
            found.update((attempt.id, attempt) for attempt in attempts)
            return end, [attempt.id for attempt in attempts]

        start = selection.low if selection.is_ascending else selection.high
        page = await scan_page(scan, start, selection.limit, self._windows)
        attempts = [found[attempt_id] for attempt_id in page.items]
        withheld = await find_withheld(self._database, (attempt.receipt_id for attempt in attempts))
        shown = (each._replace(response=None) if each.receipt_id in withheld else each for each in attempts)
        return Page(tuple(shown), page.next)

    async def _end_of_batch(self, remaining: Selection, wanted: AttemptFilter, window: int) -> UUID | None:
        """Return the ID at which to end a batch of about `window` deliveries, or None if fewer remain.

        A batch excludes both of its bounds, so its end must not be an attempt's ID, or that attempt would be skipped.
        The end is therefore the lowest possible ID of a millisecond (`ids.first_at`), whose random bits are all zero.
        """
        # Leave out the first and last millisecond, so that the end is strictly inside the remaining range.
        since, until = _time_of(remaining.low) + _MILLISECOND, _time_of(remaining.high) - _MILLISECOND
        (row,) = await self._database.fetch(
            "end_of_attempt_batch",
            endpoint=wanted.endpoint,
            low_id=ids.first_at(since),
            high_id=ids.first_at(until),
            since=since,
            until=until,
            is_ascending=remaining.is_ascending,
            window=window,
            with_regular=wanted.allows_successes,
        )
        # The query returns the point at which each kind of delivery fills the window, as a time or as a delivery's ID.
        # The batch ends at the nearest one.
        end_times = [*row["times"], *map(_time_of, row["ids"])]
        ends = [ids.first_at(end_time) for end_time in end_times]
        return min(ends, default=None) if remaining.is_ascending else max(ends, default=None)

    async def _read(
        self, tenant: str, batch: Selection, wanted: AttemptFilter, receipts: Sequence[UUID] | None
    ) -> Sequence[Attempt]:
        """Read a batch's attempts. If `receipts` is given, read only the attempts of those events."""
        # The time in an ID is rounded down, so the period extends to the end of the last millisecond.
        since, until = _time_of(batch.low), _time_of(batch.high) + _MILLISECOND
        return await self._database.fetch(
            "list_attempts",
            tenant=tenant,
            low_id=batch.low,
            high_id=batch.high,
            since=since,
            until=until,
            is_ascending=batch.is_ascending,
            limit=batch.limit,
            types=batch.types,
            channel=batch.channel,
            tag=batch.tag,
            receipts=receipts,
            endpoint=wanted.endpoint,
            is_success=wanted.is_success,
            status_class=wanted.status_class,
            claimed_since=since - _MARGIN,
            first_delivery=ids.first_at(since - _MARGIN),
            last_delivery=ids.first_at(until + _MARGIN),
            with_regular=wanted.allows_successes,
            into=Attempt,
        )

    async def endpoints(self, tenant: str, receipt: UUID, selection: Selection) -> Sequence[AttemptedEndpoint]:
        """List the endpoints that a message was sent to, except removed ones."""
        bounds = (selection.low, selection.high, selection.is_ascending, selection.limit)
        return await self._database.fetch("attempted_endpoints", tenant, receipt, *bounds, into=AttemptedEndpoint)

    async def erase_response(self, tenant: str, attempt: Attempt, author: AuditActor | None = None) -> None:
        async with self._database.transaction() as connection:
            await on(connection).execute("erase_response", tenant, attempt.delivery_id, attempt.at, ERASED_RESPONSE)
            await audit.append(connection, author, tenant, AuditAction.RESPONSE_ERASE, str(attempt.delivery_id))


def _time_of(value: UUID) -> datetime:
    return ids.EPOCH + min(ids.unix_ms(value), _LAST_MS) * _MILLISECOND
