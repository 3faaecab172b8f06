"""The overview page and its live updates."""

from __future__ import annotations

from collections.abc import Iterator

from starlette.responses import Response
from starlette.routing import Route

from relay.console.feeds import ServerSentEvent
from relay.console.pages.overview.view import Overview, overview
from relay.console.rendering import render
from relay.console.requests import PageVisit, page_endpoint
from relay.services.context import Client
from relay.services.signals.service import read_signals

PATH = "/console/"

POLL_SECONDS = 2.0


async def load_overview(client: Client) -> Overview:
    return overview(await read_signals(client))


async def show_overview(visit: PageVisit) -> Response:
    return visit.page("overview/page.html", title="Overview", now=await load_overview(visit.client))


async def watch_overview(visit: PageVisit) -> Response:
    def write(snapshot: Overview) -> Iterator[ServerSentEvent]:
        yield ServerSentEvent("now", render("overview/signals.html", {"now": snapshot}))

    return visit.stream("overview", lambda: load_overview(visit.client), interval=POLL_SECONDS, write=write)


routes = [
    Route(PATH, page_endpoint(show_overview), methods=["GET"]),
    Route(f"{PATH}overview/live", page_endpoint(watch_overview), methods=["GET"]),
]
