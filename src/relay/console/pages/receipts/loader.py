"""Load the data for a receipt's page.

The number of queries is bounded, however many deliveries the receipt has. An idle receipt is polled less often.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import NamedTuple
from uuid import UUID

from relay.console.rendering import as_json
from relay.console.requests import if_found
from relay.domain import ids
from relay.services.context import Client
from relay.services.endpoints.models import EndpointShown
from relay.services.endpoints.service import get_endpoint
from relay.services.receipts.models import AttemptShown, DeliveryShown, ReceiptShown
from relay.services.receipts.service import get_delivery, get_receipt
from relay.web.problems import ErrorCode, Refused, refuse
from relay.web.story.limits import PAUSED
from relay.web.story.stages import MOST_LANES, is_missing, status_rank

MOST_ENDPOINTS = 5
"""Maximum number of blocked endpoints to look up."""

FIELDS = ("consumer", "show", "start")
"""The page's query parameters."""

ROWS = 50
"""Deliveries per page."""

SHOWS: Mapping[str, Callable[[DeliveryShown], bool]] = {
    "dead": lambda each: each.status == "dead",
    "missing": lambda each: is_missing(as_json(each)),
    "acked": lambda each: each.status == "delivered",
}
"""The values of the `show` parameter."""

_LONGEST_START = 6
_NAMED = 5
_SHOWN_CHARACTERS = 64
_PATIENCE, _SELDOM = 15, 5


@dataclass(frozen=True, slots=True)
class Selection:
    """The deliveries to show: by endpoint name, by status or all, starting at an offset."""

    consumer: str | None = None
    show: str | None = None
    start: int = 0

    @classmethod
    def read(cls, asked: Mapping[str, str]) -> Selection:
        """Parse the query parameters. Raise `Refused` if one is invalid."""
        show, start = asked.get("show") or None, asked.get("start") or "0"
        if show is not None and show not in SHOWS:
            raise refuse(ErrorCode.BAD_FILTER, f"show: Must be one of {', '.join(SHOWS)}.")
        if not (start.isascii() and start.isdigit() and len(start) <= _LONGEST_START):
            raise refuse(ErrorCode.BAD_FILTER, f"start: Must be a number of at most {_LONGEST_START} digits.")
        return cls(asked.get("consumer") or None, show, int(start))

    def of(self, receipt: ReceiptShown) -> list[DeliveryShown]:
        """Return the selected deliveries, unacknowledged ones first."""
        wanted = [each for each in receipt.deliveries if self.consumer in (None, each.consumer)]
        wanted.sort(key=lambda each: status_rank(each.status))
        return wanted if self.show is None else list(filter(SHOWS[self.show], wanted))

    def page(self, receipt: ReceiptShown) -> list[DeliveryShown]:
        """Return the selected deliveries on the current page."""
        return self.of(receipt)[self.start : self.start + ROWS]


@dataclass(frozen=True, slots=True)
class Seen:
    """A receipt, the attempts of the deliveries in the diagram by delivery id, and the paused endpoints by id."""

    receipt: ReceiptShown
    attempts: Mapping[str, list[AttemptShown]]
    endpoints: Mapping[str, EndpointShown]


class Watched(NamedTuple):
    """A snapshot and the monotonic time by which its receipt had been read."""

    seen: Seen
    read_by: float


def require_consumer(receipt: ReceiptShown, consumer: str | None) -> None:
    """Raise `Refused` if the event has no delivery to `consumer`, so that a typo does not look like an empty result."""
    names = [each.consumer for each in receipt.deliveries]
    if consumer is None or consumer in names:
        return
    more = " and others" if len(names) > _NAMED else ""
    there = f"Its endpoints are {', '.join(names[:_NAMED])}{more}." if names else "It has no deliveries."
    raise refuse(
        ErrorCode.BAD_FILTER, f"consumer: This event has no delivery to {consumer[:_SHOWN_CHARACTERS]!a}. {there}"
    )


async def look(client: Client, receipt_id: UUID, selection: Selection) -> Seen:
    """Load a snapshot. Raise `Refused` if the receipt or the selected endpoint is unknown."""
    receipt = await get_receipt(client, receipt_id)
    require_consumer(receipt, selection.consumer)
    return await _closer(client, receipt, selection)


async def _closer(client: Client, receipt: ReceiptShown, selection: Selection) -> Seen:
    drawn = selection.page(receipt)[:MOST_LANES]
    held = [each.endpoint_id for each in selection.of(receipt) if each.waiting_for == PAUSED]
    # A delivery may have been pruned since the receipt was read.
    details = await asyncio.gather(*(if_found(get_delivery(client, UUID(each.id))) for each in drawn))
    attempts = {each.id: each.attempts for each in details if each is not None}
    return Seen(receipt, attempts, await endpoints_among(client, held))


async def endpoints_among(client: Client, endpoint_ids: Iterable[str]) -> dict[str, EndpointShown]:
    """Load the first `MAX_ENDPOINTS` endpoints by id, skipping removed ones."""
    first = [ids.parse(ids.ENDPOINT, each) for each in list(dict.fromkeys(endpoint_ids))[:MOST_ENDPOINTS]]
    endpoints = await asyncio.gather(*(if_found(get_endpoint(client, each)) for each in first))
    return {each.value.id: each.value for each in endpoints if each is not None}


class Watch:
    """Polls one receipt for a live page."""

    def __init__(self, client: Client, receipt_id: UUID, selection: Selection, monotonic: Callable[[], float]) -> None:
        self._client = client
        self._monotonic = monotonic
        self._receipt_id = receipt_id
        self._selection = selection
        self._receipt: ReceiptShown | None = None
        self._in_vain = 0

    async def __call__(self) -> Watched | None:
        """Return a snapshot, or None if nothing changed. Most polls of an idle receipt are skipped."""
        self._in_vain += 1
        if self._in_vain > _PATIENCE and self._in_vain % _SELDOM:
            return None
        try:
            receipt = await get_receipt(self._client, self._receipt_id)
            if receipt == self._receipt:
                return None
            read_by = self._monotonic()
            seen = await _closer(self._client, receipt, self._selection)
        except Refused:
            self._in_vain = 0  # A skipped poll would look like a recovered database.
            raise
        self._receipt, self._in_vain = receipt, 0
        return Watched(seen, read_by)
