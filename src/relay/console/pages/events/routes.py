"""List and search events. A search for an unknown id reports an error instead of showing an empty list."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import quote

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.console.lists import FROM, Asked, Ways, wrong_fields
from relay.console.requests import Visit, if_found, visited
from relay.domain import ids
from relay.services.context import Client
from relay.services.parsing import parse_delivery_id, parse_id
from relay.services.receipts.models import ReceiptShown
from relay.services.receipts.service import ReceiptQuery, get_delivery, get_receipt, list_receipts
from relay.store.journal.tail import Became
from relay.web.problems import ErrorCode, Refused
from relay.web.story.limits import GATES, PAUSED

PATH = "/console/events"
FIELDS = ("state", "type", "event_id", "consumer", "since", "until")
MOMENTS = ("since", "until")

PAGE = 50

_SEARCH = "q"
_LONGEST = 300


@dataclass(frozen=True, slots=True)
class State:
    """A status label. `tone` is its CSS class."""

    label: str
    tone: str


@dataclass(frozen=True, slots=True)
class EventRow:
    """A row in the list of events."""

    received_at: str
    type: str
    receipt_id: str
    event_id: str
    source: str
    state: State
    acked: str


OUTCOMES: Mapping[str, State] = {
    "delivered": State("✓ delivered", "good"),
    "delivered_after_redrive": State("✓ delivered after a re-drive", "good"),
    "closed_incomplete": State("✗ closed incomplete", "bad"),
    "expired": State("✗ expired", "bad"),
}
"""The statuses of closed receipts."""


_ON_ITS_WAY = State("… open: in progress", "wait")

_WAITS: Mapping[str, State] = {
    PAUSED: State("‖ open: paused", "warn"),
    **{gate: State(f"… open: waiting for {gate}", "warn") for gate in GATES},
    "retry": State("… open: waiting for retry", "warn"),
    "ack": State("… open: waiting for ack", "wait"),
}
"""The statuses of open receipts. The first one that applies to any delivery is shown."""


def state_of(receipt: ReceiptShown) -> State:
    dead = sum(each.status == "dead" and each.discarded_at is None for each in receipt.deliveries)
    waits = {each.waiting_for for each in receipt.deliveries if each.status in {"pending", "in_flight"}}
    return _state(receipt.outcome, receipt.reason, dead, waits)


def _state(outcome: str | None, reason: str | None, dead: int, waits: Collection[str | None]) -> State:
    if outcome is not None:
        return OUTCOMES[outcome]
    if reason is not None:
        return State("✗ open: no matching endpoint", "bad")
    if dead:
        return State(f"✗ open: {dead} dead letter{'s' if dead > 1 else ''}", "bad")
    return next((state for wait, state in _WAITS.items() if wait in waits), _ON_ITS_WAY)


async def _rows(visit: Visit, receipts: Sequence[ReceiptShown]) -> list[EventRow]:
    """Build the rows. The database aggregates the deliveries, because one page can have thousands."""
    tail, tenant = visit.deps.tail, visit.caller.tenant
    listed = {ids.parse(ids.RECEIPT, each.receipt_id): each for each in receipts}
    became = await tail.became(tenant, listed)
    gates = await tail.gates(tenant, [key for key, each in became.items() if each.outcome is None and not each.dead])
    return [_row(each, became[key], gates.get(key, ())) for key, each in listed.items() if key in became]


def _row(receipt: ReceiptShown, became: Became, gates: Collection[str]) -> EventRow:
    waits = set(gates)
    if became.next_at is not None:
        waits.add("retry")
    if became.received:
        waits.add("ack")
    return EventRow(
        received_at=receipt.received_at,
        type=receipt.type,
        receipt_id=receipt.receipt_id,
        event_id=receipt.event_id,
        source=receipt.source,
        state=_state(became.outcome, became.reason, became.dead, waits),
        acked=f"{became.acked} of {became.expected}",
    )


async def show_events(visit: Visit) -> Response:
    search_text = (visit.query(_SEARCH) or "").strip()[:_LONGEST]
    listing = Asked.read(PATH, visit.request.query_params, FIELDS, moments=MOMENTS)
    if not search_text:
        return await _show(visit, listing)
    found = await find(visit.client, search_text)
    if found is not None:
        return visit.keep(RedirectResponse(found, 303))
    unknown = f"No receipt, delivery, event id or event type matches {search_text}"
    return await _show(visit, listing, search_text, unknown)


async def _show(visit: Visit, listing: Asked, search_text: str = "", unknown: str | None = None) -> Response:
    errors: dict[str, str] = {} if unknown is None else {"q": unknown}
    rows, links = list[EventRow](), Ways()
    try:
        answer = await list_receipts(visit.client, listing.params(ReceiptQuery, limit=PAGE, deliveries=0))
    except Refused as refused:
        errors |= wrong_fields(refused, FIELDS)
    else:
        rows, links = await _rows(visit, answer.data), listing.links(answer.next_cursor)
    return visit.page(
        "events/list.html",
        status=400 if errors else 200,
        title="Events",
        listing=listing,
        search_text=search_text,
        errors=errors,
        rows=rows,
        links=links,
        rendered_at=visit.deps.ambient.now().isoformat(),
    )


async def find(client: Client, search_text: str) -> str | None:
    """Return the URL of the matching receipt or of the list of matches, or None if nothing matches."""
    found = await if_found(_find_by_id(client, search_text))
    return found or await _list(client, {"event_id": search_text}) or await _list(client, {"type": search_text})


async def _find_by_id(client: Client, text: str) -> str:
    if text.startswith(ids.RECEIPT):
        return receipt_url((await get_receipt(client, parse_id(ids.RECEIPT, text))).receipt_id)
    return receipt_url((await get_delivery(client, parse_delivery_id(text))).receipt_id)


async def _list(client: Client, fields: dict[str, str]) -> str | None:
    """Search by event id or type. Senders choose event ids, so any text can be one."""
    listing = Asked(PATH, fields)
    try:
        found = await list_receipts(client, listing.params(ReceiptQuery, limit=2, deliveries=0))
    except Refused as refused:
        if refused.problem.code is not ErrorCode.BAD_FILTER:
            raise
        return None
    if "event_id" in fields and len(found.data) == 1 and found.next_cursor is None:
        return receipt_url(found.data[0].receipt_id)
    return listing.url() if found.data or found.next_cursor is not None else None


def receipt_url(receipt_id: str) -> str:
    return f"/console/receipts/{quote(receipt_id, safe='')}"


routes = [Route(PATH, visited(show_events, *FIELDS, _SEARCH, FROM), methods=["GET"])]
