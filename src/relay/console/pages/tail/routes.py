"""The live tail page and its stream. The stream starts at the page's journal position, so no event is missed."""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlencode

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import Asked, wrong_fields
from relay.console.pages.tail.cursor import Bookmark
from relay.console.pages.tail.follower import Following, Listener, Wanted
from relay.console.pages.tail.rows import Row, arrival_of
from relay.console.requests import Visit, visited
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.web.problems import ErrorCode, Refused, refuse

PATH = "/console/tail"
LIVE = f"{PATH}/live"
FIELDS = ("type", "consumer")

SHOWN = 50

EVERY_SECONDS = 1.0


async def show_tail(visit: Visit) -> Response:
    listing = Asked.read(PATH, visit.request.query_params, FIELDS)
    errors: dict[str, str] = {}
    try:
        rows, at = await _rows(visit, listing)
    except Refused as refused:
        rows, at, errors = [], None, wrong_fields(refused, FIELDS)
    live = None if at is None else f"{LIVE}?{urlencode({**listing.given, 'after': str(at)})}"
    return visit.page(
        "tail/page.html",
        status=400 if errors else 200,
        title="Live tail",
        listing=listing,
        errors=errors,
        rows=rows,
        live_url=live,
        rendered_at=visit.deps.ambient.now().isoformat(),
    )


async def _rows(visit: Visit, listing: Asked) -> tuple[list[Row], Bookmark | None]:
    """Return the latest events and the cursor for the stream. Without a quorum there is no cursor.

    The receipt list supplies older events and validates the filter. Events after the cursor are left to the stream.
    """
    wanted = wanted_of(listing.fields)
    following = Following(visit.deps.tail, visit.caller.tenant, wanted, visit.deps.ambient)
    now = await following.behind(0, SHOWN)
    answer = await list_receipts(visit.client, listing.params(ReceiptQuery, limit=SHOWN, deliveries=0))
    found = {each.number: each for each in map(arrival_of, answer.data)}
    if now is not None:
        found = {number: each for number, each in found.items() if number <= now.place.number}
        found |= {each.number: each for each in wanted.among(now)}
    lines = await following.lines([found[number] for number in sorted(found)[-SHOWN:]])
    return [line.row for line in reversed(lines.values())], None if now is None else Bookmark(now.place, tuple(lines))


async def stream_tail(visit: Visit) -> Response:
    """Stream the changes after the browser's cursor."""
    wanted = wanted_of(Asked.read(LIVE, visit.request.query_params, FIELDS).fields)
    following = Following(visit.deps.tail, visit.caller.tenant, wanted, visit.deps.ambient)
    listener = Listener(wanted)
    at = _bookmark(visit.request.headers.get("last-event-id") or visit.query("after"))
    if at is not None:
        missed = await following.missed(at)
        if missed.place.partition == at.place.partition:
            listener = Listener(wanted, at, missed)
    return visit.stream(("tail", wanted), following.look, every=EVERY_SECONDS, write=listener.write)


def wanted_of(fields: Mapping[str, str]) -> Wanted:
    # PostgreSQL rejects NUL in text. No endpoint name contains NUL or the replacement character.
    return Wanted(fields["type"] or None, fields["consumer"].replace("\0", "\N{REPLACEMENT CHARACTER}") or None)


def _bookmark(text: str | None) -> Bookmark | None:
    try:
        return None if text is None else Bookmark.parse(text)
    except ValueError:
        raise refuse(ErrorCode.BAD_FILTER, "Invalid journal position. Use the form p07:18442913.") from None


routes = [
    Route(PATH, visited(show_tail, *FIELDS), methods=["GET"]),
    Route(LIVE, visited(stream_tail, *FIELDS, "after"), methods=["GET"]),
]
