"""List and search events. A search for an unknown id reports an error instead of showing an empty list."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import quote

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.console.lists import FROM, ListRequest, PageLinks, filter_errors
from relay.console.requests import PageVisit, if_found, page_endpoint
from relay.domain import ids
from relay.services.context import Client
from relay.services.parsing import parse_delivery_id, parse_id
from relay.services.receipts.models import ReceiptShown
from relay.services.receipts.service import ReceiptQuery, get_delivery, get_receipt, list_receipts
from relay.store.journal.tail import EventStatus
from relay.ui.rendering import as_json
from relay.web.problems import ErrorCode, ProblemError
from relay.web.story.limits import DISABLED, LIMIT_DESCRIPTIONS, PAUSED, wait_reason

PATH = "/console/events"
FIELDS = ("state", "type", "event_id", "consumer", "since", "until")
TIME_FIELDS = ("since", "until")

PAGE_SIZE = 50

_SEARCH = "q"
_MAX_SEARCH_CHARACTERS = 300


@dataclass(frozen=True, slots=True)
class StatusBadge:
    """A status label. `tone` is its CSS class."""

    label: str
    tone: str


@dataclass(frozen=True, slots=True)
class EventRow:
    """A row in the list of events."""

    receipt: ReceiptShown
    state: StatusBadge
    acked: str


OUTCOMES: Mapping[str, StatusBadge] = {
    "delivered": StatusBadge("delivered", "good"),
    "delivered_after_redrive": StatusBadge("delivered after a re-drive", "good"),
    "closed_incomplete": StatusBadge("closed incomplete", "bad"),
    "no_subscribers": StatusBadge("no subscribers", "good"),
    "expired": StatusBadge("expired", "bad"),
}
"""The status badge for each outcome of a closed receipt."""


_IN_PROGRESS = StatusBadge("open: in progress", "wait")

_WAITING_STATES: Mapping[str, StatusBadge] = {
    DISABLED: StatusBadge("open: endpoint disabled", "bad"),
    PAUSED: StatusBadge("open: paused", "warn"),
    **{limit: StatusBadge(f"open: waiting for {limit}", "warn") for limit in LIMIT_DESCRIPTIONS},
    "retry": StatusBadge("open: waiting for retry", "warn"),
    "ack": StatusBadge("open: waiting for ack", "wait"),
}
"""The status badge for each reason that a delivery may be waiting. If several apply, the first one listed is shown."""


def receipt_status(receipt: ReceiptShown) -> StatusBadge:
    dead = sum(each.status == "dead" and each.discarded_at is None for each in receipt.deliveries)
    waiting_for = {wait_reason(as_json(each)) for each in receipt.deliveries if each.status in {"pending", "in_flight"}}
    return _status(receipt.outcome, receipt.reason, dead, waiting_for)


def _status(outcome: str | None, reason: str | None, dead: int, waiting_for: Collection[str | None]) -> StatusBadge:
    if outcome is not None:
        return OUTCOMES[outcome]
    if reason is not None:
        return StatusBadge("open: no matching endpoint", "bad")
    if dead:
        return StatusBadge(f"open: {dead} dead letter{'s' if dead > 1 else ''}", "bad")
    return next((state for wait, state in _WAITING_STATES.items() if wait in waiting_for), _IN_PROGRESS)


async def _rows(visit: PageVisit, receipts: Sequence[ReceiptShown]) -> list[EventRow]:
    tail, tenant = visit.deps.tail, visit.caller.tenant
    listed = {ids.parse(ids.RECEIPT, each.receipt_id): each for each in receipts}
    # The database aggregates the statuses, because the events on a page can have thousands of deliveries.
    statuses = await tail.statuses(tenant, listed)
    limits = await tail.blocking_limits(
        tenant, [key for key, each in statuses.items() if each.outcome is None and not each.dead]
    )
    return [_row(each, statuses[key], limits.get(key, ())) for key, each in listed.items() if key in statuses]


def _row(receipt: ReceiptShown, statuses: EventStatus, limits: Collection[str]) -> EventRow:
    waiting_for = set(limits)
    if statuses.next_at is not None:
        waiting_for.add("retry")
    if statuses.received:
        waiting_for.add("ack")
    return EventRow(
        receipt=receipt,
        state=_status(statuses.outcome, statuses.reason, statuses.dead, waiting_for),
        acked=f"{statuses.acked} of {statuses.expected}",
    )


async def show_events(visit: PageVisit) -> Response:
    search_text = (visit.query(_SEARCH) or "").strip()[:_MAX_SEARCH_CHARACTERS]
    listing = ListRequest.read(PATH, visit.request.query_params, FIELDS, time_fields=TIME_FIELDS)
    if not search_text:
        return await _show(visit, listing)
    found = await find(visit.client, search_text)
    if found is not None:
        return visit.with_cookie(RedirectResponse(found, 303))
    unknown = f"No receipt, delivery, event id or event type matches {search_text}"
    return await _show(visit, listing, search_text, unknown)


async def _show(visit: PageVisit, listing: ListRequest, search_text: str = "", unknown: str | None = None) -> Response:
    errors: dict[str, str] = {} if unknown is None else {"q": unknown}
    rows, links = list[EventRow](), PageLinks()
    try:
        result = await list_receipts(visit.client, listing.params(ReceiptQuery, limit=PAGE_SIZE, deliveries=0))
    except ProblemError as rejection:
        errors |= filter_errors(rejection, FIELDS)
    else:
        rows, links = await _rows(visit, result.data), listing.links(result.next_cursor)
    return visit.page(
        "events/list.html",
        status=400 if errors else 200,
        title="Events",
        listing=listing,
        search_text=search_text,
        errors=errors,
        rows=rows,
        links=links,
    )


async def find(client: Client, search_text: str) -> str | None:
    """Return the URL of the matching receipt or of the list of matches, or None if nothing matches."""
    return (
        await if_found(_find_by_id(client, search_text))
        or await _find_in_list(client, {"event_id": search_text})
        or await _find_in_list(client, {"type": search_text})
    )


async def _find_by_id(client: Client, text: str) -> str:
    if text.startswith(ids.RECEIPT):
        return receipt_url((await get_receipt(client, parse_id(ids.RECEIPT, text))).receipt_id)
    return receipt_url((await get_delivery(client, parse_delivery_id(text))).receipt_id)


async def _find_in_list(client: Client, fields: dict[str, str]) -> str | None:
    listing = ListRequest(PATH, fields)
    try:
        found = await list_receipts(client, listing.params(ReceiptQuery, limit=2, deliveries=0))
    except ProblemError as rejection:
        if rejection.problem.code is not ErrorCode.BAD_FILTER:
            raise
        return None
    if "event_id" in fields and len(found.data) == 1 and found.next_cursor is None:
        return receipt_url(found.data[0].receipt_id)
    return listing.url() if found.data or found.next_cursor is not None else None


def receipt_url(receipt_id: str) -> str:
    return f"/console/receipts/{quote(receipt_id, safe='')}"


routes = [Route(PATH, page_endpoint(show_events, *FIELDS, _SEARCH, FROM), methods=["GET"])]
