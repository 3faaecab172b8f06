"""List and search events. A search for an exact id opens its receipt, and any other text is looked for in events."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from urllib.parse import quote

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.console.catalog import event_type_names
from relay.console.lists import FROM, ListRequest, filter_errors
from relay.console.requests import PageVisit, if_found, page_endpoint
from relay.domain import ids
from relay.services.context import Client
from relay.services.parsing import parse_delivery_id, parse_id
from relay.services.receipts.models import ReceiptPage, ReceiptShown
from relay.services.receipts.service import SEARCH_RANGE, ReceiptQuery, get_delivery, get_receipt, list_receipts
from relay.store.journal.tail import EventStatus
from relay.ui.rendering import as_json
from relay.web.problems import ErrorCode, ProblemError
from relay.web.story.limits import DISABLED, LIMIT_DESCRIPTIONS, PAUSED, wait_reason

PATH = "/console/events"
FIELDS = ("q", "state", "type", "event_id", "consumer", "since", "until")
TIME_FIELDS = ("since", "until")

PAGE_SIZE = 50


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
    listing = ListRequest.read(PATH, visit.request.query_params, FIELDS, time_fields=TIME_FIELDS)
    text = listing.fields["q"]
    if listing.given.keys() == {"q"} and not listing.cursors and (found := await find(visit.client, text)):
        return visit.with_cookie(RedirectResponse(found, 303))
    result, errors = await _list(visit.client, listing)
    if text.startswith(ids.RECEIPT) and not (result.data or errors):
        errors = {"q": f"No receipt has the id {text}. Its event may be past the retention period."}
    return visit.page(
        "events/list.html",
        status=400 if errors else 200,
        title="Events",
        listing=listing,
        errors=errors,
        rows=await _rows(visit, result.data),
        links=listing.links(result.next_cursor),
        searched_to=result.searched_to,
        search_days=SEARCH_RANGE.days,
        event_types=await event_type_names(visit),
    )


async def _list(client: Client, listing: ListRequest) -> tuple[ReceiptPage, dict[str, str]]:
    """Return a page of events, or an empty page and the filter's errors. The API's `search` is the form's `q`."""
    fields = {"search" if name == "q" else name: text for name, text in listing.fields.items()}
    try:
        params = replace(listing, fields=fields).params(ReceiptQuery, limit=PAGE_SIZE, deliveries=0)
        return await list_receipts(client, params), {}
    except ProblemError as rejection:
        errors = {"q" if name == "search" else name: text for name, text in filter_errors(rejection, fields).items()}
        return ReceiptPage(data=[], next_cursor=None, searched_to=None), errors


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


routes = [Route(PATH, page_endpoint(show_events, *FIELDS, FROM), methods=["GET"])]
