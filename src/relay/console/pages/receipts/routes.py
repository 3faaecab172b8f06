"""The receipt page, its live updates and the payload download.

Content from senders and receivers is never served as markup or as a file that a browser would open.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from typing import Any

from starlette.responses import Response
from starlette.routing import Route

from relay.console.feeds import OVER, Event
from relay.console.pages.events.routes import receipt_url
from relay.console.pages.receipts import payloads
from relay.console.pages.receipts.loader import FIELDS, Seen, Selection, Watch, Watched, look, require_consumer
from relay.console.pages.receipts.view import durability, envelope, redrive_button, story
from relay.console.rendering import render
from relay.console.requests import Visit, frame_of, if_found, visited
from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.services.receipts.service import get_payload, get_receipt

PATH = "/console/receipts/{id}"

LOOK_EVERY_SECONDS = 2.0


async def show_receipt(visit: Visit) -> Response:
    receipt_id = visit.path_id(ids.RECEIPT)
    selection = Selection.read(visit.request.query_params)
    seen, payload = await asyncio.gather(
        look(visit.client, receipt_id, selection), if_found(get_payload(visit.client, receipt_id))
    )
    url = receipt_url(seen.receipt.receipt_id)
    asked = f"?{visit.request.url.query}" if visit.request.url.query else ""
    return visit.page(
        "receipts/detail.html",
        title=seen.receipt.type,
        receipt=seen.receipt,
        live_url=f"{url}/live{asked}",
        page_url=f"{url}{asked}",
        envelope=envelope(seen.receipt),
        durability=durability(seen.receipt),
        payload=None if payload is None else payloads.shown(payload.body),
        **_story(visit, seen, selection),
    )


def _story(visit: Visit, seen: Seen, selection: Selection) -> dict[str, Any]:
    return {
        "story": story(seen, selection, visit.deps.ambient.now()),
        "may_ack": Scope.INGEST in visit.caller.scopes,
        "redrive_button": redrive_button,
    }


async def watch_receipt(visit: Visit) -> Response:
    """Stream the receipt's changes until it closes."""
    receipt_id = visit.path_id(ids.RECEIPT)
    selection = Selection.read(visit.request.query_params)
    joined_at = visit.deps.ambient.monotonic()
    as_it_is = await get_receipt(visit.client, receipt_id)
    require_consumer(as_it_is, selection.consumer)

    def write(watched: Watched) -> Iterator[Event]:
        seen = watched.seen
        if watched.read_by < joined_at and seen.receipt != as_it_is:
            return  # The shared snapshot is stale. The next poll sends a new one.
        view = {**frame_of(visit.request, visit.deps, visit), **_story(visit, seen, selection)}
        yield Event("story", render("receipts/story.html", view))
        if seen.receipt.state == "closed":
            yield OVER

    watch = Watch(visit.client, receipt_id, selection, visit.deps.ambient.monotonic)
    return visit.stream(("receipt", receipt_id, selection), watch, every=LOOK_EVERY_SECONDS, write=write)


async def download_payload(visit: Visit) -> Response:
    """Return the payload as plain text, regardless of its declared content type."""
    receipt_id = visit.path_id(ids.RECEIPT)
    payload = await get_payload(visit.client, receipt_id)
    named = f'attachment; filename="{ids.write(ids.RECEIPT, receipt_id)}.txt"'
    return Response(payload.body, media_type="text/plain", headers={"content-disposition": named})


routes = [
    Route(PATH, visited(show_receipt, *FIELDS), methods=["GET"]),
    Route(f"{PATH}/live", visited(watch_receipt, *FIELDS), methods=["GET"]),
    Route(f"{PATH}/payload", visited(download_payload), methods=["GET"]),
]
