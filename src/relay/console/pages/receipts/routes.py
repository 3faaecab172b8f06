"""The receipt page, its live updates and the payload download.

Content from senders and receivers is never served as markup or as a file that a browser would open.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from typing import Any

from starlette.responses import Response
from starlette.routing import Route

from relay.console.feeds import END, ServerSentEvent
from relay.console.pages.events.routes import receipt_url
from relay.console.pages.receipts.loader import (
    FIELDS,
    ReceiptPoller,
    ReceiptSnapshot,
    Selection,
    TimedSnapshot,
    load_snapshot,
    require_consumer,
)
from relay.console.pages.receipts.view import durability, envelope, redrive_button, story
from relay.console.rendering import render
from relay.console.requests import PageVisit, if_found, layout_context, page_endpoint
from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.services.receipts.service import get_payload, get_receipt
from relay.ui import payloads

PATH = "/console/receipts/{id}"

POLL_SECONDS = 2.0


async def show_receipt(visit: PageVisit) -> Response:
    receipt_id = visit.path_id(ids.RECEIPT)
    selection = Selection.read(visit.request.query_params)
    snapshot, payload = await asyncio.gather(
        load_snapshot(visit.client, receipt_id, selection), if_found(get_payload(visit.client, receipt_id))
    )
    url = receipt_url(snapshot.receipt.receipt_id)
    query_string = f"?{visit.request.url.query}" if visit.request.url.query else ""
    return visit.page(
        "receipts/detail.html",
        title=snapshot.receipt.type,
        receipt=snapshot.receipt,
        live_url=f"{url}/live{query_string}",
        page_url=f"{url}{query_string}",
        envelope=envelope(snapshot.receipt),
        durability=durability(snapshot.receipt),
        payload=None if payload is None else payloads.shown(payload.body),
        **_story_context(visit, snapshot, selection),
    )


def _story_context(visit: PageVisit, snapshot: ReceiptSnapshot, selection: Selection) -> dict[str, Any]:
    return {
        "story": story(snapshot, selection, visit.deps.runtime.now()),
        "may_ack": Scope.INGEST in visit.caller.scopes,
        "redrive_button": redrive_button,
    }


async def watch_receipt(visit: PageVisit) -> Response:
    """Stream the receipt's changes until it closes."""
    receipt_id = visit.path_id(ids.RECEIPT)
    selection = Selection.read(visit.request.query_params)
    joined_at = visit.deps.runtime.monotonic()
    current = await get_receipt(visit.client, receipt_id)
    require_consumer(current, selection.consumer)

    def write(watched: TimedSnapshot) -> Iterator[ServerSentEvent]:
        snapshot = watched.snapshot
        if watched.read_by < joined_at and snapshot.receipt != current:
            return  # The shared snapshot is stale. The next poll sends a new one.
        view = {**layout_context(visit.request, visit), **_story_context(visit, snapshot, selection)}
        yield ServerSentEvent("story", render("receipts/update.html", view))
        if snapshot.receipt.state == "closed":
            yield END

    poller = ReceiptPoller(visit.client, receipt_id, selection, visit.deps.runtime.monotonic)
    return visit.stream(("receipt", receipt_id, selection), poller, interval=POLL_SECONDS, write=write)


async def download_payload(visit: PageVisit) -> Response:
    """Return the payload as plain text, regardless of its declared content type."""
    receipt_id = visit.path_id(ids.RECEIPT)
    payload = await get_payload(visit.client, receipt_id)
    disposition = f'attachment; filename="{ids.write(ids.RECEIPT, receipt_id)}.txt"'
    return Response(payload.body, media_type="text/plain", headers={"content-disposition": disposition})


routes = [
    Route(PATH, page_endpoint(show_receipt, *FIELDS), methods=["GET"]),
    Route(f"{PATH}/live", page_endpoint(watch_receipt, *FIELDS), methods=["GET"]),
    Route(f"{PATH}/payload", page_endpoint(download_payload), methods=["GET"]),
]
