"""The live tail page and its stream. The stream starts at the page's journal position, so no event is missed."""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlencode

from starlette.responses import Response
from starlette.routing import Route

from relay.console.catalog import event_type_names
from relay.console.lists import ListRequest, filter_errors
from relay.console.pages.tail.cursor import TailCursor
from relay.console.pages.tail.follower import Listener, TailFilter, TailPoller
from relay.console.pages.tail.rows import TailRow, to_arrival
from relay.console.requests import PageVisit, page_endpoint
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.web.problems import ErrorCode, ProblemError, reject

PATH = "/console/tail"
LIVE = f"{PATH}/live"
FIELDS = ("type", "consumer")

INITIAL_ROWS = 50

POLL_SECONDS = 1.0


async def show_tail(visit: PageVisit) -> Response:
    listing = ListRequest.read(PATH, visit.request.query_params, FIELDS)
    errors: dict[str, str] = {}
    try:
        rows, at = await _rows(visit, listing)
    except ProblemError as rejection:
        rows, at, errors = [], None, filter_errors(rejection, FIELDS)
    live = None if at is None else f"{LIVE}?{urlencode({**listing.given, 'after': str(at)})}"
    return visit.page(
        "tail/page.html",
        status=400 if errors else 200,
        title="Live tail",
        event_types=await event_type_names(visit),
        listing=listing,
        errors=errors,
        rows=rows,
        live_url=live,
    )


async def _rows(visit: PageVisit, listing: ListRequest) -> tuple[list[TailRow], TailCursor | None]:
    """Return the page's initial rows and the cursor at which its stream starts.

    The cursor is None if too few database replicas have confirmed the latest events.
    """
    tail_filter = parse_tail_filter(listing.fields)
    poller = TailPoller(visit.deps.tail, visit.caller.tenant, tail_filter, visit.deps.runtime)
    now = await poller.read_after(0, INITIAL_ROWS)
    # `list_receipts` supplies older events and also validates the filter.
    result = await list_receipts(visit.client, listing.params(ReceiptQuery, limit=INITIAL_ROWS, deliveries=0))
    found = {each.number: each for each in map(to_arrival, result.data)}
    if now is not None:
        # Leave out events after the cursor, because the stream sends them.
        found = {number: each for number, each in found.items() if number <= now.position.number}
        found |= {each.number: each for each in tail_filter.matching(now)}
    lines = await poller.lines([found[number] for number in sorted(found)[-INITIAL_ROWS:]])
    cursor = None if now is None else TailCursor(now.position, tuple(lines))
    return [line.row for line in reversed(lines.values())], cursor


async def stream_tail(visit: PageVisit) -> Response:
    """Stream the changes after the browser's cursor."""
    tail_filter = parse_tail_filter(ListRequest.read(LIVE, visit.request.query_params, FIELDS).fields)
    poller = TailPoller(visit.deps.tail, visit.caller.tenant, tail_filter, visit.deps.runtime)
    listener = Listener(tail_filter)
    at = _parse_cursor(visit.request.headers.get("last-event-id") or visit.query("after"))
    if at is not None:
        missed = await poller.missed(at)
        if missed.place.partition == at.place.partition:
            listener = Listener(tail_filter, at, missed)
    return visit.stream(("tail", tail_filter), poller.poll, interval=POLL_SECONDS, write=listener.write)


def parse_tail_filter(fields: Mapping[str, str]) -> TailFilter:
    # PostgreSQL rejects NUL in text. No endpoint name contains NUL or the replacement character.
    return TailFilter(fields["type"] or None, fields["consumer"].replace("\0", "\N{REPLACEMENT CHARACTER}") or None)


def _parse_cursor(text: str | None) -> TailCursor | None:
    try:
        return None if text is None else TailCursor.parse(text)
    except ValueError:
        raise reject(ErrorCode.BAD_FILTER, "Invalid journal position. Use the form p07:18442913.") from None


routes = [
    Route(PATH, page_endpoint(show_tail, *FIELDS), methods=["GET"]),
    Route(LIVE, page_endpoint(stream_tail, *FIELDS, "after"), methods=["GET"]),
]
