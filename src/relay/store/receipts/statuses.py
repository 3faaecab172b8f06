"""Summarize the progress of listed events. The database aggregates, because a page can have thousands of deliveries."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.domain.delivery.lifecycle import DeliveryState
from relay.domain.events.status import ShownStatus, classify_delivery, classify_event
from relay.store.db.calls import Queryable, on, read_row
from relay.store.db.database import Database


@dataclass(frozen=True, slots=True)
class EventSummary:
    """An event's delivery counts and its receipt's outcome.

    Attributes:
        expected: The number of all deliveries.
        received: The number that got a 2xx response and still await an explicit ack.
        last_error: The error of one of the failed deliveries.
        reason: Set if the event matched no endpoint.
        canceled: How many of the `acked` deliveries were canceled by a script, a user or a newer event.
        replaced: How many of the `canceled` deliveries were replaced by a newer event.
        had_cancellation: Whether anything other than a script canceled a delivery.
    """

    expected: int
    acked: int
    dead: int
    retrying: int
    scheduled: int
    discarded: int
    received: int
    last_error: str | None
    reason: str | None
    outcome: str | None
    canceled: int
    replaced: int
    had_cancellation: bool
    is_canceled: bool
    is_erased: bool

    @property
    def status(self) -> ShownStatus:
        unfinished = self.expected - self.acked - self.discarded
        counts = {
            DeliveryState.DELIVERED: self.acked - self.canceled,
            DeliveryState.CANCELED: self.canceled - self.replaced,
            DeliveryState.REPLACED: self.replaced,
            DeliveryState.DISCARDED: self.discarded,
            DeliveryState.DEAD: self.dead,
            DeliveryState.RETRYING: self.retrying,
            DeliveryState.SCHEDULED: self.scheduled,
            DeliveryState.PENDING: unfinished - self.dead - self.retrying - self.scheduled,
        }
        states = [state for state, count in counts.items() if count > 0]
        return classify_event(states, outcome=self.outcome, is_canceled=self.is_canceled, is_erased=self.is_erased)


async def _summarize(
    connection: Queryable, tenants: Collection[str], receipts: Collection[UUID]
) -> dict[UUID, EventSummary]:
    rows = await on(connection).fetch("summarize_receipts", [*tenants], [*receipts]) if receipts else []
    return {row["id"]: read_row(row, EventSummary) for row in rows}


async def events_with_status(
    connection: Queryable, tenants: Collection[str], receipts: Sequence[UUID], status: ShownStatus
) -> set[UUID]:
    summaries = await _summarize(connection, tenants, receipts)
    return {receipt for receipt, summary in summaries.items() if summary.status is status}


async def events_with_delivery(
    connection: Queryable, endpoints: Collection[UUID] | None, receipts: Sequence[UUID], status: ShownStatus
) -> set[UUID]:
    """Return the receipts that have a delivery with the status, to one of the endpoints if any are given."""
    matching = set()
    for row in await on(connection).fetch("delivery_states_among", receipts, endpoints):
        shown = classify_delivery(
            row["state"], row["reason"], outcome=row["outcome"], is_event_canceled=row["is_canceled"]
        )
        if shown is status:
            matching.add(row["id"])
    return matching


class EventStatuses:
    """A reader of events' progress. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def summarize(self, tenants: Collection[str], receipts: Collection[UUID]) -> dict[UUID, EventSummary]:
        """Return each event's summary. Omit other tenants' events, pruned ones and those that missed the quorum."""
        return await _summarize(self._database, tenants, receipts)

    async def blocking_limits(self, tenants: Collection[str], receipts: Collection[UUID]) -> dict[UUID, set[str]]:
        """Return why each event's pending deliveries are blocked, such as a rate limit or a paused endpoint.

        Only the first 100 pending deliveries of each event are checked.
        """
        found: dict[UUID, set[str]] = {receipt: set() for receipt in receipts}
        rows = await self._database.fetch("blocking_limits", [*tenants], [*receipts]) if receipts else []
        for row in rows:
            found[row["receipt_id"]].add(row["blocked_by"])
        return found
