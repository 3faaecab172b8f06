"""The events: what came in, newest first, and the way to the one that is looked for.

Owns the page and what it says of each event in a word. Invariant: an id that is typed in leads to its receipt or is
said to be nobody's; it is never taken for a filter in silence.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import quote
from uuid import UUID

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.console.calls import Api, ApiRefused, Json
from relay.console.lists import FROM, Asked, Ways, wrong_fields
from relay.console.requests import Visit, visited
from relay.domain import ids
from relay.store.journal.tail import Became
from relay.web.problems import ErrorCode
from relay.web.story.limits import GATES, PAUSED

PATH = "/console/events"
FIELDS = ("state", "type", "event_id", "consumer", "since", "until")
MOMENTS = ("since", "until")

PAGE = 50

_SEARCH = "q"
_LONGEST = 300


@dataclass(frozen=True, slots=True)
class State:
    """How something stands, in words; `look` is the class of the mark."""

    words: str
    look: str


@dataclass(frozen=True, slots=True)
class EventRow:
    """An event in the list."""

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
"""How an event stands that is closed."""


_ON_ITS_WAY = State("… open: on its way", "wait")

_WAITS: Mapping[str, State] = {
    PAUSED: State("‖ open: paused", "warn"),
    **{gate: State(f"… open: waits, {gate}", "warn") for gate in GATES},
    "retry": State("… open: waits for a retry", "warn"),
    "ack": State("… open: waits for an ack", "wait"),
}
"""What an open receipt is said to wait for: the first of these that something of it waits for."""


def state_of(receipt: Json) -> State:
    """How an event stands: as it closed, or what its openness is about."""
    dead = sum(each["status"] == "dead" and each["discarded_at"] is None for each in receipt["deliveries"])
    waits = {each["waiting_for"] for each in receipt["deliveries"] if each["status"] in {"pending", "in_flight"}}
    return _state(receipt["outcome"], receipt["reason"], dead, waits)


def _state(outcome: str | None, reason: str | None, dead: int, waits: Collection[str]) -> State:
    if outcome is not None:
        return OUTCOMES[outcome]
    if reason is not None:
        return State("✗ open: no endpoint wanted it", "bad")
    if dead:
        return State(f"✗ open: {dead} dead letter{'s' if dead > 1 else ''}", "bad")
    return next((state for wait, state in _WAITS.items() if wait in waits), _ON_ITS_WAY)


async def _rows(visit: Visit, receipts: Sequence[Json]) -> list[EventRow]:
    """Receipts of the API as rows. The database sums their deliveries up: there may be thousands to a page."""
    tail, tenant = visit.deps.tail, visit.caller.tenant
    listed = {ids.parse(ids.RECEIPT, each["receipt_id"]): each for each in receipts}
    became = await tail.became(tenant, listed)
    gates = await tail.gates(tenant, [key for key, each in became.items() if each.outcome is None and not each.dead])
    return [_row(each, became[key], gates.get(key, ())) for key, each in listed.items() if key in became]


def _row(receipt: Json, became: Became, gates: Collection[str]) -> EventRow:
    waits = set(gates)
    if became.next_at is not None:
        waits.add("retry")
    if became.received:
        waits.add("ack")
    return EventRow(
        received_at=receipt["received_at"],
        type=receipt["type"],
        receipt_id=receipt["receipt_id"],
        event_id=receipt["event_id"],
        source=receipt["source"],
        state=_state(became.outcome, became.reason, became.dead, waits),
        acked=f"{became.acked} of {became.expected}",
    )


async def show_events(visit: Visit) -> Response:
    """The page, or what was typed into the search."""
    sought = (visit.query(_SEARCH) or "").strip()[:_LONGEST]
    asked = Asked.read(PATH, visit.request.query_params, FIELDS, moments=MOMENTS)
    if not sought:
        return await _show(visit, asked)
    found = await find(visit.api, sought)
    if found is not None:
        return visit.keep(RedirectResponse(found, 303))
    unknown = f"There is no receipt, delivery or event of that id, and none of that type: {sought}"
    return await _show(visit, asked, sought, unknown)


async def _show(visit: Visit, asked: Asked, sought: str = "", unknown: str | None = None) -> Response:
    wrong: dict[str, str] = {} if unknown is None else {"q": unknown}
    rows, ways = list[EventRow](), Ways()
    try:
        answer = await visit.api.get("/v1/receipts", {**asked.query, "limit": str(PAGE), "deliveries": "0"})
    except ApiRefused as refused:
        wrong |= wrong_fields(refused, FIELDS)
    else:
        rows, ways = await _rows(visit, answer["data"]), asked.ways(answer["next_cursor"])
    return visit.page(
        "events.html",
        status=400 if wrong else 200,
        title="Events",
        asked=asked,
        sought=sought,
        wrong=wrong,
        rows=rows,
        ways=ways,
        made_at=visit.deps.ambient.now().isoformat(),
    )


async def find(api: Api, sought: str) -> str | None:
    """Where somebody is led who looks for this: the one receipt, the list of several, or None."""
    found = None
    if sought.startswith(ids.RECEIPT):
        found = await _receipt(api, f"/v1/receipts/{quote(sought, safe='')}")
    elif delivery := _uuid(sought):
        found = await _receipt(api, f"/v1/deliveries/{delivery}")
    return found or await _list(api, {"event_id": sought}) or await _list(api, {"type": sought})


async def _receipt(api: Api, path: str) -> str | None:
    try:
        found = await api.get(path)
    except ApiRefused as refused:
        if refused.code is not ErrorCode.NOT_FOUND:
            raise
        return None
    return receipt_url(found["receipt_id"])


async def _list(api: Api, fields: dict[str, str]) -> str | None:
    """The events with that id, which is the sender's own word and may look like anything, or of that type."""
    asked = Asked(PATH, fields)
    try:
        found = await api.get("/v1/receipts", {**asked.query, "limit": "2", "deliveries": "0"})
    except ApiRefused as refused:
        if refused.code is not ErrorCode.BAD_FILTER:
            raise
        return None
    if "event_id" in fields and len(found["data"]) == 1 and found["next_cursor"] is None:
        return receipt_url(found["data"][0]["receipt_id"])
    return asked.url() if found["data"] or found["next_cursor"] is not None else None


def _uuid(text: str) -> UUID | None:
    try:
        found = UUID(text)
    except ValueError:
        return None
    return found if str(found) == text.lower() else None


def receipt_url(receipt_id: str) -> str:
    """The page of a receipt."""
    return f"/console/receipts/{quote(receipt_id, safe='')}"


routes = [Route(PATH, visited(show_events, *FIELDS, _SEARCH, FROM), methods=["GET"])]
