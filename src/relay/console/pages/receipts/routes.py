"""One receipt: why the event has not arrived, its line through the boundaries, its envelope and its payload.

Owns the page, its live part and the download. What changes something is in `receipt_actions`. Invariants: nothing that
a sender or a receiver wrote is markup, nor a file that a browser would open; and what is told is the API's.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from typing import Any

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import Api, ApiRefused
from relay.console.feeds import OVER, Event
from relay.console.pages.events.routes import receipt_url
from relay.console.pages.receipts import payloads
from relay.console.pages.receipts.loader import FIELDS, Seen, Selection, Watch, Watched, look, path_of, require_consumer
from relay.console.pages.receipts.view import durability, envelope, redrive_button, story
from relay.console.rendering import render
from relay.console.requests import Visit, frame_of, visited
from relay.domain.auth.credentials import Scope
from relay.web.problems import ErrorCode

PATH = "/console/receipts/{id}"

LOOK_EVERY_SECONDS = 2.0


async def show_receipt(visit: Visit) -> Response:
    """The page."""
    receipt_id = visit.request.path_params["id"]
    selection = Selection.read(visit.request.query_params)
    seen, payload = await asyncio.gather(look(visit.api, receipt_id, selection), _payload(visit.api, receipt_id))
    url = receipt_url(seen.receipt["receipt_id"])
    asked = f"?{visit.request.url.query}" if visit.request.url.query else ""
    return visit.page(
        "receipt.html",
        title=seen.receipt["type"],
        receipt=seen.receipt,
        live_url=f"{url}/live{asked}",
        page_url=f"{url}{asked}",
        envelope=envelope(seen.receipt),
        durability=durability(seen.receipt),
        payload=payload,
        **_story(visit, seen, selection),
    )


def _story(visit: Visit, seen: Seen, selection: Selection) -> dict[str, Any]:
    """What the live part needs."""
    return {
        "story": story(seen, selection, visit.deps.ambient.now()),
        "may_ack": Scope.INGEST in visit.caller.scopes,
        "redrive_button": redrive_button,
    }


async def _payload(api: Api, receipt_id: str) -> payloads.Shown | None:
    """The payload as far as it is shown; None where it was pruned meanwhile."""
    try:
        body, _ = await api.get_bytes(f"{path_of(receipt_id)}/payload")
    except ApiRefused as refused:
        if refused.code is not ErrorCode.NOT_FOUND:
            raise
        return None
    return payloads.shown(body)


async def watch_receipt(visit: Visit) -> Response:
    """The story anew whenever it has changed, until the receipt is closed."""
    receipt_id = visit.request.path_params["id"]
    selection = Selection.read(visit.request.query_params)
    joined_at = visit.deps.ambient.monotonic()
    as_it_is = await visit.api.get(path_of(receipt_id))
    require_consumer(as_it_is, selection.consumer)

    def write(watched: Watched) -> Iterator[Event]:
        seen = watched.seen
        if watched.read_by < joined_at and seen.receipt != as_it_is:
            return  # what others saw last is over, which the next look tells to all
        view = {**frame_of(visit.request, visit.deps, visit), **_story(visit, seen, selection)}
        yield Event("story", render("parts/story.html", view))
        if seen.receipt["state"] == "closed":
            yield OVER

    watch = Watch(visit.api, receipt_id, selection, visit.deps.ambient.monotonic)
    return visit.stream(("receipt", receipt_id, selection), watch, every=LOOK_EVERY_SECONDS, write=write)


async def download_payload(visit: Visit) -> Response:
    """The payload as a file of text, whatever its sender calls it."""
    receipt_id = visit.request.path_params["id"]
    body, _ = await visit.api.get_bytes(f"{path_of(receipt_id)}/payload")
    # the API has found it, so the id is made of letters and digits
    named = f'attachment; filename="{receipt_id}.txt"'
    return Response(body, media_type="text/plain", headers={"content-disposition": named})


routes = [
    Route(PATH, visited(show_receipt, *FIELDS), methods=["GET"]),
    Route(f"{PATH}/live", visited(watch_receipt, *FIELDS), methods=["GET"]),
    Route(f"{PATH}/payload", visited(download_payload), methods=["GET"]),
]
