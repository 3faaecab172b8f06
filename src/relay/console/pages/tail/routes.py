"""The live tail: events as they are accepted.

Owns the page and its stream. Invariant: the page and the stream that it opens meet at one position of the journal, so
no event falls between them.
"""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlencode

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused
from relay.console.lists import Asked, wrong_fields
from relay.console.pages.tail.cursor import Bookmark
from relay.console.pages.tail.follower import Following, Listener, Wanted
from relay.console.pages.tail.rows import Row, arrival_of
from relay.console.requests import Visit, visited
from relay.web.problems import ErrorCode, refuse

PATH = "/console/tail"
LIVE = f"{PATH}/live"
FIELDS = ("type", "consumer")

SHOWN = 50
"""How many events the page begins with."""

EVERY_SECONDS = 1.0


async def show_tail(visit: Visit) -> Response:
    """The page: the last events, and what it takes to go on from there."""
    asked = Asked.read(PATH, visit.request.query_params, FIELDS)
    wrong: dict[str, str] = {}
    try:
        rows, at = await _rows(visit, asked)
    except ApiRefused as refused:
        rows, at, wrong = [], None, wrong_fields(refused, FIELDS)
    live = None if at is None else f"{LIVE}?{urlencode({**asked.given, 'after': str(at)})}"
    return visit.page(
        "tail.html",
        status=400 if wrong else 200,
        title="Live tail",
        asked=asked,
        wrong=wrong,
        rows=rows,
        live_url=live,
        made_at=visit.deps.ambient.now().isoformat(),
    )


async def _rows(visit: Visit, asked: Asked) -> tuple[list[Row], Bookmark | None]:
    """The last events of the journal, and older ones of the API's list, which says as well what is wrong with a filter.

    What came in after the look at the journal is the stream's to tell. Without a quorum there is no bookmark.
    """
    wanted = wanted_of(asked.fields)
    following = Following(visit.deps.tail, visit.caller.tenant, wanted, visit.deps.ambient)
    now = await following.behind(0, SHOWN)
    answer = await visit.api.get("/v1/receipts", {**asked.filter, "limit": str(SHOWN), "deliveries": "0"})
    found = {each.number: each for each in map(arrival_of, answer["data"])}
    if now is not None:
        found = {number: each for number, each in found.items() if number <= now.place.number}
        found |= {each.number: each for each in wanted.among(now)}
    lines = await following.lines([found[number] for number in sorted(found)[-SHOWN:]])
    return [line.row for line in reversed(lines.values())], None if now is None else Bookmark(now.place, tuple(lines))


async def stream_tail(visit: Visit) -> Response:
    """What happens behind the bookmark that the browser has, which is the page's or the last one it was told."""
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
    """What a filter's fields, as they were typed, leave."""
    # PostgreSQL takes no text with a NUL, and no endpoint has either in its name
    return Wanted(fields["type"] or None, fields["consumer"].replace("\0", "\N{REPLACEMENT CHARACTER}") or None)


def _bookmark(text: str | None) -> Bookmark | None:
    try:
        return None if text is None else Bookmark.parse(text)
    except ValueError:
        raise refuse(ErrorCode.BAD_FILTER, "a place in the journal looks like p07:18442913") from None


routes = [
    Route(PATH, visited(show_tail, *FIELDS), methods=["GET"]),
    Route(LIVE, visited(stream_tail, *FIELDS, "after"), methods=["GET"]),
]
